package discovery

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/kafka"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/read/kraftvoters"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A typedBrokerReply is what a typed broker reports about its cluster.
type typedBrokerReply struct {
	kafka.Membership
	// port is the typed port.
	port int
}

// A listedBroker is a broker that the cluster names.
type listedBroker struct {
	id int32
	// node has no port if the broker is known only as a voter.
	node platform.Node
	// isExpected is false for a fenced broker that neither votes nor holds a replica. It is a member only if it was typed.
	isExpected bool
}

// addKafkaBrokers adds the brokers whose hosts the first reply names. The judge finds those without a usable host, and
// recognizes a broker that was typed under another name.
func (s *memberSearch) addKafkaBrokers(ctx context.Context) error {
	queryCtx, cancel := checks.WithTimeFraction(ctx, queryTimeFraction)
	defer cancel()

	// The error is ignored, because the checks report why no server replies.
	reply, _ := firstReply(queryCtx, s.nodes, func(ctx context.Context, node platform.Node) (typedBrokerReply, error) {
		membership, err := kafka.ReadMembership(ctx, s.network, node, kafkaRolesKey, kafkaVotersKey)
		return typedBrokerReply{Membership: membership, port: node.Port}, err
	})
	s.removeTypedControllers(ctx, reply)

	brokers := listBrokers(reply.Membership)
	if count := len(xslices.Filter(brokers, func(b listedBroker) bool { return b.isExpected })); count > remote.MaxServers {
		return fmt.Errorf("the cluster has %d brokers, but the limit is %d", count, remote.MaxServers)
	}
	for i, node := range s.resolve(ctx, xslices.Map(brokers, listedBroker.server)) {
		brokers[i].node = node
	}

	// A member is known by its index, because its name may still change.
	brokerByIndex := map[int]listedBroker{}
	for _, broker := range brokers {
		i := s.placeBroker(broker, brokers, reply.port)
		if _, isTaken := brokerByIndex[i]; i >= 0 && !isTaken {
			brokerByIndex[i] = broker
		}
	}

	s.result.BrokerIDs = map[string]string{}
	for i, broker := range brokerByIndex {
		// These names depend neither on what was typed nor on which brokers are members.
		if slices.ContainsFunc(brokers, broker.sharesNameWith) {
			s.nodes[i].Name = broker.server().String()
		}
		s.result.BrokerIDs[s.nodes[i].Name] = strconv.Itoa(int(broker.id))
	}
	return nil
}

// removeTypedControllers removes the servers that were typed with a voter's host and port, so that they neither stand in for
// the broker on that host nor change its name. The judge recognizes any other typed controller.
func (s *memberSearch) removeTypedControllers(ctx context.Context, reply typedBrokerReply) {
	brokerPorts := append(slices.Collect(maps.Values(reply.LivePorts)), int32(reply.port))

	var voters []remote.Server
	for _, voter := range kraftvoters.Parse(reply.Config[kafkaVotersKey]) {
		server := remote.Server{Host: remote.NormalizeHost(voter.Host), Port: int(voter.Port)}
		isTypedPort := slices.ContainsFunc(s.nodes, func(node platform.Node) bool { return node.Port == server.Port })
		if isTypedPort && server.Host != "" && !slices.Contains(brokerPorts, voter.Port) && len(voters) < remote.MaxServers {
			voters = append(voters, server)
		}
	}
	controllers := s.resolve(ctx, voters)

	typed := s.nodes
	s.nodes = nil
	for _, node := range typed {
		if !slices.ContainsFunc(controllers, hasAddressOf(node)) {
			node.Name = remote.HostOf(node.Name)
			s.add(node, platform.DiscoveredOnCommandLine)
		}
	}
}

// hasAddressOf returns a function that reports whether another node has the node's host and port.
func hasAddressOf(node platform.Node) func(platform.Node) bool {
	return func(other platform.Node) bool { return isSameHost(node, other) && node.Port == other.Port }
}

// placeBroker returns the index of the broker's member, which it adds if necessary, or -1 if the broker gets none.
func (s *memberSearch) placeBroker(broker listedBroker, all []listedBroker, usualPort int) int {
	node := broker.node
	hasOwnHost := !slices.ContainsFunc(all, func(other listedBroker) bool {
		return other.id != broker.id && isSameHost(other.node, node) && (other.node.Port != node.Port || node.Port == 0)
	})
	if node.Port == 0 && !hasOwnHost {
		return -1
	}

	if i := slices.IndexFunc(s.nodes, hasAddressOf(node)); i >= 0 {
		return i
	}

	// A typed port that differs may be that of a tunnel, a load balancer or another listener.
	i := slices.IndexFunc(s.nodes, func(member platform.Node) bool { return isSameHost(member, node) })
	if i >= 0 && hasOwnHost {
		return i
	}

	if !broker.isExpected || s.leadsToThisMachine(node) {
		return -1
	}
	node.Port = cmp.Or(node.Port, usualPort)
	s.add(node, platform.DiscoveredInKafka)
	return len(s.nodes) - 1
}

func (b listedBroker) server() remote.Server {
	return remote.Server{Host: b.node.Name, Port: b.node.Port}
}

// sharesNameWith reports whether the cluster lists the two brokers with one host name, but not with one port.
func (b listedBroker) sharesNameWith(other listedBroker) bool {
	return b.node.Name == other.node.Name && b.node.Port != other.node.Port
}

// listBrokers returns the brokers that have a valid host. The live ones come first, so that a stopped broker never takes the
// place of one that runs. A voter's host is known while it is down or advertises a wrong one, so it is preferred, unless the
// voters have a network of their own.
func listBrokers(membership kafka.Membership) []listedBroker {
	voters := properties(membership.Config).brokersAmongVoters()
	prefersVoters := slices.ContainsFunc(slices.Collect(maps.Keys(voters)), func(id int32) bool { return voters[id] == membership.LiveHosts[id] })

	var brokers []listedBroker
	isListed := map[int32]bool{}
	for _, hosts := range []map[int32]string{membership.LiveHosts, membership.FencedHosts, voters} {
		for _, id := range slices.Sorted(maps.Keys(hosts)) {
			advertised, asVoter := remote.NormalizeHost(hosts[id]), remote.NormalizeHost(voters[id])
			host := cmp.Or(advertised, asVoter)
			if prefersVoters {
				host = cmp.Or(asVoter, advertised)
			}
			if host == "" || isListed[id] {
				continue
			}

			_, isLive := membership.LiveHosts[id]
			isListed[id] = true
			brokers = append(brokers, listedBroker{
				id:         id,
				node:       platform.Node{Name: host, Port: int(cmp.Or(membership.LivePorts[id], membership.FencedPorts[id]))},
				isExpected: isLive || asVoter != "" || slices.Contains(membership.AssignedIDs, id),
			})
		}
	}
	return brokers
}
