package diagnosis

import (
	"cmp"
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/xslices"
)

// This file links findings to root causes and groups, so that one fault is reported once.
//
// Root causes. Suppose that mbox2 has no address. Then the check hosts.nodes fails for it, the check network.ping
// cannot reach it, and the check network.port is unknown for each of its ports. The port findings depend on the ping,
// and the ping depends on hosts.nodes, which depends on nothing that failed. So hosts.nodes is the root cause, and
// stays a failure. The others are its consequences, and are published as skips, "blocked by hosts.nodes mbox2".
//
// A finding depends on the checks that Check.Needs lists for the same target, and on the findings that its judge
// named with CausedBy. Only a failure can be a cause, and only a failure or an unknown can be a consequence. The
// exceptions are a unit in transition, a guess, and a warning that sets MayBeConsequence, such as "no space left" in a log. A
// warning may also be a link in the chain; see [causes.PassesOn]. An outage, such as a lost quorum, is not hidden: it
// names its root cause but stays a failure, unless all its causes are units in transition.
//
// Groups. Suppose that the /etc/hosts of svc1 lacks fourteen nodes. The judge returns a finding for each of them,
// the members, and one group finding about the file. The group becomes the cause of its members, including those
// that are only warnings. A member that has another root cause, or that a waiver names, leaves the group. A group
// without members is dropped, unless it has its own evidence and a waiver names it. The group for the state of a node
// may have a module's group among its members.
//
// Waivers. A waived failure is not a root cause, or one waiver would hide problems that nobody accepted. A failure
// on a node under maintenance is a root cause, and its consequences are waived with it.

// linkRootCauses gives each consequence an edge to its root cause, and each outage one to all of them.
func (d *diagnosis) linkRootCauses() {
	d.linkDeclaredCauses()
	d.linkObstacles()
	d.linkContributors()
}

// linkDeclaredCauses follows the causes that the findings name, and drops the groups that have no member left.
func (d *diagnosis) linkDeclaredCauses() {
	search := causeSearch{graph: d.graph, isRuledOut: map[*graph.Vertex]bool{}, groupOf: map[*graph.Vertex]*graph.Vertex{}}
	candidates := d.findPossibleGroupMembers()

	// Find the root causes among the ordinary findings first.
	// A group then summarises only the findings that have no other root cause.
	for _, v := range d.graph.Vertices {
		if v.Sums {
			search.isRuledOut[v] = true
		}
	}
	roots := search.findRootCauses()
	for search.ruleOutWaivedRoots(roots) {
		roots = search.findRootCauses()
	}

	// The inner groups come first, because one without members is dropped, and so justifies no other.
	groups := slices.SortedFunc(maps.Keys(candidates), func(a, b *graph.Vertex) int { return trueFirst(isGrouped(a), isGrouped(b)) })
	hasMembers := map[checks.FindingRef]bool{}
	for _, group := range groups {
		members := slices.DeleteFunc(candidates[group], func(v *graph.Vertex) bool { return v.Sums && !hasMembers[v.Ref()] })
		hasMembers[group.Ref()] = search.formGroup(group, members, roots)
	}

	// Whether a transition explains a problem does not depend on the group in which that transition is reported.
	ungrouped := roots
	isDueToTransition := func(v *graph.Vertex) bool { return cmp.Or(ungrouped[v], v).IsInTransition() }

	roots = search.findRootCauses()
	for v, root := range roots {
		// In a dependency cycle, even the root cause has a cause.
		// The findings of a cycle get no edge, so that they do not all hide each other.
		if roots[root] == nil {
			if v.Stopped && isDueToTransition(v) && xslices.All(slices.Collect(d.graph.Explanations(v, causes.Any)), isDueToTransition) {
				v.Stopped = false
			}
			linkConsequence(v, root, search.groupOf[v] != nil)
			if v.IsFolded && isDueToTransition(v) {
				v.Effects = xslices.Map(v.Effects, asDoubt)
			}
		}
	}

	d.graph.Remove(func(v *graph.Vertex) bool {
		isAcceptedFault := v.StandsOnUnknowns && hasOwnWaiver(v)
		return v.Sums && !isAcceptedFault && !hasMembers[v.Ref()]
	})
}

func isGrouped(v *graph.Vertex) bool { return v.Whole != checks.FindingRef{} }

// isPlannedState reports whether a group is the state of a node under maintenance, which covers all that it explains.
func isPlannedState(group *graph.Vertex) bool {
	return group.Marks.Has(mark.NodeState) && group.IsWaived() && !hasOwnWaiver(group)
}

// linkConsequence adds the edge to the root cause. Unless the finding is an outage, it is folded, and inherits any waiver
// of the root cause. The outage of a symptom passes to the root cause; see [availability.MarkOutages].
func linkConsequence(v, root *graph.Vertex, isGrouped bool) {
	if isGrouped {
		v.Link(graph.Grouped, root)
	} else {
		v.Link(graph.Declared, root)
	}

	switch isReportedByGroup := v.Waivable && isGrouped; {
	case !v.Stopped, v.IsSymptom, isReportedByGroup:
		v.IsFolded = true
		v.Stopped = false
		v.Waived = root.Waived
	case v.Waivable:
		// Whoever accepts the cause of such an outage accepts the outage too.
		v.Waived = cmp.Or(root.Waived, v.Waived)
	}
}

