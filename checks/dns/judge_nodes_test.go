package dns

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// judgeWithRcode returns the failures and warnings of a platform whose one resolver answers with rcode.
// There is one node for each latency in milliseconds.
func judgeWithRcode(t *testing.T, rcode string, milliseconds ...int) []checks.Finding {
	t.Helper()

	var nodes []platform.Node
	answers := []dnsAnswer{
		{dnsQuestion: dnsQuestion{"A", "repo.zextras.io"}, Rcode: "NOERROR", Values: []string{"192.0.2.1"}},
	}

	for i := range milliseconds {
		name := fmt.Sprintf("mbox%d.example.com", i+1)
		address := fmt.Sprintf("10.0.0.%d", i+1)
		nodes = append(nodes, platform.Node{Name: name, Address: parseAddress(address), AddressFrom: hostsPath})
		answer := dnsAnswer{dnsQuestion: dnsQuestion{"A", name}, Rcode: rcode}
		ptr := dnsAnswer{dnsQuestion: dnsQuestion{"PTR", address}, Rcode: rcode}

		if rcode == "NOERROR" {
			answer.Values = []string{address}
			ptr.Values = []string{name}
		}

		answers = append(answers, answer, ptr)
	}

	record := runner.MergedRun{Scope: checks.Scope{Topology: platform.Topology{Nodes: nodes}}}
	for i, n := range nodes {
		data, err := json.Marshal(resolverData{
			Answers:       answers,
			MedianLatency: time.Duration(milliseconds[i]) * time.Millisecond,
		})
		require.NoError(t, err)

		record.Scope.Vantages = append(record.Scope.Vantages, checks.Vantage{Node: n.Name, Phase: checks.Preinstall})

		record.Observations = append(record.Observations, checks.Observation{
			Subject: Module.Name,
			Kind:    resolverProbe.Kind,
			Vantage: n.Name,
			Target:  checks.Target[json.RawMessage]{Name: "10.0.0.53"},
			Data:    data,
		})
	}

	suite, err := checks.Assemble(Module)
	require.NoError(t, err)

	return xslices.Filter(runner.Judge(suite, record).Findings, func(f checks.Finding) bool {
		return f.Status == checks.Fail || f.Status == checks.Warn
	})
}

func TestZoneThatLacksTheNodesIsOneCause(t *testing.T) {
	findings := judgeWithRcode(t, "NXDOMAIN", 1, 1, 1)
	require.Equal(t, 2, len(findings), checkstest.RenderFindings(findings))
	require.Equal(t, checks.Fail, findings[0].Status)
	require.Contains(t, findings[0].Remedy.String(), "mbox3.example.com. IN A 10.0.0.3")
	require.Equal(t, checks.Warn, findings[1].Status)
	require.Contains(t, findings[1].Remedy.String(), "3.0.0.10.in-addr.arpa. IN PTR mbox3.example.com.")
}

func TestZoneThatCannotBeAskedIsOneCause(t *testing.T) {
	for _, rcode := range []string{"REFUSED", "SERVFAIL"} {
		findings := judgeWithRcode(t, rcode, 1, 1, 1)
		require.Equal(t, 2, len(findings), checkstest.RenderFindings(findings))
		require.Equal(t, "A record lookups are failing for all 3 nodes ("+rcode+")", findings[0].Message.String())
		require.Equal(t, checks.Warn, findings[1].Status)
		require.Contains(t, findings[1].Remedy.String(), "3.0.0.10.in-addr.arpa. IN PTR mbox3.example.com.")
	}
}

func TestResolverLatencyIsJudgedByMajority(t *testing.T) {
	require.Empty(t, judgeWithRcode(t, "NOERROR", 1, 1, 700))
	require.Len(t, judgeWithRcode(t, "NOERROR", 1, 700, 700), 2)
	require.Len(t, judgeWithRcode(t, "NOERROR", 1, 700), 1, "no majority")
	require.Len(t, judgeWithRcode(t, "NOERROR", 1, 1, 1200), 1, "its queries had to be sent again")
}

