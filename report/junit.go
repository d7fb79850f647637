package report

import (
	"cmp"
	"encoding/xml"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/runner"
)

// These types describe the XML that both Jenkins (junit-10.xsd) and GitLab accept. See docs/junit.xsd.
// They use no CDATA, because encoding/xml would copy it without replacing the characters that XML 1.0 forbids.
type (
	junitReport struct {
		XMLName  xml.Name      `xml:"testsuites"`
		Name     string        `xml:"name,attr"`
		Tests    int           `xml:"tests,attr"`
		Failures int           `xml:"failures,attr"`
		Errors   int           `xml:"errors,attr"`
		Time     string        `xml:"time,attr"`
		Suites   []*junitSuite `xml:"testsuite"`
	}
	junitSuite struct {
		Name       string          `xml:"name,attr"`
		Hostname   string          `xml:"hostname,attr"`
		Timestamp  string          `xml:"timestamp,attr"`
		Time       string          `xml:"time,attr"`
		Tests      int             `xml:"tests,attr"`
		Failures   int             `xml:"failures,attr"`
		Errors     int             `xml:"errors,attr"`
		Skipped    int             `xml:"skipped,attr"`
		Properties []junitProperty `xml:"properties>property"`
		Cases      []junitCase     `xml:"testcase"`
	}
	junitProperty struct {
		Name  string `xml:"name,attr"`
		Value string `xml:"value,attr"`
	}
	junitCase struct {
		Class   string               `xml:"classname,attr"`
		Name    string               `xml:"name,attr"`
		Time    string               `xml:"time,attr"`
		Failure *junitOutcomeElement `xml:"failure"`
		Error   *junitOutcomeElement `xml:"error"`
		Skipped *junitOutcomeElement `xml:"skipped"`
		Out     *junitText           `xml:"system-out"`
	}
	junitOutcomeElement struct {
		Type    string `xml:"type,attr"`
		Message string `xml:"message,attr"`
		junitText
	}
	// A junitText holds text that is already escaped. Create it with newJUnitText.
	junitText struct {
		Text string `xml:",innerxml"`
	}
)

// junitPlatformSuiteName is the name and hostname of the test suite for findings that belong to no node.
const junitPlatformSuiteName = "platform"

// These name the test case that exists only if no check shows why a run has not passed. CI servers show skipped tests as green.
const (
	junitRunClass = "carbonio.run"
	junitRunName  = "run.checked"
)

// WriteJUnit writes the report as JUnit XML, with one test suite for each node.
//
// Each pair of check and target is one test case, however many nodes reported it. One test case for each finding would
// be too many. A single node that is down would then cause 40 failed tests. The report for 300 nodes would take 171 MB,
// and GitLab accepts only 30 MB.
//
// CI servers identify a test by its suite, class and name. These follow from the check and the target, and not from the
// status. But many checks pass for a whole node and fail for a part of it, such as a unit, so the failure is another test
// than the pass. Both names have been released, and must stay.
//
// The document has a failure or an error exactly if the report's exit code is not 0.
func WriteJUnit(w io.Writer, report Report) error {
	return newJUnitReport(report, junitGate{exitCode: report.ExitCode()}).write(w)
}

// WriteJUnitOfChanges is like [WriteJUnit] for a run whose exit code is that of [Report.ExitCodeForChanges].
// A problem that is not new is a skipped test.
func WriteJUnitOfChanges(w io.Writer, report Report, changes []Change) error {
	gate := junitGate{exitCode: report.ExitCodeForChanges(changes), newProblems: map[string]bool{}}
	for _, change := range changes {
		if change.failsGate() {
			gate.newProblems[change.Key()] = true
		}
	}
	return newJUnitReport(report, gate).write(w)
}

// A junitGate holds the exit code of a run, and what has decided it.
type junitGate struct {
	exitCode int
	// newProblems holds the keys of the results that fail the run. It is nil if every problem does.
	newProblems map[string]bool
}

