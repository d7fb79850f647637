package hosts

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

func TestNodeThatOnlyTheInventoryKnows(t *testing.T) {
	record := runner.MergedRun{Scope: checkstest.Scope(
		checkstest.Node("svc1.example.com", "10.0.0.1"), checkstest.Node("svc2.example.com", "10.0.0.2"),
		checkstest.Node("gone1.example.com", ""),
	)}

	record.Scope.Vantages = nil

	for _, node := range []string{"svc1.example.com", "svc2.example.com"} {
		record.Scope.Vantages = append(record.Scope.Vantages, checks.Vantage{Node: node, Phase: checks.Preinstall})

		record.Observations = append(record.Observations, checks.Observation{
			Subject: Module.Name,
			Kind:    hostsFileProbe.Kind,
			Vantage: node,
			Data: json.RawMessage(
				`{"text":"127.0.0.1 localhost\n10.0.0.1 svc1.example.com svc1\n10.0.0.2 svc2.example.com svc2\n"}`,
			),
		})
	}

	suite, err := checks.Assemble(Module)
	require.NoError(t, err)

	failed := xslices.Filter(runner.Judge(suite, record).Findings, func(f checks.Finding) bool {
		return f.Status == checks.Fail
	})

	require.Equal(t, 1, len(failed), checkstest.RenderFindings(failed))
	require.Contains(t, failed[0].Remedy.String(), "remove it from the inventory")
}

// Without an inventory, every line in the node's domain counts as a node. A finding for each would take 40 MB.
func TestPassesOfALongFileAreCountedNotKept(t *testing.T) {
	var all []platform.Node
	var lines strings.Builder
	for i := range 2 * checks.MaxListedFindings {
		n := checkstest.Node(fmt.Sprintf("m%d.example.com", i), fmt.Sprintf("10.1.%d.%d", i>>8, i&255))
		all = append(all, n)
		fmt.Fprintf(&lines, "%s %s m%d\n", n.Address, n.Name, i)
	}

	scope := checkstest.Scope(all...)
	observations := checks.NewObservations(checkstest.Observe(t, Module, scope, checks.Host{
		Files:   checkstest.FakeFiles(filesWithHosts(lines.String())),
		Machine: coreMachine(),
	}))

	tally := scope.NewTally()
	for result := range hostsFileProbe.Results(observations) {
		hostsFile := nodeHostsFile{
			LocalResult: result,
			hostsIndex:  newHostsIndex(lines.String(), newNodeNameIndex(scope.Topology)),
			scope:       scope,
		}
		require.Zero(t, len(hostsFile.judgeNodes(tally, missingNodes{})))
	}

	require.Len(t, tally.Findings(), 1)
	require.Equal(t, len(all), tally.Findings()[0].Passes)
}

// On a large platform, correct lines are only counted. That shortcut must never hide a problem.
func TestSlowCountingPassesHidesNoProblem(t *testing.T) {
	for _, base := range checkstest.ReadCases(t, Module, "testdata") {
		for _, c := range append(base.Variants(t, Module), base) {
			require.Equal(t, nodeProblems(c, 0), nodeProblems(c, checks.MaxListedFindings+1), c.Name)
		}
	}
}

// nodeProblems returns the rendered findings of hosts.nodes, except the passes.
// The tally already holds earlierPasses passes of that check.
func nodeProblems(testCase checkstest.Case, earlierPasses int) string {
	testCase.Scope.EveryPass = false
	tally := testCase.Scope.NewTally()
	pass := nodeEntriesCheck.Pass(checks.Inferred("earlier"), "earlier", "passes")

	for range earlierPasses {
		tally.Add(pass)
	}

	var findings []checks.Finding
	for _, file := range collectHostsFiles(testCase.Scope, checks.NewObservations(testCase.Seen), tally).files {
		findings = append(findings, file.judgeNodes(tally, missingNodes{})...)
	}

	return checkstest.RenderFindings(
		xslices.Filter(findings, func(f checks.Finding) bool { return f.Status != checks.Pass }),
	)
}

func TestIsSingleCorrectLine(t *testing.T) {
	addresses := xslices.Map([]string{"10.0.0.1", "2001:db8::1", "0.0.0.0"}, netip.MustParseAddr)

	tests := map[string]bool{
		"10.0.0.1 core.example.com core": true,
		"10.0.0.1 core core.example.com": false,
		"10.0.0.9 core.example.com":      false,
		"2001:db8::1 core.example.com":   false,
		"0.0.0.0 core.example.com":       false,
	}

	for line, want := range tests {
		require.Equal(t, want, isSingleCorrectLine(platform.ParseHosts(line), "core.example.com", addresses), line)
	}
}

func TestAHostInNoCarbonioGroupNeedsNoLine(t *testing.T) {
	text := "[mtaServers]\ncore.example.com\nmta2.example.com\n[backup]\nbackup.example.com\n"
	inventory, err := platform.ParseInventory("inventory", strings.NewReader(text))
	require.NoError(t, err)
	scope := coreScope()
	scope.Topology = inventory.Topology()

	statuses := map[string]checks.Status{}
	findings, _ := checkstest.RunJudge(Module, scope, coreObservations(t, localLine+coreLine))
	for _, finding := range findings {
		if finding.Check == nodeEntriesCheck {
			statuses[finding.Target] = finding.Status
		}
	}
	require.Equal(t, map[string]checks.Status{
		"core.example.com": checks.Pass, "mta2.example.com": checks.Fail, "backup.example.com": checks.Skip,
	}, statuses)
}
