// This file shortens a quick run, which measures only for as long as the verdict needs. See Config.DecideBy.

package s3bench

import (
	"slices"
	"time"
)

const (
	// quickWarmUp is the warm-up of each step. It does not wait for slow requests to finish.
	quickWarmUp = 500 * time.Millisecond

	// quickWriteDuration is the measuring time of a write step. Writes do not affect the verdict.
	quickWriteDuration = time.Second

	// maxQuickRateSpread is the largest uncertainty of the rate at which a read step may end early.
	// Later steps are compared with this rate, and a wider range would leave the stability undetermined.
	maxQuickRateSpread = 0.2

	// maxFailingRunTime is the time after which a run that has already missed a limit is stopped.
	maxFailingRunTime = 50 * time.Second
)

// isQuick reports whether steps end as soon as the verdict allows. A run that is synchronized with other nodes is never
// quick, because they rely on its load.
func (c Config) isQuick() bool {
	return c.DecideBy != nil && c.Workload == WorkloadLadder && c.Begin.IsZero()
}

// sizesInOrderOfRun returns the object sizes. A quick run may be stopped early, so it starts with the largest, on which
// the throughput is judged.
func (c Config) sizesInOrderOfRun() []int64 {
	if !c.isQuick() {
		return c.Sizes
	}

	largest := slices.Index(c.Sizes, c.largestObjectSize())
	return slices.Concat(c.Sizes[largest:largest+1], c.Sizes[:largest], c.Sizes[largest+1:])
}

// isStepDecided reports whether measuring the running read step for longer could not change the verdict.
func (r *benchmarkRun) isStepDecided(soFar StepResult) bool {
	if r.hasFailedLongEnough() {
		return true
	}

	limits := *r.config.DecideBy
	read := estimateUnsettledRead(soFar)
	if read.relativeSpread() > maxQuickRateSpread || !read.ttfbRange.isClearOf(toMilliseconds(limits.TTFB)) {
		return false
	}
	if read.Size == r.config.largestObjectSize() && !read.rateRange.isClearOf(limits.Throughput) {
		return false
	}

	for _, earlier := range r.result.estimateReads(read.Size) {
		if earlier.Threads >= read.Threads {
			break
		}
		for _, degradation := range compareReads(earlier, read, limits) {
			if !degradation.factorRange.isClearOf(limits.Stability) {
				return false
			}
		}
	}
	return true
}

// hasFailedLongEnough reports whether the run has taken maxFailingRunTime, and a finished step has missed a limit.
// The remaining steps cannot make the verdict good, and on a slow storage or a busy machine they would take minutes.
// The writes and reads of the first size always run in full.
func (r *benchmarkRun) hasFailedLongEnough() bool {
	if len(r.result.Steps) < r.config.stepsPerSize() || time.Since(r.result.Started) < maxFailingRunTime {
		return false
	}
	return r.hasMissedLimit()
}

// hasMissedLimit reports whether a finished step of a quick run has missed a limit.
func (r *benchmarkRun) hasMissedLimit() bool {
	return slices.ContainsFunc(judgeMeasurements(r.result, *r.config.DecideBy), decision.isBelowPolicy)
}
