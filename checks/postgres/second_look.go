package postgres

// This file decides whether Patroni's member list shows that a silent member is alive; see [checks.SecondLook].
//
// Each member renews its entry every few seconds, or else the entry expires after Patroni's ttl. The list does not show
// the time of the last renewal, and a PostgreSQL goes on replicating without its Patroni. So the only sign of a member is
// an entry that has outlived the ttl.

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/remote"
)

// expiryMargin is how long a DCS may take to remove an expired entry. etcd and Patroni's own Raft look once a second at most.
const expiryMargin = 2 * time.Second

func findSilentMembers(scope checks.Scope, observations checks.Observations) (silent, awaited []string) {
	for _, state := range buildClusterStates(scope, observations) {
		silent = cluster.NodeNames(state.filterMembers(func(m clusterMember) bool { return m.isSilent() || m.isOutOfReach() }))
		awaited = cluster.NodeNames(state.filterMembers(state.isUnconfirmed))
	}
	return silent, awaited
}

// isUnconfirmed reports whether only the member list speaks for a silent member, and its entry may be that of a dead one.
// A node needs no word on a member whose host has reacted, because no firewall should stand between them.
func (c clusterState) isUnconfirmed(member clusterMember) bool {
	isInDoubt := remote.IsRun(c.scope) || member.Contact.State != "" && !member.Contact.ReachedHost()
	if !member.isSilent() || !isInDoubt {
		return false
	}

	// Every list counts, because the entry may expire between the requests of one look.
	return slices.ContainsFunc(c.currentReporters(), func(reporter clusterMember) bool {
		entry := reporter.findListedMember(member.Target)
		return entry.Name != "" && !entry.toStatus(memberStatus{}).isDown() && reporter.At.Sub(member.At) <= c.lockTTL()+expiryMargin
	})
}
