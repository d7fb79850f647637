package mesh

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// judgeReplication returns a failure for each stalled server, or else one finding for all servers.
func (s meshState) judgeReplication() []checks.Finding {
	result := s.replication
	if result.Vantage == "" {
		return []checks.Finding{s.skipReplication()}
	}

	report, ok := result.Data()
	switch {
	case !ok:
		return []checks.Finding{replicationCheck.UnknownFromProbe(result, wholeMeshTargetName).CausedBy(
			agentCheck.Ref(s.Vantage), leaderCheck.Ref(wholeMeshTargetName), adminTokenCheck.Ref(s.Vantage),
			autopilotCheck.Ref(wholeMeshTargetName))}
	case len(report.Stalled) > 0:
		return xslices.Map(report.Stalled, s.judgeStalledServer)
	case report.Voters < 2:
		return []checks.Finding{replicationCheck.Skip(result, wholeMeshTargetName,
			"only one Consul server is running, so nothing is replicated")}
	}
	return []checks.Finding{replicationCheck.Pass(result, wholeMeshTargetName,
		"%s running Consul servers are replicating changes", checks.Amount(english.All(report.Voters)))}
}

// skipReplication returns the finding for a node that did not run the replication probe.
func (s meshState) skipReplication() checks.Finding {
	return replicationCheck.Skip(s, wholeMeshTargetName,
		"replication was not checked from this node, because the check needs the administration token and more than "+
			"one Consul server")
}

func (s meshState) judgeStalledServer(stalled stalledServer) checks.Finding {
	server := s.serverAtAddress(stalled.Address)
	node := server.Node()

	if stalled.Unreachable {
		remedy := checks.Fixf("Check that the firewalls allow TCP port 8300 between the Consul servers, and read the "+
			"log of the unreachable server.").
			InspectOn(server.host(), "ss -ltn 'sport = :8300'\nnft list ruleset\n%s", agentLogCommand)
		finding := replicationCheck.Fail(s.replication, node,
			"the Consul leader cannot reach the server on %s, so that server receives no changes", node).
			Got("no response from %s, whose last known Raft index is %d", stalled.Address, stalled.Index).
			Want("Raft index %d", stalled.LeaderIndex).
			WithRemedy(remedy).
			CausedBy(checks.DataDiskRef(checks.ConsulData, node), certificateCheck.Ref(node), membersCheck.Ref(node))
		if leader := s.leaderNode(); leader != "" && s.isAliveServer(server) {
			return fault.MarkBroken(finding, leader, node, serverRPCPort).Between(node, leader)
		}
		return finding
	}

	remedy := checks.Fixf("Check the disk space and the log of the Consul server.").
		InspectOn(server.host(), "df -h %s\n%s", consulDataDir, agentLogCommand)
	return replicationCheck.Fail(s.replication, node,
		"the Consul server on %s has stopped storing changes, so its Raft index is %d while the leader's is %d",
		node, stalled.Index, stalled.LeaderIndex).
		Got("Raft index %d, unchanged for %s", stalled.Index, stallDuration).
		Want("Raft index %d", stalled.LeaderIndex).
		WithRemedy(remedy).
		CausedBy(checks.DataDiskRef(checks.ConsulData, node), certificateCheck.Ref(node), membersCheck.Ref(node), checks.PingRef(node))
}

// stalledServers returns the servers that this node saw standing still behind the leader.
func (s meshState) stalledServers() []serverName {
	report, _ := s.replication.Data()
	return xslices.Map(report.Stalled, func(server stalledServer) serverName { return s.serverAtAddress(server.Address) })
}

// isReplicationUnknown reports whether the replication probe failed although autopilot's report was readable, and
// succeeded on no other node. Any follower may then be stalled.
func (m *allAgentsSummary) isReplicationUnknown() bool {
	return m.someReplicationProbeFailed && !m.someReplicationProbeSucceeded
}

// cannotCommit reports whether stalled servers leave too few others to commit a change.
// A stalled server still votes, so Consul keeps its leader while every write hangs.
func (s meshState) cannotCommit() bool {
	if len(s.summary.stalled) == 0 || s.isLeaderless() || !s.Members.succeeded() {
		return false
	}

	storing := xslices.Filter(s.possibleVoters(), func(server serverName) bool {
		return s.isAliveServer(server) && !slices.Contains(s.summary.stalled, server)
	})
	return len(storing) < s.quorum()
}
