package postgres

// A remote run may reach only some members. This file describes the others by their entries in Patroni's member list,
// so that the usual judges apply to them.

import (
	"slices"

	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
)

// firstPatroniListingStreaming is the first version that lists a connected replica as "streaming" instead of "running"
// (https://patroni.readthedocs.io/en/latest/releases.html#version-3-0-4).
const firstPatroniListingStreaming = "3.0.4"

// isOutOfReach reports whether the member's status comes from the member list.
func (m clusterMember) isOutOfReach() bool { return m.listedAs != nil }

func (m clusterMember) hasOwnStatus() bool { return m.hasStatus() && !m.isOutOfReach() }

// isSilent reports whether the member returned nothing, for another reason than a failure of the probe itself.
func (m clusterMember) isSilent() bool {
	return !m.hasResponded() && (m.Target.Address == "" || m.Contact.State != "" || m.RequiredCredential != "")
}

// completeFromMemberList gives each silent member the status that the cluster lists for it, or marks it as lost.
// An unconfirmed member stays without a status.
func (c clusterState) completeFromMemberList() {
	reporter := c.listReporter()
	if reporter.Cluster == nil {
		return
	}

	for i := range c.Members {
		member := &c.Members[i]
		if !member.isSilent() || c.isUnconfirmed(*member) {
			continue
		}

		entry := reporter.findListedMember(member.Target)
		if entry.Name == "" {
			member.isLost = true
			continue
		}
		member.listedAs = &entry
		member.Status = entry.toStatus(reporter.latestStatus())
		member.Origin = reporter.Origin
	}
}

// toStatus returns the entry as a status. It takes the scope and the PostgreSQL version from the reporter, because fixes
// need them for their commands. The version of such a member is not judged.
func (m listedMember) toStatus(reporter memberStatus) *memberStatus {
	status := &memberStatus{
		State:            m.State,
		Role:             m.Role,
		ServerVersion:    reporter.ServerVersion,
		Timeline:         m.Timeline,
		RestartPending:   m.PendingRestart,
		ScheduledRestart: m.ScheduledRestart,
		Tags:             m.Tags,
	}
	status.Patroni.Scope = reporter.Patroni.Scope

	if m.State == stateStreaming || m.State == "in archive recovery" {
		status.State = stateRunning
	}
	if m.Role == "leader" {
		status.Role = "primary"
	}
	return status
}

// currentReporters returns the members whose list is current.
func (c clusterState) currentReporters() []clusterMember {
	return c.filterMembers(func(m clusterMember) bool {
		sinceContact, _ := m.timeSinceDCSContact()
		return m.Cluster != nil && len(m.Cluster.Members) > 0 && sinceContact <= c.lockTTL() && !m.latestStatus().FailsafeActive
	})
}

// listReporter returns a member whose list is current, preferably the leader. It returns an empty member if there is none.
func (c clusterState) listReporter() clusterMember {
	reporters := c.currentReporters()
	if len(reporters) == 0 {
		return clusterMember{}
	}

	leader := slices.IndexFunc(reporters, func(m clusterMember) bool { return m.latestStatus().isRunningLeader() })
	return reporters[max(leader, 0)]
}

// listReporterFor returns the leader or, if that is out of reach, the member whose list and history stand in for its own.
func (c clusterState) listReporterFor(leader clusterMember) clusterMember {
	if leader.isOutOfReach() {
		return c.listReporter()
	}
	return leader
}

func (c clusterState) entryOf(member clusterMember) listedMember {
	return c.listReporter().findListedMember(member.Target)
}

// followsDemotedLeader reports whether the replication shows a remote run that there is no leader, even among the members that it
// does not know. A leader that loses the DCS restarts as a replica, and the others go on streaming from it. They would leave it for
// a new leader. So each member must be that former leader, stream from another member, or be stopped.
func (c clusterState) followsDemotedLeader() bool {
	isDemoted := func(m clusterMember) bool {
		status := m.latestStatus()
		receivesWAL := status.ReplicationState != "" || c.replicationState(m) != ""
		return c.hasLostDCS(m) && c.isLeader(m) == cluster.No && len(status.Replication) > 0 && !receivesWAL
	}
	isAccountedFor := func(m clusterMember) bool {
		isStopped := m.isPostgresDown() || m.Contact.State == peer.Refused && !m.hasOnlyPostgres()
		// With an older Patroni, such as 3.0.2, only the member list shows under which name a replica streams.
		isNamelessReplica := m.latestStatus().Patroni.Name == "" && c.hasLostDCS(m) && c.isLeader(m) == cluster.No
		return isDemoted(m) || c.replicationState(m) != "" || isStopped || isNamelessReplica
	}

	return remote.IsRun(c.scope) && c.hasMemberWith(isDemoted) && xslices.All(c.Members, isAccountedFor) && !c.isFailsafeActive()
}

// listedReplicationState returns "streaming" if the replica's sender is out of reach, and the member list shows no lost
// connection. Otherwise it returns "".
func (c clusterState) listedReplicationState(replica clusterMember) string {
	if !c.hasMemberWith(clusterMember.isOutOfReach) {
		return ""
	}

	entry := c.entryOf(replica)
	isSenderOutOfReach := c.hasMemberWith(func(m clusterMember) bool {
		return m.isOutOfReach() && (m.listedAs.isLeader() || string(entry.Tags.Replicatefrom) == `"`+m.patroniName+`"`)
	})
	isConnected := entry.State == stateStreaming || entry.State == stateRunning && !c.listsStreaming()

	if isSenderOutOfReach && isConnected && !entry.isLeader() {
		return stateStreaming
	}
	return ""
}

// listsStreaming reports whether the member list tells a connected replica from one that only runs.
func (c clusterState) listsStreaming() bool {
	version := c.listReporter().latestStatus().Patroni.Version
	return newerVersion(version, firstPatroniListingStreaming) == version
}

func hasOnlyListedLag(replica, leader clusterMember) bool {
	return replica.isOutOfReach() || leader.isOutOfReach()
}

func (c clusterState) isLagKnown(replica, leader clusterMember) bool {
	if hasOnlyListedLag(replica, leader) {
		entry := c.entryOf(replica)
		return entry.Name != "" && entry.Lag != unknownLag
	}
	return leader.Status.leaderPosition() != 0
}

// listedLag returns a reading in which the leader is ahead of the replica's received WAL by the lag that Patroni lists.
// For a replica that is out of reach, the positions count from the WAL that it has replayed.
func (c clusterState) listedLag(replica clusterMember, limits lagLimits) lagReading {
	entry := c.entryOf(replica)
	lag := replica.compareWithLeader(replica.Target, 0, limits)
	lag.listed = entry.Lag

	unreceived := max(int64(entry.Lag), 0)
	if replica.isOutOfReach() {
		lag.wal.Received = max(int64(entry.ReplayLag)-unreceived, 0)
	}
	lag.written = lag.wal.end() + unreceived

	// The list is seconds old, so a replica that stands still with nothing to replay may have just caught up.
	lag.standsStill = lag.standsStill && lag.wal.Received > lag.wal.Replayed
	lag.hasReceivedMore = cluster.Unknown
	return lag
}
