package report

import (
	"encoding/xml"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/need"
	"carbonio-check/internal/diagnosis/preinstall"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/runner"
)

// checkJUnit parses the report's JUnit XML, verifies its totals, and returns it.
func checkJUnit(t *testing.T, report Report) junitReport {
	t.Helper()
	document := render(t, WriteJUnit, report)
	require.NotContains(t, document, "CDATA")

	var got junitReport
	require.NoError(t, xml.Unmarshal([]byte(document), &got), document)
	names := map[[2]string]bool{}

	var total junitSuite
	for _, suite := range got.Suites {
		var counted junitSuite
		for _, testCase := range suite.Cases {
			require.False(t, names[[2]string{testCase.Class, testCase.Name}], "%s %s appears twice", testCase.Class,
				testCase.Name)
			names[[2]string{testCase.Class, testCase.Name}] = true
			counted.add(testCase)
			total.add(testCase)
		}

		require.Equal(t, []int{counted.Tests, counted.Failures, counted.Errors, counted.Skipped},
			[]int{suite.Tests, suite.Failures, suite.Errors, suite.Skipped}, suite.Name)
	}

	require.Equal(t, []int{total.Tests, total.Failures, total.Errors}, []int{got.Tests, got.Failures, got.Errors})

	gathered := 0
	for _, g := range collectTestCases(report) {
		gathered += len(g.results)
	}

	require.Equal(t, len(report.Findings), gathered, "a finding is in no case, or in two")

	if !report.options.FailOnWarn {
		failures := xslices.Filter(report.Problems(), func(r Result) bool { return r.Status == checks.Fail && (r.CausedBy == nil || r.Stopped) })
		require.Equal(t, countFaults(failures), total.Failures, "a failure is a cause or an outage")
	}

	return got
}

func TestJUnitAddsUp(t *testing.T) {
	for _, s := range scenarios() {
		checkJUnit(t, s.report(Options{}))
		checkJUnit(t, s.report(Options{FailOnWarn: true}))
	}
}

func TestJUnitStatuses(t *testing.T) {
	fixture := scenario{run: newRun("svc1", "svc2")}

	for _, status := range []checks.Status{checks.Pass, checks.Fail, checks.Unknown, checks.Skip, checks.Warn} {
		fixture.add(newFinding(status, "dns."+string(status), "mbox1.example.com", "<said>\tso").
			WithRemedy(remedyAnywhere("dig")))
	}

	fixture.add(newFinding(checks.Pass, "dns.skip", "mbox2.example.com", "fine"),
		newFinding(checks.Pass, "dns.pass", "mbox2.example.com", "fine"))
	fixture.add(withVantage("svc2", newFinding(checks.Unknown, "dns.fail", "mbox1.example.com", "not seen")))
	cases := junitCases(t, fixture.report(Options{}))
	require.Len(t, cases, 7)

	caseOf := func(check string) junitCase { return cases["platform carbonio.dns "+check+"[mbox1.example.com]"] }
	require.Equal(t, junitCase{Class: "carbonio.dns", Name: "dns.pass[mbox1.example.com]", Time: "0.012", Out: &junitText{Text: "&lt;said&gt; so\n"}},
		caseOf("dns.pass"))
	require.Equal(t, "<said> so", caseOf("dns.fail").Failure.Message)
	require.Contains(t, caseOf("dns.fail").Failure.Text,
		"&lt;said&gt; so\nseen from: svc1.example.com\nfix: dig\nnot seen\nseen from: svc2.example.com\n")
	require.NotNil(t, caseOf("dns.unknown").Error)
	require.NotNil(t, caseOf("dns.skip").Skipped)
	require.Contains(t, caseOf("dns.warn").Out.Text, "warning: &lt;said&gt; so")
	require.Nil(t, caseOf("dns.warn").Failure)

	cases = junitCases(t, fixture.report(Options{FailOnWarn: true}))
	require.Equal(t, "<said> so", caseOf("dns.warn").Failure.Message)
	require.Nil(t, caseOf("dns.warn").Out)
}

// The test case of a root cause lists its consequences.
func TestJUnitConsequences(t *testing.T) {
	tests := map[string]Report{
		"faults":  faultsScenario().report(Options{}),
		"stopped": outageScenario().report(Options{}),
	}

	for name, r := range tests {
		document := render(t, WriteJUnit, r)
		require.Contains(t, document, "\nblocks: ", name)
		require.Regexp(t, `<skipped .*>reported under `, document, name)
		require.Equal(t, name == "stopped", strings.Contains(document, "\nstopped: "), name)
	}
}

