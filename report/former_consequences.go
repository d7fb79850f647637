package report

// This file infers the consequences of an earlier run. A report lists them, but the state of --changes stores only the
// problems and the number of their consequences.
//
// There are two kinds of evidence. A current finding may name an earlier problem as its group or as a possible cause,
// so that the earlier run would have attributed it to that problem. Or the numbers add up: the current run has as many
// unfamiliar findings as the earlier run had consequences. Without either, a finding counts as new.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// inferConsequences returns the current findings that the earlier run probably had as consequences.
func (c releaseComparison) inferConsequences() formerConsequences {
	former := formerConsequences{}
	unmatched := c.earlier[0].BlockedInRun
	if unmatched == 0 {
		return former
	}

	unfamiliar := xslices.Filter(c.current.Findings, func(result Result) bool {
		return (result.IsProblem() || result.isBlocked()) && !c.wasProblem(result) && c.hadCheck(result)
	})

	surfaced := formerConsequences{} // the problems that may have been consequences
	for _, result := range unfamiliar {
		consequence, isDeclared := c.findDeclaredCause(result)
		if isDeclared {
			former[result.Key()] = consequence
		}

		if isDeclared || result.isBlocked() {
			unmatched--
		} else if consequence, found := c.findPlausibleCause(result); found {
			surfaced[result.Key()] = consequence
		}
	}
	if unmatched < 0 || c.mayHaveRepairs(unfamiliar) {
		return former
	}

	for _, result := range unfamiliar {
		key := result.Key()
		if _, isDeclared := former[key]; isDeclared {
			continue
		}

		if result.isBlocked() {
			former[key] = formerConsequence{status: checks.Fail}
			if group, found := c.findFormerGroup(result); found && (unmatched == 0 || unmatched == len(surfaced)) {
				former[key] = group
			}
		} else if consequence, found := surfaced[key]; found && unmatched == len(surfaced) {
			former[key] = consequence
		}
	}
	return former
}

// findDeclaredCause looks for an earlier problem that a current result names as its group or as a possible cause.
func (c releaseComparison) findDeclaredCause(result Result) (formerConsequence, bool) {
	for _, group := range slices.Concat(c.earlierByRef[newRef(result.declarations().Whole)], c.earlierByRef[result.ref()]) {
		// A group that was reported for the whole platform often has the check and target of its members.
		if group.ref() != result.ref() || group.Vantage == "" {
			return formerConsequence{cause: group.ref(), status: group.Status, wasMember: true}, true
		}
	}

	if result.statusBeforeAttribution() == checks.Warn {
		return formerConsequence{}, false // A warning is a consequence only within a group.
	}

	dependencies := slices.Clone(result.declarations().Needs)
	for _, check := range result.checkDefinition().Needs {
		dependencies = append(dependencies, check.Ref(result.Target))
	}
	for _, dependency := range dependencies {
		for _, cause := range c.earlierByRef[newRef(dependency)] {
			reachesNode := cause.Vantage == "" || cause.Vantage == result.Vantage || dependency.IsAboutNode(cause.Vantage)
			if cause.Status == checks.Fail && reachesNode {
				return formerConsequence{cause: cause.ref(), status: checks.Fail}, true
			}
		}
	}
	return formerConsequence{}, false
}

// findPlausibleCause looks for an earlier problem that may have hidden a current one.
func (c releaseComparison) findPlausibleCause(problem Result) (formerConsequence, bool) {
	if group, found := c.findFormerGroup(problem); found || problem.Status == checks.Warn {
		return group, found
	}

	for _, cause := range c.earlier {
		if cause.Status == checks.Fail && !c.areAboutDifferentNodes(cause.Result, problem) {
			return formerConsequence{cause: cause.ref(), status: checks.Fail}, true
		}
	}
	return formerConsequence{}, false
}

// findFormerGroup looks for an earlier problem that may have been the group of a current result.
func (c releaseComparison) findFormerGroup(result Result) (formerConsequence, bool) {
	for _, group := range c.earlier {
		if c.mayHaveBeenGroupOf(group, result) {
			return formerConsequence{cause: group.ref(), status: group.Status, wasMember: true}, true
		}
	}
	return formerConsequence{}, false
}

// mayHaveBeenGroupOf reports whether an earlier problem has vanished, and resembles a result or the result's group.
func (c releaseComparison) mayHaveBeenGroupOf(group Known, result Result) bool {
	resembles := func(other Result) bool {
		return group.Check == other.Check && !c.areAboutDifferentNodes(group.Result, other)
	}
	resemblesGroup := result.isGroupMember() && resembles(Result{Check: result.BlockedBy.Check, Target: result.BlockedBy.Target})
	return c.hasVanished(group) && (resembles(result) || resemblesGroup)
}

// mayHaveRepairs reports whether an earlier failure may have been repaired. Its consequences would be gone too, so
// their number would prove nothing.
func (c releaseComparison) mayHaveRepairs(unfamiliar []Result) bool {
	return slices.ContainsFunc(c.earlier, func(problem Known) bool {
		mayBeMember := func(result Result) bool { return c.mayHaveBeenGroupOf(problem, result) }
		hasEnded := c.hasVanished(problem) || c.currentByKey[problem.Key()].Status == checks.Pass
		return problem.Status == checks.Fail && hasEnded && !slices.ContainsFunc(unfamiliar, mayBeMember)
	})
}

// areAboutDifferentNodes reports whether the target of each result names a node, and not the same one.
func (c releaseComparison) areAboutDifferentNodes(a, b Result) bool {
	nodeA, nodeB := a.nodeName(), b.nodeName()
	return c.nodes[nodeA] && c.nodes[nodeB] && nodeA != nodeB
}
