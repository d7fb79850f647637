package resilience

// This file finds the clusters that no probing node has checked. A node that runs only Kafka and Consul, for example,
// does not query LDAP. A conclusion about the loss of an LDAP server must then say what it does not cover.

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/english"
	"carbonio-check/platform"
)

// An uncheckedCluster is a clustered service of the platform for which no module has reported a cluster.
type uncheckedCluster struct {
	name string
	// nodes are the nodes that may be members.
	nodes []string
}

// clusteredComponents lists the components that form a cluster if several nodes have them.
var clusteredComponents = []struct {
	component platform.Component
	module    string
}{
	{platform.ComponentDirectory, "directory"},
	{platform.ComponentMesh, "mesh"},
	{platform.ComponentDatabase, "postgres"},
	{platform.ComponentKafka, "kafka"},
	{platform.ComponentZooKeeper, "zookeeper"},
}

// findUncheckedClusters returns the clusters of the platform that are missing from the services.
func findUncheckedClusters(scope checks.Scope, services serviceSet) []uncheckedCluster {
	topology := scope.Topology

	var unchecked []uncheckedCluster
	for _, c := range clusteredComponents {
		name := cluster.DisplayName(c.module)
		nodes := topology.NodesWith(c.component)

		switch {
		case services.hasModule(c.module):
			continue
		case c.component == platform.ComponentZooKeeper && !services.dependOn(name):
			// An inventory may still list the ZooKeeper servers of a Kafka that has moved to KRaft.
			continue
		case c.component == platform.ComponentDatabase && scope.Scenario() == checks.HA && !topology.KnowsAllNodesWith(c.component):
			// A discovery learns the database nodes from an HAProxy, which may be down.
			nodes = topology.Nodes
		}

		if len(nodes) > 1 {
			unchecked = append(unchecked, uncheckedCluster{name: name, nodes: platform.NodeNames(nodes)})
		}
	}
	return unchecked
}

// dependOn reports whether any of the services depends on the named one.
func (s serviceSet) dependOn(name string) bool {
	return slices.ContainsFunc(s, func(service checks.Cluster) bool { return slices.Contains(service.Rests, name) })
}

// uncheckedClustersOn returns the names of the unchecked clusters that may stop with the node, or "" if there are none.
func (p platformState) uncheckedClustersOn(node string) string {
	var names []string
	for _, unchecked := range p.uncheckedClusters {
		if slices.Contains(unchecked.nodes, node) {
			names = append(names, unchecked.name)
		}
	}
	return english.List(names)
}

// withUncheckedClusters returns the finding about the loss of a node. A pass then also names what it does not cover.
func (p platformState) withUncheckedClusters(finding checks.Finding) checks.Finding {
	unchecked := p.uncheckedClustersOn(finding.Target)
	if finding.Status != checks.Pass || unchecked == "" {
		return finding
	}

	loss := *cmp.Or(finding.Marks.NodeLoss(), &mark.NodeLoss{})
	loss.Unchecked = unchecked
	finding.Marks.SetNodeLoss(loss)

	finding.Message = checks.Textf("%s; the effect on %s was not checked", finding.Message, unchecked)
	return finding.WithEvidence("not checked", "%s", unchecked)
}
