package mesh

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/xslices"
)

const (
	listPeersAndMembersCommand = "consul operator raft list-peers; consul members"
	recheckPeersCommand        = "consul operator raft list-peers     # in a minute"
)

// judgePeers returns a finding on whether the Raft peers are exactly the mesh servers, and all have a vote.
func (s meshState) judgePeers(witnesses []meshState) checks.Finding {
	if !s.Peers.succeeded() {
		return s.unknownForFailedRequest(raftPeersCheck, s.Peers.Err)
	}

	peers := xslices.Map(s.Peers.Value, s.serverAtAddress)
	var missing, foreign []serverName
	if s.hasInventory() {
		missing = xslices.Filter(s.servers, func(server serverName) bool { return !slices.Contains(peers, server) })
		foreign = xslices.Filter(peers, func(peer serverName) bool { return !slices.Contains(s.servers, peer) })
	}
	slices.Sort(peers)
	peerList := joinServerNames(peers)

	switch {
	case !s.hasInventory() && len(peers) != 1 && len(peers) != 3:
		return raftPeersCheck.Warn(s, wholeMeshTargetName,
			"the mesh has %s: Carbonio uses 1 or 3 mesh servers", formatCount(len(peers), "peer")).
			Got("%s", peerList).
			WithRemedy(s.remedyWithAdminToken(listPeersAndMembersCommand).Repeatable())

	case len(foreign) > 0 && !s.Members.succeeded():
		// These Raft peers have addresses that are not in the inventory, but they may be inventory nodes with a second
		// address. Only Consul's member list could tell, and it is not available, so the result is unknown.
		return raftPeersCheck.Unknown(s, wholeMeshTargetName,
			"could not check which nodes have the addresses %s: %s", joinServerNames(foreign), s.Members.Err).
			CausedBy(agentCheck.Ref(s.Vantage)).
			Got("%s", peerList)

	case len(missing)+len(foreign) > 0:
		finding := raftPeersCheck.Fail(s, wholeMeshTargetName,
			"the peers are not the mesh servers of the inventory: missing: %s; not in the inventory: %s",
			cmp.Or(joinServerNames(missing), "none"), cmp.Or(joinServerNames(foreign), "none"))
		return cluster.CausedByMembers(finding, membersCheck, missing).
			Got("%s", peerList).
			Want("%s", joinServerNames(s.servers)).
			WithRemedy(s.fixPeersRemedy(missing, foreign))

	case len(s.nonVoters) > len(s.awaitingVote):
		remedy := s.remedyWithAdminToken("consul operator autopilot get-config; consul operator raft list-peers")
		return raftPeersCheck.Fail(s, wholeMeshTargetName, "without a vote: %s", joinServerNames(s.nonVoters)).
			Got("%s", peerList).
			Want("every peer with a vote").
			WithRemedy(remedy.Repeatable())

	case len(s.awaitingVote) > 0:
		return raftPeersCheck.Warn(s, wholeMeshTargetName,
			"%s came back a moment ago, and gets its vote when it has been stable for ten seconds",
			joinServerNames(s.awaitingVote)).
			Got("%s", peerList).
			Want("every peer with a vote").
			WithRemedy(s.remedyWithAdminToken(recheckPeersCommand).Repeatable())
	}

	for _, other := range witnesses {
		hasSameLeader := s.Leader.Value != "" && other.Leader.Value == s.Leader.Value
		if hasSameLeader && s.hasDifferentPeers(other) {
			return raftPeersCheck.Warn(s, wholeMeshTargetName,
				"this node and %s report different peers of one leader", other.Vantage).
				Got("%s: %s; %s: %s",
					s.Vantage, strings.Join(s.Peers.Value, ", "), other.Vantage, strings.Join(other.Peers.Value, ", ")).
				Want("the same peers").
				WithRemedy(s.remedyWithAdminToken("consul operator raft list-peers").Repeatable())
		}
	}
	return raftPeersCheck.Pass(s, wholeMeshTargetName,
		"the mesh has %s", formatCount(len(peers), "peer")).Got("%s", peerList)
}

// fixPeersRemedy returns commands that restart the missing servers and deal with the Raft peers that the inventory does
// not list as servers. A peer that is known only by its address is removed. Any other peer must be added to the
// inventory, or must leave the mesh.
func (s meshState) fixPeersRemedy(missing, foreign []serverName) checks.Remedy {
	// A server that is alive may have rejoined a moment ago, and the leader adds it to the peers by itself.
	alive := xslices.Filter(missing, s.isAliveServer)
	dead := xslices.Filter(missing, func(server serverName) bool { return !s.isAliveServer(server) })

	remedy := cluster.RunOnEach(dead, restartAgentCommand).Then(cluster.RunOnEach(alive, inspectAgentCommand).Repeatable())
	for _, peer := range foreign {
		name := peer.Node()
		if _, err := netip.ParseAddrPort(name); err == nil {
			remedy = remedy.Then(
				s.remedyWithAdminToken("consul operator raft remove-peer -address=" + name + "     # if it will not come back"))
		} else if checks.IsShellSafe(name) {
			remedy = remedy.Then(
				checks.Advise("add "+name+" to [serviceDiscoverServers] in the inventory; or:"),
				checks.RunOn(name, "consul leave"))
		}
	}
	return remedy
}
