package report

// This file recognises a problem that another release reported under another name.
//
// Releases differ in which finding they present as the root cause of a fault. Suppose that a node's resolvers fail for
// external names. One release reports four failures of network.outbound, and the next one reports dns.resolvers with
// those four as its consequences. The key of dns.resolvers is new, but the fault is not. The four earlier problems are
// the predecessors of the current one.
//
// A problem and its consequences form an incident. The problem has predecessors if the earlier run had already found
// its incident, and if nothing in the incident is new or worse. Within one release, a problem has no predecessors,
// because there a different root cause means that the platform has changed.

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
)

// isFromAnotherRelease reports whether the earlier problems were found by a release that may name other causes than the
// release of the current report. One problem in the current wording is enough to deny that, because the state keeps a
// problem's old wording for as long as its check cannot decide.
func isFromAnotherRelease(earlier []Known, current Report) bool {
	i := slices.IndexFunc(current.Findings, Result.IsProblem)
	if i < 0 || len(earlier) == 0 {
		return false
	}

	return !slices.ContainsFunc(earlier, func(problem Known) bool {
		predatesFingerprints := problem.Fingerprint == "" && problem.FingerprintVersion == 0
		return problem.FingerprintVersion == current.Findings[i].FingerprintVersion && !predatesFingerprints
	})
}

// A releaseComparison holds the findings of two runs by different releases.
type releaseComparison struct {
	earlier      []Known
	earlierByKey map[string]Known
	earlierByRef map[Ref][]Known
	current      Report
	currentByKey map[string]Result
	nodes        nodeNameSet
}

func newReleaseComparison(earlier []Known, current Report) releaseComparison {
	c := releaseComparison{
		earlier:      earlier,
		earlierByKey: map[string]Known{},
		earlierByRef: map[Ref][]Known{},
		current:      current,
		currentByKey: map[string]Result{},
		nodes:        newNodeNameSet(current.AllNodeNames()),
	}

	for _, problem := range earlier {
		c.earlierByKey[problem.Key()] = problem
		c.earlierByRef[problem.ref()] = append(c.earlierByRef[problem.ref()], problem)
	}
	for _, result := range current.Findings {
		c.currentByKey[result.Key()] = result
	}
	return c
}

func (c releaseComparison) wasProblem(result Result) bool {
	_, found := c.earlierByKey[result.Key()]
	return found
}

// hasVanished reports whether the current report has no result at all for an earlier problem.
func (c releaseComparison) hasVanished(problem Known) bool {
	_, found := c.currentByKey[problem.Key()]
	return !found
}

// hadCheck reports whether the earlier release had the check of a result.
func (c releaseComparison) hadCheck(result Result) bool {
	return wasCheckReleased(result.Check, c.earlier[0].FingerprintVersion)
}

// A formerConsequence is a finding that the earlier run had, but attributed to one of its problems.
type formerConsequence struct {
	// cause is the zero value if it is not known.
	cause     Ref
	status    checks.Status
	wasMember bool // the cause was a group that summarised the finding
}

// formerConsequences holds the consequences of an earlier run by [Result.Key].
type formerConsequences map[string]formerConsequence

// listConsequences returns the consequences in a report, with the current names of their nodes.
func listConsequences(report Report, renames NodeRenames) formerConsequences {
	consequences := formerConsequences{}
	for _, result := range report.Findings {
		if result.isBlocked() {
			consequences[renames.Result(result).Key()] = formerConsequence{
				cause:     Ref{result.BlockedBy.Check, renames.Target(result.BlockedBy.Target)},
				status:    cmp.Or(result.statusBeforeAttribution(), checks.Fail),
				wasMember: result.isGroupMember(),
			}
		}
	}
	return consequences
}

// findPredecessors returns the predecessors of each current problem that the earlier run lacked, by [Result.Key].
func (c releaseComparison) findPredecessors(former formerConsequences) map[string][]Known {
	// A consequence names its cause without a probing node. If the consequence's own node has reported that cause, it
	// belongs to that node's incident alone.
	ofOwnNode := map[string][]Result{}
	ofAnyNode := map[Ref][]Result{}
	for _, result := range c.current.Findings {
		cause := result.rootCause()
		if cause == nil {
			continue
		}

		key := Result{Check: cause.Check, Target: cause.Target, Vantage: result.Vantage}.Key()
		if c.currentByKey[key].IsProblem() {
			ofOwnNode[key] = append(ofOwnNode[key], result)
		} else {
			ofAnyNode[*cause] = append(ofAnyNode[*cause], result)
		}
	}

	predecessors := map[string][]Known{}
	for _, problem := range c.current.Problems() {
		if c.wasProblem(problem) {
			continue
		}

		incident := slices.Concat([]Result{problem}, ofOwnNode[problem.Key()], ofAnyNode[problem.ref()])
		if !c.hasWorsened(incident, former) {
			predecessors[problem.Key()] = c.predecessorsOf(incident, former)
		}
	}
	return predecessors
}

// hasWorsened reports whether a finding of an incident has become a failure, or the fault has spread to another
// finding. The first finding of the incident is its problem.
func (c releaseComparison) hasWorsened(incident []Result, former formerConsequences) bool {
	for i, result := range incident {
		was := cmp.Or(c.earlierByKey[result.Key()].Status, former[result.Key()].status)
		is := result.statusBeforeAttribution()

		if was != "" && was != checks.Fail && is == checks.Fail {
			return true
		}
		if was == "" && i > 0 && is == incident[0].Status && !c.isAnotherView(result) {
			return true
		}
	}
	return false
}

// isAnotherView reports whether a finding that the earlier run lacked may show an old fault from one more side. That
// is so if its check is new, or if a node confirms what other nodes had reported about it.
func (c releaseComparison) isAnotherView(result Result) bool {
	return !c.hadCheck(result) || result.Target == result.Vantage && len(c.earlierByRef[result.ref()]) > 0
}

// predecessorsOf returns the earlier problems that stood for the findings of an incident, whose first finding is its
// problem. It returns nil if that problem is more serious than all those findings were.
func (c releaseComparison) predecessorsOf(incident []Result, former formerConsequences) []Known {
	problem := incident[0]

	var predecessors []Known
	isListed := map[string]bool{}
	wasAsSerious := false
	add := func(status checks.Status, earlier ...Known) {
		for _, known := range earlier {
			wasAsSerious = wasAsSerious || judged.Severity(status) >= judged.Severity(problem.Status)
			if !isListed[known.Key()] {
				isListed[known.Key()] = true
				predecessors = append(predecessors, known)
			}
		}
	}

	// A check may have switched between one finding for the platform and one for each node.
	for _, known := range c.earlierByRef[problem.ref()] {
		if c.hasVanished(known) && (known.Vantage == "" || problem.Vantage == "") {
			add(known.Status, known)
		}
	}

	for i, result := range incident {
		if known, found := c.earlierByKey[result.Key()]; found {
			add(known.Status, known)
		}

		// Unrelated faults can share a consequence, such as a cluster that can lose no further member. So a finding
		// that was and is a consequence connects two causes only if one of them is its group.
		if consequence, found := former[result.Key()]; found && (i == 0 || consequence.wasMember || result.isGroupMember()) {
			add(consequence.status, c.earlierByRef[consequence.cause]...)
		}
	}

	wasOutage := slices.ContainsFunc(incident, func(result Result) bool { return c.earlierByKey[result.Key()].Stopped })
	isNewOutage := problem.isNewOutageSince(wasOutage) && c.hadCheck(problem)
	if !wasAsSerious || isNewOutage {
		return nil
	}
	return predecessors
}
