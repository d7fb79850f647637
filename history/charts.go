package history

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
)

// The size of a curve's drawing, in pixels. The margin leaves room for the thickness of the line.
const (
	curveWidth  = 240
	curveHeight = 40
	curveMargin = 3
)

// WriteHTML writes the HTML report with the results of the runs, and with charts of the values that have moved.
// The last run must be that of the report.
func WriteHTML(w io.Writer, current report.Report, runs []Run, suite checks.Suite) error {
	if len(runs) < 2 {
		return report.WriteHTML(w, current)
	}

	values := followValues(runs, suite)
	charts := slices.Concat(drawCharts(withCourse(values, gettingWorse)), drawCharts(withCourse(values, otherwiseChanged)))
	return report.WriteHTMLWithHistory(w, current, newTimeline(runs, values, false), charts)
}

// drawCharts returns a chart for each metric. Each shows the values that changed most.
func drawCharts(values []followedValue) []report.Chart {
	return xslices.Map(splitByMetric(values), func(ofMetric []followedValue) report.Chart {
		shown := ofMetric[:min(len(ofMetric), maxValuesPerMetric)]
		return report.Chart{
			Metric:         shown[0].Metric,
			Title:          shown[0].title,
			IsGettingWorse: shown[0].course == gettingWorse,
			Curves:         xslices.Map(shown, followedValue.toCurve),
			More:           len(ofMetric) - len(shown),
		}
	})
}

func (v followedValue) toCurve() report.Curve {
	return report.Curve{
		Width:   curveWidth,
		Height:  curveHeight,
		Points:  v.polylinePoints(),
		Runs:    len(v.Points),
		Of:      v.place,
		Amounts: strings.TrimSuffix(v.describeAmounts()+"; "+v.describeForecast(), "; "),
	}
}

// polylinePoints returns the points attribute of an SVG polyline, with time on the x axis. The y axis starts at zero.
func (v followedValue) polylinePoints() string {
	sizes := v.sizes()
	largest := slices.Max(sizes)
	start, end := float64(v.Points[0].At.Unix()), float64(v.newestPoint().At.Unix())

	coordinates := make([]string, len(sizes))
	for i, point := range v.Points {
		x := scaleToPixels(float64(point.At.Unix()), start, end, curveWidth)
		y := curveHeight - scaleToPixels(sizes[i], 0, largest, curveHeight)
		coordinates[i] = fmt.Sprintf("%.1f,%.1f", x, y)
	}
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
