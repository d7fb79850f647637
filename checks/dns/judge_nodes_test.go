package dns

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// judgeWithRcode returns the failures and warnings of a platform whose one resolver answers with rcode.
// There is one node for each latency in milliseconds.
func judgeWithRcode(t *testing.T, rcode string, milliseconds ...int) []checks.Finding {
	t.Helper()
	var nodes []platform.Node
	answers := []dnsAnswer{{dnsQuestion: dnsQuestion{"A", "repo.zextras.io"}, Rcode: "NOERROR", Values: []string{"192.0.2.1"}}}
	for i := range milliseconds {
		name, address := fmt.Sprintf("mbox%d.example.com", i+1), fmt.Sprintf("10.0.0.%d", i+1)
		nodes = append(nodes, platform.Node{Name: name, Address: parseAddress(address), AddressFrom: hostsPath})
		a, ptr := dnsAnswer{dnsQuestion: dnsQuestion{"A", name}, Rcode: rcode}, dnsAnswer{dnsQuestion: dnsQuestion{"PTR", address}, Rcode: rcode}
		if rcode == "NOERROR" {
			a.Values, ptr.Values = []string{address}, []string{name}
		}
		answers = append(answers, a, ptr)
	}

	record := runner.MergedRun{Scope: checks.Scope{Topology: platform.Topology{Nodes: nodes}}}
	for i, n := range nodes {
		data, err := json.Marshal(resolverData{Answers: answers, MedianLatency: time.Duration(milliseconds[i]) * time.Millisecond})
		require.NoError(t, err)
		record.Scope.Vantages = append(record.Scope.Vantages, checks.Vantage{Node: n.Name, Phase: checks.Preinstall})
		record.Observations = append(record.Observations, checks.Observation{
			Subject: Module.Name, Kind: resolverProbe.Kind, Vantage: n.Name, Target: checks.Target[json.RawMessage]{Name: "10.0.0.53"}, Data: data,
		})
	}

	suite, err := checks.Assemble(Module)
	require.NoError(t, err)
	return xslices.Filter(runner.Judge(suite, record).Findings, func(f checks.Finding) bool { return f.Status == checks.Fail || f.Status == checks.Warn })
}

func TestZoneThatLacksTheNodesIsOneCause(t *testing.T) {
	found := judgeWithRcode(t, "NXDOMAIN", 1, 1, 1)
	require.Equal(t, 2, len(found), checkstest.RenderFindings(found))
	require.Equal(t, checks.Fail, found[0].Status)
	require.Contains(t, found[0].Remedy.String(), "mbox3.example.com. IN A 10.0.0.3")
	require.Equal(t, checks.Warn, found[1].Status)
	require.Contains(t, found[1].Remedy.String(), "3.0.0.10.in-addr.arpa. IN PTR mbox3.example.com.")
}

func TestZoneThatCannotBeAskedIsOneCause(t *testing.T) {
	for _, rcode := range []string{"REFUSED", "SERVFAIL"} {
		found := judgeWithRcode(t, rcode, 1, 1, 1)
		require.Equal(t, 2, len(found), checkstest.RenderFindings(found))
		require.Equal(t, "the A records of 3 of the 3 nodes cannot be looked up: "+rcode, found[0].Message.String())
		require.Equal(t, checks.Warn, found[1].Status)
		require.Contains(t, found[1].Remedy.String(), "3.0.0.10.in-addr.arpa. IN PTR mbox3.example.com.")
	}
}

func TestResolverLatencyIsJudgedByMajority(t *testing.T) {
	require.Empty(t, judgeWithRcode(t, "NOERROR", 1, 1, 700))
	require.Len(t, judgeWithRcode(t, "NOERROR", 1, 700, 700), 2)
	require.Len(t, judgeWithRcode(t, "NOERROR", 1, 700), 1, "no majority")
	require.Len(t, judgeWithRcode(t, "NOERROR", 1, 1, 1200), 1, "its queries had to be sent again")
}
