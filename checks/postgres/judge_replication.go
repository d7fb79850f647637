package postgres

import (
	"slices"
	"strconv"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/amount"
)

// replicaStartupGrace is how long a replica may take to start streaming after PostgreSQL starts.
// A replica retries the connection to its leader every 5 seconds (wal_retrieve_retry_interval).
const replicaStartupGrace = 30 * time.Second

// hasJustStarted reports whether the member's PostgreSQL started within replicaStartupGrace, by the member's own clock.
func (m clusterMember) hasJustStarted() bool {
	startedAt, err := time.Parse("2006-01-02 15:04:05.999999-07:00", m.Status.StartTime)
	return err == nil && !m.Date.IsZero() && m.Date.Sub(startedAt) < replicaStartupGrace
}

// judgeReplica checks that a member that does not lead is running, streams from the leader and keeps up with it.
func (c clusterState) judgeReplica(replica clusterMember) checks.Finding {
	node := replica.Node()
	if replica.isLost && !c.scope.IsSelected(memberListAgreementCheck.ID) {
		return c.judgeSilentServer(replicasCheck, replica)
	}
	if replica.lacksStatus() {
		return replicasCheck.Unknown(replica, node, "%s did not report its WAL position", node).CausedBy(memberListAgreementCheck.Ref(node))
	}

	if replica.latestStatus().isInTransition() {
		return warnOfReplicaInTransition(replica)
	}

	leader, hasLeader := c.soleLeader()
	if forked, ok := c.memberWithForkedTimeline(); ok && forked.Node() == node {
		return replicasCheck.Fail(replica, node,
			"PostgreSQL on %s has diverged from %s because each node started the same timeline on its own", node, leader.Node()).
			WithRemedy(c.reconcileForkRemedy(leader, replica)).
			CausedBy(timelineCheck.Ref(clusterTarget))
	}

	if replica.isPostgresDown() {
		state := replica.latestStatus().State
		finding := replicasCheck.Fail(replica, node,
			"Patroni reports the state of PostgreSQL on %s as %q", node, state).
			Got("%s", state).
			Want("%s", stateRunning).
			CausedBy(dataDiskRef(node))
		finding = fault.MarkStopped(finding, node, postgresPort)
		if holder, lockIsHeld := c.lockHolder(); !hasLeader && lockIsHeld && holder.Node() == node {
			return finding.WithRemedy(releaseLockRemedy(node)).CausedBy(leaderCheck.Ref(clusterTarget))
		}
		if hasLeader && len(c.membersReportingPause()) > 0 { // A paused Patroni starts nothing.
			return finding.WithRemedy(c.resumeFailoverRemedy()).CausedBy(failoverPausedCheck.Ref(clusterTarget))
		}
		return finding.WithRemedy(c.rejoinReplicaRemedy(replica))
	}

	if replica.isPostgresHanging() {
		return c.reportHangingPostgres(replicasCheck, node, replica)
	}

	if !hasLeader || leader.lacksStatus() {
		finding := replicasCheck.Unknown(replica, node,
			"replication on %s could not be checked because %s", node, c.describeLeaderProblem())
		return cluster.CausedByMembers(finding, memberListAgreementCheck, c.filterMembers(clusterMember.lacksStatus)).
			CausedBy(leaderCheck.Ref(clusterTarget))
	}

	lag := c.measureLag(replica, leader)
	finding := c.judgeStreaming(replica, leader, lag)
	if finding.Status == checks.Fail {
		finding = finding.CausedBy(dataDiskRef(node))
	}
	if c.isLagKnown(replica, leader) {
		finding = finding.WithMeasurement(replayLagMetric, float64(lag.unreplayed()))
	}
	if behind := c.lagOf(replica, leader); behind.Amount > 0 && finding.Status != checks.Pass {
		finding = finding.WithEvidence("lag", "%s behind %s", checks.Amount(behind.String()), leader.Node())
	}

	finding.Marks.SetVerboseEvidence("seen")
	if hasOnlyListedLag(replica, leader) {
		return finding.Got("the state %q in Patroni's member list", c.entryOf(replica).State)
	}
	return finding.Got("%s", describeWALPositions(replica, leader, lag.written))
}

