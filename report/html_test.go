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
	"carbonio-check/platform"
)

// drawn is a platform with clusters, of which one node is lost and one connection cut.
func drawn() Report {
	s := scenario{run: run("svc1", "svc2", "mta1", "mbox1")}
	rtt := &checks.Metric{Name: roundTrip}
	loss := &checks.Metric{Name: "network_loss_ratio"}
	for _, from1 := range []string{"svc1", "svc2", "mta1", "mbox1"} {
		for i, to := range []string{"svc1", "svc2", "mta1", "mbox1"} {
			if from1 != to {
				s.add(from(from1, seen(checks.Pass, "network.ping", fqdn(to), "responds").WithMeasurement(rtt, []float64{0.0004, 0.004, 0.04, 0.4}[i])))
			}
		}
		s.add(from(from1, seen(checks.Fail, "network.ping", fqdn("svc3"), "%s does not respond", fqdn("svc3")).WithMeasurement(loss, 1)))
	}
	s.add(
		from("mta1", seen(checks.Fail, "network.port", fqdn("svc2")+":389/tcp", "%s does not respond", fqdn("svc2")+":389/tcp")),
		seen(checks.Warn, "clock.offset", fqdn("svc1"), "the clock is slow").WithMeasurement(&checks.Metric{Name: offset}, -0.3),
		seen(checks.Fail, "postgres.replicas", fqdn("svc2"), "%s is behind", fqdn("svc2")).WithMeasurement(&checks.Metric{Name: "postgres_lag_bytes"}, 3<<30),
	)
	r := s.report(Options{})
	data := []string{platform.Database.Title(), platform.Directory.Title(), platform.Kafka.Title()}
	r.Platform = Platform{
		Nodes: []Node{
			{fqdn("svc1"), data},
			{fqdn("svc2"), data},
			{fqdn("svc3"), data},
			{fqdn("mta1"), []string{platform.MTA.Title()}},
			{fqdn("mbox1"), []string{platform.Mailstore.Title()}},
			{Name: fqdn("spare")},
		},
		Clusters: []Cluster{
			{Service: "Kafka", Check: "kafka.tolerance", Leader: fqdn("svc1"), Members: []string{fqdn("svc1"), fqdn("svc2"), fqdn("svc3")}, Able: []string{fqdn("svc1"), fqdn("svc2")}},
			{Service: "PostgreSQL", Check: "postgres.tolerance", Leader: fqdn("svc1"), Members: []string{fqdn("svc1"), fqdn("svc2")}, Able: []string{fqdn("svc1")}, Spare: -1},
			{Service: "mesh", Check: "mesh.tolerance", Members: []string{fqdn("svc1"), fqdn("svc2")}, Able: []string{fqdn("svc1")}, Unseen: []string{fqdn("svc2")}, Spare: -1},
			{Service: "directory", Check: "directory.tolerance", Members: []string{fqdn("svc1"), fqdn("svc2")}, Able: []string{fqdn("svc1"), fqdn("svc2")}, Spare: 1},
		},
	}
	return r
}

// contents is the page without its head, which is the same for all, and without empty lines.
func contents(t *testing.T, r Report) string {
	t.Helper()
	_, body, found := strings.Cut(render(t, HTML, r), "<body>\n")
	require.True(t, found)
	return regexp.MustCompile(`(?m)^\s*\n`).ReplaceAllString(body, "")
}

func TestHTMLGolden(t *testing.T) {
	for name, r := range map[string]Report{
		"drawn": drawn(), "faults": faults().report(Options{}), "stopped": stopped().report(Options{}), "hostile": hostile().report(Options{}), "waived": waivers().report(Options{}),
	} {
		checkstest.Golden(t, "testdata/"+name+".html", contents(t, r))
	}
}

