package platform

import (
	"slices"
	"strings"

	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// Values of [Topology.Assumed]. Observations store them, so they must not change.
const (
	assumedFromPackages          = "no inventory: the components of this node are those of its packages"
	assumedFromPackagesOfOneNode = assumedFromPackages + ", those of the other nodes are unknown; give an inventory with -i"
	assumedSingleServer          = "no inventory given: checking this as a single-server installation"
	assumedNoComponents          = "no inventory: the components of the nodes are unknown; give an inventory with -i"
	assumedListFromHostsFile     = "no inventory: the nodes are the hosts of this domain in /etc/hosts"
)

// maxHostsInAssumption limits the hosts that a report's header names.
const maxHostsInAssumption = 8

// DescribeAssumption returns the wording of [Topology.Assumed] for reports.
func (t Topology) DescribeAssumption() string {
	if slices.ContainsFunc(t.Nodes, func(node Node) bool { return node.HasStatedRoles }) {
		return t.describeStatedRoles()
	}
	if t.HostList != nil && t.Discovery == nil {
		if len(t.Nodes) == 1 {
			return "the only name in the list (-i), so assumed to be a single server"
		}
		return "the roles are unknown; an inventory would add each role's sizes, ports and /opt, and the installer's requirements"
	}

	switch t.Assumed {
	case assumedFromPackages:
		return "no inventory was given, so this node's components were detected from its packages"
	case assumedFromPackagesOfOneNode:
		return "no inventory was given (-i), so only this node's components are known, from its packages"
	case assumedSingleServer:
		return "assumed to be a single server"
	case assumedNoComponents:
		return "the nodes are a guess from /etc/hosts (see -i), and their roles are unknown (see --role)"
	}
	return t.Assumed
}

// describeStatedRoles returns the roles that the user has stated, and what is known about the other nodes.
func (t Topology) describeStatedRoles() string {
	var stated, others []string
	for _, node := range t.Nodes {
		if node.HasStatedRoles {
			roles := english.List(xslices.Map(node.Components, Component.Title))
			stated = append(stated, ShortHostname(node.Name)+" will run "+roles)
		} else {
			others = append(others, node.Name)
		}
	}

	description := strings.Join(stated, ", ") + " (--role)"
	switch {
	case len(t.Nodes) == 1:
		return description + "; no other node is known (see -i)"
	case len(others) == 0:
		return description
	case t.Assumed == assumedListFromHostsFile:
		return description + "; /etc/hosts adds " + english.ListUpTo(others, maxHostsInAssumption) + ", with unknown roles (see -i)"
	}
	return description + "; the other nodes' roles are unknown"
}
