package connection

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/platform"
)

// memberCheckIDs lists the checks that connect to the cluster member which is their target.
var memberCheckIDs = []string{checks.DirectoryReachableID, checks.KafkaBrokersID, checks.PostgresAgreementID}

// A nodePair holds the two ends of a connection, in alphabetical order.
type nodePair [2]string

func newNodePair(a, b string) nodePair { return nodePair{min(a, b), max(a, b)} }

// runEvidence holds what the findings of a run show about the connections between nodes.
type runEvidence struct {
	failuresByPair map[nodePair][]*checks.Finding
	// silencesByVantage holds, for each probing node, the failures of its own attempts to reach another node.
	silencesByVantage map[string][]*checks.Finding
	// isolationByVantage holds the network module's failures that a node reaches no other node.
	isolationByVantage map[string]*checks.Finding
	// isolated holds the probing nodes that reach no other node.
	isolated map[string]bool

	// reachesSomeNode holds the probing nodes that have exchanged packets with another node.
	reachesSomeNode map[string]bool
	// connectsToSomeNode holds the probing nodes whose TCP connections have reached another node.
	connectsToSomeNode map[string]bool
	// isRunning holds the nodes that ran probes, responded to a probe, or are alive according to Consul.
	isRunning map[string]bool
	// isAliveInConsul holds the nodes that Consul lists as alive. That takes only one member that reaches them.
	isAliveInConsul map[string]bool
	// witnessByNode maps a silent node to the probing node that found it silent, or to "" if several did.
	witnessByNode map[string]string
}

func collectEvidence(run Run) runEvidence {
	e := runEvidence{
		failuresByPair:     map[nodePair][]*checks.Finding{},
		silencesByVantage:  map[string][]*checks.Finding{},
		isolationByVantage: map[string]*checks.Finding{},
		isolated:           map[string]bool{},
		reachesSomeNode:    map[string]bool{},
		connectsToSomeNode: map[string]bool{},
		isRunning:          map[string]bool{},
		isAliveInConsul:    map[string]bool{},
		witnessByNode:      map[string]string{},
	}

	isNode := map[string]bool{}
	for _, node := range run.Scope.Topology.Nodes {
		isNode[node.Name] = true
	}
	for _, vantage := range run.Scope.Vantages {
		e.isRunning[vantage.Node] = true
	}

	for _, finding := range run.findings() {
		if contact := finding.Marks.Contact(); contact != nil && contact.Node != finding.Vantage && contact.Reaction != mark.Dropped {
			e.connectsToSomeNode[finding.Vantage] = true
			e.isRunning[contact.Node] = true
		}

		switch {
		case finding.Peer != "" && finding.Status == checks.Fail:
			e.addBrokenConnection(finding)
		case isNode[finding.Target]:
			e.addFindingAboutNode(finding)
		case finding.Check.ID == checks.NetworkPingID && finding.Passes > 0:
			e.reachesSomeNode[finding.Vantage] = true
		case finding.Check.ID == checks.MeshLeaderID && finding.Status == checks.Pass && needsOthersForConsul(run.Scope, finding.Vantage):
			e.reachesSomeNode[finding.Vantage] = true
		}
	}

	for _, vantage := range run.Scope.Vantages {
		e.isolated[vantage.Node] = e.isIsolated(vantage.Node, run.UnderMaintenance)
	}
	return e
}

// needsOthersForConsul reports whether the node can have a Consul leader only with the help of another node.
func needsOthersForConsul(scope checks.Scope, node string) bool {
	return slices.ContainsFunc(scope.Topology.NodesWith(platform.ComponentMesh), func(server platform.Node) bool {
		return server.Name != node
	})
}

func (e runEvidence) addBrokenConnection(failure *checks.Finding) {
	// A finding that stands for many probing nodes keeps the peer of only one of them.
	if failure.Nodes > 0 {
		return
	}

	pair := newNodePair(failure.Node, failure.Peer)
	e.failuresByPair[pair] = append(e.failuresByPair[pair], failure)

	if failure.Peer != failure.Vantage {
		// A module has compared two members, so both responded to it.
		e.isRunning[failure.Node] = true
		e.isRunning[failure.Peer] = true
		e.reachesSomeNode[failure.Vantage] = true
		return
	}

	e.silencesByVantage[failure.Vantage] = append(e.silencesByVantage[failure.Vantage], failure)
	if witness, isKnown := e.witnessByNode[failure.Node]; isKnown && witness != failure.Vantage {
		e.witnessByNode[failure.Node] = ""
	} else {
		e.witnessByNode[failure.Node] = failure.Vantage
	}
}

// addFindingAboutNode records a finding that is not about a broken connection, and whose target is a node.
func (e runEvidence) addFindingAboutNode(finding *checks.Finding) {
	id := finding.Check.ID
	node := finding.Target
	hasFailedItself := finding.Status == checks.Fail && !isDropped(finding)

	switch {
	case node == finding.Vantage:
		if id == checks.NetworkPingID && finding.Status == checks.Fail {
			e.isolationByVantage[node] = finding
		}

	case id == checks.MeshMembersID && works(finding):
		e.isAliveInConsul[node] = true
		e.isRunning[node] = true

	// A member that fails without a broken connection has responded too, if only with a refusal.
	case id == checks.NetworkPingID && works(finding), slices.Contains(memberCheckIDs, id) && (works(finding) || hasFailedItself):
		e.reachesSomeNode[finding.Vantage] = true
		e.connectsToSomeNode[finding.Vantage] = e.connectsToSomeNode[finding.Vantage] || id != checks.NetworkPingID
		e.isRunning[node] = true
	}
}

// works reports whether the finding's target has done what was asked of it.
func works(finding *checks.Finding) bool {
	return finding.Status == checks.Pass || finding.Status == checks.Warn
}

func isProblem(finding *checks.Finding) bool {
	return finding.Status != checks.Pass && finding.Status != checks.Skip
}

// isDropped reports whether the finding rests on a connection that has not reached its port.
func isDropped(finding *checks.Finding) bool {
	contact := finding.Marks.Contact()
	return contact != nil && contact.Reaction == mark.Dropped
}
