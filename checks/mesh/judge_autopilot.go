package mesh

import (
	"cmp"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
)

// judgeAutopilot returns a finding on the servers' health as Consul's autopilot reports it.
func (s meshState) judgeAutopilot() checks.Finding {
	health := s.Autopilot.Value
	if health == nil {
		return s.judgeMissingAutopilotReport()
	}

	got := checks.Textf("Healthy: %t, FailureTolerance: %d", health.Healthy, health.FailureTolerance)
	serverCount := formatCount(len(health.Servers), "server")

	var finding checks.Finding
	switch {
	case health.lacksHealthData():
		finding = autopilotCheck.Warn(s, wholeMeshTargetName, "autopilot knows no healthy server yet: its leader is new").
			WithRemedy(s.electionLogRemedy())

	case len(s.unhealthy) > 0:
		finding = autopilotCheck.Fail(s, wholeMeshTargetName,
			"autopilot reports %s as unhealthy", joinServerNames(s.unhealthy)).
			WithRemedy(s.unhealthyServersRemedy())
		finding = cluster.CausedByMembers(finding, membersCheck, s.unhealthy)
		for _, server := range s.unhealthy {
			node := server.Node()
			finding = finding.CausedBy(
				replicationCheck.Ref(node), certificateCheck.Ref(node), checks.DataDiskRef(checks.ConsulData, node))
		}

	case len(health.Servers) == 1 && len(s.servers) <= 1:
		return autopilotCheck.Pass(s, wholeMeshTargetName,
			"the mesh reports itself healthy; there is only one server: none can be lost").
			Got("%s", got)

	case len(s.awaitingVote) > 0 && health.Healthy:
		finding = autopilotCheck.Warn(s, wholeMeshTargetName,
			"the mesh has %s and can lose none before %s has its vote", serverCount, joinServerNames(s.awaitingVote)).
			WithRemedy(s.awaitVoteRemedy())

	case !health.Healthy || health.FailureTolerance < 1:
		finding = autopilotCheck.Fail(s, wholeMeshTargetName, "the mesh has %s and can lose none", serverCount).
			WithRemedy(s.listPeersRemedy())
		finding = cluster.CausedByMembers(finding, membersCheck, s.classifyVotersByHealth().No).
			CausedBy(raftPeersCheck.Ref(wholeMeshTargetName))

	default:
		return autopilotCheck.Pass(s, wholeMeshTargetName, "the mesh reports itself healthy").Got("%s", got)
	}
	return finding.Got("%s", got).Want("%s", "Healthy: true, FailureTolerance: 1 or more")
}

// judgeMissingAutopilotReport returns the finding for a node that could not read autopilot's report.
func (s meshState) judgeMissingAutopilotReport() checks.Finding {
	if s.Token.OnlyOnServers {
		return autopilotCheck.Skip(s, wholeMeshTargetName,
			"reported only to holders of the administration token: the mesh servers")
	}
	if s.Token.Err != (checks.ProbeError{}) {
		return autopilotCheck.Unknown(s, wholeMeshTargetName,
			"reported only to holders of the administration token: %s", s.Token.Err)
	}
	return s.unknownForFailedRequest(autopilotCheck, s.Autopilot.Err).CausedBy(adminTokenCheck.Ref(s.Vantage))
}

// unhealthyServersRemedy returns commands that restart the dead servers and inspect those that are alive but lag.
// It also consults Consul's member list, which shows that a server is back before autopilot does.
func (s meshState) unhealthyServersRemedy() checks.Remedy {
	var dead, lagging []serverName
	for _, server := range s.Autopilot.Value.Servers {
		if server.Healthy {
			continue
		}

		name := s.serverAtAddress(server.Address)
		if server.SerfStatus == serfStatusAlive || s.isAliveServer(name) {
			lagging = append(lagging, name)
		} else {
			dead = append(dead, name)
		}
	}

	return recoverServersRemedy(dead, lagging)
}

// judgeAdminToken returns a finding on whether the administration token was found and Consul accepted it for reading
// the autopilot report.
func (s meshState) judgeAdminToken() checks.Finding {
	const consequence = "votes and autopilot stay unknown"
	source := s.Token.From
	requestErr := s.Autopilot.Err

	switch {
	case s.Token.OnlyOnServers:
		return adminTokenCheck.Skip(s, s.Vantage, "the mesh servers hold the token, and the configuration has none")
	case s.Token.Err != checks.ProbeError{}:
		return adminTokenCheck.Unknown(s, s.Vantage, "no token was found, so %s: %s", consequence, s.Token.Err)
	case requestErr.Code == codeForbidden:
		return adminTokenCheck.Fail(s, s.Vantage, "the mesh rejects the token from %s, so %s", source, consequence).
			Got("%s", requestErr).
			Want("a token of this mesh with operator:read")
	case s.Autopilot.Value != nil:
		return adminTokenCheck.Pass(s, s.Vantage, "the mesh accepts the token from %s", source)
	}

	reason := cmp.Or(requestErr.String(), "the mesh has no leader")
	return adminTokenCheck.Unknown(s, s.Vantage, "the token from %s could not be tried: %s", source, reason).
		CausedBy(leaderCheck.Ref(wholeMeshTargetName))
}