// tolerates reports whether the run passes despite the problems of the test case and their consequences.
func (g junitGate) tolerates(testCase *testCaseResults) bool {
	isNew := func(result *Result) bool { return g.newProblems[result.Key()] }
	return g.newProblems != nil && !slices.ContainsFunc(testCase.results, isNew) && !slices.ContainsFunc(testCase.consequences, isNew)
}

func (r junitReport) write(w io.Writer) error {
	if _, err := io.WriteString(w, xml.Header); err != nil {
		return err
	}

	encoder := xml.NewEncoder(w)
	encoder.Indent("", "  ")
	if err := encoder.Encode(r); err != nil {
		return err
	}

	_, err := io.WriteString(w, "\n")
	return err
}

func newJUnitReport(report Report, gate junitGate) junitReport {
	var suites []*junitSuite
	suitesByNode := map[string]*junitSuite{}
	ensureSuite := func(vantage checks.Vantage) {
		if suitesByNode[vantage.Node] == nil {
			suitesByNode[vantage.Node] = newJUnitSuite(report.Run, vantage)
			suites = append(suites, suitesByNode[vantage.Node])
		}
	}
	for _, vantage := range report.Run.Vantages {
		ensureSuite(vantage)
	}

	testCases := collectTestCases(report)
	notes := describeVerdictLimits(report)
	if report.options.ApplicableOnly {
		total := len(testCases)
		testCases = slices.DeleteFunc(testCases, (*testCaseResults).isNotApplicable)
		if count := total - len(testCases); count > 0 {
			notes = append(notes, "--applicable-only=false adds "+english.Count(count, "skipped test")+" for another phase, role or system, or for an inventory")
		}
	}

	for _, testCase := range testCases {
		node := testCase.results[0].Vantage
		if len(report.Run.Vantages) > 1 {
			// A test case goes into the suite of the node that the finding is about. The node that reported the finding
			// is not used, because it can differ from run to run.
			node = testCase.results[0].nodeName()
		}
		if suitesByNode[node] == nil {
			node = ""
			ensureSuite(checks.Vantage{})
		}

		element := testCase.toJUnit(report.options)
		if gate.tolerates(testCase) {
			element = element.asKnown()
		}
		suitesByNode[node].add(element)
	}

	isRed := slices.ContainsFunc(suites, func(suite *junitSuite) bool { return suite.Failures+suite.Errors > 0 })
	for _, element := range listRunErrorCases(report, !isRed && gate.exitCode != exitOK) {
		ensureSuite(checks.Vantage{})
		suitesByNode[""].add(element)
	}

	for _, suite := range suites {
		suite.Properties = append(suite.Properties, numberNotes(notes)...)
		slices.SortStableFunc(suite.Cases, func(a, b junitCase) int { return cmp.Compare(a.rank(), b.rank()) })
	}
	slices.SortStableFunc(suites, func(a, b *junitSuite) int { return cmp.Compare(a.rank(), b.rank()) })
	return sumJUnitSuites(report.Run, suites...)
}

// listRunErrorCases returns the errors that belong to no check. If needsError is set, it returns at least one, as for a
// run that was interrupted after its checks had passed.
func listRunErrorCases(report Report, needsError bool) []junitCase {
	var cases []junitCase
	if hasCheckedNothing(report) {
		cases = append(cases, newRunErrorCase(junitRunName, "nothing was checked: "+explainNothingChecked(report)))
	}
	for _, subject := range report.unchecked {
		cases = append(cases, newRunErrorCase(checkid.SubjectOf(subject.Check)+".checked", subject.Name+" was not checked: "+subject.Reason))
	}

	if len(cases) > 0 || !needsError {
		return cases
	}
	if report.Run.Interrupted {
		return []junitCase{newRunErrorCase(junitRunName, "the run was interrupted")}
	}
	return []junitCase{newRunErrorCase(junitRunName, "the run has not passed: "+verdictHeadline(report)+": "+explainCounts(report))}
}

// asKnown returns the test case with its failure or error, if any, turned into a skip.
func (c junitCase) asKnown() junitCase {
	if problem := cmp.Or(c.Failure, c.Error); problem != nil {
		c.Failure, c.Error = nil, nil
		c.Skipped = &junitOutcomeElement{Type: problem.Type, Message: "known from an earlier run: " + problem.Message, junitText: problem.junitText}
	}
	return c
}

