package observe

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// topologyFromHostsFile returns the topology of a node that has no inventory and discovers nothing.
//
// After a machine has been renamed within its domain, its address is still on the line for its former name. That line is
// no neighbour. If the file lists further hosts, the machine may be a clone of one, and the checks must see that.
func topologyFromHostsFile(
	host checks.Host, self string, installed []platform.Component, lines []platform.HostsLine,
) platform.Topology {
	if len(installed) > 0 {
		return platform.TopologyWithoutInventory(self, installed, lines)
	}
	topology := platform.TopologyWithoutInventory(self, nil, slices.Concat(lines, repairReversedLines(lines)))

	nodes := topology.Nodes
	if len(nodes) == 2 && !nodes[0].Address.IsValid() && hasAddress(host, nodes[1].Address) {
		return platform.TopologyWithoutInventory(self, nil, nil)
	}

	// A reversed line names a node, but the system does not take the address from it.
	resolved := platform.AddressesByHostName(lines)
	for i, node := range nodes {
		isNodesAddress := func(address netip.Addr) bool { return address.Unmap() == node.Address }
		if !slices.ContainsFunc(resolved[strings.ToLower(node.Name)], isNodesAddress) {
			nodes[i].Address, nodes[i].AddressFrom = netip.Addr{}, ""
		}
	}
	return topology
}

// repairReversedLines returns the lines that have the name before the address, as they were meant. People copy such lines
// from Carbonio's documentation.
func repairReversedLines(lines []platform.HostsLine) []platform.HostsLine {
	var repaired []platform.HostsLine
	for _, line := range lines {
		if line.Problem == platform.HostsProblemReversed {
			line.Problem = ""
			repaired = append(repaired, line)
		}
	}
	return repaired
}

// hasAddress reports whether an interface of this machine is known to have the address.
func hasAddress(host checks.Host, address netip.Addr) bool {
	interfaces, _ := host.Machine.Interfaces()
	return slices.ContainsFunc(interfaces, func(link checks.Interface) bool {
		return slices.ContainsFunc(link.Addresses, func(prefix netip.Prefix) bool { return prefix.Addr() == address })
	})
}
