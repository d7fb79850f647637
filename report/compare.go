package report

// This file compares the problems of a report with the problems of an earlier run.
//
// A problem is recognised by its check, target and probing node, and never by its text. A problem counts as fixed only
// if the check now passes. It is not enough that the target is missing from the later run: a missing disk, for example,
// may be healthy, but it may also be unmounted or no longer checked.

import (
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/custom"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// A ChangeKind says how a finding differs from an earlier run.
type ChangeKind string

// The kinds of change, in the order in which they are shown.
const (
	ChangeNew       ChangeKind = "new"               // the problem is new, or has become worse
	ChangeModified  ChangeKind = "changed"           // the problem has other evidence or another cause, or is less serious
	ChangeSettled   ChangeKind = "settled"           // the problem no longer comes and goes, but stays
	ChangeReminder  ChangeKind = "still"             // the problem has lasted so long that it is shown again
	ChangeFlapping  ChangeKind = "flapping"          // the problem comes and goes
	ChangeWaived    ChangeKind = "waived"            // the problem is still present, but is now waived
	ChangeUnchecked ChangeKind = "no longer checked" // the check did not run, so the problem may still be present
	ChangeGone      ChangeKind = "gone"              // the problem's target has disappeared, without a pass
	ChangeFixed     ChangeKind = "fixed"             // the check now passes

	noChange ChangeKind = ""
)

// changeKinds lists all kinds of change in the order in which they are shown.
var changeKinds = []ChangeKind{
	ChangeNew, ChangeModified, ChangeSettled, ChangeReminder, ChangeFlapping,
	ChangeWaived, ChangeUnchecked, ChangeGone, ChangeFixed,
}

// A Change is a finding that differs from an earlier run.
// If the problem is no longer reported, Result is the one from the earlier run.
type Change struct {
	Kind ChangeKind
	Result
	Since  time.Time // when the problem was first found; zero if that is not known
	Reason string    // for ChangeUnchecked, why the check did not run
	// Predecessors are the problems as which another release reported this one. They get no ChangeGone or ChangeFixed,
	// unless they pass.
	Predecessors []Known
	// News are the facts of Result, and FormerNews those of the same problem in the earlier run.
	News, FormerNews news.Facts
	// IsLate is set if the problem has ended, and the message about its start could not be delivered.
	IsLate bool
}

// A Known is a problem that an earlier run reported, with some facts about that run. If a later run no longer reports
// the problem, these facts help to tell why: the problem is fixed, its target is gone, or its check did not run.
type Known struct {
	Result
	// Alone is set if the problem's check had no passing result on the same probing node. Such a check uses the faulty
	// item as its target, for example one line of a file. After the fix, the check passes with a different target. Any
	// pass of the check therefore means that the problem is fixed.
	Alone bool `json:"alone,omitempty"`
	// Given lists the optional inputs that the earlier run had, such as "inventory (-i)".
	// A later run without them checks less, so it cannot show that the problem is fixed.
	Given []string `json:"given,omitempty"`
	// Entry is the same for the problems that shared an entry, so that they also count as one when they end. It decides
	// no kind of change, and is empty in the state of releases up to 0.5.0.
	Entry string `json:"entry,omitempty"`
	// News is what a message needs to know about the problem.
	News news.Facts `json:"news,omitzero"`
	// BlockedInRun is the [Summary.Blocked] of the earlier run, and so the same for all its problems.
	BlockedInRun int `json:"-"`
}

// KnownProblems returns the report's problems in the form that [Compare] needs for a later run.
func (r Report) KnownProblems() []Known {
	hasPass := map[checkAndNodeKey]bool{}
	for _, result := range r.Findings {
		if result.Status == checks.Pass {
			hasPass[result.checkAndNodeKey()] = true
		}
	}

	overview, facts := r.overview(), r.newsFactsByKey()
	return xslices.Map(r.Problems(), func(problem Result) Known {
		return Known{
			Result:       problem,
			Alone:        !hasPass[problem.checkAndNodeKey()],
			Given:        r.Run.optionalInputNames(),
			Entry:        nameEntryAfter(overview.entryOf(&problem).headline()),
			News:         facts[problem.Key()],
			BlockedInRun: r.Summary.Blocked,
		}
	})
}

// optionalInputNames returns which of the optional inputs, the inventory and the configuration, this run had.
func (r RunInfo) optionalInputNames() []string {
	var inputs []string
	if r.Inventory != "" {
		inputs = append(inputs, "inventory (-i)")
	}
	if len(r.Config) > 0 {
		inputs = append(inputs, "configuration (-c)")
	}
	return inputs
}

// nameEntryAfter returns the [Known.Entry] of the problems that have the given head.
func nameEntryAfter(head *Result) string {
	return strings.TrimSpace(head.ref().String() + " " + head.Vantage)
}

// IsHead reports whether the problem is known to head its entry.
func (k Known) IsHead() bool { return k.Entry == nameEntryAfter(&k.Result) }

// WasHead reports whether the problem is known to have headed its entry in the earlier run.
func (c Change) WasHead() bool { return c.earlierEntry == nameEntryAfter(&c.Result) }

// Compare returns how the current report differs from an earlier run that had the given problems. An earlier problem
// counts as unchanged if its check could not decide this time, because the result is unknown or another failure blocked
// the check. A problem that another release attributed to another cause counts as modified, and not as new.
func Compare(earlier []Known, current Report) []Change {
	var predecessors map[string][]Known
	if isFromAnotherRelease(earlier, current) {
		comparison := newReleaseComparison(earlier, current)
		predecessors = comparison.findPredecessors(comparison.inferConsequences())
	}
	return listChanges(earlier, current, predecessors)
}

// compareReports is like [Compare], but has the whole earlier report, and so need not infer its consequences.
func compareReports(before, after Report, renames NodeRenames) []Change {
	earlier := before.KnownProblems()
	for i := range earlier {
		earlier[i].Result = renames.Result(earlier[i].Result)
	}

	var predecessors map[string][]Known
	if isFromAnotherRelease(earlier, after) {
		predecessors = newReleaseComparison(earlier, after).findPredecessors(listConsequences(before, renames))
	}
	return listChanges(earlier, after, predecessors)
}

// listChanges returns the changes since the earlier problems. The map has the predecessors of current problems by key.
func listChanges(earlier []Known, current Report, predecessors map[string][]Known) []Change {
	earlierByKey := map[string]Known{}
	for _, problem := range earlier {
		earlierByKey[problem.Key()] = problem
	}
	nodes := newNodeNameSet(current.AllNodeNames())
	outcomes := newCheckSummaryIndex(current)

	var changes []Change
	isInCurrent := map[string]bool{}
	for _, result := range current.Findings {
		isInCurrent[result.Key()] = true

		var change Change
		if problem, wasKnown := earlierByKey[result.Key()]; wasKnown {
			change = compareResults(problem.Result, result, nodes)
			if len(problem.News.Failures) > 0 && !result.hasProblemStatus() && result.BlockedBy == nil {
				change = Change{Result: problem.Result}
				change.Kind, change.Reason = outcomes.explainFailedAttempts(problem)
			}
		} else if result.IsProblem() {
			change = Change{Kind: ChangeNew, Result: result, Predecessors: predecessors[result.Key()]}
			for _, predecessor := range change.Predecessors {
				change.Kind = ChangeModified
				isInCurrent[predecessor.Key()] = true
			}
		}

		if change.Kind != noChange {
			changes = append(changes, change)
		}
	}

	for _, problem := range earlier {
		if isInCurrent[problem.Key()] {
			continue
		}
		if kind, reason := outcomes.explainAbsentProblem(problem); kind != noChange {
			changes = append(changes, Change{Kind: kind, Result: problem.Result, Reason: reason})
		}
	}

	facts := current.newsFactsByKey()
	for change := range xslices.Pointers(changes) {
		if problem, wasKnown := earlierByKey[change.Key()]; wasKnown {
			change.earlierEntry = problem.Entry
			change.FormerNews = current.formerNewsFacts(problem)
		}

		var isPresent bool
		if change.News, isPresent = facts[change.Key()]; !isPresent {
			change.News = change.FormerNews
		}
	}
	return changes
}

// compareResults returns the change from an earlier problem to the current result with the same key.
// Its Kind is noChange if there is nothing to report.
func compareResults(earlier, current Result, nodes nodeNameSet) Change {
	switch {
	case current.Waived != nil:
		return Change{Kind: ChangeWaived, Result: current}
	case earlier.Stopped && current.showsNoOutage:
		return Change{Kind: ChangeFixed, Result: earlier}
	case !current.IsProblem() && current.BlockedBy != nil, current.sawNothing:
		return Change{}
	case current.endsProblem:
		return Change{Kind: ChangeGone, Result: earlier}
	case current.Status == checks.Skip:
		return Change{Kind: ChangeUnchecked, Result: earlier, Reason: current.Message}
	case current.Status == checks.Pass:
		return Change{Kind: ChangeFixed, Result: earlier}
	case judged.Severity(current.Status) > judged.Severity(earlier.Status), current.isNewOutageSince(earlier.Stopped):
		return Change{Kind: ChangeNew, Result: current}
	case current.Status != earlier.Status, current.hasChangedSince(earlier, nodes):
		return Change{Kind: ChangeModified, Result: current}
	}
	return Change{}
}

// isNewOutageSince reports whether a failure has grown into an outage. A stopped mailstore, MTA or proxy has not: it is
// the same failure whether or not a run can tell that there is no other, which releases up to 0.4.0 never could.
func (r Result) isNewOutageSince(wasOutage bool) bool { return r.Stopped && !r.Waivable && !wasOutage }

type checkAndNodeKey struct{ check, vantage string }

func (r Result) checkAndNodeKey() checkAndNodeKey { return checkAndNodeKey{r.Check, r.Vantage} }

// A checkSummary summarises the results of one check.
type checkSummary struct {
	wasJudged        bool // at least one result is a pass, a warning or a failure
	hasPass          bool
	hasCountedPasses bool // some passes are reported only as a count, without their targets
	hasProblem       bool // at least one result is a warning or failure that is not waived
	hasUnknown       bool // at least one result is unknown, is blocked by a root cause, or saw nothing
	wasTooBusy       bool // an overload has spoiled at least one result
	endsProblem      bool // a skip shows that nothing is left which could fail
	skipReason       string
}

func (o checkSummary) hasOnlyPasses() bool { return o.hasPass && !o.hasProblem && !o.hasUnknown }

func (o checkSummary) withResult(result Result) checkSummary {
	switch {
	case result.showsNoOutage: // It stands for a problem, and leaves no doubt about the other targets.
		o.wasJudged, o.hasProblem = true, true
	case result.Status == checks.Unknown, result.BlockedBy != nil, result.sawNothing:
		o.hasUnknown = true
		o.wasTooBusy = o.wasTooBusy || result.isTooBusy()
	case result.Status == checks.Skip:
		o.skipReason = result.Message
		o.endsProblem = o.endsProblem || result.endsProblem
	default:
		o.wasJudged = true
		o.hasPass = o.hasPass || result.Status == checks.Pass
		o.hasCountedPasses = o.hasCountedPasses || result.Passes > 0
		o.hasProblem = o.hasProblem || result.IsProblem()
	}
	return o
}

// A checkSummaryIndex holds the outcome of each check in a report. It is used to explain why the report no longer has a
// problem that an earlier run had.
type checkSummaryIndex struct {
	report    Report
	nodeNames []string
	byVantage map[checkAndNodeKey]checkSummary
	byCheck   map[string]checkSummary  // by check ID, summarised over all probing nodes
	successes map[string]mark.Attempts // by probing node, from all checks
	// hasCustomResult holds the names of the custom checks, with each node that has run them, and with "".
	hasCustomResult map[checkAndNodeKey]bool
}

func newCheckSummaryIndex(report Report) checkSummaryIndex {
	index := checkSummaryIndex{
		report:    report,
		nodeNames: report.AllNodeNames(),
		byVantage: map[checkAndNodeKey]checkSummary{},
		byCheck:   map[string]checkSummary{},
		successes: map[string]mark.Attempts{},

		hasCustomResult: map[checkAndNodeKey]bool{},
	}

	for _, result := range report.Findings {
		key := result.checkAndNodeKey()
		index.byVantage[key] = index.byVantage[key].withResult(result)
		index.byCheck[result.Check] = index.byCheck[result.Check].withResult(result)
		if name := result.customName(); name != "" {
			index.hasCustomResult[checkAndNodeKey{name, result.Vantage}] = true
			index.hasCustomResult[checkAndNodeKey{name, ""}] = true
		}
		if len(result.successes) > 0 {
			index.successes[result.Vantage] = index.successes[result.Vantage].With(result.successes)
		}
	}
	return index
}

// maxWaitForSuccess is how long a problem stays open without a new attempt. Its route may never be used again.
const maxWaitForSuccess = 7 * 24 * time.Hour

// explainFailedAttempts returns what has become of an earlier problem whose failures the logs no longer show.
func (x checkSummaryIndex) explainFailedAttempts(problem Known) (kind ChangeKind, reason string) {
	open := problem.News.Failures.NotEndedBy(x.successes[problem.Vantage])
	if len(open) == 0 {
		return ChangeFixed, ""
	}

	for _, failed := range open {
		if x.report.Run.Started.Sub(failed) < maxWaitForSuccess {
			return noChange, ""
		}
	}
	return ChangeUnchecked, "the logs have shown no new attempt for a week"
}

// explainAbsentProblem returns what has become of an earlier problem for which the report has no result.
// It returns noChange if that is not known. The reason is set only for ChangeUnchecked.
func (x checkSummaryIndex) explainAbsentProblem(problem Known) (kind ChangeKind, reason string) {
	run := x.report.Run

	// The passes of other nodes, or of other custom checks, say nothing about one that has dropped out.
	if lost := problem.News.LostNodes(problem.Vantage, x.nodeNames); len(lost) > 0 && len(x.report.Platform.Nodes) > 0 {
		return ChangeUnchecked, listWithAnd(lost, maxNamesInList) + english.ByCount(len(lost), " is", " are") + " no longer among the nodes"
	}
	if problem.Vantage != "" && !slices.Contains(x.report.VantageNames(), problem.Vantage) {
		return x.explainUnobservedNode(problem.Vantage)
	}
	if name := problem.customName(); name != "" && !x.hasRunCustomCheck(name, problem.Vantage) {
		return ChangeUnchecked, "the custom check " + name + " did not run"
	}

	outcome, wasRun := x.byVantage[problem.checkAndNodeKey()]
	if wasRun && len(problem.News.Failures) > 0 {
		return x.explainFailedAttempts(problem)
	}
	if !wasRun { // Look on all nodes, because the check may have switched between platform-wide and per-node findings.
		outcome, wasRun = x.byCheck[problem.Check]
		if outcome.hasProblem {
			return noChange, ""
		}
	}

	missingInputs := xslices.Filter(problem.Given, func(input string) bool {
		return !slices.Contains(run.optionalInputNames(), input)
	})
	isAboutKnownNode := slices.Contains(x.nodeNames, problem.nodeName())

	switch {
	case !wasRun && len(run.Asked)+len(run.Skipped) > 0:
		return ChangeUnchecked, "not requested"
	case !wasRun:
		return ChangeUnchecked, "this version has no such check"
	case outcome.wasTooBusy:
		return noChange, ""
	case outcome.hasPass && problem.Alone && problem.News.IsOfUnit && len(missingInputs) == 0:
		return ChangeFixed, "" // An unknown result is about another unit, such as one that is starting.
	case outcome.hasUnknown && (problem.Alone || !outcome.wasJudged):
		return noChange, ""
	case !outcome.wasJudged && !outcome.endsProblem:
		return ChangeUnchecked, outcome.skipReason
	case len(missingInputs) > 0:
		return ChangeUnchecked, "not configured: no " + strings.Join(missingInputs, ", no ")
	case outcome.hasPass && problem.Alone, outcome.hasCountedPasses && isAboutKnownNode:
		return ChangeFixed, ""
	case problem.Alone && problem.News.IsOfUnit: // While another unit fails, there is no pass for those that run.
		return ChangeFixed, ""
	}
	return ChangeGone, ""
}

// hasRunCustomCheck reports whether the custom check may have a result from the node, or from any node if that is "".
func (x checkSummaryIndex) hasRunCustomCheck(name, node string) bool {
	return x.byCheck[custom.CheckID].hasCountedPasses || x.hasCustomResult[checkAndNodeKey{name, node}]
}

// explainUnobservedNode returns what has become of the earlier problems of a node that ran no probes this time.
func (x checkSummaryIndex) explainUnobservedNode(node string) (kind ChangeKind, reason string) {
	// If the report has a problem about the node itself, that problem already explains why the node ran no probes. The
	// node's earlier problems then count as unchanged.
	isProblemOfNode := func(result Result) bool { return result.Target == node && result.IsProblem() }
	if slices.ContainsFunc(x.report.Findings, isProblemOfNode) {
		return noChange, ""
	}
	return ChangeUnchecked, node + " sent no data"
}

// ExitCodeForChanges returns the exit code for a run in which only new problems count: 1 if there is a new failure, else 3
// if something has become unknown, else 0. It is also 3 if all checks or a named subject have no result,
// because the run then cannot have seen a new failure.
func (r Report) ExitCodeForChanges(changes []Change) int {
	switch {
	case slices.ContainsFunc(changes, func(change Change) bool { return change.failsGate() && change.Status == checks.Fail }):
		return exitFailed
	case slices.ContainsFunc(changes, Change.failsGate), hasCheckedNothing(r), len(r.unchecked) > 0:
		return exitUndetermined
	}
	return exitOK
}

// failsGate reports whether the change is a new failure or unknown result.
func (c Change) failsGate() bool {
	return c.Kind == ChangeNew && (c.Status == checks.Fail || c.Status == checks.Unknown)
}
