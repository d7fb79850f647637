package kafka

// This file decides whether a member that has not answered us runs, and how long a run waits to find out; see
// [checks.SecondLook]. The cluster lists a dead broker for some seconds, so only a sign that is newer than our attempt counts.

import (
	"cmp"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
)

const (
	// fetchMargin is how much newer than our attempt a fetch must be. The quorum's leader holds a fetch for up to 500 ms,
	// and then dates it anew, even if the sender has died meanwhile. It is also the age from which the next fetch is overdue.
	fetchMargin = time.Second

	// sessionMargin is added to the cluster's timeout. It allows for an election, after which the timeout starts again.
	sessionMargin = 6 * time.Second

	// These are Kafka's defaults for broker.session.timeout.ms and zookeeper.session.timeout.ms.
	defaultKRaftSessionTimeout     = 9 * time.Second
	defaultZooKeeperSessionTimeout = 18 * time.Second
)

// findSilentMembers returns the servers that have returned no metadata, and the members on which another look may decide.
func findSilentMembers(scope checks.Scope, observations checks.Observations) (silent, awaited []string) {
	for _, view := range cluster.ViewsByVantage(observations, brokerProbe, newBrokerState) {
		unanswered := xslices.Filter(view.Members, func(b brokerState) bool { return !b.hasResponded() })
		silent = append(silent, cluster.NodeNames(unanswered)...)

		seesOverdueVoter := func(b brokerState) bool {
			return b.Quorum != nil && slices.ContainsFunc(b.Quorum.Voters, b.Quorum.isOverdue)
		}
		if len(unanswered) > 0 || slices.ContainsFunc(view.Members, seesOverdueVoter) {
			c := newClusterState(scope, view)
			awaited = slices.Concat(awaited, cluster.NodeNames(xslices.Filter(c.Members, c.isAwaited)), c.overdueControllers())
		}
	}
	return silent, awaited
}

// isSilent reports whether this is a remote run that has no answer from the broker, for which its own path may be to blame.
func (c clusterState) isSilent(broker brokerState) bool {
	return remote.IsRun(c.scope) && (broker.Target.Address == "" || broker.isDown() && len(broker.RequiredSecurity) == 0)
}

func (c clusterState) silentBrokers() []brokerState { return xslices.Filter(c.Members, c.isSilent) }

// isOutOfReach reports whether the broker runs, but is silent to this machine.
func (c clusterState) isOutOfReach(broker brokerState) bool {
	return c.isSilent(broker) && c.isConfirmed(broker) == cluster.Yes
}

// needsSign reports whether only the cluster can show that the broker runs. For a node, one that refuses or hangs is down.
func (c clusterState) needsSign(broker brokerState) bool {
	return c.isSilent(broker) || broker.isDown() && !broker.Contact.ReachedHost()
}

// lacksSign reports whether the broker needs a sign, and the cluster has given none.
func (c clusterState) lacksSign(broker brokerState) bool {
	return c.needsSign(broker) && c.isConfirmed(broker) != cluster.Yes
}

// isConfirmed returns the cluster's own answer about a broker that has not answered us. Without a quorum, the brokers repeat
// their last list. They do not show whether ZooKeeper has one, so that is assumed only if most of them respond.
func (c clusterState) isConfirmed(broker brokerState) cluster.Tristate {
	switch {
	case !c.isListed(broker) && (c.isControllerLate() || !c.lacksQuorum()):
		return cluster.No
	case c.lacksQuorum():
		return cluster.Unknown
	case c.quorum != nil:
		return c.isFetching(broker)
	case c.hasSessionTimeoutPassed(broker) && (c.mode != modeZooKeeper || c.doMostRespond()):
		return cluster.Yes
	}
	return cluster.Unknown
}

