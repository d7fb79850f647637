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
	for want, c := range map[string]struct {
		out    string
		err    error
		status checks.Status
	}{
		"the same hosts": {sampleGraphOutput, nil, checks.Pass},
		"does not find mbox2.example.com in [applicationServers]": {strings.Replace(sampleGraphOutput, "mbox2", "mbox1", 1), nil, checks.Fail},
		`finds "mta" in [mtaServers]`:                             {sampleGraphOutput + "  |  |--mta\n", nil, checks.Fail},
		"refuses":                                                 {"", &checks.ExitError{Code: 1, Stderr: "hunter2 ERROR! Completely failed to parse inventory source /srv/x"}, checks.Fail},
		"exited with status 250":                                  {"", &checks.ExitError{Code: 250, Stderr: "hunter2"}, checks.Unknown},
		"printed no groups":                                       {"", nil, checks.Unknown},
	} {
		m := healthyControlNode()
		m.files["srv/carbonio-inventory"] = sampleInventory
		host := m.host()
		host.Run = func(ctx context.Context, name string, args ...string) (string, error) {
			if slices.Contains(args, "ansible-inventory") {
				return c.out, c.err
			}
			return m.host().Run(ctx, name, args...)
		}
		found := checkstest.ObserveAndJudge(t, Module, controlNodeScope(t), host)
		f := found[slices.IndexFunc(found, func(f checks.Finding) bool { return f.Check == inventoryCheck })]
		assert.Equal(t, c.status, f.Status, want)
		assert.Contains(t, f.Message.String(), want)
		assert.NotContains(t, checkstest.RenderFindings(found), "hunter2")
	}
}

func FuzzGraph(f *testing.F) {
	f.Add(sampleGraphOutput)
	f.Fuzz(func(t *testing.T, out string) {
		assert.LessOrEqual(t, len(parseInventoryGraph(out)), len(comparedGroups))
	})
}
