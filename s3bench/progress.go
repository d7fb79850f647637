// This file reports the progress of a run, and estimates the time that it still needs.

package s3bench

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"carbonio-check/internal/words/english"
)

// A ProgressUpdate reports the current state of a running benchmark.
type ProgressUpdate struct {
	Step, Steps int    // Step is the number of the current step, counted from 1, and Steps is the total.
	What        string // What names the current operation and object size, such as "PUT 1 MiB".
	Threads     int
	Rate        float64
	Unit        string // Unit is the unit of Rate, either "MB/s" or "requests/s".

	// IsStepDone is set in the last update of a step. Rate is then the step's result, or 0 if it has none.
	IsStepDone bool

	label  string
	detail string // detail is the time left, or what else there is to say about a finished step.
}

// String returns the update as one line for a terminal.
func (u ProgressUpdate) String() string {
	rate := ""
	if u.Rate > 0 {
		rate = formatRateWithUnit(u.Rate, u.Unit)
	}

	line := fmt.Sprintf("%*d/%d  %-24s %11s  %s", len(strconv.Itoa(u.Steps)), u.Step, u.Steps, u.label, rate, u.detail)
	return strings.TrimRight(line, " ")
}

func (r *benchmarkRun) newProgressUpdate(headline StepResult) ProgressUpdate {
	return ProgressUpdate{
		Step:    r.currentStep,
		Steps:   r.totalSteps,
		What:    headline.name(),
		Threads: headline.Threads,
		Unit:    headline.Unit,
		label:   headline.labelWithThreads(),
	}
}

// reportProgress passes the mean rate of the last second to the run's progress callback, if there is one.
func (r *benchmarkRun) reportProgress(headline StepResult, rates []float64, maxRate float64) {
	if r.onProgress == nil {
		return
	}

	update := r.newProgressUpdate(headline)
	update.detail = r.forecast.describeTimeLeft()

	lastSecond := rates[max(0, len(rates)-int(time.Second/RateWindow)):]
	for _, rate := range lastSecond {
		update.Rate += rate / float64(len(lastSecond))
	}
	update.Rate = min(update.Rate, maxRate)
	r.onProgress(update)
}

// finishProgress records how long the current step has taken, and passes its result to the run's progress callback.
func (r *benchmarkRun) finishProgress(headline StepResult, operations []StepResult) {
	r.forecast.took[r.config.phaseOfStep(r.currentStep)].add(time.Since(r.forecast.stepStart))
	if r.onProgress == nil {
		return
	}

	update := r.newProgressUpdate(headline)
	update.IsStepDone = true

	var failed int64
	for _, operation := range operations {
		failed += operation.Errors + operation.Throttled
		if operation.isMeasured() && operation.Unit == headline.Unit {
			update.Rate += operation.Rate
		}
	}

	switch first := operations[0]; {
	case failed > 0:
		update.detail = english.Count(int(failed), "request") + " failed"
	case update.Rate == 0:
		update.detail = "not measured"
	case headline.Op == OpGet && first.TTFB != nil:
		update.detail = "first byte " + first.formatFirstByte() + " ms"
	}
	r.onProgress(update)
}

// phaseOfStep returns 1 for a read step of the ladder workload, and 0 for any other step. Steps are counted from 1.
func (c Config) phaseOfStep(step int) int { return (step - 1) % c.stepsPerSize() / len(c.Threads) }

// A timeForecast estimates the time that a run still needs. Steps end early, and reads at other times than writes, so
// each step is expected to take as long as the earlier ones of its phase.
type timeForecast struct {
	took [2]meanDuration // took holds the durations of the finished steps of each phase.

	stepStart        time.Time
	thisStep, later  time.Duration
	isFromTimeLimits bool // isFromTimeLimits is set while a phase has no finished step to go by.
}

type meanDuration struct {
	total time.Duration
	count int
}

func (m *meanDuration) add(duration time.Duration) {
	m.total += duration
	m.count++
}

// startForecast estimates the duration of the step that starts, and of those after it.
func (r *benchmarkRun) startForecast(start time.Time) {
	f := &r.forecast
	f.stepStart = start
	f.isFromTimeLimits = false

	expect := func(step int) time.Duration {
		phase := r.config.phaseOfStep(step)
		if took := f.took[phase]; took.count > 0 {
			return took.total / time.Duration(took.count)
		}

		f.isFromTimeLimits = true
		if phase == 0 && r.config.isQuick() {
			return quickWarmUp + quickWriteDuration
		}
		return maxWarmUp + r.config.Duration
	}

	// A quick run that has missed a limit starts no step after maxFailingRunTime, except those of its first size.
	isFailing := r.config.isQuick() && r.hasMissedLimit()

	f.thisStep = expect(r.currentStep)
	f.later = 0
	for step := r.currentStep + 1; step <= r.totalSteps; step++ {
		startsAfter := start.Sub(r.result.Started) + f.thisStep + f.later
		if isFailing && step > r.config.stepsPerSize() && startsAfter >= maxFailingRunTime {
			break
		}
		f.later += expect(step)
	}
}

// describeTimeLeft returns a text such as "about 40 s left", or "" before the first step.
func (f *timeForecast) describeTimeLeft() string {
	if f.stepStart.IsZero() {
		return ""
	}

	qualifier := "about"
	if f.isFromTimeLimits {
		qualifier = "up to"
	}

	left := max(0, f.thisStep-time.Since(f.stepStart)) + f.later
	if left > 90*time.Second {
		return fmt.Sprintf("%s %.0f min left", qualifier, math.Ceil(left.Minutes()))
	}
	return fmt.Sprintf("%s %.0f s left", qualifier, 5*max(1, math.Ceil(left.Seconds()/5)))
}
