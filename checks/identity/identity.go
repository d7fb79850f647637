// Package identity decides which machine each node is, and which address it has.
//
// Five sources make statements about a node: the inventory, DNS, the nodes' /etc/hosts files, the machine's interfaces
// and its host name. Any of them can be wrong. A fix that trusts one alone renames a healthy machine because of a typo
// in the inventory, or writes the address of Docker's bridge into every /etc/hosts. So the sources are compared once,
// before any judge runs. Judges read the result with [checks.Scope.Identity], and the runner withholds tasks by it.
//
// A missing statement contradicts nothing. A stock machine has a short host name, no line in /etc/hosts, and perhaps no
// DNS record yet. But a name that only the inventory states does not replace one that somebody gave the machine.
package identity

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xnetip"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// Resolve returns the identity of each node of the topology, by lower-case name.
func Resolve(topology platform.Topology, facts checks.Facts) map[string]checks.Identity {
	var ansibleHosts, ansiblePorts map[string]string
	if topology.Inventory != nil {
		ansibleHosts = topology.Inventory.KnownValuesByHost("ansible_host")
		ansiblePorts = topology.Inventory.KnownValuesByHost("ansible_port")
	}

	nodes := xslices.Map(topology.Nodes, func(node platform.Node) sources {
		s := newSources(node, *facts.About(node.Name), ansibleHosts[node.Name], ansiblePorts[node.Name])
		if topology.Assumed != "" && s.wasProbed() && s.hasNodesShortName() {
			return s.asSelfNamed()
		}
		return s
	})
	index := newNodeIndex(nodes)

	identities := map[string]checks.Identity{}
	nodesByAddress := map[netip.Addr][]string{}
	for _, node := range nodes {
		identity := node.findConflict(index)
		if !identity.MayBeOtherMachine {
			identity.Address, identity.IsConfirmed = node.chooseAddress()
		}

		identities[strings.ToLower(node.name)] = identity
		if identity.Address.IsValid() && node.wasProbed() {
			nodesByAddress[identity.Address] = append(nodesByAddress[identity.Address], node.name)
		}
	}

	for address, names := range nodesByAddress {
		if len(names) < 2 {
			continue
		}
		conflict := fmt.Sprintf("the machines checked as %s and %s both have the address %s", names[0], names[1], address)
		for _, name := range names {
			identities[strings.ToLower(name)] = checks.Identity{Conflict: conflict, MayBeOtherMachine: true}
		}
	}
	return identities
}

// sources holds the statements about one node. All addresses are IPv4, which Carbonio uses between its nodes.
type sources struct {
	name  string
	facts checks.NodeFacts

	onInterfaces []netip.Addr
	inDNS        []netip.Addr
	inHostsFiles []netip.Addr

	// ansibleHost is the name or address at which Ansible logs in, or "" if it uses the node's name.
	ansibleHost string
	// loginAddress is ansibleHost as an address. It is zero if the inventory sets a port too, because a router may then
	// forward the login to any machine.
	loginAddress netip.Addr

	// isSelfNamed is set if no inventory or discovery names the node, so that it is the machine that the check ran on.
	isSelfNamed bool
}

func newSources(node platform.Node, facts checks.NodeFacts, ansibleHost, ansiblePort string) sources {
	s := sources{name: node.Name, facts: facts, onInterfaces: usableAddresses(facts.Interfaces)}
	inDNS := slices.Clone(facts.InDNS)
	inHostsFiles := slices.Collect(maps.Keys(facts.InHostsFiles))

	switch {
	case node.HasGuessedAddress():
		ansibleHost = node.Address.String()
	case !node.HasAddressFromDNS():
		inHostsFiles = append(inHostsFiles, node.Address)
	case !facts.WasLookedUp && !s.mayResolveItselfToAnyInterface():
		inDNS = append(inDNS, node.Address)
	}

	if !strings.EqualFold(ansibleHost, node.Name) {
		s.ansibleHost = ansibleHost
	}
	if address, err := netip.ParseAddr(ansibleHost); err == nil && (ansiblePort == "" || s.isOnInterface(address)) {
		s.loginAddress = address
	}

	s.inHostsFiles = usableAddresses(inHostsFiles)
	s.inDNS = usableAddresses(inDNS)
	if s.isBehindNAT() {
		s.inDNS = nil
	}
	return s
}

// asSelfNamed returns the sources for a node that is the checked machine by definition. An A record that points elsewhere,
// as it does until the end of a migration, is then a fault of DNS and casts no doubt on the machine.
func (s sources) asSelfNamed() sources {
	s.isSelfNamed = true
	s.inDNS = xslices.Filter(s.inDNS, s.isOnInterface)
	return s
}

