package platform

// Values of [Topology.Assumed]. Observations store them, so they must not change.
const (
	assumedFromPackages          = "no inventory: the components of this node are those of its packages"
	assumedFromPackagesOfOneNode = assumedFromPackages + ", those of the other nodes are unknown; give an inventory with -i"
	assumedSingleServer          = "no inventory given: checking this as a single-server installation"
	assumedNoComponents          = "no inventory: the components of the nodes are unknown; give an inventory with -i"
)

// DescribeAssumption returns the wording of [Topology.Assumed] for reports.
func (t Topology) DescribeAssumption() string {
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
		return "no inventory was given (-i), so the hosts of this domain in /etc/hosts are assumed to be nodes, with unknown roles"
	}
	return t.Assumed
}
