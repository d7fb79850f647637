package history

import (
	"strings"
	"time"

	"carbonio-check/report"
)

// A Problem is a finding that needs attention, as it was last reported, together with its recent history.
type Problem struct {
	report.Known
	Since    time.Time `json:"since"`    // when the problem began, or last came back
	Reported time.Time `json:"reported"` // when the problem was last shown to the user
	// Past has one character for each recent run that checked for the problem, the newest last.
	// An "x" means that the problem was present, and a "." that it was absent.
	Past     string `json:"past"`
	Flapping bool   `json:"flapping,omitempty"`
	// Unchecked is set once the user has been told that the problem's check no longer runs.
	Unchecked bool `json:"unchecked,omitempty"`
}

// These characters record in Problem.Past whether a run found the problem.
const (
	problemPresentMark = "x"
	problemAbsentMark  = "."
)

const (
	// flappingWindowRuns is how many runs decide whether a problem is flapping. Icinga uses 20
	// (https://icinga.com/docs/icinga-2/latest/doc/08-advanced-topics/), which would be three weeks of nightly runs.
	flappingWindowRuns = 10
	// flappingStartThreshold is the share of recent runs in which a problem must have appeared or disappeared to count
	// as flapping. Newer runs weigh more.
	flappingStartThreshold = 0.30
	// flappingStopThreshold decides when a problem no longer counts as flapping (coming and going). The share of recent
	// runs in which the problem appeared or disappeared must fall below this value. Newer runs weigh more.
	flappingStopThreshold = 0.25
	// stoppedFlappingSuffix is how Problem.Past ends if the problem was present in the last three runs.
	// Such a problem is not flapping.
	stoppedFlappingSuffix = problemPresentMark + problemPresentMark + problemPresentMark
)

// wasPresentInLastRun reports whether the problem was present in the last run that checked for it.
func (p *Problem) wasPresentInLastRun() bool { return strings.HasSuffix(p.Past, problemPresentMark) }

// wasRecentlyPresent reports whether the problem was present in any of the last flappingWindowRuns runs.
// If not, the history drops it.
func (p *Problem) wasRecentlyPresent() bool { return strings.Contains(p.Past, problemPresentMark) }

// applyRunResult updates the problem with one more run, and returns the change to show to the user, if there is one.
// The parameter change is the difference that report.Compare found, or nil. isPresent says whether the run found the
// problem.
func (p *Problem) applyRunResult(
	change *report.Change, isPresent bool, now time.Time, remindAfter time.Duration,
) (toShow report.Change, show bool) {
	wasOpen, wasFlapping := p.wasPresentInLastRun(), p.Flapping

	if change != nil && change.Kind == report.ChangeUnchecked {
		// This run did not check for the problem. Show nothing if the user has already been told that the check no
		// longer runs, or if the problem was already gone.
		if p.Unchecked || !wasOpen {
			return report.Change{}, false
		}
		p.Unchecked = true
		return p.markReported(*change, now), true
	}

	// The run neither found the problem nor showed that it is gone, because its check was unknown or blocked by another
	// failure. Such a run is not recorded in the problem's history.
	if change == nil && !isPresent && (wasOpen || wasFlapping) {
		return report.Change{}, false
	}

	p.recordRun(isPresent, now)
	isReminderDue := isPresent && now.Sub(p.Reported) >= remindAfter

	switch {
	case wasFlapping && change != nil && change.Kind == report.ChangeNew: // The flapping problem has become worse.
		toShow = *change
	case p.Flapping && (!wasFlapping || isReminderDue):
		toShow = report.Change{Kind: report.ChangeFlapping, Result: p.Result}
	case p.Flapping:
		return report.Change{}, false
	case wasFlapping && isPresent:
		toShow = report.Change{Kind: report.ChangeSettled, Result: p.Result}
	case change != nil:
		toShow = *change
	case isReminderDue:
		toShow = report.Change{Kind: report.ChangeReminder, Result: p.Result}
	default:
		return report.Change{}, false
	}
	return p.markReported(toShow, now), true
}

// recordRun adds a run that checked for the problem to its history, and decides again whether it is flapping.
func (p *Problem) recordRun(isPresent bool, now time.Time) {
	p.Unchecked = false
	if isPresent && !p.wasPresentInLastRun() {
		p.Since = now
	}
	if p.Reported.After(now) { // A time in the future means that the clock was set back.
		p.Reported = now
	}

	if isPresent {
		p.Past += problemPresentMark
	} else {
		p.Past += problemAbsentMark
	}
	p.Past = p.Past[max(0, len(p.Past)-flappingWindowRuns):]
	p.Flapping = isFlapping(p.Past, p.Flapping)
}

// markReported records that the change is shown to the user, and returns it with the time when the problem began.
func (p *Problem) markReported(change report.Change, now time.Time) report.Change {
	p.Reported = now
	p.Result = change.Result
	change.Since = p.Since
	return change
}

// isFlapping reports whether a problem with this history comes and goes. It follows Icinga's method: recent state
// changes weigh more than old ones, and the threshold to stop flapping is lower than the threshold to start.
func isFlapping(past string, wasFlapping bool) bool {
	if strings.HasSuffix(past, stoppedFlappingSuffix) {
		return false
	}

	changeShare := 0.0
	for i := 1; i < len(past); i++ {
		if past[i] != past[i-1] {
			age := float64(len(past)-1-i) / (flappingWindowRuns - 1)
			changeShare += (1.15 - 0.35*age) / flappingWindowRuns
		}
	}

	if wasFlapping {
		return changeShare >= flappingStopThreshold
	}
	return changeShare > flappingStartThreshold
}
