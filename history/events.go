package history

// This file records what a run has found about a problem, and names that event for the table of transitions.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/custom"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/report"
)

// recordMiss returns the event of a problem that the run does not list.
func (c comparison) recordMiss(update *problemUpdate) event {
	problem := &update.problem

	switch update.change.Kind {
	case report.ChangeWaived:
		problem.recordWaiver(update.change.Result)
		return eventWaived
	case report.ChangeFixed, report.ChangeGone:
		problem.recordAbsence(c.run.Started)
		return nameEnd(problem, update.change.Kind)
	case report.ChangeUnchecked:
		return c.nameMissingCheck(problem)
	}

	if c.isPartialRun() {
		return eventOutOfSight
	}
	return eventUndecided
}

func nameEnd(problem *Problem, difference report.ChangeKind) event {
	switch {
	case problem.News.IsEvent:
		return eventExpired
	case difference == report.ChangeGone:
		return eventGone
	}
	return eventFixed
}

func (c comparison) nameMissingCheck(problem *Problem) event {
	isLeftOut := !c.hasRun[problem.Check] || c.rules.Kind == runkind.Outages

	customName := custom.NameIn(problem.Check, problem.Target)
	if id := custom.ID(customName); customName != "" {
		isLeftOut = c.isPartialRun() && !custom.IsAmong(c.run.Asked, id) || custom.IsAmong(c.run.Skipped, id)
	}

	switch {
	case isLeftOut && c.isPartialRun():
		return eventOutOfSight
	case isLeftOut && len(c.run.Skipped) > 0, problem.News.IsEvent:
		return eventSkipped
	case customName != "" && c.hasObserved(problem.Vantage), c.hasLostNodeOf(problem):
		problem.recordAbsence(c.run.Started)
		return eventRemoved
	}
	return eventInapplicable
}

// hasObserved reports whether the node has run probes. The whole platform, which is "", always has.
func (c comparison) hasObserved(node string) bool {
	return node == "" || slices.ContainsFunc(c.run.Vantages, func(vantage checks.Vantage) bool { return vantage.Node == node })
}

// hasLostNodeOf reports whether a complete list of nodes lacks the problem's. One that is partial may have it again next time.
func (c comparison) hasLostNodeOf(problem *Problem) bool {
	return c.run.NodeSource != "" && len(problem.News.LostNodes(problem.Vantage, c.nodes)) > 0
}

// recordFinding returns the event of a problem that the run lists.
func (c comparison) recordFinding(update *problemUpdate, from state) event {
	problem, stored, now := &update.problem, &update.stored, c.run.Started

	current := stored.withProvenHarm(*update.current, c.isPartialRun())
	if stored.isOpen() && len(stored.News.Failures) > 0 {
		// One of several failures may leave the log before the others are fixed.
		current.News.Failures = current.News.Failures.With(stored.News.Failures)
	}
	problem.Known = current
	problem.recordRun(problemPresentMark)

	isThirdOnset, isNewToGate := false, false
	switch from {
	case stateAbsent, stateSettledAbsent:
		problem.Since = now
		isThirdOnset = problem.recordOnset(now) >= flappingOnsets && !c.rules.IsGate
	case stateFlappingAbsent:
		problem.recordOnset(now)
		isNewToGate = c.rules.IsGate
	}

	hasShrunk := problem.recordReserve(current.News.Reserve)
	isDue := problem.isReminderDue(now, c.rules)
	isSameRelease := stored.FingerprintVersion == current.FingerprintVersion // Another one may judge the same harm differently.
	isMilder := isSameRelease && harmsMore(stored.News, current.News) && !current.News.IsSecondary && !current.News.IsEvent
	doesMoreHarm := isSameRelease && harmsMore(current.News, stored.News)
	if stored.wasFoundByOutagesRun() && c.rules.Kind != runkind.Outages {
		// A full run sees better who suffers. That is news only if it changes the first word of the subject for the worse.
		doesMoreHarm = doesMoreHarm && current.News.Harm.Exceeds(stored.News.Harm)
		isMilder = isMilder && !current.News.MayBeBehindBalancer
	}

	switch difference := update.change.Kind; {
	case isThirdOnset:
		return eventThirdOnset
	case difference == report.ChangeNew, isNewToGate, hasShrunk, doesMoreHarm, from == stateEndTold && current.News.MayHarm:
		return eventWorse
	case difference == report.ChangeModified && !c.isOnlyReworded(stored, *update.current), isMilder:
		return eventChanged
	case isDue:
		return eventDue
	case stored.hasOnlyAged(*update.current):
		return eventFaded
	}
	return eventFound
}

// isOnlyReworded reports whether a problem may differ from the stored one although nothing has happened. A run of the
// five-minute timer sees less than a complete one, and releases up to 0.5.0 identified some events by other facts.
func (c comparison) isOnlyReworded(stored *Problem, current report.Known) bool {
	return c.rules.Kind == runkind.Outages || stored.hasOnlyAged(current) || current.News.IsEvent && !stored.News.AreKnown()
}
