package history

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/model/growth"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

func newCompleteRun(at time.Time, measured ...Measurement) Run {
	return Run{Schema: Schema, Started: at, Verdict: runner.VerdictReady, Summary: report.Summary{Pass: 200}, Measured: measured}
}

func newPartialRun(at time.Time, measured ...Measurement) Run {
	return Run{Schema: Schema, Started: at, Verdict: runner.VerdictPassed, Summary: report.Summary{Pass: 50}, Measured: measured}
}

// fillStore returns a store that holds the runs. It does not prune them, and does not wait for the disk.
func fillStore(t testing.TB, runs []Run) (store *Store, dir string) {
	dir = t.TempDir()
	var file bytes.Buffer
	compressor := gzip.NewWriter(&file)
	for i, run := range runs {
		file.Reset()
		compressor.Reset(&file)
		require.NoError(t, errors.Join(json.NewEncoder(compressor).Encode(run), compressor.Close()))
		require.NoError(t, os.WriteFile(filepath.Join(dir, fmt.Sprintf(runFileNameFormat, i+1)), file.Bytes(), 0o600))
	}

	store, err := Open(dir)
	require.NoError(t, err)
	t.Cleanup(store.Close)
	return store, dir
}

// newRunsEvery returns runs at a fixed interval.
func newRunsEvery(interval time.Duration, count int, start time.Time, newRun func(time.Time, ...Measurement) Run) []Run {
	runs := make([]Run, count)
	for i := range runs {
		runs[i] = newRun(start.Add(time.Duration(i) * interval))
	}
	return runs
}

func startTimes(runs []Run) []time.Time {
	return xslices.Map(runs, func(run Run) time.Time { return run.Started })
}

func readStartTimes(t *testing.T, dir string) []time.Time {
	runs, damaged, err := ReadRuns(dir, NewestRuns)
	require.NoError(t, err)
	require.Empty(t, damaged)
	return startTimes(runs)
}

func TestOneRunOfEachDayStays(t *testing.T) {
	at := func(day, hour int) time.Time { return time.Date(2026, 12, day, hour, 0, 0, 0, time.UTC) }
	undetermined := newCompleteRun(at(2, 6))
	undetermined.Verdict = runner.VerdictUndetermined
	large := newPartialRun(at(1, 3))
	large.Summary.Skip = 500

	runs := []Run{
		newPartialRun(at(1, 0)), large, newCompleteRun(at(1, 6)), newCompleteRun(at(1, 15)), newPartialRun(at(1, 23)),
		newPartialRun(at(2, 0)), undetermined, newPartialRun(at(2, 23)),
		newPartialRun(at(3, 0)), newPartialRun(at(3, 23)),
		newPartialRun(at(2, 12)), // The clock was set back.
	}
	recent := newRunsEvery(5*time.Minute, maxStoredRuns, at(4, 0), newPartialRun)
	alreadyStored := maxStoredRuns - len(runs)

	store, dir := fillStore(t, append(runs, recent[:alreadyStored]...))
	for _, run := range recent[alreadyStored:] {
		require.NoError(t, store.Save(run))
	}
	assert.Equal(t, append([]time.Time{at(1, 6), at(2, 6), at(3, 0), at(2, 12)}, startTimes(recent)...), readStartTimes(t, dir))
}

// A full store loses one run for each new one, whatever the clock says, and however old its runs are.
func TestAWrongClockWipesNothing(t *testing.T) {
	runs := newRunsEvery(week, maxStoredRuns+maxStoredDays, firstNight, newCompleteRun)
	store, dir := fillStore(t, runs)

	for _, years := range []int{100, -50} {
		runs = append(runs[1:], newCompleteRun(firstNight.AddDate(years, 0, 0)))
		require.NoError(t, store.Save(runs[len(runs)-1]))
	}
	assert.Equal(t, startTimes(runs), readStartTimes(t, dir))
}

func TestUnreadableDaysStayUntilTheirTime(t *testing.T) {
	runs := newRunsEvery(day, maxStoredRuns+maxStoredDays+3, firstNight, newCompleteRun)
	store, dir := fillStore(t, runs[:len(runs)-1])
	const oldest, inBetween, justAged = 1, 100, maxStoredDays + 3
	path := func(number int) string { return filepath.Join(dir, fmt.Sprintf(runFileNameFormat, number)) }
	for _, number := range []int{oldest, inBetween, justAged} {
		require.NoError(t, os.Truncate(path(number), 0))
	}

	require.NoError(t, store.Save(runs[len(runs)-1]))
	assert.NoFileExists(t, path(oldest))
	assert.FileExists(t, path(inBetween))
	assert.NoFileExists(t, path(justAged))
}

func TestAForecastReadsOnlyItsDays(t *testing.T) {
	const lastDay = maxStoredTurns + 49
	runs := newRunsEvery(24*time.Hour, lastDay+1, firstNight, newCompleteRun)
	runs = append(runs, newRunsEvery(time.Minute, maxStoredRuns, runs[lastDay].Started, newPartialRun)...)
	_, dir := fillStore(t, runs)

	stored, _, err := ReadDays(dir, nil)
	require.NoError(t, err)
	assert.Equal(t, runs[lastDay-growth.MaxDays-maxStoredTurns].Started, stored[0].Started, "that many files could be turns")
}

