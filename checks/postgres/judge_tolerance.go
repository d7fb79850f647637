package postgres

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/remoteview"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A failoverReadiness records whether a replica could take over as the leader now.
type failoverReadiness struct {
	canTakeOver cluster.Tristate
	// reason explains why the member cannot take over as the leader, or why that is uncertain. It is empty if the
	// member can take over.
	reason checks.Text
	remedy checks.Remedy
	// isHidden is set if the readiness is uncertain only because the member or its leader is out of reach.
	isHidden bool
}

// notReadyForFailover returns the readiness of a member that cannot take over. reason is a string or a [checks.Text].
func notReadyForFailover(reason any) failoverReadiness {
	return failoverReadiness{canTakeOver: cluster.No, reason: checks.Textf("%s", reason)}
}

// maybeReadyForFailover returns the readiness of a member that may or may not take over. reason is a string or a
// [checks.Text].
func maybeReadyForFailover(reason any) failoverReadiness {
	return failoverReadiness{canTakeOver: cluster.Unknown, reason: checks.Textf("%s", reason)}
}

// assessFailoverReadiness returns whether Patroni would promote the member.
// The argument replication is the member's finding from the check postgres.replicas.
// The rules follow is_healthiest_node in https://github.com/patroni/patroni/blob/v4.0.4/patroni/ha.py, and
// fixtures/real/patroni_promise_test.go verifies them against real servers. The first rule that applies decides.
func (c clusterState) assessFailoverReadiness(member clusterMember, replication checks.Finding) failoverReadiness {
	leader, _ := c.soleLeader()
	status := member.latestStatus()
	reporter := c.listReporterFor(leader)
	listing := reporter.findListedMember(member.Target)
	isAsynchronous := c.promotesOnlySynchronous() && reporter.Cluster != nil && !listing.isSynchronousStandby()

	switch {
	case len(c.membersReportingPause()) > 0:
		readiness := notReadyForFailover("automatic PostgreSQL failover is paused")
		readiness.remedy = c.judgeFailoverPaused().Remedy.Or(failoverPausedCheck.Remedy)
		return readiness
	case c.isMissingFromMemberLists(member), c.isFromOtherCluster(member):
		return notReadyForFailover("it is not a member of this cluster")
	case status.Tags.forbidsPromotion() || listing.Tags.forbidsPromotion():
		return failoverReadiness{
			canTakeOver: cluster.No,
			reason:      checks.Textf("its nofailover or failover_priority tag excludes it"),
			remedy: checks.Fixf("Check the Patroni tags that prevent %s from becoming the leader.", member.Node()).
				InspectOn(member.Node(), "grep -A5 ^tags: %s", patroniConfigPath).
				Then(checks.Fixf("Remove the tags nofailover and failover_priority from Patroni's configuration file, and then reload Patroni.")),
		}
	case status.WatchdogFailed:
		return notReadyForFailover("its watchdog device is not usable")
	case c.isFailsafeActive():
		return maybeReadyForFailover("the cluster is running in failsafe mode without " + c.dcsName())
	case c.hasLostDCS(member):
		return notReadyForFailover("it has lost its connection to " + c.dcsName())
	case c.areCommitsBlocked():
		return notReadyForFailover("it is not a synchronous standby")
	case isAsynchronous && c.isPatroniModeEnabled("synchronous_mode_strict"):
		return maybeReadyForFailover("it is not a synchronous standby yet")
	case c.mayPromoteAnyReplica(leader):
		return maybeReadyForFailover("this Patroni version promotes it only if no replica has ever been synchronous")
	case isAsynchronous:
		return notReadyForFailover("it is not a synchronous standby")
	}

	if member.lacksStatus() {
		return c.assessUnreachableReplica(member, leader)
	}
	return c.assessReplicaFreshness(member, leader, replication)
}

