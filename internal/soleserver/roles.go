package soleserver

import "carbonio-check/checks"

// HowToNameRoles ends the remedy of a warning that [MayBe] makes necessary.
const HowToNameRoles = `If this is the only server, set "scenario: single-server" in the configuration (-c). ` +
	"Otherwise name each node's roles in an inventory (-i)."

// MayBe reports whether the node's roles are unknown, so that it may be a single server that needs everything. That is
// so before the installation, if there is no inventory and /etc/hosts lists other hosts of the node's domain.
func MayBe(scope checks.Scope, node string) bool {
	self, isNode := scope.Topology.Node(node)
	return isNode && len(self.Components) == 0 && scope.Topology.Inventory == nil && scope.Topology.Discovery == nil
}