func TestTheSizeLimitTakesTheDaysLast(t *testing.T) {
	runs := newRunsEvery(24*time.Hour, 3, firstNight, newCompleteRun)
	runs = append(runs, newRunsEvery(time.Hour, 4, runs[2].Started.Add(time.Hour), newPartialRun)...)
	store, dir := fillStore(t, runs[:5])
	inflate := func(number int, size int64) {
		require.NoError(t, os.Truncate(filepath.Join(dir, fmt.Sprintf(runFileNameFormat, number)), size))
	}
	listNumbers := func() string {
		names, err := listRunFiles(store.dir)
		require.NoError(t, err)
		return strings.Join(xslices.Map(names, func(name string) string { return strings.TrimLeft(strings.TrimSuffix(name, ".json.gz"), "run-0") }), " ")
	}

	inflate(1, maxStoreBytes/2)
	inflate(4, maxStoreBytes/2)
	require.NoError(t, store.Save(runs[5]))
	assert.Equal(t, "1 2 3 5 6", listNumbers())

	inflate(2, maxStoreBytes/2)
	require.NoError(t, store.Save(runs[6]))
	assert.Equal(t, "2 3 7", listNumbers())

	inflate(7, 2*maxStoreBytes)
	names, _ := listRunFiles(store.dir)
	require.NoError(t, store.pruneBySize(names))
	assert.Equal(t, "7", listNumbers(), "the newest file is the state")
}

func TestHistoryBesideFrequentPartialRuns(t *testing.T) {
	var runs []Run
	for day := range 40 {
		measured := []Measurement{{Metric: "storage_free_ratio", Target: "/opt", Value: float64(day) / 100}}
		if day < 39 {
			measured = append(measured, Measurement{Metric: "storage_free_ratio", Target: "/removed"})
		}
		runs = append(runs, newCompleteRun(firstNight.AddDate(0, 0, day), measured...))
	}
	for range 288 { // They reach into the next day, which has no complete run yet.
		at := runs[len(runs)-1].Started.Add(5 * time.Minute)
		runs = append(runs, newPartialRun(at, Measurement{Metric: "mail_deferred_messages", Target: "mta1", Value: 7}))
	}
	_, dir := fillStore(t, runs)

	stored, _, err := ReadDays(dir, NewestRuns)
	require.NoError(t, err)
	var screen strings.Builder
	require.NoError(t, WriteTerminal(&screen, stored, terminal.Terminal{Width: 120}, checks.Suite{}))

	assert.Contains(t, screen.String(), "314 other runs not shown")
	assert.Equal(t, 12, strings.Count(screen.String(), " 03:00  ready"))
	assert.Contains(t, screen.String(), "2027-01-10 03:00  passed")
	assert.Contains(t, screen.String(), "/opt: 11 % → 39 % in 28 days")
	assert.NotContains(t, screen.String(), "/removed")

	assert.Equal(t, []Point{{runs[len(runs)-1].Started, 7}}, lastOf(Trends(stored)[0].Points, 1), "a later run's value is followed too")

	stored, _, err = ReadDays(dir, EvenlySpacedRuns)
	require.NoError(t, err)
	charts := chartsOf(stored)
	require.Len(t, charts, 2)
	assert.Equal(t, 40, charts[1].Curves[0].Runs)
}

// A line through a long, quiet past would name a much later day.
func TestTrendsNameTheDayOfTheWarning(t *testing.T) {
	var runs []Run
	for day := range 200 {
		free := Measurement{Metric: growth.Metric, Target: "/opt", Value: float64(52-4*max(0, day-191)) * 1e9}
		runs = append(runs, newCompleteRun(firstNight.AddDate(0, 0, day), free))
	}
	_, dir := fillStore(t, runs)

	stored, _, err := ReadDays(dir, EvenlySpacedRuns)
	require.NoError(t, err)
	assert.Contains(t, chartsOf(stored)[0].Curves[0].Amounts, "full on "+firstNight.AddDate(0, 0, 204).Format(time.DateOnly))
}

// BenchmarkFullStore measures what a run with --changes spends on the history of a single server.
func BenchmarkFullStore(b *testing.B) {
	runs := newRunsEvery(24*time.Hour, maxStoredDays, firstNight, newCompleteRun)
	runs = append(runs, newRunsEvery(5*time.Minute, maxStoredRuns, firstNight.AddDate(2, 0, 0), newPartialRun)...)
	for i := range runs {
		for n := range 50 {
			runs[i].Measured = append(runs[i].Measured, Measurement{growth.Metric, fmt.Sprint("/opt/", n), "mail.example.com", 1e9 / float64(n+1)})
		}
	}
	store, dir := fillStore(b, runs)

	b.Run("ReadDays", func(b *testing.B) {
		for b.Loop() {
			_, _, err := ReadDays(dir, nil)
			require.NoError(b, err)
		}
	})
	b.Run("Save", func(b *testing.B) {
		for b.Loop() {
			require.NoError(b, store.Save(runs[len(runs)-1]))
		}
	})
}

func TestTheLatestRunIsTheNewestFullOneIfThereIsOne(t *testing.T) {
	start := time.Date(2027, 1, 4, 6, 0, 0, 0, time.UTC)
	runAt := func(hour time.Duration, kind runkind.Kind, asked ...string) Run {
		// A configured skip or an unknown result keeps the verdict from showing that all checks were selected.
		current := report.Report{Run: report.RunInfo{Started: start.Add(hour * time.Hour), Asked: asked}, Verdict: runner.VerdictPassed}
		run, _ := Run{}.Advance(current, news.Rules{Kind: kind})
		return run
	}
	var usual runkind.Kind
	others := []Run{runAt(2, usual, "hosts"), runAt(3, runkind.Outages)}

	for wantHour, runs := range map[int][]Run{
		6: append([]Run{newCompleteRun(start)}, others...),
		7: append([]Run{newCompleteRun(start), runAt(1, usual)}, others...),
		9: others,
	} {
		_, dir := fillStore(t, runs)
		latest, _, err := ReadLatestSummary(dir)
		require.NoError(t, err)
		assert.Equal(t, wantHour, latest.Started.Hour())
	}
}
