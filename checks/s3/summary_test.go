package s3

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/summary"
)

func TestTheSummaryGivesNoSpeedForABucketThatWasNotMeasured(t *testing.T) {
	bucket := func(name string) checks.Finding {
		return summary.With(checks.Finding{Check: bucketCheck, Vantage: "mbox1"}, name)
	}
	write := func(name string, seconds float64) checks.Finding {
		return summary.With(checks.Finding{Check: writeTimeCheck, Vantage: "mbox1"}, name).WithMeasurement(writeTimeMetric, seconds)
	}

	for want, findings := range map[string][]checks.Finding{
		"bucket a, a small write takes 12ms":                 {bucket("a"), write("a", 0.012)},
		"buckets a and b, a small write takes 12ms in a":     {bucket("a"), bucket("b"), write("a", 0.012)},
		"buckets a and b, at worst a small write takes 30ms": {bucket("a"), bucket("b"), write("a", 0.012), write("b", 0.03)},
	} {
		assert.Equal(t, want, Module.Summarize(checks.Scope{}, findings, nil))
	}
}
