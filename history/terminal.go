package history

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

const (
	// maxListedRuns is how many runs are listed, unless the output is verbose.
	maxListedRuns = 14
	// maxSparklinePoints is how many of a trend's newest values its sparkline shows.
	maxSparklinePoints = 30

	runTimeFormat = "2006-01-02 15:04"
)

// WriteTerminal writes the list of runs, the flapping and vanished problems, and the trends. There must be at least one run.
func WriteTerminal(w io.Writer, runs []Run, term terminal.Terminal) error {
	return WriteTerminalWithSuite(w, runs, term, checks.Suite{})
}

// WriteTerminalWithSuite is like [WriteTerminal], but describes the suite's metrics in words.
func WriteTerminalWithSuite(w io.Writer, runs []Run, term terminal.Terminal, suite checks.Suite) error {
	canvas := terminal.NewCanvas(term)
	drawRunList(canvas, runs, term)
	drawFlappingProblems(canvas, runs[len(runs)-1].Problems)
	drawVanishedProblems(canvas, runs, term)
	drawTrends(canvas, Trends(runs), term, suite)

	_, err := w.Write(canvas.Bytes())
	return err
}

func drawTitle(canvas *terminal.Canvas, title string) {
	canvas.WriteParagraph(0, 0, terminal.Span{Text: title, Style: terminal.StyleBold})
}

func drawRunList(canvas *terminal.Canvas, runs []Run, term terminal.Terminal) {
	drawTitle(canvas, "RUNS")

	if total := len(runs); total > maxListedRuns && !term.Verbose {
		runs = selectRunsToList(runs)
		omitted := total - len(runs)
		hint := fmt.Sprintf("%s not shown (use --verbose)", english.Count(omitted, "earlier run"))
		canvas.WriteParagraph(2, 4, terminal.Span{Text: hint, Style: terminal.StyleDim})
	}

	for _, run := range runs {
		canvas.WriteLine(2, terminal.Span{Text: run.Started.UTC().Format(runTimeFormat) + "  " + run.String()})
	}
}

// selectRunsToList returns one run of each of the last days, and the newest run.
func selectRunsToList(runs []Run) []Run {
	indexes := slices.Compact(append(findDailyRuns(runs), len(runs)-1))
	return xslices.Map(indexes[max(0, len(indexes)-maxListedRuns):], func(i int) Run { return runs[i] })
}

// String returns the run's verdict and counts, padded so that the lines of several runs align.
func (r Run) String() string {
	verdict := strings.ReplaceAll(string(r.Verdict), "-", " ")
	return fmt.Sprintf("%-15s %3d failed  %3d unknown  %3d warnings  %5d passed",
		verdict, r.Summary.Fail, r.Summary.Unknown, r.Summary.Warn, r.Summary.Pass)
}

func drawFlappingProblems(canvas *terminal.Canvas, problems []Problem) {
	flapping := xslices.Filter(problems, func(problem Problem) bool { return problem.Flapping })
	if len(flapping) == 0 {
		return
	}

	canvas.WriteNewline()
	drawTitle(canvas, "FLAPPING")
	for _, problem := range flapping {
		canvas.WriteParagraph(2, 4,
			terminal.Span{Text: problem.Check, Style: terminal.StyleBold},
			terminal.Span{Text: "  " + problem.Past + "  " + problem.Message},
		)
	}
}

// drawVanishedProblems draws the latest problems that a second look has not found again.
func drawVanishedProblems(canvas *terminal.Canvas, runs []Run, term terminal.Terminal) {
	var lines []string
	for _, run := range runs {
		for _, problem := range run.Vanished {
			lines = append(lines, run.Started.UTC().Format(runTimeFormat)+"  "+terminal.SanitizeLine(problem))
		}
	}
	if len(lines) == 0 {
		return
	}
	if !term.Verbose {
		lines = lines[max(0, len(lines)-maxListedRuns):]
	}

	canvas.WriteNewline()
	drawTitle(canvas, "GONE AT THE SECOND LOOK")
	for _, line := range lines {
		canvas.WriteParagraph(2, 4, terminal.Span{Text: line})
	}
}

// drawTrends draws the trends of each metric. Unless the output is verbose, it draws only those that changed most.
func drawTrends(canvas *terminal.Canvas, trends []Trend, term terminal.Terminal, suite checks.Suite) {
	if len(trends) == 0 {
		return
	}

	canvas.WriteNewline()
	drawTitle(canvas, "TRENDS")
	for _, metricTrends := range splitByMetric(trends) {
		canvas.WriteParagraph(2, 2, terminal.Span{Text: describeMetric(suite, metricTrends[0].Metric)})

		for i, trend := range metricTrends {
			if i == maxTrendsPerMetric && !term.Verbose {
				hint := fmt.Sprintf("%d more with smaller changes (use --verbose)", len(metricTrends)-i)
				canvas.WriteParagraph(4, 4, terminal.Span{Text: hint, Style: terminal.StyleDim})
				break
			}
			canvas.WriteLine(4, terminal.Span{Text: trend.formatLine(term.ASCII)})
		}
	}
}

// describeMetric returns the subject of a metric and the first sentence of its description. It returns the name of a
// metric that the suite does not have, such as one that a later release has stored.
func describeMetric(suite checks.Suite, name string) string {
	for _, check := range suite.Checks() {
		for _, metric := range check.Metrics {
			if metric.Name == name {
				sentence, _, _ := strings.Cut(metric.Doc, ". ")
				return suite.Module(check).Name + ": " + strings.TrimSuffix(sentence, ".")
			}
		}
	}
	return name
}

// formatLine returns the trend as one line, with its sparkline, its newest value and range, and its target.
func (t Trend) formatLine(ascii bool) string {
	values := t.Values()
	values = values[max(0, len(values)-maxSparklinePoints):]

	lowest := slices.Min(values)
	aboveLowest := xslices.Map(values, func(value float64) float64 { return value - lowest })

	return fmt.Sprintf("%-*s  %s  %s",
		maxSparklinePoints, terminal.Sparkline(aboveLowest, ascii), t.describeLatestAndRange(values), t.describeTarget())
}
