package report

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/handmade"
	"carbonio-check/internal/model/invocation"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

func TestTheExampleInventoryIsShownOnceWithItsCommand(t *testing.T) {
	const inventory = "[mtaServers]\na.example.com\n[proxyServers]\na.example.com\n[applicationServers]\nb.example.com"

	var findings []checks.Finding
	for _, id := range []string{"network.port", "network.ping"} {
		for _, node := range []string{"a.example.com", "b.example.com"} {
			finding := (&checks.Check{ID: id}).Fail(checks.Inferred(node), node, "a firewall blocks %s", id).
				WithRemedy(checks.Fixf("Open the firewall on %s.", node))
			finding.Marks.SetExampleInventory(inventory)
			findings = append(findings, finding)
		}
	}

	for want, invoked := range map[string]invocation.Invocation{
		"carbonio-check fleet network -i inventory -- -u admin":  {InventoryCommand: "carbonio-check fleet network -i inventory"},
		"carbonio-check fleet -i inventory --listen -- -u admin": {}, // These are stored observations.
	} {
		run := RunInfo{
			Vantages:    []checks.Vantage{{Node: "a.example.com"}, {Node: "b.example.com"}},
			Inventories: []string{"a.example.com,b.example.com"},
			Login:       AnsibleLogin{IsKnown: true, Options: []string{"-u", "admin"}},
		}
		result := New(run, nil, handmade.WithIncidents(runner.Judgement{Verdict: runner.VerdictNotReady, Findings: findings}), Options{Invocation: invoked})

		var screen strings.Builder
		require.NoError(t, WriteTerminal(&screen, result, terminal.Terminal{Width: 80}))

		assert.Equal(t, 1, strings.Count(screen.String(), "[mtaServers]\n"), screen.String())
		assert.Regexp(t, `(?s)\[mtaServers\]\n +a\.example\.com\n.*Run:\n +`+want+`\n`, screen.String())
	}
}
