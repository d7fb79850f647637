package report

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/model/timeline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// clusteredReport returns the report of a platform with clusters, one lost node and one broken path.
func clusteredReport() Report {
	fixture := scenario{run: newRun("svc1", "svc2", "mta1", "mbox1")}
	rtt := &checks.Metric{Name: rttMetric}
	loss := &checks.Metric{Name: "network_loss_ratio"}

	for _, from := range []string{"svc1", "svc2", "mta1", "mbox1"} {
		for i, to := range []string{"svc1", "svc2", "mta1", "mbox1"} {
			if from != to {
				fixture.add(withVantage(
					from,
					newFinding(checks.Pass, "network.ping", fqdn(to), "responds").
						WithMeasurement(rtt, []float64{0.0004, 0.004, 0.04, 0.4}[i]),
				))
			}
		}

		fixture.add(withVantage(
			from,
			newFinding(checks.Fail, "network.ping", fqdn("svc3"), "%s does not respond", fqdn("svc3")).
				WithMeasurement(loss, 1),
		))
	}

	fixture.add(
		withVantage(
			"mta1",
			newFinding(checks.Fail, "network.port", fqdn("svc2")+":389/tcp", "%s does not respond",
				fqdn("svc2")+":389/tcp"),
		),
		newFinding(checks.Warn, "clock.offset", fqdn("svc1"), "the clock is slow").
			WithMeasurement(&checks.Metric{Name: clockOffsetMetric}, -0.3),
		newFinding(checks.Fail, "postgres.replicas", fqdn("svc2"), "%s is behind", fqdn("svc2")).
			WithMeasurement(&checks.Metric{Name: "postgres_lag_bytes"}, 3<<30),
	)

	report := fixture.report(Options{})
	dataTier := []string{
		platform.ComponentDatabase.Title(),
		platform.ComponentDirectory.Title(),
		platform.ComponentKafka.Title(),
	}

	report.Platform = Platform{
		Nodes: []Node{
			{fqdn("svc1"), dataTier},
			{fqdn("svc2"), dataTier},
			{fqdn("svc3"), dataTier},
			{fqdn("mta1"), []string{platform.ComponentMTA.Title()}},
			{fqdn("mbox1"), []string{platform.ComponentMailstore.Title()}},
			{Name: fqdn("spare")},
		},
		Clusters: []Cluster{
			{
				Service: "Kafka",
				Check:   "kafka.tolerance",
				Leader:  fqdn("svc1"),
				Members: []string{fqdn("svc1"), fqdn("svc2"), fqdn("svc3")},
				Able:    []string{fqdn("svc1"), fqdn("svc2")},
			},
			{
				Service: "PostgreSQL",
				Check:   "postgres.tolerance",
				Leader:  fqdn("svc1"),
				Members: []string{fqdn("svc1"), fqdn("svc2")},
				Able:    []string{fqdn("svc1")},
				Spare:   -1,
			},
			{
				Service: "mesh",
				Check:   "mesh.tolerance",
				Members: []string{fqdn("svc1"), fqdn("svc2")},
				Able:    []string{fqdn("svc1")},
				Unseen:  []string{fqdn("svc2")},
				Spare:   -1,
			},
			{
				Service: "directory",
				Check:   "directory.tolerance",
				Members: []string{fqdn("svc1"), fqdn("svc2")},
				Able:    []string{fqdn("svc1"), fqdn("svc2")},
				Spare:   1,
			},
		},
	}

	return report
}

// htmlBody returns the HTML page without empty lines, and without its head, which is the same for all reports.
func htmlBody(t *testing.T, r Report) string {
	t.Helper()
	_, body, found := strings.Cut(render(t, WriteHTML, r), "<body>\n")
	require.True(t, found)
	return regexp.MustCompile(`(?m)^\s*\n`).ReplaceAllString(body, "")
}

// htmlBetween returns the part of the page from the first opening to the next closing.
func htmlBetween(t *testing.T, page, opening, closing string) string {
	t.Helper()
	_, rest, found := strings.Cut(page, opening)
	require.True(t, found, "the page has no %s", opening)
	part, _, _ := strings.Cut(rest, closing)
	return part
}

// findAll returns the first group of each match in the text.
func findAll(pattern, text string) []string {
	return xslices.Map(regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1), func(match []string) string { return match[1] })
}

func TestHTMLGolden(t *testing.T) {
	tests := map[string]Report{
		"drawn":   clusteredReport(),
		"faults":  faultsScenario().report(Options{}),
		"stopped": outageScenario().report(Options{}),
		"hostile": hostileScenario().report(Options{}),
		"waived":  waiversScenario().report(Options{}),
	}

	for name, r := range tests {
		checkstest.Golden(t, "testdata/"+name+".html", htmlBody(t, r))
	}
}

