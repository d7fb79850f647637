package cli

import (
	"bytes"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/fixtures/manual"
	"carbonio-check/internal/cli/app"
	"carbonio-check/machine"
)

const demoConfig = `loadbalancer: {proxy: mail.example.com, mta: mail.example.com}
site: [{name: own, command: [hostname], components: ["*"]}]
`

// Each command in the manual checks something on a mailstore of the healthy demo, and finds no failure.
func TestManualOnTheDemo(t *testing.T) {
	commands, err := manual.FindCommands(os.DirFS(repositoryRoot), manual.EnvironmentDemo)
	require.NoError(t, err)
	require.NotEmpty(t, commands)
	t.Chdir(t.TempDir())
	t.Cleanup(func() { newLocalHost = machine.Local })
	bubble.Run(t, func(t *testing.T) {
		p := demotest.Start(t, demo.Options{Installed: true, Upgrade: true})
		newLocalHost = func(string, time.Duration) (checks.Host, error) { return p.Host("mbox2.example.com"), nil }
		require.NoError(t, os.WriteFile("inventory", []byte(p.Inventory()), 0o600))
		require.NoError(t, os.WriteFile("carbonio-check.yaml", []byte(demoConfig), 0o600))

		for _, c := range commands {
			line, file, redirected := strings.Cut(c.Shell, " > ")
			var out bytes.Buffer
			root := newTestCommand(t)
			root.SetArgs(strings.Fields(line)[1:])
			root.SetOut(&out)
			err := root.ExecuteContext(t.Context())
			assert.Contains(t, []error{nil, app.ExitUndetermined}, err, "%s\n%s", c, &out) // A single node cannot decide every check.
			assert.NotContains(t, out.String(), "NOTHING CHECKED", c)

			if redirected {
				require.NoError(t, os.WriteFile(file, out.Bytes(), 0o600))
			}
		}
	})
}

// The manual's commands for real servers take minutes and run in fixtures/real. This test only parses their flags.
func TestManualOptions(t *testing.T) {
	for _, place := range []manual.TestEnvironment{manual.EnvironmentServer, manual.EnvironmentControlNode} {
		commands, err := manual.FindCommands(os.DirFS(repositoryRoot), place)
		require.NoError(t, err)
		for _, c := range commands {
			line, _, _ := strings.Cut(c.Shell, "\n")
			if words, ours := strings.CutPrefix(line, "carbonio-check "); ours {
				cmd, args, err := newTestCommand(t).Find(strings.Fields(words))
				require.NoError(t, err, c)
				assert.NoError(t, cmd.ParseFlags(args), c)
			}
		}
	}
}
