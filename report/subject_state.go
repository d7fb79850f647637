package report

// This file decides the state of each subject and check.
//
// Suppose that an LDAP master is switched off. The diagnosis turns the failure of directory.reachable into a skip, because
// network.ping explains it. The subject directory is then left with passes and skips, yet it would fail if it ran
// alone. So a state comes from the statuses that the judges gave, and the subject is "affected" by network.ping.

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

// A subjectState sums up the results of a subject or a check. Its value is also its name in JSON, and its CSS class.
type subjectState string

const (
	stateFailed       subjectState = "fail"
	stateAffected     subjectState = "affected" // a problem that is reported elsewhere keeps it from passing
	stateUnknown      subjectState = "unknown"
	stateWarning      subjectState = "warn"
	stateWaived       subjectState = "waived" // it has a waived failure or unknown, or nothing but waived results
	statePassed       subjectState = "pass"
	stateInapplicable subjectState = "skip"
	// statePartlyChecked is only shown to people, because the states in JSON are promised.
	statePartlyChecked subjectState = "partial"
)

// affectedSymbol marks a subject or a node that is affected by another problem.
const affectedSymbol = "◌"

// symbol returns the mark of the state, in its colour.
func (s subjectState) symbol() terminal.Span {
	switch s {
	case stateAffected:
		return terminal.Span{Text: affectedSymbol, Style: terminal.StyleYellow}
	case stateWaived, statePartlyChecked:
		return StatusSymbol(checks.Skip)
	}
	return StatusSymbol(checks.Status(s))
}

// A resultTotals sums up the results of one subject or one check, from all nodes.
type resultTotals struct {
	Summary
	Name   string          // the subject's name or the check's ID
	Checks []*resultTotals // for a subject, the totals of each of its checks
	// Causes are the problems of other subjects or checks that affect this one, including waived ones.
	Causes []Ref

	// foldedStatus is the worst status among the consequences of Causes that would count in a run of their own.
	foldedStatus checks.Status
	// hasFoldedFailure is set if a consequence of Causes is worse than a warning, even if it is waived.
	hasFoldedFailure bool
	hasWaivedFailure bool
	hasOmission      bool
	skipReason       string
	passMessages     []string
}

// State returns the worst state that applies.
func (t *resultTotals) State() subjectState {
	switch {
	case t.Fail > 0:
		return stateFailed
	case t.hasFoldedFailure:
		return stateAffected
	case t.Unknown > 0:
		return stateUnknown
	case t.Warn > 0:
		return stateWarning
	case len(t.Causes) > 0:
		return stateAffected
	case t.hasWaivedFailure, t.Waived > 0 && t.Pass == 0:
		return stateWaived
	case t.Pass > 0:
		return statePassed
	}
	return stateInapplicable
}

// ShownState is like [resultTotals.State], but gives no tick if something was left unchecked, or a problem was left out.
func (t *resultTotals) ShownState() subjectState {
	if state := t.State(); state != statePassed || !t.hasOmission {
		return state
	}
	return statePartlyChecked
}

// Applies reports whether there is a result other than "does not apply".
func (t *resultTotals) Applies() bool { return t.State() != stateInapplicable }

// alarmStatus returns the status that a monitoring system should get. Unlike [resultTotals.State], it leaves out what
// the administrator has accepted.
func (t *resultTotals) alarmStatus() checks.Status {
	return worseStatus(t.worstStatus(), t.foldedStatus)
}

// CauseNames returns the first few causes as a list, such as "network.ping svc3.example.com".
func (t *resultTotals) CauseNames() string {
	if len(t.Causes) == 0 {
		return ""
	}
	return listWithAnd(xslices.Map(t.Causes, Ref.String), maxDetailedItems)
}

// totalsBySubject returns the totals of each subject (such as dns), in the order in which the subjects first appear.
func totalsBySubject(results []Result, modules []*checks.Module, subjectOf func(Result) string) []*resultTotals {
	totalsByName := map[string]*resultTotals{}
	findOrAdd := func(name string, siblings *[]*resultTotals) *resultTotals {
		if totalsByName[name] == nil {
			totalsByName[name] = &resultTotals{Name: name}
			*siblings = append(*siblings, totalsByName[name])
		}
		return totalsByName[name]
	}

	var subjects []*resultTotals
	maintenance := newMaintenanceIndex(results)
	for _, result := range results {
		subject := findOrAdd(subjectOf(result), &subjects)
		subject.addResult(result, maintenance)

		check := findOrAdd(result.Check, &subject.Checks)
		check.addResult(result, maintenance)
		if result.Status == checks.Pass && result.Waived == nil {
			check.passMessages = append(check.passMessages, result.Message)
		}
	}

	for _, module := range modules {
		subject := totalsByName[module.Name]
		if subject == nil || !subject.Applies() {
			continue
		}

		subject.addInputs(results, judged.InputsOf(modules, subject.includes), maintenance)
		if module.NeedsMailService {
			subject.addMailOutages(results)
		}
	}
	return subjects
}

