package control

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

// sampleGraphOutput has the format that ansible-inventory 2.14 prints.
const sampleGraphOutput = `@all:
  |--@ungrouped:
  |--@applicationServers:
  |  |--@west:
  |  |  |--mbox1.example.com
  |  |--mbox2.example.com
  |--@mtaServers:
`

func TestInventoryIsComparedWithAnsible(t *testing.T) {
	tests := map[string]struct {
		output     string
		err        error
		wantStatus checks.Status
	}{
		"the same hosts": {output: sampleGraphOutput, wantStatus: checks.Pass},
		"does not find mbox2.example.com in [applicationServers]": {
			output:     strings.Replace(sampleGraphOutput, "mbox2", "mbox1", 1),
			wantStatus: checks.Fail,
		},
		`finds "mta" in [mtaServers]`: {output: sampleGraphOutput + "  |  |--mta\n", wantStatus: checks.Fail},
		"rejects": {
			err: &checks.ExitError{
				Code:   1,
				Stderr: "hunter2 ERROR! Completely failed to parse inventory source /srv/x",
			},
			wantStatus: checks.Fail,
		},
		"exited with status 250": {err: &checks.ExitError{Code: 250, Stderr: "hunter2"}, wantStatus: checks.Unknown},
		"printed no groups":      {wantStatus: checks.Unknown},
	}

	for want, test := range tests {
		node := healthyControlNode()
		node.files["srv/carbonio-inventory"] = sampleInventory
		host := node.host()

		host.Run = func(ctx context.Context, name string, args ...string) (string, error) {
			if slices.Contains(args, "ansible-inventory") {
				return test.output, test.err
			}
			return node.host().Run(ctx, name, args...)
		}

		findings := checkstest.ObserveAndJudge(t, Module, controlNodeScope(t), host)
		finding := findings[slices.IndexFunc(findings, func(finding checks.Finding) bool {
			return finding.Check == inventoryCheck
		})]

		assert.Equal(t, test.wantStatus, finding.Status, want)
		assert.Contains(t, finding.Message.String(), want)
		assert.NotContains(t, checkstest.RenderFindings(findings), "hunter2")
	}
}

func FuzzGraph(f *testing.F) {
	f.Add(sampleGraphOutput)
	f.Fuzz(func(t *testing.T, output string) {
		assert.LessOrEqual(t, len(parseInventoryGraph(output)), len(comparedInventoryGroups))
	})
}
