package report

// This file finds the problems that get no entry, because they only follow from a problem that has one.

import (
	"slices"

	"carbonio-check/checks"
)

// findDependents maps each problem that follows from another one to that other problem, which follows from none.
// The parameter results holds all results of the report.
func findDependents(problems []*Result, results []Result) map[*Result]*Result {
	index := newCauseIndex(problems, results)

	direct := map[*Result]*Result{}
	follow := func(problem *Result) *Result {
		for direct[problem] != nil {
			problem = direct[problem]
		}
		return problem
	}

	for _, problem := range problems {
		// Two unknowns may name each other. The second of them then keeps its entry.
		if cause := index.findListedCause(problem); cause != nil && follow(cause) != problem {
			direct[problem] = cause
		}
	}

	anchors := make(map[*Result]*Result, len(direct))
	for problem := range direct {
		anchors[problem] = follow(problem)
	}
	return anchors
}

// A causeIndex finds the listed problem that explains a result.
type causeIndex struct {
	// listed holds the problems that the report lists, by the text of their reference.
	listed map[string][]*Result
	// faults holds the results that a judge has failed or left unknown, even if they have since got a cause.
	faults map[refFromVantage]*Result
	// hasOwnFailure holds the units with a failure that has no cause.
	hasOwnFailure map[unitOnNode]bool
	// explainedFailures holds, for each unit, a failure that has a cause.
	explainedFailures map[unitOnNode]*Result
}

// A refFromVantage identifies the result of one check on one target, as one node observed it.
type refFromVantage struct {
	Ref
	vantage string
}

func newCauseIndex(problems []*Result, results []Result) causeIndex {
	index := causeIndex{
		listed:            map[string][]*Result{},
		faults:            map[refFromVantage]*Result{},
		hasOwnFailure:     map[unitOnNode]bool{},
		explainedFailures: map[unitOnNode]*Result{},
	}
	for _, problem := range problems {
		name := problem.ref().String()
		index.listed[name] = append(index.listed[name], problem)
	}

	for i := range results {
		result := &results[i]
		if result.Status == checks.Pass || result.Waived != nil {
			continue
		}

		status := result.statusBeforeAttribution()
		if status == checks.Fail || status == checks.Unknown {
			index.faults[refFromVantage{result.ref(), result.Vantage}] = result
		}
		if status == checks.Fail {
			index.addFailure(result)
		}
	}
	return index
}

func (x causeIndex) addFailure(failure *Result) {
	for _, unit := range failure.unitsOnNode() {
		if failure.rootCause() == nil {
			x.hasOwnFailure[unit] = true
		} else if x.explainedFailures[unit] == nil {
			x.explainedFailures[unit] = failure
		}
	}
}

// findListedCause returns the listed problem in whose entry the problem belongs, or nil.
func (x causeIndex) findListedCause(problem *Result) *Result {
	if problem.Status == checks.Fail {
		return x.findRootCause(problem)
	}

	units := problem.unitsOnNode()
	if slices.ContainsFunc(units, func(unit unitOnNode) bool { return x.hasOwnFailure[unit] }) {
		return nil
	}

	// The entry of a unit is that of its failure's cause. A warning that explains nothing is a fault of its own.
	isAboutFailure := problem.explainsUnits || problem.Status == checks.Unknown
	for _, unit := range units {
		if failure := x.explainedFailures[unit]; failure != nil && isAboutFailure {
			return x.findRootCause(failure)
		}
	}
	return x.findDeclaredCause(problem)
}

// findRootCause returns the first root cause of the result that is listed, or nil.
func (x causeIndex) findRootCause(result *Result) *Result {
	cause := result.rootCause()
	if cause == nil {
		return nil
	}

	for _, name := range append([]string{cause.String()}, result.describeRootCauses()...) {
		if listed := x.findListed(name, result.Vantage); listed != nil {
			return listed
		}
	}
	return nil
}

// findDeclaredCause returns the listed problem behind one of the causes that the judge declared, or nil. The runner has
// left two cases to the report, because their statuses must stay: a warning whose cause has failed, and an unknown whose
// cause is unknown too.
func (x causeIndex) findDeclaredCause(problem *Result) *Result {
	wanted := checks.Fail
	if problem.Status == checks.Unknown {
		wanted = checks.Unknown
	}

	for _, ref := range problem.possibleCauses {
		cause := x.faults[refFromVantage{newRef(ref), problem.Vantage}]
		if cause == nil || cause == problem || cause.statusBeforeAttribution() != wanted {
			continue
		}
		if listed := x.findListed(cause.causeOrSelf().String(), problem.Vantage); listed != nil {
			return listed
		}
	}
	return nil
}

// findListed returns the named problem, or nil. Several nodes may have it, so it prefers that of the given node.
func (x causeIndex) findListed(name, vantage string) *Result {
	candidates := x.listed[name]
	if len(candidates) == 0 {
		return nil
	}
	return candidates[max(0, slices.IndexFunc(candidates, func(problem *Result) bool { return problem.Vantage == vantage }))]
}
