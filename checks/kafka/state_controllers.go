package kafka

// This file decides who the KRaft voters are, which of them are no brokers, and whether most of them are down.

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
)

// collectVoterEndpoints returns the longest list of voters that a broker has. It prefers the brokers that have reached
// a controller, and keeps the most favorable contact with each voter.
func (c clusterState) collectVoterEndpoints() []voterEndpoint {
	var endpoints []voterEndpoint
	for _, broker := range c.responding {
		if len(broker.VoterEndpoints) > len(endpoints) && (broker.Quorum != nil || c.quorum == nil) {
			endpoints = slices.Clone(broker.VoterEndpoints)
		}
	}

	for endpoint := range xslices.Pointers(endpoints) {
		for _, broker := range c.responding {
			for _, other := range broker.VoterEndpoints {
				if other.server() == endpoint.server() && (other.Contact.State == peer.Open || endpoint.Contact.State == "") {
					endpoint.Contact = other.Contact
				}
			}
		}
	}
	return endpoints
}

func (v voterEndpoint) server() remote.Server { return remote.Server{Host: v.Host, Port: int(v.Port)} }

// voterIDs returns the voters according to the quorum, or else according to the brokers' configuration.
func (c clusterState) voterIDs() []int32 {
	if c.quorum != nil {
		return xslices.Map(c.quorum.Voters, func(voter quorumVoter) int32 { return voter.ID })
	}
	return xslices.Map(c.voterEndpoints, func(voter voterEndpoint) int32 { return voter.ID })
}

// voterEndpoint returns the address of a voter, or the zero value if it is unknown.
func (c clusterState) voterEndpoint(id int32) voterEndpoint {
	if i := slices.IndexFunc(c.voterEndpoints, func(voter voterEndpoint) bool { return voter.ID == id }); i >= 0 {
		return c.voterEndpoints[i]
	}
	return voterEndpoint{}
}

// voterProgress returns what the quorum's leader knows about a voter, and whether that is known.
func (c clusterState) voterProgress(id int32) (quorumVoter, bool) {
	if c.quorum != nil {
		if i := slices.IndexFunc(c.quorum.Voters, func(voter quorumVoter) bool { return voter.ID == id }); i >= 0 {
			return c.quorum.Voters[i], true
		}
	}
	return quorumVoter{}, false
}

// isSeparateController reports whether a voter is no broker. Where brokers vote, one that the cluster does not know as a
// broker may also be a broker that has stopped, or has never started. So it must have been seen to run, and the platform
// must not expect a broker with its ID.
func (c clusterState) isSeparateController(id int32) bool {
	isBroker := slices.Contains(c.liveIDs(), id) || slices.ContainsFunc(c.fenced, hasID(id)) || c.holdsReplica(id) ||
		slices.ContainsFunc(c.responding, func(b brokerState) bool { return b.ID == id })
	if isBroker {
		return false
	}
	if c.seemsToHaveNoVotingBroker() {
		return true
	}

	isPrescribed := slices.ContainsFunc(c.Members, func(b brokerState) bool { return b.Target.Ask.ID == strconv.Itoa(int(id)) })
	if isPrescribed && !remote.HasTypedServers(c.scope) {
		return false
	}

	voter, isKnown := c.voterProgress(id)
	knowsFenced := slices.ContainsFunc(c.responding, func(b brokerState) bool { return b.KnowsFencedBrokers })
	if !isKnown {
		return knowsFenced
	}
	return c.quorum.isKeepingUp(voter) || knowsFenced && voter.LastFetchMs > 0
}

// seemsToHaveNoVotingBroker reports whether some broker has reported its roles, and none of them votes.
func (c clusterState) seemsToHaveNoVotingBroker() bool {
	return slices.ContainsFunc(c.responding, brokerState.usesKRaft) && !slices.ContainsFunc(c.responding, brokerState.isVoter)
}

func (c clusterState) hasSeparateControllers() bool { return len(c.separateControllers) > 0 }

