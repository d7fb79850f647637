package mesh

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// judgePeers returns a finding on whether the Raft peers are exactly the mesh servers, and all have a vote.
func (s meshState) judgePeers(witnesses []meshState) checks.Finding {
	if !s.Peers.succeeded() {
		return s.unknownForFailedRequest(raftPeersCheck, s.Peers.Err)
	}

	peers := xslices.Map(s.Peers.Value, s.serverAtAddress)
	var missing, foreign []serverName
	if s.knowsAllServers() {
		missing = xslices.Filter(s.servers, func(server serverName) bool { return !slices.Contains(peers, server) })
		foreign = xslices.Filter(peers, func(peer serverName) bool { return !slices.Contains(s.servers, peer) })
	}
	slices.Sort(peers)
	peerList := joinServerNames(peers)

	switch {
	case !s.hasInventory() && len(missing)+len(foreign) == 0 && len(peers) != 1 && len(peers) != 3:
		finding := raftPeersCheck.Warn(s, wholeMeshTargetName,
			"Consul has %s, but Carbonio uses 1 or 3 servers", checks.CountOf(len(peers), "Raft peer")).
			Got("%s", peerList).
			WithRemedy(s.listPeersRemedy())
		return headline.Mark(finding, "Consul has neither 1 nor 3 servers", "Consul now has 1 or 3 servers")

	case len(foreign) > 0 && !s.Members.succeeded():
		// These Raft peers have addresses that are not in the inventory, but they may be inventory nodes with a second
		// address. Only Consul's member list could tell, and it is not available, so the result is unknown.
		return raftPeersCheck.Unknown(s, wholeMeshTargetName,
			"could not match %s to any node because %s", listServerNames(foreign), s.Members.Err).
			CausedBy(agentCheck.Ref(s.Vantage)).
			Got("%s", peerList)

	case len(missing)+len(foreign) > 0:
		finding := raftPeersCheck.Fail(s, wholeMeshTargetName,
			"Consul's Raft peers do not match the servers in %s, because %s",
			s.topologySource(), describePeerMismatch(missing, foreign))
		finding = headline.Mark(finding, "Consul's server lists differ", "Consul's server lists match again")
		if !s.hasInventory() {
			finding = cluster.CausedByMembers(finding, membersCheck, foreign)
		}
		return cluster.CausedByMembers(finding, membersCheck, missing).
			Got("%s", peerList).
			Want("%s", joinServerNames(s.servers)).
			WithRemedy(s.fixPeersRemedy(missing, foreign))

	case len(s.nonVoters) > len(s.awaitingVote):
		advice := checks.Fixf("Find out why autopilot does not give every Consul server a vote.")
		remedy := s.runWithAdminToken(advice, "consul operator autopilot get-config\n"+listPeersCommand).AsReadOnly()
		return raftPeersCheck.Fail(s, wholeMeshTargetName,
			"%s %s of the Consul cluster", listServerNames(s.nonVoters),
			english.ByCount(len(s.nonVoters), "is not a voting member", "are not voting members")).
			Got("%s", peerList).
			Want("only voting members").
			WithRemedy(remedy)
	}

	for _, other := range witnesses {
		hasSameLeader := s.Leader.Value != "" && other.Leader.Value == s.Leader.Value
		if hasSameLeader && s.hasDifferentPeers(other) {
			finding := raftPeersCheck.Warn(s, wholeMeshTargetName,
				"this node and %s agree on the Consul leader, but list different peers", other.Vantage).
				Got("%s lists %s; %s lists %s",
					s.Vantage, strings.Join(s.Peers.Value, ", "), other.Vantage, strings.Join(other.Peers.Value, ", ")).
				Want("the same peers").
				WithRemedy(s.listPeersRemedy())
			return headline.Mark(finding, "Consul's server lists differ", "Consul's server lists match again")
		}
	}

	return raftPeersCheck.Pass(s, wholeMeshTargetName, "Consul has %s (%s)", checks.CountOf(len(peers), "Raft peer"), peerList).
		Got("%s", peerList)
}

// describePeerMismatch returns a clause such as "svc3.example.com is missing and mbox1.example.com is unexpected".
func describePeerMismatch(missing, foreign []serverName) string {
	var clauses []string
	add := func(servers []serverName, state string) {
		if len(servers) > 0 {
			clauses = append(clauses, english.List(cluster.NodeNames(servers))+english.ByCount(len(servers), " is ", " are ")+state)
		}
	}

	add(missing, "missing")
	add(foreign, "unexpected")
	return strings.Join(clauses, " and ")
}

// fixPeersRemedy returns the remedy for missing servers, and for Raft peers that should not be servers.
// Removing a peer can cost the mesh its quorum, so that step is advice, and not a command to paste.
func (s meshState) fixPeersRemedy(missing, foreign []serverName) checks.Remedy {
	alive := xslices.Filter(missing, s.isAliveServer)
	dead := xslices.Filter(missing, func(server serverName) bool { return !s.isAliveServer(server) })

	remedy := recoverServersRemedy(dead, alive)
	for _, server := range foreign {
		switch {
		case server.host() != server.Node():
			advice := checks.Fixf("Find out which server had the address %s.", server)
			removal := checks.Fixf("If the server at that address has been retired permanently, remove it from the Raft peers:\n"+
				"consul operator raft remove-peer -address=%s", server)
			remedy = remedy.Then(s.runWithAdminToken(advice, listPeersCommand).AsReadOnly(), removal)
		case !s.hasInventory():
			remedy = remedy.Then(checkLDAPEntryRemedy(server.Node()))
		default:
			remedy = remedy.Then(
				checks.Fixf("Add %s to [serviceDiscoverServers] in the inventory.", server),
				checks.Fixf("If %s should not be a Consul server, run this command on it instead. The command also deregisters its services:\n"+
					"consul leave", server))
		}
	}
	return remedy
}
