// Package history remembers findings from one run to the next, to report what has changed and how values develop.
//
// A [Store] is a directory with one compressed file for each [Run]. The newest file is also the state: it lists
// the known problems, and when each was last shown. So no two files can disagree, and a damaged file costs only
// one run. See store.go and read.go.
//
// [Run.Advance] compares a new report with the last run. It returns the next Run to store, and the changes to
// show, which include reminders and leave out the noise of flapping problems. See history.go and problem.go.
//
// [Trends] follows each measured value through the stored runs, for the sparklines of [WriteTerminal] and the
// curves of [Charts].
package history

import (
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
	"carbonio-check/runner"
)

// Schema identifies the format in which runs are written. The code in read.go reads every released format.
const Schema = "carbonio-check/history/v1"

// A Run is the stored record of one run. The order of the fields matters: decodeRunSummary stops reading at Problems,
// so the summary fields must come before it.
type Run struct {
	Schema  string    `json:"schema"`
	Started time.Time `json:"started"`
	Tool    string    `json:"tool"`  // the version of carbonio-check
	Nodes   []string  `json:"nodes"` // the nodes that ran probes
	// Machine identifies the computer on which a single-node run took place, so that it is recognised after a hostname
	// change.
	Machine string         `json:"machine,omitempty"`
	Verdict runner.Verdict `json:"verdict"`
	Summary report.Summary `json:"summary"`

	// Told is the start time of the last run whose changes were shown to the user.
	Told time.Time `json:"told"`
	// Problems lists the problems that the user has been told about, including recently fixed ones. A problem that
	// appeared in a run whose changes were not shown is left out, so that the next run still reports it as new.
	Problems []Problem     `json:"problems"`
	Measured []Measurement `json:"measured"`
}

// A Measurement is one value that a check measured.
type Measurement struct {
	Metric  string  `json:"metric"`
	Target  string  `json:"target,omitempty"`
	Vantage string  `json:"vantage,omitempty"`
	Value   float64 `json:"value"`
}

// seriesKey returns a string that is the same for the measurements of one metric, target and probing node in all runs.
func (m Measurement) seriesKey() string { return m.Metric + "\x00" + m.Target + "\x00" + m.Vantage }

// Advance compares the current report with r, the previous run. It returns the new run to store, and the changes to
// show. A lasting problem is shown again once remindAfter has passed since it was last shown.
func (r Run) Advance(current report.Report, remindAfter time.Duration) (Run, []report.Change) {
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

	var changesToShow []report.Change
	for _, update := range r.matchProblemsWithReport(current) {
		problem := update.problem
		if change, show := problem.applyRunResult(update.change, update.isPresent, next.Started, remindAfter); show {
			changesToShow = append(changesToShow, change)
		}
		if problem.wasRecentlyPresent() {
			next.Problems = append(next.Problems, problem)
		}
	}
	return next, changesToShow
}

// A problemUpdate pairs a problem with what the current report says about it.
type problemUpdate struct {
	problem   Problem
	change    *report.Change // nil if report.Compare found no change
	isPresent bool           // the current report has the problem
}

// matchProblemsWithReport pairs each problem with what the current report says about it. It covers the problems of the
// earlier run r and those of the current report. The result is in the order of the report's findings, followed by the
// problems that the report no longer mentions.
func (r Run) matchProblemsWithReport(current report.Report) []*problemUpdate {
	updates := map[string]*problemUpdate{}
	var active []report.Known
	for _, problem := range r.Problems {
		updates[problem.Key()] = &problemUpdate{problem: problem}
		if problem.wasPresentInLastRun() || problem.Flapping {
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
		updates[change.Key()].change = &change
	}
	for _, known := range current.KnownProblems() {
		updates[known.Key()].problem.Known = known
		updates[known.Key()].isPresent = true
	}

	// The history of a predecessor goes on under the new name. Its own entry would be reported as fixed a second time.
	for _, predecessor := range predecessors {
		if update := updates[predecessor.Key()]; update != nil && !update.isPresent && update.change == nil {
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

// WithChangesUnreported returns a copy of the run whose list of problems is taken from the previous run. Store this
// copy if the run's changes were not shown to anybody. The next run then reports the same changes as new.
func (r Run) WithChangesUnreported(previous Run) Run {
	r.Told = previous.Told
	r.Problems = previous.Problems
	return r
}

// collectMeasurements returns all values that the report's checks measured, sorted by metric, target and probing node.
func collectMeasurements(current report.Report) []Measurement {
	var measurements []Measurement
	for _, result := range current.Findings {
		for metric, value := range result.Measured {
			measurements = append(measurements, Measurement{metric, result.Target, result.Vantage, value})
		}
	}

	slices.SortStableFunc(measurements, func(a, b Measurement) int {
		return strings.Compare(a.seriesKey(), b.seriesKey())
	})
	return measurements
}
