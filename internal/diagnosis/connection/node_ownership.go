package connection

// This file puts the problems that the state of a node explains under the entry for that state.

import (
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/xslices"
)

// explainNodes lets each state own its problems. It returns the groups to add.
func (r Run) explainNodes(signs platformSigns, states map[string]*nodeState) []checks.Finding {
	if len(states) == 0 {
		return nil
	}

	problems := causes.IndexOf(judged.Findings(r.Outputs))
	var groups []checks.Finding
	for _, node := range slices.Sorted(maps.Keys(states)) {
		state := states[node]
		owned := r.findOwned(signs[node], state, problems)

		if state.describe == nil {
			for _, finding := range owned {
				*finding = finding.CausedBy(state.observedAs.On(node).Ref())
			}
		} else if group, isNeeded := r.groupUnder(state, signs[node], owned, problems); isNeeded {
			groups = append(groups, group)
		}
	}
	return groups
}

// findOwned returns the problems that the state of a node explains. A problem that its module has grouped stays in that
// group, which is owned in its place if it is about the node's connections.
func (r Run) findOwned(n *nodeSigns, state *nodeState, problems *causes.Findings) []*checks.Finding {
	var explained []*checks.Finding
	for _, symptom := range state.explains {
		explained = append(explained, n.problems[symptom]...)
	}

	// A missing result, or a cluster's lost redundancy, is a symptom too if it names one as its cause.
	isSymptom := map[checks.FindingRef]bool{}
	for _, finding := range explained {
		for _, name := range fault.NamesOf(finding) {
			isSymptom[name] = true
		}
	}

	for _, finding := range r.findings() {
		isConclusion := finding.Status == checks.Unknown || finding.Check.Clusters && isProblem(finding)
		if isConclusion && slices.ContainsFunc(causes.NamedBy(finding), func(name checks.FindingRef) bool { return isSymptom[name] }) {
			explained = append(explained, finding)
		}
	}

	var owned []*checks.Finding
	isOwned := map[*checks.Finding]bool{}
	for _, finding := range explained {
		if groups := problems.Find(finding.Whole, checks.Fail, checks.Unknown, checks.Warn); len(groups) > 0 && groups[0].Sums {
			finding = groups[0]
		}
		hasOwnReason := finding.Sums && (!state.breaksConnections() || !fault.RefOf(finding).IsAboutNode(n.name))
		if !isOwned[finding] && !hasOwnReason && !state.observedAs.IsShownBy(finding) {
			isOwned[finding] = true
			owned = append(owned, finding)
		}
	}
	return owned
}

// groupUnder makes the owned problems members of a new group. The group has the worst status among those that nothing else
// explains, so the verdict stays as it is. A single problem needs no group.
func (r Run) groupUnder(state *nodeState, n *nodeSigns, owned []*checks.Finding, problems *causes.Findings) (checks.Finding, bool) {
	isSelected := func(finding *checks.Finding) bool { return r.IsSelected(finding.Check.ID) }
	canExplain := func(cause *checks.Finding) bool { return isSelected(cause) && !cause.Sums }

	// An outage stays a problem of its own, which the entry shows as an effect.
	members := xslices.Filter(owned, func(finding *checks.Finding) bool { return isSelected(finding) && !finding.Stopped })
	roots := xslices.Filter(members, func(member *checks.Finding) bool {
		return len(slices.Collect(problems.Explanations(member, canExplain))) == 0
	})
	if len(members) < 2 || len(roots) == 0 {
		return checks.Finding{}, false
	}

	worst := slices.MaxFunc(roots, func(a, b *checks.Finding) int { return judged.Severity(a.Status) - judged.Severity(b.Status) })
	group := state.describe(nodeEntry{run: r, nodeSigns: n, members: members, check: worst.Check}).AsGroup()
	group.Status = worst.Status
	group.Marks.Add(mark.NodeState)

	for _, finding := range owned {
		switch {
		case finding.Stopped:
			*finding = finding.CausedBy(fault.RefOf(&group))
		case finding.Check.Clusters:
			// The conclusions about the whole platform name the tolerance checks as their causes.
			group = group.WithAliases(fault.RefOf(finding))
		}
	}
	for _, member := range members {
		*member = member.InGroup(group)
	}
	return group, true
}
