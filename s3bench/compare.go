package s3bench

import (
	"math"
	"slices"
)

// A MetricChange is the difference in one metric of one step between two results.
type MetricChange struct {
	Step string // Step names the step, such as "GET 1 MiB, 4 threads".
	What string // What names the metric, such as "MB/s" or "TTFB ms".
	// Old and New are the metric's values in the two results. Both are 0 if only one result has the metric.
	Old, New float64
	Percent  float64

	// Real is true if the change is more than noise: the two confidence intervals do not overlap, and the values differ
	// by more than the normal variation between runs.
	Real bool

	Better bool

	// Only is "old" or "new" if just that result has the step or the metric. Otherwise it is empty.
	Only string
}

// CompareResults returns the changes from an older to a newer result, step by step.
func CompareResults(older, newer Result) []MetricChange {
	var changes []MetricChange
	for _, oldStep := range older.Steps {
		if i := slices.IndexFunc(newer.Steps, oldStep.isComparableTo); i >= 0 {
			changes = append(changes, compareSteps(oldStep, newer.Steps[i])...)
		} else {
			changes = append(changes, MetricChange{Step: oldStep.nameWithThreads(), Only: "old"})
		}
	}

	for _, newStep := range newer.Steps {
		if !slices.ContainsFunc(older.Steps, newStep.isComparableTo) {
			changes = append(changes, MetricChange{Step: newStep.nameWithThreads(), Only: "new"})
		}
	}
	return changes
}

// nameWithThreads returns the step's operation, object size and thread count, such as "GET 1 MiB, 4 threads".
func (s StepResult) nameWithThreads() string { return s.name() + ", " + formatThreadCount(s.Threads) }

// isComparableTo reports whether two steps have the same operation, object size, thread count and unit.
func (s StepResult) isComparableTo(other StepResult) bool {
	return s.Op == other.Op && s.Size == other.Size && s.Threads == other.Threads && s.Unit == other.Unit
}

// compareSteps returns the changes in the rate and in the average latencies between two comparable steps.
func compareSteps(older, newer StepResult) []MetricChange {
	label := older.nameWithThreads()

	var changes []MetricChange
	switch {
	case older.isMeasured() && newer.isMeasured():
		changes = append(changes, compareEstimates(label, older.Unit, older.rateEstimate(), newer.rateEstimate(), false))
	case older.isMeasured():
		changes = append(changes, MetricChange{Step: label, What: older.Unit, Only: "old"})
	case newer.isMeasured():
		changes = append(changes, MetricChange{Step: label, What: older.Unit, Only: "new"})
	}

	compareLatencies := func(metric string, before, after *LatencySummary) {
		if before != nil && after != nil {
			changes = append(changes, compareEstimates(label, metric, before.meanEstimate(), after.meanEstimate(), true))
		}
	}
	compareLatencies("TTFB ms", older.TTFB, newer.TTFB)
	compareLatencies("TTLB ms", older.TTLB, newer.TTLB)
	return changes
}

// An intervalEstimate is a measured value with its 95 % confidence interval.
type intervalEstimate struct{ value, low, high float64 }

// rateEstimate returns the step's rate with the confidence interval of its median.
func (s StepResult) rateEstimate() intervalEstimate {
	return intervalEstimate{value: s.Rate, low: s.Low, high: s.High}
}

// meanEstimate returns the average latency with its confidence interval.
func (l *LatencySummary) meanEstimate() intervalEstimate {
	return intervalEstimate{value: l.Avg, low: l.Avg - l.Error, high: l.Avg + l.Error}
}

// compareEstimates returns the change in one metric, and decides whether it is more than noise.
func compareEstimates(step, metric string, older, newer intervalEstimate, lowerIsBetter bool) MetricChange {
	change := MetricChange{
		Step:   step,
		What:   metric,
		Old:    older.value,
		New:    newer.value,
		Better: (newer.value < older.value) == lowerIsBetter,
	}
	if older.value != 0 {
		change.Percent = (newer.value - older.value) / older.value * 100
	}

	// A confidence interval of zero width comes from a single sample of the rate, so it does not show how much the
	// value varies.
	haveIntervals := older.high > older.low && newer.high > newer.low
	areDisjoint := newer.low > older.high || newer.high < older.low
	change.Real = haveIntervals && areDisjoint && math.Abs(change.Percent) > 100*maxSettledRateSpread
	return change
}
