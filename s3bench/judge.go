package s3bench

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/x/xslices"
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

// Limits holds the thresholds that a storage must meet.
type Limits struct {
	Throughput float64       // Throughput is the minimum read rate in MB/s.
	TTFB       time.Duration // TTFB is the limit that the average time to first byte must stay below.
	Stability  float64       // Stability is the largest factor by which results may worsen as threads are added.

	// WriteTime is the time to write a small object above which the result gets a warning. Zero disables the warning.
	WriteTime time.Duration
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

// maxSmallObjectBytes is the largest object size at which the time of a write shows the storage's delay rather than
// the speed of the link.
const maxSmallObjectBytes = 256 << 10

// Judge returns a verdict on throughput, time to first byte and stability.
// Like the Carbonio manual, it considers only reads. A step whose rate has not settled counts only where its values are
// clearly on one side of a limit.
// A limit that was missed only while the measuring machine was busy is undetermined.
// It returns verdicts only for the workload "ladder", because the manual sets no limits for the others.
func Judge(result Result, limits Limits) []Verdict {
	verdicts := []Verdict{}
	for _, decision := range decide(result, limits) {
		verdicts = append(verdicts, decision.verdict)
	}
	return verdicts
}

// A decision is a verdict on one criterion, with the measurements that it rests on.
type decision struct {
	verdict      Verdict
	value, limit float64

	// cells holds the measurement that is the value, or the two whose quotient it is. It is empty if there is no value.
	cells []cell

	undecided      []readEstimate // undecided holds the reads that are missing, or too close to the limit.
	wasMachineBusy bool           // wasMachineBusy is set if the limit was missed only on a busy machine.
}

func (d decision) isBelowPolicy() bool { return d.verdict.isBelowPolicy() }

// A cell identifies one measurement of a step: its rate, or its average time to first byte.
type cell struct {
	op          string
	size        int64
	threads     int
	isFirstByte bool
}

func (s StepResult) rateCell() cell { return cell{op: s.Op, size: s.Size, threads: s.Threads} }

func (s StepResult) firstByteCell() cell {
	return cell{op: s.Op, size: s.Size, threads: s.Threads, isFirstByte: true}
}

// decide returns the decisions behind the verdicts of [Judge].
func decide(result Result, limits Limits) []decision {
	if result.Config.Workload != WorkloadLadder {
		return nil
	}

	decisions := judgeMeasurements(result, limits)
	for i, undisturbed := range judgeMeasurements(result.withoutBusySteps(), limits) {
		if d := &decisions[i]; d.isBelowPolicy() && !undisturbed.isBelowPolicy() {
			d.wasMachineBusy = true
			d.verdict.Verdict = VerdictUndetermined
			d.verdict.Message = "this machine was too busy to judge the storage; it measured that " + d.verdict.Message
		}
	}
	return decisions
}

func (v Verdict) isBelowPolicy() bool { return v.Verdict == VerdictBelowPolicy }

// judgeMeasurements returns the decisions on the measured values, whatever caused them.
func judgeMeasurements(result Result, limits Limits) []decision {
	return []decision{
		judgeThroughput(result, limits.Throughput),
		judgeTTFB(result, limits.TTFB),
		judgeStability(result, limits),
	}
}

// ApplyLimits judges the result against the limits, and stores the verdicts and the warnings in it.
func (r *Result) ApplyLimits(limits Limits) {
	r.Verdicts = Judge(*r, limits)
	r.Warnings = append(findWarnings(r.withoutBusySteps(), limits), r.warnOfBusyMachine()...)
	if r.Config.Workload == WorkloadLadder {
		r.LimitRate = limits.Throughput
		r.LimitTTFB = toMilliseconds(limits.TTFB)
		r.limits = &limits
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
// One fast step is enough to pass. The verdict is a failure only if every read step for that size was too slow.
func judgeThroughput(result Result, minRate float64) decision {
	verdict := Verdict{Name: CriterionThroughput, Want: fmt.Sprintf("at least %s MB/s", formatLimit(minRate))}

	size := result.Config.largestObjectSize()
	var best readEstimate
	var undecided []readEstimate
	for _, read := range result.estimateReads(size) {
		if !read.isMeasured() || read.rateRange.low < minRate && read.rateRange.high >= minRate {
			undecided = append(undecided, read)
		} else if read.Rate > best.Rate {
			best = read
		}
	}

	if !best.isMeasured() || best.Rate < minRate && len(undecided) > 0 {
		verdict.Verdict = VerdictUndetermined
		verdict.Message = result.describeUndecidedReads(undecided)
		return decision{verdict: verdict, limit: minRate, undecided: undecided}
	}

	verdict.Verdict = okOrBelowPolicy(best.Rate >= minRate)
	verdict.Value = best.Rate
	verdict.Seen = fmt.Sprintf("%.1f MB/s with %s", best.Rate, formatThreadCount(best.Threads))
	verdict.Message = fmt.Sprintf("%s objects are read at %.1f MB/s, %s the minimum is %s MB/s",
		FormatSize(size), best.Rate, verdict.conjunction(), formatLimit(minRate))
	return decision{verdict: verdict, value: best.Rate, limit: minRate, cells: []cell{best.rateCell()}}
}

// judgeTTFB judges the worst average time to first byte among the read steps of all object sizes.
// One slow step is enough to fail. A pass requires that every read step was fast enough.
func judgeTTFB(result Result, limit time.Duration) decision {
	limitMillis := toMilliseconds(limit)
	verdict := Verdict{Name: CriterionTTFB, Want: fmt.Sprintf("less than %s ms on average", formatLimit(limitMillis))}

	var worst readEstimate
	var undecided []readEstimate
	for _, read := range result.estimateReads(result.Config.Sizes...) {
		if read.TTFB == nil || read.ttfbRange.low < limitMillis && read.ttfbRange.high >= limitMillis {
			undecided = append(undecided, read)
		} else if worst.TTFB == nil || read.TTFB.Avg > worst.TTFB.Avg {
			worst = read
		}
	}

	if worst.TTFB == nil || worst.TTFB.Avg < limitMillis && len(undecided) > 0 {
		verdict.Verdict = VerdictUndetermined
		verdict.Message = result.describeUndecidedReads(undecided)
		return decision{verdict: verdict, limit: limitMillis, undecided: undecided}
	}

	average := worst.TTFB.Avg
	verdict.Verdict = okOrBelowPolicy(average < limitMillis)
	verdict.Value = average
	verdict.Seen = fmt.Sprintf("%.1f ms for %s with %s",
		average, FormatSize(worst.Size), formatThreadCount(worst.Threads))
	verdict.Message = fmt.Sprintf("the average time to first byte reaches %.1f ms, %s the limit is %s ms",
		average, verdict.conjunction(), formatLimit(limitMillis))
	return decision{verdict: verdict, value: average, limit: limitMillis, cells: []cell{worst.firstByteCell()}}
}

// conjunction returns the word between the measured value and the limit in the verdict's message.
func (v Verdict) conjunction() string {
	if v.Verdict == VerdictOK {
		return "and"
	}
	return "but"
}

// findWarnings returns a warning if small objects are written slowly in every step that writes them.
func findWarnings(result Result, limits Limits) []string {
	smallWrites := xslices.Filter(result.Steps, func(step StepResult) bool {
		return step.Op == OpPut && step.Size <= maxSmallObjectBytes && step.TTLB != nil
	})
	if limits.WriteTime == 0 || len(smallWrites) == 0 {
		return nil
	}

	medianMillis := slices.Min(xslices.Map(smallWrites, func(step StepResult) float64 { return step.TTLB.P50 }))
	if medianMillis <= toMilliseconds(limits.WriteTime) {
		return nil
	}
	return []string{fmt.Sprintf(
		"writing a small object takes %.0f ms, but the limit is %s ms; this delays every incoming message",
		medianMillis, formatLimit(toMilliseconds(limits.WriteTime)),
	)}
}

// describeUndecidedReads returns a message that lists the reads that prevent a verdict, and the flags that would help.
// It omits the reads whose rate has settled, because a longer run would not change them.
func (r Result) describeUndecidedReads(reads []readEstimate) string {
	unmeasured := xslices.Filter(reads, func(read readEstimate) bool { return !read.isMeasured() })
	unsettled := xslices.Filter(reads, func(read readEstimate) bool { return read.isMeasured() && !read.isSettled() })

	var gaps []string
	if len(unmeasured) > 0 {
		gaps = append(gaps, "reads of "+r.listReads(unmeasured)+" were not measured")
	}
	if len(unsettled) > 0 {
		gaps = append(gaps, "reads of "+r.listReads(unsettled)+" need a longer measurement")
	}
	if len(gaps) == 0 {
		return "too little was measured"
	}

	if advice := r.suggestLongerRun(append(unmeasured, unsettled...)); advice != "" {
		gaps = append(gaps, advice)
	}
	return strings.Join(gaps, "; ")
}

// listReads returns a list such as "64 KiB (2, 4 threads) and 1 MiB (6 threads)".
func (r Result) listReads(reads []readEstimate) string {
	var descriptions []string
	for _, size := range r.Config.Sizes {
		threadCounts := xslices.Filter(r.Config.Threads, func(threads int) bool {
			return slices.ContainsFunc(reads, func(read readEstimate) bool {
				return read.Size == size && read.Threads == threads
			})
		})

		if len(threadCounts) > 0 {
			descriptions = append(descriptions, FormatSize(size)+" ("+formatThreadCounts(threadCounts)+")")
		}
	}
	return strings.Join(descriptions, " and ")
}

// suggestLongerRun returns advice such as "run s3bench with --bytes 16GiB", or "" if no flag would help. There is one
// flag for each limit that ended one of the undecided reads, or that left a write step without a measurement.
// --duration applies to each step, so the advice includes the time of the whole run.
func (r Result) suggestLongerRun(undecided []readEstimate) string {
	endedEarly := map[string]bool{}
	for _, read := range undecided {
		endedEarly[read.Ended] = true
	}
	for _, step := range r.Steps {
		if step.Op == OpPut && !step.isMeasured() {
			endedEarly[step.Ended] = true
		}
	}

	var flags []string
	var cost string
	if endedEarly[EndedDurationLimit] {
		perStep := max(3*r.Config.Duration, DefaultStepDuration)
		flags = append(flags, "--duration "+perStep.String())
		cost = ", which can take " + amount.Age(perStep*time.Duration(len(r.Steps))).String() + " in all"
	}
	if endedEarly[EndedObjectLimit] {
		flags = append(flags, fmt.Sprintf("--objects %d", 4*r.Config.Objects))
	}
	if endedEarly[EndedByteLimit] {
		flags = append(flags, "--bytes "+strings.ReplaceAll(FormatSize(4*r.Config.Bytes), " ", ""))
	}

	if len(flags) == 0 {
		return ""
	}
	return "run s3bench with " + strings.Join(flags, " ") + cost
}

// formatLimit returns a configured limit without an exponent or trailing zeros.
func formatLimit(limit float64) string { return strconv.FormatFloat(limit, 'f', -1, 64) }

func toMilliseconds(duration time.Duration) float64 {
	return float64(duration) / float64(time.Millisecond)
}