// totalsOnScreen returns the totals with each result under the subject in which people look for it. A subject that has
// other results too keeps its ordinary totals, so that it is green only if it would pass alone.
func totalsOnScreen(results []Result, modules []*checks.Module, ordinary []*resultTotals) []*resultTotals {
	hasGivenResults := map[string]bool{}
	for i := range results {
		if result := &results[i]; result.screenSubject != "" {
			hasGivenResults[result.Subject()] = true
		}
	}
	if len(hasGivenResults) == 0 {
		return ordinary
	}

	onScreen := totalsBySubject(results, modules, func(result Result) string { return cmp.Or(result.screenSubject, result.Subject()) })
	for i, subject := range onScreen {
		if hasGivenResults[subject.Name] && subject.Applies() {
			onScreen[i] = ordinary[slices.IndexFunc(ordinary, func(other *resultTotals) bool { return other.Name == subject.Name })]
		}
	}
	return onScreen
}

// includes reports whether the totals are those of the check, or of its subject.
func (t *resultTotals) includes(checkID string) bool {
	return t.Name == checkID || t.Name == checkid.SubjectOf(checkID)
}

// owns reports whether the result belongs to the subject, by its check or on the screen.
func (t *resultTotals) owns(result Result) bool {
	return result.Subject() == t.Name || result.screenSubject == t.Name
}

func (t *resultTotals) addResult(result Result, maintenance maintenanceIndex) {
	t.add(result)
	t.hasOmission = t.hasOmission || result.hasOmission || result.hidesProblem
	t.hasWaivedFailure = t.hasWaivedFailure || result.Waived != nil && judged.Severity(result.Status) > judged.Severity(checks.Warn)
	if result.Status == checks.Skip && t.skipReason == "" {
		t.skipReason = result.Message
	}

	// A cause within the same subject or check is among its results, and already decides its state.
	if result.isFoldedProblem() && !t.includes(result.BlockedBy.Check) {
		t.addCause(*result.BlockedBy, result.foldedStatus(), maintenance.countedStatus(result, t.includes))
	}
}

// addInputs records the failures and unknowns of the checks of other subjects from which this subject is derived.
// A run of the subject alone includes those checks.
func (t *resultTotals) addInputs(results []Result, inputs []string, maintenance maintenanceIndex) {
	if len(inputs) == 0 {
		return
	}

	for i := range results {
		result := &results[i]
		isOpen := result.IsProblem() || result.isFoldedProblem()
		if !isOpen || result.foldedStatus() == checks.Warn || t.includes(result.Check) || !slices.Contains(inputs, result.Check) {
			continue
		}
		t.addCause(result.causeOrSelf(), result.foldedStatus(), maintenance.countedStatus(*result, t.includes))
	}
}

// addMailOutages records the loss of the only mailstore, MTA or proxy, although the subject's own checks may pass.
func (t *resultTotals) addMailOutages(results []Result) {
	for i := range results {
		switch outage := &results[i]; {
		case !outage.Waivable:
		case outage.Waived == nil:
			t.addCause(outage.causeOrSelf(), checks.Fail, checks.Fail)
		default:
			t.addCause(outage.causeOrSelf(), checks.Fail, checks.Skip)
		}
	}
}

// addCause records the cause of a consequence, which has the status own and counts with the status counted.
func (t *resultTotals) addCause(cause Ref, own, counted checks.Status) {
	t.hasFoldedFailure = t.hasFoldedFailure || own != checks.Warn
	t.foldedStatus = worseStatus(t.foldedStatus, counted)
	if !slices.Contains(t.Causes, cause) {
		t.Causes = append(t.Causes, cause)
	}
}

func worseStatus(a, b checks.Status) checks.Status {
	if judged.Severity(b) > judged.Severity(a) {
		return b
	}
	return a
}

// A maintenanceIndex tells which consequences of a node under maintenance would also be waived without their cause.
// Its keys are the failures from or about that node.
type maintenanceIndex map[Ref]bool

func newMaintenanceIndex(results []Result) maintenanceIndex {
	index := maintenanceIndex{}
	for _, result := range results {
		if result.isOnNodeUnderMaintenance() && result.statusBeforeAttribution() == checks.Fail {
			index[result.ref()] = true
		}
	}
	return index
}

// countedStatus returns the status with which a consequence counts in a run of only the checks that isInRun accepts.
//
// A maintenance window waives the consequences of the node's failures. A run that lacks the cause cannot connect them
// to the node, and fails. Such a consequence counts as a warning: it is not in order, but nobody needs to be woken.
func (x maintenanceIndex) countedStatus(consequence Result, isInRun func(checkID string) bool) checks.Status {
	connectsItToNode := func(cause checks.FindingRef) bool { return isInRun(cause.Check()) && x[newRef(cause)] }

	switch {
	case consequence.Waived == nil:
		return consequence.foldedStatus()
	case consequence.Waived.Node == "", consequence.isOnNodeUnderMaintenance():
		return checks.Skip
	case slices.ContainsFunc(consequence.declarations().Needs, connectsItToNode):
		return checks.Skip
	}
	return checks.Warn
}
