package history

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/manual"
	"carbonio-check/internal/model/growth"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
	"carbonio-check/subjects"
)

// These are metrics of the program's own checks.
const (
	offsetMetric   = "clock_offset_seconds"
	validityMetric = "certificate_remaining_seconds"
	queueMetric    = "mail_deferred_messages"
	swapMetric     = "system_swap_used_bytes"
)

func assembleSuite(t *testing.T) checks.Suite {
	t.Helper()
	suite, err := subjects.Assemble()
	require.NoError(t, err)
	return suite
}

// withOutage returns the run as if it had found the problem, and no other.
func withOutage(run Run, headline string) Run {
	if run.Verdict = runner.VerdictNotReady; run.OnlyOutages {
		run.Verdict = runner.VerdictFailed
	}
	run.Summary.Fail = 1
	run.Found = []news.Sighting{{Headline: headline, Status: checks.Fail, Harm: news.Broken}}
	return run
}

func newOutagesRun(at time.Time, measured ...Measurement) Run {
	run := newPartialRun(at, measured...)
	run.OnlyOutages = true
	return run
}

// Both timers run for a month, with one outage between two daily runs and one across two of them, while a disk fills.
// The store has long dropped most five-minute runs, of which the test makes only every twelfth.
func TestManualSamplesShowAMonthOfBothTimers(t *testing.T) {
	at := func(day, hour int) time.Time { return time.Date(2026, 12, day, hour, 0, 0, 0, time.UTC) }
	random := rand.New(rand.NewPCG(1, 2))

	var runs []Run
	for now := at(1, 0); now.Before(at(31, 12)); now = now.Add(time.Hour) {
		days := now.Sub(at(1, 0)).Hours() / 24
		run := newOutagesRun(now)
		if now.Hour() == 3 {
			run = newCompleteRun(now,
				Measurement{Metric: growth.Metric, Target: "/opt", Value: (400 - 8*days) * 1e9},
				Measurement{Metric: offsetMetric, Target: "mail", Value: (random.Float64() - 0.5) / 100},
				Measurement{Metric: validityMetric, Target: "ca.pem", Value: (90 - days) * day.Seconds()},
			)
		}

		switch {
		case !now.Before(at(5, 14)) && now.Before(at(5, 17)):
			run = withOutage(run, "the mailbox is stopped")
		case !now.Before(at(20, 1)) && now.Before(at(21, 9)):
			run = withOutage(run, "Postfix is stopped")
		}
		runs = append(runs, run)
	}

	store, dir := fillStore(t, runs[:len(runs)-1])
	require.NoError(t, store.Save(runs[len(runs)-1]))
	stored, _, err := ReadDays(dir, NewestRuns)
	require.NoError(t, err)
	require.Less(t, len(stored), maxStoredRuns+30)

	var screen, page strings.Builder
	require.NoError(t, WriteTerminal(&screen, stored, terminal.Terminal{Width: 80}, assembleSuite(t)))
	manual.CompareSamples(t, "..", manual.FromHistory, map[string]string{"month": screen.String()})

	require.NoError(t, WriteHTML(&page, report.Report{}, stored, assembleSuite(t)))
	assert.Regexp(t, `2026-12-05 14:00 UTC.*outage.*the mailbox is stopped`, page.String())
	assert.Regexp(t, `(?s)Getting worse.*The free space.*/opt: <b>391 GB → 159 GB in 29 days`, page.String())
	assert.NotRegexp(t, `storage_free|clock|certificate`, page.String())
}

// A problem that comes and goes all day displaces neither the days, nor more than its share of the turns.
func TestFlappingKeepsTheDays(t *testing.T) {
	days := newRunsEvery(day, 20, firstNight, newCompleteRun)
	flapping := newRunsEvery(time.Minute, 3*maxStoredTurns+maxStoredRuns, days[19].Started.Add(time.Hour), newOutagesRun)
	for i := 0; i < len(flapping); i += 2 {
		flapping[i] = withOutage(flapping[i], "Postfix is stopped")
	}

	store, dir := fillStore(t, append(days, flapping[:len(flapping)-1]...))
	require.NoError(t, store.Save(flapping[len(flapping)-1]))
	assert.Equal(t, startTimes(append(days, flapping[2*maxStoredTurns:]...)), readStartTimes(t, dir))
}

func TestConclusions(t *testing.T) {
	// Each letter is a run, a day after the last: Complete, a Few checks, or a Gap of a day. A small letter has an outage.
	for pattern, want := range map[string]string{
		"CCC":                                   "No failure in 3 runs.",
		"CcFcC":                                 "1 outage, in 2 of 5 runs.",
		"CcCcC":                                 "2 outages, in 2 of 5 runs.",
		"fFf":                                   "2 outages, in 2 of 3 runs.",
		"cCCC" + strings.Repeat("C", 28) + "GC": "No failure in 30 days. Nothing was checked on 2027-01-02.",
	} {
		var runs []Run
		for i, letter := range pattern {
			newRun := map[rune]func(time.Time, ...Measurement) Run{'C': newCompleteRun, 'F': newPartialRun}[unicode.ToUpper(letter)]
			if newRun == nil {
				continue
			}

			run := newRun(firstNight.AddDate(0, 0, i))
			if unicode.IsLower(letter) {
				run = withOutage(run, "Postfix is stopped")
			}
			runs = append(runs, run)
		}
		assert.Equal(t, want+" There are no trends yet.", strings.Join(newTimeline(runs, nil, false).Conclusion, " "), pattern)
	}
}

