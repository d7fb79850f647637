package history

// This file names the states of a problem. The stored fields are promised, so a state is derived from them, and written
// back to them.

import (
	"strings"
	"time"

	"carbonio-check/internal/model/news"
)

// A state is what the runs have found about a problem, and what its reader knows of that.
type state string

const (
	stateAbsent state = "absent" // it has never been there, or its end is told
	stateWaived state = "waived" // a waiver or a maintenance window covers it

	stateOpen      state = "open"      // it is there, and the reader knows
	stateUntold    state = "untold"    // the message about its start could not be delivered
	stateUnseen    state = "unseen"    // the last run that should have seen it has no evidence either way
	stateUnchecked state = "unchecked" // its check no longer runs
	stateEndTold   state = "end told"  // its incident is over, according to a run that could not check this problem

	// The reader has last heard that the problem keeps failing. It has settled if it has not come or gone lately.
	stateFlappingPresent state = "flapping, present"
	stateFlappingAbsent  state = "flapping, absent"
	stateSettledPresent  state = "settled, present"
	stateSettledAbsent   state = "settled, absent"
)

// These characters record in Problem.Past whether a run found the problem.
const (
	problemPresentMark = "x"
	problemAbsentMark  = "."
	maxPastRuns        = 10
)

// isOpen reports whether the problem was present in the last run that checked for it.
func (p *Problem) isOpen() bool { return strings.HasSuffix(p.Past, problemPresentMark) }

// isActive reports whether the user has yet to hear of the problem's end.
func (p *Problem) isActive() bool { return p.isOpen() || p.Flapping }

// stateAt returns the problem's state. Release 0.6.0 could set several flags at once, of which the first decides.
func (p *Problem) stateAt(now time.Time) state {
	if !p.isOpen() {
		switch {
		case p.Flapping && p.isStable(now):
			return stateSettledAbsent
		case p.Flapping:
			return stateFlappingAbsent
		case p.Waived != nil:
			return stateWaived
		}
		return stateAbsent
	}

	switch {
	case p.Course.IsEndTold:
		return stateEndTold
	case p.Course.IsUntold:
		return stateUntold
	case p.Unchecked:
		return stateUnchecked
	case p.Flapping && p.isStable(now):
		return stateSettledPresent
	case p.Flapping:
		return stateFlappingPresent
	case p.Course.IsUnseen:
		return stateUnseen
	}
	return stateOpen
}

// enter sets the flags of a state.
func (p *Problem) enter(next state) {
	p.Flapping = next == stateFlappingPresent || next == stateFlappingAbsent
	p.Unchecked = next == stateUnchecked
	p.Course.IsUntold = next == stateUntold
	p.Course.IsUnseen = next == stateUnseen
	p.Course.IsEndTold = next == stateEndTold

	if next == stateEndTold {
		p.News.Harm, p.News.Services, p.News.Explains = news.Harmless, nil, nil
		p.News.MayHarm = false
	}
}
