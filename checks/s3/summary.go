package s3

import (
	"cmp"
	"fmt"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// summarize returns a line such as "bucket carbonio-ha, a small write takes 12ms, reads reach 340 MB/s".
func summarize(subject summary.Subject) string {
	var names []string
	for _, check := range []*checks.Check{bucketCheck, throughputCheck, carbonioConnectionCheck} {
		names = append(names, summary.Read[string](subject, check).Values()...)
	}
	if names = xslices.SortedUnique(names); len(names) == 0 {
		return ""
	}

	// A speed names its buckets, unless it was measured in all.
	isMeasuredInAll := true
	describeWorst := func(check *checks.Check, metric *checks.Metric, badness func(float64) float64, describe func(float64) string) string {
		var where string
		if measured := measuredBuckets(subject, check, metric); len(measured) > 0 && len(measured) < len(names) {
			isMeasuredInAll = false
			where = " in " + english.ByCount(len(measured), "", "the slowest of ") + summary.List(measured)
		}
		return subject.Measured(check, metric).Worst(badness, func(value float64) string { return describe(value) + where })
	}

	speed := summary.Join(
		describeWorst(writeTimeCheck, writeTimeMetric, summary.Highest, func(seconds float64) string {
			return fmt.Sprintf("a small write takes %s", max(time.Duration(seconds*float64(time.Second)).Round(time.Millisecond), time.Millisecond))
		}),
		describeWorst(throughputCheck, readRateMetric, summary.Lowest, func(bytesPerSecond float64) string {
			return fmt.Sprintf("reads reach %s/s", amount.Size(bytesPerSecond))
		}),
	)
	if len(names) > 1 && speed != "" && isMeasuredInAll {
		speed = "at worst " + speed
	}

	buckets := english.ByCount(len(names), "bucket ", "buckets ") + summary.List(names)
	return summary.Join(buckets, cmp.Or(speed, "speed not measured"))
}

// measuredBuckets returns the names of the buckets for which the check has a value of the metric.
func measuredBuckets(subject summary.Subject, check *checks.Check, metric *checks.Metric) []string {
	var names []string
	for _, finding := range subject.Findings(check) {
		name, isNamed := finding.Marks.Reading().(string)
		if _, isMeasured := summary.MeasurementOf(finding, metric); isNamed && isMeasured {
			names = append(names, name)
		}
	}
	return xslices.SortedUnique(names)
}
