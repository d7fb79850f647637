package history

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/report"
)

// A curve is drawn in these pixels, with room for its line.
const (
	curveWidth, curveHeight = 240, 40
	curveEdge               = 3
)

// Charts are how the numbers have developed: of each metric the trends that changed most.
func Charts(runs []Run) []report.Chart {
	var out []report.Chart
	for _, group := range byMetric(Trends(runs)) {
		if len(group[0].Points) < 2 {
			continue // nothing has developed
		}
		chart := report.Chart{Metric: group[0].Metric, More: max(len(group)-mostTrends, 0)}
		for _, t := range group[:len(group)-chart.More] {
			chart.Curves = append(chart.Curves, report.Curve{
				Width: curveWidth, Height: curveHeight, Points: t.polyline(),
				Runs: len(t.Points), Of: t.of(), Amounts: t.amounts(t.Values()),
			})
		}
		out = append(out, chart)
	}
	return out
}

// polyline are the points of the curve, by their times and values.
func (t Trend) polyline() string {
	values := t.Values()
	low, high := slices.Min(values), slices.Max(values)
	if report.Amount(t.Metric, low) == report.Amount(t.Metric, high) {
		high = low // nobody would see the difference
	}
	first, last := t.Points[0].At, t.Points[len(t.Points)-1].At
	place := func(value, least, most, length float64) float64 {
		if most <= least {
			return length / 2
		}
		return curveEdge + (value-least)/(most-least)*(length-2*curveEdge)
	}
	var out []string
	for _, p := range t.Points {
		x := place(float64(p.At.Unix()), float64(first.Unix()), float64(last.Unix()), curveWidth)
		out = append(out, fmt.Sprintf("%.1f,%.1f", x, curveHeight-place(p.Value, low, high, curveHeight)))
	}
	return strings.Join(out, " ")
}