// isControllerOnly reports whether a server that was queried as a broker is a controller. A controller's host may have
// been named with the brokers' port, on which it is silent. That is not assumed if the controllers' hosts run brokers too.
func (c clusterState) isControllerOnly(server brokerState) bool {
	if len(c.responding) == 0 || server.hasResponded() {
		return false
	}
	// A broker's node may be misconfigured to have its controller on the brokers' port.
	if server.IsController && (server.Target.Ask.ID == "" || server.port() != brokerPort) {
		return true
	}

	controllers := xslices.Map(c.separateControllers, c.voterEndpoint)
	if slices.ContainsFunc(controllers, func(voter voterEndpoint) bool { return server.isOnHost(voter.Host) }) {
		// The server has a controller's name, which says more than an address. Containers may share one.
		for voter := range xslices.Pointers(controllers) {
			voter.Addresses = nil
		}
	}

	areHostsShared := slices.ContainsFunc(controllers, func(voter voterEndpoint) bool {
		return slices.ContainsFunc(c.responding, func(b brokerState) bool { return b.isOnHost(voter.Host, voter.Addresses...) })
	})
	return slices.ContainsFunc(controllers, func(voter voterEndpoint) bool {
		id := server.Target.Ask.ID
		isMeant := id == strconv.Itoa(int(voter.ID)) || id == "" && (server.port() == int(voter.Port) || !areHostsShared)
		return isMeant && server.isOnHost(voter.Host, voter.Addresses...)
	})
}

// nameSeparateControllers names each of them after its host, or else after its ID.
func (c *clusterState) nameSeparateControllers() {
	for _, id := range c.separateControllers {
		endpoint := c.voterEndpoint(id)
		onHost := xslices.Filter(c.voterEndpoints, func(other voterEndpoint) bool { return other.Host == endpoint.Host })

		delete(c.nodeByID, id)
		c.nodeByID[id] = cmp.Or(c.unusedName(endpoint.server(), len(onHost) > 1), fmt.Sprintf("controller %d", id))
	}
}

// controllersSeenDown returns the separate controllers whose own port has shown that they are down. A port that is silent
// counts only if another controller's has answered, because a firewall often keeps clients from all of them.
func (c clusterState) controllersSeenDown() []int32 {
	isAnyOpen := slices.ContainsFunc(c.voterEndpoints, func(voter voterEndpoint) bool { return voter.Contact.State == peer.Open })

	return xslices.Filter(c.separateControllers, func(id int32) bool {
		state := c.voterEndpoint(id).Contact.State
		return state == peer.Refused || isAnyOpen && state != "" && state != peer.Open
	})
}

// areMostVotersDown reports whether the voters that are down leave no majority. A voting broker that this machine cannot
// even address counts only if another voter is known to be down.
func (c clusterState) areMostVotersDown() bool {
	voterCount := len(c.voterIDs())
	brokers := brokersOnNodes(c.Members, c.sortedNodeNames(c.voterIDs()))
	if voterCount == 0 && !c.seemsToHaveNoVotingBroker() {
		// The voters are unknown, so every broker is assumed to vote, as in Carbonio.
		brokers = xslices.Filter(c.Members, func(b brokerState) bool { return !b.usesKRaft() || b.isVoter() })
		voterCount = len(brokers)
	}

	silent := xslices.Filter(brokers, func(b brokerState) bool { return !b.runsKafka() && (b.isDown() || c.isSilent(b)) })
	seenDown := xslices.Filter(silent, func(b brokerState) bool { return b.isDown() || !c.isListed(b) })
	controllersDown := len(c.controllersSeenDown())

	return len(seenDown)+controllersDown > 0 && voterCount-len(silent)-controllersDown <= voterCount/2
}

// controllerNodes returns the sorted names of all voters. It is meant for a cluster with separate controllers.
func (c clusterState) controllerNodes() []string { return c.sortedNodeNames(c.voterIDs()) }

// isVoterWorking reports whether a voter follows the leader.
func (c clusterState) isVoterWorking(id int32) cluster.Tristate {
	if voter, isKnown := c.voterProgress(id); isKnown {
		isFollowing := c.quorum.Leader >= 0 && c.quorum.isKeepingUp(voter)
		if isFollowing && c.voterLacksSign(id) {
			return cluster.Unknown
		}
		return cluster.FromBool(isFollowing)
	}

	isLostBroker := slices.Contains(cluster.NodeNames(c.lost), c.nodeName(id))
	if c.isQuorumLost && (isLostBroker || slices.Contains(c.controllersSeenDown(), id)) {
		return cluster.No
	}
	return cluster.Unknown
}
