package s3bench

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/xslices"
)

// These are the verdicts, both on a single criterion and on a whole result.
const (
	VerdictOK           = "ok"
	VerdictBelowPolicy  = "below policy"
	VerdictUndetermined = "undetermined" // Too little was measured to reach a verdict.
	VerdictNotJudged    = "not judged"   // The Carbonio manual sets no limits for the workload.
)

// These are the criteria by which a result is judged, as stored in Verdict.Name.
const (
	CriterionThroughput = "throughput"
	CriterionTTFB       = "ttfb"
	CriterionStability  = "stability"
)

// Limits holds the thresholds that a storage must meet when objects are read.
type Limits struct {
	Throughput float64       // Throughput is the minimum read rate in MB/s.
	TTFB       time.Duration // TTFB is the limit that the average time to first byte must stay below.
	Stability  float64       // Stability is the largest factor by which results may worsen as threads are added.
}

// A Verdict is the comparison of a result with one of the [Limits].
type Verdict struct {
	Name    string `json:"name"`
	Verdict string `json:"verdict"`
	Seen    string `json:"seen,omitempty"` // Seen is the measured value as text.
	Want    string `json:"want"`
	Message string `json:"message"` // Message is one sentence in lower case, without a full stop.

	// Value is the measured throughput in MB/s or the measured time to first byte in milliseconds.
	Value float64 `json:"-"`
}

// maxAlwaysStableTTFBMillis is the time to first byte up to which any growth with more threads is acceptable.
// The good example in the Carbonio manual's S3 benchmark itself grows from 6 to 10 ms between 2 and 6 threads.
const maxAlwaysStableTTFBMillis = 10

// Judge returns a verdict on throughput, time to first byte and stability.
// Like the Carbonio manual, it considers only reads. It ignores steps whose rate has not settled.
// It returns verdicts only for the workload "ladder", because the manual sets no limits for the others.
func Judge(result Result, limits Limits) []Verdict {
	if result.Config.Workload != WorkloadLadder {
		return []Verdict{}
	}

	settledReads := xslices.Filter(result.Steps, func(step StepResult) bool {
		return step.Op == OpGet && step.isSettled()
	})
	return []Verdict{
		judgeThroughput(result, settledReads, limits.Throughput),
		judgeTTFB(result, settledReads, limits.TTFB),
		judgeStability(result, settledReads, limits.Stability),
	}
}

// ApplyLimits judges the result against the limits, and stores the individual verdicts and the overall verdict in it.
func (r *Result) ApplyLimits(limits Limits) {
	r.Verdicts = Judge(*r, limits)
	if r.Config.Workload == WorkloadLadder {
		r.LimitRate = limits.Throughput
		r.LimitTTFB = toMilliseconds(limits.TTFB)
	}

	switch {
	case !r.HasMeasurements():
		r.Verdict = VerdictUndetermined
	case len(r.Verdicts) == 0:
		r.Verdict = VerdictNotJudged
	default:
		r.Verdict = VerdictOK
		for _, criterion := range r.Verdicts {
			r.Verdict = worseVerdict(r.Verdict, criterion.Verdict)
		}
	}
}

// HasMeasurements reports whether at least one step has a measured rate.
func (r Result) HasMeasurements() bool {
	return slices.ContainsFunc(r.Steps, StepResult.isMeasured)
}

// worseVerdict returns the more serious of two verdicts.
func worseVerdict(a, b string) string {
	for _, verdict := range []string{VerdictBelowPolicy, VerdictUndetermined, VerdictNotJudged} {
		if a == verdict || b == verdict {
			return verdict
		}
	}
	return VerdictOK
}

// okOrBelowPolicy returns VerdictOK if the limit is met, and VerdictBelowPolicy otherwise.
func okOrBelowPolicy(meetsLimit bool) string {
	if meetsLimit {
		return VerdictOK
	}
	return VerdictBelowPolicy
}

