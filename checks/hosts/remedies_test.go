package hosts

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/paste"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/runner"
)

const (
	localLine = "127.0.0.1 localhost\n"
	coreLine  = "10.0.0.1 core.example.com core\n"
	mbox1Line = "10.0.0.2 mbox1.example.com mbox1\n"
	mbox2Line = "10.0.0.3 mbox2.example.com mbox2\n"
	nodeLines = coreLine + mbox1Line + mbox2Line
)

// rootCauses returns the failures and warnings that a report shows if text is the /etc/hosts of node core.
func rootCauses(t *testing.T, text string) []checks.Finding {
	t.Helper()

	scope := coreScope()
	scope.Topology = checkstest.Scope(
		checkstest.Node("core.example.com", "10.0.0.1"), checkstest.Node("mbox1.example.com", "10.0.0.2"),
		checkstest.Node("mbox2.example.com", "10.0.0.3"),
	).Topology

	for i := range scope.Topology.Nodes {
		scope.Topology.Nodes[i].AddressFrom = "DNS"
	}

	suite, err := checks.Assemble(Module)
	require.NoError(t, err)

	return xslices.Filter(
		runner.Judge(suite, runner.MergedRun{Scope: scope, Observations: coreObservations(t, text)}).Findings,
		func(f checks.Finding) bool {
			return f.Status == checks.Fail || f.Status == checks.Warn
		},
	)
}

// applyRemedies returns the content of a hosts file after the commands of the findings' remedies have run.
func applyRemedies(t *testing.T, text string, findings []checks.Finding, stubs ...string) string {
	t.Helper()

	var all checks.Remedy
	for _, finding := range findings {
		all = all.Then(xslices.Filter(finding.Remedy, func(s checks.Step) bool { return s.Run != "" }))
	}

	disk := checkstest.NewDisk(t, filesWithHosts(text))
	commands := xslices.Map(all, func(step checks.Step) string { return paste.FromPager(step.Run) })
	disk.RunRemedy(t, strings.Join(commands, ""), stubs...)

	after, err := fs.ReadFile(disk.Files(), "etc/hosts")
	require.NoError(t, err)

	return string(after)
}

func TestSlowRemediesFixAFileInOnePass(t *testing.T) {
	const newComments = "# mbox2.example.com\n\n#10.0.0.13 mbox2.example.com\n"

	tests := map[string]string{
		"empty":        "",
		"stock Ubuntu": localLine + "127.0.1.1\tcore\n::1\tlocalhost ip6-localhost ip6-loopback",
		"stock RHEL":   "127.0.0.1   localhost localhost4\n::1         localhost localhost6\n",
		"short names":  localLine + "10.0.0.1 core\n10.0.0.2 mbox1 imap\n",
		"short names first": localLine +
			" 10.0.0.1 core core.example.com\r\n10.0.0.2 mbox1 mbox1.example.com # ours\n",
		"two faults on a line":    "127.0.1.1 localhost core.example.com core\n::1 localhost core\n",
		"own name with localhost": "127.0.0.1 core.example.com core localhost\n" + nodeLines,
		"localhost three times":   "127.0.0.1 db # not localhost\n" + localLine + localLine + nodeLines,
		"reversed":                localLine + "core.example.com 10.0.0.1\nmbox1.example.com 10.0.0.2\n",
		"reversed localhost":      localLine + nodeLines + "localhost ::1\n",
		"wrong address":           localLine + "10.0.0.8 core.example.com\n",
		"two addresses":           localLine + nodeLines + "10.0.0.8 core.example.com core\n",
		"IPv6 only":               localLine + "2001:db8::1 core.example.com\n2001:db8::2 mbox1.example.com mbox1\n",
	}

	for name, text := range tests {
		t.Run(name, func(t *testing.T) {
			findings := rootCauses(t, text)
			require.NotEmpty(t, findings)

			after := applyRemedies(t, text, findings)
			require.Empty(t, checkstest.RenderFindings(rootCauses(t, after)), after)
			require.Equal(t, after, applyRemedies(t, after, findings), "the remedy was run a second time")

			slices.Reverse(findings)
			after = applyRemedies(t, newComments+text, findings)
			require.Empty(t, checkstest.RenderFindings(rootCauses(t, after)),
				"in another order, after lines have moved:\n%s", after)
			require.True(t, strings.HasPrefix(after, newComments), after)
		})
	}
}

