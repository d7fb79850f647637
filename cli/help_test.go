package cli

import (
	"strings"
	"testing"

	"github.com/charmbracelet/x/ansi"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/subjects"
)

// runInProcess returns the standard output of a command line, whatever its exit status.
func runInProcess(t *testing.T, args ...string) string {
	t.Helper()
	var output strings.Builder
	root := newTestCommand(t)
	root.SetArgs(args)
	root.SetOut(&output)

	_ = root.ExecuteContext(t.Context())
	return output.String()
}

func TestOverviewDescribesEveryCommandInALine(t *testing.T) {
	t.Setenv("COLUMNS", "80")
	overview := runInProcess(t, "--help")

	for _, name := range append(listCommandNames(newTestCommand(t)), "all", "outages", "upgrade") {
		assert.Regexp(t, `\n  `+name+`  +[A-Z].+\n(  [a-z]|\n)`, overview)
	}
	for _, module := range assembleSuite(t).Modules() {
		assert.Contains(t, overview, " "+module.Name)
		assert.NotEmpty(t, subjects.Describe(module.Name), module.Name)
	}
}

func TestHelpIsWrappedToTheTerminal(t *testing.T) {
	t.Setenv("COLUMNS", "60")
	for _, topic := range []string{"all", "subjects", "dns", "fleet", "judge", "waivers"} {
		help := runInProcess(t, "help", topic)
		require.NotEmpty(t, help, topic)

		for line := range strings.SplitSeq(help, "\n") {
			if isExample := strings.HasPrefix(line, "  carbonio-check "); !isExample {
				assert.LessOrEqual(t, ansi.StringWidth(line), 60, line)
			}
		}
	}
}