// isFetching reports whether the quorum's leader has had a fetch from the broker since our attempt, and the next one is not
// overdue. If it misses the fetches, the answer is No, even before the cluster drops the broker.
func (c clusterState) isFetching(broker brokerState) cluster.Tristate {
	replicas := xslices.Filter(slices.Concat(c.quorum.Voters, c.quorum.Observers), func(replica quorumVoter) bool {
		return c.nodeName(replica.ID) == broker.Node()
	})
	if len(replicas) == 0 {
		return cluster.Unknown
	}
	latest := slices.MaxFunc(replicas, func(a, b quorumVoter) int { return cmp.Compare(a.LastFetchMs, b.LastFetchMs) })

	// A broker may pause for a moment, but its port stays open meanwhile.
	maxAge := maxVoterFetchAge
	if broker.Contact.State == peer.Refused {
		maxAge = voterFetchTimeout
	}

	// A new leader has no time for a voter that has not fetched from it.
	sinceAttempt := broker.sinceAttempt(c.quorumSeenAt)
	age := sinceAttempt
	if latest.LastFetchMs > 0 {
		age = c.quorum.sinceFetch(latest)
	}

	switch {
	case age > maxAge:
		return cluster.No
	case age < fetchMargin && sinceAttempt-age > fetchMargin:
		return cluster.Yes
	}
	return cluster.Unknown
}

// sinceAttempt returns how long after the start of our attempt on the broker a look began, or 0 if there was no attempt.
func (b brokerState) sinceAttempt(look time.Time) time.Duration {
	if b.At.IsZero() {
		return 0
	}
	return look.Sub(b.At)
}

// hasSessionTimeoutPassed reports whether all lists are so much newer than our attempt that they would lack a dead broker.
func (c clusterState) hasSessionTimeoutPassed(broker brokerState) bool {
	return xslices.All(c.responding, func(witness brokerState) bool {
		return broker.sinceAttempt(witness.At) > witness.sessionTimeout()+sessionMargin
	})
}

// sessionTimeout returns how long the cluster goes on listing a dead broker. If the mode is unknown, it is the longer default.
func (b brokerData) sessionTimeout() time.Duration {
	switch {
	case b.SessionTimeoutMs > 0:
		return time.Duration(b.SessionTimeoutMs) * time.Millisecond
	case b.usesKRaft():
		return defaultKRaftSessionTimeout
	}
	return defaultZooKeeperSessionTimeout
}

// isAwaited reports whether the cluster may yet drop or confirm the broker. Without a quorum, it can do neither.
func (c clusterState) isAwaited(broker brokerState) bool {
	mayDecide := (c.isControllerLate() || !c.lacksQuorum()) && !broker.At.IsZero() && !c.hasSessionTimeoutPassed(broker)
	return mayDecide && c.needsSign(broker) && c.isConfirmed(broker) == cluster.Unknown
}

// unconfirmedReplicaHolders returns the brokers that are listed as in sync, although nothing shows that they still run.
func (c clusterState) unconfirmedReplicaHolders(partitions []partitionState) []brokerState {
	return xslices.Filter(c.Members, func(broker brokerState) bool {
		isInSync := func(p partitionState) bool { return slices.Contains(p.liveISR, broker.Node()) }
		return c.lacksSign(broker) && slices.ContainsFunc(partitions, isInSync)
	})
}

// overdueControllers returns the separate controllers that have either paused or just stopped. The probe has waited for a
// new fetch from each; see awaitsControllerFetch.
func (c clusterState) overdueControllers() []string {
	return c.sortedNodeNames(xslices.Filter(c.separateControllers, func(id int32) bool {
		voter, isKnown := c.voterProgress(id)
		return isKnown && c.quorum.isOverdue(voter)
	}))
}

// voterLacksSign reports whether a voter is an overdue controller, or a broker that lacks a sign.
func (c clusterState) voterLacksSign(id int32) bool {
	node := c.nodeName(id)
	return slices.Contains(c.overdueControllers(), node) || slices.ContainsFunc(brokersOnNodes(c.Members, []string{node}), c.lacksSign)
}

// isOverdue reports whether the voter's next fetch is late, but not yet so late that it counts as lagging.
func (q *metadataQuorum) isOverdue(voter quorumVoter) bool {
	return voter.ID != q.Leader && q.isKeepingUp(voter) && q.sinceFetch(voter) > fetchMargin
}
