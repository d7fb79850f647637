package mesh

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/member"
	"carbonio-check/internal/x/xslices"
)

func summarize(subject summary.Subject) string {
	return subject.Cluster(summary.Cluster{
		Members:     "Consul servers",
		Tolerance:   failureToleranceCheck,
		Leader:      leaderCheck,
		Replication: []*checks.Check{replicationCheck, autopilotCheck},
	})
}

// statusOf describes a server as "consul members" and "consul operator raft list-peers" do.
func (s meshState) statusOf(server serverName) member.Status {
	status := member.Status{Node: server.Node()}
	switch {
	case server.Node() == s.Vantage && len(s.Members.Value) == 0:
		status.Presence = summary.PresenceAfter(s.Contact)
		return status
	case server.Node() == s.Vantage && s.isCutOff() && s.isAliveServer(server):
		// The other members list it as failed, but it has just responded.
		status.Presence = member.Up
		return status
	case len(s.Members.Value) == 0, s.isCutOff():
		return status
	case !s.isAliveServer(server):
		status.Presence = member.Down
		return status
	}

	status.Presence, status.Lag = member.Up, s.lagOf(server)
	if slices.Contains(s.summary.unhealthy, server) {
		status.Detail = "unhealthy"
	}

	switch {
	case s.isLeaderless():
	case server.Node() == s.leaderNode():
		status.Role = "leader"
	case slices.Contains(s.nonVoters, server):
		status.Role = "non-voter"
	case slices.Contains(xslices.Map(s.Peers.Value, s.serverAtAddress), server):
		status.Role = "follower"
	}
	return status
}

// lagOf returns how far a server trails the leader. Only a node with the admin token can read that.
func (s meshState) lagOf(server serverName) member.Lag {
	if s.Autopilot.Value == nil || server.Node() == s.leaderNode() {
		return member.Lag{}
	}

	indexByNode := map[string]int64{}
	for _, listed := range s.Autopilot.Value.Servers {
		indexByNode[s.serverAtAddress(listed.Address).Node()] = listed.LastIndex
	}

	ofLeader, own := indexByNode[s.leaderNode()], indexByNode[server.Node()]
	if ofLeader == 0 || own == 0 {
		return member.Lag{}
	}
	return member.Behind(ofLeader-own, member.Commits)
}
