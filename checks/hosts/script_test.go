package hosts

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/sandbox"
	"carbonio-check/internal/model/invocation"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
)

// script returns the script of a run on one node, which sees no other node's file.
func (p generatedPlatform) script(t *testing.T, i int) (script string, offers []offer) {
	t.Helper()
	alone := p
	alone.nodes, alone.scope.Vantages = p.nodes[i:i+1], p.scope.Vantages[i:i+1]

	options := report.Options{Invocation: invocation.Invocation{Machine: invocation.Machine{Hostname: p.nodes[i].hostname(t)}}}
	result := report.New(report.RunInfo{Vantages: alone.scope.Vantages}, p.scope.Topology.Nodes, alone.judgement(t), options)

	var text strings.Builder
	require.NoError(t, report.WriteScript(&text, result))
	return text.String(), xslices.Filter(alone.offers(t), func(o offer) bool { return o.step.Repeatable })
}

func testScripts(t *testing.T, p generatedPlatform) {
	before, problemsBefore := p.snapshot(t), p.allProblems(t)
	var allOffers []offer

	for i, node := range p.nodes {
		machine := sandbox.Machine{Dir: string(node.disk), Address: node.Address.String()}
		script, offers := p.script(t, i)
		allOffers = append(allOffers, offers...)
		mode := describeLinkAndMode(t, node)

		if len(offers) > 0 {
			node.write(t, hostsPath, "192.0.2.99 newcomer\n"+before[i].hosts)
			edited := machine.Files(t)
			output, status := machine.Run(t, script, "--yes")
			require.Equal(t, 1, status, output)
			require.Equal(t, edited, machine.Files(t), "the script refuses a file that has changed since the check")
			node.write(t, hostsPath, before[i].hosts)
		}

		output, status := machine.Run(t, script, "--yes")
		require.Zero(t, status, output)
		requireNothingLost(t, before[i].hosts, node.read(t, hostsPath))
		require.Equal(t, mode, describeLinkAndMode(t, node))
		if len(offers) == 0 || p.scope.Vantages[i].Phase != checks.Preinstall {
			require.Equal(t, before[i].hostname, node.hostname(t))
		}
		if node.read(t, hostsPath) != before[i].hosts {
			require.NotEmpty(t, offers)
			require.Contains(t, output, "backup: "+hostsBackupPath)
			require.Equal(t, before[i].hosts, node.read(t, hostsBackupPath))
		}

		after := machine.Files(t)
		output, status = machine.Run(t, script, "--yes")
		require.Zero(t, status, output)
		require.Contains(t, output, "There is nothing to change.")
		require.Equal(t, after, machine.Files(t), "a second run changes nothing, and makes no backup")
	}

	p.requireFixed(t, problemsBefore, allOffers)

	// Which of two addresses of another node is right, only a run on all nodes can tell.
	if p.isCorrectable && len(p.nodes) == 1 {
		require.Empty(t, p.allProblems(t))
	}
}
