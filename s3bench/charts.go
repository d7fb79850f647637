// This file computes the geometry of the SVG charts in the HTML report.
// The template html/page.html draws them and refers to the exported fields by name.

package s3bench

import (
	"fmt"
	"strconv"
	"strings"
)

// An svgChart is a line chart of a rate or of latencies over the thread count.
type svgChart struct {
	chartFrame
	Title string
	Ticks []axisLabel // Ticks holds the labels of the vertical axis.
	Marks []axisLabel // Marks holds the labels of the horizontal axis, which are the thread counts.
	Lines []chartLine
	Bars  []errorBar
	Limit *axisLabel // Limit is the horizontal line that marks the policy limit, or nil if no limit applies.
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

// An errorBar is the vertical line that shows the confidence interval of a rate in a chart.
type errorBar struct{ X, Top, Bottom float64 }

// A chartFrame holds the size of a chart and the edges of its plot area, in SVG coordinates.
type chartFrame struct{ Width, Height, Left, Right, Top, Bottom float64 }

var standardChartFrame = chartFrame{Width: 360, Height: 200, Left: 52, Right: 346, Top: 14, Bottom: 170}

// xForStep returns the horizontal position of the step with the given index among count steps.
func (f chartFrame) xForStep(index, count int) float64 {
	return f.Left + (f.Right-f.Left)*(float64(index)+0.5)/float64(count)
}

// yForValue returns the vertical position of a value on an axis that runs from 0 to axisMax.
func (f chartFrame) yForValue(value, axisMax float64) float64 {
	if axisMax == 0 {
		return f.Bottom
	}
	return f.Bottom - (f.Bottom-f.Top)*value/axisMax
}

// buildCharts returns a rate chart and one chart for each kind of latency, for a group of steps.
// A chart includes the policy limit if its values were judged against one.
func buildCharts(result Result, group []StepResult) []svgChart {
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
	return charts
}

// buildRateChart returns a chart of the group's rates with their confidence intervals. A limit of 0 is not drawn.
func buildRateChart(group []StepResult, limit float64) svgChart {
	axisMax := limit
	for _, step := range group {
		if step.isMeasured() {
			axisMax = max(axisMax, step.Rate, step.High)
		}
	}

	chart := newChartWithAxes(group, "Rate, "+group[0].Unit, axisMax)
	chart.addLine(group, "rate", axisMax, func(step StepResult) (float64, bool) { return step.Rate, step.isMeasured() })

	for i, step := range group {
		if step.isMeasured() && step.hasRateInterval() {
			chart.Bars = append(chart.Bars, errorBar{
				X:      chart.xForStep(i, len(group)),
				Top:    chart.yForValue(step.High, axisMax),
				Bottom: chart.yForValue(step.Low, axisMax),
			})
		}
	}

	chart.setLimitLine(limit, axisMax, "at least "+formatMeasurement(limit))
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
	axisMax := limit
	for _, step := range group {
		if latency := kind.extract(step); latency != nil {
			for _, curve := range latencyChartCurves {
				axisMax = max(axisMax, curve.extract(latency))
			}
		}
	}

	title := strings.ToUpper(kind.Name[:1]) + kind.Name[1:] + ", ms"
	chart := newChartWithAxes(group, title, axisMax)

	for _, curve := range latencyChartCurves {
		chart.addLine(group, curve.name, axisMax, func(step StepResult) (float64, bool) {
			latency := kind.extract(step)
			if latency == nil {
				return 0, false
			}
			return curve.extract(latency), true
		})
	}

	chart.setLimitLine(limit, axisMax, "average below "+formatMeasurement(limit))
	return chart
}

// newChartWithAxes returns an empty chart with five labels from 0 to axisMax, and a label for each thread count.
func newChartWithAxes(group []StepResult, title string, axisMax float64) svgChart {
	chart := svgChart{chartFrame: standardChartFrame, Title: title}

	for i := range 5 {
		value := axisMax * float64(i) / 4
		chart.Ticks = append(chart.Ticks, axisLabel{At: chart.yForValue(value, axisMax), Label: formatMeasurement(value)})
	}

	for i, step := range group {
		chart.Marks = append(chart.Marks, axisLabel{At: chart.xForStep(i, len(group)), Label: strconv.Itoa(step.Threads)})
	}
	return chart
}

// addLine adds a curve with one point for each step for which extract returns true.
func (c *svgChart) addLine(group []StepResult, name string, axisMax float64, extract func(StepResult) (float64, bool)) {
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
			Y:     c.yForValue(value, axisMax),
			Label: fmt.Sprintf("%s, %s: %s", name, formatThreadCount(step.Threads), formatMeasurement(value)),
		}
		line.Points = append(line.Points, point)
		path += fmt.Sprintf("%.1f,%.1f ", point.X, point.Y)
	}
	finishPath()

	c.Lines = append(c.Lines, line)
}

// setLimitLine adds a labelled horizontal line at the policy limit, unless the limit is 0.
func (c *svgChart) setLimitLine(limit, axisMax float64, label string) {
	if limit > 0 {
		c.Limit = &axisLabel{At: c.yForValue(limit, axisMax), Label: label}
	}
}