func followOneValue(suite checks.Suite, metric string, values []float64) followedValue {
	runs := newRunsEvery(day, len(values), firstNight, newCompleteRun)
	for i, value := range values {
		runs[i].Measured = []Measurement{{Metric: metric, Value: value}}
	}
	return followValues(runs, suite)[0]
}

func TestCourses(t *testing.T) {
	const days = 86400
	suite := assembleSuite(t)
	tests := map[string]struct {
		metric string
		values []float64
		want   course
	}{
		"a disk fills":                  {growth.Metric, []float64{90e9, 80e9, 70e9}, gettingWorse},
		"a disk is cleaned up":          {growth.Metric, []float64{10e9, 9e9, 70e9}, otherwiseChanged},
		"a large disk loses a little":   {growth.Metric, []float64{900e9, 895e9, 890e9}, steady},
		"a disk fills again":            {growth.Metric, []float64{5e9, 45e9, 40e9, 35e9, 30e9, 25e9, 20e9, 15e9, 10e9, 5e9}, gettingWorse},
		"a clock jitters":               {offsetMetric, []float64{0.000003, -0.000019}, steady},
		"a clock falls behind":          {offsetMetric, []float64{0, -1, -2}, gettingWorse},
		"a certificate ages":            {validityMetric, []float64{10 * days, 9 * days, 8 * days}, steady},
		"a certificate is renewed":      {validityMetric, []float64{10 * days, 9 * days, 90 * days}, otherwiseChanged},
		"a certificate is made shorter": {validityMetric, []float64{90 * days, 89 * days, 5 * days}, gettingWorse},
		"a queue has had a peak":        {queueMetric, []float64{3, 900, 5}, steady},
		"a queue jumps":                 {queueMetric, []float64{3, 5, 2, 4, 3, 6, 900}, gettingWorse},
	}

	for name, test := range tests {
		assert.Equal(t, test.want, followOneValue(suite, test.metric, test.values).course, name)
	}
	assert.Empty(t, followOneValue(suite, swapMetric, []float64{9e9, 8e9, 7e9, 6e9, 5e9, 4e9, 3e9, 2e9}).describeForecast(), "only a disk gets full")
}

// Noise far above the declared one rarely counts as a change, and a trend as large as that noise is still seen.
func TestNoiseIsNoTrend(t *testing.T) {
	const histories = 300
	suite := assembleSuite(t)
	random := rand.New(rand.NewPCG(3, 4))
	countMoved := func(growthPerDay float64) int {
		moved := 0
		for range histories {
			values := make([]float64, maxStripMarks)
			for i := range values {
				values[i] = 1000 + growthPerDay*float64(i) + 100*random.NormFloat64()
			}
			if followOneValue(suite, queueMetric, values).hasMoved() {
				moved++
			}
		}
		return moved
	}

	assert.LessOrEqual(t, countMoved(0), histories*3/100)
	assert.GreaterOrEqual(t, countMoved(30), histories*97/100)
}

func TestChartsStartAtZero(t *testing.T) {
	value := followOneValue(assembleSuite(t), growth.Metric, []float64{100e9, 95e9, 90e9})
	assert.Equal(t, "3.0,3.0 120.0,4.7 237.0,6.4", value.polylinePoints())
	assert.Equal(t, "██▇", terminal.Sparkline(value.sizes(), false))
}

// A run names its own problems, whether or not anybody was told about them. Of an older release's run, only those are
// known that it has shown.
func TestRunsNameWhatTheyFound(t *testing.T) {
	warning, failure := newResult("storage.space", checks.Warn, "low"), newResult("mail.queue", checks.Fail, "stuck")
	failure.Target = "deferred"
	current := newReport(firstNight, warning, failure)
	current.Verdict, current.Summary = runner.VerdictNotReady, report.Summary{Warn: 1, Fail: 1}
	shown, _ := Run{}.Advance(current, weeklyReminders)
	unreported := shown.WithChangesUnreported(Run{})

	asReleased := func(run Run) Run {
		run.Found = nil
		return run
	}
	_, dir := fillStore(t, []Run{shown, unreported, asReleased(shown), asReleased(unreported)})
	stored, _, err := ReadDays(dir, NewestRuns)
	require.NoError(t, err)

	names := []string{"mail.queue reports a problem", "storage.space reports a problem"}
	assert.Equal(t, [][]string{names, names, names, {"1 failed, 1 warning"}},
		xslices.Map(stored, func(run Run) []string { return run.toLine().Problems }))
}

func TestALineNamesTheNodesAndCountsWhatDoesNotFit(t *testing.T) {
	run := withOutage(newCompleteRun(firstNight), "Postfix is stopped")
	run.Nodes = []string{"mta1.example.com", "svc1.example.com", "svc2.example.com"}
	run.Found[0].Nodes = run.Nodes[:1]
	run.Found = append(run.Found,
		news.Sighting{Headline: "the clock is \x1b[2Jwrong", Status: checks.Fail, Nodes: run.Nodes},
		news.Sighting{Headline: "a disk is short of space", Status: checks.Warn},
	)

	draw := func(term terminal.Terminal) string {
		var screen strings.Builder
		require.NoError(t, WriteTerminal(&screen, []Run{run}, term, checks.Suite{}))
		return screen.String()
	}
	assert.Contains(t, draw(terminal.Terminal{Width: 80}), "\n  ✗ 2026-12-01 03:00  outage  mta1: Postfix is stopped; 2 more\n")
	assert.Contains(t, draw(terminal.Terminal{Width: 200}), "stopped; 3 nodes: the clock is �[2Jwrong; a disk is short of space\n")
}
