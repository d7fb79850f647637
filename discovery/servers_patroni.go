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
	// api and database are the hosts of the REST API and of PostgreSQL, which are usually the same.
	api, database platform.Node
	// typed is the typed server that is this member, if there is one.
	typed *platform.Node
}

// addPatroniMembers adds the members that one typed server lists, and records which member each node is.
func (s *memberSearch) addPatroniMembers(ctx context.Context) error {
	members, err := s.listPatroniMembers(ctx)
	if err != nil || len(members) == 0 {
		return err
	}

	var unlisted []platform.Node
	for _, node := range s.nodes {
		if member := findPatroniMember(members, node); member != nil && member.typed == nil {
			member.typed = &node
		} else {
			unlisted = append(unlisted, node)
		}
	}
	if err := s.matchByIdentity(ctx, unlisted, members); err != nil {
		return err
	}

	s.result.PatroniMembers = map[string]platform.PatroniMember{}
	for _, member := range members {
		s.addPatroniMember(member)
	}
	return nil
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

	var names []string
	for _, entry := range entries {
		names = append(names, remote.NormalizeHost(entry.APIHost), remote.NormalizeHost(entry.Host))
	}
	hosts := s.resolve(ctx, xslices.Map(names, func(host string) remote.Server { return remote.Server{Host: host, Port: s.servers.List[0].Port} }))

	var members []*patroniMember
	for i, entry := range entries {
		member := &patroniMember{PatroniEntry: entry, api: hosts[2*i], database: hosts[2*i+1]}
		if !member.api.Address.IsValid() && member.database.Name != "" || isLocalOnly(member.api.Address) {
			member.api = member.database
		}

		if j := slices.IndexFunc(members, func(other *patroniMember) bool { return isSameHost(other.api, member.api) }); j >= 0 {
			return nil, fmt.Errorf("the members %.80q and %.80q are both on %s; %w", members[j].Name, member.Name, member.api.Name, remote.ErrSharedHost)
		}
		members = append(members, member)
	}

	for _, member := range members {
		if s.leadsToThisMachine(member.api) {
			member.api.Address = netip.Addr{}
		}
	}
	return members, nil
}

// findPatroniMember returns the member that is listed with the node's host or, failing that, is named after it, or nil.
func findPatroniMember(members []*patroniMember, node platform.Node) *patroniMember {
	shortName, _, _ := strings.Cut(node.Name, ".")
	isNamesake := func(m *patroniMember) bool {
		return strings.EqualFold(m.Name, node.Name) || strings.EqualFold(m.Name, shortName) || m.APIHost == node.Name && !node.Address.IsValid()
	}
	isOnHost := func(m *patroniMember) bool { return isSameHost(m.api, node) || isSameHost(m.database, node) }

	return cmp.Or(slices.Concat(xslices.Filter(members, isOnHost), xslices.Filter(members, isNamesake))...)
}

// matchByIdentity finds the members behind typed servers that the list does not name, such as the end of a tunnel.
func (s *memberSearch) matchByIdentity(ctx context.Context, unlisted []platform.Node, members []*patroniMember) error {
	if len(unlisted) == 0 {
		return nil
	}
	ofTyped := s.identifyPatronis(ctx, s.nodes)
	ofListed := sync.OnceValue(func() map[string]*postgres.PatroniIdentity {
		return s.identifyPatronis(ctx, xslices.Map(members, func(m *patroniMember) platform.Node { return m.api }))
	})

	for _, node := range unlisted {
		identity := ofTyped[node.Name]
		if identity == nil {
			continue
		}

		for _, other := range s.nodes {
			if its := ofTyped[other.Name]; other.Name != node.Name && its != nil && *its == *identity && its.StartTime != "" {
				return fmt.Errorf("%s and %s are the same server; name it only once", other.Name, node.Name)
			}
		}

		candidates := xslices.Filter(members, func(m *patroniMember) bool {
			return m.typed == nil && (m.Name == identity.Name || identity.Name == "" && m.IsLeader == identity.IsLeader)
		})
		if identity.Name == "" && len(candidates) > 0 {
			candidates = narrowByStartTime(candidates, *identity, ofListed())
		}
		// If several remain, those that lag more are left to be judged by their entries, so that no lag is missed.
		if len(candidates) > 0 {
			slices.MinFunc(candidates, func(a, b *patroniMember) int { return cmp.Compare(a.LagBytes, b.LagBytes) }).typed = &node
		}
	}
	return nil
}

// narrowByStartTime returns the candidate that has the identity at its listed host, or else those that do not respond there.
func narrowByStartTime(candidates []*patroniMember, identity postgres.PatroniIdentity, byHost map[string]*postgres.PatroniIdentity) []*patroniMember {
	var silent []*patroniMember
	for _, member := range candidates {
		switch its := byHost[member.api.Name]; {
		case its == nil:
			silent = append(silent, member)
		case *its == identity:
			return []*patroniMember{member}
		}
	}
	return silent
}

// identifyPatronis returns each node's identity by the node's name. It is nil for a node that does not respond.
func (s *memberSearch) identifyPatronis(ctx context.Context, nodes []platform.Node) map[string]*postgres.PatroniIdentity {
	ctx, cancel := checks.WithTimeFraction(ctx, patroniTimeFraction)
	defer cancel()

	identities := map[string]*postgres.PatroniIdentity{}
	var mutex sync.Mutex
	var requests sync.WaitGroup
	for _, node := range nodes {
		requests.Go(func() {
			identity, _ := postgres.IdentifyPatroni(ctx, s.network, node)

			mutex.Lock()
			defer mutex.Unlock()
			identities[node.Name] = identity
		})
	}
	requests.Wait()
	return identities
}

// addPatroniMember records a member. One that was not typed becomes a node with its name in Patroni, which outlasts a change
// of its address. If that name cannot be a node's, its host names it.
func (s *memberSearch) addPatroniMember(member *patroniMember) {
	node := *cmp.Or(member.typed, &member.api)
	if member.typed == nil {
		isFree := func(name string) bool { return s.findOnHost(platform.Node{Name: name}) == nil }
		node.Name = cmp.Or(xslices.Filter([]string{remote.NormalizeHost(member.Name), node.Name}, isFree)...)
		if node.Name == "" {
			return // The check postgres.agreement reports a member that is no node.
		}
		s.add(node, platform.DiscoveredInPatroni)
	}

	record := platform.PatroniMember{Name: member.Name}
	if node.Address == member.database.Address {
		record.PostgresPort = member.PostgresPort
	}
	s.result.PatroniMembers[node.Name] = record
}
