package s3bench

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/ansi"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

func renderScreen(t *testing.T, result Result) string {
	t.Helper()
	var screen strings.Builder
	require.NoError(t, WriteTTY(&screen, result, terminal.Terminal{Width: 80}))
	return screen.String()
}

// lastParagraph returns the end of a screen as one line.
func lastParagraph(screen string) string {
	return strings.Join(strings.Fields(screen[strings.LastIndex(screen, "\n\n"):]), " ")
}

// readsAt returns a result with one read for each pair of a rate and a time to first byte, with 2, 4 and 6 threads.
func readsAt(values ...float64) Result {
	var steps []StepResult
	for pair := range slices.Chunk(values, 2) {
		steps = append(steps, readStep(2<<20, 2+2*len(steps), pair[0], pair[1]))
	}
	return ladderResult(steps...)
}

// rejudged returns the result after a change, judged against the limits.
func rejudged(result Result, limits Limits, change func(*Result)) Result {
	change(&result)
	result.ApplyLimits(limits)
	return result
}

func reparse(t *testing.T, result Result) Result {
	t.Helper()
	var encoded bytes.Buffer
	require.NoError(t, WriteJSON(&encoded, result))

	parsed, err := ParseResult(encoded.Bytes())
	require.NoError(t, err)
	return parsed
}

var markedCellPattern = regexp.MustCompile(`\[([\d.]+ \S+)\]`)

func TestVerdictAndMarkedCells(t *testing.T) {
	const carbonio, own = " for Carbonio's primary storage", " for your own limits (policy.s3_*)"
	unchanged := func(*Result) {}
	interrupt := func(r *Result) { r.Interrupted = true }

	tests := map[string]struct {
		result  Result
		verdict string
		marked  string
	}{
		"fast":        {readsAt(110, 6, 112, 8, 111, 10), "FAST ENOUGH" + carbonio, "112 MB/s, 10.0 ms"},
		"slow writes": {slowWritesResult(), "FAST ENOUGH" + carbonio + ", with 1 warning", "112 MB/s, 10.0 ms"},
		"slow": {
			readsAt(16, 9, 16.5, 8, 17, 7),
			"TOO SLOW" + carbonio + ": reads reach 17.0 MB/s; 100 are needed", "9.00 ms, 17.0 MB/s",
		},
		"barely too slow": {
			readsAt(99, 9, 99, 8, 99.97, 7),
			"TOO SLOW" + carbonio + ": reads reach 99.97 MB/s; 100 are needed", "9.00 ms, 100.0 MB/s",
		},
		"only the first byte": {
			readsAt(120, 60, 121, 62, 122, 61),
			"TOO SLOW" + carbonio + ": the first byte takes 62.0 ms", "62.0 ms, 122 MB/s",
		},
		"only the stability": {
			readsAt(300, 6, 200, 7, 120, 6),
			"NOT STABLE ENOUGH" + carbonio + ": reads get 2.5 times slower under load", "300 MB/s, 7.00 ms, 120 MB/s",
		},
		"own lower minimum": {
			rejudged(readsAt(16, 9, 16.5, 8, 17, 7), Limits{TTFB: time.Second, Stability: 2}, unchanged),
			"FAST ENOUGH" + own, "9.00 ms, 17.0 MB/s",
		},
		"own higher minimum": {
			rejudged(manualLANExample(), Limits{Throughput: 500, TTFB: 50 * time.Millisecond, Stability: 2}, unchanged),
			"TOO SLOW" + own + ": reads reach 112 MB/s; 500 are needed", "112 MB/s, 10.0 ms",
		},
		"interrupted": {rejudged(readsAt(120, 6), manualLimits, interrupt), "NO VERDICT: the run was interrupted", "120 MB/s"},
		"interrupted when already too slow": {
			rejudged(readsAt(20, 60), manualLimits, interrupt), "TOO SLOW" + carbonio + ": the first byte takes 60.0 ms", "60.0 ms",
		},
		"one step is missing": {
			ladderResult(readStep(2<<20, 2, 120, 6), readStep(2<<20, 4, 119, 6), unmeasuredStep(6)),
			"NO VERDICT: reads of 2 MiB (6 threads) were not measured; run s3bench with --bytes 16GiB", "120 MB/s",
		},
		"busy machine": {
			rejudged(readsAt(16, 9, 16.5, 8, 17, 7), manualLimits, func(r *Result) { r.Steps[2].MachineBusy = true }),
			"NO VERDICT: this machine was too busy to judge the storage", "9.00 ms, 17.0 MB/s",
		},
		"no limits": {
			rejudged(manualWANExample(), manualLimits, func(r *Result) { r.Config.Workload = WorkloadMail }),
			"NOT JUDGED: Carbonio sets no limits for the mail workload", "",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			screen := renderScreen(t, test.result)
			marked := xslices.Map(markedCellPattern.FindAllStringSubmatch(screen, -1), func(match []string) string { return match[1] })

			assert.Equal(t, test.verdict, lastParagraph(screen))
			assert.Equal(t, test.marked, strings.Join(marked, ", "))
			assert.Equal(t, test.marked != "", strings.Contains(screen, "[ ]"), "the legend")
			assert.Equal(t, test.result.Interrupted, strings.Count(screen, "interrupted") == 1)
			assert.Equal(t, test.result.Verdict == VerdictBelowPolicy, strings.Contains(screen, "Fix:"))
			assert.Equal(t, screen, renderScreen(t, reparse(t, test.result)))
		})
	}
}