func TestAFailingEditorLeavesTheFileAsItWas(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	const text = localLine + "127.0.1.1 core\n"
	findings := rootCauses(t, text)

	require.NotEqual(t, text, applyRemedies(t, text, findings))
	require.Equal(t, text, applyRemedies(t, text, findings, "sed() { echo half a line; false; }", "trap 'exit 0' EXIT"))
}

func TestAFileWithoutTheOtherNodesIsOneCause(t *testing.T) {
	findings := rootCauses(t, localLine+coreLine)
	require.Len(t, findings, 1)
	require.Equal(t, localLine+nodeLines, applyRemedies(t, localLine+coreLine, findings))
}

func TestRemediesKeepAliasesCommentsAndLinks(t *testing.T) {
	const text = "# $5 a month\n127.0.0.1 localhost core db # ours\n::1 localhost ip6-localhost cache-local # theirs\n"

	disk := checkstest.NewDisk(t, map[string]string{"etc/hosts.real": text})
	link := filepath.Join(string(disk), "etc/hosts")
	require.NoError(t, os.Symlink("hosts.real", link))
	for _, finding := range rootCauses(t, stripComments(text)) {
		disk.RunRemedy(t, finding.Remedy.String())
	}

	after, err := fs.ReadFile(disk.Files(), "etc/hosts.real")
	require.NoError(t, err)
	require.Equal(t, "# $5 a month\n127.0.0.1 localhost db # ours\n::1 ip6-localhost cache-local # theirs\n"+nodeLines,
		string(after))
}

func TestTasksEditTheTargetOfALink(t *testing.T) {
	disk := checkstest.NewDisk(t, map[string]string{"etc/static/hosts": localLine})
	require.NoError(t, os.Symlink("static/hosts", filepath.Join(string(disk), "etc/hosts")))

	task := findingCase{check: ownHostnameCheck}.find(t, disk.Files()).Remedy[0].Automation.Tasks[0]
	require.Equal(t, checks.TaskText("/etc/static/hosts"), task.Args["path"])
}

func TestAShortNameOfAnotherMachineIsNotWritten(t *testing.T) {
	const text = localLine + coreLine + mbox2Line + "10.9.0.2 mbox1.example.net mbox1\n"
	require.Equal(t, text+"10.0.0.2 mbox1.example.com\n", applyRemedies(t, text, rootCauses(t, text)))
}

func TestAShortNameWithTwoAddressesIsReported(t *testing.T) {
	findings := rootCauses(t, localLine+nodeLines+"10.9.0.2 mbox1.example.net mbox1\n")
	require.Len(t, findings, 1)
	require.Equal(t, "mbox1 has 2 addresses in /etc/hosts (10.0.0.2, 10.9.0.2)", findings[0].Message.String())
}

func TestNoLineIsWrittenWithoutAFullName(t *testing.T) {
	for _, name := range []string{"core", "localhost.localdomain"} {
		s := checkstest.Scope(checkstest.Node(name, "127.0.1.1"))
		host := checks.Host{
			Files:   checkstest.FakeFiles(filesWithHosts(localLine + "127.0.1.1 " + name + "\n")),
			Machine: coreMachine(),
		}

		for _, finding := range checkstest.ObserveAndJudge(t, Module, s, host) {
			require.False(t, slices.ContainsFunc(finding.Remedy, func(s checks.Step) bool { return s.Run != "" }),
				finding.Remedy)
		}
	}
}

// The warning that a waiver expires has the check and the target of the waived problem.
func TestAProblemWhoseWaiverExpiresSoonIsNotFixed(t *testing.T) {
	var until checks.Date
	require.NoError(t, until.UnmarshalText([]byte("2027-01-05")))

	run := runner.MergedRun{Scope: coreScope(), Observations: coreObservations(t, "10.0.0.2 mbox1.example.com\n10.0.0.1 core core.example.com\n")}
	run.Run.Started = time.Date(2027, time.January, 1, 0, 0, 0, 0, time.UTC)
	run.Scope.Settings = checks.Settings{checks.Waivers.Key: []checks.Waiver{
		{Check: ownHostnameCheck.ID, Target: "core.example.com", Accept: checks.Fail, Reason: "known", Until: until},
	}}
	suite, err := checks.Assemble(Module)
	require.NoError(t, err)

	var commands string
	for _, finding := range runner.Judge(suite, run).Findings {
		commands += strings.Join(xslices.Map(finding.Remedy, func(step checks.Step) string { return step.Run }), "\n")
	}
	require.Contains(t, commands, "127.0.0.1 localhost")
	require.NotContains(t, commands, "core.example.com")
}
