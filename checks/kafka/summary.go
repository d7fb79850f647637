package kafka

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/member"
	"carbonio-check/internal/x/xslices"
)

func summarize(subject summary.Subject) string {
	return subject.Cluster(summary.Cluster{
		Members:     "brokers",
		Tolerance:   failureToleranceCheck,
		Leader:      controllerCheck,
		Replication: []*checks.Check{partitionsCheck, quorumCheck},
	})
}

// statusesOf describes the members of the cluster, including those that only Kafka lists.
func (c clusterState) statusesOf(brokers checks.Cluster) []member.Status {
	return xslices.Map(brokers.Members, func(node string) member.Status {
		status := member.Status{Node: node, Role: "broker", Lag: c.lagOf(node)}
		switch {
		case node == brokers.Leader:
			status.Role = "leader"
		case slices.Contains(c.voterNodes(), node):
			status.Role = "follower"
		}

		switch probed := brokersOnNodes(c.Members, []string{node}); {
		case len(probed) > 0:
			status.Presence, status.Detail = c.presenceOf(probed[0])
		case slices.Contains(brokers.Able, node):
			status.Presence = member.Up
		}

		if status.Presence != member.Up {
			status.Role, status.Lag = "", member.Lag{}
		}
		return status
	})
}

func (c clusterState) presenceOf(broker brokerState) (presence member.Presence, detail string) {
	switch alive := c.isAlive(broker); {
	case alive == cluster.Yes:
		return member.Up, ""
	case alive == cluster.No && broker.hasResponded():
		return member.Down, "not in the cluster"
	case c.isSilent(broker) && alive == cluster.No:
		return member.Down, ""
	case c.isSilent(broker) && broker.isDown():
		return member.Silent, ""
	case broker.isDown():
		return summary.PresenceAfter(broker.Contact), ""
	}
	return member.NotSeen, ""
}

// lagOf returns the partitions in which a broker is out of sync. If there are none, it returns the metadata records that
// the broker lacks, as "kafka-metadata-quorum.sh describe --replication" does.
func (c clusterState) lagOf(node string) member.Lag {
	var outOfSync int64
	for _, partition := range c.partitions {
		if !partition.isMoving && slices.Contains(partition.replicaNodes, node) && !slices.Contains(partition.reportedISR, node) {
			outOfSync++
		}
	}

	switch {
	case outOfSync > 0, c.mode != modeKRaft && c.listsAllTopics():
		return member.Behind(outOfSync, member.Partitions)
	case c.quorum == nil, !c.listsAllTopics():
		return member.Lag{}
	}

	voters := c.quorum.Voters
	leader := slices.IndexFunc(voters, func(voter quorumVoter) bool { return voter.ID == c.quorum.Leader })
	own := slices.IndexFunc(voters, func(voter quorumVoter) bool { return c.nodeName(voter.ID) == node })
	if leader < 0 || own < 0 || own == leader || voters[own].LogEndOffset < 0 {
		return member.Lag{}
	}
	return member.Behind(voters[leader].LogEndOffset-voters[own].LogEndOffset, member.Records)
}