// rank puts failures first, and then errors, because some viewers keep the order of the file.
func (c junitCase) rank() int {
	return slices.Index([]bool{c.Failure != nil, c.Error != nil, true}, true)
}

func (s *junitSuite) rank() int {
	return slices.Index([]bool{s.Failures > 0, s.Errors > 0, true}, true)
}

// numberNotes returns the lines as the properties "note.1", "note.2" and so on. They are numbered, because CI servers
// keep one value for each name.
func numberNotes(lines []string) []junitProperty {
	var notes []junitProperty
	for i, line := range lines {
		notes = append(notes, junitProperty{"note." + strconv.Itoa(i+1), line})
	}
	return notes
}

// hasCheckedNothing reports whether all checks were skipped. The verdict hides that if the run is also incomplete.
func hasCheckedNothing(report Report) bool {
	if report.Verdict == runner.VerdictUndetermined {
		return xslices.All(report.Findings, func(result Result) bool { return result.Status == checks.Skip })
	}
	return report.Verdict == runner.VerdictNothingChecked
}

// newRunErrorCase returns a test case with an error that belongs to no check, such as a subject that has only skips.
func newRunErrorCase(name, message string) junitCase {
	return junitCase{
		Class: junitRunClass,
		Name:  name,
		Time:  formatJUnitSeconds(0),
		Error: &junitOutcomeElement{Type: junitRunName, Message: message, junitText: newJUnitText(message)},
	}
}

// sumJUnitSuites returns a document with the suites and their totals.
func sumJUnitSuites(run RunInfo, suites ...*junitSuite) junitReport {
	document := junitReport{Name: "carbonio-check", Time: formatJUnitSeconds(run.Duration), Suites: suites}
	for _, suite := range suites {
		document.Tests += suite.Tests
		document.Failures += suite.Failures
		document.Errors += suite.Errors
	}
	return document
}

func newJUnitSuite(run RunInfo, vantage checks.Vantage) *junitSuite {
	release := run.Release
	if !vantage.Release.IsZero() {
		release = vantage.Release.String()
	}
	properties := []junitProperty{
		{"run", run.ID},
		{"version", run.Tool},
		{"release", release},
		{"phase", string(vantage.Phase)},
		{"upgrade", run.Upgrade},
		{"os", cmp.Or(vantage.OS.Pretty, strings.TrimSpace(vantage.OS.ID+" "+vantage.OS.Version))},
	}

	name := cmp.Or(vantage.Node, junitPlatformSuiteName)
	return &junitSuite{
		Name:     name,
		Hostname: name,
		// All JUnit consumers accept Apache Ant's form of the timestamp, which is UTC without a zone.
		Timestamp:  run.Started.UTC().Format("2006-01-02T15:04:05"),
		Time:       formatJUnitSeconds(run.Duration),
		Properties: xslices.Filter(properties, func(property junitProperty) bool { return property.Value != "" }),
	}
}

func (s *junitSuite) add(testCase junitCase) {
	s.Tests++
	switch {
	case testCase.Failure != nil:
		s.Failures++
	case testCase.Error != nil:
		s.Errors++
	case testCase.Skipped != nil:
		s.Skipped++
	}
	s.Cases = append(s.Cases, testCase)
}

// newJUnitText returns the text escaped for XML, but with literal line breaks and tabs.
// encoding/xml would write a line break as "&#xA;", which some readers display unchanged.
func newJUnitText(text string) junitText {
	var escaped strings.Builder
	_ = xml.EscapeText(&escaped, []byte(text)) // Writing to a strings.Builder cannot fail.
	return junitText{strings.NewReplacer("&#xA;", "\n", "&#x9;", "\t").Replace(escaped.String())}
}

func formatJUnitSeconds(duration time.Duration) string {
	return strconv.FormatFloat(max(duration, 0).Seconds(), 'f', 3, 64)
}
