package dns

// This file recognizes a node that has one of its addresses in /etc/hosts and another in DNS. That is usual at hosters that
// offer a private network beside the public one.

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// hasTwoOwnAddresses reports whether /etc/hosts and DNS differ about a node, but all of their addresses were seen on its
// interfaces. An address that the probing node has too, such as that of Docker's bridge, does not lead to another node.
func (v probingNode) hasTwoOwnAddresses(node platform.Node) bool {
	isOwn := func(address string) bool {
		return slices.Contains(v.interfaceAddresses[strings.ToLower(node.Name)], address) &&
			(strings.EqualFold(node.Name, v.Vantage) || !slices.Contains(v.conf.InterfaceAddresses, address))
	}

	listed, _ := v.hostsFileAddresses(node)
	inDNS := v.addressesInDNS(node.Name)
	return len(listed) > 0 && len(inDNS) > 0 && !slices.Equal(listed, inDNS) && xslices.All(slices.Concat(listed, inDNS), isOwn)
}

// mayHaveTwoOwnAddresses reports whether /etc/hosts and DNS differ about a node whose interfaces were not seen, in the same
// way as they do about the probing node's own addresses. An address that is known as another node's rules that out.
func (v probingNode) mayHaveTwoOwnAddresses(node platform.Node) bool {
	listed, _ := v.hostsFileAddresses(node)
	if len(listed) != 1 || len(v.interfaceAddresses[strings.ToLower(node.Name)]) > 0 {
		return false
	}

	inDNS := v.onlyAddressInDNS(node.Name)
	if listed[0] == inDNS.String() || !parseAddress(listed[0]).IsGlobalUnicast() || !inDNS.IsGlobalUnicast() {
		return false
	}

	// This search comes last, because the function is called for each pair of nodes.
	self, _ := v.topology.Node(v.Vantage)
	isAlike := isPublicAddress(inDNS.String()) == slices.ContainsFunc(v.addressesInDNS(self.Name), isPublicAddress)

	return isAlike && v.hasTwoOwnAddresses(self) && !v.isAddressOfOtherNode(inDNS, node)
}

// isAddressOfOtherNode reports whether the topology, an A record or a PTR record gives the address to another node than this one.
func (v probingNode) isAddressOfOtherNode(address netip.Addr, node platform.Node) bool {
	replies, _ := v.repliesTo("PTR", address.String())

	return slices.ContainsFunc(v.topology.Nodes, func(other platform.Node) bool {
		namesOther := func(reply resolverReply) bool { return containsName(reply.Values, other.Name) }
		return other.Name != node.Name &&
			(other.Address == address || v.onlyAddressInDNS(other.Name) == address || slices.ContainsFunc(replies, namesOther))
	})
}

const unseenInterfacesSkipReason = "%s may have two addresses, and its interfaces were not seen"

// warnOfUnseenAddresses returns the finding for a node that may have two addresses of its own. The remedy names no node, so
// that all such nodes share an entry.
func (v probingNode) warnOfUnseenAddresses(node platform.Node, replies []resolverReply, basis checks.Provenance) checks.Finding {
	listed, _ := v.hostsFileAddresses(node)

	return forwardLookupCheck.Warn(basis, node.Name,
		"%s has different addresses in /etc/hosts and in DNS, and its interfaces were not seen", node.Name).
		Got("%s in /etc/hosts\n%s", listed[0], formatReplies(replies)).
		Want("only addresses that the node has").
		WithRemedy(checks.Fixf(`Nothing is wrong if each node has both of its addresses, as this one does. To verify that, ` +
			`check all nodes together with "carbonio-check fleet".`))
}
