package checks

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A Scenario is the shape of a platform. Carbonio's manual states different requirements for each.
type Scenario string

// The scenarios.
const (
	SingleServer Scenario = "single-server"
	MultiServer  Scenario = "multi-server"
	HA           Scenario = "ha"
)

// Title returns the scenario's name for use in a sentence.
func (s Scenario) Title() string {
	if s == HA {
		return "HA"
	}
	return string(s)
}

// ScenarioSetting overrides the scenario that [Scope.Scenario] derives from the topology.
var ScenarioSetting = &Setting[string]{
	Key:  "scenario",
	Flag: "scenario",
	Doc: "Check against the requirements of `SCENARIO`: single-server, multi-server or ha. By default, it is determined " +
		"from the inventory or by discovery.",
	Sample: string(HA),
	Check:  validateOptionalChoice(SingleServer, MultiServer, HA),
}

// Scenario returns the platform's scenario, from [ScenarioSetting] or else from the topology. A platform is HA if it
// has Kafka, several database servers or several LDAP masters, because only the vendor's HA setup installs those.
//
// A failed discovery does not change the scenario, because the node's own files also show whether it has company.
func (s Scope) Scenario() Scenario {
	if s.Self().IsRemote && s.Topology.Discovery != nil {
		return HA // With --servers, the user asks about a cluster, however few of its members are found.
	}
	if configured := ScenarioSetting.Value(s); configured != "" {
		return Scenario(configured)
	}

	count := func(component platform.Component) int { return len(s.Topology.NodesWith(component)) }
	switch {
	case countServers(s.Topology) <= 1 && !hasUndiscoveredNodes(s.Topology):
		return SingleServer
	case count(platform.ComponentKafka) > 0, count(platform.ComponentDatabase) > 1, count(platform.ComponentDirectory) > 1,
		hasClusterGap(s.Topology):
		return HA
	}
	return MultiServer
}

// IsSingleServer reports whether the platform is a single server, so that redundancy need not be checked.
func (s Scope) IsSingleServer() bool { return s.Scenario() == SingleServer }

// hasUndiscoveredNodes reports whether there must be other nodes than the only one that a partial discovery has found, or
// whose roles the user has stated. Without LDAP or a mailstore, a node is no platform on its own.
func hasUndiscoveredNodes(topology platform.Topology) bool {
	lacks := func(component platform.Component) bool { return len(topology.NodesWith(component)) == 0 }
	isIncomplete := lacks(platform.ComponentDirectory) || lacks(platform.ComponentMailstore)

	if len(topology.Nodes) == 1 && topology.Nodes[0].HasStatedRoles {
		return isIncomplete
	}
	return topology.IsPartlyDiscovered() && (topology.Discovery.HasMeshPeers || hasClusterGap(topology) || isIncomplete)
}

// hasClusterGap reports whether a discovery found Patroni or Kafka, but not all of their members.
func hasClusterGap(topology platform.Topology) bool {
	return topology.Discovery != nil && slices.ContainsFunc(topology.Discovery.Gaps, func(gap platform.DiscoveryGap) bool {
		return gap.Source == platform.DiscoveredInPatroni || gap.Source == platform.DiscoveredInKafka
	})
}

// countServers returns the number of Carbonio servers. An inventory may also list other machines, such as a load
// balancer, which have no component.
func countServers(topology platform.Topology) int {
	if topology.Inventory == nil {
		return len(topology.Nodes)
	}

	count := 0
	for _, node := range topology.Nodes {
		if len(node.Components) > 0 {
			count++
		}
	}
	return count
}

// An Edition is an edition of Carbonio.
type Edition string

// The editions. Before the installation, the edition is unknown.
const (
	EditionUnknown   Edition = ""
	EditionCommunity Edition = "community"
	EditionAdvanced  Edition = "advanced"
)

// Title returns the vendor's name for the edition, or "" if the edition is unknown.
func (e Edition) Title() string {
	switch e {
	case EditionCommunity:
		return "Community Edition"
	case EditionAdvanced:
		return "Advanced"
	case EditionUnknown:
	}
	return ""
}

// EditionSetting overrides the edition that [Scope.Edition] derives from the nodes.
var EditionSetting = &Setting[string]{
	Key: "edition",
	Doc: "The Carbonio edition: community or advanced. By default, it is detected from the installation, so it is " +
		"unknown until Carbonio is installed.",
	Sample: string(EditionAdvanced),
	Check:  validateOptionalChoice(EditionCommunity, EditionAdvanced),
}

// Edition returns the platform's edition, from [EditionSetting] or else from the nodes that ran probes. One node with
// Advanced makes the whole platform Advanced, because not every node has its packages.
func (s Scope) Edition() Edition {
	if configured := EditionSetting.Value(s); configured != "" {
		return Edition(configured)
	}

	for _, edition := range []Edition{EditionAdvanced, EditionCommunity} {
		if slices.ContainsFunc(s.Vantages, func(vantage Vantage) bool { return vantage.Edition == edition }) {
			return edition
		}
	}
	return EditionUnknown
}

// validateOptionalChoice returns a function that accepts the empty string and each of the choices.
func validateOptionalChoice[T ~string](choices ...T) func(string) error {
	names := xslices.Map(choices, func(choice T) string { return string(choice) })

	return func(value string) error {
		if value == "" || slices.Contains(names, value) {
			return nil
		}
		return fmt.Errorf("%q is not one of %s", value, strings.Join(names, ", "))
	}
}
