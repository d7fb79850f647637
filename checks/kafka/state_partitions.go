package kafka

import (
	"cmp"
	"slices"
	"strconv"

	"carbonio-check/checks/cluster"
	"carbonio-check/internal/x/xslices"
)

// A partitionState describes where the replicas of one partition are, and which of them are in sync.
type partitionState struct {
	topic  string
	number int32
	// minISR is the number of in-sync replicas that a write requires, or 0 if that is unknown.
	minISR int

	hasLeader  bool
	leaderNode string

	replicaIDs []int32
	// replicaNodes omits the replicas that are being created and are not in sync yet.
	replicaNodes []string
	// isMoving is set if a reassignment is creating a replica. mayBeMoving is set if that could only be guessed.
	isMoving, mayBeMoving bool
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

// hasAllDataWithout reports whether the cluster has partitions, and each has an in-sync replica on another node.
func (c clusterState) hasAllDataWithout(node string) bool {
	isCopiedElsewhere := func(p partitionState) bool {
		return p.hasLeader && len(cluster.Difference(p.liveISR, []string{node})) > 0
	}
	return len(c.partitions) > 0 && c.listsAllTopics() && !c.hasStaleMetadata() && xslices.All(c.partitions, isCopiedElsewhere)
}

// collectPartitions returns every partition once, sorted by topic and number. If the brokers disagree about a
// partition, the worst report wins, because a broker that is cut off from the others reports an outdated state.
func (c clusterState) collectPartitions() []partitionState {
	downNodes := cluster.NodeNames(xslices.Filter(c.lost, brokerState.isDown))
	adding := c.collectAddedReplicas()
	knowsReassignments := slices.ContainsFunc(c.responding, func(b brokerState) bool { return b.KnowsReassignments })

	var partitions []partitionState
	for _, broker := range c.upToDateBrokers() {
		for _, topic := range broker.Topics {
			for _, partition := range topic.Partitions {
				leaderNode := c.nodeName(partition.Leader)
				reportedISR := c.sortedNodeNames(partition.ISR)

				incoming := adding[partitionID{topic.Name, partition.ID}]
				mayBeMoving := !knowsReassignments && broker.looksLikeReassignment(partition)
				established := xslices.Filter(partition.Replicas, func(id int32) bool {
					return slices.Contains(partition.ISR, id) || !slices.Contains(incoming, id) && !mayBeMoving
				})

				partitions = append(partitions, partitionState{
					topic:        topic.Name,
					number:       partition.ID,
					minISR:       broker.effectiveMinISR(topic, partition),
					hasLeader:    partition.Leader >= 0 && !slices.Contains(downNodes, leaderNode),
					leaderNode:   leaderNode,
					replicaIDs:   partition.Replicas,
					replicaNodes: c.sortedNodeNames(established),
					isMoving:     len(incoming) > 0,
					mayBeMoving:  mayBeMoving,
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

// effectiveMinISR returns the number of in-sync replicas that a write to the partition requires. Since 3.7, Kafka requires no
// more than the partition has (KAFKA-15583). A broker does not report its version, so KRaft stands for such a Kafka.
func (b brokerData) effectiveMinISR(topic topicMetadata, partition partitionMetadata) int {
	if b.usesKRaft() {
		return min(topic.MinISR, max(len(partition.Replicas), 1))
	}
	return topic.MinISR
}

// collectAddedReplicas returns the replicas that reassignments are creating, according to any broker.
func (c clusterState) collectAddedReplicas() map[partitionID][]int32 {
	adding := map[partitionID][]int32{}
	for _, broker := range c.responding {
		for _, topic := range broker.Topics {
			for _, partition := range topic.Partitions {
				if len(partition.Adding) > 0 {
					adding[partitionID{topic.Name, partition.ID}] = partition.Adding
				}
			}
		}
	}
	return adding
}

// looksLikeReassignment reports whether the partition has the usual number of replicas in sync, and further ones on live
// brokers that are not. It serves when no broker lists the reassignments, for example because an ACL forbids that.
func (b brokerData) looksLikeReassignment(partition partitionMetadata) bool {
	usual, _ := strconv.Atoi(b.TopicDefaults[defaultReplicationConfigKey]) // A parse error leaves 0.
	inSync := len(partition.ISR)
	return usual >= carbonioReplicationFactor && inSync >= usual && len(partition.Replicas) > inSync &&
		xslices.All(partition.Replicas, b.listsBroker)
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