// assessReplicaFreshness returns whether a replica's data is recent enough for it to take over as the leader.
// It is called for replicas that are otherwise eligible.
func (c clusterState) assessReplicaFreshness(
	replica, leader clusterMember, replication checks.Finding,
) failoverReadiness {
	status := replica.latestStatus()
	failed := replication.Status == checks.Fail
	lag := c.measureLag(replica, leader)
	mayBeCutOff := lag.lacksWAL() && lag.hasReceivedMore == cluster.Unknown && c.replicationState(replica) != ""

	switch {
	case failed && status.State != stateRunning, status.State == stateCreatingReplica, replica.isPostgresHanging():
		return notReadyForFailover(replication.Message)
	case exceedsFailoverLag(lag, leader):
		readiness := notReadyForFailover("its lag exceeds maximum_lag_on_failover")
		if status.isInTransition() {
			// A PostgreSQL that is starting or stopping reports no WAL position, which only looks like lag.
			readiness = notReadyForFailover(replication.Message)
		}
		readiness.remedy = replication.Remedy
		return readiness
	case failed && c.replicationState(replica) == "" && (status.Timeline <= 0 || status.Timeline >= leader.Status.Timeline):
		// The replica's lag is small enough for a failover now. That it does not stream withdraws the promise.
		return failoverReadiness{canTakeOver: cluster.Yes}
	case failed:
		return notReadyForFailover(replication.Message)
	case replication.Status == checks.Unknown, status.isInTransition():
		return maybeReadyForFailover(replication.Message)
	case leader.hasStatus() && c.wasJustPromoted(leader) && c.replicationState(replica) == "":
		return maybeReadyForFailover(replication.Message)
	case c.overdueReplayLag(replica, leader) > 0:
		return maybeReadyForFailover("it must first replay the WAL that it has received")
	case replica.Cluster == nil && !replica.isOutOfReach():
		return maybeReadyForFailover("it did not return the member list")
	case mayBeCutOff:
		readiness := maybeReadyForFailover("it is behind, and was not seen to receive WAL")
		readiness.isHidden = hasOnlyListedLag(replica, leader)
		return readiness
	}
	return failoverReadiness{canTakeOver: cluster.Yes}
}

// assessUnreachableReplica returns whether Patroni would promote a replica whose API returned no status. It relies on
// what the leader reports about the replica. If the probe reached the host and got no response, the replica's Patroni
// hangs. If only the path to it is at fault, that failure withdraws the promise; see [failoverNeeds].
func (c clusterState) assessUnreachableReplica(replica, leader clusterMember) failoverReadiness {
	lag := leader.findListedMember(replica.Target).Lag
	isCloseBehind := lag >= 0 && int64(lag) <= c.numericPatroniSetting("maximum_lag_on_failover")
	problem := checks.Textf("its Patroni %s", replica.Contact)

	switch {
	case replica.Contact.State == "":
		return maybeReadyForFailover("it could not be checked")
	case c.isUnconfirmed(replica) && (remote.IsRun(c.scope) || c.replicationState(replica) == stateStreaming):
		return maybeReadyForFailover(problem)
	case c.replicationState(replica) != stateStreaming, replica.Contact.State == peer.Refused:
		return notReadyForFailover(problem)
	case replica.Contact.ReachedHost(), !isCloseBehind:
		return maybeReadyForFailover(problem)
	}
	return failoverReadiness{canTakeOver: cluster.Yes}
}

// promotesOnlySynchronous reports whether Patroni restricts a failover to synchronous standbys.
func (c clusterState) promotesOnlySynchronous() bool {
	return c.isSynchronous() || c.listsSynchronousStandby()
}

// lastPatroniPromotingAnyReplica is the last Patroni version that, in synchronous mode, promotes any replica if none has
// ever been synchronous (https://patroni.readthedocs.io/en/latest/releases.html#version-3-1-1).
const lastPatroniPromotingAnyReplica = "3.1.0"

// mayPromoteAnyReplica reports whether Patroni may promote an asynchronous replica despite synchronous mode.
// Old Patroni versions do so if there is no synchronous standby.
func (c clusterState) mayPromoteAnyReplica(leader clusterMember) bool {
	version := c.listReporterFor(leader).latestStatus().Patroni.Version
	isLenient := newerVersion(version, lastPatroniPromotingAnyReplica) == lastPatroniPromotingAnyReplica
	return isLenient && c.promotesOnlySynchronous() && !c.listsSynchronousStandby()
}

// exceedsFailoverLag reports whether the replica is too far behind for Patroni to promote it.
// Without the leader's status, only Patroni's own figure is known.
func exceedsFailoverLag(lag lagReading, leader clusterMember) bool {
	if !leader.hasStatus() {
		return lag.isListedAsBehind()
	}
	return lag.preventsFailover()
}

