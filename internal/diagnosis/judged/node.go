package judged

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/remote"
)

// NodeNames returns the names of the topology's nodes and of the probing nodes, as a set.
func NodeNames(scope checks.Scope) map[string]bool {
	isNode := map[string]bool{}
	for _, vantage := range scope.Vantages {
		isNode[vantage.Node] = true
	}
	for _, node := range scope.Topology.Nodes {
		isNode[node.Name] = true
	}
	return isNode
}

// FillNode sets the finding's node from its target, unless the judge has set it.
// The field stays empty if the target names no known node, as a path does.
func FillNode(finding *checks.Finding, isNode map[string]bool) {
	name := checks.ParseTargetName(finding.Target).Node
	if isNode[finding.Target] && remote.HostOf(finding.Target) != finding.Target {
		name = finding.Target // The port is part of the name of a member that shares its host.
	}

	if finding.Node == "" && isNode[name] {
		finding.Node = name
	}
}

// NodeOf returns the node that a finding is about. A finding names two nodes only while their connection is broken. It
// is then about the end that its target names, so that its JUnit suite does not depend on whether it passes.
func NodeOf(finding *checks.Finding) string {
	if finding.Peer == "" {
		return finding.Node
	}

	for _, end := range []string{finding.Node, finding.Peer} {
		if finding.Check.Ref(finding.Target).IsAboutNode(end) {
			return end
		}
	}
	return ""
}
