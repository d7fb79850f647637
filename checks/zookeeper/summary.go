package zookeeper

import (
	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/member"
)

func summarize(subject summary.Subject) string {
	return subject.Cluster(summary.Cluster{
		Members:     "servers",
		Tolerance:   failureToleranceCheck,
		Leader:      serverModeCheck,
		Replication: []*checks.Check{transactionLagCheck},
	})
}

// statusOf describes a server by its reply to the command srvr.
func (e ensembleState) statusOf(server ensembleMember) member.Status {
	status := member.Status{Node: server.Node(), Role: server.Mode, Presence: member.Up}
	switch {
	case server.Idle:
		status.Detail = "not serving"
	case server.Mode == "":
		status.Presence = summary.PresenceAfter(server.Contact)
	}

	if e.hasOneLeader() && server.isWorking() == cluster.Yes {
		status.Lag = lagOf(server, e.leaders[0])
	}
	return status
}

// lagOf returns the transactions that a server lacks. A follower keeps its old epoch until the new one has a transaction.
// After that, the transactions that it lacks of the old epoch cannot be counted.
func lagOf(server, leader ensembleMember) member.Lag {
	switch {
	case !server.HasZxid, !leader.HasZxid, server.Node() == leader.Node(), server.zxidEpoch() > leader.zxidEpoch():
		return member.Lag{}
	case server.zxidEpoch() < leader.zxidEpoch() && leader.zxidCounter() > 0:
		return member.Lag{}
	}
	return member.Behind(int64(leader.zxidCounter())-int64(server.zxidCounter()), member.Transactions)
}
