package identity

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A nodeIndex finds the node that a name or an address belongs to.
type nodeIndex struct {
	// byName has the full and the short name of each node, in lower case.
	byName    map[string]string
	byAddress map[netip.Addr]string
	// nodesPerDomain counts the nodes in each domain, by its lower-case name.
	nodesPerDomain map[string]int
}

func newNodeIndex(nodes []sources) nodeIndex {
	index := nodeIndex{
		byName:         map[string]string{},
		byAddress:      map[netip.Addr]string{},
		nodesPerDomain: map[string]int{},
	}
	for _, node := range nodes {
		index.byName[strings.ToLower(node.name)] = node.name
		index.byName[shortName(node.name)] = node.name
		index.nodesPerDomain[domainOf(node.name)]++
		for _, address := range node.statedAddresses() {
			index.byAddress[address] = node.name
		}
	}
	return index
}

// findConflict returns an identity without an address, which describes how the sources contradict each other.
// It is the zero value if they do not.
func (s sources) findConflict(index nodeIndex) checks.Identity {
	otherName := s.foreignHostname(index)
	calledOtherwise := fmt.Sprintf("the machine checked as %s has the hostname %s", s.name, otherName)

	if slices.ContainsFunc(s.statedAddresses(), s.isOnInterface) {
		// The node's name leads to this machine, so it is the right one. It may be a clone that kept its old name.
		if otherName != "" {
			return checks.Identity{Conflict: calledOtherwise}
		}
		return checks.Identity{}
	}

	otherNode := s.otherNodeAtThisAddress(index)
	lacksAddressInDNS := s.wasProbed() && len(s.inDNS) > 0
	// A machine with the node's own name is probably the node, and has a wrong address.
	suspectsLogin := s.ansibleHost != "" && !s.hasNodesShortName()
	reachedNode := cmp.Or(otherNode, index.byName[strings.ToLower(otherName)])

	conflict := checks.Identity{MayBeOtherMachine: true}
	switch {
	case suspectsLogin && (reachedNode != "" || otherName != "" && lacksAddressInDNS):
		conflict.BlamesAnsibleHost = true
		conflict.Conflict = fmt.Sprintf("the ansible_host of %s is %s, but that machine is %s",
			s.name, s.ansibleHost, cmp.Or(reachedNode, otherName))
	case suspectsLogin && lacksAddressInDNS:
		conflict.BlamesAnsibleHost = true
		conflict.Conflict = fmt.Sprintf("the ansible_host of %s is %s, but that machine does not have the node's "+
			"DNS address %s",
			s.name, s.ansibleHost, formatAddresses(s.inDNS))
	case otherName != "":
		conflict.Conflict = calledOtherwise
		// A machine that gets the node's name at its next boot has only been renamed for now, for example by DHCP.
		conflict.MayBeOtherMachine = otherNode != "" || lacksAddressInDNS || !strings.EqualFold(s.facts.StaticHostname, s.name)
	case otherNode != "":
		conflict.Conflict = fmt.Sprintf("the machine checked as %s has the address of %s", s.name, otherNode)
	case lacksAddressInDNS:
		conflict.Conflict = fmt.Sprintf("%s resolves to %s in DNS, but the machine has %s",
			s.name, formatAddresses(s.inDNS), formatAddresses(s.onInterfaces))
		conflict.MayBeOtherMachine = !s.matchesHostsFiles()
	case s.describeUnconfirmedName(index) != "":
		conflict.Conflict = s.describeUnconfirmedName(index)
	case s.similarNameInDNS() != "":
		conflict.Conflict = fmt.Sprintf("%s is not in DNS, and the PTR record of its address is %s",
			s.name, s.similarNameInDNS())
	default:
		return checks.Identity{}
	}
	return conflict
}

// matchesHostsFiles reports whether the machine has the node's name, and the only address that the hosts files give the node.
// An A record that points elsewhere is then stale, and casts no doubt on the machine.
func (s sources) matchesHostsFiles() bool {
	return s.hasNodesShortName() && len(s.inHostsFiles) == 1 && s.isOnInterface(s.inHostsFiles[0])
}

// placeholderDomains are the domains that installers and OpenStack append to a name that has none.
var placeholderDomains = []string{"localdomain", "novalocal", "openstacklocal"}

func isFullName(name string) bool {
	return platform.IsValidFQDN(name) && !slices.Contains(placeholderDomains, domainOf(name))
}

// foreignHostname returns the machine's host name if it is another full name, or the short name of another node.
// Otherwise it returns "".
func (s sources) foreignHostname(index nodeIndex) string {
	for _, hostname := range []string{s.facts.Hostname, s.facts.StaticHostname} {
		if strings.EqualFold(hostname, s.name) {
			break
		}

		short := shortName(hostname)
		// A node that is known by a short name or an address has no full name to contradict.
		isOtherFullName := isFullName(hostname) && isFullName(s.name)
		isOtherNode := short != shortName(s.name) && index.byName[short] != ""
		if isOtherFullName || isOtherNode {
			return hostname
		}
	}
	return ""
}

// otherNodeAtThisAddress returns another node whose name resolves to an address of the machine, or "".
// If the machine's interfaces are unknown, it uses the address at which Ansible logged in.
func (s sources) otherNodeAtThisAddress(index nodeIndex) string {
	addresses := s.onInterfaces
	if !s.wasProbed() && !slices.Contains(s.statedAddresses(), s.loginAddress) {
		addresses = []netip.Addr{s.loginAddress}
	}

	for _, address := range addresses {
		if node := index.byAddress[address]; node != "" && node != s.name {
			return node
		}
	}
	return ""
}

// similarNameInDNS returns the name in the machine's PTR record if the node has no A record, and the two names are
// similar. The inventory then probably has a typo. Otherwise it returns "".
func (s sources) similarNameInDNS() string {
	if !s.facts.WasLookedUp || len(s.facts.InDNS) > 0 || strings.EqualFold(s.facts.Hostname, s.name) {
		return ""
	}
	return s.similarReverseName()
}

// domainOf returns a host name without its first label, in lower case.
func domainOf(name string) string {
	_, domain, _ := strings.Cut(strings.ToLower(name), ".")
	return domain
}

func formatAddresses(addresses []netip.Addr) string {
	const maxListed = 4
	return cmp.Or(english.ListUpTo(xslices.Map(addresses, netip.Addr.String), maxListed), "no IPv4 address")
}
