package history

import (
	"slices"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
)

// A problemUpdate pairs a problem with what the current report says about it.
type problemUpdate struct {
	problem Problem
	// current is nil unless the report has the problem.
	current *report.Known
	// change has no kind if report.Compare found no difference.
	change   report.Change
	isWaived bool
	// formerEntry is the problem's entry in the earlier run, if it was secondary there.
	formerEntry string
	// isShown is set once the change has turned out to be news.
	isShown bool
}

// isUndecided reports whether the run has neither found an open problem, nor shown that it has ended.
func (u *problemUpdate) isUndecided() bool {
	return u.problem.isOpen() && u.current == nil && u.change.Kind == noChange
}

// concernsUsers reports whether the problem harms users, or did so when they were last told.
func (u *problemUpdate) concernsUsers() bool {
	return u.current != nil && u.current.News.HarmsUsers() || u.problem.isActive() && u.problem.News.HarmsUsers()
}

func (u *problemUpdate) isSecondary() bool {
	if u.current != nil {
		return u.current.News.IsSecondary
	}
	return u.problem.News.IsSecondary
}

// isPromoted reports whether a secondary problem has become a cause.
func (u *problemUpdate) isPromoted() bool { return u.formerEntry != "" && !u.isSecondary() }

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
		updates[problem.Key()] = &problemUpdate{problem: problem}
		if problem.isActive() {
			problem.BlockedInRun = r.Summary.Blocked
			active = append(active, problem.Known)
		}
	}

	var predecessors []report.Known
	for _, change := range report.Compare(active, current) {
		if len(change.Predecessors) > 0 {
			updates[change.Key()] = &problemUpdate{problem: oldestProblem(change.Predecessors, updates)}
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
