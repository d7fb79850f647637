package s3bench_test

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/fakes3"
	"carbonio-check/s3bench"
	"carbonio-check/s3bench/store"
)

// A quick run has as many steps as the default one, and must reach a clear verdict within a minute.
// The objects are small and the delays are long, so that the test needs few requests.
func TestQuickRun(t *testing.T) {
	t.Parallel()
	limits := s3bench.Limits{Throughput: 0.001, TTFB: time.Second, Stability: 2, WriteTime: time.Second}

	tests := map[string]struct {
		read, write time.Duration
		verdict     string
		warnings    int
		isStopped   bool
	}{
		"good":            {read: 150 * time.Millisecond, write: 300 * time.Millisecond, verdict: s3bench.VerdictOK},
		"slow writes":     {read: 150 * time.Millisecond, write: 2 * time.Second, verdict: s3bench.VerdictOK, warnings: 1},
		"very slow reads": {read: 3 * time.Second, write: 300 * time.Millisecond, verdict: s3bench.VerdictBelowPolicy, isStopped: true},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			delay := func(_ http.ResponseWriter, r *http.Request) bool {
				switch {
				case r.Method == http.MethodPut:
					time.Sleep(test.write)
				case r.Method == http.MethodGet && strings.Contains(r.URL.Path, store.RootPrefix):
					// Reads take a quarter longer in every other second, so their rate never settles.
					time.Sleep(test.read + test.read/4*time.Duration(time.Now().Second()%2))
				}
				return false
			}

			runWithFakeClock(t, fakes3.Options{Intercept: delay}, func(t *testing.T, server *fakes3.Server, bucket *store.Store) {
				config := s3bench.Config{Sizes: []int64{16 << 10, 20 << 10, 24 << 10}, DecideBy: &limits}
				var progress progressLog
				result, err := s3bench.Run(t.Context(), bucket, config, progress.record)
				require.NoError(t, err)
				progress.requireHonest(t, result)
				result.ApplyLimits(limits)

				assert.Equal(t, test.verdict, result.Verdict, result.Verdicts)
				assert.Len(t, result.Warnings, test.warnings)
				assert.Less(t, time.Duration(result.Took), time.Minute)
				assert.Equal(t, test.isStopped, len(result.Steps) < 18, result.Stopped)
				assert.Equal(t, s3bench.VerdictOK, result.Verdicts[0].Verdict, "the throughput is measured even in a stopped run")
				assert.True(t, slices.IsSortedFunc(result.Steps, func(a, b s3bench.StepResult) int { return int(a.Size - b.Size) }))
				assert.Empty(t, requireForeignKeysIntact(t, server, result.ID))
			})
		})
	}
}

var timeLeftPattern = regexp.MustCompile(`(about|up to) (\d+) (s|min) left$`)

// A progressLog holds the updates of a run, with their times.
type progressLog struct {
	updates []s3bench.ProgressUpdate
	times   []time.Time
}

func (l *progressLog) record(update s3bench.ProgressUpdate) {
	l.updates = append(l.updates, update)
	l.times = append(l.times, time.Now())
}

// requireHonest verifies that each step has reported its result once, and that the times left were near the truth.
func (l *progressLog) requireHonest(t *testing.T, result s3bench.Result) {
	t.Helper()
	end := l.times[len(l.times)-1]

	var reported, measured []float64
	estimates := 0
	for i, update := range l.updates {
		if update.IsStepDone {
			reported = append(reported, update.Rate)
			continue
		}

		match := timeLeftPattern.FindStringSubmatch(update.String())
		require.NotNil(t, match, update)
		shown, err := time.ParseDuration(match[2] + match[3][:1])
		require.NoError(t, err)

		if left := end.Sub(l.times[i]); match[1] == "about" {
			estimates++
			require.InDelta(t, left.Seconds(), shown.Seconds(), 5+left.Seconds()/3, update)
		} else {
			require.GreaterOrEqual(t, shown, left, update)
		}
	}

	for _, step := range result.Steps {
		measured = append(measured, step.Rate)
	}
	require.ElementsMatch(t, measured, reported)
	require.Greater(t, estimates, len(l.updates)/2, "most of the run has an estimate")
}
