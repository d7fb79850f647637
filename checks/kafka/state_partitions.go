package kafka

import (
	"cmp"
	"slices"

	"carbonio-check/checks/cluster"
	"carbonio-check/internal/xslices"
)

// A partitionState describes where the replicas of one partition are, and which of them are in sync.
type partitionState struct {
	topic  string
	number int32
	// minISR is the number of in-sync replicas that a write requires, or 0 if that is unknown.
	minISR int

	hasLeader  bool
	leaderNode string

	replicaIDs   []int32
	replicaNodes []string
	// reportedISR holds the nodes that the broker reported as in sync.
	reportedISR []string
	// liveISR is reportedISR without the brokers that are down. The two differ when a broker has no controller and
	// repeats an outdated state.
	liveISR []string
}

// partitionHealth ranks the conditions of a partition from best to worst.
type partitionHealth int

const (
	partitionHealthy partitionHealth = iota
	partitionUnderReplicated
	partitionUnwritable // An unwritable partition has fewer in-sync replicas than min.insync.replicas.
	partitionLeaderless
)

func (p partitionState) health() partitionHealth {
	switch {
	case !p.hasLeader:
		return partitionLeaderless
	case len(p.liveISR) < p.minISR:
		return partitionUnwritable
	case len(p.liveISR) < len(p.replicaNodes):
		return partitionUnderReplicated
	}
	return partitionHealthy
}

// outOfSyncNodes returns the nodes whose replicas are not in sync.
func (p partitionState) outOfSyncNodes() []string {
	return cluster.Difference(p.replicaNodes, p.liveISR)
}

// collectPartitions returns every partition once, sorted by topic and number. If the brokers disagree about a
// partition, the worst report wins, because a broker that is cut off from the others reports an outdated state.
func (c clusterState) collectPartitions() []partitionState {
	downNodes := cluster.NodeNames(xslices.Filter(c.lost, brokerState.isDown))

	var partitions []partitionState
	for _, broker := range c.upToDateBrokers() {
		for _, topic := range broker.Topics {
			for _, partition := range topic.Partitions {
				leaderNode := c.nodeName(partition.Leader)
				reportedISR := c.sortedNodeNames(partition.ISR)
				partitions = append(partitions, partitionState{
					topic:        topic.Name,
					number:       partition.ID,
					minISR:       topic.MinISR,
					hasLeader:    partition.Leader >= 0 && !slices.Contains(downNodes, leaderNode),
					leaderNode:   leaderNode,
					replicaIDs:   partition.Replicas,
					replicaNodes: c.sortedNodeNames(partition.Replicas),
					reportedISR:  reportedISR,
					liveISR:      cluster.Difference(reportedISR, downNodes),
				})
			}
		}
	}

	slices.SortStableFunc(partitions, func(a, b partitionState) int {
		return cmp.Or(
			cmp.Compare(a.topic, b.topic),
			cmp.Compare(a.number, b.number),
			cmp.Compare(b.health(), a.health()),
			cmp.Compare(b.minISR, a.minISR),
		)
	})
	return slices.CompactFunc(partitions, func(a, b partitionState) bool {
		return a.topic == b.topic && a.number == b.number
	})
}

// upToDateBrokers returns the responding brokers whose metadata lists every live broker. If broker A does not list the
// live broker B, then A responded before B rejoined, and A's information on partitions is outdated. If no broker is up
// to date, the function returns all responding brokers.
func (c clusterState) upToDateBrokers() []brokerState {
	live := cluster.Poll(c.responding, c.isAlive).Yes

	upToDate := xslices.Filter(c.responding, func(broker brokerState) bool {
		return xslices.All(live, func(other brokerState) bool { return broker.listsBroker(other.ID) })
	})
	if len(upToDate) == 0 {
		return c.responding
	}
	return upToDate
}

// hasUnknownMinISR reports whether min.insync.replicas is unknown for at least one topic.
func (c clusterState) hasUnknownMinISR() bool {
	return slices.ContainsFunc(c.partitions, func(p partitionState) bool { return p.minISR == 0 })
}