func TestJUnitSuites(t *testing.T) {
	suites := checkJUnit(t, fleetScenario().report(Options{})).Suites
	require.Len(t, suites, 16, "15 nodes and the platform")
	byName := map[string]*junitSuite{}
	for _, suite := range suites {
		byName[suite.Name] = suite
	}

	mailstore := byName["mbox1.example.com"]
	require.Equal(t, "mbox1.example.com", mailstore.Hostname)
	require.Equal(t, "2026-07-01T09:30:00", mailstore.Timestamp)
	require.Equal(t, "2.140", mailstore.Time)
	require.Equal(t, []junitProperty{
		{"run", "0123456789abcdef"},
		{"version", "0.1.0"},
		{"release", "26.6"},
		{"phase", "preinstall"},
		{"os", "Ubuntu 24.04.1 LTS"},
	}, mailstore.Properties)
	require.Equal(t, "carbonio.storage", byName["platform"].Cases[0].Class)
}

func TestJUnitStartsWithTheFailures(t *testing.T) {
	suites := checkJUnit(t, fleetScenario().report(Options{})).Suites
	require.NotNil(t, suites[0].Cases[0].Failure)

	for i, suite := range suites[1:] {
		require.False(t, suite.Failures > 0 && suites[i].Failures == 0, "%s follows a suite without a failure", suite.Name)
	}
	for _, suite := range suites {
		for _, testCase := range suite.Cases[:suite.Failures] {
			require.NotNil(t, testCase.Failure, testCase.Name)
		}
	}
}

// junitCases returns the test cases by suite, class and name, which is how a CI server identifies them.
func junitCases(t *testing.T, r Report) map[string]junitCase {
	t.Helper()
	cases := map[string]junitCase{}
	for _, s := range checkJUnit(t, r).Suites {
		for _, c := range s.Cases {
			cases[s.Name+" "+c.Class+" "+c.Name] = c
		}
	}

	return cases
}

func TestJUnitNameOfATargetDoesNotDependOnTheOutcome(t *testing.T) {
	syntax := &checks.Check{ID: "hosts.syntax", Lines: true}

	tests := map[string]checks.Status{
		"/etc/hosts":   checks.Pass,
		"/etc/hosts:2": checks.Fail,
		"/etc/hosts:3": checks.Warn,
	}

	for target, status := range tests {
		for _, nodes := range [][]string{{"svc1"}, {"svc1", "svc2"}} {
			fixture := scenario{run: newRun("svc1", "svc2")}
			for _, node := range nodes {
				file := withVantage(node, newFinding(status, syntax.ID, target, "so"))
				file.Check = syntax
				fixture.add(file,
					withVantage(node, newFinding(status, "certificate.served", "svc2.example.com:443", "so")))
			}

			require.Equal(t, []string{
				"platform carbonio.hosts hosts.syntax[/etc/hosts]",
				"svc2.example.com carbonio.certificate certificate.served[svc2.example.com:443]",
			}, slices.Sorted(maps.Keys(junitCases(t, fixture.report(Options{})))))
		}
	}
}

func TestJUnitNamesEachLineInTheText(t *testing.T) {
	fixture := scenario{run: newRun("svc1")}
	for _, target := range []string{"/etc/hosts:2", "/etc/hosts:5"} {
		f := newFinding(checks.Fail, "hosts.syntax", target, "wrong")
		f.Check = &checks.Check{ID: "hosts.syntax", Lines: true}
		fixture.add(f)
	}

	document := render(t, WriteJUnit, fixture.report(Options{}))
	require.Equal(t, 1, strings.Count(document, "<testcase"))
	require.Regexp(t, `(?s)/etc/hosts:2: wrong.*/etc/hosts:5: wrong`, document)
}

