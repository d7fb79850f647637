package pernode

// This file tells a judge which nodes the user has left out of a fleet run with Ansible's --limit, or out of a
// list of names.
//
// A comparison of nodes is unknown if the data of one is missing. A node that was left out is not missing, so the
// comparison covers the chosen nodes, and its message says so.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// IsExcluded reports whether the node was left out on purpose.
func IsExcluded(scope checks.Scope, node string) bool {
	inventory := scope.Topology.InventoryOrList()
	return inventory != nil && slices.Contains(inventory.Excluded, node) || IsUnlisted(scope, node)
}

// IsUnlisted reports whether the user has given a list of names, and only the discovery knows the node.
func IsUnlisted(scope checks.Scope, node string) bool {
	list := scope.Topology.HostList
	isNode := func(host platform.InventoryHost) bool { return strings.EqualFold(host.Name, node) }
	return list != nil && scope.Topology.Discovery != nil && !slices.ContainsFunc(list.Members("all"), isNode)
}

// IsAnyExcluded reports whether any node was left out on purpose.
func IsAnyExcluded(scope checks.Scope) bool {
	return slices.ContainsFunc(scope.Topology.Nodes, func(node platform.Node) bool { return IsExcluded(scope, node.Name) })
}

// Qualify returns a plural noun, such as "nodes", for a message about all of them. If any node was left out, the result
// is "checked nodes".
func Qualify(scope checks.Scope, plural string) string {
	if IsAnyExcluded(scope) {
		return "checked " + plural
	}
	return plural
}
