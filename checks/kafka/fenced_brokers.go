package kafka

// This file deals with the brokers that are registered in the cluster, but are not alive. A registration stays until an
// administrator removes it, so such a broker may have been retired long ago.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// collectFencedBrokers returns the brokers that some broker lists as fenced and none as alive, sorted by ID.
func (c clusterState) collectFencedBrokers() []brokerEndpoint {
	liveIDs := c.liveIDs()

	var fenced []brokerEndpoint
	for _, broker := range c.responding {
		for _, endpoint := range broker.FencedBrokers {
			if !slices.Contains(liveIDs, endpoint.ID) && !slices.ContainsFunc(fenced, hasID(endpoint.ID)) {
				fenced = append(fenced, endpoint)
			}
		}
	}
	slices.SortFunc(fenced, func(a, b brokerEndpoint) int { return cmp.Compare(a.ID, b.ID) })
	return fenced
}

// holdsReplica reports whether a partition is assigned to the broker.
func (c clusterState) holdsReplica(id int32) bool {
	for _, broker := range c.responding {
		for _, topic := range broker.Topics {
			if slices.ContainsFunc(topic.Partitions, func(p partitionMetadata) bool { return slices.Contains(p.Replicas, id) }) {
				return true
			}
		}
	}
	return false
}

// matchFencedBrokers gives the ID of each fenced broker to the silent member at its address, if that has none.
func (c *clusterState) matchFencedBrokers() {
	for _, endpoint := range c.fenced {
		server, named := endpoint.server(), slices.Collect(maps.Values(c.nodeByID))
		i := slices.IndexFunc(c.Members, func(b brokerState) bool {
			return !b.runsKafka() && b.isOnHost(server.Host) && b.port() == server.Port && !slices.Contains(named, b.Node())
		})
		if i >= 0 && c.nodeByID[endpoint.ID] == "" {
			c.nodeByID[endpoint.ID] = c.Members[i].Node()
		}
	}
}

// nameFencedReplicaHolders names the fenced brokers that hold a replica, but are no members.
func (c *clusterState) nameFencedReplicaHolders() {
	for _, endpoint := range c.fenced {
		if c.nodeByID[endpoint.ID] == "" && c.holdsReplica(endpoint.ID) {
			c.nodeByID[endpoint.ID] = c.nameOfUnprobedBroker(endpoint.ID)
		}
	}
}

// nameOfUnprobedBroker returns the host of a fenced broker, or else a name such as "broker 3". The address of a retired
// broker may belong to its successor by now, and a loopback address may not mean this machine.
func (c clusterState) nameOfUnprobedBroker(id int32) string {
	byID := fmt.Sprintf("broker %d", id)
	i := slices.IndexFunc(c.fenced, hasID(id))
	if i < 0 {
		return byID
	}

	server := c.fenced[i].server()
	isReused := slices.ContainsFunc(c.Members, func(b brokerState) bool { return b.isOnHost(server.Host) && b.port() == server.Port })
	isLocal := slices.ContainsFunc(c.Members, func(b brokerState) bool { return b.isOnHost(server.Host) })
	if isReused || isLocalhost(server.Host) && !isLocal {
		return byID
	}
	return cmp.Or(c.unusedName(server, false), byID)
}

// judgeFencedBrokers returns a finding for each fenced broker that is no member: a failure if it holds a replica, and
// otherwise a note.
func (c clusterState) judgeFencedBrokers() []checks.Finding {
	others := xslices.Filter(c.fenced, func(endpoint brokerEndpoint) bool { return !c.isMember(c.nodeName(endpoint.ID)) })

	return xslices.Map(others, func(endpoint brokerEndpoint) checks.Finding {
		if c.holdsReplica(endpoint.ID) {
			return c.reportFencedBroker(endpoint)
		}

		finding := brokersCheck.Skip(c, c.nameOfUnprobedBroker(endpoint.ID),
			"Kafka lists %s as down (fenced); it holds no replica, so it is not counted", endpoint.describe())
		if !c.listsAllTopics() {
			return brokersCheck.Unknown(c, finding.Target,
				"Kafka lists %s as down (fenced), and it may hold replicas that are hidden from this client", endpoint.describe())
		}
		finding.Notes = []string{finding.Message.String()}
		return finding
	})
}

// reportFencedBroker returns the failure for a fenced broker that was not probed.
func (c clusterState) reportFencedBroker(endpoint brokerEndpoint) checks.Finding {
	return brokersCheck.Fail(c, c.nodeName(endpoint.ID), "Kafka's %s is down, according to the other brokers", endpoint.describe()).
		WithRemedy(checks.Fixf("Check Kafka's status and log on that broker. If it was retired, move its partitions to the other brokers."))
}

// describe returns a text such as "broker 3 at svc3.example.com:9092".
func (e brokerEndpoint) describe() string {
	if server := e.server(); server.Host != "" {
		return fmt.Sprintf("broker %d at %s", e.ID, server)
	}
	return fmt.Sprintf("broker %d", e.ID)
}
