package mesh

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/x/xslices"
)

// quorum returns the number of voting servers that the mesh needs.
func (s meshState) quorum() int {
	voters := cmp.Or(len(s.Peers.Value), len(s.servers)) - len(xslices.Filter(xslices.Map(s.Peers.Value, s.serverAtAddress), s.lacksVote))
	return voters/2 + 1
}

// lacksVote reports whether a server is a Raft peer without a vote.
func (s meshState) lacksVote(server serverName) bool {
	return slices.Contains(s.nonVoters, server) || slices.Contains(s.summary.awaitingVote, server)
}

// possibleVoters returns the mesh servers, and any other Raft peer that is in Consul's member list.
// Such a peer votes even though the inventory does not list it as a server.
func (s meshState) possibleVoters() []serverName {
	voters := slices.Clone(s.servers)
	for _, address := range s.Peers.Value {
		peer := s.serverAtAddress(address)
		if len(s.membersByNode[peer.Node()]) > 0 && !slices.Contains(voters, peer) {
			voters = append(voters, peer)
		}
	}
	return voters
}

// classifyVotersByHealth sorts the Consul servers that may vote into working, not working and unknown.
// A working server is alive, has a vote and is healthy.
func (s meshState) classifyVotersByHealth() cluster.PollResult[serverName] {
	isPeer := map[serverName]bool{}
	for _, address := range s.Peers.Value {
		isPeer[s.serverAtAddress(address)] = true
	}

	return cluster.Poll(s.possibleVoters(), func(server serverName) cluster.Tristate {
		// Every agent lists at least itself, so an empty member list means that the list is unknown.
		if len(s.Members.Value) == 0 {
			return cluster.Unknown
		}

		hasVote := (isPeer[server] || !s.Peers.succeeded()) && !s.lacksVote(server)
		isHealthy := !slices.Contains(s.summary.unhealthy, server)
		isWorking := s.isAliveServer(server) && hasVote && isHealthy
		if isWorking && s.summary.isReplicationUnknown() && server.Node() != s.leaderNode() {
			return cluster.Unknown
		}
		return cluster.FromBool(isWorking)
	})
}

// serverCluster returns the mesh servers as a cluster, for judgeFailureTolerance and for other modules.
// If a majority is alive but has no leader, no server counts as working.
func (s meshState) serverCluster() checks.Cluster {
	servers := checks.Cluster{
		Check:   failureToleranceCheck,
		Vantage: s.Vantage,
		Service: wholeMeshTargetName,
		Members: cluster.NodeNames(s.possibleVoters()),
		Needs:   s.quorum(),

		Statuses: xslices.Map(s.possibleVoters(), s.statusOf),
	}
	servers.Requires = failoverNeeds().Of(servers.Members)

	leaderless := s.isLeaderless()
	_, isRateLimited := s.findRequestError(codeRateLimited)
	if s.isCutOff() || isRateLimited || !leaderless && s.isLeaderUnresponsive() {
		servers.Members = cluster.NodeNames(s.servers)
		servers.Unseen = cluster.NodeNames(s.servers)
		servers.Needs = len(s.servers)/2 + 1
		return servers
	}
	if leaderless {
		// If the dead servers alone explain why there is no leader, the others need no repair.
		if alive := xslices.Filter(s.possibleVoters(), s.isAliveServer); len(alive) < servers.Needs {
			servers.Able = cluster.NodeNames(alive)
		}
		return servers
	}

	working := s.classifyVotersByHealth()
	servers.Able = cluster.NodeNames(working.Yes)
	servers.Unseen = cluster.NodeNames(working.Unseen)
	if leader := s.leaderNode(); slices.Contains(servers.Members, leader) {
		servers.Leader = leader
	}
	return servers
}

