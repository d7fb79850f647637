package firewall

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// A connection is an attempt to reach ports at one of the node's addresses.
type connection struct {
	source, destination netip.Addr
	ports               PortRange
}

// AccessFromOutside returns the widest access to a port that any machine has which is not one of the nodes. So the
// port is Open even if only a load balancer may reach it.
func (s State) AccessFromOutside(port PortRange, nodes []netip.Addr) Access {
	var connections []connection
	for _, source := range s.sampleSources(port, nodes) {
		for _, destination := range s.addressesForClients(nodes) {
			if source.Is4() == destination.Is4() {
				connections = append(connections, connection{source, destination, port})
			}
		}
	}
	return s.widestAccess(connections)
}

// AccessFromInternet returns the access that the Internet at large has to a port at one of the node's addresses.
// Sources that the firewall names, such as the network of an office, do not count.
func (s State) AccessFromInternet(port PortRange, destination netip.Addr) Access {
	return s.widestAccess(s.connectionsFromInternet(port, destination))
}

// HasChoiceFor reports whether somebody has decided who may reach a port. That is so if a rule names the port, or if a
// rule or a zone admits a whole interface, which may be a VPN that is down.
// A rule for one of the nodes does not count, because it says nothing about clients.
func (s State) HasChoiceFor(port PortRange, nodes []netip.Addr) bool {
	isChoice := func(rule Rule) bool {
		if !rule.coversPorts(port) || rule.Source.IsSingleIP() && slices.Contains(nodes, rule.Source.Addr()) {
			return false
		}
		namesPort := len(rule.Ports) > 0 && !slices.Contains(rule.Ports, allPorts(port.Protocol))
		return namesPort || rule.Access == Open && isExternalInterface(rule.Interface)
	}

	return slices.ContainsFunc(s.Zones, func(zone Zone) bool {
		admitsInterface := zone.Policy == Open && slices.ContainsFunc(zone.Interfaces, isExternalInterface)
		return admitsInterface || slices.ContainsFunc(zone.Rules, isChoice)
	})
}

// isExternalInterface reports whether an interface is named, and may lead to other machines.
func isExternalInterface(name string) bool {
	return name != "" && name != "lo" && !isVirtualBridge(name)
}

// maxInternetPrefixBits is the prefix length up to which a network is a part of the Internet, and not a chosen source.
const maxInternetPrefixBits = 7

func (s State) connectionsFromInternet(port PortRange, destination netip.Addr) []connection {
	chosen := xslices.Filter(s.namedSources(port), func(network netip.Prefix) bool {
		return network.Bits() > maxInternetPrefixBits
	})

	var connections []connection
	for _, source := range s.sampleSources(port, nil) {
		if source.Is4() == destination.Is4() && !source.IsPrivate() && !containsAddress(chosen, source) {
			connections = append(connections, connection{source, destination, port})
		}
	}
	return connections
}

// widestAccess returns Open if any of the connections gets in, and Closed if there are some and none can.
func (s State) widestAccess(connections []connection) Access {
	if len(connections) == 0 {
		return Uncertain
	}

	widest := Closed
	for _, attempt := range connections {
		switch access, _ := s.decide(attempt); access {
		case Open:
			return Open
		case Closed:
		default:
			widest = Uncertain
		}
	}
	return widest
}

// decide returns what the firewall does with a connection. If a rule closes the port, it also returns that rule.
func (s State) decide(attempt connection) (Access, *Rule) {
	zones := s.zonesFor(attempt)
	if len(zones) == 0 {
		return Uncertain, nil
	}

	link := s.interfaceFor(attempt)
	access, closingRule := zones[0].decide(attempt, link)
	for _, zone := range zones[1:] {
		// A zone with an IP set is usually a blocklist, which is left out like a rule with an unknown condition.
		if other, _ := zone.decide(attempt, link); access == Closed && other != Closed {
			return Uncertain, closingRule
		}
	}
	return access, closingRule
}

func (z Zone) decide(attempt connection, link string) (Access, *Rule) {
	ifClosed := Closed
	for _, rule := range z.Rules {
		switch {
		case !rule.matches(attempt, link):
		case rule.Access == Open:
			return Open, nil
		case rule.Access == Closed:
			return ifClosed, &rule
		default:
			ifClosed = Uncertain
		}
	}

	if z.Policy == Closed {
		return ifClosed, nil
	}
	return z.Policy, nil
}

func (r Rule) matches(attempt connection, link string) bool {
	return r.coversPorts(attempt.ports) &&
		(!r.Source.IsValid() || r.Source.Contains(attempt.source)) &&
		(!r.Destination.IsValid() || r.Destination.Contains(attempt.destination)) &&
		(r.Interface == "" || matchesInterface(r.Interface, link))
}