// toToleranceClusters describes the PostgreSQL nodes as a [checks.Cluster], from which the number of nodes that may
// fail is computed. The argument available says which members are the leader or could become the leader.
func (c clusterState) toToleranceClusters(available cluster.PollResult[clusterMember]) []checks.Cluster {
	service := checks.Cluster{
		Check:   failureToleranceCheck,
		Vantage: c.Vantage,
		Service: clusterService,
		Needs:   1,
		Members: cluster.NodeNames(c.Members),
		Able:    cluster.NodeNames(available.Yes),
		Unseen:  cluster.NodeNames(available.Unseen),

		Statuses: xslices.Map(c.Members, c.statusOf),
	}
	service.Requires = failoverRequirements(c.Vantage, service.Members)
	// In strict synchronous mode every commit waits for a second member.
	if c.isStrictlySynchronous() {
		service.Needs = 2
	}

	// While the leader is uncertain, it is also uncertain which members could take over.
	leaders := c.groupByLeadership()
	mayHaveSecondLeader := leaders.ExactlyOne() != cluster.Yes
	if len(leaders.Yes) != 1 || c.isSplit || mayHaveSecondLeader && cluster.Survives(service, 1) == cluster.Yes {
		service.Able = nil
		service.Unseen = service.Members
	} else {
		service.Leader = leaders.Yes[0].Node()
	}

	// A failover would not help, because the replicas have the leader's transaction IDs and usually its settings.
	if c.leaderRefusesWrites() {
		service.Able, service.Unseen = nil, nil
	}

	if remote.HasTypedServers(c.scope) {
		return []checks.Cluster{service}
	}

	// The leader lock is in Consul. Without Consul the leader steps down, however many database nodes work.
	if !c.survivesConsulLoss() {
		service.Rests = []string{"mesh"}
		return []checks.Cluster{service}
	}

	failover := service
	failover.Service = "PostgreSQL failover"
	failover.Statuses = nil
	failover.Rests = []string{"mesh"}
	return []checks.Cluster{service, failover}
}

// survivesConsulLoss reports whether Patroni's failsafe mode keeps the leader working without Consul.
//
// In failsafe mode the leader must reach the API of every other member. That is impossible if the members advertise a
// loopback address, as in Carbonio's setup. In addition, no member may run on a Consul server, because losing that node
// could stop both Consul and the member. The source is check_failsafe_topology in
// https://github.com/patroni/patroni/blob/v4.1.5/patroni/ha.py.
func (c clusterState) survivesConsulLoss() bool {
	if c.isFailsafeActive() {
		return true
	}

	isAtRisk := func(m clusterMember) bool {
		return m.lacksStatus() || c.scope.Node(m.Node()).Has(platform.ComponentMesh)
	}
	return c.isPatroniModeEnabled("failsafe_mode") && !c.hasSharedAPIAddress() && !c.hasMemberWith(isAtRisk)
}

