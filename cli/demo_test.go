package cli

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/bubble"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/output"
	"carbonio-check/internal/cli/reporting"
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

func TestEveryFormatOfTheDemoIsCalledSimulated(t *testing.T) {
	t.Chdir(t.TempDir())
	runDemoCommand(t, "demo --single --installed --broken --bundle broken.tgz", 1, "simulated")
	runDemoCommand(t, "demo --broken -o playbook", 1, "simulated")

	for _, format := range output.FormatNames(output.ReportFormats()) {
		if format != "playbook" {
			runDemoCommand(t, "judge broken.tgz -o "+format+"=report -o tty=/dev/null", 1, "")
			written, err := os.ReadFile("report")
			require.NoError(t, err)
			assert.Contains(t, string(written), "simulated", format)
		}
	}
}

func TestTheDemoIsCalledSimulatedInDiffsAndInItsHistory(t *testing.T) {
	t.Chdir(t.TempDir())
	runDemoCommand(t, "demo --single --installed --changes --state state --bundle healthy.tgz -o json=healthy.json", 0, "")
	runDemoCommand(t, "demo --single --installed --broken --changes --state state --bundle broken.tgz -o tty -o json=broken.json", 1, "simulated")

	runDemoCommand(t, "diff healthy.tgz broken.tgz", 1, "simulated")
	runDemoCommand(t, "diff healthy.json broken.json", 1, "simulated")
	runDemoCommand(t, "history --state state", 0, `(?s)outage \(simulated\).*includes 2 simulated runs`)

	stored, err := os.ReadFile("healthy.json")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile("real.json", bytes.ReplaceAll(stored, []byte(`"simulated": true,`), nil), 0o600))
	assert.Contains(t, refusalOf(t, newTestCommand(t), "diff", "real.json", "broken.json"), "a simulated report with a real one")
}

func TestTheDemoLeavesTheDefaultStateAlone(t *testing.T) {
	assert.Contains(t, refusalOf(t, newTestCommand(t), "demo", "--single", "--changes"), "--changes needs --state DIR")

	t.Chdir(t.TempDir())
	runDemoCommand(t, "demo --single --bundle demo.tgz", 0, "")

	opts := judgeOptions{report: reporting.Options{ChangesOnly: true, StateDir: "default"}}
	err := judgeFiles(t.Context(), app.Env{Suite: assembleSuite(t)}, opts, []string{"demo.tgz"})
	require.ErrorIs(t, err, errNoStateForSimulation)
	assert.NoFileExists(t, "default/run-00000001.json.gz")
}

func TestSlowTheDemoKeepsNamesOnlyOnAPlainScreen(t *testing.T) {
	t.Chdir(t.TempDir())
	const account = "ann.mbox2"
	runDemoCommand(t, "demo --installed --broken --bundle bundle.tgz", 1, account)

	assert.NotContains(t, readWrittenFiles(t)["bundle.tgz"], account)
	assert.NotContains(t, runDemoCommand(t, "demo --installed --broken --pseudonymise", 1, `user-\w{10}@`), account)
}
