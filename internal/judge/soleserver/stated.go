package soleserver

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Node returns a node with the components of a single server.
func Node(name string) platform.Node { return singleServerTopology(name).Nodes[0] }

func singleServerTopology(name string) platform.Topology {
	return platform.TopologyWithoutInventory(name, nil, nil)
}

// ApplyScenario replaces the guess that the other hosts in /etc/hosts are nodes, if the configuration states that the
// probing node is a single server. The node then gets a single server's components, and the other hosts leave the
// topology. It returns the observations that are not about those hosts.
func ApplyScenario(scope *checks.Scope, observations []checks.Observation) []checks.Observation {
	isStated := checks.Scenario(checks.ScenarioSetting.Value(*scope)) == checks.SingleServer
	if !isStated || len(scope.Vantages) != 1 || !HasGuessedPeers(*scope, scope.Self().Node) {
		return observations
	}

	guessed := scope.Topology
	self := scope.Node(scope.Self().Node)
	self.Components = Node(self.Name).Components

	scope.Topology = singleServerTopology(self.Name)
	scope.Topology.Nodes[0] = self

	isOtherHost := func(name string) bool {
		node, isListed := guessed.Node(name)
		return isListed && node.Name != self.Name
	}
	return slices.DeleteFunc(slices.Clone(observations), func(observation checks.Observation) bool {
		return isOtherHost(observation.Target.Node)
	})
}
