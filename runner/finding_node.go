package runner

import (
	"maps"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
)

// knownNodeNames returns the names of the topology's nodes and of the probing nodes, as a set.
func (c *findingCollector) knownNodeNames() map[string]bool {
	isNode := maps.Clone(c.isVantage)
	for _, node := range c.run.Scope.Topology.Nodes {
		isNode[node.Name] = true
	}
	return isNode
}

// fillNode sets the finding's node from its target, unless the judge has set it.
// The field stays empty if the target names no known node, as a path does.
func fillNode(finding *checks.Finding, isNode map[string]bool) {
	if name := checks.ParseTargetName(finding.Target).Node; finding.Node == "" && isNode[name] {
		finding.Node = name
	}
}

// isAboutNode reports whether the finding is about the node. A broken connection has two ends, and either may be at
// fault, so such a finding is only about the end that its target names.
func isAboutNode(finding *checks.Finding, node string) bool {
	if finding.Peer != "" {
		return fault.RefOf(finding).IsAboutNode(node)
	}
	return finding.Node == node
}