// judgeThroughput judges the highest rate at which the largest objects were read. Small objects are ignored, because
// their rate mostly reflects the time per request.
//
// Only benchmark steps whose rate has settled count. One fast step is enough to pass. The verdict is a failure only if
// every read step for that size has settled and was too slow.
func judgeThroughput(result Result, settledReads []StepResult, minRate float64) Verdict {
	verdict := Verdict{Name: CriterionThroughput, Want: fmt.Sprintf("at least %g MB/s", minRate)}

	size := result.Config.largestObjectSize()
	best := findFastestStep(settledReads, OpGet, size)
	gaps := result.describeMeasurementGaps(size)
	if best.Rate == 0 || best.Rate < minRate && gaps != "" {
		verdict.Verdict = VerdictUndetermined
		verdict.Message = gaps
		return verdict
	}

	verdict.Verdict = okOrBelowPolicy(best.Rate >= minRate)
	verdict.Value = best.Rate
	verdict.Seen = fmt.Sprintf("%.1f MB/s with %s", best.Rate, formatThreadCount(best.Threads))
	verdict.Message = fmt.Sprintf("objects of %s are read at %.1f MB/s", FormatSize(size), best.Rate)

	if bestWrite := findFastestStep(result.Steps, OpPut, size); bestWrite.isSettled() {
		verdict.Message += fmt.Sprintf(" and written at %.1f MB/s", bestWrite.Rate)
	}
	return verdict
}

// findFastestStep returns the step with the highest rate for an operation and object size, or a zero step.
func findFastestStep(steps []StepResult, op string, size int64) StepResult {
	var fastest StepResult
	for _, step := range steps {
		if step.Op == op && step.Size == size && step.Rate > fastest.Rate {
			fastest = step
		}
	}
	return fastest
}

// judgeTTFB judges the worst average time to first byte, among the read steps of all object sizes whose rate has
// settled. One slow step is enough to fail. A pass requires that the rate of every read step has settled.
func judgeTTFB(result Result, settledReads []StepResult, limit time.Duration) Verdict {
	limitMillis := toMilliseconds(limit)
	verdict := Verdict{Name: CriterionTTFB, Want: fmt.Sprintf("less than %g ms on average", limitMillis)}

	var worst StepResult
	for _, step := range settledReads {
		if step.TTFB != nil && (worst.TTFB == nil || step.TTFB.Avg > worst.TTFB.Avg) {
			worst = step
		}
	}

	gaps := result.describeMeasurementGaps(result.Config.Sizes...)
	if worst.TTFB == nil || worst.TTFB.Avg < limitMillis && gaps != "" {
		verdict.Verdict = VerdictUndetermined
		verdict.Message = cmp.Or(gaps, "no first byte was timed")
		return verdict
	}

	average := worst.TTFB.Avg
	verdict.Verdict = okOrBelowPolicy(average < limitMillis)
	verdict.Value = average
	verdict.Seen = fmt.Sprintf("%.1f ms for %s with %s",
		average, FormatSize(worst.Size), formatThreadCount(worst.Threads))
	verdict.Message = fmt.Sprintf("at worst, the first byte arrives after %.1f ms on average", average)
	return verdict
}

// judgeStability judges how much worse throughput or time to first byte gets when more threads read objects of the
// same size. An improvement, however large, does not count as instability.
func judgeStability(result Result, settledReads []StepResult, maxFactor float64) Verdict {
	verdict := Verdict{
		Name: CriterionStability,
		Want: fmt.Sprintf("no more than %g times worse with more threads", maxFactor),
	}

	worst := findWorstDegradation(settledReads, result.Config.Sizes)
	if worst.factor > 0 {
		verdict.Seen = fmt.Sprintf("%.1f times", worst.factor)
	}

	gaps := result.describeMeasurementGaps(result.Config.Sizes...)
	switch {
	case worst.factor > maxFactor:
		verdict.Verdict = VerdictBelowPolicy
		verdict.Message = "the " + worst.description
	case len(result.Config.Threads) < 2:
		verdict.Verdict = VerdictUndetermined
		verdict.Message = "stability needs at least two thread counts"
	case gaps != "":
		verdict.Verdict = VerdictUndetermined
		verdict.Message = gaps
	default:
		verdict.Verdict = VerdictOK
		verdict.Message = "neither throughput nor time to first byte gets much worse with more threads"
	}
	return verdict
}

// A scalingDegradation is the factor by which a measurement gets worse from one thread count to a higher one.
type scalingDegradation struct {
	factor      float64
	description string
}

// findWorstDegradation compares every pair of reads with the same object size, and returns the largest degradation.
// The reads of each size must be in order of increasing thread count.
func findWorstDegradation(reads []StepResult, sizes []int64) scalingDegradation {
	var worst scalingDegradation
	for _, size := range sizes {
		sameSize := xslices.Filter(reads, func(step StepResult) bool { return step.Size == size })

		for i, more := range sameSize {
			for _, fewer := range sameSize[:i] {
				if degradation := throughputDegradation(fewer, more); degradation.factor > worst.factor {
					worst = degradation
				}
				if degradation := ttfbDegradation(fewer, more); degradation.factor > worst.factor {
					worst = degradation
				}
			}
		}
	}
	return worst
}

