package postgres

import (
	"cmp"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/member"
)

func summarize(subject summary.Subject) string {
	return subject.Cluster(summary.Cluster{
		Members:     "nodes",
		Tolerance:   failureToleranceCheck,
		Leader:      leaderCheck,
		Replication: []*checks.Check{replicasCheck},
	})
}

// statusOf describes a member as "patronictl list" does.
func (c clusterState) statusOf(node clusterMember) member.Status {
	status := member.Status{Node: node.Node(), Presence: member.Up, Detail: node.latestStatus().State}
	leader, hasLeader := c.soleLeader()
	connection := c.replicationState(node)

	switch {
	case c.isUnconfirmed(node):
		return member.Status{Node: node.Node(), Presence: member.Silent}
	case node.isPostgresHanging():
		return member.Status{Node: node.Node(), Presence: member.Silent, Detail: "PostgreSQL hangs"}
	case c.isLeader(node) == cluster.Yes:
		status.Role = "leader"
		if node.latestStatus().Role == roleStandbyLeader {
			status.Role = "standby leader"
		}
		return status
	case node.hasOnlyPostgres() && connection == "":
		status.Presence = member.Silent
		status.Detail = "only PostgreSQL responds"
		return status
	case node.isLost && c.silenceOf(node).HasAnswered:
		status.Presence = member.NotSeen
		return status
	case node.isLost:
		// Only its Patroni is known to be gone.
		status.Presence = member.Down
		status.Detail = "not listed by Patroni"
		return status
	case node.lacksStatus() && connection == "":
		status.Presence = summary.PresenceAfter(node.Contact)
		return status
	case node.latestStatus().State == stateUnknown:
		status.Presence = member.Silent
		return status
	case node.isPostgresDown(), node.latestStatus().isInTransition():
		status.Presence = member.Down
		return status
	}

	status.Role = "replica"
	if entry := c.listReporterFor(leader).findListedMember(node.Target); entry.isSynchronousStandby() || entry.Role == rolePromoted {
		status.Role = strings.ReplaceAll(entry.Role, "_", " ")
	}
	if node.lacksStatus() {
		// The leader may list the connection of a node that has just gone.
		status.Presence = min(summary.PresenceAfter(node.Contact), member.Silent)
		return status
	}

	if hasLeader && leader.hasStatus() {
		// An older Patroni gives the name under which a replica streams only in the member list.
		isNameKnown := node.latestStatus().Patroni.Name != "" || c.entryOf(node).Name != ""
		switch {
		case leader.isOutOfReach() && connection != "":
			status.Detail = c.entryOf(node).State
		case connection != "" || isNameKnown:
			status.Detail = cmp.Or(connection, "not streaming")
		}
		status.Lag = c.lagOf(node, leader)
	}
	return status
}

// lagOf returns the WAL that a replica has yet to replay. Positions in different histories cannot be compared.
func (c clusterState) lagOf(replica, leader clusterMember) member.Lag {
	_, isForked := c.memberWithForkedTimeline()
	timeline := replica.latestStatus().Timeline
	if !c.isLagKnown(replica, leader) {
		return member.Lag{}
	}
	if isForked || c.isFromOtherCluster(replica) || timeline > 0 && timeline != leader.Status.Timeline {
		return member.Lag{}
	}
	return member.Behind(c.measureLag(replica, leader).unreplayed(), member.Bytes)
}