// judgeFailureTolerance checks that PostgreSQL can lose at least one more database node. readiness is keyed by node.
func (c clusterState) judgeFailureTolerance(
	service checks.Cluster, readiness map[string]failoverReadiness,
) checks.Finding {
	if !c.hasMemberWith(clusterMember.hasStatus) {
		return c.Unknown(failureToleranceCheck, "no Patroni member reported its status")
	}
	if c.mayHaveStoppedWithoutDCS() {
		return c.reportNoWritableServer()
	}
	leaders := c.groupByLeadership()
	if len(leaders.Yes) != 1 || c.isSplit {
		return c.Unknown(failureToleranceCheck, "redundancy is unknown because %s", c.describeLeaderProblem()).
			CausedBy(leaderCheck.Ref(clusterTarget))
	}

	survivesOneLoss := cluster.Survives(service, 1)
	evidence := c.describeFailoverReadiness(service, readiness)

	var failure checks.Finding
	switch {
	case c.areCommitsBlocked() && c.scope.IsSelected(replicasCheck.ID):
		// That check already reports the hanging commits.
		failure = failureToleranceCheck.Fail(c.provenance, clusterTarget, "PostgreSQL has no synchronous replica that can take over")
	case c.areCommitsBlocked():
		failure = failureToleranceCheck.Fail(c.provenance, clusterTarget,
			"all PostgreSQL writes are stuck waiting for a synchronous standby")
		failure = headline.Mark(failure, "PostgreSQL's writes are hanging", "PostgreSQL accepts writes again")
	case c.leaderRefusesWrites():
		failure = failureToleranceCheck.Fail(c.provenance, clusterTarget,
			"the PostgreSQL cluster is not accepting writes").
			CausedBy(leaderCheck.Ref(clusterTarget))
		failure = headline.Mark(failure, "PostgreSQL accepts no writes", "PostgreSQL accepts writes again")
		if leader := leaders.Yes[0]; c.isMissingUnmanagedStandby(leader) {
			failure = failure.CausedBy(writesCheck.Ref(leader.Node()))
		}
	case leaders.Yes[0].isPostgresHanging():
		return c.Unknown(failureToleranceCheck, "redundancy is unknown because the leader's PostgreSQL hangs").
			CausedBy(leaderCheck.Ref(clusterTarget))

	case c.isFailsafeActive():
		failure = failureToleranceCheck.Fail(c.provenance, clusterTarget,
			"PostgreSQL is running in failsafe mode, so it will stop if any database node fails")
	case survivesOneLoss == cluster.Yes:
		spare, _ := cluster.FailureTolerance(service)
		working := checks.Textf("%d", len(service.Able))
		if len(service.Unseen) > 0 {
			working = checks.Textf("at least %s", working)
		}
		return failureToleranceCheck.Pass(c.provenance, clusterTarget,
			"%s of %d database nodes are working, so PostgreSQL can lose %s if %s keeps its quorum",
			working, len(service.Members), checks.CountOf(spare, "more node"), c.dcsName())
	case survivesOneLoss == cluster.Unknown && len(service.Able) == 0:
		return c.Unknown(failureToleranceCheck,
			"redundancy is unknown because %s may also be acting as the PostgreSQL leader", formatNodes(leaders.Unseen)).
			CausedBy(leaderCheck.Ref(clusterTarget))
	case survivesOneLoss == cluster.Unknown && xslices.All(service.Unseen, func(node string) bool { return readiness[node].isHidden }):
		// Under load the list nearly always shows a lag, so a healthy cluster would never pass behind a firewall.
		skip := failureToleranceCheck.Skip(c.provenance, clusterTarget,
			"Patroni lists a lag, and this machine cannot see whether WAL arrives on %s", listNames(service.Unseen))
		return remoteview.NotChecked(skip, "failover", "a member is out of reach")

	case survivesOneLoss == cluster.Unknown:
		finding := c.Unknown(failureToleranceCheck,
			"redundancy is unknown because PostgreSQL is known to be working only on %s%s",
			listNames(service.Able), c.missingStatusSuffix()).
			Got("%s", evidence)
		return cluster.CausedByMembers(c.addLostDCSCauses(finding), replicasCheck, c.Members).
			CausedBy(memberListAgreementCheck.Ref(clusterTarget))
	case len(c.Members) == 1 && remote.HasTypedServers(c.scope):
		failure = failureToleranceCheck.Fail(c.provenance, clusterTarget,
			"PostgreSQL will stop if %s fails, because Patroni lists no other member", formatNames(service.Able)).
			WithRemedy(checks.Fixf("If the cluster has a replica, find out why its Patroni is not running. Otherwise add one."))
	case service.Needs > 1:
		failure = failureToleranceCheck.Fail(c.provenance, clusterTarget,
			"PostgreSQL writes will hang if %s fails, because synchronous_mode_strict is on",
			strings.Join(service.Able, " or ")).
			WithRemedy(checks.Fixf("Add a replica, or turn synchronous_mode_strict off if writes may continue without a second copy.").
				Run("# %s", patronictl("edit-config -s synchronous_mode_strict=false")))
	default:
		failure = failureToleranceCheck.Fail(c.provenance, clusterTarget,
			"PostgreSQL will stop if %s fails, because no replica can take over", formatNames(service.Able))
	}

	failure = failure.
		Got("%s", evidence).
		Want("a leader and at least one replica that can take over").
		CausedBy(failoverPausedCheck.Ref(clusterTarget), replicasCheck.Ref(clusterTarget))
	for _, node := range cluster.NodeNames(c.Members) {
		failure = failure.CausedBy(memberListAgreementCheck.Ref(node), leaderLockCheck.Ref(node), replicasCheck.Ref(node))
		if remedy := readiness[node].remedy; len(remedy) > 0 {
			failure = failure.WithRemedy(remedy)
		}
	}
	return failure
}

// describeFailoverReadiness returns the number of members that lead or can take over, and the reason for each other
// member.
func (c clusterState) describeFailoverReadiness(
	service checks.Cluster, readiness map[string]failoverReadiness,
) checks.TextLines {
	lines := checks.TextLines{
		checks.Textf("%d of %d nodes able to act as the leader", len(service.Able), len(service.Members)),
	}
	for _, node := range cluster.NodeNames(c.Members) {
		switch reason := readiness[node].reason; {
		case reason.String() == "":
		case strings.Contains(reason.String(), node):
			lines = append(lines, reason)
		default:
			lines = append(lines, checks.Textf("%s does not count because %s", node, reason))
		}
	}
	return lines
}
