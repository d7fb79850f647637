package connection

// This file sorts problems by the way in which a fault of a whole node could have caused them.

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/xslices"
)

// A symptom is a kind of problem that a fault of a whole node can cause. The list is short on purpose. What is not on it, such
// as two leaders, diverged data, a certificate or a disabled unit, stays a problem of its own.
type symptom int

const (
	refusesConnections symptom = iota
	dropsConnections
	// isSlow is a program that responds late or never.
	isSlow
	// findsOthersSlow is another node's program that responds late to this one.
	findsOthersSlow
	// isTooBusy is a probe of the node itself that was too late for a result.
	isTooBusy
	// cannotQueryCluster is any other result that the node itself lacks about a cluster.
	cannotQueryCluster
	// isStarting is a program that is starting, or rejoining its cluster.
	isStarting
	// losesPeer is a member that gets nothing from another.
	losesPeer
	failsHealthCheck
	// isMissed is any other problem that the loss of this node would explain, according to its judge.
	isMissed
	// mayBeMissed is like isMissed, if the loss of other nodes would explain it as well.
	mayBeMissed
)

// addSymptoms files a problem under each node whose fault it may be, unless it knows its reason.
func (s platformSigns) addSymptoms(problem *checks.Finding, isOfCluster bool) {
	if !isProblem(problem) || problem.ExplainsUnits {
		return
	}

	missed := findMissedNodes(problem)
	nodes := slices.Concat(missed, []string{problem.Vantage, problem.Node, problem.Peer, checks.ParseTargetName(problem.Target).Node})
	for _, shown := range problem.Marks.Faults() {
		nodes = append(nodes, shown.Node)
	}
	if contact := problem.Marks.Contact(); contact != nil {
		nodes = append(nodes, contact.Node)
	}

	for _, node := range xslices.SortedUnique(nodes) {
		if n := s[node]; n != nil {
			if symptom, isSymptom := classify(problem, node, missed, isOfCluster); isSymptom {
				n.problems[symptom] = append(n.problems[symptom], problem)
			}
		}
	}
}

// findMissedNodes returns the nodes whose loss would explain the problem.
func findMissedNodes(problem *checks.Finding) []string {
	pings := xslices.Filter(causes.NamedBy(problem), func(name checks.FindingRef) bool { return name.Check() == checks.NetworkPingID })
	return xslices.SortedUnique(xslices.Map(pings, checks.FindingRef.Target))
}

// classify returns the most specific symptom that a problem is of the node.
func classify(problem *checks.Finding, node string, missed []string, isOfCluster bool) (symptom, bool) {
	var reaction mark.Reaction
	contact := problem.Marks.Contact()
	if contact != nil && contact.Node == node {
		reaction = contact.Reaction
	}
	isAboutNode := cmp.Or(problem.Node, checks.ParseTargetName(problem.Target).Node) == node

	switch {
	case isAboutNode && problem.Marks.Has(mark.InTransition), fault.Rejoining.On(node).IsShownBy(problem):
		return isStarting, true
	case reaction == mark.Refused:
		return refusesConnections, true
	case reaction == mark.Dropped:
		return dropsConnections, true
	case problem.Vantage == node && problem.Marks.Has(mark.TooBusy):
		return isTooBusy, true
	case reaction == mark.Mute, isAboutNode && (showsSlowness(problem, node) || fault.SilentToConsul.IsShownBy(problem)):
		return isSlow, true
	case problem.Vantage == node && fault.Slow.IsShownBy(problem):
		return findsOthersSlow, true
	case reaction != "", contact != nil && contact.Reaction == mark.Refused:
		return 0, false // The program has answered, or another node has refused.
	case problem.Peer != "" && (problem.Node == node || problem.Peer == node):
		return losesPeer, true
	case isAboutNode && fault.Unhealthy.IsShownBy(problem):
		return failsHealthCheck, true
	case len(missed) > 1 && slices.Contains(missed, node):
		return mayBeMissed, true
	case slices.Contains(missed, node):
		return isMissed, true
	}
	return cannotQueryCluster, isOfCluster && problem.Vantage == node && problem.Status == checks.Unknown
}

func showsSlowness(finding *checks.Finding, node string) bool {
	return fault.HasTimedOut(finding) || fault.Slow.On(node).IsShownBy(finding)
}
