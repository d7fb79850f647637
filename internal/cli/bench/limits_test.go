package bench

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/s3"
	"carbonio-check/report/terminal"
	"carbonio-check/s3bench"
)

// The package s3bench knows no settings, so its copy of their defaults must agree with them.
func TestDefaultLimitsAreCarbonios(t *testing.T) {
	slow := &s3bench.LatencySummary{Avg: 900}
	result := s3bench.Result{
		Config: s3bench.Config{Sizes: []int64{1}}.WithDefaults(),
		Steps:  []s3bench.StepResult{{Op: s3bench.OpGet, Size: 1, Threads: 2, Rate: 1, TTFB: slow, TTLB: slow, Ended: s3bench.EndedSettled}},
	}
	result.ApplyLimits(s3.BenchmarkLimits(checks.Scope{}))

	var screen strings.Builder
	require.NoError(t, s3bench.WriteTTY(&screen, result, terminal.Terminal{}))
	require.Contains(t, screen.String(), "TOO SLOW for Carbonio's primary storage")
}
