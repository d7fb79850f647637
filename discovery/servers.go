package discovery

// This file finds the members of one cluster from the servers that the user has typed. It reads nothing about this machine.

import (
	"context"
	"fmt"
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

	for _, node := range s.resolve(ctx, servers.Hosts) {
		// A server that is compared with itself would seem to have a perfect replica.
		if other := s.find(node); other != nil {
			return platform.Topology{}, fmt.Errorf("%s and %s are the same server, %s; name it only once", other.Name, node.Name, node.Address)
		}
		s.add(node, platform.DiscoveredOnCommandLine)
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

// resolve returns a node for each host, in the spelling of [remote.NormalizeHost]. A name that this machine cannot resolve
// gives a node without an address.
func (s *memberSearch) resolve(ctx context.Context, hosts []string) []platform.Node {
	ctx, cancel := checks.WithTimeFraction(ctx, lookupTimeFraction)
	defer cancel()

	nodes := make([]platform.Node, len(hosts))
	var lookups sync.WaitGroup
	for i, host := range hosts {
		nodes[i] = platform.Node{Name: host, Components: []platform.Component{s.servers.Cluster.Component}, Port: s.servers.Port}
		lookups.Go(func() { nodes[i].Address = s.lookUp(ctx, host) })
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

// find returns the member that has the candidate's name or address, or nil.
func (s *memberSearch) find(candidate platform.Node) *platform.Node {
	for i, node := range s.nodes {
		if node.Name == candidate.Name || node.Address.IsValid() && node.Address == candidate.Address {
			return &s.nodes[i]
		}
	}
	return nil
}

func (s *memberSearch) add(node platform.Node, source platform.DiscoverySource) {
	node.ListedIn = []platform.DiscoverySource{source}
	s.nodes = append(s.nodes, node)
	s.result.Sources = xslices.AppendMissing(s.result.Sources, source)
}

// leadsToThisMachine reports whether a cluster on other machines lists a member under an address such as 127.0.0.1.
func (s *memberSearch) leadsToThisMachine(listed platform.Node) bool {
	isLocal := func(node platform.Node) bool { return isLocalOnly(node.Address) }
	return isLocal(listed) && !slices.ContainsFunc(s.nodes, isLocal)
}
