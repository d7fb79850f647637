package kafka

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/member"
	"carbonio-check/internal/x/xslices"
)

// summarize returns the line of facts about the brokers, followed by one about the controllers if they are separate.
func summarize(scope checks.Scope, findings []checks.Finding, clusters []checks.Cluster) string {
	describe := func(members string, services []checks.Cluster) string {
		return summary.Func(func(subject summary.Subject) string {
			return subject.Cluster(summary.Cluster{
				Members:     members,
				Tolerance:   failureToleranceCheck,
				Leader:      controllerCheck,
				Replication: []*checks.Check{partitionsCheck, quorumCheck},
			})
		})(scope, findings, services)
	}

	controllers := cluster.Merge(xslices.Filter(clusters, isControllerService))
	brokers := describe("brokers", slices.DeleteFunc(slices.Clone(clusters), isControllerService))
	if len(controllers) == 0 {
		return brokers
	}

	// A service that has a single member has no line of its own.
	if slices.ContainsFunc(clusters, func(c checks.Cluster) bool { return c.Service == kafkaServiceName && len(c.Members) == 1 }) {
		brokers = "only one broker"
	}
	voters := describe("controllers", controllers)
	if len(controllers[0].Members) == 1 {
		voters = "only one controller, which Kafka cannot lose"
	}
	return strings.Join(xslices.Filter([]string{brokers, voters}, func(line string) bool { return line != "" }), "; ")
}

// statusOfVoter describes a voter of a cluster with separate controllers.
func (c clusterState) statusOfVoter(id int32) member.Status {
	status := member.Status{Node: c.nodeName(id)}
	voter, isKnown := c.voterProgress(id)

	switch contact := c.voterEndpoint(id).Contact; {
	case isKnown && c.voterLacksSign(id):
		status.Presence = member.Silent
	case isKnown && id == c.quorum.Leader:
		status.Presence, status.Role = member.Up, "leader"
	case isKnown && c.quorum.Leader >= 0 && voter.LogEndOffset >= 0 && c.quorum.sinceFetch(voter) <= maxVoterFetchAge:
		status.Presence, status.Role, status.Lag = member.Up, "follower", c.recordLagOf(status.Node)
	case isKnown && c.quorum.Leader >= 0:
		status.Presence = member.Silent
	case contact.State == peer.Open, len(brokersOnNodes(c.responding, []string{status.Node})) > 0:
		status.Presence = member.Up
	default:
		status.Presence = summary.PresenceAfter(contact)
	}
	return status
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
		case slices.ContainsFunc(c.fenced, func(endpoint brokerEndpoint) bool { return c.nodeName(endpoint.ID) == node }):
			status.Presence = member.Down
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
	case c.isSilent(broker) && broker.isDown() && !broker.runsKafka():
		return member.Silent, ""
	case broker.isDown() && !broker.runsKafka():
		return summary.PresenceAfter(broker.Contact), ""
	}
	return member.NotSeen, ""
}

// lagOf returns the partitions in which a broker is out of sync, or else its lag as a voter. Brokers without a controller
// repeat an old state, which is no measurement.
func (c clusterState) lagOf(node string) member.Lag {
	var outOfSync int64
	for _, partition := range c.partitions {
		if !partition.isMoving && slices.Contains(partition.replicaNodes, node) && !slices.Contains(partition.reportedISR, node) {
			outOfSync++
		}
	}

	switch {
	case c.hasStaleMetadata():
		return member.Lag{}
	case outOfSync > 0, (c.mode != modeKRaft || c.hasSeparateControllers()) && c.listsAllTopics():
		return member.Behind(outOfSync, member.Partitions)
	case c.quorum == nil, !c.listsAllTopics():
		return member.Lag{}
	}
	return c.recordLagOf(node)
}

// recordLagOf returns the metadata records that a voter lacks, as "kafka-metadata-quorum.sh describe --replication" does.
func (c clusterState) recordLagOf(node string) member.Lag {
	voters := c.quorum.Voters
	leader := slices.IndexFunc(voters, func(voter quorumVoter) bool { return voter.ID == c.quorum.Leader })
	own := slices.IndexFunc(voters, func(voter quorumVoter) bool { return c.nodeName(voter.ID) == node })
	if leader < 0 || own < 0 || own == leader || voters[own].LogEndOffset < 0 {
		return member.Lag{}
	}
	return member.Behind(voters[leader].LogEndOffset-voters[own].LogEndOffset, member.Records)
}
