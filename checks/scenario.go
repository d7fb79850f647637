package checks

import (
	"slices"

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

// Scenario returns the platform's scenario.
func (s Scope) Scenario() Scenario {
	count := func(component platform.Component) int { return len(s.Topology.NodesWith(component)) }

	switch {
	case len(s.Topology.Nodes) <= 1:
		return SingleServer
	case count(platform.ComponentKafka) > 0, count(platform.ComponentDatabase) > 1, count(platform.ComponentDirectory) > 1:
		return HA
	}
	return MultiServer
}

// An Edition is an edition of Carbonio.
type Edition string

// The editions. Before the installation, the edition is unknown.
const (
	EditionUnknown   Edition = ""
	EditionCommunity Edition = "community"
	EditionAdvanced  Edition = "advanced"
)

// Edition returns the platform's edition. One node with Advanced makes the whole platform Advanced, because only
// mailstores have its packages.
func (s Scope) Edition() Edition {
	for _, edition := range []Edition{EditionAdvanced, EditionCommunity} {
		if slices.ContainsFunc(s.Vantages, func(vantage Vantage) bool { return vantage.Edition == edition }) {
			return edition
		}
	}
	return EditionUnknown
}
