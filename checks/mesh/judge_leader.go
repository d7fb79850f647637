package mesh

import (
	"fmt"
	"net/http"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// judgeLeader returns a finding on whether this node sees a Consul leader, and whether the other connected nodes
// (witnesses) see the same leader.
func (s meshState) judgeLeader(witnesses []meshState) checks.Finding {
	switch {
	case s.isLeaderless():
		return s.judgeMissingLeader()
	case !s.Leader.succeeded():
		return leaderCheck.CouldNotCheck(s, wholeMeshTargetName, "%s", s.Leader.Err)
	case s.isLeaderUnresponsive():
		return s.judgeUnresponsiveLeader()
	}

	for _, other := range witnesses {
		if other.Leader.Value == "" || other.Leader.Value == s.Leader.Value {
			continue
		}
		leaders := fmt.Sprintf("%s reports %s, but %s reports %s",
			s.Vantage, s.Leader.Value, other.Vantage, other.Leader.Value)

		// Two nodes that report different leaders but the same Raft peers were probably probed before and after an
		// election.
		if !s.hasDifferentPeers(other) {
			finding := leaderCheck.Warn(s, wholeMeshTargetName,
				"this node and %s report different Consul leaders, probably because an election is in progress", other.Vantage).
				Got("%s", leaders).
				Want("one leader").
				WithRemedy(s.electionLogRemedy())
			return headline.Mark(finding, "Consul is electing a leader", "Consul has one leader again")
		}

		otherMesh := nodesWithPeers(witnesses, other.Peers.Value)
		if len(nodesWithPeers(witnesses, s.Peers.Value)) > len(otherMesh) {
			// The mesh has split into parts with different leaders. This node is in the larger part, and only the nodes
			// of the smaller part report the split.
			continue
		}

		remedy := checks.Fixf("Find out why the two Consul clusters have not joined each other.").
			InspectHere("consul members\n%s", inspectAgentCommand)
		finding := leaderCheck.Fail(s, wholeMeshTargetName,
			"Consul has split into two clusters, with this node in one and %s in the other",
			english.List(otherMesh)).
			Got("%s", leaders).
			Want("one leader").
			WithRemedy(remedy)
		finding.Marks.Add(mark.SeveralLeaders)
		return headline.Mark(finding, "Consul has split into two clusters", "Consul is one cluster again")
	}

	leader := s.serverAtAddress(s.Leader.Value).Node()
	return leaderCheck.Pass(s, wholeMeshTargetName, "%s is the Consul leader", leader).Got("%s", leader)
}

// judgeMissingLeader returns the failure for a node that sees no leader.
// The failure counts as an outage unless another node sees a leader.
func (s meshState) judgeMissingLeader() checks.Finding {
	reply, _ := s.findNoLeaderReply()
	if s.summary.someNodeSeesLeader {
		remedy := checks.Fixf("Find out why this node cannot reach the leader on ports 8300 and 8301.").
			InspectHere("%s", inspectAgentCommand)
		return leaderCheck.Fail(s, wholeMeshTargetName, "this node does not see a Consul leader, but other nodes do").
			Got("%s", reply).
			Want("the address of a leader").
			WithRemedy(remedy).
			CausedBy(fault.NoPathToConsul.On(s.Vantage).Ref())
	}

	finding := leaderCheck.Fail(s, wholeMeshTargetName, "Consul has no leader").
		Got("%s", reply).
		Want("the address of a leader").
		WithRemedy(runOnServers(diagnoseElectionAdvice, s.servers, inspectAgentCommand).AsReadOnly()).
		AsOutage()
	finding = headline.Mark(finding, "Consul has no leader", "Consul has a leader again")
	if working := s.classifyVotersByHealth(); working.AtLeast(s.quorum()) != cluster.Yes {
		finding = cluster.CausedByMembers(finding, membersCheck, working.No)
		finding = cluster.CausedByMembers(finding, agentCheck, working.Unseen)

		// The member list may need a leader too, which checks the token.
		finding = finding.CausedBy(xslices.Map(cluster.NodeNames(working.Unseen), checks.PingRef)...)
	}

	// Gossip takes a while to notice a stopped server, and never notices a broken link between two. Such a link makes one
	// of them call elections, which can depose every leader.
	for _, server := range s.servers {
		finding = finding.CausedBy(address.Program(server.Node(), serverRPCPort))
		if server.Node() != s.Vantage {
			finding = finding.CausedBy(fault.NoPathToConsul.On(server.Node()).Ref())
		}
	}
	if len(xslices.Filter(s.possibleVoters(), s.isAliveServer)) >= s.quorum() {
		// The other servers may have a leader that only this node cannot reach.
		return finding.CausedBy(fault.NoPathToConsul.On(s.Vantage).Ref())
	}
	if s.Members.succeeded() && len(s.servers) > 1 {
		return headline.Mark(finding, "Consul has lost its quorum", "Consul has a quorum again")
	}
	return finding
}

// judgeUnresponsiveLeader returns a failure if the agent reports the leader as unreachable, and unknown otherwise.
func (s meshState) judgeUnresponsiveLeader() checks.Finding {
	leader := s.serverAtAddress(s.Leader.Value).Node()
	requestErr := s.Services.Err

	finding := leaderCheck.Unknown(s, wholeMeshTargetName,
		"%s is the Consul leader, but it did not respond to a request", leader)
	if requestErr.Code == codeLeaderNotInGossip || requestErr.Code == codeNoServer {
		remedy := checks.Fixf("Find out why the leader does not respond on ports 8300 and 8301.").
			InspectOn(serverName(leader).host(), "%s", inspectAgentCommand)
		finding = leaderCheck.Fail(s, wholeMeshTargetName,
			"%s is the Consul leader, but requests are not reaching it", leader).
			Want("a response from the leader").
			WithRemedy(remedy)
	}
	finding = finding.Got("%s", requestErr).CausedBy(membersCheck.Ref(leader), agentCheck.Ref(leader), fault.NoPathToConsul.On(s.Vantage).Ref())
	if finding.Status == checks.Fail {
		return finding
	}
	return finding.CausedBy(s.serverPingRefs()...)
}

// isLeaderless reports whether the agent responds, but knows no leader or reaches no server.
func (s meshState) isLeaderless() bool {
	_, leaderless := s.findNoLeaderReply()
	return leaderless
}

// findNoLeaderReply returns the reply which shows that the agent has no leader, and whether there is such a reply.
func (s meshState) findNoLeaderReply() (string, bool) {
	if _, ok := s.Data(); !ok || s.Contact != (peer.Contact{}) {
		return "", false
	}
	if s.Leader == (apiReply[string]{}) {
		return "no leader", true
	}
	if requestErr, found := s.findRequestError(codeNoLeader); found {
		return requestErr.Words, true
	}
	return s.Leader.Err.String(), s.reachesNoServer()
}

// isLeaderUnresponsive reports whether the agent names a leader, but a request that was forwarded to the leader failed.
// Agents keep naming a dead leader until the other servers notice its loss.
func (s meshState) isLeaderUnresponsive() bool {
	return s.Leader.Value != "" &&
		(s.Services.Err.Code == checks.CodeTimeout || s.Services.HTTPStatus == http.StatusInternalServerError)
}

// leaderNode returns the server that has the leader's address, or "" if none is known.
func (s meshState) leaderNode() string {
	if leader := s.serverAtAddress(s.Leader.Value); leader.Node() != s.Leader.Value {
		return leader.Node()
	}
	return ""
}

// hasDifferentPeers reports whether both agents returned their Raft peers and the two lists differ.
func (s meshState) hasDifferentPeers(other meshState) bool {
	return s.Peers.succeeded() && other.Peers.succeeded() && !slices.Equal(s.Peers.Value, other.Peers.Value)
}

// nodesWithPeers returns the nodes whose agents report exactly the given Raft peers.
func nodesWithPeers(states []meshState, peers []string) []string {
	return cluster.NodeNames(xslices.Filter(states, func(state meshState) bool {
		return state.Peers.succeeded() && slices.Equal(state.Peers.Value, peers)
	}))
}
