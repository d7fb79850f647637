package mesh

import (
	"cmp"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/errortext"
)

// judgeAutopilot returns a finding on the servers' health as Consul's autopilot reports it.
func (s meshState) judgeAutopilot() checks.Finding {
	health := s.Autopilot.Value
	if health == nil {
		return s.judgeMissingAutopilotReport()
	}

	got := checks.Textf("autopilot reports Healthy=%t and FailureTolerance=%d", health.Healthy, health.FailureTolerance)
	serverCount := checks.CountOf(len(health.Servers), "server")

	var finding checks.Finding
	switch {
	case health.lacksHealthData():
		finding = autopilotCheck.Warn(s, wholeMeshTargetName,
			"Consul's autopilot has no health data yet, because a new leader was just elected").
			WithRemedy(s.electionLogRemedy())
		finding = headline.Mark(finding, "Consul has just changed leader", "Consul's leader is stable again")

	case len(s.unhealthy) > 0:
		finding = autopilotCheck.Fail(s, wholeMeshTargetName,
			"Consul's autopilot reports %s as unhealthy", listServerNames(s.unhealthy)).
			WithRemedy(s.unhealthyServersRemedy())
		finding = headline.Mark(finding, "a Consul server is unhealthy", "the Consul servers are healthy again")
		finding = cluster.CausedByMembers(finding, membersCheck, s.unhealthy)
		for _, server := range s.unhealthy {
			node := server.Node()
			finding = finding.CausedBy(
				replicationCheck.Ref(node), certificateCheck.Ref(node), checks.DataDiskRef(checks.ConsulData, node),
				checks.PingRef(node))
		}

	case len(health.Servers) == 1 && len(s.servers) <= 1:
		return autopilotCheck.Pass(s, wholeMeshTargetName,
			"Consul is healthy but has only one server, so there is no redundancy").
			Got("%s", got)

	case len(s.awaitingVote) > 0 && health.Healthy:
		finding = s.reportAwaitedVote()

	case !health.Healthy || health.FailureTolerance < 1:
		finding = autopilotCheck.Fail(s, wholeMeshTargetName,
			"Consul has no redundancy with %s", serverCount).
			WithRemedy(s.listPeersRemedy())
		finding = cluster.CausedByMembers(finding, membersCheck, s.classifyVotersByHealth().No).
			CausedBy(raftPeersCheck.Ref(wholeMeshTargetName))

	default:
		return autopilotCheck.Pass(s, wholeMeshTargetName, "Consul's autopilot reports all servers as healthy").Got("%s", got)
	}
	return finding.Got("%s", got).Want("%s", "Healthy=true and a FailureTolerance of at least 1")
}

// reportAwaitedVote returns the one warning about the servers that have just rejoined. The lack of redundancy is its effect.
func (s meshState) reportAwaitedVote() checks.Finding {
	warning := autopilotCheck.Warn(s, wholeMeshTargetName,
		"%s just rejoined Consul and will be able to vote after ten seconds of stable operation", listServerNames(s.awaitingVote)).
		WithRemedy(s.awaitVoteRemedy())
	for _, server := range s.awaitingVote {
		warning = fault.Rejoining.On(server.Node()).Mark(warning)
	}

	warning.Marks.Add(mark.HeadsItsEffects)
	return headline.Mark(warning, "a Consul server cannot vote yet", "all Consul servers can vote")
}

// judgeMissingAutopilotReport returns the finding for a node that could not read autopilot's report.
func (s meshState) judgeMissingAutopilotReport() checks.Finding {
	if s.Token.OnlyOnServers {
		return autopilotCheck.Skip(s, wholeMeshTargetName,
			"this check needs the administration token, which is stored only on the Consul servers")
	}
	if s.Token.Err != (checks.ProbeError{}) {
		return autopilotCheck.Unknown(s, wholeMeshTargetName,
			"checking the health of the Consul servers requires the administration token, but %s", s.Token.Err)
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
	const consequence = "server health was not checked"
	source := s.Token.From
	requestErr := s.Autopilot.Err

	switch {
	case s.Token.OnlyOnServers:
		return adminTokenCheck.Skip(s, s.Vantage,
			"the token is stored only on the Consul servers, and logins.mesh_token is not set")
	case s.Token.Err != checks.ProbeError{}:
		return adminTokenCheck.Unknown(s, s.Vantage, "no Consul token is available because %s, so %s", s.Token.Err, consequence)
	case requestErr.Code == codeForbidden:
		return adminTokenCheck.Fail(s, s.Vantage, "Consul rejected the token from %s, so %s", source, consequence).
			Got("%s", requestErr).
			Want("a valid token with the permission operator:read")
	case s.Autopilot.Value != nil:
		return adminTokenCheck.Pass(s, s.Vantage, "Consul accepts the token from %s", source)
	}

	reason := errortext.Clause(cmp.Or(requestErr.String(), "Consul has no leader"))
	if source == "" {
		return adminTokenCheck.Unknown(s, s.Vantage, "the Consul token could not be tested because %s", reason).
			CausedBy(leaderCheck.Ref(wholeMeshTargetName))
	}
	return adminTokenCheck.Unknown(s, s.Vantage, "the token from %s could not be tested because %s", source, reason).
		CausedBy(leaderCheck.Ref(wholeMeshTargetName))
}
