package platform

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"carbonio-check/internal/x/xnetip"
	"carbonio-check/internal/x/xslices"
)

// Topology returns the platform that the inventory describes. The nodes are in file order, and each has the
// components of the groups that it belongs to. Host names that differ only in case are one node.
//
// Beside other hosts, localhost is no node. To Ansible it means the control node, and to each node that node itself.
func (inv *Inventory) Topology() Topology {
	topology := Topology{Nodes: []Node{}, Inventory: inv.WithOnlyNeededValues()}
	ansibleHosts := inv.KnownValuesByHost(ansibleHostVar)

	nodeIndex := map[string]int{}
	for _, host := range inv.hostsInFileOrder() {
		key := strings.ToLower(host.Name)
		i, exists := nodeIndex[key]
		if !exists {
			i = len(topology.Nodes)
			nodeIndex[key] = i
			topology.Nodes = append(topology.Nodes, Node{Name: host.Name})
		}
		topology.Nodes[i].setAddressFromInventory(host.Name, ansibleHosts[host.Name])
	}

	for _, info := range Components {
		for _, host := range inv.Members(string(info.Component)) {
			node := &topology.Nodes[nodeIndex[strings.ToLower(host.Name)]]
			if !node.Has(info.Component) {
				node.Components = append(node.Components, info.Component)
			}
		}
	}

	if others := xslices.Filter(topology.Nodes, func(n Node) bool { return !xnetip.IsLocalhost(n.Name) }); len(others) > 0 {
		topology.Nodes = others
	}

	if inv.IsHostList {
		return topology.asHostList()
	}
	return topology
}

// hostsInFileOrder returns the host entries of all groups, sorted by file and line.
func (inv *Inventory) hostsInFileOrder() []InventoryHost {
	var hosts []InventoryHost
	for _, group := range inv.Groups {
		hosts = append(hosts, group.Hosts...)
	}

	fileOrder := inv.fileReadOrder()
	slices.SortStableFunc(hosts, func(a, b InventoryHost) int {
		return cmp.Or(fileOrder[a.File]-fileOrder[b.File], a.Line-b.Line)
	})
	return hosts
}

// setAddressFromInventory sets the node's address if its inventory name, or else its ansible_host, is an IP address.
func (n *Node) setAddressFromInventory(name, ansibleHost string) {
	if address, err := netip.ParseAddr(name); err == nil {
		n.Address, n.AddressFrom = address, addressFromInventory
	} else if address, err := netip.ParseAddr(ansibleHost); err == nil {
		n.Address, n.AddressFrom = address, addressFromAnsibleHost
	}
}

// maxConcurrentDNSLookups limits the parallel DNS lookups of node names. A working resolver needs only milliseconds,
// but with a dead resolver the timeouts of sequential lookups would add up. A lookup sends two queries, and 128
// queries fit into the smallest common socket receive buffer.
const maxConcurrentDNSLookups = 64

// ResolveAddresses returns a copy of the topology with the IP addresses of the nodes filled in. It resolves each name
// as the nodes themselves do. It first searches hosts, the content of /etc/hosts (see [AddressesByHostName]). It then
// calls lookup, unless lookup is nil.
//
// If both fail, a node keeps the address from its inventory variable ansible_host, as a guess. That variable comes last
// because it holds the address at which Ansible logs in, which is often on a management network.
func (t Topology) ResolveAddresses(
	hosts map[string][]netip.Addr,
	lookup func(name string) ([]netip.Addr, error),
) Topology {
	t.Nodes = slices.Clone(t.Nodes)

	var wg sync.WaitGroup
	slots := make(chan struct{}, maxConcurrentDNSLookups)
	for i := range t.Nodes {
		node := &t.Nodes[i]
		if node.HasGuessedAddress() {
			node.AddressFrom = addressGuessedFromAnsibleHost
		} else if node.Address.IsValid() {
			continue
		}

		if address, ok := pickNodeAddress(hosts[strings.ToLower(node.Name)]); ok {
			node.Address, node.AddressFrom = address, addressFromHostsFile
			continue
		}
		if lookup == nil {
			continue
		}

		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()

			addresses, err := lookup(node.Name)
			if address, ok := pickNodeAddress(addresses); ok && err == nil {
				node.Address, node.AddressFrom = address, addressFromDNS
			}
		})
	}

	wg.Wait()
	return t
}

// WithMajorityAddresses returns a copy of the topology in which the address of each node is chosen by a vote. Each
// topology in voters casts one vote for the address that it has for the node, unless that address is only a guess. In a
// tie, the earliest voter wins. All voters must be built from the same inventory.
func (t Topology) WithMajorityAddresses(voters []Topology) Topology {
	t.Nodes = slices.Clone(t.Nodes)

	for i := range t.Nodes {
		node := &t.Nodes[i]
		votes := map[netip.Addr]int{}
		maxVotes := 0

		for _, voter := range slices.Backward(voters) {
			if i >= len(voter.Nodes) {
				continue
			}
			candidate := voter.Nodes[i]
			if candidate.Name != node.Name || !candidate.Address.IsValid() || candidate.HasGuessedAddress() {
				continue
			}

			votes[candidate.Address]++
			if votes[candidate.Address] >= maxVotes {
				maxVotes = votes[candidate.Address]
				node.Address, node.AddressFrom = candidate.Address, candidate.AddressFrom
			}
		}
	}
	return t
}

