package s3bench

import "fmt"

// maxAlwaysStableTTFBMillis is the time to first byte up to which growth is acceptable even under a stricter limit.
// The good example in the Carbonio manual's S3 benchmark itself grows from 6 to 10 ms between 2 and 6 threads.
const maxAlwaysStableTTFBMillis = 10

// judgeStability judges how much worse throughput or time to first byte gets when more threads read objects of the
// same size. An improvement, however large, does not count as instability.
func judgeStability(result Result, limits Limits) decision {
	verdict := Verdict{
		Name: CriterionStability,
		Want: fmt.Sprintf("no more than %s times worse with more threads", formatLimit(limits.Stability)),
	}

	var worst scalingDegradation
	var undecided []readEstimate
	for _, degradation := range findDegradations(result, limits) {
		bounds := degradation.factorRange
		if bounds.low <= limits.Stability && bounds.high > limits.Stability {
			undecided = append(undecided, degradation.fewer, degradation.more)
		} else if degradation.factor > worst.factor {
			worst = degradation
		}
	}
	if worst.factor > 0 {
		verdict.Seen = fmt.Sprintf("a factor of %.1f", worst.factor)
	}

	switch {
	case worst.factorRange.low > limits.Stability:
		verdict.Verdict = VerdictBelowPolicy
		verdict.Message = fmt.Sprintf("%s, which is %.1f times worse, but the limit is %s",
			worst.description, worst.factor, formatLimit(limits.Stability))
	case len(result.Config.Threads) < 2:
		verdict.Verdict = VerdictUndetermined
		verdict.Message = "stability needs at least two thread counts"
	case len(undecided) > 0:
		verdict.Verdict = VerdictUndetermined
		verdict.Message = result.describeUndecidedReads(undecided)
	default:
		verdict.Verdict = VerdictOK
		verdict.Message = "throughput and time to first byte are stable with more threads"
	}

	if verdict.Verdict == VerdictUndetermined {
		return decision{verdict: verdict, limit: limits.Stability, undecided: undecided}
	}
	return decision{verdict: verdict, value: worst.factor, limit: limits.Stability, cells: worst.cells}
}

// A scalingDegradation is the factor by which a measurement gets worse from one thread count to a higher one.
type scalingDegradation struct {
	fewer, more readEstimate
	cells       []cell
	factor      float64
	factorRange valueRange
	description string
}

// findDegradations compares every pair of planned reads that have the same object size.
func findDegradations(result Result, limits Limits) []scalingDegradation {
	var degradations []scalingDegradation
	for _, size := range result.Config.Sizes {
		reads := result.estimateReads(size)

		for i, more := range reads {
			for _, fewer := range reads[:i] {
				degradations = append(degradations, compareReads(fewer, more, limits)...)
			}
		}
	}
	return degradations
}

// compareReads returns how much the rate falls from the step with fewer threads to the step with more. It also returns
// how much the time to first byte grows, if that time ends above its limit.
//
// Growth below the limit is harmless. On a full link, three times as many threads wait three times as long behind each
// other, however good the storage is. A storage that really degrades also loses throughput.
func compareReads(fewer, more readEstimate, limits Limits) []scalingDegradation {
	if !fewer.isMeasured() || !more.isMeasured() {
		return []scalingDegradation{{fewer: fewer, more: more, factorRange: unknownRange}}
	}

	degradations := []scalingDegradation{throughputDegradation(fewer, more)}

	harmlessMillis := max(maxAlwaysStableTTFBMillis, toMilliseconds(limits.TTFB))
	if fewer.TTFB != nil && more.TTFB != nil && more.TTFB.Avg > harmlessMillis {
		degradations = append(degradations, ttfbDegradation(fewer, more))
	}
	return degradations
}

func throughputDegradation(fewer, more readEstimate) scalingDegradation {
	return scalingDegradation{
		fewer:       fewer,
		more:        more,
		cells:       []cell{fewer.rateCell(), more.rateCell()},
		factor:      fewer.Rate / more.Rate,
		factorRange: fewer.rateRange.dividedBy(more.rateRange),
		description: fmt.Sprintf(
			"the throughput for %s objects falls from %.1f MB/s with %s to %.1f MB/s with %s",
			FormatSize(more.Size),
			fewer.Rate, formatThreadCount(fewer.Threads),
			more.Rate, formatThreadCount(more.Threads),
		),
	}
}

func ttfbDegradation(fewer, more readEstimate) scalingDegradation {
	return scalingDegradation{
		fewer:       fewer,
		more:        more,
		cells:       []cell{fewer.firstByteCell(), more.firstByteCell()},
		factor:      more.TTFB.Avg / max(fewer.TTFB.Avg, 0.001),
		factorRange: more.ttfbRange.dividedBy(fewer.ttfbRange),
		description: fmt.Sprintf(
			"the time to first byte for %s objects grows from %.1f ms with %s to %.1f ms with %s",
			FormatSize(more.Size),
			fewer.TTFB.Avg, formatThreadCount(fewer.Threads),
			more.TTFB.Avg, formatThreadCount(more.Threads),
		),
	}
}
