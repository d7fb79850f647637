package mesh

import (
	"slices"
	"strings"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// hasStandby reports whether other nodes do all the work of a failing service or node. No node stands in for a mailstore.
// The probing node's own services do not count either, except for Patroni, whose cluster has checks of its own.
func (s meshState) hasStandby(instance serviceInstance, failing map[serviceInstance][]healthCheck) bool {
	isUp := func(node platform.Node) bool { return len(failing[serviceInstance{node: node.Name}]) == 0 }
	nodesOf := func(service string) []string {
		return xslices.Map(s.Services.Value.NodesByService[service], s.nodeOfMember)
	}
	isServed := func(service string) bool {
		return slices.ContainsFunc(nodesOf(service), func(node string) bool {
			return len(failing[serviceInstance{service, node}]) == 0 && len(failing[serviceInstance{node: node}]) == 0
		})
	}

	node, isKnown := s.scope.Topology.Node(instance.node)
	switch {
	case instance.service == patroniServiceName:
		return isServed(instance.service) && !slices.ContainsFunc(failing[instance], healthCheck.showsHungLeader)
	case !isKnown, node.Name == s.Vantage, node.Has(platform.ComponentMailstore):
		return false
	case strings.HasSuffix(instance.service, sidecarSuffix) && !xslices.All(failing[instance], healthCheck.isSidecarAlias):
		return false // Its service still takes clients, and needs it to reach other services.
	case instance.service != "":
		return isServed(instance.service)
	}

	for service := range s.Services.Value.NodesByService {
		if slices.Contains(nodesOf(service), node.Name) && !isServed(service) {
			return false
		}
	}
	return xslices.All(node.Components, func(component platform.Component) bool {
		return slices.ContainsFunc(s.scope.Topology.NodesWith(component), isUp)
	})
}

// showsHungLeader reports whether Patroni's check shows that it has hung as the leader. Its PostgreSQL may still take writes.
func (c healthCheck) showsHungLeader() bool {
	return localTimeoutPattern.MatchString(c.Output) && !strings.Contains(c.Output, "/replica")
}