func (r Rule) coversPorts(ports PortRange) bool {
	return len(r.Ports) == 0 || slices.ContainsFunc(r.Ports, func(own PortRange) bool { return own.covers(ports) })
}

// matchesInterface reports whether an interface has the given name, in which a final "+" stands for any ending.
func matchesInterface(pattern, link string) bool {
	if prefix, isWildcard := strings.CutSuffix(pattern, "+"); isWildcard {
		return strings.HasPrefix(link, prefix)
	}
	return pattern == link
}

// zonesFor returns the zone that handles a connection, followed by the zones whose IP sets may claim it instead.
// firewalld chooses a zone by the source, then by the interface, and otherwise takes the default zone.
func (s State) zonesFor(attempt connection) []Zone {
	link := s.interfaceFor(attempt)
	criteria := []func(Zone) bool{
		func(zone Zone) bool { return containsAddress(zone.Sources, attempt.source) },
		func(zone Zone) bool {
			return slices.ContainsFunc(zone.Interfaces, func(name string) bool { return matchesInterface(name, link) })
		},
		func(zone Zone) bool { return zone.IsDefault },
	}

	for _, claims := range criteria {
		if i := slices.IndexFunc(s.Zones, claims); i >= 0 {
			others := xslices.Filter(s.Zones, func(zone Zone) bool {
				return zone.HasOtherSources && zone.Name != s.Zones[i].Name
			})
			return append([]Zone{s.Zones[i]}, others...)
		}
	}
	return nil
}

// interfaceFor returns the name of the interface that has the connection's destination address. If the node does not
// have that address, it returns the interface on the network of the source, or else "".
func (s State) interfaceFor(attempt connection) string {
	onSourceNetwork := ""
	for _, link := range s.Interfaces {
		if hasAnyAddress(link, []netip.Addr{attempt.destination}) {
			return link.Name
		}
		if containsAddress(link.Addresses, attempt.source) {
			onSourceNetwork = link.Name
		}
	}
	return onSourceNetwork
}

// virtualBridgePrefixes start the names of the interfaces behind which a node's own containers and guests are.
var virtualBridgePrefixes = []string{"docker", "br-", "podman", "cni", "virbr", "lxdbr", "lxcbr"}

func isVirtualBridge(name string) bool {
	return slices.ContainsFunc(virtualBridgePrefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// addressesForClients returns the addresses at which other machines can reach the node.
func (s State) addressesForClients(nodes []netip.Addr) []netip.Addr {
	var addresses []netip.Addr
	for _, link := range s.Interfaces {
		if link.Loopback || isVirtualBridge(link.Name) && !hasAnyAddress(link, nodes) {
			continue
		}

		for _, prefix := range link.Addresses {
			if prefix.Addr().IsGlobalUnicast() {
				addresses = append(addresses, prefix.Addr())
			}
		}
	}
	return addresses
}

// namedSources returns the sources of all zones, and those of the rules for a port.
func (s State) namedSources(port PortRange) []netip.Prefix {
	var networks []netip.Prefix
	for _, zone := range s.Zones {
		networks = append(networks, zone.Sources...)
		for _, rule := range zone.Rules {
			if rule.Source.IsValid() && rule.coversPorts(port) {
				networks = append(networks, rule.Source)
			}
		}
	}
	return networks
}

// sampleSources returns one address for each group of sources that the firewall treats alike on a port, leaving out the
// excluded addresses. A group can only begin at the start of a named network, or right after its end.
func (s State) sampleSources(port PortRange, excluded []netip.Addr) []netip.Addr {
	// These two stand for the sources that lie before all named networks.
	samples := []netip.Addr{netip.MustParseAddr("1.0.0.0"), netip.MustParseAddr("2000::")}
	for _, network := range s.namedSources(port) {
		samples = append(samples, network.Addr(), lastAddress(network).Next())
	}

	for i := range samples {
		for samples[i].IsValid() && slices.Contains(excluded, samples[i]) {
			samples[i] = samples[i].Next()
		}
	}
	return xslices.Filter(samples, netip.Addr.IsGlobalUnicast)
}

func lastAddress(network netip.Prefix) netip.Addr {
	octets := network.Addr().AsSlice()
	for bit := network.Bits(); bit < 8*len(octets); bit++ {
		octets[bit/8] |= 0x80 >> (bit % 8)
	}

	last, _ := netip.AddrFromSlice(octets) // The slice has the length of an address.
	return last
}

func containsAddress(networks []netip.Prefix, address netip.Addr) bool {
	return slices.ContainsFunc(networks, func(network netip.Prefix) bool { return network.Contains(address) })
}

func hasAnyAddress(link checks.Interface, addresses []netip.Addr) bool {
	return slices.ContainsFunc(link.Addresses, func(own netip.Prefix) bool { return slices.Contains(addresses, own.Addr()) })
}
