package history

// This file has the one table that takes a problem from state to state, and says what its reader is told.

import (
	"slices"

	"carbonio-check/report"
)

// An event is what a run has learned about a problem.
type event string

// The run has found the problem. The first event that applies is the one.
const (
	eventThirdOnset event = "third onset" // it has appeared for the third time within an hour
	eventWorse      event = "worse"
	eventChanged    event = "changed" // it has other details, or is milder
	eventDue        event = "due"     // it is time for a reminder
	eventFaded      event = "faded"   // its failures in a log have aged, but no success has followed
	eventFound      event = "found"
)

// The run has not found the problem.
const (
	eventWaived       event = "waived"
	eventFixed        event = "fixed"
	eventGone         event = "gone"         // its target has disappeared
	eventExpired      event = "expired"      // it only said what had happened, such as a crash
	eventInapplicable event = "inapplicable" // its check no longer applies
	eventRemoved      event = "removed"      // its custom check or its node was removed
	eventSkipped      event = "skipped"      // the user has excluded its check, perhaps for good
	eventUndecided    event = "undecided"    // its check is unknown, or is blocked by another failure
	eventOutOfSight   event = "out of sight" // a run of some checks says nothing about it
)

// These events follow those of the run itself.
const (
	eventIncidentEnded event = "incident ended" // the other problems of its incident are over or accepted
	eventExplained     event = "explained"      // its cause or its symptom is told in its place
	eventUndelivered   event = "undelivered"    // the message about its start has not arrived
)

const noChange report.ChangeKind = ""

type (
	states []state
	events []event
)

var (
	closed   = states{stateAbsent, stateWaived, stateSettledAbsent}
	told     = states{stateOpen, stateUnseen, stateUnchecked}
	flapping = states{stateFlappingPresent, stateFlappingAbsent}
	settled  = states{stateSettledPresent, stateSettledAbsent}

	// present are the states in which the last word of a check is that the problem is there.
	present = states{stateOpen, stateFlappingPresent, stateSettledPresent}

	anyFinding = events{eventThirdOnset, eventWorse, eventChanged, eventDue, eventFaded, eventFound}
	anyEnd     = events{eventFixed, eventGone, eventExpired}
)

func (s states) and(others ...state) states { return slices.Concat(s, others) }

type transition struct {
	from states
	on   events
	to   state
	tell report.ChangeKind
}

// transitions is searched from the top. Without a matching row, the problem keeps its state, and nothing is told. So a run
// that cannot see a problem never closes it.
var transitions = []transition{
	// It begins.
	{closed, events{eventThirdOnset}, stateFlappingPresent, report.ChangeFlapping},
	{closed.and(stateUntold), anyFinding, stateOpen, report.ChangeNew},
	{present.and(stateUnseen), events{eventUndelivered}, stateUntold, noChange},
	{states{stateUntold}, events{eventExplained}, stateUnseen, noChange},

	// It lasts.
	{told.and(stateEndTold, stateSettledPresent), events{eventWorse}, stateOpen, report.ChangeNew},
	{told.and(stateEndTold), events{eventChanged}, stateOpen, report.ChangeModified},
	{told.and(stateEndTold), events{eventDue}, stateOpen, report.ChangeReminder},
	{told.and(stateEndTold), events{eventFaded}, stateUnseen, noChange},
	{told.and(stateEndTold), anyFinding, stateOpen, noChange},

	// It comes and goes.
	{flapping, events{eventWorse}, stateFlappingPresent, report.ChangeNew},
	{flapping, events{eventDue}, stateFlappingPresent, report.ChangeFlapping},
	{flapping, anyFinding, stateFlappingPresent, noChange},
	{flapping, anyEnd, stateFlappingAbsent, noChange},
	{states{stateSettledPresent}, anyFinding, stateOpen, report.ChangeSettled},

	// It cannot be seen.
	{states{stateOpen}, events{eventUndecided}, stateUnseen, noChange},
	{present.and(stateUnseen), events{eventInapplicable}, stateUnchecked, report.ChangeUnchecked},
	{present.and(stateUnseen), events{eventSkipped}, stateUnchecked, noChange},
	{present.and(stateUnseen, stateUnchecked, stateUntold), events{eventIncidentEnded}, stateEndTold, noChange},

	// It is accepted.
	{slices.Concat(told, flapping, settled), events{eventWaived}, stateWaived, report.ChangeWaived},
	{states{stateUntold, stateEndTold}, events{eventWaived}, stateWaived, noChange},

	// It ends.
	{slices.Concat(told, settled).and(stateUntold), events{eventFixed}, stateAbsent, report.ChangeFixed},
	{slices.Concat(told, settled).and(stateUntold), events{eventGone}, stateAbsent, report.ChangeGone},
	{states{stateUntold, stateUnchecked, stateEndTold}, events{eventRemoved}, stateAbsent, noChange},
	{slices.Concat(told, flapping, settled), events{eventRemoved}, stateAbsent, report.ChangeUnchecked},
	{states{stateUntold}, events{eventExpired}, stateAbsent, report.ChangeGone},
	{slices.Concat(told, settled).and(stateEndTold), anyEnd, stateAbsent, noChange},
}

// follow takes the problem from its state to the next, and returns what to tell.
func (p *Problem) follow(from state, on event) report.ChangeKind {
	for _, row := range transitions {
		if slices.Contains(row.from, from) && slices.Contains(row.on, on) {
			p.enter(row.to)
			return row.tell
		}
	}
	return noChange
}
