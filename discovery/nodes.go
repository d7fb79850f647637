package discovery

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A hostRef is the way in which a source refers to a machine.
type hostRef struct {
	// host is a host name or an IP address. It may be empty if label is set.
	host string
	// label is the source's own name for the machine, such as the name of a Patroni member. It need not be a host name.
	label string
}

func hostRefs(hosts []string) []hostRef {
	return xslices.Map(hosts, func(host string) hostRef { return hostRef{host: host} })
}

// A nodeSet holds the nodes found so far. One source may call a node by its name, another by an alias or by its address,
// so the set recognises a node by either.
type nodeSet struct {
	// nodes starts with this node.
	nodes []platform.Node
	// selfAlias is this node's name in LDAP, which may differ from its host name.
	selfAlias    string
	ownAddresses []netip.Addr

	hosts []platform.HostsLine
	// neighbours are the other hosts of this node's domain in /etc/hosts.
	neighbours []platform.Node
	// network is nil if names must not be looked up in DNS.
	network checks.Network
	// resolved caches the result of resolving a name, under the name in lower case.
	resolved map[string]platform.Node
}

func newNodeSet(host checks.Host, request Request) *nodeSet {
	local := platform.TopologyWithoutInventory(request.Self, request.Installed, request.Hosts).Nodes
	local[0].ListedIn = []platform.DiscoverySource{platform.DiscoveredOnThisNode}

	set := &nodeSet{
		nodes:      []platform.Node{local[0]},
		hosts:      request.Hosts,
		neighbours: local[1:],
		resolved:   map[string]platform.Node{},
	}
	if !request.FilesOnly {
		set.network = host.Network
	}

	interfaces, _ := host.Machine.Interfaces() // Without them, this node is recognised by its name's address alone.
	for _, link := range interfaces {
		for _, prefix := range link.Addresses {
			set.ownAddresses = append(set.ownAddresses, prefix.Addr())
		}
	}
	return set
}

func (s *nodeSet) self() *platform.Node { return &s.nodes[0] }

// with returns the nodes that have one of the components, starting with this node if it is one of them.
func (s *nodeSet) with(components ...platform.Component) []platform.Node {
	return platform.Topology{Nodes: s.nodes}.NodesWith(components...)
}

// addListedServer adds a server of LDAP's list. Each entry there is a node of its own, even if two have one address.
// This node keeps the components of its packages, so that the checks can compare them with LDAP.
func (s *nodeSet) addListedServer(name string, components []platform.Component) {
	node := s.findByName(name)
	if node == nil {
		s.nodes = append(s.nodes, platform.Node{Name: s.spell(name)})
		node = &s.nodes[len(s.nodes)-1]
	}

	node.ListedIn = xslices.AppendMissing(node.ListedIn, platform.DiscoveredInLDAP)
	if node != s.self() {
		node.Components = xslices.AppendMissing(node.Components, components...)
	}
}

// add gives a component to the node behind each reference, and adds the node if it is new. It returns the name of each
// node, or "" for a reference that is not valid.
func (s *nodeSet) add(
	ctx context.Context, source platform.DiscoverySource, component platform.Component, refs []hostRef,
) []string {
	names := make([]string, len(refs))
	for i, candidate := range s.identify(ctx, refs) {
		if candidate.Name == "" {
			continue
		}

		node := s.find(candidate)
		if node == nil {
			s.nodes = append(s.nodes, candidate)
			node = &s.nodes[len(s.nodes)-1]
		}
		if !node.Address.IsValid() && !isLocalOnly(candidate.Address) {
			node.Address, node.AddressFrom = candidate.Address, candidate.AddressFrom
		}
		node.ListedIn = xslices.AppendMissing(node.ListedIn, source)
		node.Components = xslices.AppendMissing(node.Components, component)
		names[i] = node.Name
	}
	return names
}

// addNeighboursFromHostsFile adds the other hosts of this node's domain in /etc/hosts, without components.
func (s *nodeSet) addNeighboursFromHostsFile() {
	for _, neighbour := range s.neighbours {
		if s.find(neighbour) == nil {
			s.nodes = append(s.nodes, neighbour)
		}
	}
}

// find returns the node that has the candidate's name or else its address, or nil.
func (s *nodeSet) find(candidate platform.Node) *platform.Node {
	if node := s.findByName(candidate.Name); node != nil || !candidate.Address.IsValid() {
		return node
	}

	for i := range s.nodes {
		if s.nodes[i].Address == candidate.Address {
			return &s.nodes[i]
		}
	}

	// A host that /etc/hosts lists apart from this node stays a node of its own.
	isNeighbour := slices.ContainsFunc(s.neighbours, func(node platform.Node) bool { return node.Name == candidate.Name })
	if isLocalOnly(candidate.Address) || slices.Contains(s.ownAddresses, candidate.Address) && !isNeighbour {
		return s.self()
	}
	return nil
}

func (s *nodeSet) findByName(name string) *platform.Node {
	if strings.EqualFold(name, s.selfAlias) {
		return s.self()
	}

	for i := range s.nodes {
		if strings.EqualFold(s.nodes[i].Name, name) {
			return &s.nodes[i]
		}
	}
	return nil
}

