package pernode

// This file tells a judge which nodes the user has left out of a fleet run with Ansible's --limit.
//
// A comparison of nodes is unknown if the data of one is missing. A node that was left out is not missing, so the
// comparison covers the chosen nodes, and its message says so.

import (
	"slices"

	"carbonio-check/checks"
)

// IsExcluded reports whether the node was left out on purpose.
func IsExcluded(scope checks.Scope, node string) bool {
	inventory := scope.Topology.Inventory
	return inventory != nil && slices.Contains(inventory.Excluded, node)
}

// IsAnyExcluded reports whether any node was left out on purpose.
func IsAnyExcluded(scope checks.Scope) bool {
	return scope.Topology.Inventory != nil && len(scope.Topology.Inventory.Excluded) > 0
}

// Qualify returns a plural noun, such as "nodes", for a message about all of them. If any node was left out, the result
// is "checked nodes".
func Qualify(scope checks.Scope, plural string) string {
	if IsAnyExcluded(scope) {
		return "checked " + plural
	}
	return plural
}
