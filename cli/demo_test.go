package cli

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/bubble"
	"carbonio-check/internal/cli/app"
)

// The demo is reported like a real platform, and its verdict is the exit status.
func TestDemo(t *testing.T) { runDemoCommand(t, "demo --broken", 1, `(?ms)PROBLEMS.*^NOT READY`) }

func TestSlowDemos(t *testing.T) {
	assert.NotContains(t, runDemoCommand(t, "demo", app.ExitOK, `(?m)^READY`), "PROBLEMS")
	runDemoCommand(t, "demo --installed --release 26.6 --broken", 1, `(?ms)Carbonio [^\n]*26\.6 [^\n]*, installed$.*PROBLEMS\n 1\. . [^[]*\[kafka\.brokers\].*^NOT READY`)
}

func TestDemoSaysOnceThatItIsSimulated(t *testing.T) {
	for form, status := range map[string]app.ExitStatus{"": 0, "--broken": 1, "--installed": 0, "--installed --broken": 1, "--upgrade": 0} {
		for format, besideVerdict := range map[string]string{
			"tty":      `(?m)^(NOT )?(READY|FIT TO).*\n.*simulated`,
			"markdown": `^\*\*.*\n\n.*simulated`,
			"html":     `(?s)<header.*simulated.*</header>`,
		} {
			output := runDemoCommand(t, "demo --single -o "+format+" "+form, status, besideVerdict)
			assert.Equal(t, 1, strings.Count(output, "simulated"), "%s as %s", form, format)
		}
	}
}

// Scripts select fixes by the ID of their check, although all fixes for /etc/hosts are planned together.
func TestSlowPlaybookHasATagForEachCheck(t *testing.T) {
	playbook := runDemoCommand(t, "demo --broken -o playbook", 1, "tasks:")

	for _, id := range []string{"hosts.self", "hosts.syntax", "hosts.precedence", "storage.opt-options"} {
		subject, _, _ := strings.Cut(id, ".")
		assert.Contains(t, playbook, "tags: ["+subject+", "+id+"]")
	}
}

// runDemoCommand runs a command line with a fake clock, checks its exit status and output, and returns the output.
func runDemoCommand(t *testing.T, commandLine string, want app.ExitStatus, pattern string) string {
	t.Helper()
	var stdout, stderr strings.Builder
	var code app.ExitStatus
	bubble.Run(t, func(t *testing.T) {
		root := newTestCommand(t)
		root.SetArgs(strings.Fields(commandLine))
		root.SetOut(&stdout)
		root.SetErr(&stderr)
		if err := root.ExecuteContext(t.Context()); err != nil {
			require.True(t, errors.As(err, &code), err)
		}
	})

	assert.Equal(t, want, code, commandLine)
	assert.Regexp(t, pattern, stdout.String(), commandLine)
	assert.Empty(t, stderr.String(), commandLine)
	return stdout.String()
}
