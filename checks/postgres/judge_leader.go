package postgres

import (
	"fmt"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// judgeLeader checks that exactly one member leads and accepts writes. It relies on each member's own status, because
// the leader lock in Consul may belong to a dead member until it expires.
func (c clusterState) judgeLeader() checks.Finding {
	leaders := c.groupByLeadership()
	if len(leaders.Yes) == 0 {
		return c.judgeWithoutLeader(leaders.Unseen)
	}
	if len(leaders.Yes) > 1 {
		return c.judgeSplitBrain(leaders.Yes)
	}

	leader := leaders.Yes[0]
	node := leader.Node()
	isStandby := c.isStandbyCluster()
	switch {
	case isStandby && !remote.HasTypedServers(c.scope):
		return leaderCheck.Fail(c.provenance, clusterTarget, "%s is the leader of a standby cluster, so no node accepts writes", node).
			Got("%s", c.describeRoles()).
			Want("a leader that accepts writes").
			WithRemedy(checks.Fixf("Remove standby_cluster from Patroni's settings, unless this cluster is meant to be a standby for another cluster.").
				RunOn(node, "%s", patronictl("edit-config"))).
			AsOutage()

	case leader.sql.ReadOnly && !isStandby:
		remedy := allowWritesRemedy(node).
			Then(checks.Fixf("Check that Patroni's configuration does not turn default_transaction_read_only on again.").
				InspectOn(node, "%s", patronictl("show-config")))
		return leaderCheck.Fail(c.provenance, clusterTarget,
			"the PostgreSQL leader %s is refusing writes because default_transaction_read_only is on", node).
			Got("read-only").
			Want("a leader that accepts writes").
			WithRemedy(remedy).
			AsOutage()

	case c.hasExhaustedIDs(leader):
		return leaderCheck.Fail(c.provenance, clusterTarget,
			"the PostgreSQL leader %s is refusing writes to avoid transaction ID wraparound", node).
			Want("a leader that accepts writes").
			WithRemedy(wraparoundCheck.Remedy.OnNode(node)).
			CausedBy(wraparoundCheck.Ref(clusterTarget))

	case leader.isPostgresHanging():
		return c.reportHangingPostgres(leaderCheck, clusterTarget, leader).AsOutage()

	case leader.IsFull:
		return c.reportFullLeader(leader)

	case len(leaders.Unseen) > 0:
		return c.Unknown(leaderCheck,
			"%s is the PostgreSQL leader, but %s may also be accepting writes", node, formatNodes(leaders.Unseen)).
			Got("%s", c.describeRoles())

	case isStandby:
		return c.judgeStandbyLeader(leader)
	}
	return leaderCheck.Pass(c.provenance, clusterTarget, "%s is the PostgreSQL leader%s", node, c.missingStatusSuffix()).
		Got("%s", c.describeRoles())
}

// reportHangingPostgres returns the failure for a member whose PostgreSQL lets no client in. Patroni keeps its own connection,
// so it may neither notice that nor fail over.
func (c clusterState) reportHangingPostgres(check *checks.Check, target string, member clusterMember) checks.Finding {
	node := member.Node()

	finding := check.Fail(c.provenance, target, "PostgreSQL on %s %s, although its Patroni does", node, member.PostgresContact).
		Want("a response to a new connection").
		WithRemedy(checks.Fixf("Find out whether PostgreSQL's main process is stopped (state T) or waits for a disk (state D).").
			InspectOn(node, "%s\n%s", showProcessesCommand, showJournalCommand)).
		CausedBy(serverCheck.Ref(node), dataDiskRef(node))
	return headline.Mark(finding, "PostgreSQL hangs", "PostgreSQL responds again")
}

// reportFullLeader returns the failure for a leader that has no free connection.
func (c clusterState) reportFullLeader(leader clusterMember) checks.Finding {
	node := leader.Node()
	finding := leaderCheck.Fail(c.provenance, clusterTarget,
		"the PostgreSQL leader %s is refusing new clients because all of its connections are in use", node).
		Want("a leader that accepts connections").
		WithRemedy(noFreeConnectionRemedy(node)).
		CausedBy(connectionsCheck.Ref(node), serverCheck.Ref(node))
	finding = headline.Mark(finding, "PostgreSQL is out of connections", "PostgreSQL has connections again")

	// If a login was refused too, postgres.connections reports the outage.
	if leader.sql.Refusal.Code == sqlStateTooManyConnections && c.scope.IsSelected(connectionsCheck.ID) {
		return finding
	}
	return finding.AsOutage()
}

// judgeWithoutLeader returns the leader finding when no member is known to lead.
// possibleLeaders holds the members whose role is unknown.
func (c clusterState) judgeWithoutLeader(possibleLeaders []clusterMember) checks.Finding {
	holder, lockIsHeld := c.lockHolder()
	if lockIsHeld && holder.isPostgresHanging() && holder.lacksStatus() {
		finding := c.reportHangingPostgres(leaderCheck, clusterTarget, holder)
		finding.Message = checks.Textf("the PostgreSQL leader %s hangs, so no node accepts writes", holder.Node())
		return finding.AsOutage().CausedBy(memberListAgreementCheck.Ref(holder.Node()))
	}
	if lockIsHeld && holder.lacksStatus() {
		return c.Unknown(leaderCheck, "%s holds Patroni's leader lock but is not responding", holder.patroniName)
	}
	if c.hasLockMovedMeanwhile() {
		return c.Unknown(leaderCheck, "the PostgreSQL leader was changing during the check").Got("%s", c.describeRoles())
	}
	if len(possibleLeaders) == len(c.Members) {
		return c.Unknown(leaderCheck, "no Patroni member reported its role")
	}
	// If not all database nodes are known, the leader may be one that was not probed.
	knowsAllMembers := knowsAllDatabaseNodes(c.scope) && !lacksMemberList(c.scope)
	isConfirmed := knowsAllMembers && xslices.All(possibleLeaders, c.hasLeftCluster) || c.followsDemotedLeader()
	if isConfirmed {
		return c.reportMissingLeader()
	}

	finding := c.Unknown(leaderCheck, "no database node could be confirmed as the leader%s", c.missingStatusSuffix())
	finding = headline.Mark(finding, "PostgreSQL has no confirmed leader", "PostgreSQL has a leader again")
	if knowsAllMembers && c.hasMemberWith(c.hasLostDCS) && xslices.All(possibleLeaders, c.leadsOnlyWithLock) {
		// No member can hold the lock while Consul has no leader.
		outage := c.reportMissingLeader().CausedBy(checks.MeshLeaderRef("mesh"), fault.NoPathToConsul.On(finding.Vantage).Ref())
		finding.Marks.SetRevision(mark.Revision{IfStopped: checks.MeshLeaderID, Finding: outage})
	}
	return c.addLostDCSCauses(finding.Got("%s", c.describeRoles()))
}

// reportMissingLeader returns the outage of a cluster in which no member leads.
func (c clusterState) reportMissingLeader() checks.Finding {
	holder, lockIsHeld := c.lockHolder()

	finding := leaderCheck.Fail(c.provenance, clusterTarget, "the PostgreSQL cluster has no leader%s", c.missingStatusSuffix())
	if c.hasMemberWith(c.hasLostDCS) {
		finding.Message = checks.Textf("the PostgreSQL cluster has no leader, so no node accepts writes%s", c.missingStatusSuffix())
	}
	finding = headline.Mark(finding, "PostgreSQL has no leader", "PostgreSQL has a leader again")
	switch {
	case len(c.membersReportingPause()) > 0:
		finding = finding.CausedBy(failoverPausedCheck.Ref(clusterTarget)).WithRemedy(c.resumeFailoverRemedy())
	case lockIsHeld && c.entryOf(holder).Role == rolePromoted:
		finding = leaderCheck.Fail(c.provenance, clusterTarget,
			"%s holds the leader lock, but its promotion has not finished, so no node accepts writes", holder.Node()).
			WithRemedy(checks.Fixf("PostgreSQL must first replay all WAL that it has received. If this lasts, find out what holds up the replay.").
				InspectOn(holder.Node(), "%s\n%s", showProcessesCommand, showJournalCommand)).
			CausedBy(dataDiskRef(holder.Node()))
		finding = headline.Mark(finding, "PostgreSQL has no leader", "PostgreSQL has a leader again")
	case lockIsHeld && holder.hasStatus() && holder.latestStatus().State != stateRunning:
		finding = leaderCheck.Fail(c.provenance, clusterTarget,
			"%s holds the leader lock, but Patroni reports the state of its PostgreSQL server as %q",
			holder.Node(), holder.latestStatus().State).
			WithRemedy(releaseLockRemedy(holder.Node())).
			CausedBy(dataDiskRef(holder.Node()))
	}
	finding = cluster.CausedByMembers(c.addLostDCSCauses(finding), memberListAgreementCheck, c.filterMembers(clusterMember.lacksStatus))
	return finding.Got("%s", c.describeRoles()).Want("one leader").AsOutage()
}

// hasLockMovedMeanwhile reports whether a member that was queried again has seen another state of the leader lock than the
// others. Their statuses are then from before a switchover.
func (c clusterState) hasLockMovedMeanwhile() bool {
	reporters := c.membersThatListedCluster()
	return slices.ContainsFunc(reporters, func(later clusterMember) bool {
		return later.LaterStatus != nil && slices.ContainsFunc(reporters, func(other clusterMember) bool {
			return other.Cluster.lockHolder() != later.Cluster.lockHolder()
		})
	})
}

// hasLeftCluster reports whether a member is silent, and its session in Consul has expired, so that it has no leader lock.
func (c clusterState) hasLeftCluster(member clusterMember) bool {
	isLockFree := xslices.All(c.membersThatListedCluster(), func(reporter clusterMember) bool { return reporter.Cluster.lockHolder() == "" })
	return c.leadsOnlyWithLock(member) && isLockFree && c.isMissingFromMemberLists(member)
}

// leadsOnlyWithLock reports whether a member responds on neither port, and would get no client from HAProxy without the leader
// lock. Failsafe mode needs no lock.
func (c clusterState) leadsOnlyWithLock(member clusterMember) bool {
	isSilent := member.lacksStatus() && slices.Contains([]peer.ContactState{peer.NoResponse, peer.Rejected, peer.Unreachable}, member.PostgresContact.State)
	return isSilent && !c.isPatroniModeEnabled("failsafe_mode") && !c.isFailsafeActive()
}

// judgeSplitBrain returns the failure for a cluster with several leaders. The remedy stops the leaders that do not hold
// the lock. If the leaders hold different databases, the lock does not show which database is the right one, so the
// administrator must decide.
func (c clusterState) judgeSplitBrain(leaders []clusterMember) checks.Finding {
	finding := leaderCheck.Fail(c.provenance, clusterTarget,
		"PostgreSQL is accepting writes on %s at the same time, so the data is diverging", formatNodes(leaders)).
		Got("%s", c.describeRoles()).
		Want("one leader")
	finding = headline.Mark(finding, "PostgreSQL has several leaders", "PostgreSQL has one leader again")
	finding.Marks.Add(mark.SeveralLeaders)

	holder, lockIsHeld := c.lockHolder()
	if !lockIsHeld || c.isLeader(holder) != cluster.Yes || slices.ContainsFunc(leaders, c.isFromOtherCluster) {
		showCluster := cluster.RunOnMembers(checks.Fixf("Compare the cluster status that each leader reports."), leaders, listMembersCommand)
		return finding.WithRemedy(showCluster.AsReadOnly().Then(checks.Fixf(
			"Decide which node has the data that you want to keep. On the other nodes, stop Patroni and then PostgreSQL, " +
				"and back up the data directory before Patroni starts there again.")))
	}

	var remedy checks.Remedy
	for _, leader := range leaders {
		if leader.Node() != holder.Node() {
			remedy = remedy.Then(stopMemberWritesRemedy(leader))
		}
	}
	return finding.WithEvidence("lock", "held by %s", holder.Node()).WithRemedy(remedy)
}

// describeRoles returns one line for each member with the role and state that it reports.
func (c clusterState) describeRoles() multiline.Text {
	lines := xslices.Map(c.Members, func(m clusterMember) string { return m.Node() + " " + c.describeRole(m) })
	return multiline.Join(lines)
}

func (c clusterState) describeRole(member clusterMember) string {
	switch {
	case member.isOutOfReach():
		return fmt.Sprintf("is listed with the role %s and the state %q", member.listedAs.Role, member.listedAs.State)
	case member.hasStatus():
		status := member.latestStatus()
		return fmt.Sprintf("reports the role %s and the state %q on timeline %d", status.Role, status.State, status.Timeline)
	case member.hasSQLData() && member.sql.InRecovery:
		return "returned no Patroni status, and its PostgreSQL server is in recovery"
	case member.hasSQLData():
		return "returned no Patroni status, and its PostgreSQL server is not in recovery"
	case member.PostgresContact.State == peer.Open:
		description := "returned no Patroni status, but its PostgreSQL server responds"
		if c.replicationState(member) == "" {
			description += " and is not replicating from another member"
		}
		return description
	}
	return "returned no status"
}
