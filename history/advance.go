package history

// This file decides which differences between two runs are news.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
)

// Advance compares the current report with r, the previous run. It returns the new run to store, and the changes that
// the rules ask to show.
func (r Run) Advance(current report.Report, rules news.Rules) (Run, []report.Change) {
	next := Run{
		Schema:   Schema,
		Started:  current.Run.Started,
		Tool:     current.Run.Tool,
		Nodes:    current.VantageNames(),
		Targets:  mergeTargets(r.Targets, current.Run.Targets),
		Verdict:  current.Verdict,
		Summary:  current.Summary,
		Told:     current.Run.Started,
		Measured: collectMeasurements(current),

		OnlyOutages: rules.Kind == runkind.Outages,
		AllChecks:   len(current.Run.Asked) == 0 && rules.Kind != runkind.Outages,
		Simulated:   current.Run.Simulated,
		config:      rules.Config,
	}

	c := comparison{
		run:     current.Run,
		nodes:   current.AllNodeNames(),
		rules:   rules,
		updates: r.matchProblemsWithReport(current),
		hasRun:  map[string]bool{},
	}
	for _, result := range current.Findings {
		c.hasRun[result.Check] = true
	}

	next.Found = listSightings(c.listCurrentProblems())

	var overloadChanges, departures []report.Change
	next.NodeLists, departures = followNodes(r.NodeLists, current)
	next.Overload, overloadChanges = c.takeOverload(r.Overload)

	for _, update := range c.updates {
		if rules.Kind == runkind.Outages {
			c.applyIfHarmful(update)
		} else {
			c.apply(update)
		}
	}
	if rules.ByIncident || rules.Kind == runkind.Outages {
		c.reportByIncident()
	}

	var changes []report.Change
	for _, update := range c.updates {
		problem := &update.problem
		if update.isShown() {
			problem.Reported = next.Started
			changes = append(changes, update.toChange())
		}
		if problem.isActive() || update.isWaived && problem.Waived != nil || len(problem.recentOnsets(next.Started)) > 0 {
			next.Problems = append(next.Problems, *problem)
		}
	}
	return next, slices.Concat(departures, changes, overloadChanges)
}

// A comparison takes the stored problems through one more run.
type comparison struct {
	run     report.RunInfo
	nodes   []string
	rules   news.Rules
	updates []*problemUpdate
	// hasRun holds the IDs of the checks that have a result.
	hasRun map[string]bool
}

func (c comparison) isPartialRun() bool { return len(c.run.Asked) > 0 }

func (c comparison) listCurrentProblems() []report.Known {
	found := xslices.Filter(c.updates, func(update *problemUpdate) bool { return update.current != nil })
	return xslices.Map(found, func(update *problemUpdate) report.Known { return *update.current })
}

// apply takes a problem through one transition.
func (c comparison) apply(update *problemUpdate) {
	from := update.problem.stateAt(c.run.Started)
	if update.current != nil {
		update.event = c.recordFinding(update, from)
	} else {
		update.event = c.recordMiss(update)
	}

	if c.belongsToAnotherJob(update) {
		update.problem, update.event = update.stored, eventOutOfSight
	} else if update.current != nil {
		update.problem.recordConfig(c.rules.Config, update.event)
	}
	update.tell = update.problem.follow(from, update.event)
}

// applyIfHarmful is apply for the five-minute run. That run sees less than the daily one, so it keeps the stored description
// of a problem that has no news, and stores no fingerprint for the daily run to compare.
func (c comparison) applyIfHarmful(update *problemUpdate) {
	if !update.isHarmful() {
		return
	}

	c.apply(update)
	if update.current == nil {
		return
	}

	problem, stored := &update.problem, &update.stored
	problem.Fingerprint = ""

	// Only the first run after an upgrade recognizes what this timer has found under another name, so the new name must stay.
	if stored.wasFoundByOutagesRun() && stored.Key() != problem.Key() {
		return
	}
	if stored.isOpen() && stored.News.AreKnown() && (update.tell == noChange || update.tell == report.ChangeReminder) {
		facts := problem.News
		problem.Known = stored.Known
		if update.isPromoted() {
			problem.News = facts
		}
	}
}

// WithChangesUnreported returns a copy of the run whose list of problems is taken from the previous run. Store this
// copy if the run's changes were not shown to anybody. The next run then reports the same changes as new.
func (r Run) WithChangesUnreported(previous Run) Run {
	r.Told = previous.Told
	r.Problems = previous.Problems
	r.NodeLists = previous.NodeLists
	r.Overload.Told = previous.Overload.Told
	return r
}

// WithChangesUndelivered is like [Run.WithChangesUnreported], but keeps the new failures, harm and events. A later run
// reports them even if they have ended by then.
func (r Run) WithChangesUndelivered(previous Run) Run {
	isKnown := map[string]bool{}
	for _, problem := range previous.Problems {
		isKnown[problem.Key()] = problem.isActive() && !problem.Course.IsUntold
	}

	var untold []Problem
	isUntold := map[string]bool{}
	for _, problem := range r.Problems {
		// A standby that has lost its network doubts every service, and cannot send that. Its return is no news.
		isMereDoubt := r.OnlyOutages && problem.News.MayHarm
		matters := problem.Status == checks.Fail && !isMereDoubt || problem.News.Harm != news.Harmless || problem.News.IsEvent
		if problem.isOpen() && !problem.Course.IsEndTold && matters && !isKnown[problem.Key()] {
			problem.follow(problem.stateAt(r.Started), eventUndelivered)
			untold = append(untold, problem)
			isUntold[problem.Key()] = true
		}
	}

	r = r.WithChangesUnreported(previous)
	r.Problems = append(xslices.Filter(r.Problems, func(problem Problem) bool { return !isUntold[problem.Key()] }), untold...)
	return r
}

// OpenIncidents returns the leading problem of each incident that still needs a fix, also from checks that the run has
// left out. Another configuration's problems are omitted, because its job may no longer exist to end them.
func (r Run) OpenIncidents() []report.Known {
	var open []report.Known
	isListed := map[string]bool{}
	for _, problem := range r.Problems {
		isPresent := slices.Contains(present, problem.stateAt(r.Started)) && problem.isKnownTo(r.config)
		if !isPresent || problem.News.IsEvent || problem.News.IsSecondary || problem.Entry != "" && isListed[problem.Entry] {
			continue
		}
		isListed[problem.Entry] = true
		open = append(open, problem.Known)
	}
	return open
}