// identify returns the name and address behind each reference, or the zero node if the reference is not valid.
// It also resolves the nodes of the set, so that the results can be compared with them.
func (s *nodeSet) identify(ctx context.Context, refs []hostRef) []platform.Node {
	candidates := xslices.Map(refs, s.nameCandidate)
	s.resolve(ctx, slices.Concat(s.nodes, candidates))

	for i := range s.nodes {
		s.nodes[i] = s.withResolvedAddress(s.nodes[i])
	}
	return xslices.Map(candidates, s.withResolvedAddress)
}

// nameCandidate returns a node with the best name that the reference and /etc/hosts give. The node has an address only
// if the reference is one.
func (s *nodeSet) nameCandidate(ref hostRef) platform.Node {
	host := strings.TrimSuffix(cmp.Or(ref.host, ref.label), ".")
	if strings.EqualFold(host, "localhost") {
		host = "127.0.0.1"
	}

	address, err := netip.ParseAddr(host)
	if err != nil {
		switch {
		case !isValidHostName(host):
			return platform.Node{}
		case platform.IsValidFQDN(host):
			return platform.Node{Name: s.spell(host)}
		}

		hasName := func(line platform.HostsLine) bool { return indexFold(line.Names, host) >= 0 }
		return platform.Node{Name: cmp.Or(s.fullNameInHostsFile(hasName), strings.ToLower(host))}
	}

	address = address.Unmap().WithZone("")
	node := platform.Node{Name: address.String(), Address: address, AddressFrom: platform.AddressFromConfiguration}
	if platform.IsValidFQDN(ref.label) {
		node.Name = s.spell(ref.label)
	} else if !isLocalOnly(address) {
		hasAddress := func(line platform.HostsLine) bool { return line.Address == address }
		node.Name = cmp.Or(s.fullNameInHostsFile(hasAddress), node.Name)
	}
	return node
}

// fullNameInHostsFile returns the first fully qualified name on a matching line of /etc/hosts, or "".
func (s *nodeSet) fullNameInHostsFile(matches func(platform.HostsLine) bool) string {
	for _, line := range s.hosts {
		if i := slices.IndexFunc(line.Names, platform.IsValidFQDN); i >= 0 && line.IsUsedByResolver() && matches(line) {
			return s.spell(line.Names[i])
		}
	}
	return ""
}

// spell returns a node's name in lower case, unless a run without discovery takes another spelling from /etc/hosts.
// Names are the targets of findings, so waivers and stored state depend on their spelling.
func (s *nodeSet) spell(name string) string {
	if neighbour, found := (platform.Topology{Nodes: s.neighbours}).Node(name); found {
		return neighbour.Name
	}
	return strings.ToLower(name)
}

// resolve looks up the names that are not in the cache yet, as for the nodes of an inventory.
func (s *nodeSet) resolve(ctx context.Context, nodes []platform.Node) {
	var pending platform.Topology
	for _, node := range nodes {
		name := strings.ToLower(node.Name)
		if _, isCached := s.resolved[name]; !isCached && isValidHostName(name) {
			s.resolved[name] = platform.Node{}
			pending.Nodes = append(pending.Nodes, platform.Node{Name: name})
		}
	}
	if len(pending.Nodes) == 0 {
		return
	}

	ctx, cancel := checks.WithTimeFraction(ctx, lookupTimeFraction)
	defer cancel()

	var lookup func(string) ([]netip.Addr, error)
	if s.network != nil {
		lookup = func(name string) ([]netip.Addr, error) { return s.network.Lookup(ctx, name) }
	}
	for _, node := range pending.ResolveAddresses(platform.AddressesByHostName(s.hosts), lookup).Nodes {
		s.resolved[node.Name] = node
	}
}

// withResolvedAddress returns the node with the address of its name. It keeps the node's address if the name has none.
func (s *nodeSet) withResolvedAddress(node platform.Node) platform.Node {
	if resolved := s.resolved[strings.ToLower(node.Name)]; resolved.Address.IsValid() {
		node.Address, node.AddressFrom = resolved.Address, resolved.AddressFrom
	}
	return node
}

// sorted returns the nodes with their addresses, sorted by name, and with their components in the usual order.
func (s *nodeSet) sorted(ctx context.Context) []platform.Node {
	s.resolve(ctx, s.nodes)
	nodes := xslices.Map(s.nodes, s.withResolvedAddress)

	for i, node := range nodes {
		var components []platform.Component
		for _, info := range platform.Components {
			if node.Has(info.Component) {
				components = append(components, info.Component)
			}
		}
		if len(components) > 0 {
			nodes[i].Components = components
		}
	}

	slices.SortFunc(nodes, func(a, b platform.Node) int {
		return strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name))
	})
	return nodes
}

// isValidHostName reports whether name is a host name, with or without a domain.
func isValidHostName(name string) bool {
	_, err := netip.ParseAddr(name)
	return err != nil && platform.IsValidFQDN(name+".example")
}

// isLocalOnly reports whether an address means "this machine" wherever it is used.
func isLocalOnly(address netip.Addr) bool { return address.IsLoopback() || address.IsUnspecified() }

func indexFold(names []string, name string) int {
	return slices.IndexFunc(names, func(other string) bool { return strings.EqualFold(other, name) })
}