// On a large platform, records that are as expected are only counted. That shortcut must never hide a problem.
func TestSlowCountingPassesHidesNoProblem(t *testing.T) {
	for _, base := range checkstest.ReadCases(t, Module, "testdata") {
		for _, c := range append(base.Variants(t, Module), base) {
			require.Equal(t, nodeRecordProblems(c, 0), nodeRecordProblems(c, checks.MaxListedFindings+1), c.Name)
		}
	}
}

// nodeRecordProblems returns the rendered findings about the nodes' records, except the passes.
// The tally already holds earlierPasses passes of each check.
func nodeRecordProblems(testCase checkstest.Case, earlierPasses int) string {
	testCase.Scope.EveryPass = false
	tally := testCase.Scope.NewTally()

	for _, check := range []*checks.Check{forwardLookupCheck, hostsFileAgreementCheck, reverseLookupCheck} {
		pass := check.Pass(checks.Inferred("earlier"), "earlier", "passes")
		for range earlierPasses {
			tally.Add(pass)
		}
	}

	vantages := collectProbingNodes(testCase.Scope, checks.NewObservations(testCase.Seen), plannedMailSetup(testCase.Scope))
	judge := newNodeRecordsJudge(checks.Scope{}, tally, vantages)

	for _, vantage := range vantages {
		judge.judgeFromProbingNode(vantage)
	}

	return checkstest.RenderFindings(
		xslices.Filter(tally.Findings(), func(f checks.Finding) bool { return f.Status != checks.Pass }),
	)
}

func TestResolverLatencyThresholds(t *testing.T) {
	require.Empty(t, judgeWithRcode(t, "NOERROR", 200, 200, 999), "most nodes are exactly at the limit")
	require.Len(t, judgeWithRcode(t, "NOERROR", 200, 200, 1000), 1, "after a second the queries were sent again")
}

func TestTypicalLatencies(t *testing.T) {
	vantage := func(name, server string, latency time.Duration, upstream ...string) probingNode {
		resolver := resolverState{medianLatency: latency, answerIndex: &answerIndex{}}
		resolver.Target.Name = server

		if latency > 0 {
			resolver.conclusiveCount = 1
		}

		return probingNode{
			Vantage: name,
			Members: []resolverState{resolver},
			conf:    resolvConf{Upstream: upstream},
		}
	}

	require.Equal(t, map[string]time.Duration{
		"10.0.0.53":               1,
		"127.0.0.53 to 10.0.0.53": 2,
		"127.0.0.53 on c":         3,
	}, typicalLatencies([]probingNode{
		vantage("a", "10.0.0.53", 1, "10.0.0.53"),
		vantage("b", "127.0.0.53", 2, "10.0.0.53"),
		vantage("c", "127.0.0.53", 3),
		vantage("d", "10.0.0.54", 0),
	}))
}

func TestAllResolversReturn(t *testing.T) {
	question := dnsQuestion{"A", "core.example.com"}

	resolver := func(server, rcode string, isLocal bool) resolverState {
		answer := dnsAnswer{dnsQuestion: question, Rcode: rcode, Values: []string{"10.0.0.1"}, IsLocal: isLocal}
		state := resolverState{answerIndex: newAnswerPool().newIndex(resolverData{Answers: []dnsAnswer{answer}})}
		state.Target.Name = server
		return state
	}

	allReturnTheAddress := func(resolvers ...resolverState) bool {
		return probingNode{Members: resolvers}.allResolversReturn(question,
			"10.0.0.1")
	}

	fromDNS := resolver("10.0.0.53", "NOERROR", false)
	fromHostsFile := resolver("127.0.0.1", "NOERROR", true)
	require.True(t, allReturnTheAddress(fromDNS, fromHostsFile))
	require.False(t, allReturnTheAddress(fromHostsFile))
	require.False(t, allReturnTheAddress(fromDNS, resolver("10.0.0.54", "SERVFAIL", false)))
}
