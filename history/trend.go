package history

import (
	"cmp"
	"slices"
	"time"

	"carbonio-check/report/terminal"
)

// A Trend holds the values of one metric for one target and probing node, from the oldest run to the newest.
type Trend struct {
	Metric, Target, Vantage string
	Points                  []Point
}

// A Point is the value that one run measured.
type Point struct {
	At    time.Time
	Value float64
}

// Trends returns a trend for each value that the newest run of all checks, or a later run, measured.
// They are sorted by metric, and within a metric those that changed most come first.
func Trends(runs []Run) []Trend {
	if len(runs) == 0 {
		return nil
	}
	newest := runs[len(runs)-1]
	firstCurrent := findLastCompleteRun(runs)

	// The newer runs come first, because they decide which trends there are.
	trendsByKey := map[string]*Trend{}
	for i, run := range slices.Backward(runs) {
		renames := run.detectNodeRenames(newest.Nodes, newest.Machine)
		for _, measurement := range run.Measured {
			if len(renames) > 0 {
				measurement.Target = renames.Target(measurement.Target)
				measurement.Vantage = renames.Node(measurement.Vantage)
			}

			trend := trendsByKey[measurement.seriesKey()]
			if trend == nil && i >= firstCurrent {
				trend = &Trend{
					Metric:  terminal.SanitizeLine(measurement.Metric),
					Target:  terminal.SanitizeLine(measurement.Target),
					Vantage: terminal.SanitizeLine(measurement.Vantage),
				}
				trendsByKey[measurement.seriesKey()] = trend
			}
			if trend != nil {
				trend.Points = append(trend.Points, Point{run.Started, measurement.Value})
			}
		}
	}

	trends := make([]Trend, 0, len(trendsByKey))
	for _, trend := range trendsByKey {
		slices.Reverse(trend.Points)
		trends = append(trends, *trend)
	}
	slices.SortStableFunc(trends, compareTrends)
	return trends
}

// findLastCompleteRun returns the index of the newest run that has measurements, and is known to be complete or has
// nearly as many results as any other. It returns 0 if no run has measurements.
func findLastCompleteRun(runs []Run) int {
	mostResults := 0
	for _, run := range runs {
		if len(run.Measured) > 0 {
			mostResults = max(mostResults, run.countResults())
		}
	}

	for i, run := range slices.Backward(runs) {
		if len(run.Measured) > 0 && (run.IsFull() || run.checksAsMuchAs(mostResults)) {
			return i
		}
	}
	return 0
}

func compareTrends(a, b Trend) int {
	return cmp.Or(
		cmp.Compare(a.Metric, b.Metric),
		cmp.Compare(b.relativeRange(), a.relativeRange()),
		cmp.Compare(a.Target, b.Target),
		cmp.Compare(a.Vantage, b.Vantage),
	)
}

// Values returns the value of each point, the oldest first.
func (t Trend) Values() []float64 {
	values := make([]float64, len(t.Points))
	for i, point := range t.Points {
		values[i] = point.Value
	}
	return values
}

// Last returns the newest value.
func (t Trend) Last() float64 { return t.newestPoint().Value }

func (t Trend) newestPoint() Point { return t.Points[len(t.Points)-1] }

// relativeRange returns the difference between the highest and lowest value, divided by the largest magnitude.
func (t Trend) relativeRange() float64 {
	values := t.Values()
	lowest, highest := slices.Min(values), slices.Max(values)
	if highest == lowest {
		return 0
	}
	return (highest - lowest) / max(highest, -lowest)
}

const (
	// minPredictionPeriod is how much time a trend must cover before it is extrapolated.
	minPredictionPeriod = 7 * 24 * time.Hour
	// maxPredictionHours is ten years. A prediction that lies further ahead is of no use.
	maxPredictionHours = 10 * 365 * 24
)

// PredictZero returns when the value will reach zero, according to a least-squares line through the points.
// It returns false if the value is not falling, if the points cover less than a week, or if that time is in
// the past or more than ten years away.
func (t Trend) PredictZero() (time.Time, bool) {
	if len(t.Points) < 3 {
		return time.Time{}, false
	}
	period := t.newestPoint().At.Sub(t.Points[0].At)
	if period < minPredictionPeriod {
		return time.Time{}, false
	}

	slope, intercept := t.fitLine()
	// This also rejects a slope of NaN, which occurs if all points have the same time.
	if isFalling := slope < 0; !isFalling {
		return time.Time{}, false
	}

	hoursLeft := -intercept/slope - period.Hours()
	if hoursLeft < 0 || hoursLeft > maxPredictionHours {
		return time.Time{}, false
	}
	return t.newestPoint().At.Add(time.Duration(hoursLeft * float64(time.Hour))), true
}

// fitLine returns the least-squares line through the points, with time measured in hours since the first point.
func (t Trend) fitLine() (slope, intercept float64) {
	var sumX, sumY, sumXX, sumXY float64
	for _, point := range t.Points {
		x := point.At.Sub(t.Points[0].At).Hours()
		sumX += x
		sumY += point.Value
		sumXX += x * x
		sumXY += x * point.Value
	}

	n := float64(len(t.Points))
	slope = (n*sumXY - sumX*sumY) / (n*sumXX - sumX*sumX)
	return slope, (sumY - slope*sumX) / n
}
