package network

// The solver sees only which traffic fails, so a node with a wrong address or netmask looks as if a firewall blocked
// it. This file compares a faulty node's own interfaces with what the other nodes expect.

import (
	"net/netip"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/x/xslices"
)

// withLocalCause rewrites the finding of a root cause at one node, if that node's address or netmask explains it.
// The finding keeps its check and its target.
func (d *networkDiagnosis) withLocalCause(cause *rootCause, edges []trafficEdge) checks.Finding {
	finding := cause.finding
	if cause.fault.kind != faultNodeDown && cause.fault.kind != faultAtNode {
		return finding
	}

	node := d.nodes[cause.fault.node]
	if d.lacksItsAddress(node) {
		d.addressCauseByNode[node.index] = cause
		return d.describeWrongAddress(finding, node)
	}
	if other := d.findNodeWithOtherNetmask(node, edges); other != nil {
		d.netmaskCauseByNode[node.index] = cause
		return d.describeWrongNetmask(finding, node, other)
	}

	if slices.ContainsFunc(edges, func(edge trafficEdge) bool {
		return edge.from == node.index && d.blockerOf(edge) == blockerSenderRoute
	}) {
		return finding.CausedBy(checks.DefaultRouteRef(node.Name))
	}
	return finding
}

// lacksItsAddress reports whether no node gets a reply from the node's address, and none of its interfaces has that
// address. A public address of a node that has only private ones does not count, because a router may translate it.
func (d *networkDiagnosis) lacksItsAddress(node *indexedNode) bool {
	interfaces, wasProbed := d.interfacesByNode[node.Name]
	if !wasProbed || !node.Address.IsValid() || interfaces.hasAddress(node.Address) {
		return false
	}

	own := interfaces.ipv4Addresses()
	mayBeTranslated := !node.Address.IsPrivate() && len(own) > 0 && xslices.All(own, netip.Addr.IsPrivate)
	repliesToAnyNode := slices.ContainsFunc(d.links, func(row []linkState) bool { return row[node.index].passed != 0 })
	return !mayBeTranslated && !repliesToAnyNode
}

func (d *networkDiagnosis) describeWrongAddress(general checks.Finding, node *indexedNode) checks.Finding {
	interfaces := d.interfacesByNode[node.Name]
	remedy := checks.Fixf("Correct the address of %s in the inventory, /etc/hosts or DNS, or assign %s to the node.",
		node.Name, node.Address).
		InspectOn(node.Name, "ip -br addr")

	finding := general.Check.Fail(inferredFromAllNodes, general.Target,
		"the other nodes connect to %s at %s, but it does not have that address", node.Name, node.Address).
		Got("%s", interfaces).
		Want("an interface with the address %s", node.formatAddressWithSource(node.Address.String())).
		WithRemedy(remedy).
		CausedBy(checks.HostsEntryRef(node.Name))
	finding = headline.Mark(finding, "the node lacks its IP address", "the node has its IP address again")

	if slices.Contains(interfaces.Resolved, node.Address) {
		finding.Needs = append([]checks.FindingRef{checks.HostsSelfRef(node.Name), interfaceCheck.Ref(node.Name)}, finding.Needs...)
	}
	return finding
}

// findNodeWithOtherNetmask returns a node with which the given one exchanges no packet at all, while only one of the
// two considers the other to be on its own subnet. It returns nil if there is none, or if a firewall is known to block
// the packets.
func (d *networkDiagnosis) findNodeWithOtherNetmask(node *indexedNode, edges []trafficEdge) *indexedNode {
	isFiltered := func(edge trafficEdge) bool {
		return d.blockerOf(edge) == blockerSenderFirewall || d.blockerOf(edge) == blockerTargetFirewall
	}

	subnet := d.subnetOf(node)
	for _, index := range nodesAtOtherEnd(node.index, edges) {
		other := d.nodes[index]
		edge := trafficEdge{from: node.index, to: index}
		otherSubnet := d.subnetOf(other)

		masksDisagree := subnet.IsValid() && otherSubnet.IsValid() &&
			subnet.Contains(other.Address) != otherSubnet.Contains(node.Address)
		if masksDisagree && d.links.isDeadBothWays(edge) && !isFiltered(edge) && !isFiltered(edge.reversed()) {
			return other
		}
	}
	return nil
}

// subnetOf returns the node's address with the prefix length of its interface, or the zero value if that is unknown.
func (d *networkDiagnosis) subnetOf(node *indexedNode) netip.Prefix {
	for _, prefix := range d.interfacesByNode[node.Name].interfaceWith(node.Address).Addresses {
		if prefix.Addr() == node.Address {
			return prefix
		}
	}
	return netip.Prefix{}
}

func (d *networkDiagnosis) describeWrongNetmask(general checks.Finding, node, other *indexedNode) checks.Finding {
	remedy := checks.Fixf("Find out which netmask is right for this network, and correct the wrong one in %s.",
		shell.PerOS(shell.Sentencef("netplan"), shell.Sentencef("NetworkManager"))).
		InspectOn(node.Name, "ip -br addr\nip route")

	return general.Check.Fail(inferredFromAllNodes, general.Target,
		"%s (%s) and %s (%s) cannot reach each other because their netmasks differ",
		node.Name, d.subnetOf(node), other.Name, d.subnetOf(other)).
		Got("%s", d.interfacesByNode[node.Name]).
		Want("the same netmask on all nodes of a subnet").
		WithRemedy(remedy)
}

// ipv4Addresses returns the addresses at which other machines can reach the node.
func (d interfacesData) ipv4Addresses() []netip.Addr {
	var addresses []netip.Addr
	for _, iface := range d.Interfaces {
		addresses = append(addresses, xslices.Map(iface.Addresses, netip.Prefix.Addr)...)
	}
	return xslices.Filter(addresses, func(address netip.Addr) bool { return address.Is4() && address.IsGlobalUnicast() })
}
