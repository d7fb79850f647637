package checkstest

import (
	"net/netip"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Node returns a platform node. The address may be empty.
func Node(name, address string, components ...platform.Component) platform.Node {
	node := platform.Node{Name: name, Components: components}
	if address != "" {
		node.Address = netip.MustParseAddr(address)
	}
	return node
}

// Scope returns the scope of a run on the first of the nodes, with the newest Carbonio installed on Ubuntu 24.04.
func Scope(nodes ...platform.Node) checks.Scope {
	return checks.Scope{
		Topology: platform.Topology{Nodes: nodes},
		Release:  platform.Newest,
		Vantages: []checks.Vantage{{
			Node:    nodes[0].Name,
			Phase:   checks.Health,
			Release: platform.Newest,
			OS:      checks.OS{ID: "ubuntu", Version: "24.04", Codename: "noble"},
		}},
		Settings: checks.Settings{},
	}
}
