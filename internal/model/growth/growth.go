// Package growth predicts when a file system that fills steadily will be full.
//
// The check storage.space and the trends of the history both use [Predict], so they name the same day.
// A line through all measurements would not do, because it takes one large copy for a week of growth.
package growth

import (
	"slices"
	"time"

	"carbonio-check/checks"
)

// Metric is the name under which a run stores the free bytes of a file system.
const Metric = "storage_free_bytes"

// Input is set in a run with --changes.
var Input = checks.Input[History]{Name: "free space of earlier days"}

// A History holds what earlier runs have measured.
type History struct {
	// Now is the start of the current run. Its measurements will be stored under that time.
	Now time.Time
	// Samples are in the order of the runs.
	Samples map[Filesystem][]Sample
}

// A Filesystem is a mount point on a node.
type Filesystem struct{ Node, Point string }

// A Sample is the free space of a file system in one run.
type Sample struct {
	At        time.Time
	FreeBytes float64
}

// A Forecast says how fast a file system fills, and when it will be full.
type Forecast struct {
	BytesPerDay float64
	Full        time.Time
}

// MaxDays is the age in days of the oldest sample that [Predict] uses.
const MaxDays = 22

const (
	day = 24 * time.Hour
	// timerSlack is how much the time between two daily runs may differ from whole days. Each may be an hour early or late.
	timerSlack = 150 * time.Minute

	// A forecast begins when the space lasts for beginDays, and ends when it lasts for more than EndDays.
	// The gap keeps the warning from coming and going. After a large clean-up, beginDays are enough.
	beginDays = 7
	EndDays   = 14

	// minWeekSamples is how many of a week's eight daily samples must exist.
	minWeekSamples = 5
	// maxPauseDays is how long growth may pause, as on a long weekend, before it counts as ended.
	maxPauseDays = 3
	// jumpFactor is how many times the growth of a usual day makes a jump, such as a large copy.
	jumpFactor = 4
)

// Predict returns a forecast if a week of steady growth will fill the file system within the next, or if an earlier day
// had such a forecast and the danger has not passed. The last sample is the current one.
func Predict(samples []Sample) (forecast Forecast, isRunningOut bool) {
	samples = keepDailySamples(samples)

	rate := 0.0 // bytes a day; 0 while there is no forecast
	for i, sample := range samples {
		week := measureWeek(samples[:i+1])
		switch {
		case rate == 0:
			if !week.mayHoldTemporaryFiles && sample.FreeBytes <= beginDays*week.steadyRate {
				rate = week.steadyRate
			}
		case week.steadyRate > 0:
			rate = week.steadyRate
		case !hasGrownLately(samples[:i+1], rate/2):
			rate = 0
		}

		isCleanedUp := i > 0 && sample.FreeBytes-samples[i-1].FreeBytes > jumpFactor*rate && sample.FreeBytes > beginDays*rate
		if isCleanedUp || sample.FreeBytes > EndDays*rate {
			rate = 0
		}
	}
	if rate == 0 {
		return Forecast{}, false
	}

	current := samples[len(samples)-1]
	timeLeft := time.Duration(current.FreeBytes / rate * float64(day))
	return Forecast{BytesPerDay: rate, Full: current.At.Add(timeLeft).UTC()}, true
}

// keepDailySamples returns the last sample, preceded by the recent ones that are about a day or more apart.
// It leaves out those that are dated after the last one, because the clock was wrong then.
func keepDailySamples(samples []Sample) []Sample {
	if len(samples) == 0 {
		return nil
	}
	current := samples[len(samples)-1]

	var daily []Sample
	for _, sample := range samples {
		age := current.At.Sub(sample.At)
		if age > 0 && age <= MaxDays*day && (len(daily) == 0 || sample.At.Sub(daily[len(daily)-1].At) >= day-timerSlack) {
			daily = append(daily, sample)
		}
	}
	return append(daily, current)
}

// hasGrownLately reports whether the file system has grown by minBytes on one of the last days.
func hasGrownLately(samples []Sample, minBytes float64) bool {
	current := samples[len(samples)-1]
	for i := len(samples) - 1; i > 0 && current.At.Sub(samples[i].At) <= maxPauseDays*day+timerSlack; i-- {
		if samples[i-1].FreeBytes-samples[i].FreeBytes >= minBytes {
			return true
		}
	}
	return false
}

// A weekOfGrowth describes the week up to a sample.
type weekOfGrowth struct {
	// steadyRate is the average growth in bytes a day, without jumps. It is 0 unless there was growth on most days.
	steadyRate float64
	// mayHoldTemporaryFiles is set if a jump may yet be undone, because it is new, or because an earlier one was undone.
	mayHoldTemporaryFiles bool
}

// measureWeek returns the growth in the week up to the last of the daily samples.
func measureWeek(samples []Sample) weekOfGrowth {
	steps := listStepsOfWeek(samples)
	if len(steps) < minWeekSamples-1 {
		return weekOfGrowth{}
	}

	rates := make([]float64, len(steps))
	for i, step := range steps {
		rates[i] = step.lastingBytes / step.days
	}
	slices.Sort(rates)
	jumpRate := jumpFactor * rates[(len(rates)-1)/2]
	isJump := func(s step) bool { return s.lastingBytes/s.days > jumpRate }
	isRelease := func(s step) bool { return -s.bytes/s.days > jumpRate }

	var steadyBytes, steadyDays, netBytes float64
	for _, step := range steps {
		netBytes += step.bytes
		if !isJump(step) {
			steadyBytes += step.lastingBytes
			steadyDays += step.days
		}
	}
	if netBytes < steadyBytes/2 {
		return weekOfGrowth{} // A weekly clean-up removes what the other days add.
	}

	return weekOfGrowth{
		steadyRate:            steadyBytes / steadyDays,
		mayHoldTemporaryFiles: isJump(steps[0]) || slices.ContainsFunc(steps, isJump) && slices.ContainsFunc(steps, isRelease),
	}
}

// A step is the growth between two samples.
type step struct {
	days  float64
	bytes float64
	// lastingBytes leaves out the space that a later sample shows to be free again.
	lastingBytes float64
}

// listStepsOfWeek returns the steps of the week up to the last sample, the newest first.
// It returns nil if there is no sample from seven to nine days before.
func listStepsOfWeek(samples []Sample) []step {
	current := samples[len(samples)-1]

	var steps []step
	later, mostFreeLater := current, current.FreeBytes
	for _, sample := range slices.Backward(samples) {
		age, interval := current.At.Sub(sample.At), later.At.Sub(sample.At)
		if age > 9*day+timerSlack {
			break
		}
		if interval < day/2 { // A few hours say little about a day.
			continue
		}

		steps = append(steps, step{
			days:         float64(interval) / float64(day),
			bytes:        sample.FreeBytes - later.FreeBytes,
			lastingBytes: max(0, sample.FreeBytes-mostFreeLater),
		})
		if age >= 7*day-timerSlack {
			return steps
		}
		later, mostFreeLater = sample, max(mostFreeLater, sample.FreeBytes)
	}
	return nil
}
