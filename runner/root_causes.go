package runner

// This file attributes findings to root causes and groups, so that one fault is reported once.
//
// Root causes. Suppose that mbox2 has no address. Then the check hosts.nodes fails for it, the check network.ping
// cannot reach it, and the check network.port is unknown for each of its ports. The port findings depend on the ping,
// and the ping depends on hosts.nodes, which depends on nothing that failed. So hosts.nodes is the root cause, and
// stays a failure. The others are its consequences, and become skips with the message "blocked by hosts.nodes mbox2".
//
// A finding depends on the checks that Check.Needs lists for the same target, and on the findings that its judge
// named with CausedBy. Only a failure can be a cause, and only a failure or an unknown can be a consequence. The
// exception is a warning that sets MayBeConsequence, such as "no space left" in a log. An
// outage, such as a lost quorum, is never hidden: it names its root cause but stays a failure.
//
// Groups. Suppose that the /etc/hosts of svc1 lacks fourteen nodes. The judge returns a finding for each of them,
// the members, and one group finding about the file. The group becomes the cause of its members, including those
// that are only warnings. A member that has another root cause, or that a waiver names, leaves the group. A group
// without members is dropped, unless it has its own evidence and a waiver names it.
//
// Waivers. A waived failure is not a root cause, or one waiver would hide problems that nobody accepted. A failure
// on a node under maintenance is a root cause, and its consequences are waived with it.

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
)

// attributeRootCauses turns each finding that has a root cause into a consequence of it, and drops each group finding
// that has no findings left to summarise. It modifies findings, and returns the shortened slice.
func attributeRootCauses(findings []checks.Finding, waivers []checks.Waiver) []checks.Finding {
	graph := causeGraph{findings: findings, failures: map[checks.FindingRef][]int{}, groupOf: map[int]int{}}
	candidates := graph.findPossibleGroupMembers(waivers)

	// Find the root causes among the ordinary findings first.
	// A group finding then summarises only the findings that have no other root cause.
	for i := range findings {
		if !findings[i].Sums {
			graph.addFailureAsPossibleCause(i)
		}
	}
	rootCauses := graph.rootCauses()
	for graph.removeWaivedRootCauses(rootCauses) {
		rootCauses = graph.rootCauses()
	}

	hasMembers := map[checks.FindingRef]bool{}
	for group, members := range candidates {
		hasMembers[fault.RefOf(&findings[group])] = graph.attributeMembersToGroup(group, members, rootCauses)
	}
	rootCauses = graph.rootCauses()

	// A finding that a group finding replaces keeps its original message as evidence, under a key such as "fail".
	// The released report format requires that.
	for member := range graph.groupOf {
		findings[member] = findings[member].WithEvidence(string(findings[member].Status), "%s", findings[member].Message)
	}

	for i, root := range rootCauses {
		// In a dependency cycle, even the root cause has a cause.
		// The findings of a cycle are left unchanged, so that they do not all hide each other.
		if _, isInCycle := rootCauses[root]; !isInCycle {
			_, isGrouped := graph.groupOf[i]
			markAsConsequence(&findings[i], &findings[root], isGrouped)
		}
	}

	return slices.DeleteFunc(findings, func(finding checks.Finding) bool {
		isAcceptedFault := finding.StandsOnUnknowns && finding.Waived != nil && finding.Waived.Node == ""
		return finding.Sums && !isAcceptedFault && !hasMembers[fault.RefOf(&finding)]
	})
}

// markAsConsequence records the root cause in the finding.
// Unless the finding reports an outage, its status becomes Skip, and it inherits any waiver of the root cause. The outage
// of a symptom passes to the root cause; see [availability.MarkOutages].
func markAsConsequence(finding, rootCause *checks.Finding, isGrouped bool) {
	cause := fault.RefOf(rootCause)
	finding.Cause = &cause
	finding.Original = &checks.OriginalVerdict{Status: finding.Status, Message: finding.Message, Grouped: isGrouped}
	if finding.Waivable {
		// Whoever accepts the cause of such an outage accepts the outage too. A group reports it for its members.
		finding.Waived = cmp.Or(rootCause.Waived, finding.Waived)
		finding.Stopped = finding.Stopped && !isGrouped
	}
	if finding.Stopped = finding.Stopped && !finding.IsSymptom; finding.Stopped {
		return
	}

	finding.Status = checks.Skip
	finding.Message = checks.Textf("blocked by %s", cause)
	finding.Waived = rootCause.Waived
	finding.Remedy = nil
	finding.Sources = nil
}

// A causeGraph finds the causes of findings. It refers to a finding by its index in findings.
type causeGraph struct {
	findings []checks.Finding
	failures map[checks.FindingRef][]int // the failures that can be causes, by check and target
	// groupOf maps the index of a finding to the index of the group finding that is reported in its place.
	groupOf map[int]int
}

// addFailureAsPossibleCause makes finding i a possible cause of other findings, if it is a failure.
func (g causeGraph) addFailureAsPossibleCause(i int) {
	if finding := &g.findings[i]; finding.Status == checks.Fail {
		for _, ref := range fault.NamesOf(finding) {
			g.failures[ref] = append(g.failures[ref], i)
		}
	}
}

