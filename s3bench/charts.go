// This file computes the geometry of the SVG charts in the HTML report.
// The template html/page.html draws them and refers to the exported fields by name.

package s3bench

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/internal/x/xslices"
)

// An svgChart is a line chart of a rate or of latencies over the thread count.
type svgChart struct {
	chartFrame
	Title   string
	axisMax float64
	Ticks   []axisLabel // Ticks holds the labels of the vertical axis.
	Marks   []axisLabel // Marks holds the labels of the horizontal axis, which are the thread counts.
	Lines   []chartLine
	Bars    []errorBar
	Limit   *axisLabel // Limit is the horizontal line that marks the policy limit, or nil if no limit applies.

	Rings         []chartRing
	decidingCells []cell
}

// An axisLabel is a text at a position along one axis of a chart.
type axisLabel struct {
	At    float64
	Label string
}

// A chartLine is one curve of a chart.
type chartLine struct {
	Name   string
	Points []chartPoint

	// Paths holds the "points" attribute of each SVG polyline in the curve. A curve has several polylines if it has a
	// gap, at a thread count that was not measured.
	Paths []string
}

// A chartPoint is one measurement on a curve, with the text of its tooltip.
type chartPoint struct {
	X, Y  float64
	Label string
}

// A chartRing is the circle around a deciding value.
type chartRing struct {
	chartPoint
	Tone tone
}

// An errorBar is the vertical line that shows the confidence interval of a rate in a chart.
type errorBar struct{ X, Top, Bottom float64 }

// A chartFrame holds the size of a chart and the edges of its plot area, in SVG coordinates.
type chartFrame struct{ Width, Height, Left, Right, Top, Bottom float64 }

var standardChartFrame = chartFrame{Width: 360, Height: 200, Left: 52, Right: 346, Top: 14, Bottom: 170}

// xForStep returns the horizontal position of the step with the given index among count steps.
func (f chartFrame) xForStep(index, count int) float64 {
	return f.Left + (f.Right-f.Left)*(float64(index)+0.5)/float64(count)
}

// yForValue returns the vertical position of a value.
func (c *svgChart) yForValue(value float64) float64 {
	return c.Bottom - (c.Bottom-c.Top)*value/c.axisMax
}

// buildDecidingCharts returns the charts that hold the deciding values, with those that have missed their limit first.
func buildDecidingCharts(result Result, gauges []gauge) []svgChart {
	var charts []svgChart
	for _, gauge := range slices.Concat(xslices.Filter(gauges, gauge.isBelowPolicy), gauges) {
		for _, group := range groupSteps(result.Steps) {
			for _, chart := range buildCharts(result, group, gauges) {
				isListed := slices.ContainsFunc(charts, func(c svgChart) bool { return c.Title == chart.Title })
				if !isListed && len(gauge.cells) > 0 && slices.Contains(chart.decidingCells, gauge.cells[0]) {
					charts = append(charts, chart)
				}
			}
		}
	}
	return charts
}

// buildOtherCharts returns the group's charts that hold no deciding value.
func buildOtherCharts(result Result, group []StepResult, gauges []gauge) []svgChart {
	return xslices.Filter(buildCharts(result, group, gauges), func(c svgChart) bool { return len(c.decidingCells) == 0 })
}

// buildCharts returns a rate chart and one chart for each kind of latency, for a group of steps.
// A chart includes the policy limit if its values were judged against one.
func buildCharts(result Result, group []StepResult, gauges []gauge) []svgChart {
	var rateLimit, ttfbLimit float64
	if group[0].Op == OpGet {
		ttfbLimit = result.LimitTTFB
		if group[0].Size == result.Config.largestObjectSize() {
			rateLimit = result.LimitRate
		}
	}

	charts := []svgChart{buildRateChart(group, rateLimit)}
	for i, kind := range latencyKindsForGroup(group) {
		// Of the latencies, only the time to first byte of reads has a policy limit. That latency has the index 0.
		limit := 0.0
		if i == 0 {
			limit = ttfbLimit
		}
		charts = append(charts, buildLatencyChart(group, kind, limit))
	}

	for i, step := range group {
		x := standardChartFrame.xForStep(i, len(group))
		charts[0].addRing(gauges, step.rateCell(), x, step.Rate)
		if step.TTFB != nil {
			charts[1].addRing(gauges, step.firstByteCell(), x, step.TTFB.Avg)
		}
	}
	return charts
}

// addRing draws a ring around the value if its cell is a deciding one.
func (c *svgChart) addRing(gauges []gauge, cell cell, x, value float64) {
	if tone := toneOfCell(gauges, cell); tone != "" {
		point := chartPoint{X: x, Y: c.yForValue(value), Label: formatMeasurement(value)}
		c.Rings = append(c.Rings, chartRing{chartPoint: point, Tone: tone})
		c.decidingCells = append(c.decidingCells, cell)
	}
}

