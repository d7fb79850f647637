package s3bench

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/fixtures/bubble"
	"carbonio-check/s3bench/store"
)

// measureWrites runs a step in which six threads write objects of 4 MB. Each request lasts as long as transfer.
// It returns the result, and the highest rate that the progress display got.
func measureWrites(t *testing.T, isQuick bool, transfer func(*workerState)) (result StepResult, topProgress float64) {
	run := &benchmarkRun{
		ctx:             t.Context(),
		requestDeadline: time.Now().Add(time.Hour),
		content:         store.NewRandomContent(1),
		writeBudget:     &byteBudget{},
		onProgress:      func(update ProgressUpdate) { topProgress = max(topProgress, update.Rate) },
	}

	operation := StepResult{Op: OpPut, Threads: 6, Unit: unitMegabytesPerSecond}
	plan := planSingleOperation(operation, nil, func(_ context.Context, worker *workerState) requestMeasurement {
		start := time.Now()
		transfer(worker)
		return requestMeasurement{bytes: 4e6, ttlb: time.Since(start)}
	})
	plan.maxDuration = DefaultStepDuration
	plan.maxRequests = DefaultMaxObjects
	if isQuick {
		plan.isDecided = func(StepResult) bool { return false }
	}

	result = run.executeStep(plan)[0]
	return result, topProgress
}

func TestNoRateExceedsTheLink(t *testing.T) {
	for _, linkRate := range []float64{0.5, 2.5, 12.5, 125, 1250} {
		for _, isQuick := range []bool{true, false} {
			bubble.Run(t, func(t *testing.T) {
				// The threads take turns on the link, and get unequal shares of it, as TCP connections do.
				link := make(chan struct{}, 1)
				step, topProgress := measureWrites(t, isQuick, func(worker *workerState) {
					turns := 1 + worker.random.IntN(3)
					for range turns {
						link <- struct{}{}
						time.Sleep(time.Duration(4 / linkRate / float64(turns) * float64(time.Second)))
						<-link
					}
				})

				byBytes := float64(step.Bytes) / 1e6 / time.Duration(step.Took).Seconds()
				assert.LessOrEqual(t, max(step.Rate, step.Median, step.Low, step.High, byBytes, topProgress), linkRate*1.001)
				assert.Greater(t, step.Rate, linkRate*0.7)
			})
		}
	}
}

func TestWarmUpAndStragglerDoNotLowerTheRate(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		started := time.Now()
		step, _ := measureWrites(t, true, func(*workerState) {
			switch elapsed := time.Since(started); {
			case elapsed == 0:
				time.Sleep(400 * time.Millisecond)
			case elapsed >= quickWarmUp+quickWriteDuration-10*time.Millisecond:
				time.Sleep(time.Minute)
			default:
				time.Sleep(10 * time.Millisecond)
			}
		})
		assert.InEpsilon(t, 2400, step.Rate, 0.02)
	})
}

func TestThroughputOfFewRequests(t *testing.T) {
	tests := map[string]struct {
		rate          float64
		took, request time.Duration
		want          string
	}{
		"far below the minimum":    {2.4, 10 * time.Second, time.Second, VerdictBelowPolicy},
		"shorter than one request": {2.4, time.Second, 5 * time.Second, VerdictBelowPolicy},
		"only a moment":            {2.4, time.Second, time.Second, VerdictUndetermined},
		"half the minimum":         {50, 10 * time.Second, time.Second, VerdictUndetermined},
		"above the minimum":        {500, 10 * time.Second, time.Second, VerdictUndetermined},
	}

	for name, test := range tests {
		var steps []StepResult
		for _, threads := range []int{2, 4, 6} {
			step := varyingRead(threads, test.rate, 6)
			step.Requests = 7
			step.Took = Seconds(test.took)
			step.TTLB = latencyAround(toMilliseconds(test.request))
			steps = append(steps, step)
		}
		assert.Equal(t, test.want, ladderResult(steps...).Verdicts[0].Verdict, name)
	}
}

func TestDropToTheCeilingIsARealChange(t *testing.T) {
	slow := varyingRead(2, 3.5, 6)
	ceiling := rateCeiling{rate: 2.4}
	ceiling.applyTo(&slow)

	assert.True(t, compareSteps(varyingRead(2, 118, 6), slow)[0].Real)
}
