package kafka

// This file decides who the brokers are in a remote run; see the package remote.

import (
	"slices"
	"strconv"

	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
)

// lacksQuorum reports whether the responding brokers have no controller that can change the metadata. Before Kafka 3.7, a
// leader does not resign when it loses its voters (KAFKA-15489).
func (c clusterState) lacksQuorum() bool {
	return c.hasStaleMetadata() || c.quorum != nil && 2*len(xslices.Filter(c.quorum.Voters, c.quorum.isKeepingUp)) <= len(c.quorum.Voters)
}

// liveIDs returns the brokers that the cluster lists as alive. A broker that is cut off from the controller has no say.
func (c clusterState) liveIDs() []int32 {
	var ids []int32
	for _, broker := range c.responding {
		if !broker.ControllerUnreachable || c.quorum == nil {
			ids = append(ids, xslices.Map(broker.LiveBrokers, func(endpoint brokerEndpoint) int32 { return endpoint.ID })...)
		}
	}
	return xslices.SortedUnique(ids)
}

// isListed reports whether the cluster lists the broker as alive, however old that list is.
func (c clusterState) isListed(broker brokerState) bool {
	return slices.ContainsFunc(c.liveIDs(), func(id int32) bool { return c.nodeName(id) == broker.Node() })
}

// expectedIDs returns the brokers that should run: the live ones, those that vote or hold replicas, and the fenced ones
// that are members.
func (c clusterState) expectedIDs() []int32 {
	ids := c.liveIDs()
	for _, broker := range c.responding {
		for _, topic := range broker.Topics {
			for _, partition := range topic.Partitions {
				ids = append(ids, partition.Replicas...)
			}
		}
	}
	for _, id := range c.voterIDs() {
		if !slices.Contains(c.separateControllers, id) {
			ids = append(ids, id)
		}
	}
	for _, endpoint := range c.fenced {
		if c.isMember(c.nodeName(endpoint.ID)) {
			ids = append(ids, endpoint.ID)
		}
	}
	return xslices.SortedUnique(ids)
}

// wasNamed reports whether the user has named the broker, with --servers or in the inventory.
func (c clusterState) wasNamed(broker brokerState) bool {
	node, isKnown := c.scope.Topology.Node(broker.Node())
	return isKnown && (c.scope.Topology.Inventory != nil || remote.IsTyped(node))
}

// withoutAliases returns each broker of a run with --servers once. A typed server may be a tunnel or a load balancer for a
// broker that the cluster lists under another name. That name is kept if the broker responds under it. Of several typed
// addresses of one broker, the one that the cluster lists is kept, or else the first.
func (c clusterState) withoutAliases() []brokerState {
	isAliasOf := func(typed, listed brokerState) bool {
		return c.wasNamed(typed) && !c.wasNamed(listed) && typed.hasResponded() && typed.Target.Ask.ID == "" &&
			listed.Target.Ask.ID == strconv.Itoa(int(typed.ID)) && !c.isInOtherCluster(typed)
	}

	repeats := func(broker, other brokerState) bool {
		isSame := broker.Listeners != "" && broker.Listeners == other.Listeners && broker.ID == other.ID && broker.ClusterID == other.ClusterID
		if isListed := other.Target.Ask.ID != ""; isListed != (broker.Target.Ask.ID != "") {
			return isSame && isListed
		}
		return isSame && other.Node() < broker.Node()
	}

	members := slices.DeleteFunc(slices.Clone(c.Members), func(broker brokerState) bool {
		return slices.ContainsFunc(c.Members, func(other brokerState) bool { return repeats(broker, other) })
	})
	return slices.DeleteFunc(slices.Clone(members), func(broker brokerState) bool {
		return slices.ContainsFunc(members, func(other brokerState) bool {
			return isAliasOf(broker, other) && other.hasResponded() || isAliasOf(other, broker) && !broker.hasResponded()
		})
	})
}

// acceptOwnIDs drops the expected ID of each broker that has a unique one, because --servers prescribes none.
func (c *clusterState) acceptOwnIDs() {
	for i, broker := range c.Members {
		claimants := xslices.Filter(c.responding, func(other brokerState) bool { return other.ID == broker.ID })
		if broker.ID >= 0 && len(claimants) == 1 && claimants[0].Node() == broker.Node() {
			c.Members[i].Target.Ask.ID = ""
		}
	}
}

// setAsideOtherListeners sets aside the typed servers that require TLS or a login, and are none of the listed addresses. The
// cluster lists all of its brokers for the listener that has answered, so each of them would count twice.
func (c *clusterState) setAsideOtherListeners() {
	isOtherListener := func(b brokerState) bool { return len(b.RequiredSecurity) > 0 && b.Target.Ask.ID == "" }
	if remote.HasTypedServers(c.scope) && len(c.responding) > 0 {
		c.unmatched = xslices.Filter(c.Members, isOtherListener)
		c.Members = slices.DeleteFunc(c.Members, isOtherListener)
	}
}

// matchMembersToCluster adds a member for each expected broker that has none, because its host is unknown. It sets aside
// the named servers that are silent and may be one of the brokers under another name, so that none counts twice.
func (c *clusterState) matchMembersToCluster() {
	c.setAsideOtherListeners()

	liveIDs, expectedIDs := c.liveIDs(), c.expectedIDs()
	isUnmatched := func(broker brokerState) bool {
		return c.isSilent(broker) && broker.Target.Ask.ID == "" &&
			!slices.ContainsFunc(expectedIDs, func(id int32) bool { return c.nodeName(id) == broker.Node() })
	}
	isSilentUnderOtherName := func(broker brokerState) bool { return c.isSilent(broker) && !c.wasNamed(broker) }

	unmatched := xslices.Filter(c.Members, isUnmatched)
	homeless := xslices.Filter(expectedIDs, func(id int32) bool {
		// A live broker that the inventory lacks has a finding of its own.
		isUnexpected := c.scope.Topology.Inventory != nil && len(unmatched) == 0 && slices.Contains(liveIDs, id)
		return !isUnexpected && !c.isMember(c.nodeName(id))
	})

	if len(unmatched) == 1 && len(homeless) == 1 && !slices.ContainsFunc(c.Members, isSilentUnderOtherName) {
		c.nodeByID[homeless[0]] = unmatched[0].Node()
		return
	}

	for _, id := range homeless[:min(len(homeless), remote.MaxServers)] {
		broker := brokerState{isKnownOnlyByID: true}
		if len(unmatched) > 0 {
			broker.At = unmatched[0].At // That may have been the attempt on this broker.
		}
		broker.Target.Node = c.nameOfUnprobedBroker(id)
		c.nodeByID[id] = broker.Node()
		c.Members = append(c.Members, broker)
	}
	if slices.ContainsFunc(c.Members, isSilentUnderOtherName) {
		c.unmatched = append(c.unmatched, unmatched...)
		c.Members = slices.DeleteFunc(c.Members, isUnmatched)
	}
}
