// Package soleserver tells whether a node is the only mailstore, MTA or proxy of its platform. Users lose their mail
// service with such a node, so its failure is an outage.
package soleserver

import (
	"carbonio-check/checks"
	"carbonio-check/platform"
)

// roles lists the components without which users have no mail service.
var roles = []struct {
	component platform.Component
	name      string
}{
	{platform.ComponentMailstore, "mailstore"},
	{platform.ComponentMTA, "MTA"},
	{platform.ComponentProxy, "proxy"},
}

// Is reports whether the node is known to be the only one with the component.
func Is(scope checks.Scope, node string, component platform.Component) bool {
	nodes := scope.Topology.NodesWith(component)
	if len(nodes) != 1 || nodes[0].Name != node {
		return false
	}

	// Without an inventory or a complete discovery, only the administrator can know that there is no other server.
	hasNoOtherServer := scope.IsSingleServer() &&
		(scope.Topology.IsMembershipKnown() || checks.ScenarioSetting.Value(scope) != "")
	return hasNoOtherServer || scope.Topology.KnowsAllNodesWith(component)
}

// Roles returns which of "mailstore", "MTA" and "proxy" the node is known to be the only one of.
func Roles(scope checks.Scope, node string) []string {
	var names []string
	for _, role := range roles {
		if Is(scope, node, role.component) {
			names = append(names, role.name)
		}
	}
	return names
}