// findPossibleGroupMembers maps the index of each group finding, which summarises related findings, to the indexes of
// the findings that may become its members. If the group is waived, those findings are waived too.
//
// A finding cannot become a member if it is already waived, or if a waiver matches it. A member must not weigh
// more in the verdict than the group. A waived group takes only findings of its own check.
func (g causeGraph) findPossibleGroupMembers(waivers []checks.Waiver) map[int][]int {
	groups := map[checks.FindingRef]int{}
	for i := range g.findings {
		if finding := &g.findings[i]; finding.Sums {
			groups[fault.RefOf(finding)] = i
		}
	}

	candidates := map[int][]int{}
	for i := range g.findings {
		member := &g.findings[i]
		groupIndex, isInGroup := groups[member.Whole]
		if !isInGroup || member.Waived != nil {
			continue
		}
		if slices.ContainsFunc(waivers, func(waiver checks.Waiver) bool { return waiver.Matches(*member) }) {
			continue
		}

		group := &g.findings[groupIndex]
		statusFits := group.Status == checks.Fail || member.Status == group.Status ||
			group.Status == checks.Unknown && member.Status == checks.Warn
		waiverFits := group.Waived == nil || group.Check == member.Check
		if statusFits && waiverFits {
			member.Waived = group.Waived
			candidates[groupIndex] = append(candidates[groupIndex], i)
		}
	}
	return candidates
}

// attributeMembersToGroup makes a group finding, which summarises related findings, the cause of its members. The
// members are the candidates that have no other root cause. If no member has the same status as the group, or is an
// unknown that the group stands on, the function changes nothing and returns false.
func (g causeGraph) attributeMembersToGroup(group int, candidates []int, rootCauses map[int]int) bool {
	members := slices.DeleteFunc(candidates, func(i int) bool {
		_, hasCause := rootCauses[i]
		return hasCause
	})
	justifiesGroup := func(i int) bool {
		status := g.findings[i].Status
		return status == g.findings[group].Status || status == checks.Unknown && g.findings[group].StandsOnUnknowns
	}
	if !slices.ContainsFunc(members, justifiesGroup) {
		return false
	}

	for _, member := range members {
		g.groupOf[member] = group
	}
	if g.findings[group].Waived == nil {
		g.addFailureAsPossibleCause(group)
	}
	return true
}

// removeWaivedRootCauses removes the waived root causes from the graph's list of possible causes, and reports whether
// it removed any. A waived failure stays in the list if another failure causes it, or if a maintenance window waived
// it.
func (g causeGraph) removeWaivedRootCauses(rootCauses map[int]int) bool {
	isWaivedRootCause := func(i int) bool {
		_, hasCause := rootCauses[i]
		waived := g.findings[i].Waived
		return !hasCause && waived != nil && waived.Node == ""
	}

	anyRemoved := false
	for ref, failures := range g.failures {
		g.failures[ref] = slices.DeleteFunc(failures, isWaivedRootCause)
		anyRemoved = anyRemoved || len(g.failures[ref]) < len(failures)
	}
	return anyRemoved
}

// rootCauses maps the index of each finding that has a cause to the index of its root cause.
func (g causeGraph) rootCauses() map[int]int {
	rootCauses := map[int]int{}
	for i := range g.findings {
		_, isGrouped := g.groupOf[i]
		if !isGrouped && !canBeConsequence(&g.findings[i]) {
			continue
		}

		if root, ok := g.rootCause(i); ok {
			rootCauses[i] = root
		}
	}
	return rootCauses
}

// canBeConsequence reports whether a failure may explain the finding.
func canBeConsequence(finding *checks.Finding) bool {
	status := finding.Status
	return status == checks.Fail || status == checks.Unknown || status == checks.Warn && finding.MayBeConsequence
}

// rootCause follows the chain of causes from finding i, and returns the last one.
// In a cycle it stops before the first finding that it would visit twice.
func (g causeGraph) rootCause(i int) (int, bool) {
	cause, ok := g.directCause(i)
	if !ok || cause == i {
		return 0, false
	}

	visited := []int{i, cause}
	for {
		next, ok := g.directCause(cause)
		if !ok || slices.Contains(visited, next) {
			return cause, true
		}
		cause = next
		visited = append(visited, cause)
	}
}

// directCause returns the group finding that summarises finding i, or else the first failure on which finding i
// depends.
func (g causeGraph) directCause(i int) (int, bool) {
	if group, isGrouped := g.groupOf[i]; isGrouped {
		return group, true
	}

	finding := &g.findings[i]
	for _, dependency := range dependenciesOf(finding) {
		for _, failure := range g.failures[dependency] {
			if failure != i && g.canExplain(&g.findings[failure], dependency, finding) {
				return failure, true
			}
		}
	}
	return 0, false
}

// dependenciesOf returns the possible causes that the finding's judge and its check name.
func dependenciesOf(finding *checks.Finding) []checks.FindingRef {
	dependencies := finding.Needs
	for _, check := range finding.Check.Needs {
		dependencies = append(slices.Clip(dependencies), check.Ref(finding.Target))
	}
	return dependencies
}

// canExplain reports whether a failure can be the cause of the given finding, judging by the nodes that reported the
// two. The parameter dependency is the reference by which the finding names the failure.
func (g causeGraph) canExplain(failure *checks.Finding, dependency checks.FindingRef, finding *checks.Finding) bool {
	switch {
	case failure.Vantage == finding.Vantage, failure.Vantage == "":
		// A failure explains the findings made by the same node, and a platform-wide failure explains those of all
		// nodes.
		return true
	case finding.Vantage == "" && len(g.failures[dependency]) >= finding.Nodes:
		// A finding that was merged from many nodes is explained only if at least as many nodes found the failure.
		return true
	}

	// A failure that a node found on itself explains the findings of all nodes. For example, only a node can see that
	// its ZooKeeper hangs, but every node sees that the Kafka broker there is down.
	if isAlias := dependency != fault.RefOf(failure); isAlias {
		return dependency.IsAboutNode(failure.Vantage)
	}
	return isAboutNode(failure, failure.Vantage)
}