// Each page is well-formed, and whatever a server says, there is nothing in it that runs,
// or comes from elsewhere.
func TestHTMLIsOnePageOfItsOwn(t *testing.T) {
	reports := map[string]Report{"drawn": drawn()}
	for name, s := range scenarios() {
		reports[name] = s.report(Options{})
	}
	hostile := `"><script>alert(1)</script><img src=x onerror='alert(1)'>%s`
	s := scenario{run: run(hostile, "svc1")}
	s.run.Notes, s.run.Unexamined = []string{hostile}, []string{hostile}
	s.add(
		from(hostile, seen(checks.Fail, "dns.mx", hostile, "%s", hostile).Got("%s", hostile).WithEvidence(hostile, "%s", hostile).WithRemedy(checks.Run(hostile).Then(checks.Advise(hostile)))),
		from(hostile, seen(checks.Pass, "dns.mx", hostile, "%s", hostile)), blocked("dns.forward", hostile, "dns.mx", hostile),
	)
	markup := s.report(Options{})
	markup.Platform = Platform{Nodes: []Node{{hostile, []string{hostile}}}, Clusters: []Cluster{{Service: hostile, Check: hostile, Members: []string{hostile}}}}
	reports["markup"] = markup
	trends := []Chart{{Metric: hostile, Curves: []Curve{{Points: hostile, Of: hostile, Amounts: hostile}}}}
	for name, r := range reports {
		page := render(t, func(w io.Writer, r Report) error { return HTMLWithTrends(w, r, trends) }, r)
		assert.NotRegexp(t, `%!|ZgotmplZ|<no value>`, page, "%s: every value has its place", name)
		assert.NotContains(t, page, "<img", name)
		assert.Equal(t, 1, strings.Count(page, "<script"), name)
		_, page, _ = strings.Cut(page, "\n") // the doctype
		d := xml.NewDecoder(strings.NewReader(regexp.MustCompile(`(?s)<script.*?</script>`).ReplaceAllString(page, "")))
		ids := map[string]bool{}
		for {
			token, err := d.Token()
			if errors.Is(err, io.EOF) {
				break
			}
			require.NoError(t, err, name)
			element, _ := token.(xml.StartElement)
			for _, a := range element.Attr {
				switch key := a.Name.Local; key {
				case "href":
					assert.Regexp(t, `^(https://|#)`, a.Value, name)
				case "id":
					assert.False(t, ids[a.Value], "%s: two elements are %s", name, a.Value)
					ids[a.Value] = true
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

// The contents name each section, and link to it.
func TestHTMLContents(t *testing.T) {
	for name, r := range map[string]Report{"drawn": drawn(), "stopped": stopped().report(Options{}), "waived": waivers().report(Options{}), "notes": notes().report(Options{})} {
		page := render(t, func(w io.Writer, r Report) error { return HTMLWithTrends(w, r, []Chart{{}}) }, r)
		contents, _, _ := strings.Cut(page, "</nav>")
		links := regexp.MustCompile(`<a href="#(.*)">(.*)</a>`).FindAllStringSubmatch(contents, -1)
		sections := regexp.MustCompile(`<section id="(.*)">\s*<h2>(.*)</h2>`).FindAllStringSubmatch(page, -1)
		require.Len(t, links, len(sections), name)
		for i, s := range sections {
			assert.Equal(t, s[1:], links[i][1:], name)
		}
	}
}

// What passed is counted, not listed: a page opens at once, however large the platform.
func TestSlowHTMLStaysSmall(t *testing.T) {
	s := scenario{run: run(platformNodes...)}
	for range 20 {
		s.pass("dns.forward", 5000)
	}
	for range 50 {
		s.add(seen(checks.Fail, "network.port", "x", "does not respond").Got("%s", strings.Repeat("x", 100)))
	}
	assert.Less(t, len(render(t, HTML, s.report(Options{}))), 100_000)
}

// A node is red for a fault that lies on it: not for one that it reports, or suffers from.
func TestWhoIsToBlame(t *testing.T) {
	const a, b = "a.example.com", "b.example.com"
	for name, c := range map[string]struct {
		Result // a failure, found by a
		a, b   state
	}{
		"another node's service": {Result{Check: "zookeeper.mode", Target: b}, sound, faulty},
		"a cluster":              {Result{Check: "postgres.paused", Target: "postgres", Message: "according to " + b, Steps: checks.RunOn(a, "resume")}, sound, sound},
		"a member of a cluster":  {Result{Check: "mesh.autopilot", Target: "mesh", Message: b + " is unhealthy", Steps: checks.RunOn(b, "restart")}, sound, faulty},
		"its line for another":   {Result{Check: "hosts.nodes", Target: b}, faulty, sound},
		"its file":               {Result{Check: "certificate.expiry", Target: "/opt/a.crt"}, faulty, sound},
		"a closed port":          {Result{Check: "network.port", Target: b + ":389/tcp"}, suffering, faulty},
		"a node that is down":    {Result{Check: "network.ping", Target: b, Measured: map[string]float64{"network_loss_ratio": 1}}, sound, faulty},
		"the last one standing":  {Result{Check: "resilience.tolerance", Target: b}, sound, sound},
		"waived":                 {Result{Check: "zookeeper.mode", Target: b, Waived: &Waived{}}, sound, leftOut},
	} {
		c.Status, c.Vantage = checks.Fail, a
		v := newView(Report{Run: run("a", "b"), Platform: Platform{Nodes: []Node{{Name: a}, {Name: b}}}, Findings: []Result{c.Result}}, nil)
		assert.Equal(t, []state{c.a, c.b}, []state{v.Standing(a).State(), v.Standing(b).State()}, name)
		assert.Equal(t, c.a == sound && c.b == sound, len(v.Shared) == 1, name)
	}
}

func TestALargePlatformIsDrawnWorstFirst(t *testing.T) {
	var r Report
	for i := range 100 {
		r.Platform.Nodes = append(r.Platform.Nodes, Node{Name: fmt.Sprint("n", i)})
		if i >= 90 {
			r.Findings = append(r.Findings, Result{Check: fmt.Sprint("mail.c", i), Target: fmt.Sprint("n", i), Status: checks.Fail})
		}
	}
	l := newView(r, nil).Drawing()[0]
	assert.Equal(t, []string{"n90"}, l.Boxes[0].Nodes)
	assert.Equal(t, 100-mostBoxes, l.More)

	r.Findings = r.Findings[:1]
	rest := newView(r, nil).Drawing()[0].Boxes[1]
	assert.Len(t, rest.Nodes, 99)
	assert.Equal(t, leftOut, rest.State(), "a node that was not observed is not green")
}