// usableAddresses returns the sorted IPv4 addresses at which another machine could reach a node.
func usableAddresses(addresses []netip.Addr) []netip.Addr {
	usable := xslices.Filter(addresses, func(address netip.Addr) bool {
		return address.Is4() && address.IsGlobalUnicast()
	})
	slices.SortFunc(usable, netip.Addr.Compare)
	return slices.Compact(usable)
}

func (s sources) wasProbed() bool { return len(s.facts.Interfaces) > 0 }

func (s sources) isOnInterface(address netip.Addr) bool {
	return slices.Contains(s.onInterfaces, address)
}

// mayResolveItselfToAnyInterface reports whether the system's resolver could have made up the node's address.
// systemd-resolved and nss-myhostname answer a query for the machine's own name with all of its addresses.
func (s sources) mayResolveItselfToAnyInterface() bool {
	return len(s.onInterfaces) > 1 && strings.EqualFold(s.facts.Hostname, s.name)
}

// isBehindNAT reports whether DNS has only public addresses for a machine that has only private ones. Such records
// neither confirm nor contradict the machine. If ansible_host leads elsewhere than DNS, the machine must at least have
// the node's short name.
func (s sources) isBehindNAT() bool {
	isTranslated := len(s.onInterfaces) > 0 && !slices.ContainsFunc(s.onInterfaces, xnetip.IsPublic) &&
		xslices.All(s.inDNS, xnetip.IsPublic)
	return isTranslated && (s.ansibleHost == "" || slices.Contains(s.inDNS, s.loginAddress) || s.hasNodesShortName())
}

func (s sources) hasNodesShortName() bool { return shortName(s.facts.Hostname) == shortName(s.name) }

// statedAddresses returns the addresses that the node's name resolves to: those in DNS, or else those in /etc/hosts.
func (s sources) statedAddresses() []netip.Addr {
	if len(s.inDNS) > 0 {
		return s.inDNS
	}
	return s.inHostsFiles
}

// chooseAddress returns the node's address, or the zero address if the sources disagree or leave a choice.
// It also reports whether an independent source confirms the address.
func (s sources) chooseAddress() (address netip.Addr, isConfirmed bool) {
	candidates := usableAddresses(slices.Concat(s.inDNS, s.inHostsFiles))
	if s.isBehindNAT() {
		// People put the router's public address into /etc/hosts, but no service can listen on it.
		candidates = slices.DeleteFunc(candidates, xnetip.IsPublic)
	}

	if len(candidates) == 0 && len(s.onInterfaces) == 1 {
		// ansible_host counts only for a machine with one address. Otherwise it may be on a management network.
		return s.onInterfaces[0], s.onInterfaces[0] == s.loginAddress
	}

	if len(candidates) == 0 && s.isSelfNamed {
		return s.mainAddress(), false
	}

	if s.wasProbed() {
		candidates = xslices.Filter(candidates, s.isOnInterface)
	}
	if len(candidates) != 1 || len(s.inDNS) == 0 && s.isOutvoted(candidates[0]) {
		return netip.Addr{}, false
	}

	// Behind NAT, the node's own file does not show that its peers reach the private address.
	hasOnlyPublicRecords := len(s.inDNS) == 0 && len(usableAddresses(s.facts.InDNS)) > 0
	if hasOnlyPublicRecords {
		return candidates[0], s.facts.InHostsFiles[candidates[0]] > 1
	}
	return candidates[0], len(s.inDNS) == 0 || slices.Equal(s.inDNS, candidates)
}

// mainAddress returns the machine's only public address, or else its only private one. It returns the zero address if there
// is a choice. A private address that ends in .1 does not count, because Docker and libvirt give those to their bridges.
func (s sources) mainAddress() netip.Addr {
	const gatewayOctet = 1

	candidates := xslices.Filter(s.onInterfaces, xnetip.IsPublic)
	if len(candidates) == 0 {
		candidates = xslices.Filter(s.onInterfaces, func(address netip.Addr) bool {
			return address.IsPrivate() && address.As4()[3] != gatewayOctet
		})
	}

	if len(candidates) != 1 {
		return netip.Addr{}
	}
	return candidates[0]
}

// isOutvoted reports whether more /etc/hosts files give the node another address than this one.
func (s sources) isOutvoted(address netip.Addr) bool {
	votes := s.facts.InHostsFiles
	return slices.ContainsFunc(s.inHostsFiles, func(other netip.Addr) bool { return votes[other] > votes[address] })
}

// shortName returns the first label of a host name in lower case.
func shortName(name string) string { return strings.ToLower(platform.ShortHostname(name)) }
