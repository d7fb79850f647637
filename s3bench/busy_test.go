package s3bench

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestBusyMachineIsNotBlamedOnTheStorage(t *testing.T) {
	const size = 1 << 20
	busy := func(step StepResult) StepResult {
		step.MachineBusy = true
		return step
	}

	tests := map[string]struct {
		first, second StepResult
		want          string
	}{
		"slow only while busy":   {busy(readStep(size, 2, 30, 80)), busy(readStep(size, 4, 30, 90)), VerdictUndetermined},
		"unstable while busy":    {readStep(size, 2, 400, 5), busy(readStep(size, 4, 110, 20)), VerdictUndetermined},
		"slow while idle too":    {readStep(size, 2, 30, 80), busy(readStep(size, 4, 30, 90)), VerdictBelowPolicy},
		"fast enough while busy": {busy(readStep(size, 2, 200, 5)), busy(readStep(size, 4, 200, 6)), VerdictOK},
	}
	for name, test := range tests {
		result := ladderResult(test.first, test.second)
		result.Config.Sizes = []int64{size}
		result.Config.Threads = []int{2, 4}
		result.ApplyLimits(manualLimits)

		assert.Equal(t, test.want, result.Verdict, name)
		if assert.Len(t, result.Warnings, 1, name) {
			assert.Contains(t, result.Warnings[0], "this machine was short of CPU time", name)
		}
	}
}
