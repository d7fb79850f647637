package report

import (
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/charmbracelet/x/ansi"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// verbatimRowPattern matches a command or the first line of a row of evidence, which are never wrapped.
var verbatimRowPattern = regexp.MustCompile(`^ {13,17}\S|^ {4,8}expected `)

// unbreakableWordPattern matches a word, in which a value in double quotes or backticks may have spaces.
var unbreakableWordPattern = regexp.MustCompile("(?:\"[^\"]*\"|`[^`]*`|[^ ])+")

// checkTTY returns the terminal report after verifying each line. Only commands, expected values and single words may be wider
// than the terminal, and without colours there must be no escape sequences.
func checkTTY(t *testing.T, r Report, term terminal.Terminal) string {
	t.Helper()
	page := render(t, terminalWriter(term), r)
	width := terminal.NewCanvas(term).Width()
	isVerbatim := false

	for line := range strings.Lines(page) {
		line = strings.TrimSuffix(line, "\n")
		if strings.ContainsFunc(line, func(c rune) bool {
			return c < ' ' || c >= 0x7f && c < 0xa0 || term.ASCII && c > '~'
		}) {
			t.Fatalf("%q contains an unprintable character", line)
		}

		continuesRow := isVerbatim && strings.HasPrefix(line, strings.Repeat(" ", entryIndent+labelWidth))
		isVerbatim = continuesRow || verbatimRowPattern.MatchString(line)
		if !isVerbatim && ansi.StringWidth(line) > width && len(unbreakableWordPattern.FindAllString(line, -1)) > 3 {
			t.Fatalf("%q is wider than %d", line, width)
		}
	}

	return page
}

func TestTTYWidths(t *testing.T) {
	for _, width := range []int{0, 1, 41, 79, 129} {
		checkWidth(t, width)
	}
}

func TestSlowTTYWidths(t *testing.T) {
	for width := range 130 {
		checkWidth(t, width)
	}
}

func checkWidth(t *testing.T, width int) {
	t.Helper()
	for _, s := range scenarios() {
		r := s.report(Options{})
		checkTTY(t, r, terminal.Terminal{Width: width})
		checkTTY(t, r, terminal.Terminal{Width: width, ASCII: true})
	}
}

// Enabling colours adds escape sequences and changes nothing else.
func TestTTYColor(t *testing.T) {
	for name, s := range scenarios() {
		r := s.report(Options{})
		colored := render(t, terminalWriter(terminal.Terminal{Color: true}), r)
		require.Contains(t, colored, "\x1b[1m", name)
		require.Equal(t, render(t, terminalWriter(terminal.Terminal{}), r), ansi.Strip(colored), name)
	}
}

func TestTTYVerdict(t *testing.T) {
	verdictLine := func(verdict runner.Verdict, statuses string, options Options, interrupted bool) string {
		fixture := scenario{run: newRun("svc1"), verdict: verdict}
		fixture.run.Interrupted = interrupted
		for i, status := range strings.Fields(statuses) {
			fixture.add(newFinding(checks.Status(status), fmt.Sprint("a.b", i), "", "said"))
		}
		page := render(t, terminalWriter(terminal.Terminal{Width: 120}), fixture.report(options))
		return regexp.MustCompile(`(?m)^[A-Z ]+: .*`).FindString(page)
	}

	require.Equal(t, "NOT READY: 3 problems, 2 warnings   2.1 s",
		verdictLine(runner.VerdictNotReady, "fail fail fail warn warn pass pass pass pass skip", Options{}, false))
	require.Equal(t, "READY: 1 warning, 1 passed   2.1 s",
		verdictLine(runner.VerdictReady, "pass warn", Options{}, false))
	require.Equal(t, "READY: 1 warning (--fail-on warn), 1 passed   2.1 s",
		verdictLine(runner.VerdictReady, "pass warn", Options{FailOnWarn: true}, false))
	require.Equal(t, "UNDETERMINED: 1 unknown, 1 passed   2.1 s",
		verdictLine(runner.VerdictUndetermined, "pass unknown", Options{}, false))
	require.Equal(t, "UNDETERMINED: 1 passed   2.1 s, interrupted",
		verdictLine(runner.VerdictUndetermined, "pass", Options{}, true))
	require.Equal(t, "NOTHING CHECKED: nothing was requested   2.1 s",
		verdictLine(runner.VerdictNothingChecked, "", Options{}, false))
}

// Before an upgrade, the verdict says whether the platform is fit for it.
func TestTTYUpgrade(t *testing.T) {
	tests := map[runner.Verdict]string{
		runner.VerdictReady:        "FIT TO UPGRADE to 26.6: 1 passed",
		runner.VerdictNotReady:     "NOT FIT TO UPGRADE to 26.6: 1 passed",
		runner.VerdictUndetermined: "UNDETERMINED: 1 passed",
	}

	for verdict, want := range tests {
		fixture := scenario{run: newRun("svc1"), verdict: verdict}
		fixture.run.Upgrade = "26.6"
		fixture.run.Unexamined = []string{"whether backups can be restored"}
		fixture.add(newFinding(checks.Pass, checks.UpgradeWindowID, "all nodes", "the order").
			Got("1. svc1: Kafka\n2. svc2: nothing stops"))
		got := render(t, terminalWriter(terminal.Terminal{Width: 120}), fixture.report(Options{}))

		require.Contains(t, got, "\n"+want)
		require.Contains(t, got, "\nRESTARTS  the order\n  1. svc1: Kafka\n  2. svc2: nothing stops\n")
		require.Contains(t, got, "\nNOT EXAMINED\n  – whether backups can be restored\n")
	}
}

// If only some nodes were observed, READY says how many.
func TestTTYReadyOfSomeNodes(t *testing.T) {
	s := scenario{run: newRun("svc1", "svc2", "svc3")}
	s.pass("hosts.syntax", 3)
	require.Contains(t, render(t, terminalWriter(terminal.Terminal{}), s.report(Options{})),
		"READY (3 of 15 nodes): 3 passed")
}

// A report lists every problem with its reason and its fix, however long that makes it. A verbose one does the same
// for the warnings beside them.
func TestTTYListsEveryProblem(t *testing.T) {
	fixture := scenario{run: newRun("svc1", "svc2"), verdict: runner.VerdictNotReady}
	for _, status := range []checks.Status{checks.Fail, checks.Warn} {
		for i := range 60 {
			finding := newFinding(status, fmt.Sprintf("%s%d.check%d", status, i%12, i), fqdn("svc2"), "is wrong").
				Got("this").
				Want("that").
				WithRemedy(remedyOn(fqdn("svc2"), fmt.Sprintf("%s-command %d\nanother", status, i)))
			finding.Check = &checks.Check{ID: finding.Check.ID, Why: "Mail stops. This sentence is only for explain."}
			fixture.add(finding)
		}
	}

	page := render(t, terminalWriter(terminal.Terminal{Width: 80}), fixture.report(Options{}))
	verbose := render(t, terminalWriter(terminal.Terminal{Width: 80, Verbose: true}), fixture.report(Options{}))

	for i := range 60 {
		require.Contains(t, page, fmt.Sprintf("fail-command %d\n", i))
		require.Contains(t, page, fmt.Sprintf("[warn%d.check%d]\n", i%12, i))
		require.Contains(t, verbose, fmt.Sprintf("warn-command %d\n", i))
	}
	const details = "found    this\n    expected that\n    why      Mail stops.\n    fix "
	require.Equal(t, 60, strings.Count(page, details))
	require.Equal(t, 120, strings.Count(verbose, details))
	require.Equal(t, 1, strings.Count(page, "\nNOT READY: 60 problems, 60 warnings   2.1 s\n"))
	require.True(t, strings.HasSuffix(page, "60 warnings   2.1 s\n"), "the verdict comes last")
}

func TestEveryFormatForPeopleSaysWhyAProblemMatters(t *testing.T) {
	finding := newFinding(checks.Fail, "", "/etc/hosts:4", "reversed")
	finding.Check = &checks.Check{ID: "hosts.syntax", Why: "Services cannot find each other. More details."}
	report := scenario{run: newRun("svc1"), findings: findingList(finding)}.report(Options{})

	for _, write := range []func(io.Writer, Report) error{WriteHTML, WriteMarkdown, WriteJUnit, WriteGitHub} {
		output := render(t, write, report)
		require.Contains(t, output, "Services cannot find each other.")
		require.NotContains(t, output, "More details")
	}
}

func TestTTYShowsInapplicableSubjectsOnlyIfVerbose(t *testing.T) {
	findings := findingList(newFinding(checks.Pass, "hosts.syntax", "", "good"), newFinding(checks.Skip, "kafka.quorum", "", "no"))
	report := scenario{run: newRun("svc1"), findings: findings}.report(Options{})

	require.NotContains(t, render(t, terminalWriter(terminal.Terminal{}), report), "kafka")
	require.Contains(t, render(t, terminalWriter(terminal.Terminal{Verbose: true}), report), "not configured: kafka")
}

func TestTTYNeverWrapsValues(t *testing.T) {
	const record = `"v=DMARC1; p=quarantine; rua=mailto:postmaster@a-rather-long-domain.example.com"`
	long := strings.Repeat("a long value ", 10) + "ends here"
	got := renderEntries(t, newRun("svc1"), newFinding(checks.Fail, "dns.dmarc", "", "the domain has no record %s", record).
		Want("%s", long+".").
		WithRemedy(adviceRemedy("Publish the TXT record "+record+" today.")))

	require.Equal(t, 2, strings.Count(got, record), got)
	require.Contains(t, got, long)
}

var sectionTitlePattern = regexp.MustCompile(`(?m)^[A-Z]+$`)

// renderEntries returns the findings drawn on 80 columns, without the header, verdict, overview and footer.
func renderEntries(t *testing.T, r RunInfo, findings ...checks.Finding) string {
	t.Helper()
	page := render(t, terminalWriter(terminal.Terminal{}), scenario{run: r, findings: findings}.report(Options{}))
	return page[sectionTitlePattern.FindStringIndex(page)[0]:max(strings.LastIndex(page, "\nAdd --verbose"), strings.LastIndex(page, "\nMore: "))]
}

// detailsOf returns the part of a terminal report that stands above its numbered summary.
func detailsOf(page string) string {
	details, _, _ := strings.Cut(page, "START HERE")
	return details
}

func TestTTYGroupsByRemedy(t *testing.T) {
	var findings []checks.Finding
	for i := range 60 {
		findings = append(findings,
			newFinding(checks.Fail, "system.ports", fmt.Sprintf("%d/tcp", 1000+i), "port %d/tcp is held by program%d",
				1000+i, i).
				WithRemedy(remedyAnywhere("systemctl disable --now everything")))
	}

	got := renderEntries(t, newRun("svc1"), findings...)
	require.Equal(t, 1, strings.Count(got, "[system.ports]"), got)
	require.Equal(t, 1, strings.Count(got, "systemctl disable"), got)
	require.Contains(t, got, "    ✗ port 1049/tcp is held by program49\n      and 10 more\n")
}

func TestTTYKeepsRemediesOfEachTarget(t *testing.T) {
	var findings []checks.Finding
	for i := range 60 {
		name := fmt.Sprintf("mbox%d.example.com", i)
		findings = append(
			findings,
			newFinding(checks.Fail, "hosts.nodes", name, "%s is not in /etc/hosts", name).
				WithRemedy(remedyAnywhere("echo "+name)),
		)
	}

	got := renderEntries(t, newRun("svc1"), findings...)
	require.Contains(t, got, "✗ mbox0.example.com is not in /etc/hosts; the same applies to mbox1, mbox2,")
	require.Contains(t, got, "mbox16 and 43 more (.example.com) [hosts.nodes]\n    fix      Run:\n               echo mbox0.example.com\n")
	require.Contains(t, got, "echo mbox49.example.com\n             and 10 more\n")
}

func TestTTYShowsEvidenceOfAFew(t *testing.T) {
	got := renderEntries(t, newRun("svc1"),
		newFinding(checks.Fail, "hosts.syntax", "/etc/hosts:4", "reversed").
			Got("a 1").
			Want("1 a").
			WithRemedy(remedyAnywhere("edit")),
		newFinding(checks.Fail, "hosts.syntax", "/etc/hosts:5", "reversed").
			Got("b 2").
			Want("2 b").
			WithRemedy(remedyAnywhere("edit")))

	require.Equal(t, `PROBLEMS
 1. ✗ reversed (/etc/hosts, line 4) [hosts.syntax]
    found    a 1
    expected 1 a
    ✗ reversed (/etc/hosts, line 5)
    found    b 2
    expected 2 b
    fix      Run:
               edit
`, got)
}

// One node's evidence is never shown as that of other nodes.
func TestTTYShowsOnlySharedEvidence(t *testing.T) {
	f := newFinding(checks.Fail, "dns.forward", "a.example.com", "%s has no address", "a.example.com").
		WithEvidence("resolver", "10.0.0.53")
	got := renderEntries(t, newRun("svc1", "svc2"), f.Got("NXDOMAIN"), withVantage("svc2", f.Got("SERVFAIL")))
	require.NotContains(t, got, "NXDOMAIN")
	require.Contains(t, got, "resolver 10.0.0.53")
}

func renderVerbose(t *testing.T, r RunInfo, findings ...checks.Finding) string {
	t.Helper()
	return render(t, writeVerboseTerminal, scenario{run: r, findings: findings}.report(Options{}))
}

func TestTTYCauses(t *testing.T) {
	got := renderVerbose(t, newRun("svc1", "svc2"),
		newFinding(checks.Fail, "clock.service", "", "chrony does not run"),
		newFinding(checks.Fail, "network.ping", "b", "%s does not answer", "b"),
		withVantage("svc2", newFinding(checks.Pass, "network.ping", "b", "b answers")),
		newBlocked("network.port", "b:1", "network.ping", "b"),
		withVantage("svc2", newBlocked("network.port", "b:1", "network.ping", "b")), // The root cause may come from another node.
		newBlocked("network.mtu", "b", "nothing.there", ""))

	require.Less(t, strings.Index(got, "[network.ping]"), strings.Index(got, "[clock.service]"), "the cause comes first")
	require.Contains(t, got, "this blocks the check network.port\n")
	require.Equal(t, 1, strings.Count(got, "blocks "), got)
}

// A platform-wide finding can be the root cause of a finding from one node.
func TestTTYCauseOnPlatform(t *testing.T) {
	findings := findingList(
		withVantage("", newFinding(checks.Fail, "inventory.groups", "", "no group")),
		newBlocked("dns.mx", "a", "inventory.groups", ""), newBlocked("dns.spf", "a", "inventory.groups", ""),
		newBlocked("dns.spf", "b", "inventory.groups", ""))
	require.Contains(t, renderVerbose(t, newRun("svc1"), findings...), "this blocks the checks dns.spf and dns.mx\n")
	require.NotContains(t, renderEntries(t, newRun("svc1"), findings...), "blocks")
}

// Commands are never wrapped, so that they can be pasted. Advice is wrapped like any other text.
func TestTTYCommandsStayWhole(t *testing.T) {
	command := "sed -i 's/one thing, and: another/" + strings.Repeat("x", 60) + "/' /etc/hosts   # here, too"
	got := renderEntries(t, newRun("svc1"),
		newFinding(checks.Fail, "a.b", "", "said").WithRemedy(remedyAnywhere(command)),
		newFinding(checks.Fail, "a.d", "", "said").
			WithRemedy(remedyAnywhere("grep -A5 ^tags: /etc/patroni/config.yml   # RHEL: patroni.yml; remove nofailover and failover_priority, then:")),
		newFinding(checks.Fail, "a.c", "", "said").
			WithRemedy(adviceRemedy(
				"change the line that stands there, and then, after that, change all of the others",
			)))

	require.Contains(t, regexp.MustCompile(`\\\n +`).ReplaceAllString(got, ""), "fix      Run:\n               "+command+"\n",
		"a command is broken only between words, and with a backslash")
	require.Contains(t, got, "# RHEL: patroni.yml; remove nofailover and failover_priority, then:\n")
	require.Contains(t, got,
		"fix      change the line that stands there, and then, after that, change all\n             of the others\n")
}

func TestTTYInventedNamesAreNotShort(t *testing.T) {
	run := newRun("svc1", "svc2", "svc3", "mbox1")
	run.Vantages[3].Node = "svc1.example.org"
	f := newFinding(checks.Fail, "a.b", "db:1", "said")
	other := f
	other.Vantage = "svc1.example.org"
	require.Contains(t, renderEntries(t, run, f, other), "as seen from svc1.example.com and svc1.example.org")
}

// The header says how many nodes have the phase and release, and where the release was read from.
func TestHeaderCountsTheNodesItDescribes(t *testing.T) {
	node := func(phase checks.Phase, release platform.Release, from string) checks.Vantage {
		return checks.Vantage{Node: "n", Phase: phase, Release: release, ReleaseFrom: from}
	}

	old := node(checks.Health, platform.Release25_6, "a file")
	young := node(checks.Preinstall, platform.Release26_6, "--release")
	flagged := node(checks.Health, platform.Release25_6, "--release")

	tests := map[string][]checks.Vantage{
		"installed (a file)":            {old, old},
		"installed":                     {old, flagged},
		"installed on 1 of 2 on 1 of 2": {old, young},
		"before installation on 0 of 1": {young},
	}

	for want, vantages := range tests {
		require.Equal(t, want, describeInstallationPhase(vantages)+releaseSuffix("25.6", vantages))
	}
}

// If nothing was checked, the most frequent reasons come first.
func TestWhyNothingWasChecked(t *testing.T) {
	require.Equal(t, "b; a", explainNothingChecked(Report{Coverage: runner.Coverage{Skipped: map[string]int{"a": 2, "b": 3, "c": 2}}}))
}
