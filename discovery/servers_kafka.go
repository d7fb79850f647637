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
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// addKafkaBrokers adds the brokers whose hosts the first reply names. The judge finds those without a usable host, and
// recognizes a broker that was typed under another name.
func (s *memberSearch) addKafkaBrokers(ctx context.Context) error {
	queryCtx, cancel := checks.WithTimeFraction(ctx, queryTimeFraction)
	defer cancel()

	// The error is ignored, because the checks report why no server replies.
	membership, _ := firstReply(queryCtx, s.nodes, func(ctx context.Context, node platform.Node) (kafka.Membership, error) {
		return kafka.ReadMembership(ctx, s.network, node, kafkaRolesKey, kafkaVotersKey)
	})

	hostByID := brokerHosts(membership)
	if len(hostByID) > remote.MaxServers {
		return fmt.Errorf("the cluster has %d brokers, but the limit is %d", len(hostByID), remote.MaxServers)
	}
	ids := slices.Sorted(maps.Keys(hostByID))
	if err := rejectBrokersOnOneHost(membership, ids); err != nil {
		return err
	}

	s.result.BrokerIDs = map[string]string{}
	for i, node := range s.resolve(ctx, xslices.Map(ids, func(id int32) remote.Server { return remote.Server{Host: hostByID[id], Port: s.servers.List[0].Port} })) {
		// The typed port may be that of a tunnel or a load balancer.
		node.Port = cmp.Or(int(membership.LivePorts[ids[i]]), node.Port)
		if s.findOnHost(node) == nil && !s.leadsToThisMachine(node) {
			s.add(node, platform.DiscoveredInKafka)
		}
		if member := s.findOnHost(node); member != nil && s.result.BrokerIDs[member.Name] == "" {
			s.result.BrokerIDs[member.Name] = strconv.Itoa(int(ids[i]))
		}
	}
	return nil
}

// brokerHosts returns the valid hosts of the brokers by ID. A voter's host is known while it is down or advertises a wrong
// one, so it comes first, unless the voters have a network of their own.
func brokerHosts(membership kafka.Membership) map[int32]string {
	voters := properties(membership.Config).brokersAmongVoters()
	sources := []map[int32]string{membership.LiveHosts, voters}
	if slices.ContainsFunc(slices.Collect(maps.Keys(voters)), func(id int32) bool { return voters[id] == membership.LiveHosts[id] }) {
		slices.Reverse(sources)
	}

	hostByID := map[int32]string{}
	for _, source := range sources {
		for id, host := range source {
			if host = remote.NormalizeHost(host); host != "" && hostByID[id] == "" {
				hostByID[id] = host
			}
		}
	}
	return hostByID
}

// rejectBrokersOnOneHost returns an error if two brokers advertise different ports of one host. If they advertise the same
// port too, that is a fault, which the checks report.
func rejectBrokersOnOneHost(membership kafka.Membership, ids []int32) error {
	portByHost := map[string]int32{}
	for _, id := range ids {
		host, port := remote.NormalizeHost(membership.LiveHosts[id]), membership.LivePorts[id]
		if other, isTaken := portByHost[host]; isTaken && host != "" && other != port {
			return fmt.Errorf("the cluster has brokers on the ports %d and %d of %s; %w", other, port, host, remote.ErrSharedHost)
		}
		portByHost[host] = port
	}
	return nil
}