// warnOfReplicaInTransition returns the warning for a replica that is changing its state, for example starting or being
// copied.
func warnOfReplicaInTransition(replica clusterMember) checks.Finding {
	node := replica.Node()
	state := replica.latestStatus().State

	var warning checks.Finding
	switch state {
	case stateCreatingReplica:
		warning = replicasCheck.Warn(replica, node,
			"PostgreSQL on %s is still copying the leader's data and cannot take over yet", node)
	case stateUnknown:
		warning = replicasCheck.Warn(replica, node, "Patroni on %s got no response from its PostgreSQL server", node)
	default:
		warning = replicasCheck.Warn(replica, node, "PostgreSQL on %s is not ready, and Patroni reports its state as %q", node, state)
	}
	if state != stateCreatingReplica {
		warning = addTransitionCauses(warning, node)
	}
	return warning.Got("%s", state).Want("%s", stateRunning).WithRemedy(showJournalRemedy(node))
}

// addTransitionCauses returns the warning that a PostgreSQL is changing its state, as a possible consequence of the
// node's isolation, of Consul's outage, or of its disk. Patroni restarts a leader as a replica when it cannot renew the
// lock, and it keeps restarting a server that crashes on a full disk.
func addTransitionCauses(warning checks.Finding, node string) checks.Finding {
	warning.MayBeConsequence = true
	warning.Marks.Add(mark.OutOfService)
	return warning.CausedBy(checks.PingRef(node), leaderLockCheck.Ref(node), dataDiskRef(node))
}

// judgeStreaming checks that a running replica is on the leader's timeline and streams from it, and then judges its
// lag.
func (c clusterState) judgeStreaming(replica, leader clusterMember, lag lagReading) checks.Finding {
	node := replica.Node()
	timeline := replica.latestStatus().Timeline
	leaderTimeline := strconv.Itoa(leader.Status.Timeline)
	isOnOldTimeline := timeline > 0 && timeline < leader.Status.Timeline
	connectionState := c.replicationState(replica)

	switch {
	case isOnOldTimeline && connectionState != "" && replica.hasJustStarted(): // A replica that has diverged stays disconnected.
		return fault.Rejoining.On(node).Mark(replicasCheck.Warn(replica, node,
			"PostgreSQL on %s has just started and has not reached the timeline of %s yet", node, leader.Node()).
			Want("timeline %s", leaderTimeline).
			WithRemedy(showJournalRemedy(node)))
	case (isOnOldTimeline || connectionState == "") && c.wasJustPromoted(leader):
		return fault.Rejoining.On(node).Mark(replicasCheck.Warn(replica, node,
			"PostgreSQL on %s is not following the new leader %s yet", node, leader.Node()).
			Want("%s on timeline %s", stateStreaming, leaderTimeline).
			WithRemedy(showJournalRemedy(node)))

	case isOnOldTimeline:
		return replicasCheck.Fail(replica, node,
			"PostgreSQL on %s is on timeline %s, but its leader is on timeline %s", node, strconv.Itoa(timeline), leaderTimeline).
			Want("timeline %s", leaderTimeline).
			WithRemedy(c.rejoinReplicaRemedy(replica))
	case connectionState == "" && replica.hasJustStarted():
		return fault.Rejoining.On(node).Mark(replicasCheck.Warn(replica, node,
			"PostgreSQL on %s has just started and is not streaming from %s yet", node, leader.Node()).
			Want("%s", stateStreaming).
			WithRemedy(showJournalRemedy(node)))
	case connectionState == "":
		finding := replicasCheck.Fail(replica, node, "PostgreSQL on %s is not streaming from %s", node, leader.Node()).
			Want("%s", stateStreaming).
			WithRemedy(c.rejoinReplicaRemedy(replica))
		finding = headline.Mark(finding, "PostgreSQL replica is not streaming", "PostgreSQL replica streams again")
		if c.isFromOtherCluster(replica) {
			return finding
		}
		return fault.MarkBroken(finding, node, leader.Node(), postgresPort)
	case connectionState != stateStreaming && !lag.receivesNothing():
		return fault.Rejoining.On(node).Mark(replicasCheck.Warn(replica, node,
			"PostgreSQL on %s is catching up with %s, and its connection is in the state %q", node, leader.Node(), connectionState).
			Want("%s", stateStreaming).
			WithRemedy(showJournalRemedy(node)))
	case hasOnlyListedLag(replica, leader) && !lag.isStuck() && !lag.wal.ReplayPaused:
		return c.judgeListedLag(replica, lag)
	}
	return c.judgeLag(replica, leader, lag)
}