// TestJUnitSchema validates with libxml2.
func TestJUnitSchema(t *testing.T) {
	xmllint := need.Tool(t, "xmllint")

	const schema = "../docs/junit.xsd"
	require.FileExists(t, schema) // This also tells the test cache about the file.

	isValid := func(document string) bool {
		file := filepath.Join(t.TempDir(), "report.xml")
		require.NoError(t, os.WriteFile(file, []byte(document), 0o600))
		output, err := exec.Command(xmllint, "--noout", "--nonet", "--schema", schema, file).CombinedOutput()
		t.Log(string(output))
		return err == nil
	}

	for name, s := range scenarios() {
		for _, o := range []Options{{}, {FailOnWarn: true}} {
			require.True(t, isValid(render(t, WriteJUnit, s.report(o))), name)
		}
	}

	good := render(t, WriteJUnit, faultsScenario().report(Options{}))

	tests := map[string][2]string{
		"two cases of one name": {`"hosts.nodes[svc3.example.com]"`, `"hosts.nodes[svc2.example.com]"`},
		"a suite without host":  {`hostname="svc1.example.com"`, ``},
		"a zoned time":          {`T09:30:00"`, `T09:30:00Z"`},
		"an unknown element":    {`<failure`, `<disaster/><failure`},
	}

	for name, change := range tests {
		require.Contains(t, good, change[0])
		require.False(t, isValid(strings.Replace(good, change[0], change[1], 1)), name)
	}
}

func TestJUnitSkipsACheckOnlyIfItAppliesNowhere(t *testing.T) {
	fixture := scenario{run: newRun("svc1", "mta1")}
	fixture.add(newFinding(checks.Skip, "mail.queue", "", "no MTA on this node"))
	require.Contains(t, render(t, WriteJUnit, fixture.report(Options{})), "<skipped")
	fixture.add(withVantage("mta1", newFinding(checks.Pass, "mail.queue", fqdn("mta1"), "empty")))
	require.NotContains(t, render(t, WriteJUnit, fixture.report(Options{})), "<skipped")
}

// A run with damaged input is undetermined, even if the rest of its input has only skipped checks.
func TestJUnitHasAnErrorIfNothingWasChecked(t *testing.T) {
	for _, verdict := range []runner.Verdict{runner.VerdictNothingChecked, runner.VerdictUndetermined} {
		report := nothingCheckedScenario().report(Options{})
		report.Verdict = verdict
		require.Equal(t, 1, checkJUnit(t, report).Errors, verdict)
	}
}

func TestJUnitHasTheLinesBelowTheVerdict(t *testing.T) {
	r := faultsScenario().report(Options{})
	r.Run.FailingMethods = []preinstall.FailingMethod{{Method: preinstall.Manual, Checks: []string{"repository.pgdg"}}}
	r.Run.Reminders = []preinstall.Reminder{{Name: "the S3 bucket", Reason: "not configured"}}

	suites := checkJUnit(t, r).Suites
	require.NotEmpty(t, suites)
	for _, suite := range suites {
		require.Subset(t, suite.Properties, []junitProperty{
			{"note.1", "a manual installation will fail (see repository.pgdg)"},
			{"note.2", "not checked: the S3 bucket (not configured)"},
		})
	}
}

func TestJUnitOfARunThatHasNotPassedIsRed(t *testing.T) {
	fixture := scenario{run: newRun("svc1")}
	fixture.add(newFinding(checks.Pass, "dns.forward", "", "fine"))

	partial := fixture.report(Options{})
	partial.Verdict = runner.VerdictUndetermined
	require.Equal(t, 1, checkJUnit(t, partial).Errors)

	fixture.run.Interrupted = true
	require.Contains(t, render(t, WriteJUnit, fixture.report(Options{})), `<error type="run.checked" message="the run was interrupted"`)
}

func TestJUnitOfChangesFailsOnlyWhatIsNew(t *testing.T) {
	fixture := scenario{run: newRun("svc1")}
	fixture.add(newFinding(checks.Fail, "dns.old", "", "old"), newFinding(checks.Unknown, "dns.unseen", "", "unseen"))
	known := fixture.report(Options{}).KnownProblems()

	fixture.add(newFinding(checks.Fail, "dns.new", "", "new"))
	current := fixture.report(Options{})

	var document strings.Builder
	require.NoError(t, WriteJUnitOfChanges(&document, current, Compare(known, current)))
	require.Contains(t, document.String(), `failures="1" errors="0" skipped="2"`)
	require.Contains(t, document.String(), `<failure type="dns.new"`)
	require.Contains(t, document.String(), `<skipped type="dns.old" message="known from an earlier run: old"`)
}
