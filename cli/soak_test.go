//go:build soak

package cli

import (
	"flag"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/demo"
	"carbonio-check/runner"
)

var soakRuns = flag.Int("runs", 1000, "of the demo platform")

// Repeated runs on the same platform give the same findings, and leak no goroutines, files or memory.
func TestSoak(t *testing.T) {
	suite := assembleSuite(t)
	options := []demo.Options{{}, {Installed: true}, {Installed: true, Broken: true}}
	firstProblems := make([]string, len(options))
	var settled heldResources
	for i := range *soakRuns {
		at := i % len(options)
		var record runner.MergedRun
		bubble.Run(t, func(t *testing.T) {
			var err error
			record, err = demo.Observe(t.Context(), suite, options[at], runner.Options{})
			require.NoError(t, err)
		})

		var problems strings.Builder
		for _, f := range runner.Judge(suite, record).Findings {
			if f.Status != "pass" && f.Status != "skip" {
				problems.WriteString(string(f.Status) + " " + f.Check.ID + " " + f.Target + " " + f.Vantage + "\n")
			}
		}

		if i < len(options) {
			firstProblems[at] = problems.String()
		}
		require.Equal(t, firstProblems[at], problems.String(), "run %d", i)
		switch now := measureUsage(t); {
		case i < 3*len(options):
			settled = now
		default:
			require.LessOrEqual(t, now.goroutines, settled.goroutines+2, "run %d", i)
			require.LessOrEqual(t, now.files, settled.files+2, "run %d", i)
			require.Less(t, now.heap, 2*settled.heap, "run %d", i)
		}

		if i%100 == 0 {
			t.Logf("run %d: %+v", i, measureUsage(t))
		}
	}
}

type heldResources struct {
	goroutines, files int
	heap              uint64 // bytes
}

func measureUsage(t *testing.T) heldResources {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	files, err := os.ReadDir("/proc/self/fd")
	require.NoError(t, err)

	return heldResources{runtime.NumGoroutine(), len(files), m.HeapAlloc}
}