// Each page is well-formed. No text from a server can make it run code or load anything.
func TestHTMLIsSelfContained(t *testing.T) {
	reports := map[string]Report{"drawn": clusteredReport()}

	for name, s := range scenarios() {
		reports[name] = s.report(Options{})
	}

	hostile := `"><script>alert(1)</script><img src=x onerror='alert(1)'>%s`
	fixture := scenario{run: newRun(hostile, "svc1")}
	fixture.run.Notes, fixture.run.Unexamined = []string{hostile}, []string{hostile}

	fixture.add(
		withVantage(
			hostile,
			newFinding(checks.Fail, "dns.mx", hostile, "%s", hostile).
				Got("%s", hostile).
				WithEvidence(hostile, "%s", hostile).
				WithRemedy(remedyAnywhere(hostile).Then(adviceRemedy(hostile))),
		),
		withVantage(hostile, newFinding(checks.Pass, "dns.mx", hostile, "%s", hostile)),
		newBlocked("dns.forward", hostile, "dns.mx", hostile),
	)

	markup := fixture.report(Options{})
	markup.Platform = Platform{
		Nodes:    []Node{{hostile, []string{hostile}}, {Name: fqdn("svc1")}},
		Clusters: []Cluster{{Service: hostile, Check: hostile, Members: []string{hostile}}},
	}

	reports["markup"] = markup
	trends := []Chart{{Metric: hostile, Curves: []Curve{{Points: hostile, Of: hostile, Amounts: hostile}}}}

	for name, r := range reports {
		page := render(t, func(w io.Writer, r Report) error { return WriteHTMLWithHistory(w, r, timeline.Timeline{}, trends) }, r)
		assert.NotRegexp(t, `%!|ZgotmplZ|<no value>`, page, "%s: a template value is missing", name)
		assert.NotContains(t, page, "<img", name)
		assert.Equal(t, 1, strings.Count(page, "<script"), name)

		_, page, _ = strings.Cut(page, "\n") // Skip the doctype line.
		decoder := xml.NewDecoder(strings.NewReader(regexp.MustCompile(`(?s)<script.*?</script>`).
			ReplaceAllString(page, "")))

		ids := map[string]bool{}
		for {
			token, err := decoder.Token()
			if errors.Is(err, io.EOF) {
				break
			}

			require.NoError(t, err, name)
			element, _ := token.(xml.StartElement)

			for _, attribute := range element.Attr {
				switch key := attribute.Name.Local; key {
				case "href":
					assert.Regexp(t, `^(https://|#)`, attribute.Value, name)
				case "id":
					assert.False(t, ids[attribute.Value], "%s: two elements have the ID %s", name, attribute.Value)
					ids[attribute.Value] = true

				default:
					assert.NotRegexp(t, `^(style|src|on.*)$`, key, name)
				}
			}
		}

		for _, link := range regexp.MustCompile(`href="#(.*?)"`).FindAllStringSubmatch(page, -1) {
			assert.True(t, ids[link[1]], "%s: %s leads nowhere", name, link[0])
		}
	}
}

// The navigation bar links to each section.
func TestHTMLContents(t *testing.T) {
	tests := map[string]Report{
		"drawn":   clusteredReport(),
		"stopped": outageScenario().report(Options{}),
		"waived":  waiversScenario().report(Options{}),
		"notes":   notesScenario().report(Options{}),
	}

	for name, r := range tests {
		page := render(t, func(w io.Writer, r Report) error { return WriteHTMLWithHistory(w, r, timeline.Timeline{}, []Chart{{}}) }, r)
		contents := htmlBetween(t, page, "<nav>", "</nav>")
		links := regexp.MustCompile(`<a href="#(.*)">(.*)</a>`).FindAllStringSubmatch(contents, -1)
		sections := regexp.MustCompile(`(?s)<section id="(.*?)".*?<h2>(.*?)</h2>`).FindAllStringSubmatch(page, -1)
		require.Len(t, links, len(sections), name)

		for i, s := range sections {
			assert.Equal(t, s[1:], links[i][1:], name)
		}
	}
}

func TestHTMLLeadsWithTheAnswer(t *testing.T) {
	r := clusteredReport()
	r.Run.Notes = []string{"a remark on the run"}
	r.Findings = append(r.Findings, newResult(newSkipForFlag("directory.canary", "canary"), nil))
	page := htmlBody(t, r)

	assert.Equal(t, []string{"platform", "problems", "warnings", "facts"}, findAll(`<section id="([^"]+)">`, page))
	assert.Equal(t, []string{"nodes", "network", "all-checks", "about"}, findAll(`<section id="([^"]+)" class="folded"><details>`, page))

	unfolded, folded, _ := strings.Cut(page, `class="folded"`)
	for _, text := range []string{"a remark on the run", "settings: --canary", "carbonio-check " + r.Run.Tool} {
		assert.NotContains(t, unfolded, text)
		assert.Contains(t, folded, text)
	}
}

