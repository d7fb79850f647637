package observe

import (
	"net/netip"
	"slices"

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
	topology := platform.TopologyWithoutInventory(self, installed, lines)

	nodes := topology.Nodes
	if len(installed) == 0 && len(nodes) == 2 && !nodes[0].Address.IsValid() && hasAddress(host, nodes[1].Address) {
		return platform.TopologyWithoutInventory(self, nil, nil)
	}
	return topology
}

// hasAddress reports whether an interface of this machine is known to have the address.
func hasAddress(host checks.Host, address netip.Addr) bool {
	interfaces, _ := host.Machine.Interfaces()
	return slices.ContainsFunc(interfaces, func(link checks.Interface) bool {
		return slices.ContainsFunc(link.Addresses, func(prefix netip.Prefix) bool { return prefix.Addr() == address })
	})
}