// judgeFailureTolerance returns a finding on whether the mesh keeps its quorum if one more server is lost.
func (s meshState) judgeFailureTolerance(servers checks.Cluster) checks.Finding {
	if reply, leaderless := s.findNoLeaderReply(); leaderless {
		finding := failureToleranceCheck.Fail(s, wholeMeshTargetName, "Consul has stopped working").
			Got("%s", reply).
			CausedBy(leaderCheck.Ref(wholeMeshTargetName)).
			AsOutage()
		return headline.Mark(finding, "Consul has stopped working", "Consul works again")
	}

	tolerance, bestCaseTolerance := cluster.FailureTolerance(servers)
	got := checks.Textf("%d of %d servers working, with %d needed for a quorum", len(servers.Able), len(servers.Members), servers.Needs)

	switch {
	case s.isLeaderUnresponsive():
		return failureToleranceCheck.Unknown(s, wholeMeshTargetName,
			"redundancy is unknown because the Consul leader did not respond").
			CausedBy(leaderCheck.Ref(wholeMeshTargetName))
	case !s.Members.succeeded():
		return failureToleranceCheck.Unknown(s, wholeMeshTargetName,
			"could not check which servers are alive because %s", s.Members.Err).
			CausedBy(agentCheck.Ref(s.Vantage)).
			CausedBy(s.causesOfTimeout(s.Members.Err)...)

	case s.cannotCommit():
		finding := failureToleranceCheck.Fail(s, wholeMeshTargetName,
			"Consul writes are hanging because fewer than %d of %d servers are storing changes",
			s.quorum(), len(servers.Members)).
			Got("%s", got).
			WithRemedy(s.inspectFailedServersRemedy()).
			AsOutage()
		finding = headline.Mark(finding, "Consul's writes are hanging", "Consul works again")
		return cluster.CausedByMembers(finding, replicationCheck, s.summary.stalled)

	case len(s.summary.unhealthy) > 0 && s.Autopilot.Value == nil:
		return failureToleranceCheck.Skip(s, wholeMeshTargetName,
			"a Consul server is unhealthy, so redundancy can be checked only on the Consul servers")
	case len(servers.Members) == 0:
		return failureToleranceCheck.Skip(s, wholeMeshTargetName, "no Consul server is known")
	case len(servers.Members) == 1 && servers.Needs == 1:
		return failureToleranceCheck.Skip(s, wholeMeshTargetName,
			"there is only one Consul server, so there is no redundancy").Got("%s", got)

	case tolerance >= 1:
		return failureToleranceCheck.Pass(s, wholeMeshTargetName,
			"Consul can lose %d more of its %d servers", tolerance, len(servers.Members)).
			Got("%s", got)
	case bestCaseTolerance >= 1 && s.summary.isReplicationUnknown():
		return failureToleranceCheck.Unknown(s, wholeMeshTargetName,
			"redundancy is unknown because replication between the Consul servers could not be checked").
			CausedBy(replicationCheck.Ref(wholeMeshTargetName))
	case len(servers.Able)+len(s.summary.awaitingVote) > servers.Needs:
		return failureToleranceCheck.Warn(s, wholeMeshTargetName, "Consul has no redundancy yet").
			Got("%d of %d servers voting, with %d needed for a quorum", len(servers.Able), len(servers.Members), servers.Needs).
			WithRemedy(s.awaitVoteRemedy()).
			CausedBy(xslices.Map(cluster.NodeNames(s.summary.awaitingVote), rejoiningRef)...)
	}

	notWorking := s.classifyVotersByHealth().No
	finding := failureToleranceCheck.Fail(s, wholeMeshTargetName, "Consul will stop working if one more server fails").
		Got("%s", got).
		WithRemedy(s.inspectFailedServersRemedy())
	finding = cluster.CausedByMembers(finding, replicationCheck, s.summary.stalled)
	return cluster.CausedByMembers(finding, membersCheck, notWorking).
		CausedBy(raftPeersCheck.Ref(wholeMeshTargetName), autopilotCheck.Ref(wholeMeshTargetName)).
		CausedBy(xslices.Map(xslices.SortedUnique(cluster.NodeNames(s.summary.unhealthy)), checks.PingRef)...)
}

func rejoiningRef(node string) checks.FindingRef { return fault.Rejoining.On(node).Ref() }

// inspectFailedServersRemedy returns the commands that show the state of each server that does not work.
func (s meshState) inspectFailedServersRemedy() checks.Remedy {
	advice := checks.Fixf("Find out why the Consul server is not working.")
	return runOnServers(advice, s.classifyVotersByHealth().No, inspectAgentCommand).AsReadOnly()
}
