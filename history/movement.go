package history

// This file decides which values have really moved, and puts that into words.

import (
	"math"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/growth"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
)

const (
	// maxValuesPerMetric is how many values of one metric are shown, unless the output is verbose.
	maxValuesPerMetric = 4

	// minRelativeChange is the share of a value by which it must change to have moved.
	minRelativeChange = 0.05
	// minUsualSteps is how many of its usual steps between two runs a value must have gone. Random noise goes that far in
	// about one history of a hundred.
	minUsualSteps = 4
)

// A course says where a value is heading.
type course int

const (
	gettingWorse course = iota
	otherwiseChanged
	steady
)

// A followedValue is a trend of at least two points, with what the suite declares about its metric.
type followedValue struct {
	Trend
	// declared is nil if the suite does not have the metric, such as one that a later release has stored.
	declared *checks.Metric
	// title names the metric in words, and place its target.
	title, place string
	course       course
}

// followValues returns the trends of the runs, in the order of [Trends].
func followValues(runs []Run, suite checks.Suite) []followedValue {
	var values []followedValue
	for _, trend := range Trends(runs) {
		if len(trend.Points) < 2 {
			continue
		}

		value := followedValue{Trend: trend, place: trend.describePlace(runs[len(runs)-1].Nodes)}
		value.declared, value.title = lookUpMetric(suite, trend.Metric)
		value.course = value.findCourse()
		values = append(values, value)
	}
	return values
}

// lookUpMetric returns a metric's declaration and its title: its subject, and the first sentence of its description.
func lookUpMetric(suite checks.Suite, name string) (declared *checks.Metric, title string) {
	for _, check := range suite.Checks() {
		for _, metric := range check.Metrics {
			if metric.Name == name {
				sentence, _, _ := strings.Cut(metric.Doc, ". ")
				return metric, suite.Module(check).Name + ": " + strings.TrimSuffix(sentence, ".")
			}
		}
	}
	return nil, name
}

// subject returns the name of the metric's module, with which the metric's own name starts.
func (v followedValue) subject() string {
	subject, _, _ := strings.Cut(v.Metric, "_")
	return subject
}

func withCourse(values []followedValue, wanted course) []followedValue {
	return xslices.Filter(values, func(value followedValue) bool { return value.course == wanted })
}

// splitByMetric returns the sorted values as one slice for each metric.
func splitByMetric(values []followedValue) [][]followedValue {
	var byMetric [][]followedValue
	for _, value := range values {
		if last := len(byMetric) - 1; last >= 0 && byMetric[last][0].Metric == value.Metric {
			byMetric[last] = append(byMetric[last], value)
		} else {
			byMetric = append(byMetric, []followedValue{value})
		}
	}
	return byMetric
}

func (v followedValue) findCourse() course {
	// After a clean-up, a disk that is about to be full may stand where it began.
	if _, isRunningOut := v.predictFullDisk(); isRunningOut {
		return gettingWorse
	}
	if !v.hasMoved() {
		return steady
	}

	sizes := v.sizes()
	if hasGrown := sizes[len(sizes)-1] > sizes[0]; v.declared != nil && hasGrown != v.declared.IsHigherBetter {
		return gettingWorse
	}
	return otherwiseChanged
}

// hasMoved reports whether the newest value differs from the oldest by more than noise.
func (v followedValue) hasMoved() bool {
	first, last := v.Points[0], v.newestPoint()
	change := math.Abs(last.Value - first.Value)

	return report.FormatAmount(v.Metric, first.Value) != report.FormatAmount(v.Metric, last.Value) &&
		change >= minRelativeChange*max(math.Abs(first.Value), math.Abs(last.Value)) &&
		change >= minUsualSteps*v.usualStep() &&
		(v.declared == nil || change > v.declared.Noise) &&
		!v.isCountingDown()
}

// usualStep returns the median difference between two runs, or 0 if there are too few runs to tell noise from a trend.
func (t Trend) usualStep() float64 {
	steps := make([]float64, len(t.Points)-1)
	if len(steps) <= minUsualSteps {
		return 0
	}

	for i := range steps {
		steps[i] = math.Abs(t.Points[i+1].Value - t.Points[i].Value)
	}
	slices.Sort(steps)
	return steps[(len(steps)-1)/2]
}

// isCountingDown reports whether the value is a time that has only shrunk by the time that has passed, such as the life
// of a certificate. Its check warns when the end is near.
func (t Trend) isCountingDown() bool {
	first, last := t.Points[0], t.newestPoint()
	elapsed := last.At.Sub(first.At).Seconds()
	return strings.HasSuffix(t.Metric, "_seconds") && math.Abs(first.Value-last.Value-elapsed) < elapsed/10
}

// sizes returns the values as distances from zero, for a chart that starts there. A reserve that is overdrawn has none.
func (v followedValue) sizes() []float64 {
	if v.declared != nil && v.declared.IsHigherBetter {
		return xslices.Map(v.Values(), func(value float64) float64 { return max(0, value) })
	}
	return xslices.Map(v.Values(), math.Abs)
}

// describeAmounts returns the oldest and the newest value, or for a steady value the newest and the range.
func (v followedValue) describeAmounts() string {
	format := func(value float64) string { return report.FormatAmount(v.Metric, value) }

	if v.course != steady {
		first, last := v.Points[0], v.newestPoint()
		return format(first.Value) + " → " + format(last.Value) + " in " + describePeriod(last.At.Sub(first.At))
	}
	if lowest, highest := format(slices.Min(v.Values())), format(slices.Max(v.Values())); lowest != highest {
		return format(v.Last()) + " (" + lowest + " to " + highest + ")"
	}
	return format(v.Last())
}

// describePeriod returns the time between two runs. Daily runs start at slightly different times, so days are rounded.
func describePeriod(period time.Duration) string {
	if period = period.Abs(); period > day+day/2 {
		period = period.Round(day)
	}
	return amount.Age(period).String()
}

// describeForecast returns when a file system whose free space has moved will be full, or "".
func (v followedValue) describeForecast() string {
	if v.Metric != growth.Metric || v.course == steady {
		return ""
	}

	full, isKnown := v.predictFullDisk()
	if !isKnown {
		full, isKnown = v.PredictZero()
	}
	if !isKnown {
		return ""
	}
	return "at this rate, full on " + full.UTC().Format(time.DateOnly)
}

// predictFullDisk returns the day that the check storage.space names, if it names one.
func (t Trend) predictFullDisk() (time.Time, bool) {
	if t.Metric != growth.Metric {
		return time.Time{}, false
	}

	samples := xslices.Map(t.Points, func(p Point) growth.Sample { return growth.Sample{At: p.At, FreeBytes: p.Value} })
	forecast, isRunningOut := growth.Predict(samples)
	return forecast.Full, isRunningOut
}

// describePlace returns the trend's target, and among several nodes the one that has measured the value. It returns ""
// for a value of the only node.
func (t Trend) describePlace(nodes []string) string {
	vantage := english.ShortenNodeName(t.Vantage)

	switch {
	case len(nodes) == 1 && t.Target == nodes[0]:
		return ""
	case t.Target == "", t.Target == t.Vantage:
		return vantage
	case t.Vantage == "", len(nodes) <= 1:
		return t.Target
	case slices.Contains(nodes, t.Target):
		return vantage + " to " + english.ShortenNodeName(t.Target)
	}
	return t.Target + " on " + vantage
}
