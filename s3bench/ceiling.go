// This file keeps a step from reporting a higher rate than the link has carried.

package s3bench

import (
	"math"
	"time"
)

// ceilingLookBackWindows limits the number of periods that a request is added to, so that it costs no more in a long step.
const ceilingLookBackWindows = 25

// A rateCeiling finds the highest rate that whole requests have reached in any period of a step.
//
// All other rates are estimates, which assume that a request moves its bytes evenly. On a full link it does not: it
// speeds up when others finish. If requests take seconds, the estimate can exceed the link's rate by half.
// Counting the bytes as they are sent is no cure, because socket buffers accept megabytes at once.
type rateCeiling struct {
	// bytesSince holds, for each multiple of RateWindow, the bytes of the finished requests that began no earlier.
	bytesSince []float64
	lastEnd    time.Duration
	rate       float64 // rate is in MB/s. It is 0 until bytes have been moved in a period of at least RateWindow.
}

// addRequest adds a successful request to the whole step, and to the periods that began shortly before it.
func (c *rateCeiling) addRequest(start, end time.Duration, bytes float64) {
	c.lastEnd = max(c.lastEnd, end)

	startWindow := int(start / RateWindow)
	for len(c.bytesSince) <= startWindow {
		c.bytesSince = append(c.bytesSince, 0)
	}

	c.addToPeriod(0, bytes)
	for window := max(1, startWindow-ceilingLookBackWindows); window <= startWindow; window++ {
		c.addToPeriod(window, bytes)
	}
}

func (c *rateCeiling) addToPeriod(firstWindow int, bytes float64) {
	c.bytesSince[firstWindow] += bytes

	if took := c.lastEnd - time.Duration(firstWindow)*RateWindow; took >= RateWindow {
		c.rate = max(c.rate, c.bytesSince[firstWindow]/1e6/took.Seconds())
	}
}

// maxRate returns the highest rate in the given unit that may be reported.
func (c *rateCeiling) maxRate(unit string) float64 {
	if unit != unitMegabytesPerSecond || c.rate == 0 {
		return math.Inf(1)
	}
	return roundToHundredths(c.rate)
}

// applyTo lowers the estimates of a finished step to the ceiling. A running step is examined without it, because
// the ceiling is too low while requests are in flight, and rates that it has levelled would look settled.
func (c *rateCeiling) applyTo(step *StepResult) {
	maxRate := c.maxRate(step.Unit)
	if step.Rate >= maxRate {
		step.Rate = maxRate
		step.Bytes = min(step.Bytes, int64(c.rate*1e6*time.Duration(step.Took).Seconds()))
	}

	// An interval that lies wholly above the ceiling keeps its relative width, because a comparison ignores an empty one.
	if step.Low >= maxRate && step.High > maxRate {
		step.Low = roundToHundredths(step.Low * maxRate / step.High)
	}
	step.Median = min(step.Median, maxRate)
	step.High = min(step.High, maxRate)
}