// A file lacks the limit on stability. Judging it by the default must not change its verdict.
func TestOwnStabilityLimit(t *testing.T) {
	limits := manualLimits
	limits.Stability = 3
	result := rejudged(readsAt(300, 6, 200, 6, 120, 6), limits, func(*Result) {})
	assert.Regexp(t, `✓ stability .* 2.5× slower +at most 3×`, renderScreen(t, result))

	screen := renderScreen(t, reparse(t, result))
	assert.Contains(t, screen, "✓ stability   "+result.Verdicts[2].Message)
	assert.Equal(t, "FAST ENOUGH for your own limits (policy.s3_*)", lastParagraph(screen))
}

// The files of all releases keep their verdicts, and the default screen fits a terminal of 80 by 24.
func TestScreenOfReleasedResults(t *testing.T) {
	paths, err := filepath.Glob("../fixtures/released/testdata/*/s3bench-*.json")
	require.NoError(t, err)
	require.NotEmpty(t, paths)

	for _, path := range paths {
		encoded, err := os.ReadFile(path)
		require.NoError(t, err)
		result, err := ParseResult(encoded)
		require.NoError(t, err)

		for i, gauge := range buildGauges(result) {
			assert.Equal(t, result.Verdicts[i].Verdict, gauge.verdict.Verdict, path)
		}

		lines := strings.Split(renderScreen(t, result), "\n")
		assert.LessOrEqual(t, len(lines), 24, path)
		assert.LessOrEqual(t, slices.Max(xslices.Map(lines, ansi.StringWidth)), 80, path)
	}
}

// However close a value is to its limit, the bar shows on which side it is.
func TestBarShowsTheSideOfTheLimit(t *testing.T) {
	page := newTerminalPage(terminal.Terminal{ASCII: true})
	for value, want := range map[float64]string{
		0.01:  "#.....|...",
		50:    "###...|...",
		99.9:  "#####.|...",
		100:   "######|...",
		100.1: "######|#..",
		1e6:   "######|###",
	} {
		assert.Equal(t, want, page.formatBar(gauge{value: value, limit: 100, HasBar: true}, minBarCells), value)
	}
}

func TestVerdictNamesTheNodes(t *testing.T) {
	node := func(name string, alone, together Result) NodeResults {
		return NodeResults{Node: name, Alone: &alone, Together: &together}
	}
	fast, slow := manualLANExample(), manualWANExample()
	const carbonio = " for Carbonio's primary storage"

	for want, nodes := range map[string][]NodeResults{
		"FAST ENOUGH" + carbonio + " on every node": {node("a", fast, fast), node("b", slow, fast)},
		"TOO SLOW" + carbonio + " on a and b, although each node is fast enough alone": {
			node("a", fast, slow), node("b", fast, slow),
		},
		"TOO SLOW" + carbonio + " on b; there is no result for c and d": {
			node("a", fast, fast), node("b", fast, slow), {Node: "c", Failed: "ssh: refused"}, node("d", fast, ladderResult()),
		},
		"NO VERDICT: there is no result for a": {{Node: "a", Failed: "ssh: refused"}},
	} {
		var screen strings.Builder
		require.NoError(t, WriteMultiNodeTTY(&screen, NewMultiNodeResult(nodes, manualLimits), terminal.Terminal{Width: 80}))
		assert.Equal(t, want, lastParagraph(screen.String()))
	}
}

func TestRoundTicks(t *testing.T) {
	for highest, want := range map[float64]string{
		0:    "[0 0.01]",
		0.27: "[0 0.05 0.1 0.15 0.2 0.25 0.3]",
		13.7: "[0 5 10 15]",
		100:  "[0 20 40 60 80 100]",
		3193: "[0 1000 2000 3000 4000]",
	} {
		assert.Equal(t, want, fmt.Sprint(roundTicks(highest)))
	}
}

// The page starts with the chart that has missed its limit, and has no chart twice.
func TestDecidingChartComesFirst(t *testing.T) {
	result := rejudged(manualLANExample(), manualLimits, func(r *Result) {
		r.Config.Sizes = []int64{64 << 10, 2 << 20}
		r.Steps = append([]StepResult{readStep(64<<10, 2, 2, 60), readStep(64<<10, 4, 4, 61), readStep(64<<10, 6, 6, 62)}, r.Steps...)
	})

	var page strings.Builder
	require.NoError(t, WriteHTML(&page, result))
	unfolded, folded, _ := strings.Cut(page.String(), "<details>")
	findCaptions := regexp.MustCompile(`Read [^<"]*</figcaption>`).FindAllString

	assert.Contains(t, unfolded, "<h1>TOO SLOW")
	assert.Equal(t, []string{"Read 64 KiB: time to first byte, ms</figcaption>", "Read 2 MiB: speed, MB/s</figcaption>"},
		findCaptions(unfolded, -1))
	assert.Len(t, findCaptions(folded, -1), 4)
}