// findPossibleGroupMembers maps each group to the findings that may become its members. If the group is waived, it waives
// those findings too.
//
// A finding cannot become a member if it is already waived, or if a waiver matches it. A member must not weigh
// more in the verdict than the group. A waived group takes only findings of its own check, unless it is a planned state.
func (d *diagnosis) findPossibleGroupMembers() map[*graph.Vertex][]*graph.Vertex {
	groups := map[checks.FindingRef]*graph.Vertex{}
	for _, v := range d.graph.Vertices {
		if v.Sums {
			groups[v.Ref()] = v
		}
	}

	candidates := map[*graph.Vertex][]*graph.Vertex{}
	for _, member := range d.graph.Vertices {
		group := groups[member.Whole]
		namesMember := func(waiver checks.Waiver) bool { return waiver.Matches(*member.Finding) }
		if group == nil || member.IsWaived() && (hasOwnWaiver(member) || !isPlannedState(group)) || slices.ContainsFunc(d.waivers, namesMember) {
			continue
		}

		statusFits := group.Status == checks.Fail || member.Status == group.Status ||
			group.Status == checks.Unknown && member.Status == checks.Warn
		waiverFits := !group.IsWaived() || isPlannedState(group) || group.Check == member.Check
		if statusFits && waiverFits {
			member.Waived = cmp.Or(member.Waived, group.Waived)
			candidates[group] = append(candidates[group], member)
		}
	}
	return candidates
}

// A causeSearch follows the dependencies of findings, while it is still open which failures count as causes.
type causeSearch struct {
	graph *graph.Graph
	// isRuledOut holds the failures that cannot be a cause.
	isRuledOut map[*graph.Vertex]bool
	groupOf    map[*graph.Vertex]*graph.Vertex
}

// rootCauses maps each finding that has a cause to its root cause.
type rootCauses map[*graph.Vertex]*graph.Vertex

// formGroup makes a group the cause of its members, which are the candidates without another root cause. If no member
// has the group's status, or is an unknown that the group stands on, it changes nothing and returns false.
func (s causeSearch) formGroup(group *graph.Vertex, candidates []*graph.Vertex, roots rootCauses) bool {
	members := xslices.Filter(candidates, func(v *graph.Vertex) bool { return roots[v] == nil })
	justifiesGroup := func(v *graph.Vertex) bool {
		return v.Status == group.Status || v.Status == checks.Unknown && group.StandsOnUnknowns
	}
	if !slices.ContainsFunc(members, justifiesGroup) {
		return false
	}

	for _, member := range members {
		s.groupOf[member] = group
	}
	s.isRuledOut[group] = group.IsWaived() && !isPlannedState(group)
	return true
}

// ruleOutWaivedRoots rules out the waived failures that have no cause, and reports whether there were any. A failure
// that a maintenance window covers remains a cause.
func (s causeSearch) ruleOutWaivedRoots(roots rootCauses) bool {
	anyRuledOut := false
	for _, v := range s.graph.Vertices {
		if v.Status != checks.Warn && hasOwnWaiver(v) && roots[v] == nil && !s.isRuledOut[v] {
			s.isRuledOut[v] = true
			anyRuledOut = true
		}
	}
	return anyRuledOut
}

func (s causeSearch) findRootCauses() rootCauses {
	roots := rootCauses{}
	for _, v := range s.graph.Vertices {
		if !canBeConsequence(v.Finding) && s.groupOf[v] == nil {
			continue
		}

		if root := s.followCauses(v); root != v {
			roots[v] = root
		}
	}
	return roots
}

func canBeConsequence(finding *checks.Finding) bool {
	return finding.Status == checks.Fail || finding.Status == checks.Unknown || finding.Status == checks.Warn && finding.MayBeConsequence
}

// followCauses returns the last finding in the chain of causes from v, which is v if it has no cause.
// In a cycle it stops before the first finding that it would visit twice.
func (s causeSearch) followCauses(v *graph.Vertex) *graph.Vertex {
	for visited := []*graph.Vertex{v}; ; visited = append(visited, v) {
		next := s.directCause(v)
		if next == nil || slices.Contains(visited, next) {
			return v
		}
		v = next
	}
}

// directCause returns the group of v, or else the first failure on which v depends, or nil.
func (s causeSearch) directCause(v *graph.Vertex) *graph.Vertex {
	if group := s.groupOf[v]; group != nil {
		return group
	}

	counts := func(failure *graph.Vertex) bool { return !s.isRuledOut[failure] }
	for failure := range s.graph.Explanations(v, counts) {
		return failure
	}
	return nil
}
