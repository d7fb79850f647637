package summary

import (
	"cmp"
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// With returns the finding with a value that [Read] finds by its type.
func With[T any](finding checks.Finding, value T) checks.Finding {
	finding.Marks.SetReading(value)
	return finding
}

// Readings are the values of one kind that the nodes have seen.
type Readings[T any] struct {
	subject Subject
	all     []reading[T]
	// nodeCount counts the nodes on which the check applies, including those that have seen no value.
	nodeCount int
}

type reading[T any] struct {
	node   string
	status checks.Status
	value  T
}

// Read returns the values of type T that the findings of a check carry.
func Read[T any](s Subject, check *checks.Check) Readings[T] {
	return collect(s, check, func(finding *checks.Finding) (T, bool) {
		value, ok := finding.Marks.Reading().(T)
		return value, ok
	})
}

// Measured returns the values of one of a check's metrics.
func (s Subject) Measured(check *checks.Check, metric *checks.Metric) Readings[float64] {
	return collect(s, check, func(finding *checks.Finding) (float64, bool) { return MeasurementOf(finding, metric) })
}

// MeasurementOf returns a finding's value of a metric, and whether it has one.
func MeasurementOf(finding *checks.Finding, metric *checks.Metric) (float64, bool) {
	for _, measurement := range finding.Measurements {
		if measurement.Metric == metric {
			return measurement.Value, true
		}
	}
	return 0, false
}

func collect[T any](s Subject, check *checks.Check, valueOf func(*checks.Finding) (T, bool)) Readings[T] {
	readings := Readings[T]{subject: s}
	applies := map[string]bool{}
	for _, finding := range s.findings[check] {
		if finding.Vantage == "" {
			continue
		}

		value, hasValue := valueOf(finding)
		if hasValue {
			readings.all = append(readings.all, reading[T]{finding.Vantage, StatusOf(finding), value})
		}
		// A skip without a target stands for a node that lacks the check's role.
		if hasValue || finding.Target != "" || StatusOf(finding) != checks.Skip {
			applies[finding.Vantage] = true
		}
	}

	readings.nodeCount = len(applies)
	return readings
}

// Values returns the values of all nodes.
func (r Readings[T]) Values() []T {
	return xslices.Map(r.all, func(one reading[T]) T { return one.value })
}

// Only returns the readings that keep accepts.
func (r Readings[T]) Only(keep func(T) bool) Readings[T] {
	r.all = xslices.Filter(r.all, func(one reading[T]) bool { return keep(one.value) })
	return r
}

// Common words the value that all nodes have. If they differ, it words each value with its nodes, the rarest first.
// It returns "" if there is no value.
func (r Readings[T]) Common(describe func(T) string) string {
	const maxValues = 3

	nodesByText := r.groupNodes(describe)
	texts := slices.SortedFunc(maps.Keys(nodesByText), func(a, b string) int {
		return cmp.Or(len(nodesByText[a])-len(nodesByText[b]), cmp.Compare(a, b))
	})

	phrases := xslices.Map(texts, func(text string) string { return text + r.where(nodesByText[text]) })
	return Join(english.Truncate(phrases, maxValues)...)
}

// Worst words the worst value, with its nodes unless all have it. A value with a problem is worse than one without,
// because limits depend on the role. Otherwise the highest badness decides. It returns "" if there is no value.
func (r Readings[T]) Worst(badness func(T) float64, describe func(T) string) string {
	if len(r.all) == 0 {
		return ""
	}

	severity := map[checks.Status]int{checks.Warn: 1, checks.Fail: 2}
	worst := slices.MaxFunc(r.all, func(a, b reading[T]) int {
		return cmp.Or(severity[a.status]-severity[b.status], cmp.Compare(badness(a.value), badness(b.value)))
	})

	text := describe(worst.value)
	return text + r.where(r.groupNodes(describe)[text])
}

// Lowest is a badness for [Readings.Worst].
func Lowest[N ~int | ~int64 | ~float64](value N) float64 { return -float64(value) }

// Highest is a badness for [Readings.Worst].
func Highest[N ~int | ~int64 | ~float64](value N) float64 { return float64(value) }

// groupNodes returns the nodes by the wording of their values, so that values which read the same count as the same.
func (r Readings[T]) groupNodes(describe func(T) string) map[string][]string {
	nodesByText := map[string][]string{}
	for _, one := range r.all {
		text := describe(one.value)
		nodesByText[text] = append(nodesByText[text], one.node)
	}
	return nodesByText
}

func (r Readings[T]) where(nodes []string) string {
	if len(xslices.SortedUnique(nodes)) == r.nodeCount {
		return ""
	}
	return r.subject.On(nodes...)
}
