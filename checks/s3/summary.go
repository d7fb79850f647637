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

	speed := summary.Join(
		subject.Measured(writeTimeCheck, writeTimeMetric).Worst(summary.Highest, func(seconds float64) string {
			return fmt.Sprintf("a small write takes %s", max(time.Duration(seconds*float64(time.Second)).Round(time.Millisecond), time.Millisecond))
		}),
		subject.Measured(throughputCheck, readRateMetric).Worst(summary.Lowest, func(bytesPerSecond float64) string {
			return fmt.Sprintf("reads reach %s/s", amount.Size(bytesPerSecond))
		}),
	)
	if len(names) > 1 && speed != "" {
		speed = "at worst " + speed
	}

	buckets := english.ByCount(len(names), "bucket ", "buckets ") + summary.List(names)
	return summary.Join(buckets, cmp.Or(speed, "speed not measured"))
}
