package report

import (
	"cmp"
	"encoding/xml"
	"io"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
)

// The shape is the one that Jenkins' junit-10.xsd and GitLab's unit test
// reports share (docs/junit.xsd). encoding/xml escapes, and replaces what XML
// 1.0 cannot hold; there is no CDATA, which it would copy as it is.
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
		Class   string        `xml:"classname,attr"`
		Name    string        `xml:"name,attr"`
		Time    string        `xml:"time,attr"`
		Failure *junitOutcome `xml:"failure"`
		Error   *junitOutcome `xml:"error"`
		Skipped *junitOutcome `xml:"skipped"`
		Out     *junitText    `xml:"system-out"`
	}
	junitOutcome struct {
		Type    string `xml:"type,attr"`
		Message string `xml:"message,attr"`
		junitText
	}
	// junitText is escaped already: encoding/xml writes the end of a line as &#xA;, which
	// some readers show as it stands.
	junitText struct {
		Text string `xml:",innerxml"`
	}
)

// everywhere is the suite, and the node, of findings on the whole platform.
const everywhere = "platform"

// JUnit writes the report as JUnit XML: a case for each check and target, from however many
// nodes it is seen. Readers know a test again by its suite, class and name, so none of the
// three depends on what was found.
func JUnit(w io.Writer, r Report) error {
	report := junitReport{Name: "carbonio-check", Time: seconds(r.Run.Duration)}
	suites := map[string]*junitSuite{}
	suite := func(vantage checks.Vantage) *junitSuite {
		s := suites[vantage.Node]
		if s == nil {
			s = newSuite(r.Run, vantage)
			suites[vantage.Node] = s
			report.Suites = append(report.Suites, s)
		}
		return s
	}
	for _, v := range r.Run.Vantages {
		suite(v)
	}
	for _, g := range gather(r) {
		node := g.findings[0].Vantage
		if len(r.Run.Vantages) > 1 { // which of them have something to say differs from run to run
			_, node, _ = cutNode(g.name.Target)
		}
		if suites[node] == nil {
			node = ""
		}
		suite(checks.Vantage{Node: node}).add(g.testcase(r.options))
	}
	for _, s := range report.Suites {
		report.Tests += s.Tests
		report.Failures += s.Failures
		report.Errors += s.Errors
	}
	if _, err := io.WriteString(w, xml.Header); err != nil {
		return err
	}
	e := xml.NewEncoder(w)
	e.Indent("", "  ")
	if err := e.Encode(report); err != nil {
		return err
	}
	_, err := io.WriteString(w, "\n")
	return err
}

func newSuite(run Run, v checks.Vantage) *junitSuite {
	node := cmp.Or(v.Node, everywhere)
	s := &junitSuite{
		Name: node, Hostname: node, Time: seconds(run.Duration),
		// Ant's form, which every reader takes: UTC, without a zone.
		Timestamp: run.Started.UTC().Format("2006-01-02T15:04:05"),
	}
	for _, p := range []junitProperty{
		{"run", run.ID},
		{"version", run.Tool},
		{"release", release(run, v)},
		{"phase", string(v.Phase)},
		{"upgrade", run.Upgrade},
		{"os", cmp.Or(v.OS.Pretty, strings.TrimSpace(v.OS.ID+" "+v.OS.Version))},
	} {
		if p.Value != "" {
			s.Properties = append(s.Properties, p)
		}
	}
	return s
}

// release is the node's own, or the platform's.
func release(run Run, v checks.Vantage) string {
	if v.Release.IsZero() {
		return run.Release
	}
	return v.Release.String()
}

func (s *junitSuite) add(c junitCase) {
	s.Tests++
	switch {
	case c.Failure != nil:
		s.Failures++
	case c.Error != nil:
		s.Errors++
	case c.Skipped != nil:
		s.Skipped++
	}
	s.Cases = append(s.Cases, c)
}

// lined escapes a text and keeps its lines.
func lined(s string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(s)) // a Builder takes everything
	return strings.NewReplacer("&#xA;", "\n", "&#x9;", "\t").Replace(b.String())
}

func seconds(d time.Duration) string {
	return strconv.FormatFloat(max(d, 0).Seconds(), 'f', 3, 64)
}
