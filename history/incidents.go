package history

// This file keeps one incident from being reported twice. Its problems may come and go one by one, and the daily run
// may head it with a cause that the five-minute run does not check.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
)

// reportByIncident applies the rules of this file, once each problem has been updated.
func (c comparison) reportByIncident() {
	c.attachToNewCauses()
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
		if cause == nil || !update.isUndecided() || symptom.Entry == cause.problem.Entry {
			continue
		}
		symptom.Entry = cause.problem.Entry

		isTold := symptom.wasFoundByOutagesRun() && !symptom.Course.IsUntold && !harmsMore(cause.current.News, symptom.News)
		if isTold && cause.change.Kind == report.ChangeNew {
			cause.isShown = false
			cause.problem.Since, cause.problem.Reported = symptom.Since, symptom.Reported
		}
	}
}

// attachToUnseenCause silences a new problem if a complete run has reported it as the consequence of a cause that this run
// does not check.
func (c comparison) attachToUnseenCause(update *problemUpdate) {
	key := update.problem.Key()
	for _, other := range c.updates {
		cause := &other.problem
		if other.isUndecided() && !cause.Course.IsUntold && slices.Contains(cause.News.Explains, key) {
			cause.News.Explains = xslices.Filter(cause.News.Explains, func(explained string) bool { return explained != key })
			update.problem.Entry = cause.Entry
			update.problem.Reported = cause.Reported
			update.isShown = false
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
			hasNews[entry] = hasNews[entry] || update.isShown
			hasQuietCause[entry] = hasQuietCause[entry] || update.current != nil || update.problem.Flapping
		}
	}

	for _, update := range c.updates {
		isQuiet := func(entry string) bool { return hasQuietCause[entry] && !hasNews[entry] }
		if update.isShown && update.isSecondary() && slices.ContainsFunc(update.entries(), isQuiet) {
			update.isShown = false
			update.problem.Reported = c.run.Started
		}
	}
}

// showOutlivingProblems shows the secondary problems that go on after their cause has ended. The reader has no fix for
// them, and may never have heard of them.
func (c comparison) showOutlivingProblems() {
	hasEnded := map[string]bool{}
	for _, update := range c.updates {
		if update.isShown && update.current == nil && !update.isSecondary() {
			hasEnded[update.problem.Entry] = true
		}
	}

	for _, update := range c.updates {
		if !update.isShown && update.isPromoted() && hasEnded[update.formerEntry] && update.current.Status == checks.Fail {
			update.isShown, update.change.Kind = true, report.ChangeReminder
		}
	}
}

// closeEndedIncidents notes the end of an incident's harm in those of its problems that this run could not check, so that a
// later run does not report that end again.
func (c comparison) closeEndedIncidents() {
	hasEnded, goesOn := map[string]bool{}, map[string]bool{}
	for _, update := range c.updates {
		isEnd := update.isShown && !update.problem.isOpen() && !update.isWaived && update.problem.News.Harm != news.Harmless
		for _, entry := range update.entries() {
			hasEnded[entry] = hasEnded[entry] || isEnd
			goesOn[entry] = goesOn[entry] || update.current != nil && update.current.News.Harm != news.Harmless
		}
	}

	for _, update := range c.updates {
		if problem := &update.problem; update.isUndecided() && hasEnded[problem.Entry] && !goesOn[problem.Entry] {
			problem.Course.IsEndTold = true
			problem.News.Harm, problem.News.Services, problem.News.Explains = news.Harmless, nil, nil
		}
	}
}

// shareReminders starts the time until the next reminder anew for all problems of an incident that is being reported.
func (c comparison) shareReminders() {
	isReported := map[string]bool{}
	for _, update := range c.updates {
		if update.isShown && update.current != nil {
			isReported[update.problem.Entry] = true
		}
	}

	for _, update := range c.updates {
		if problem := &update.problem; problem.Entry != "" && isReported[problem.Entry] {
			problem.Reported = c.run.Started
		}
	}
}
