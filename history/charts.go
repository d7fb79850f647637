package history

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
)

// The size of a curve's drawing, in pixels. The margin leaves room for the thickness of the line.
const (
	curveWidth  = 240
	curveHeight = 40
	curveMargin = 3
)

// Charts returns a chart for each metric, for the HTML report. Each shows the trends that changed most.
func Charts(runs []Run) []report.Chart {
	var charts []report.Chart
	for _, trends := range splitByMetric(Trends(runs)) {
		if len(trends[0].Points) < 2 {
			continue // A single point makes no curve.
		}

		shown := trends[:min(len(trends), maxTrendsPerMetric)]
		charts = append(charts, report.Chart{
			Metric: trends[0].Metric,
			Curves: xslices.Map(shown, Trend.toCurve),
			More:   len(trends) - len(shown),
		})
	}
	return charts
}

func (t Trend) toCurve() report.Curve {
	return report.Curve{
		Width:   curveWidth,
		Height:  curveHeight,
		Points:  t.polylinePoints(),
		Runs:    len(t.Points),
		Of:      t.describeTarget(),
		Amounts: t.describeLatestAndRange(t.Values()),
	}
}

// polylinePoints returns the trend as the points attribute of an SVG polyline, with time on the x axis.
func (t Trend) polylinePoints() string {
	values := t.Values()
	lowest, highest := slices.Min(values), slices.Max(values)
	if report.FormatAmount(t.Metric, lowest) == report.FormatAmount(t.Metric, highest) {
		highest = lowest // A difference that is too small to print is drawn as a flat line.
	}
	start, end := float64(t.Points[0].At.Unix()), float64(t.newestPoint().At.Unix())

	coordinates := xslices.Map(t.Points, func(point Point) string {
		x := scaleToPixels(float64(point.At.Unix()), start, end, curveWidth)
		y := curveHeight - scaleToPixels(point.Value, lowest, highest, curveHeight)
		return fmt.Sprintf("%.1f,%.1f", x, y)
	})
	return strings.Join(coordinates, " ")
}

// scaleToPixels returns the position of a value on an axis that runs from lowest to highest, inside the margins.
// If that range is empty, it returns the middle of the axis.
func scaleToPixels(value, lowest, highest, axisLength float64) float64 {
	if highest <= lowest {
		return axisLength / 2
	}
	return curveMargin + (value-lowest)/(highest-lowest)*(axisLength-2*curveMargin)
}