func TestHTMLBannerCountsManySkippedChecks(t *testing.T) {
	r := clusteredReport()
	r.Run.Skipped = []string{"backup", "dns", "s3", "video"}
	page := htmlBody(t, r)

	assert.Contains(t, htmlBetween(t, page, "<header", "</header>"), "(without backup, dns and 2 more)")
	assert.Contains(t, htmlBetween(t, page, `id="about"`, "</section>"), "(without backup, dns, s3 and video)")
}

func TestHTMLNamesEachSubjectOnceAndWorstFirst(t *testing.T) {
	fixture := scenario{run: newRun("svc1")}
	fixture.pass("hosts.self", 1)
	fixture.pass("storage.space", 1)
	fixture.add(newFinding(checks.Warn, "clock.offset", "svc1", "slow"), newFinding(checks.Fail, "dns.mx", "example.com", "no MX"))
	r := fixture.report(Options{})
	r.facts = map[string]string{"storage": "9 GB free", "clock": "Etc/UTC"}

	unfolded, _, _ := strings.Cut(htmlBody(t, r), `class="folded"`)
	assert.Equal(t, []string{"✗ dns", "! clock", "✓ storage", "✓ hosts"}, findAll(`>([✗!✓] \w+)</b>`, unfolded))
}

func TestHTMLDrawsNoSingleServer(t *testing.T) {
	r := clusteredReport()
	parts := []string{`class="drawing"`, `class="clusters"`, "Start here"}
	for _, part := range parts {
		assert.Contains(t, htmlBody(t, r), part)
	}

	r.Platform.Nodes = r.Platform.Nodes[:1]
	for _, part := range parts {
		assert.NotContains(t, htmlBody(t, r), part)
	}
}

func TestHTMLStartHereDoesNotRepeatASingleProblem(t *testing.T) {
	fixture := scenario{run: newRun("a", "b")}
	fixture.add(newFinding(checks.Fail, "dns.mx", "example.com", "no MX"), newFinding(checks.Warn, "clock.offset", "a", "slow"))
	r := fixture.report(Options{})
	r.Platform.Nodes = []Node{{Name: fqdn("a")}, {Name: fqdn("b")}}

	assert.NotContains(t, htmlBody(t, r), "Start here")
}

func TestHTMLLinksToOtherCauses(t *testing.T) {
	disk := newFinding(checks.Fail, "storage.space", "/opt", "the disk is full")
	ping := newFinding(checks.Fail, "network.ping", "svc3", "no response")
	quorum := withRootCause(newFinding(checks.Fail, "mesh.leader", "mesh", "no leader").AsOutage(), disk).
		WithEvidence("causes", "network.ping svc3\nstorage.space /opt")
	page := htmlBody(t, readEdited(t, reportOfFindings(Options{}, disk, ping, quorum), `"entries"`, `"other"`))

	assert.Equal(t, []string{`problem <a class="entry" href="#entry-1">1</a>`}, findAll(`\(also caused by (.*?)\)`, page))
}

func TestHTMLLinksToTheEntriesOfAFixFile(t *testing.T) {
	r := reportOnNodes(nil, []string{"a"},
		failureOn("a", "hosts.self", automatableRemedy("x")),
		failureOn("a", "system.locale", automatableRemedy("y")),
		failureOn("a", "clock.timezone", automatableRemedy("z")))
	offer := htmlBetween(t, htmlBody(t, r), `id="apply-fixes"><p>`, "</p>")

	assert.Equal(t, []string{"1", "2", "3"}, findAll(`href="#entry-(\d)"`, offer))
	assert.Equal(t, "To review and apply the fixes for numbers 1, 2 and 3:", regexp.MustCompile(`<.*?>`).ReplaceAllString(offer, ""))
}

func TestHTMLClusterTableSaysWhatItCounts(t *testing.T) {
	table := htmlBetween(t, htmlBody(t, clusteredReport()), `class="clusters"`, "</div>")
	assert.Contains(t, table, "2 of 3 ready")
	assert.Contains(t, table, "ready if it can vote or take over")
}

func TestHTMLClusterTableDrawsNothingFromUnknownMembers(t *testing.T) {
	report := clusteredReport()
	report.Platform.Clusters = report.Platform.Clusters[:1]
	report.Platform.Clusters[0].Unseen = []string{fqdn("svc3")}

	table := htmlBetween(t, htmlBody(t, report), `class="clusters"`, "</div>")
	assert.Contains(t, table, "2 of 3 ready, 1 unknown, ")
	assert.NotContains(t, table, "no redundancy")
}

