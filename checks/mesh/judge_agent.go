package mesh

import (
	"cmp"
	"net/http"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/localserver"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

var diagnoseRateLimitRemedy = checks.Fixf(
	"Find the program that has the most connections to the agent. By default, the agent accepts 200 connections from all programs on the node together.").
	InspectHere("ss -tnp state established 'dport = :8500'\n" +
		"grep -rE 'http_max_conns_per_client|rpc_rate|request_limits' /etc/zextras/service-discover")

// judgeAgent returns the finding on this node's agent. If the agent's report cannot be used to judge the rest of
// the mesh, unusableReason explains why.
func (s meshState) judgeAgent(witnesses []meshState) (finding checks.Finding, unusableReason string) {
	node := s.Vantage
	_, ok := s.Data()
	rateLimitErr, isRateLimited := s.findRequestError(codeRateLimited)

	switch {
	case s.isStillStarting():
		finding = localserver.ReportStart(agentCheck, s, programs.Consul, node).CausedBy(ldapServerEntryCheck.Ref(node))
		finding.ErrorLines = s.localServers[node].LastCrash.ErrorLines.Shown()
		return markAgentStopped(finding, node), "the Consul agent is still starting"

	case s.Contact.State == peer.AcceptsButSilent:
		finding = agentCheck.Fail(s, node, "the Consul agent %s", s.Contact).
			Got("no response on %s", agentAddress).
			Want("a response").
			CausedBy(checks.DataDiskRef(checks.ConsulData, node)).
			WithRemedy(checks.Fixf("Restart the unresponsive Consul agent.").RunHere("%s\n%s", restartAgentCommand, agentLogCommand))
		finding = headline.Mark(finding, "Consul does not respond", "Consul responds again")
		finding.Units = []string{programs.Consul.Unit}
		return fault.MarkIfHung(finding, node, s.Contact, serverRPCPort, gossipPort), "the Consul agent is not responding"

	case s.Contact != peer.Contact{}:
		return s.judgeClosedAgent()

	case !ok:
		return agentCheck.UnknownFromProbe(s, node), errortext.Clause(s.ProbeError().String())

	case isRateLimited:
		finding = agentCheck.Fail(s, node,
			"the Consul agent is rejecting requests because it has reached its connection or rate limit").
			Got("%s", rateLimitErr).
			Want("a response").
			WithRemedy(diagnoseRateLimitRemedy)
		return finding, "the Consul agent is rejecting requests"

	case !s.looksLikeConsul():
		finding = agentCheck.Unknown(s, node,
			"the program on %s does not seem to be a Consul agent (%s)", agentAddress, s.Leader.Err)
		return finding, "no Consul agent responded"

	case s.isCutOff() && len(s.Members.Value) <= 1 && s.nodeIDConflict.Member != "":
		return s.judgeNodeIDConflict(), "the Consul agent is not connected to the cluster"
	case s.isCutOff():
		return s.judgeCutOffAgent(), "the Consul agent is not connected to the cluster"
	case s.AgentTokenUnknown:
		return s.judgeUnknownAgentToken(), ""
	case s.lacksAgentToken(witnesses):
		return s.judgeMissingAgentToken(), "the Consul agent has no token"
	}
	return agentCheck.Pass(s, node, "the Consul agent is responding"), ""
}

// judgeClosedAgent returns the failure of an agent that refuses connections, and why the other checks cannot use it.
func (s meshState) judgeClosedAgent() (finding checks.Finding, unusableReason string) {
	node := s.Vantage
	finding = agentCheck.Fail(s, node,
		"the Consul agent is not running (nothing is listening on %s)", agentAddress).
		Got("connection refused").
		Want("a response").
		CausedBy(ldapServerEntryCheck.Ref(node), checks.DataDiskRef(checks.ConsulData, node), programs.Consul.Ref(node))
	finding = headline.Mark(finding, "Consul is not running", "Consul runs again")
	finding.Units = []string{programs.Consul.Unit}
	if !s.localServers[node].Runs() {
		return markAgentStopped(finding, node), "the Consul agent is not running"
	}

	finding.Message = checks.Textf("the Consul agent is running, but is not listening on %s", agentAddress)
	finding = headline.Mark(finding, "Consul does not respond", "Consul responds again").
		WithRemedy(localserver.RefusalRemedy(programs.Consul, s.scope.Vantage(node), agentPort))
	return markAgentStopped(finding, node), "the Consul agent is not responding"
}

// isStillStarting reports whether an agent that has only just started does not listen yet, or is the only server and has
// not elected itself yet.
func (s meshState) isStillStarting() bool {
	isOnlyServer := slices.Equal(s.servers, []serverName{serverName(s.Vantage)})
	// Until the election, the server rejects every token.
	wasElecting := s.isLeaderless() || s.Members.HTTPStatus == http.StatusForbidden && s.Services.succeeded()
	return s.localServers[s.Vantage].IsNew && (s.Contact.State == peer.Refused || isOnlyServer && wasElecting)
}

// looksLikeConsul reports whether any reply is one that only Consul gives. An HTTP error or a redirect proves
// nothing, because any web server sends those for a path that it does not know.
func (s meshState) looksLikeConsul() bool {
	return s.Leader.succeeded() || s.Leader.Err.Code == codeNoLeader || s.reachesNoServer() ||
		s.Peers.succeeded() || s.Members.succeeded()
}

// reachesNoServer reports whether no server replied to the query for the leader. A reachable server replies to that
// query at once, even if there is no leader.
func (s meshState) reachesNoServer() bool {
	return s.Leader.Err.Code == codeNoServer || s.Leader.Err.Code == checks.CodeTimeout || s.hasFailingRPCs()
}

// hasFailingRPCs reports whether the agent forwarded the queries for the leader and the peers to the servers, and every
// attempt failed. A server that rejects the agent's certificate closes the connection, which causes various errors.
func (s meshState) hasFailingRPCs() bool {
	return s.Leader.Err.Code == checks.CodeOther && s.Leader.IsRPCError && !s.Peers.succeeded()
}

// seesOnlyItself reports whether the agent lists no live Consul member except itself, although other servers should
// exist.
func (s meshState) seesOnlyItself() bool {
	expectsOtherServers := slices.ContainsFunc(s.servers, func(server serverName) bool {
		return server.Node() != s.Vantage && !s.scope.IsJoining(server.Node())
	})
	if !expectsOtherServers {
		return false
	}

	// A Consul server that has never had a peer rejects every token, so its member list may be unavailable.
	if !s.Members.succeeded() {
		return s.Peers.succeeded() && len(s.Peers.Value) == 0
	}

	alive := xslices.Filter(s.Members.Value, func(member gossipMember) bool { return member.Status == memberStatusAlive })
	return len(alive) == 1
}

// isCutOff reports whether this node's Consul agent is separated from the mesh, so that its report on other nodes is
// worthless.
//
// To such an agent a working mesh looks dead. A remedy that believed the agent would restart healthy servers, and so
// break their quorum. An agent that reaches no server is therefore taken to be cut off, unless the servers themselves
// report that they have no leader.
func (s meshState) isCutOff() bool {
	isMajority := func(servers []serverName) bool { return 2*len(servers) > len(s.servers) }

	if s.summary.someNodeSeesLeader {
		return s.reachesNoServer() || s.seesOnlyItself() ||
			s.isLeaderless() && !isMajority(xslices.Filter(s.servers, s.isAliveServer))
	}

	meshIsDown := isMajority(s.summary.idleServers) || s.summary.someServerSeesNoLeader && !s.seesOnlyItself()
	if meshIsDown {
		return false
	}
	return s.reachesNoServer() || s.isLeaderless() && s.seesOnlyItself()
}

// judgeCutOffAgent returns the failure for an agent that is cut off, with the state in which it sees each server.
func (s meshState) judgeCutOffAgent() checks.Finding {
	var finding checks.Finding
	switch {
	case s.seesOnlyItself() && len(s.Members.Value) <= 1:
		finding = agentCheck.Fail(s, s.Vantage, "the Consul agent has not joined the cluster")
	case s.hasFailingRPCs():
		finding = agentCheck.Fail(s, s.Vantage, "the Consul agent is running, but its requests to the servers are failing")
	case s.reachesNoServer():
		finding = agentCheck.Fail(s, s.Vantage, "the Consul agent cannot reach any Consul server")
	default:
		finding = agentCheck.Fail(s, s.Vantage, "the Consul agent cannot reach a majority of the Consul servers")
	}

	finding = headline.Mark(finding, "Consul is cut off from its servers", "Consul reaches its servers again")
	finding = finding.CausedBy(certificateCheck.Ref(s.Vantage), checks.CertificateExpiryRef(consulCAPath))

	self := s.preferredMemberOfNode(s.Vantage)
	if problem := s.describeWrongAddress(s.scope.Node(s.Vantage), self); problem != "" {
		finding = finding.WithEvidence("advertises", "%s, which is %s", self.Addr, problem)
	}

	var lines []string
	if !s.Leader.succeeded() {
		lines = append(lines, s.Leader.Err.String())
	}
	for _, server := range s.servers {
		node := server.Node()
		if node == s.Vantage {
			continue
		}

		finding = finding.CausedBy(address.Port(node, serverRPCPort), address.Port(node, gossipPort))
		if member := s.preferredMemberOfNode(node); member.Name != "" {
			lines = append(lines, node+": "+formatMemberStatus(member.Status))
		}
	}

	remedy := rejoinRemedy
	if !s.summary.someNodeSeesLeader {
		remedy = remedy.Then(checks.Fixf("Check the Consul servers too, because they may be down.").Inspect("carbonio-check mesh"))
	}

	return finding.
		Got("%s", cmp.Or(multiline.Join(lines), "no other Consul server")).
		Want("a connection to the Consul servers").
		WithRemedy(remedy)
}

// judgeNodeIDConflict returns the failure for an agent that cannot join because another member has its node ID.
// A server's ID is also its identity in Raft, so the remedy has commands only for a client agent.
func (s meshState) judgeNodeIDConflict() checks.Finding {
	remedy := checks.Fixf("Give the agent a new node ID, because this machine is probably a clone of the member that has "+
		"the same ID.").
		RunHere("%s", safecmd.Chain(
			safecmd.Require(shell.Commandf("test ! -e %s/node-id.cloned", consulDataDir), "the ID has been replaced before"),
			shell.Commandf("mv %[1]s/node-id %[1]s/node-id.cloned", consulDataDir),
			restartAgentCommand,
		))
	if s.Target.Ask.Server {
		remedy = checks.Fixf("Find out which of the two machines with this node ID is the clone, and set up service-discover again on the clone.").
			Then(backUpBeforeSetupAdvice)
	}

	finding := agentCheck.Fail(s, s.Vantage, "the Consul agent cannot join the cluster because it has the same node ID as %s",
		s.nodeOfMember(s.nodeIDConflict.Member)).
		Got("a conflicting node ID").
		Want("a unique node ID").
		WithRemedy(remedy)
	return headline.Mark(finding, "Consul has another node's ID", "Consul has its own node ID now")
}

// findingsWithoutAgent returns the findings of the checks that cannot be judged because the agent is unusable.
func (s meshState) findingsWithoutAgent(reason string) []checks.Finding {
	var findings []checks.Finding
	dependents := []*checks.Check{
		leaderCheck,
		raftPeersCheck,
		membersCheck,
		autopilotCheck,
		serviceHealthCheck,
		failureToleranceCheck,
	}
	if s.replication.Vantage != "" {
		dependents = append(dependents, replicationCheck)
	} else {
		findings = append(findings, s.skipReplication())
	}
	for _, check := range dependents {
		findings = append(findings, check.CouldNotCheck(s, wholeMeshTargetName,
			"%s", reason).CausedBy(agentCheck.Ref(s.Vantage)))
	}

	if _, ok := s.Data(); !ok {
		return append(findings, adminTokenCheck.UnknownFromProbe(s, s.Vantage))
	}
	return append(findings, adminTokenCheck.Skip(s, s.Vantage,
		"the token cannot be tested, because the Consul agent is not working"))
}
