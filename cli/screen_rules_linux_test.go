package cli

import (
	"errors"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/ansi"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/fixtures/fakes3"
	"carbonio-check/fixtures/screen"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/x/xslices"
)

const (
	screenColumns = 80
	// answerRows is how many lines from the end a screen's answer may begin. Reminders and hints follow a verdict.
	answerRows = 8
)

// A screenCase is a command line, and what its output must end with.
type screenCase struct {
	line string
	// answer matches the line that the user has run the command for.
	answer string
	// node is the simulated single server that the command runs on. Without one, it runs on the real clock.
	node *demo.Options
	// isListInPipe is set if programs read the piped output, which then has one line of any length for each item.
	isListInPipe bool
}

var (
	stockNode   = &demo.Options{Single: true, Broken: true}
	healthyNode = &demo.Options{Single: true, Installed: true}
	stoppedNode = &demo.Options{Single: true, Installed: true, Broken: true}
)

// screenCases run in this order, because some read the files that earlier ones have written.
var screenCases = []screenCase{
	{line: "all", node: stockNode, answer: `^NOT READY: \d+ problems`},
	{line: "all --bundle healthy.tar.gz -o tty -o json=healthy.json", node: healthyNode, answer: `^READY`},
	{line: "all --bundle stopped.tar.gz -o tty -o json=stopped.json", node: stoppedNode, answer: `^NOT READY: 1 problem, causing an outage`},
	{line: "outages", node: stoppedNode, answer: `^FAILED`},
	{line: "upgrade", node: &demo.Options{Single: true, Installed: true, Upgrade: true}, answer: `FIT TO UPGRADE`},
	{line: "dns", node: healthyNode, answer: `^PASSED \(only dns\)`},
	{line: "list", node: healthyNode, answer: `^Checks that apply here: \d+`, isListInPipe: true},
	{line: "demo --single --broken", node: stockNode, answer: `^NOT READY`},
	{line: "judge healthy.tar.gz --changes --state state", answer: `\A\z`},
	{line: "judge stopped.tar.gz --changes --state state", answer: `^NOT READY`},
	{line: "diff healthy.json stopped.json", answer: `^WORSE: `},
	{line: "diff stopped.json healthy.json", answer: `^NOT WORSE: `},
	{line: "history --state state", answer: `^1 outage, in 1 of 2 runs\.\nNo value is getting worse\.$`},
	{line: "explain storage.space", answer: `policy.space_free: 10 percent$`},
	{line: "explain all --verbose", answer: `https://`},
	{line: "waivers -c config.yaml", answer: `^1 of 2 has expired`, isListInPipe: true},
	{line: "s3bench -c config.yaml --sizes 1000 --threads 2 --duration 50ms -o tty -o json=bench.json", answer: `^NO VERDICT`},
	{line: "diff bench.json bench.json", answer: `^verdict: `},
	{line: "s3bench clean -c config.yaml", answer: `^no test objects remain`},
	{line: "notify-test -c config.yaml", answer: `^Sent a test alert to`},
}

// commandsWithoutScreen says why a command has no case.
var commandsWithoutScreen = map[string]string{
	"completion":   "it prints a script",
	"test-account": "it prints a script",
	"version":      "it prints one line, which is copied whole into a bug report",
	"observe":      "it prints data for judge",
	"fleet":        "it needs SSH, so TestFleetShowsItsProgress has its screen",
}

// On a terminal and in a pipe, each command ends with its answer and fits 80 columns. A pipe gets no escape sequence.
func TestEveryScreen(t *testing.T) {
	prepareScreens(t)

	for _, c := range screenCases {
		var piped strings.Builder
		c.run(t, &piped)
		assert.NotRegexp(t, `[\x1b\r]`, piped.String(), c.line)
		if !c.isListInPipe {
			c.assertRules(t, piped.String())
		}

		if !strings.Contains(c.line, "--changes") { // The second run would have no news.
			c.assertRules(t, whatStays(captureTerminal(t, func(terminal *os.File) { c.run(t, terminal) })))
		}
	}
}

func TestEveryCommandHasAScreenCase(t *testing.T) {
	covered := xslices.Map(screenCases, func(c screenCase) string { return strings.Fields(c.line)[0] })
	assert.Subset(t, slices.AppendSeq(covered, maps.Keys(commandsWithoutScreen)), listCommandNames(newTestCommand(t)))
}

