// This file keeps the delays of a busy machine from being blamed on the storage.

package s3bench

import (
	"fmt"

	"carbonio-check/internal/x/xslices"
)

// maxTimerDelayShare is the part of a step for which this machine's timers may be overdue before the machine counts as
// busy. The share is zero on an idle machine, and about a third with fifteen programs on each core.
const maxTimerDelayShare = 0.1

// withoutBusySteps returns the result as if the steps on a busy machine had not been measured.
func (r Result) withoutBusySteps() Result {
	r.Steps = xslices.Filter(r.Steps, func(step StepResult) bool { return !step.MachineBusy })
	return r
}

// warnOfBusyMachine returns a warning if the machine was busy during any step.
func (r Result) warnOfBusyMachine() []string {
	busy := len(r.Steps) - len(r.withoutBusySteps().Steps)
	if busy == 0 {
		return nil
	}
	return []string{fmt.Sprintf(
		"this machine was short of CPU time in %d of %d steps, so the storage may be faster than measured; "+
			"run s3bench again when the load is lower", busy, len(r.Steps))}
}
