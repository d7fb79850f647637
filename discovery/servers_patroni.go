package discovery

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/checks/postgres"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// patroniTimeFraction is the part of the remaining time that one round of requests may take.
const patroniTimeFraction = 0.5

// A patroniMember is an entry of Patroni's member list, with its hosts resolved.
type patroniMember struct {
	postgres.PatroniEntry
	// api and database are the hosts of the REST API and of PostgreSQL, which are usually the same. Both have the API's port.
	api, database platform.Node
	// typed is the typed server that is this member, if there is one.
	typed *platform.Node
}

func (m *patroniMember) isOnHostOf(node platform.Node) bool {
	return isSameHost(m.api, node) || isSameHost(m.database, node)
}

// addPatroniMembers adds the members that one typed server lists, and records which member each node is.
func (s *memberSearch) addPatroniMembers(ctx context.Context) error {
	members, err := s.listPatroniMembers(ctx)
	if err != nil || len(members) == 0 {
		return err
	}

	unlisted := matchByListing(s.nodes, members, findAtHostAndPort)
	unlisted = matchByListing(unlisted, members, findByHostOrName)
	s.matchByIdentity(ctx, unlisted, members)

	records := map[remote.Server]platform.PatroniMember{}
	for _, member := range members {
		node := member.typed
		if node == nil {
			node = s.addUntypedMember(member, members)
		}
		if node == nil {
			continue // The check postgres.agreement reports a member that is no node.
		}

		record := platform.PatroniMember{Name: member.Name}
		if node.Address == member.database.Address {
			record.PostgresPort = member.PostgresPort
		}
		records[toServer(*node)] = record
	}

	s.result.PatroniMembers = map[string]platform.PatroniMember{}
	for node := range xslices.Pointers(s.nodes) {
		node.Name = s.finalName(*node)
		if record, isListed := records[toServer(*node)]; isListed {
			s.result.PatroniMembers[node.Name] = record
		}
	}
	return nil
}

// toServer returns a node's host and port, which stay the same if the node is renamed.
func toServer(node platform.Node) remote.Server {
	return remote.Server{Host: remote.HostOf(node.Name), Port: node.Port}
}

// finalName returns HOST:PORT for a node that shares its host, and otherwise the host.
func (s *memberSearch) finalName(node platform.Node) string {
	if len(xslices.Filter(s.nodes, func(other platform.Node) bool { return isSameHost(other, node) })) > 1 {
		return toServer(node).String()
	}
	return remote.HostOf(node.Name)
}

// listPatroniMembers returns the first member list that a typed server returns, or nothing.
func (s *memberSearch) listPatroniMembers(ctx context.Context) ([]*patroniMember, error) {
	listCtx, cancel := checks.WithTimeFraction(ctx, patroniTimeFraction)
	defer cancel()

	// The error is ignored, because the checks report why no server responds.
	entries, _ := firstReply(listCtx, s.nodes, func(ctx context.Context, node platform.Node) ([]postgres.PatroniEntry, error) {
		return postgres.ListPatroniEntries(ctx, s.network, node)
	})
	if len(entries) > remote.MaxServers {
		return nil, fmt.Errorf("the cluster lists more than %d members", remote.MaxServers)
	}

	var servers []remote.Server
	for _, entry := range entries {
		port := cmp.Or(entry.APIPort, s.servers.List[0].Port)
		servers = append(servers,
			remote.Server{Host: remote.NormalizeHost(entry.APIHost), Port: port},
			remote.Server{Host: remote.NormalizeHost(entry.Host), Port: port})
	}
	hosts := s.resolve(ctx, servers)

	var members []*patroniMember
	for i, entry := range entries {
		member := &patroniMember{PatroniEntry: entry, api: hosts[2*i], database: hosts[2*i+1]}
		if !member.api.Address.IsValid() && member.database.Name != "" || isLocalOnly(member.api.Address) {
			member.api = member.database
		}
		if s.leadsToThisMachine(member.api) {
			member.api.Address = netip.Addr{}
		}
		members = append(members, member)
	}
	return members, nil
}

// matchByListing gives each typed server to the member that find returns for it, and returns the servers that are left.
func matchByListing(typed []platform.Node, members []*patroniMember, find func([]*patroniMember, platform.Node) *patroniMember) []platform.Node {
	var unmatched []platform.Node
	for _, node := range typed {
		if member := find(members, node); member != nil && member.typed == nil {
			member.typed = &node
		} else {
			unmatched = append(unmatched, node)
		}
	}
	return unmatched
}

// findAtHostAndPort returns the only member that is listed with the node's host and port, or nil.
func findAtHostAndPort(members []*patroniMember, node platform.Node) *patroniMember {
	found := xslices.Filter(members, func(m *patroniMember) bool { return m.isOnHostOf(node) && m.api.Port == node.Port })
	if len(found) != 1 {
		return nil
	}
	return found[0]
}

// findByHostOrName returns the member that is listed with the node's host or, failing that, is named after it. It returns nil
// if the host has several members or typed servers, because only the port tells those apart.
func findByHostOrName(members []*patroniMember, node platform.Node) *patroniMember {
	onHost := xslices.Filter(members, func(m *patroniMember) bool { return m.isOnHostOf(node) })
	if len(onHost) > 1 || node.Name != remote.HostOf(node.Name) {
		return nil
	}

	shortName, _, _ := strings.Cut(node.Name, ".")
	namesakes := xslices.Filter(members, func(m *patroniMember) bool {
		return strings.EqualFold(m.Name, node.Name) || strings.EqualFold(m.Name, shortName) || m.APIHost == node.Name && !node.Address.IsValid()
	})
	return cmp.Or(slices.Concat(onHost, namesakes)...)
}

