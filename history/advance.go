package history

// This file decides which differences between two runs are news.

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
)

const noChange report.ChangeKind = ""

// Advance compares the current report with r, the previous run. It returns the new run to store, and the changes to
// show. A lasting problem is shown again once remindAfter has passed since it was last shown.
func (r Run) Advance(current report.Report, remindAfter time.Duration) (Run, []report.Change) {
	return r.AdvanceBy(current, news.Rules{RemindAfter: remindAfter, RemindOfOutageAfter: remindAfter})
}

// AdvanceBy is like [Run.Advance], but takes all rules of a scheduled run.
func (r Run) AdvanceBy(current report.Report, rules news.Rules) (Run, []report.Change) {
	next := Run{
		Schema:   Schema,
		Started:  current.Run.Started,
		Tool:     current.Run.Tool,
		Nodes:    current.VantageNames(),
		Verdict:  current.Verdict,
		Summary:  current.Summary,
		Told:     current.Run.Started,
		Measured: collectMeasurements(current),
	}

	c := comparison{run: current.Run, rules: rules, updates: r.matchProblemsWithReport(current)}
	c.forgetUnrequestedChecks(current)
	for _, update := range c.updates {
		c.apply(update)
	}
	if rules.ByIncident || rules.OnlyHarm {
		c.reportByIncident()
	}

	var changes []report.Change
	for _, update := range c.updates {
		problem := &update.problem
		if update.isShown {
			problem.Reported = next.Started
			update.change.Since = problem.Since
			changes = append(changes, update.change)
		}
		if problem.isActive() || update.isWaived && problem.Waived != nil || len(problem.recentOnsets(next.Started)) > 0 {
			next.Problems = append(next.Problems, *problem)
		}
	}
	return next, changes
}

// A comparison takes the stored problems through one more run.
type comparison struct {
	run     report.RunInfo
	rules   news.Rules
	updates []*problemUpdate
}

func (c comparison) isPartialRun() bool { return len(c.run.Asked) > 0 }

// forgetUnrequestedChecks removes the changes that only say that the run has left a check out. A run of some checks says
// nothing about the others.
func (c comparison) forgetUnrequestedChecks(current report.Report) {
	if !c.isPartialRun() && len(c.run.Skipped) == 0 {
		return
	}

	hasRun := map[string]bool{}
	for _, result := range current.Findings {
		hasRun[result.Check] = true
	}

	for _, update := range c.updates {
		if update.change.Kind == report.ChangeUnchecked && (!hasRun[update.problem.Check] || c.rules.OnlyHarm) {
			update.change = report.Change{}
			update.problem.Unchecked = update.problem.Unchecked || !c.isPartialRun() // It may be skipped for good.
		}
	}
}

// apply updates a problem with what the run says about it, and decides whether to show that.
func (c comparison) apply(update *problemUpdate) {
	problem, change := &update.problem, &update.change
	if c.rules.OnlyHarm && !update.concernsUsers() {
		return
	}

	switch {
	case update.current != nil:
		c.applyPresence(update)
	case change.Kind == noChange: // The check was unknown, blocked by another failure, or left out.
		problem.Course.IsUnseen = problem.isOpen() && (problem.Course.IsUnseen || !c.isPartialRun())
	case change.Kind == report.ChangeUnchecked:
		update.isShown = problem.recordUnchecked()
	case change.Kind == report.ChangeWaived:
		update.isShown = !c.rules.OnlyHarm && !problem.Course.IsUntold
		problem.recordWaiver(change.Result)
	default:
		change.IsLate = problem.Course.IsUntold
		if problem.News.IsEvent {
			change.Kind = report.ChangeGone
		}
		update.isShown = problem.recordAbsence(c.run.Started)
	}
}

func (c comparison) applyPresence(update *problemUpdate) {
	problem, change := &update.problem, &update.change
	stored := *problem
	if stored.isOpen() && stored.News.IsSecondary {
		update.formerEntry = stored.Entry
	}

	current := stored.withProvenHarm(*update.current, c.isPartialRun())
	if stored.isOpen() && len(stored.News.Failures) > 0 {
		// One of several failures may leave the log before the others are fixed.
		current.News.Failures = current.News.Failures.With(stored.News.Failures)
	}
	if c.rules.OnlyHarm {
		current.Fingerprint = ""
	}

	difference := change.Kind
	if difference == report.ChangeModified && c.isOnlyReworded(stored, *update.current) {
		difference = noChange
	}

	change.Kind = problem.recordPresence(current, difference, c.run.Started, c.rules)
	problem.Course.IsUnseen = stored.hasOnlyAged(*update.current)
	change.Result, change.News = update.current.Result, update.current.News
	if stored.isActive() && stored.News.AreKnown() {
		change.FormerNews = stored.News
	}
	update.isShown = change.Kind != noChange

	if !c.rules.OnlyHarm {
		return
	}
	if stored.isOpen() && stored.News.AreKnown() && (change.Kind == noChange || change.Kind == report.ChangeReminder) {
		problem.Known = stored.Known
		if update.isPromoted() {
			problem.News = current.News
		}
	}
	if !stored.isActive() {
		c.attachToUnseenCause(update)
	}
}

// isOnlyReworded reports whether a problem may differ from the stored one although nothing has happened. A run of the
// five-minute timer sees less than a complete one, and releases up to 0.5.0 identified some events by other facts.
func (c comparison) isOnlyReworded(stored Problem, current report.Known) bool {
	return c.rules.OnlyHarm || stored.hasOnlyAged(current) || current.News.IsEvent && !stored.News.AreKnown()
}

// WithChangesUnreported returns a copy of the run whose list of problems is taken from the previous run. Store this
// copy if the run's changes were not shown to anybody. The next run then reports the same changes as new.
func (r Run) WithChangesUnreported(previous Run) Run {
	r.Told = previous.Told
	r.Problems = previous.Problems
	return r
}

// WithChangesUndelivered is like [Run.WithChangesUnreported], but keeps the new failures, harm and events. A later run
// reports them even if they have ended by then.
func (r Run) WithChangesUndelivered(previous Run) Run {
	isKnown := map[string]bool{}
	for _, problem := range previous.Problems {
		isKnown[problem.Key()] = problem.isActive()
	}

	var untold []Problem
	isUntold := map[string]bool{}
	for _, problem := range r.Problems {
		matters := problem.Status == checks.Fail || problem.News.Harm != news.Harmless || problem.News.IsEvent
		if problem.isOpen() && matters && !isKnown[problem.Key()] {
			problem.Flapping = false
			problem.Course.IsUntold = true
			untold = append(untold, problem)
			isUntold[problem.Key()] = true
		}
	}

	r = r.WithChangesUnreported(previous)
	r.Problems = append(xslices.Filter(r.Problems, func(problem Problem) bool { return !isUntold[problem.Key()] }), untold...)
	return r
}

// OpenIncidents returns the leading problem of each incident that still needs a fix, also from checks that the run has
// left out.
func (r Run) OpenIncidents() []report.Known {
	var open []report.Known
	isListed := map[string]bool{}
	for _, problem := range r.Problems {
		isInDoubt := problem.Unchecked || problem.Course.IsUnseen || problem.Course.IsEndTold
		if !problem.isOpen() || isInDoubt || problem.News.IsEvent || problem.News.IsSecondary || problem.Entry != "" && isListed[problem.Entry] {
			continue
		}
		isListed[problem.Entry] = true
		open = append(open, problem.Known)
	}
	return open
}