// judgeLag checks that a streaming replica replays WAL and is not too far behind its leader.
func (c clusterState) judgeLag(replica, leader clusterMember, lag lagReading) checks.Finding {
	node := replica.Node()
	distance := amount.BinarySize(lag.unreplayed())
	want := checks.Textf("at most %s behind", amount.BinarySize(lag.limits.failover))
	overdue := c.overdueReplayLag(replica, leader)

	// Most of the lag is either WAL that has not arrived, or WAL that waits to be replayed.
	wal := replica.latestStatus().WAL
	lagRemedy := diagnoseReplayRemedy(node)
	waitsForWAL := wal.Received > 0 && lag.written-wal.Received > wal.Received-wal.Replayed
	if waitsForWAL {
		lagRemedy = c.diagnoseTransferRemedy(node, leader.Node())
	}

	switch {
	case !c.isLagKnown(replica, leader):
		return replicasCheck.Unknown(replica, node, "%s did not report how much WAL it has written", leader.Node())
	case replica.latestStatus().WAL.ReplayPaused && !lag.receivesNothing():
		return replicasCheck.Warn(replica, node, "%s is receiving WAL, but replay is paused", node).
			Want("active WAL replay").
			WithRemedy(checks.Fixf("Find out why replay was paused, because the replica may hold the last copy of rows that "+
				"were deleted on the leader. To resume replay, uncomment and run this command.").
				RunOn(node, "# %s", psql("-c 'SELECT pg_wal_replay_resume()'")))
	case lag.isStuck():
		finding := replicasCheck.Fail(replica, node, "PostgreSQL on %s is %s behind the leader and is not making progress", node, distance).
			Want("%s", want).
			WithRemedy(lagRemedy)
		return headline.Mark(finding, "PostgreSQL replica is stuck behind", "PostgreSQL replica is in sync again")
	case lag.receivesNothing():
		finding := replicasCheck.Fail(replica, node, "PostgreSQL on %s is %s behind the leader and is receiving nothing", node, distance).
			Want("new WAL within %v", maxReceiveWait).
			WithRemedy(checks.Fixf("Check that %s can reach PostgreSQL on %s. If it can, find out whether its walreceiver hangs.", node, leader.Node()).
				InspectOn(node, "%s\n%s", showProcessesCommand, showJournalCommand))
		finding = headline.Mark(finding, "PostgreSQL replica is stuck behind", "PostgreSQL replica is in sync again")
		return fault.MarkBroken(finding, node, leader.Node(), postgresPort)

	case lag.isBehind() && waitsForWAL:
		warning := replicasCheck.Warn(replica, node,
			"PostgreSQL on %s is %s behind the leader and is receiving WAL more slowly than %s writes it",
			node, distance, leader.Node()).
			Want("%s", want).
			WithRemedy(lagRemedy)
		return fault.Slow.On(node).Mark(warning)
	case overdue > 0:
		return replicasCheck.Warn(checks.Combine(replica.Proof(), leader.sqlProvenance), node,
			"%s is receiving WAL but has not replayed changes that the leader made %v ago", node, overdue).
			Want("WAL replay within %v", time.Duration(replayWaitSetting.Value(c.scope))).
			WithRemedy(diagnoseReplayRemedy(node))
	case lag.isBehind():
		return replicasCheck.Warn(replica, node, "PostgreSQL on %s is %s behind the leader but is making progress", node, distance).
			Want("%s", want).
			WithRemedy(diagnoseReplayRemedy(node))
	}
	return replicasCheck.Pass(checks.Combine(replica, leader), node,
		"PostgreSQL on %s is streaming from %s with a lag of %s", node, leader.Node(), distance)
}

