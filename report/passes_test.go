package report

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/fixtures/screen"
	"carbonio-check/internal/model/mark"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// renderNamed returns the unwrapped page of a run of one subject on svc1, svc2 and svc3.
func renderNamed(t *testing.T, subject string, findings ...checks.Finding) string {
	t.Helper()
	run := newRun("svc1", "svc2", "svc3")
	run.Asked = []string{subject}
	return screen.Unwrap(renderScreen(t, scenario{run: run, findings: findings}.report(Options{}), terminal.Terminal{}))
}

func TestAMergedPassClaimsNoPathThatHasFailed(t *testing.T) {
	ping := func(status checks.Status, from, to string) checks.Finding {
		return withVantage(from, newFinding(status, "network.ping", fqdn(to), "%s responds", fqdn(to)))
	}

	page := renderNamed(t, "network",
		ping(checks.Pass, "svc2", "svc1"), ping(checks.Pass, "svc3", "svc1"),
		ping(checks.Pass, "svc1", "svc2"), ping(checks.Pass, "svc3", "svc2"),
		ping(checks.Pass, "svc1", "svc3"), ping(checks.Fail, "svc2", "svc3"))

	assert.Contains(t, page, "✓ svc1.example.com responds; likewise svc2, as seen from all 3 nodes [network.ping]")
	assert.Contains(t, page, "✓ svc3.example.com responds, as seen from svc1 [network.ping]")
	assert.Less(t, strings.Index(page, "RESULTS"), strings.Index(page, "PROBLEMS"))
}

func TestManyValuesShowTheirExtremes(t *testing.T) {
	metric := &checks.Metric{Name: "clock_offset_seconds"}
	check := &checks.Check{ID: "clock.offset", Metrics: []*checks.Metric{metric}}

	var findings []checks.Finding
	for i, offset := range []float64{5, 3, 9, 1, 4, 8, 2, 7} {
		node := fqdn([]string{"svc1", "svc2"}[i%2])
		findings = append(findings, check.Pass(checks.Inferred(node), node, "%g ms fast", offset).WithMeasurement(metric, offset))
	}

	assert.Regexp(t, `RESULTS\s+✓ on svc2, 1 ms fast \S+\s+✓ on svc1, 9 ms fast \S+\s+and 6 similar results`, renderNamed(t, "clock", findings...))
}

func TestAFullRunShowsTheRequestedHops(t *testing.T) {
	traced := newFinding(checks.Pass, "network.path", fqdn("svc2"), "svc2 is 1 hop away").WithEvidence("path", "1 10.0.0.2")
	render := func() string {
		return renderScreen(t, scenario{run: newRun("svc1"), findings: findingList(traced)}.report(Options{}), terminal.Terminal{})
	}
	assert.NotContains(t, render(), "10.0.0.2")

	traced.Marks.Add(mark.HasRequestedEvidence)
	assert.Regexp(t, `1 hop away \[network.path\]\n +path +1 10.0.0.2\n`, render())
}

func TestFactsStayText(t *testing.T) {
	r := New(newRun("svc1"), nil, runner.Judgement{
		Findings:  findingList(newFinding(checks.Pass, "clock.timezone", "", "fine")),
		Summaries: map[string]string{"clock": "Rome\x1b[2J\nREADY <img> |"},
	}, Options{})

	assert.NotRegexp(t, "\x1b|\nREADY", renderScreen(t, r, terminal.Terminal{}))
	assert.Contains(t, render(t, WriteHTML, r), "READY &lt;img&gt;")
	assert.Contains(t, render(t, WriteMarkdown, r), `READY \<img\> \| |`)
}

func TestTheOnlyProblemIsNotRepeatedWhileItIsOnTheScreen(t *testing.T) {
	page := renderNamed(t, "clock", newFinding(checks.Fail, "clock.a", "", "it is late"), newFinding(checks.Warn, "clock.b", "", "it drifts"))
	assert.Equal(t, 1, strings.Count(page, "it is late"))
}
