// This file decides whether a measurement is far enough from a limit to be judged.

package s3bench

import (
	"math"
	"time"
)

const (
	// A step whose rate has not settled can be judged after minSettledWindows and minRequestsToJudge. On a very fast
	// storage the limit on requests may end it earlier, and then manyRequests are enough.
	minRequestsToJudge = 10
	manyRequests       = 1000

	// maxSparseRateError is the factor by which a rate from fewer requests may be too low. A slow link never completes
	// enough requests, and must still fail a minimum that is far out of its reach.
	maxSparseRateError = 4

	// minTTFBMargin is the least uncertainty of an average time to first byte, as a fraction of the average.
	// The confidence interval alone is too narrow, because consecutive requests are not independent.
	minTTFBMargin = 0.2
)

// A valueRange holds the lowest and the highest value that a longer measurement could plausibly yield.
type valueRange struct{ low, high float64 }

// unknownRange is the range of a value that was not measured, or not for long enough.
var unknownRange = valueRange{low: 0, high: math.Inf(1)}

// dividedBy returns the range of the quotient of two values.
func (r valueRange) dividedBy(divisor valueRange) valueRange {
	const minDivisor = 0.001
	return valueRange{low: r.low / max(divisor.high, minDivisor), high: r.high / max(divisor.low, minDivisor)}
}

// isClearOf reports whether the whole range is on one side of the limit.
func (r valueRange) isClearOf(limit float64) bool { return r.high < limit || r.low > limit }

// A readEstimate is a read step with the ranges of its rate and of its average time to first byte.
type readEstimate struct {
	StepResult
	rateRange, ttfbRange valueRange
}

// estimateRead returns the ranges of a finished read step. The values of a settled step are taken as exact.
func estimateRead(step StepResult) readEstimate {
	if !step.isSettled() {
		return estimateUnsettledRead(step)
	}

	read := readEstimate{StepResult: step, rateRange: valueRange{step.Rate, step.Rate}, ttfbRange: unknownRange}
	if step.TTFB != nil {
		read.ttfbRange = valueRange{step.TTFB.Avg, step.TTFB.Avg}
	}
	return read
}

// estimateUnsettledRead returns ranges that are wider than the step's confidence intervals.
// Each value has its own range, because the time to first byte can be certain while the rate still varies.
func estimateUnsettledRead(step StepResult) readEstimate {
	read := readEstimate{StepResult: step, rateRange: unknownRange, ttfbRange: unknownRange}
	if !step.hasEnoughSamples() {
		if step.hasKeptLinkBusy() {
			read.rateRange.high = maxSparseRateError * max(step.High, step.Rate)
		}
		return read
	}

	read.rateRange = valueRange{
		low:  min(step.Low, step.Rate) * (1 - maxSettledRateSpread),
		high: max(step.High, step.Rate) * (1 + maxSettledRateSpread),
	}

	if step.TTFB != nil {
		margin := max(2*step.TTFB.Error, minTTFBMargin*step.TTFB.Avg)
		read.ttfbRange = valueRange{low: max(0, step.TTFB.Avg-margin), high: step.TTFB.Avg + margin}
	}
	return read
}

// hasEnoughSamples reports whether the step ran for long enough that its confidence intervals can be trusted.
func (s StepResult) hasEnoughSamples() bool {
	ranLongEnough := time.Duration(s.Took) >= minSettledWindows*RateWindow && s.Requests >= minRequestsToJudge
	return s.isMeasured() && (ranLongEnough || s.Requests >= manyRequests && s.hasRateInterval())
}

// hasKeptLinkBusy reports whether the step, or its average request, took so long that a low rate is no brief stall.
func (s StepResult) hasKeptLinkBusy() bool {
	const minDuration = minSettledWindows * RateWindow
	return s.isMeasured() && (time.Duration(s.Took) >= minDuration || s.TTLB.Avg >= toMilliseconds(minDuration))
}

// estimateReads returns an estimate for each planned read of the given sizes, in the order of the steps.
// A read that never ran has unknown ranges.
func (r Result) estimateReads(sizes ...int64) []readEstimate {
	var reads []readEstimate
	for _, size := range sizes {
		for _, threads := range r.Config.Threads {
			step := r.findStep(OpGet, size, threads)
			step.Size = size
			step.Threads = threads
			reads = append(reads, estimateRead(step))
		}
	}
	return reads
}