// buildRateChart returns a chart of the group's rates with their confidence intervals. A limit of 0 is not drawn.
func buildRateChart(group []StepResult, limit float64) svgChart {
	highest := limit
	for _, step := range group {
		if step.isMeasured() {
			highest = max(highest, step.Rate, step.High)
		}
	}

	chart := newChartWithAxes(group, "speed, "+group[0].Unit, highest)
	chart.addLine(group, "rate", func(step StepResult) (float64, bool) { return step.Rate, step.isMeasured() })

	for i, step := range group {
		if step.isMeasured() && step.hasRateInterval() {
			chart.Bars = append(chart.Bars, errorBar{
				X:      chart.xForStep(i, len(group)),
				Top:    chart.yForValue(step.High),
				Bottom: chart.yForValue(step.Low),
			})
		}
	}

	chart.setLimitLine(limit, "needs "+formatLimit(limit))
	return chart
}

// latencyChartCurves lists the statistics that a latency chart shows.
var latencyChartCurves = []struct {
	name    string
	extract func(*LatencySummary) float64
}{
	{"avg", func(latency *LatencySummary) float64 { return latency.Avg }},
	{"p50", func(latency *LatencySummary) float64 { return latency.P50 }},
	{"p90", func(latency *LatencySummary) float64 { return latency.P90 }},
	{"p99", func(latency *LatencySummary) float64 { return latency.P99 }},
}

// buildLatencyChart returns a chart of the average and percentiles of one kind of latency. A limit of 0 is not drawn.
func buildLatencyChart(group []StepResult, kind latencyKind, limit float64) svgChart {
	highest := limit
	for _, step := range group {
		if latency := kind.extract(step); latency != nil {
			for _, curve := range latencyChartCurves {
				highest = max(highest, curve.extract(latency))
			}
		}
	}

	chart := newChartWithAxes(group, kind.Name+", ms", highest)

	for _, curve := range latencyChartCurves {
		chart.addLine(group, curve.name, func(step StepResult) (float64, bool) {
			latency := kind.extract(step)
			if latency == nil {
				return 0, false
			}
			return curve.extract(latency), true
		})
	}

	chart.setLimitLine(limit, "average below "+formatLimit(limit))
	return chart
}

// maxAxisIntervals is the largest number of intervals between the ticks of a vertical axis.
const maxAxisIntervals = 6

// roundTicks returns the ticks of an axis from 0 to at least highest. Their distance is 1, 2 or 5 times a power of ten.
func roundTicks(highest float64) []float64 {
	// The smallest distance is a hundredth, the precision of a rate. Whole hundredths multiply without rounding errors.
	for power := 1.0; ; power *= 10 {
		for _, hundredths := range []float64{power, 2 * power, 5 * power} {
			intervals := max(1, math.Ceil(highest/(hundredths/100)))
			if intervals > maxAxisIntervals {
				continue
			}

			ticks := make([]float64, int(intervals)+1)
			for i := range ticks {
				ticks[i] = float64(i) * hundredths / 100
			}
			return ticks
		}
	}
}

// newChartWithAxes returns an empty chart for values up to highest, with a label for each thread count.
func newChartWithAxes(group []StepResult, metric string, highest float64) svgChart {
	label := group[0].label()
	ticks := roundTicks(highest)
	chart := svgChart{
		chartFrame: standardChartFrame,
		Title:      strings.ToUpper(label[:1]) + label[1:] + ": " + metric,
		axisMax:    slices.Max(ticks),
	}

	for _, tick := range ticks {
		chart.Ticks = append(chart.Ticks, axisLabel{At: chart.yForValue(tick), Label: formatLimit(tick)})
	}

	for i, step := range group {
		chart.Marks = append(chart.Marks, axisLabel{At: chart.xForStep(i, len(group)), Label: strconv.Itoa(step.Threads)})
	}
	return chart
}

// addLine adds a curve with one point for each step for which extract returns true.
func (c *svgChart) addLine(group []StepResult, name string, extract func(StepResult) (float64, bool)) {
	line := chartLine{Name: name}

	path := ""
	finishPath := func() {
		if path != "" {
			line.Paths = append(line.Paths, path)
		}
		path = ""
	}

	for i, step := range group {
		value, isMeasured := extract(step)
		if !isMeasured {
			finishPath()
			continue
		}

		point := chartPoint{
			X:     c.xForStep(i, len(group)),
			Y:     c.yForValue(value),
			Label: fmt.Sprintf("%s, %s: %s", name, formatThreadCount(step.Threads), formatMeasurement(value)),
		}
		line.Points = append(line.Points, point)
		path += fmt.Sprintf("%.1f,%.1f ", point.X, point.Y)
	}
	finishPath()

	c.Lines = append(c.Lines, line)
}

// setLimitLine adds a labelled horizontal line at the policy limit, unless the limit is 0.
func (c *svgChart) setLimitLine(limit float64, label string) {
	if limit > 0 {
		c.Limit = &axisLabel{At: c.yForValue(limit), Label: label}
	}
}
