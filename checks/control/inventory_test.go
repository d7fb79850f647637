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

// printed is in the form of ansible-inventory 2.14.
const printed = `@all:
  |--@ungrouped:
  |--@applicationServers:
  |  |--@west:
  |  |  |--mbox1.example.com
  |  |--mbox2.example.com
  |--@mtaServers:
`

func TestAnsibleIsAskedAboutTheInventory(t *testing.T) {
	for want, c := range map[string]struct {
		out    string
		err    error
		status checks.Status
	}{
		"the same hosts": {printed, nil, checks.Pass},
		"does not find mbox2.example.com in [applicationServers]": {strings.Replace(printed, "mbox2", "mbox1", 1), nil, checks.Fail},
		`finds "mta" in [mtaServers]`:                             {printed + "  |  |--mta\n", nil, checks.Fail},
		"refuses":                                                 {"", &checks.ExitError{Code: 1, Stderr: "hunter2 ERROR! Completely failed to parse inventory source /srv/x"}, checks.Fail},
		"exited with status 250":                                  {"", &checks.ExitError{Code: 250, Stderr: "hunter2"}, checks.Unknown},
		"printed no groups":                                       {"", nil, checks.Unknown},
	} {
		m := controlNode()
		m.files["srv/carbonio-inventory"] = inventory
		host := m.host()
		host.Run = func(ctx context.Context, name string, args ...string) (string, error) {
			if slices.Contains(args, "ansible-inventory") {
				return c.out, c.err
			}
			return m.host().Run(ctx, name, args...)
		}
		found := checkstest.ObserveAndJudge(t, Module, scope(t), host)
		f := found[slices.IndexFunc(found, func(f checks.Finding) bool { return f.Check == sameInventory })]
		assert.Equal(t, c.status, f.Status, want)
		assert.Contains(t, f.Message.String(), want)
		assert.NotContains(t, checkstest.RenderFindings(found), "hunter2")
	}
}

func FuzzGraph(f *testing.F) {
	f.Add(printed)
	f.Fuzz(func(t *testing.T, out string) { assert.LessOrEqual(t, len(parseGraph(out)), len(compared)) })
}
