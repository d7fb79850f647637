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

func TestTheEndingHasTheCommandThatDecides(t *testing.T) {
	const node, command = "core.example.com", "carbonio-check dns -i nodes"
	resolvers, outbound := &checks.Check{ID: "dns.resolvers"}, &checks.Check{ID: "network.outbound"}

	undecided := resolvers.Pass(checks.Inferred(node), node, "the resolver responds")
	undecided.Marks.SetDecidingChecks(outbound.ID)

	tests := map[string]struct {
		run           RunInfo
		command, want string
		others        []checks.Finding
	}{
		"on one node":              {command: command, want: "carbonio-check dns -i nodes network.outbound"},
		"from stored observations": {run: RunInfo{Inventories: []string{"nodes"}}, want: "sudo carbonio-check all -i nodes"},
		"with fleet": {
			run:     RunInfo{Login: AnsibleLogin{IsKnown: true, Options: []string{"-u", "admin"}}},
			command: "carbonio-check fleet dns -i nodes",
			want:    "carbonio-check fleet dns -i nodes network.outbound -- -u admin",
		},
		"the other check has run":     {command: command, others: []checks.Finding{outbound.Pass(checks.Inferred(node), "", "reachable")}},
		"the other check was skipped": {command: command, run: RunInfo{Skipped: []string{"network"}}},
		"the check fails anyway":      {command: command, others: []checks.Finding{resolvers.Fail(checks.Inferred(node), "", "silent")}},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			test.run.Vantages = []checks.Vantage{{Node: node}}
			judgement := runner.Judgement{Verdict: runner.VerdictPassed, Findings: append(test.others, undecided)}
			result := New(test.run, nil, handmade.WithIncidents(judgement), Options{Invocation: invocation.Invocation{Command: test.command}})

			var ending strings.Builder
			require.NoError(t, WriteEnding(&ending, result, terminal.Terminal{Width: 100}, nil))

			_, got, _ := strings.Cut(ending.String(), "To decide, run:\n")
			assert.Equal(t, test.want, strings.TrimSpace(got))
			assert.Equal(t, test.want != "", strings.Contains(ending.String(), "! not checked: whether dns.resolvers fails"))
		})
	}
}