// throughputDegradation returns how much the rate falls from the step with fewer threads to the step with more.
func throughputDegradation(fewer, more StepResult) scalingDegradation {
	return scalingDegradation{
		factor: fewer.Rate / more.Rate,
		description: fmt.Sprintf(
			"throughput of %s falls from %.1f MB/s with %s to %.1f MB/s with %s",
			FormatSize(more.Size),
			fewer.Rate, formatThreadCount(fewer.Threads),
			more.Rate, formatThreadCount(more.Threads),
		),
	}
}

// ttfbDegradation compares two benchmark steps, one with fewer threads and one with more. It returns the factor by
// which the time to first byte grows with more threads.
//
// It returns the zero value if either step has no time to first byte. It also does so if the time with more threads is
// at most maxAlwaysStableTTFBMillis, which is always acceptable.
func ttfbDegradation(fewer, more StepResult) scalingDegradation {
	if fewer.TTFB == nil || more.TTFB == nil || more.TTFB.Avg <= maxAlwaysStableTTFBMillis {
		return scalingDegradation{}
	}

	return scalingDegradation{
		factor: more.TTFB.Avg / max(fewer.TTFB.Avg, 0.001),
		description: fmt.Sprintf(
			"time to first byte of %s grows from %.1f ms with %s to %.1f ms with %s",
			FormatSize(more.Size),
			fewer.TTFB.Avg, formatThreadCount(fewer.Threads),
			more.TTFB.Avg, formatThreadCount(more.Threads),
		),
	}
}

// describeMeasurementGaps returns a message that lists the reads of the given sizes that cannot be judged, and the
// flags that would help. It returns "" if every planned read was measured until its rate had settled.
func (r Result) describeMeasurementGaps(sizes ...int64) string {
	isUnmeasured := func(step StepResult) bool { return !step.isMeasured() }
	isUnsettled := func(step StepResult) bool { return step.isMeasured() && !step.isSettled() }

	var gaps []string
	if reads := r.describeMatchingReads(sizes, isUnmeasured); reads != "" {
		gaps = append(gaps, "not measured: "+reads)
	}
	if reads := r.describeMatchingReads(sizes, isUnsettled); reads != "" {
		gaps = append(gaps, "not settled: "+reads)
	}

	if flags := r.suggestLargerLimitFlags(); len(gaps) > 0 && flags != "" {
		gaps = append(gaps, "measure again with "+flags)
	}
	return strings.Join(gaps, "; ")
}

// describeMatchingReads returns a list, such as "64 KiB with 2, 4 threads", of the planned reads for which matches
// returns true. A read step that never ran is treated as unmeasured.
func (r Result) describeMatchingReads(sizes []int64, matches func(StepResult) bool) string {
	var descriptions []string
	for _, size := range sizes {
		threadCounts := xslices.Filter(r.Config.Threads, func(threads int) bool {
			return matches(r.findStep(OpGet, size, threads))
		})

		if len(threadCounts) > 0 {
			descriptions = append(descriptions, FormatSize(size)+" with "+formatThreadCounts(threadCounts))
		}
	}
	return strings.Join(descriptions, "; ")
}

// suggestLargerLimitFlags returns command-line flags for a longer run, such as "--duration 30s". There is one flag for
// each limit that ended a benchmark step before the step's rate had settled.
func (r Result) suggestLargerLimitFlags() string {
	endedEarly := map[string]bool{}
	for _, step := range r.Steps {
		if !step.isSettled() {
			endedEarly[step.Ended] = true
		}
	}

	var flags []string
	if endedEarly[EndedDurationLimit] {
		flags = append(flags, "--duration "+max(3*r.Config.Duration, DefaultStepDuration).String())
	}
	if endedEarly[EndedObjectLimit] {
		flags = append(flags, fmt.Sprintf("--objects %d", 4*r.Config.Objects))
	}
	if endedEarly[EndedByteLimit] {
		flags = append(flags, "--bytes "+strings.ReplaceAll(FormatSize(4*r.Config.Bytes), " ", ""))
	}
	return strings.Join(flags, " ")
}

func toMilliseconds(duration time.Duration) float64 {
	return float64(duration) / float64(time.Millisecond)
}