// matchByIdentity finds the members behind typed servers that the list does not name, such as the end of a tunnel. It removes
// such a server if another one leads to the same member.
func (s *memberSearch) matchByIdentity(ctx context.Context, unlisted []platform.Node, members []*patroniMember) {
	if len(unlisted) == 0 {
		return
	}
	ofTyped := s.identifyPatronis(ctx, s.nodes)
	ofListed := sync.OnceValue(func() patroniIdentities {
		return s.identifyPatronis(ctx, xslices.Map(members, func(m *patroniMember) platform.Node { return m.api }))
	})

	// The servers are taken from the end, so that the first name of a member stays.
	for _, node := range slices.Backward(unlisted) {
		identity := ofTyped[toServer(node)]
		if identity == nil {
			continue
		}

		isSameMember := func(other platform.Node) bool {
			its := ofTyped[toServer(other)]
			return other.Name != node.Name && its != nil && *its == *identity && its.StartTime != ""
		}
		if slices.ContainsFunc(s.nodes, isSameMember) {
			s.nodes = slices.DeleteFunc(s.nodes, func(other platform.Node) bool { return other.Name == node.Name })
			continue
		}

		candidates := xslices.Filter(members, func(m *patroniMember) bool {
			return m.typed == nil && (m.Name == identity.Name || identity.Name == "" && m.IsLeader == identity.IsLeader)
		})
		if identity.Name == "" && len(candidates) > 0 {
			candidates = narrowByStartTime(candidates, *identity, ofListed())
		}
		if onPort := xslices.Filter(candidates, func(m *patroniMember) bool { return m.api.Port == node.Port }); len(onPort) > 0 {
			candidates = onPort
		}
		// If several remain, those that lag more are left to be judged by their entries, so that no lag is missed.
		if len(candidates) > 0 {
			slices.MinFunc(candidates, func(a, b *patroniMember) int { return cmp.Compare(a.LagBytes, b.LagBytes) }).typed = &node
		}
	}
}

// patroniIdentities holds the identity at each host and port. It is nil where nothing responds.
type patroniIdentities map[remote.Server]*postgres.PatroniIdentity

// narrowByStartTime returns the candidate that has the identity at its listed host, or else those that do not respond there.
func narrowByStartTime(candidates []*patroniMember, identity postgres.PatroniIdentity, listed patroniIdentities) []*patroniMember {
	var silent []*patroniMember
	for _, member := range candidates {
		switch its := listed[toServer(member.api)]; {
		case its == nil:
			silent = append(silent, member)
		case *its == identity:
			return []*patroniMember{member}
		}
	}
	return silent
}

func (s *memberSearch) identifyPatronis(ctx context.Context, nodes []platform.Node) patroniIdentities {
	ctx, cancel := checks.WithTimeFraction(ctx, patroniTimeFraction)
	defer cancel()

	identities := patroniIdentities{}
	var mutex sync.Mutex
	var requests sync.WaitGroup
	for _, node := range nodes {
		requests.Go(func() {
			identity, _ := postgres.IdentifyPatroni(ctx, s.network, node)

			mutex.Lock()
			defer mutex.Unlock()
			identities[toServer(node)] = identity
		})
	}
	requests.Wait()
	return identities
}

// addUntypedMember adds a member's node and returns it. It returns nil if there is no name for the node.
//
// A member that shares its host is named after that host, in the typed spelling. Any other has its name in Patroni, which outlasts
// a change of its address. If that name cannot be a node's, its host names it.
func (s *memberSearch) addUntypedMember(member *patroniMember, members []*patroniMember) *platform.Node {
	node := member.api
	node.Port = reachablePort(member, members)
	if s.find(node) != nil {
		// The address leads to another member, so this one is judged by its entry.
		node.Address = netip.Addr{}
	}

	neighbor := s.findOnHost(node)
	sharesHost := neighbor != nil || slices.ContainsFunc(members, func(other *patroniMember) bool {
		return other != member && isSameHost(other.api, node) && other.api.Port != member.api.Port
	})

	if sharesHost && node.Address.IsValid() {
		node.Name = remote.HostOf(cmp.Or(neighbor, &node).Name)
	} else {
		isFree := func(name string) bool { return s.findOnHost(platform.Node{Name: name}) == nil }
		node.Name = cmp.Or(xslices.Filter([]string{remote.NormalizeHost(member.Name), node.Name}, isFree)...)
	}
	if node.Name == "" {
		return nil
	}

	s.add(node, platform.DiscoveredInPatroni)
	return &node
}

// reachablePort returns the port on which to query a member that was not typed, which is usually the listed one. If another
// member lists the same port but was typed with a different one, as behind a proxy on each host, the typed port applies to both.
func reachablePort(member *patroniMember, members []*patroniMember) int {
	for _, other := range members {
		if other.typed != nil && other.api.Port == member.api.Port && other.isOnHostOf(*other.typed) {
			return other.typed.Port
		}
	}
	return member.api.Port
}