// overdueReplayLag returns how long WAL has waited to be replayed on the replica if that is too long, and otherwise 0.
// On a quiet platform, a replica can stop replaying for hours before it is many bytes behind.
//
// A delay that was configured on purpose is allowed. If the delay could not be read, a replica that is excluded from
// failover is assumed to have one.
func (c clusterState) overdueReplayLag(replica, leader clusterMember) time.Duration {
	limit := time.Duration(replayWaitSetting.Value(c.scope))
	if replica.applyDelay != nil {
		limit += *replica.applyDelay
	} else if replica.latestStatus().Tags.forbidsPromotion() {
		return 0
	}

	for _, lag := range leader.sql.replication().ReplayLags {
		if isApplicationNameOf(lag.Name, replica.patroniName) && toDuration(lag.Seconds) >= limit {
			return toDuration(lag.Seconds)
		}
	}
	return 0
}

// describeWALPositions returns the timelines and WAL positions of a replica and its leader as lines of evidence.
func describeWALPositions(replica, leader clusterMember, written int64) checks.TextLines {
	status := replica.latestStatus()
	lines := checks.TextLines{
		checks.Textf("%s is on timeline %s, and has received WAL up to %s and replayed it up to %s",
			replica.Node(), strconv.Itoa(status.Timeline), formatLSN(status.WAL.Received), formatLSN(status.WAL.Replayed)),
		checks.Textf("%s is on timeline %s, and has written WAL up to %s",
			leader.Node(), strconv.Itoa(leader.Status.Timeline), formatLSN(written)),
	}

	if leader.findListedMember(replica.Target).Lag == unknownLag {
		lines = append(lines, checks.Textf("Patroni reports the lag as unknown"))
	}
	return lines
}

// judgeSynchronousMode returns a finding if synchronous mode is on but no replica is synchronous.
// It returns nothing otherwise, because Carbonio's own setup replicates asynchronously.
func (c clusterState) judgeSynchronousMode() []checks.Finding {
	leader, hasLeader := c.soleLeader()

	if c.areCommitsBlocked() {
		replicas := c.filterMembers(func(m clusterMember) bool { return m.Node() != leader.Node() })
		showJournals := cluster.RunOnMembers(checks.Fixf("Find out why no replica is streaming."), replicas, showJournalCommand)
		advice := checks.Fixf("To accept writes without a replica, uncomment and run this command. Writes that are not replicated will be lost if the leader fails.").
			Run("# %s", patronictl("edit-config -s synchronous_mode_strict=false"))
		finding := replicasCheck.Fail(c.provenance, clusterTarget,
			"all PostgreSQL writes are blocked because there is no synchronous replica").
			Got("no synchronous standby, with synchronous_mode_strict on").
			Want("a synchronous standby").
			AsOutage().
			WithRemedy(showJournals.AsReadOnly().Then(advice))
		finding = headline.Mark(finding, "PostgreSQL has no synchronous replica", "PostgreSQL has a synchronous replica again")
		finding = cluster.CausedByMembers(finding, memberListAgreementCheck, replicas)
		return []checks.Finding{cluster.CausedByMembers(finding, replicasCheck, replicas)}
	}

	lacksStandby := len(c.membersThatListedCluster()) > 0 && !c.listsSynchronousStandby()
	if !hasLeader || !c.isSynchronous() || !lacksStandby {
		return nil
	}
	warning := replicasCheck.Warn(c.provenance, clusterTarget,
		"Patroni is in synchronous mode but has no synchronous replica").
		Got("synchronous_mode").
		Want("a synchronous standby").
		WithRemedy(checks.Fixf("Check the state and the tags of the replicas on a database node.").Inspect("%s", listMembersCommand))
	warning = headline.Mark(warning, "PostgreSQL has no synchronous replica", "PostgreSQL has a synchronous replica again")
	return []checks.Finding{warning}
}

// leaveOutageToWritesCheck modifies the findings so that hanging commits are one outage. Patroni's view stands in for
// postgres.writes only in a run in which that check has not seen them.
func leaveOutageToWritesCheck(scope checks.Scope, findings []checks.Finding) {
	isReported := scope.IsSelected(writesCheck.ID) && slices.ContainsFunc(findings, func(finding checks.Finding) bool {
		return finding.Check == writesCheck && finding.Stopped
	})
	if !isReported {
		return
	}

	for i, finding := range findings {
		if finding.Check == replicasCheck && finding.Target == clusterTarget {
			findings[i].Stopped = false
		}
	}
}