func TestHTMLClusterTableCallsNoGapBetweenChangesALag(t *testing.T) {
	report := clusteredReport()
	report.Findings = append(report.Findings, Result{
		Check:    "directory.csn",
		Target:   fqdn("svc2"),
		Status:   checks.Pass,
		Measured: map[string]float64{"directory_lag_seconds": 0.41},
	})

	table := htmlBetween(t, htmlBody(t, report), `class="clusters"`, "</div>")
	assert.Contains(t, table, "3 GiB behind")
	assert.NotContains(t, table, "410 ms")
}

// Passes are counted instead of listed, so that the page of a large platform opens quickly.
func TestSlowHTMLStaysSmall(t *testing.T) {
	fixture := scenario{run: newRun(platformNodes...)}
	for range 20 {
		fixture.pass("dns.forward", 5000)
	}

	for range 50 {
		fixture.add(newFinding(checks.Fail, "network.port", "x", "does not respond").Got("%s", strings.Repeat("x", 100)))
	}
	assert.Less(t, len(render(t, WriteHTML, fixture.report(Options{}))), 100_000)
}

// A node is red only for a fault that lies on it, and not for one that it reports or suffers from.
func TestNodeStates(t *testing.T) {
	const a, b = "a.example.com", "b.example.com"

	tests := map[string]struct {
		Result // Result is a failure that node a reports.
		a, b   nodeState
	}{
		"another node's service": {Result{Check: "zookeeper.mode", Target: b}, nodeStateHealthy, nodeStateFaulty},
		"a cluster": {
			Result{
				Check:   "postgres.paused",
				Target:  "postgres",
				Message: "according to " + b,
				Steps:   remedyOn(a, "resume"),
			},
			nodeStateHealthy,
			nodeStateHealthy,
		},
		"a member of a cluster": {
			Result{
				Check:   "mesh.autopilot",
				Target:  "mesh",
				Message: b + " is unhealthy",
				Steps:   remedyOn(b, "restart"),
			},
			nodeStateHealthy,
			nodeStateFaulty,
		},
		"a's hosts entry for b": {Result{Check: "hosts.nodes", Target: b}, nodeStateFaulty, nodeStateHealthy},
		"a file on a":           {Result{Check: "certificate.expiry", Target: "/opt/a.crt"}, nodeStateFaulty, nodeStateHealthy},
		"a closed port":         {Result{Check: "network.port", Target: b + ":389/tcp"}, nodeStateAffected, nodeStateFaulty},
		"a node that is down": {
			Result{Check: "network.ping", Target: b, Measured: map[string]float64{"network_loss_ratio": 1}},
			nodeStateHealthy,
			nodeStateFaulty,
		},
		"the last working member": {Result{Check: "resilience.tolerance", Target: b}, nodeStateHealthy, nodeStateHealthy},
		"waived": {
			Result{Check: "zookeeper.mode", Target: b, Waived: &Waived{}},
			nodeStateHealthy,
			nodeStateNotCounted,
		},
	}

	for name, test := range tests {
		test.Status = checks.Fail
		test.Vantage = a
		page := newHTMLPage(withEntries(Report{
			Run:      newRun("a", "b"),
			Platform: Platform{Nodes: []Node{{Name: a}, {Name: b}}},
			Findings: []Result{test.Result},
		}))

		assert.Equal(t, []nodeState{test.a, test.b}, []nodeState{page.HealthOf(a).State(), page.HealthOf(b).State()},
			name)
		assert.Equal(t, test.a == nodeStateHealthy && test.b == nodeStateHealthy, len(page.PlatformWideEntries) == 1,
			name)
	}
}

func TestALargePlatformIsDrawnWorstFirst(t *testing.T) {
	var report Report
	for i := range 100 {
		report.Platform.Nodes = append(report.Platform.Nodes, Node{Name: fmt.Sprint("n", i)})
		if i >= 90 {
			report.Findings = append(report.Findings, Result{
				Check:  fmt.Sprint("mail.c", i),
				Target: fmt.Sprint("n", i),
				Status: checks.Fail,
			})
		}
	}

	tier := newHTMLPage(withEntries(report)).DrawnTiers()[0]
	assert.Equal(t, []string{"n90"}, tier.Boxes[0].Nodes)
	assert.Equal(t, 100-maxBoxesPerTier, tier.OmittedNodes)

	report.Findings = report.Findings[:1]
	rest := newHTMLPage(withEntries(report)).DrawnTiers()[0].Boxes[1]
	assert.Len(t, rest.Nodes, 99)
	assert.Equal(t, nodeStateNotCounted, rest.State(), "a node that was not observed is not green")
}
