package discovery

// This file finds the members of one cluster from the servers that the user has typed. It reads nothing about this machine.

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// FromServers returns the typed servers and the other members that they list, sorted by name. It returns by the deadline
// of ctx. A server that does not answer is no error, because the checks report it.
func FromServers(ctx context.Context, network checks.Network, servers remote.Servers) (platform.Topology, error) {
	s := &memberSearch{network: network, servers: servers}
	s.result.KnownComponents = []platform.Component{servers.Cluster.Component}

	for _, node := range s.resolve(ctx, servers.List) {
		// A server that is compared with itself would seem to have a perfect replica.
		if s.find(node) == nil {
			s.add(node, platform.DiscoveredOnCommandLine)
		}
	}

	var err error
	switch servers.Cluster {
	case remote.Kafka:
		err = s.addKafkaBrokers(ctx)
	case remote.Patroni:
		err = s.addPatroniMembers(ctx)
	}
	if err != nil {
		return platform.Topology{}, err
	}

	slices.SortFunc(s.nodes, func(a, b platform.Node) int { return strings.Compare(a.Name, b.Name) })
	return platform.Topology{Nodes: s.nodes, Discovery: &s.result}, nil
}

// A memberSearch collects the members of one cluster.
type memberSearch struct {
	network checks.Network
	servers remote.Servers
	// nodes starts with the typed servers.
	nodes  []platform.Node
	result platform.Discovery
}

// resolve returns a node for each server, named after its host. A name that this machine cannot resolve gives a node without
// an address.
func (s *memberSearch) resolve(ctx context.Context, servers []remote.Server) []platform.Node {
	ctx, cancel := checks.WithTimeFraction(ctx, lookupTimeFraction)
	defer cancel()

	nodes := make([]platform.Node, len(servers))
	var lookups sync.WaitGroup
	for i, server := range servers {
		nodes[i] = platform.Node{Name: server.Host, Components: []platform.Component{s.servers.Cluster.Component}, Port: server.Port}
		lookups.Go(func() { nodes[i].Address = s.lookUp(ctx, server.Host) })
	}
	lookups.Wait()
	return nodes
}

// lookUp returns the lowest address of a host, which prefers IPv4, or the zero value. Unlike a node of a platform, a server
// may have a loopback address, as at the end of a tunnel.
func (s *memberSearch) lookUp(ctx context.Context, host string) netip.Addr {
	if address, err := netip.ParseAddr(host); err == nil {
		return address
	}

	addresses, err := s.network.Lookup(ctx, host)
	if err != nil || len(addresses) == 0 {
		return netip.Addr{}
	}
	return slices.MinFunc(addresses, netip.Addr.Compare)
}

// find returns the member that has the candidate's host and port, or nil.
func (s *memberSearch) find(candidate platform.Node) *platform.Node {
	for node := range xslices.Pointers(s.nodes) {
		if isSameHost(*node, candidate) && node.Port == candidate.Port {
			return node
		}
	}
	return nil
}

// findOnHost returns the first member on the candidate's host, or nil.
func (s *memberSearch) findOnHost(candidate platform.Node) *platform.Node {
	for node := range xslices.Pointers(s.nodes) {
		if isSameHost(*node, candidate) {
			return node
		}
	}
	return nil
}

func isSameHost(a, b platform.Node) bool {
	return a.Name != "" && remote.HostOf(a.Name) == remote.HostOf(b.Name) || a.Address.IsValid() && a.Address == b.Address
}

// add appends a member. Members that would have one name are all renamed to HOST:PORT, so a name is final only after the last call.
func (s *memberSearch) add(node platform.Node, source platform.DiscoverySource) {
	host := remote.HostOf(node.Name)
	for other := range xslices.Pointers(s.nodes) {
		if remote.HostOf(other.Name) == host {
			other.Name = remote.Server{Host: host, Port: other.Port}.String()
			node.Name = remote.Server{Host: host, Port: node.Port}.String()
		}
	}

	node.ListedIn = []platform.DiscoverySource{source}
	s.nodes = append(s.nodes, node)
	s.result.Sources = xslices.AppendMissing(s.result.Sources, source)
}

// leadsToThisMachine reports whether a cluster on other machines lists a member under an address such as 127.0.0.1.
func (s *memberSearch) leadsToThisMachine(listed platform.Node) bool {
	isLocal := func(node platform.Node) bool { return isLocalOnly(node.Address) }
	return isLocal(listed) && !slices.ContainsFunc(s.nodes, isLocal)
}