// pickNodeAddress returns the first address at which other machines could reach a node. It prefers IPv4, which
// Carbonio uses between its nodes (Carbonio manual 26.6, Requirements). It skips loopback addresses, such as the
// 127.0.1.1 that /etc/hosts often has for the machine's own name.
func pickNodeAddress(addresses []netip.Addr) (netip.Addr, bool) {
	var firstIPv6 netip.Addr
	for _, address := range addresses {
		address = address.Unmap()
		if !address.IsValid() || address.IsLoopback() || address.IsUnspecified() || address.IsMulticast() {
			continue
		}

		if address.Is4() {
			return address, true
		}
		if !firstIPv6.IsValid() {
			firstIPv6 = address
		}
	}
	return firstIPv6, firstIPv6.IsValid()
}

// TopologyWithoutInventory derives the platform's topology from the local node alone. self is the local node's name.
// The topology consists of the local node and of the hosts in /etc/hosts that share its DNS domain. The local node gets
// the installed components. If no component is installed and no other node is found, the platform is assumed to be a
// single server.
func TopologyWithoutInventory(self string, installed []Component, hosts []HostsLine) Topology {
	topology := Topology{Nodes: nodesFromHostsFile(self, hosts)}
	localNode := &topology.Nodes[0]
	isOnlyNode := len(topology.Nodes) == 1

	switch {
	case len(installed) > 0:
		localNode.Components = slices.Clone(installed)
		topology.Assumed = assumedFromPackages
		if !isOnlyNode {
			topology.Assumed = assumedFromPackagesOfOneNode
		}
	case isOnlyNode:
		localNode.Components = singleServerComponents()
		topology.Assumed = assumedSingleServer
	default:
		topology.Assumed = assumedNoComponents
	}
	return topology
}

// singleServerComponents returns the components of a platform that consists of one node.
func singleServerComponents() []Component {
	multiServerOnly := []Component{ComponentKafka, ComponentZooKeeper, ComponentDirectoryReplica, ComponentDBConnector}

	var components []Component
	for _, info := range Components {
		if !slices.Contains(multiServerOnly, info.Component) {
			components = append(components, info.Component)
		}
	}
	return components
}

// nodesFromHostsFile returns the local node, named self, followed by the hosts of its domain in /etc/hosts.
// A second name for an address is taken to be an alias rather than another node.
func nodesFromHostsFile(self string, hosts []HostsLine) []Node {
	addressesByName := AddressesByHostName(hosts)
	usedAddresses := map[netip.Addr]bool{}

	nodes := []Node{{Name: self}}
	if address, ok := pickNodeAddress(addressesByName[strings.ToLower(self)]); ok {
		nodes[0].Address, nodes[0].AddressFrom = address, addressFromHostsFile
		usedAddresses[address] = true
	}

	_, localDomain, isQualified := strings.Cut(strings.ToLower(self), ".")
	if !isQualified {
		return nodes
	}
	isInLocalDomain := func(name string) bool {
		_, domain, _ := strings.Cut(strings.ToLower(name), ".")
		return domain == localDomain && IsValidFQDN(name)
	}

	for _, line := range hosts {
		i := slices.IndexFunc(line.Names, isInLocalDomain)
		if i < 0 || !line.IsUsedByResolver() || strings.EqualFold(line.Names[i], self) {
			continue
		}

		name := line.Names[i]
		address, ok := pickNodeAddress(addressesByName[strings.ToLower(name)])
		if ok && !usedAddresses[address] {
			usedAddresses[address] = true
			nodes = append(nodes, Node{Name: name, Address: address, AddressFrom: addressFromHostsFile})
		}
	}

	// Beside other hosts, a name on a loopback address may be a node with a wrong line. Alone, it is more likely the name
	// that the machine had when its system was installed.
	if len(nodes) > 1 {
		nodes = append(nodes, xslices.Map(HostsOnLoopback(self, hosts), func(name string) Node { return Node{Name: name} })...)
	}
	return nodes
}

// HostsOnLoopback returns the other hosts of self's domain to which /etc/hosts gives only a loopback address.
func HostsOnLoopback(self string, hosts []HostsLine) []string {
	addressesByName := AddressesByHostName(hosts)
	_, localDomain, _ := strings.Cut(strings.ToLower(self), ".")
	isOwnName := func(name string) bool { return strings.EqualFold(name, self) || ShortHostname(name) == "localhost" }

	var names []string
	for _, line := range hosts {
		if !line.IsUsedByResolver() || !line.Address.IsLoopback() || len(line.Names) == 0 || slices.ContainsFunc(line.Names, isOwnName) {
			continue
		}

		name := strings.ToLower(line.Names[0])
		_, domain, _ := strings.Cut(name, ".")
		if _, hasAddress := pickNodeAddress(addressesByName[name]); !hasAddress && domain == localDomain && IsValidFQDN(name) {
			names = xslices.AppendMissing(names, name)
		}
	}
	return names
}
