package history

// This file keeps one incident from being reported twice. Its problems may come and go one by one, and the daily run
// may head it with a cause that the five-minute run does not check.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
)

// reportByIncident applies the rules of this file, once each problem has been updated.
func (c comparison) reportByIncident() {
	for _, update := range c.updates {
		isFirstWord := update.current != nil && (!update.stored.isActive() || update.stored.Course.IsUntold)
		if c.rules.Kind == runkind.Outages && update.isShown() && isFirstWord {
			c.attachToUnseenCause(update)
		}
	}
	c.attachToNewCauses()
	if c.rules.Kind == runkind.Outages {
		c.attachToKnownOutages()
	}
	c.postponeAftermath()
	c.silenceSecondaryProblems()
	c.showOutlivingProblems()
	c.closeEndedIncidents()
	c.shareReminders()
}

// attachToNewCauses moves each open problem that the run has folded into a cause to the entry of that cause. The cause is
// no news if a run of the five-minute timer has reported all its harm.
func (c comparison) attachToNewCauses() {
	causes := map[string]*problemUpdate{}
	for _, update := range c.updates {
		if update.current != nil {
			for _, key := range update.current.News.Explains {
				causes[key] = update
			}
		}
	}

	for _, update := range c.updates {
		symptom, cause := &update.problem, causes[update.problem.Key()]
		if cause == nil || !update.isUndecided() {
			continue
		}
		symptom.follow(symptom.stateAt(c.run.Started), eventExplained)
		if symptom.Entry == cause.problem.Entry {
			continue
		}
		symptom.Entry = cause.problem.Entry

		isTold := symptom.wasFoundByOutagesRun() && !update.stored.Course.IsUntold && !harmsMore(cause.current.News, symptom.News)
		if isTold && cause.tell == report.ChangeNew {
			cause.isKnownByIncident = true
			cause.problem.Since, cause.problem.Reported = symptom.Since, symptom.Reported
		}
	}
}

// attachToKnownOutages moves each new cause of a stopped cluster to the entry under which that outage was reported. A cluster
// without a quorum does not always say which members it has lost.
func (c comparison) attachToKnownOutages() {
	known := map[string]*Problem{}
	for _, update := range c.updates {
		if update.current != nil && update.current.News.Cluster != nil && update.stored.isOpen() && !update.isShown() {
			known[update.current.Entry] = &update.problem
		}
	}

	for _, update := range c.updates {
		if update.tell != report.ChangeNew || update.stored.isActive() {
			continue
		}
		if outage := known[update.current.Entry]; outage != nil && !update.current.News.Harm.Exceeds(outage.News.Harm) {
			update.isKnownByIncident = true
			update.problem.Entry, update.problem.Since, update.problem.Reported = outage.Entry, outage.Since, outage.Reported
		}
	}
}

// attachToUnseenCause moves a new problem to the entry of a cause that this run does not check, if a complete run has found
// it as a consequence of that. It is no news then, unless the message about the cause was lost.
func (c comparison) attachToUnseenCause(update *problemUpdate) {
	key := update.problem.Key()
	for _, other := range c.updates {
		cause := &other.problem
		if !other.isUndecided() || !slices.Contains(cause.News.Explains, key) {
			continue
		}

		update.problem.Entry, update.problem.Reported = cause.Entry, cause.Reported
		if cause.Course.IsUntold {
			cause.follow(stateUntold, eventExplained)
			continue
		}

		update.isKnownByIncident = true
		cause.News.Explains = xslices.Filter(cause.News.Explains, func(explained string) bool { return explained != key })
	}
}

// postponeAftermath leaves a new warning to a later run if it is what remains of a failure in an incident that has just ended,
// such as the restarts of a unit. It usually ends by itself.
func (c comparison) postponeAftermath() {
	wasExplained := map[string]bool{}
	for _, update := range c.updates {
		if update.problem.stateAt(c.run.Started) == stateAbsent {
			for _, key := range update.problem.News.Explains {
				wasExplained[key] = true
			}
		}
	}

	for _, update := range c.updates {
		isNewWarning := update.tell == report.ChangeNew && !update.stored.isActive() && update.current.Status == checks.Warn
		if isNewWarning && update.current.News.Harm == news.Harmless && wasExplained[update.current.Key()] {
			*update = *newUpdate(update.stored)
		}
	}
}

// silenceSecondaryProblems hides the changes of secondary problems whose cause goes on without news.
func (c comparison) silenceSecondaryProblems() {
	hasQuietCause, hasNews := map[string]bool{}, map[string]bool{}
	for _, update := range c.updates {
		if update.isSecondary() {
			continue
		}
		for _, entry := range update.entries() {
			hasNews[entry] = hasNews[entry] || update.isShown()
			hasQuietCause[entry] = hasQuietCause[entry] || update.current != nil || update.problem.Flapping
		}
	}

	for _, update := range c.updates {
		isQuiet := func(entry string) bool { return hasQuietCause[entry] && !hasNews[entry] }
		if update.isShown() && update.isSecondary() && slices.ContainsFunc(update.entries(), isQuiet) {
			update.isKnownByIncident = true
			update.problem.Reported = c.run.Started
		}
	}
}

// showOutlivingProblems shows the secondary problems that go on after their cause has ended. The reader has no fix for
// them, and may never have heard of them.
func (c comparison) showOutlivingProblems() {
	hasEnded := map[string]bool{}
	for _, update := range c.updates {
		if update.isShown() && update.current == nil && !update.isSecondary() {
			hasEnded[update.problem.Entry] = true
		}
	}

	for _, update := range c.updates {
		if !update.isShown() && update.isPromoted() && hasEnded[update.stored.Entry] && update.current.Status == checks.Fail {
			update.tell, update.isKnownByIncident = report.ChangeReminder, false
		}
	}
}

// closeEndedIncidents notes that an incident's harm has ended or is accepted, in those of its problems that this run could not
// check. A later run then does not report that again.
func (c comparison) closeEndedIncidents() {
	hasEnded, goesOn := map[string]bool{}, map[string]bool{}
	for _, update := range c.updates {
		isEnd := update.isShown() && !update.problem.isOpen() && update.problem.News.IsUrgent()
		for _, entry := range update.entries() {
			hasEnded[entry] = hasEnded[entry] || isEnd
			goesOn[entry] = goesOn[entry] || update.current != nil && update.current.News.IsUrgent()
		}
	}

	for _, update := range c.updates {
		if problem := &update.problem; update.isUndecided() && hasEnded[problem.Entry] && !goesOn[problem.Entry] {
			problem.follow(problem.stateAt(c.run.Started), eventIncidentEnded)
		}
	}
}

// shareReminders starts the time until the next reminder anew for all problems of an incident that is being reported.
func (c comparison) shareReminders() {
	isReported := map[string]bool{}
	for _, update := range c.updates {
		if update.isShown() && update.current != nil {
			isReported[update.problem.Entry] = true
		}
	}

	for _, update := range c.updates {
		if problem := &update.problem; problem.Entry != "" && isReported[problem.Entry] {
			problem.Reported = c.run.Started
		}
	}
}
