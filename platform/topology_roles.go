package platform

import (
	"slices"
	"strings"

	"carbonio-check/internal/words/hostlist"
	"carbonio-check/internal/x/xslices"
)

// WithStatedRoles returns the topology in which the user has stated the components of one node. The components of the
// others stay unknown. The topology must come from a list of names or from /etc/hosts.
//
// The hosts from /etc/hosts become a list of names, because a node that has only some roles needs other nodes. The list
// is sorted, so that it is the same on all of them, and their observations can be judged together.
func (t Topology) WithStatedRoles(node string, components []Component) Topology {
	t.Nodes = slices.Clone(t.Nodes)
	for i := range t.Nodes {
		if t.Nodes[i].Name == node {
			t.Nodes[i].Components = components
			t.Nodes[i].HasStatedRoles = true
		}
	}
	if t.HostList != nil {
		return t
	}

	slices.SortFunc(t.Nodes, func(a, b Node) int { return strings.Compare(a.Name, b.Name) })
	hosts := xslices.Map(t.Nodes, func(node Node) InventoryHost { return InventoryHost{Name: node.Name} })

	t.HostList = &Inventory{
		File:       hostlist.Join(NodeNames(t.Nodes)),
		IsHostList: true,
		Groups:     []InventoryGroup{{Name: implicitGroupUngrouped, Hosts: hosts}},
	}
	t.Assumed = assumedListFromHostsFile
	return t
}
