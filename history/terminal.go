package history

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"carbonio-check/report"
	"carbonio-check/report/terminal"
)

// What is shown, unless all is asked for.
const (
	newestRuns = 14
	mostTrends = 4 // of one metric
	mostPoints = 30
)

// TTY writes the runs, what comes and goes, and how the numbers have developed.
func TTY(w io.Writer, runs []Run, t terminal.Terminal) error {
	c := terminal.NewCanvas(t)
	title(c, "RUNS")
	shown := runs
	if !t.Verbose && len(runs) > newestRuns {
		shown = runs[len(runs)-newestRuns:]
		c.Flow(2, 4, terminal.Span{Text: fmt.Sprintf("%d earlier ones: --verbose", len(runs)-newestRuns), Style: terminal.Dim})
	}
	for _, r := range shown {
		c.Line(2, terminal.Span{Text: r.Started.UTC().Format("2006-01-02 15:04") + "  " + r.String()})
	}
	last := runs[len(runs)-1]
	if flapping := slices.DeleteFunc(slices.Clone(last.Problems), func(p Problem) bool { return !p.Flapping }); len(flapping) > 0 {
		c.Blank()
		title(c, "FLAPPING")
		for _, p := range flapping {
			c.Flow(2, 4, terminal.Span{Text: p.Check, Style: terminal.Bold}, terminal.Span{Text: "  " + p.Past + "  " + p.Message})
		}
	}
	if trends := Trends(runs); len(trends) > 0 {
		c.Blank()
		title(c, "TRENDS")
		draw(c, trends, t)
	}
	_, err := w.Write(c.Bytes())
	return err
}

func title(c *terminal.Canvas, text string) {
	c.Flow(0, 0, terminal.Span{Text: text, Style: terminal.Bold})
}

// String says how a run ended.
func (r Run) String() string {
	s := r.Summary
	return fmt.Sprintf("%-15s %3d failed  %3d unknown  %3d warnings  %5d passed", strings.ReplaceAll(string(r.Verdict), "-", " "), s.Fail, s.Unknown, s.Warn, s.Pass)
}

// draw draws the trends of each metric: the first few, which changed most.
func draw(c *terminal.Canvas, trends []Trend, t terminal.Terminal) {
	for _, group := range byMetric(trends) {
		c.Flow(2, 2, terminal.Span{Text: group[0].Metric})
		for i, trend := range group {
			if i == mostTrends && !t.Verbose {
				c.Flow(4, 4, terminal.Span{Text: fmt.Sprintf("and %d that changed less: --verbose", len(group)-i), Style: terminal.Dim})
				break
			}
			c.Line(4, terminal.Span{Text: trend.line(t.ASCII)})
		}
	}
}

// byMetric are the trends of each metric.
func byMetric(trends []Trend) [][]Trend {
	var out [][]Trend
	for _, t := range trends {
		if last := len(out) - 1; last >= 0 && out[last][0].Metric == t.Metric {
			out[last] = append(out[last], t)
		} else {
			out = append(out, []Trend{t})
		}
	}
	return out
}

// line is a trend in one line: the curve, its bounds, and what it is of.
func (t Trend) line(ascii bool) string {
	values := t.Values()
	values = values[max(0, len(values)-mostPoints):]
	low := slices.Min(values)
	shifted := make([]float64, len(values))
	for i, v := range values {
		shifted[i] = v - low
	}
	return fmt.Sprintf("%-*s  %s  %s", mostPoints, terminal.Spark(shifted, ascii), t.amounts(values), t.of())
}

// amounts are the newest value, the bounds, and when it will be used up.
func (t Trend) amounts(values []float64) string {
	text, low, high := report.Amount(t.Metric, t.Last()), report.Amount(t.Metric, slices.Min(values)), report.Amount(t.Metric, slices.Max(values))
	if high != low {
		text += fmt.Sprintf(" (%s to %s)", low, high)
	}
	if at, falls := t.Empty(); falls && strings.HasSuffix(t.Metric, "_bytes") && !strings.Contains(t.Metric, "lag") {
		text += ", used up on " + at.UTC().Format(time.DateOnly)
	}
	return text
}

// of is what was measured, and from where.
func (t Trend) of() string {
	if t.Target == t.Vantage {
		return t.Target
	}
	return strings.TrimSuffix(strings.TrimSpace(t.Target+" from "+t.Vantage), " from")
}
