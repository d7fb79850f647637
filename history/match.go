package history

import (
	"slices"

	"carbonio-check/internal/model/custom"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
)

// A problemUpdate pairs a problem with what the current report says about it.
type problemUpdate struct {
	// stored is the problem as the earlier run has left it, and problem as this one will.
	stored, problem Problem
	// current is nil unless the report has the problem.
	current *report.Known
	// change is the difference that report.Compare has found. It may have no kind.
	change   report.Change
	isWaived bool

	// event and tell are those of the problem's transition.
	event event
	tell  report.ChangeKind
	// isKnownByIncident is set if the reader has heard the news through another problem of the incident.
	isKnownByIncident bool
}

func newUpdate(stored Problem) *problemUpdate { return &problemUpdate{stored: stored, problem: stored} }

func (u *problemUpdate) isShown() bool { return u.tell != noChange && !u.isKnownByIncident }

// toChange returns what the reader is shown.
func (u *problemUpdate) toChange() report.Change {
	change := u.change
	change.Kind, change.Since = u.tell, u.problem.Since
	if u.current == nil {
		change.IsLate = u.stored.Course.IsUntold
		change.News.IsRemoved = u.event == eventRemoved && u.problem.Check == custom.CheckID
		return change
	}

	change.Result, change.News = u.current.Result, u.current.News
	if u.stored.isActive() && u.stored.News.AreKnown() {
		change.FormerNews = u.stored.News
	}
	return change
}

// isUndecided reports whether the run has neither found an open problem, nor shown that it has ended.
func (u *problemUpdate) isUndecided() bool {
	return u.problem.isOpen() && u.current == nil && u.event != eventInapplicable
}

// isHarmful reports whether the problem may harm users or stops a cluster, or did so when the reader was last told.
func (u *problemUpdate) isHarmful() bool {
	if u.stored.isActive() && u.stored.News.IsUrgent() {
		return true
	}
	if u.current == nil {
		return false
	}

	// Only a full run can see that users get another certificate, so its word stands while the problem is the same.
	isKnownAsHarmless := u.current.News.MayBeBehindBalancer && u.stored.isOpen() && u.stored.Fingerprint == u.current.Fingerprint
	return u.current.News.IsUrgent() && !isKnownAsHarmless
}

func (u *problemUpdate) isSecondary() bool {
	if u.current != nil {
		return u.current.News.IsSecondary
	}
	return u.problem.News.IsSecondary
}

// isPromoted reports whether a secondary problem has become a cause.
func (u *problemUpdate) isPromoted() bool {
	return u.stored.isOpen() && u.stored.News.IsSecondary && !u.isSecondary()
}

// entries returns the entries to which the problem belongs. A run of some checks may head it differently than the state.
func (u *problemUpdate) entries() []string {
	entries := []string{u.problem.Entry}
	if u.current != nil {
		entries = append(entries, u.current.Entry)
	}
	return xslices.Filter(entries, func(entry string) bool { return entry != "" })
}

// matchProblemsWithReport pairs each problem with what the current report says about it. It covers the problems of the
// earlier run r and those of the current report. The result is in the order of the report's findings, followed by the
// problems that the report no longer mentions.
func (r Run) matchProblemsWithReport(current report.Report) []*problemUpdate {
	updates := map[string]*problemUpdate{}
	var active []report.Known
	for _, problem := range r.Problems {
		updates[problem.Key()] = newUpdate(problem)
		if problem.isActive() {
			problem.BlockedInRun = r.Summary.Blocked
			active = append(active, problem.Known)
		}
	}

	var predecessors []report.Known
	for _, change := range report.Compare(active, current) {
		if len(change.Predecessors) > 0 {
			updates[change.Key()] = newUpdate(oldestProblem(change.Predecessors, updates))
			predecessors = append(predecessors, change.Predecessors...)
		}
		if updates[change.Key()] == nil {
			updates[change.Key()] = &problemUpdate{}
		}
		updates[change.Key()].change = change
	}
	for _, known := range current.KnownProblems() {
		updates[known.Key()].current = &known
	}

	// The history of a predecessor goes on under the new name. Its own entry would be reported as fixed a second time.
	for _, predecessor := range predecessors {
		if update := updates[predecessor.Key()]; update != nil && update.current == nil && update.change.Kind == noChange {
			delete(updates, predecessor.Key())
		}
	}

	var ordered []*problemUpdate
	takeOnce := func(key string) {
		if update := updates[key]; update != nil {
			ordered = append(ordered, update)
			delete(updates, key)
		}
	}
	for _, result := range current.Findings {
		if update := updates[result.Key()]; update != nil {
			update.isWaived = result.Waived != nil
		}
		takeOnce(result.Key())
	}
	for _, problem := range r.Problems {
		takeOnce(problem.Key())
	}
	return ordered
}

// oldestProblem returns the stored entry of the known problem that began first.
func oldestProblem(known []report.Known, updates map[string]*problemUpdate) Problem {
	problems := xslices.Map(known, func(k report.Known) Problem { return updates[k.Key()].problem })
	return slices.MinFunc(problems, func(a, b Problem) int { return a.Since.Compare(b.Since) })
}