// Each help page fits 80 columns, apart from its examples. It names no flag that its command would refuse.
func TestEveryHelpPage(t *testing.T) {
	t.Setenv("COLUMNS", "80")
	root := newTestCommand(t)

	topics := []string{"all", "outages", "upgrade", "subjects", "fleet s3bench", "s3bench clean"}
	topics = append(topics, xslices.Map(assembleSuite(t).Modules(), func(module *checks.Module) string { return module.Name })...)
	for _, topic := range append(topics, listCommandNames(root)...) {
		page := runInProcess(t, append([]string{"help"}, strings.Fields(topic)...)...)
		for line := range strings.Lines(page) {
			if isExample := strings.HasPrefix(line, "  carbonio-check ") || strings.HasPrefix(line, "  certificate: "); !isExample {
				assert.LessOrEqual(t, ansi.StringWidth(line), screenColumns, "%s: %s", topic, line)
			}
		}

		if strings.Count(page, "\n      --") > 10 {
			assert.Regexp(t, `(?s)Examples:\n(  [^\n]*\n)+\n(Common flags|Simulation):`, page, topic)
		}
	}

	assert.NotRegexp(t, `--servers|fleet|--endpoint`, runInProcess(t, "help", "outages"))
	assert.Regexp(t, `(?s)upgrades nothing.*\n +--to RELEASE`, runInProcess(t, "upgrade", "--help"))
	assert.Regexp(t, `\n +--servers LIST`, runInProcess(t, "kafka", "--help"))
	assert.NotContains(t, runInProcess(t, "dns", "--help"), "--servers")
}

// prepareScreens starts the servers of the cases, and writes their configuration into a new working directory.
func prepareScreens(t *testing.T) {
	restoreGlobalsAfter(t)
	t.Chdir(t.TempDir())
	for name, value := range map[string]string{
		"COLUMNS": "80", "TERM": "xterm", "LC_ALL": "C.UTF-8", "NO_COLOR": "", "ACCESS": fakes3.DefaultAccessKey, "SECRET": fakes3.DefaultSecretKey,
	} {
		t.Setenv(name, value)
	}

	bucket, err := fakes3.Start(fakes3.Options{Latency: 5 * time.Millisecond})
	require.NoError(t, err)
	t.Cleanup(func() { bucket.Close() })

	require.NoError(t, os.WriteFile("config.yaml", []byte(`
policy: {s3_throughput_mb: 0.000001, s3_ttfb: 1m, s3_stability: 1000}
s3: [{endpoint: "`+bucket.URL()+`", bucket: `+fakes3.DefaultBucket+`, path_style: true, access_key: {env: ACCESS}, secret_key: {env: SECRET}}]
notify: {mail: {server: "smtp://`+startNotifyServers(t).mailAddress+`", from: alerts@example.org, to: [ann@example.net]}}
waivers:
  - {check: storage.space, target: /opt/zextras/store, accept: fail, until: 2001-01-31, reason: the new disks of both mailstores arrive in January}
maintenance:
  - {node: mbox2.example.com, until: "9999-12-31T02:00+01:00", reason: security updates}
`), 0o600))
}

func (c screenCase) run(t *testing.T, output io.Writer) {
	t.Helper()
	execute := func(t *testing.T) {
		root := newTestCommand(t)
		root.SetArgs(strings.Fields(c.line))
		root.SetOut(output)
		root.SetErr(output)

		err := root.ExecuteContext(t.Context())
		if _, isStatus := errors.AsType[app.ExitStatus](err); !isStatus {
			require.NoError(t, err, c.line)
		}
	}

	if c.node == nil {
		execute(t)
		return
	}
	bubble.Run(t, func(t *testing.T) {
		host := demotest.Start(t, *c.node).Host("mail.example.com")
		newLocalHost = func(string, time.Duration) (checks.Host, error) { return host, nil }
		execute(t)
	})
}

// erasedPattern matches a live line up to the sequence that erases it.
var erasedPattern = regexp.MustCompile(`[^\n]*\r\x1b\[K`)

// whatStays returns the text that a terminal shows in the end.
func whatStays(output string) string {
	return ansi.Strip(erasedPattern.ReplaceAllString(strings.ReplaceAll(output, "\r\n", "\n"), ""))
}

func (c screenCase) assertRules(t *testing.T, page string) {
	t.Helper()
	lines := strings.Split(strings.TrimRight(page, "\n"), "\n")
	assert.Regexp(t, "(?m)"+c.answer, strings.Join(lines[max(0, len(lines)-answerRows):], "\n"), c.line)

	commands := listCommandsOn(t, page)
	for _, line := range lines {
		words := strings.Fields(strings.TrimPrefix(line, "  by hand "))
		if ansi.StringWidth(line) > screenColumns && len(words) > 1 {
			isCommand := slices.Contains(commands, strings.TrimPrefix(strings.Join(words, " "), "# "))
			assert.True(t, isCommand, "%s: this line is too long, and no command:\n%s", c.line, line)
		}
	}
}

// listCommandsOn returns the lines that must be copied whole: those of the page's fixes, and the catalogue's.
func listCommandsOn(t *testing.T, page string) []string {
	var commands []string
	for _, step := range screen.Fixes(page) {
		commands = append(commands, step.Lines...)
	}
	for _, check := range assembleSuite(t).Checks() {
		commands = slices.AppendSeq(commands, strings.Lines(check.Manual))
		for _, step := range check.Remedy {
			commands = slices.AppendSeq(commands, strings.Lines(step.Run))
		}
	}

	// The lines of a DNS zone are printed without their comment sign.
	return xslices.Map(commands, func(command string) string { return strings.TrimPrefix(screen.Unwrap(command), "# ") })
}
