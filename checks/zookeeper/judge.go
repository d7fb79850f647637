package zookeeper

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/localserver"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/responsetime"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// maxFollowerLag is the number of transactions that a follower may be behind its leader. The limit is this project's
// policy. Some lag is normal, because the servers are not queried at the same instant.
const maxFollowerLag = 1000

// judgeEnsemble returns the findings of all ZooKeeper checks, and one cluster for each node that ran the probe.
func judgeEnsemble(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var findings []checks.Finding
	var clusters []checks.Cluster

	localServers := localserver.ByNode(localServerProbe, observations)
	states := buildEnsembleStates(scope, observations)
	for _, state := range states {
		summary := state.toToleranceCluster()
		for _, finding := range state.judgeAllChecks(summary) {
			// Attribute the finding to the probing node being judged, even if some data came from a probe on another
			// node.
			finding.Vantage = state.Vantage
			if local := localServers[finding.Target]; local.Runs() && fault.Stopped.OnPort(finding.Target, clientPort).IsShownBy(&finding) {
				finding = finding.WithRemedy(localserver.RefusalRemedy(programs.ZooKeeper, scope.Vantage(finding.Target), clientPort))
				finding.ErrorLines = local.LinesToQuote()
			}
			findings = append(findings, finding)
		}
		if state.knowsAllServers() {
			clusters = append(clusters, summary)
		}
	}

	standbyPort.Verify(observations, findings, clusters)

	// The ensemble is reported as down only if none of the probing nodes found a leader.
	leaderFound := slices.ContainsFunc(states, ensembleState.hasOneLeader)
	findings = cluster.ClearRefutedOutages(findings, func(*checks.Check) bool { return leaderFound })

	return append(findings, skipOnKRaftReleases(scope)...), clusters
}

func (e ensembleState) judgeAllChecks(summary checks.Cluster) []checks.Finding {
	times := responsetime.ByNode{}
	for _, member := range e.Members {
		times[member.Node()] = member.ResponseTimes
	}

	findings := xslices.Map(e.Members, func(member ensembleMember) checks.Finding {
		return times.WarnIfSlow(e.judgeServerMode(member), member, "ZooKeeper")
	})
	return append(findings,
		e.judgeLeader(), e.judgeTransactionLag(), e.judgeRegisteredBrokers(), e.judgeFailureTolerance(summary))
}

// skipOnKRaftReleases returns a skipped finding for every check on every node whose release has no ZooKeeper.
func skipOnKRaftReleases(scope checks.Scope) []checks.Finding {
	var findings []checks.Finding
	for _, vantage := range scope.Vantages {
		if vantage.Release.Before(platform.Release25_9) {
			continue
		}
		for _, check := range allChecks {
			findings = append(findings, check.Skip(checks.Unobserved(vantage.Node), "",
				"Carbonio %s does not use ZooKeeper, because Kafka uses KRaft in 25.9 and later", vantage.Release))
		}
	}
	return findings
}

func (e ensembleState) unknownWithoutInventory(check *checks.Check) checks.Finding {
	return cluster.UnknownWithoutInventory(check, e, ensembleTarget, "ZooKeeper")
}

// unknownWithoutLeader returns the finding for a check that needs data from the leader when there is no single leader.
func (e ensembleState) unknownWithoutLeader(check *checks.Check) checks.Finding {
	finding := check.CouldNotCheck(e, ensembleTarget, "%s", e.describeLeaderProblem())
	return cluster.CausedByMembers(finding, serverModeCheck, e.Members).CausedBy(serverModeCheck.Ref(ensembleTarget))
}

// describeLeaderProblem returns a clause that explains why the ensemble has no single leader.
func (e ensembleState) describeLeaderProblem() string {
	if len(e.leaders) > 1 {
		return "more than one ZooKeeper leader was found"
	}
	return "no ZooKeeper leader was found"
}

// judgeServerMode checks that one server responds and takes part in the ensemble.
func (e ensembleState) judgeServerMode(member ensembleMember) checks.Finding {
	node := member.Node()

	switch {
	case member.Target.Address == "":
		return serverModeCheck.UnknownAddress(member, node, node)
	case member.hasConnectionProblem():
		return judgeUnreachableServer(member)
	case member.Idle:
		return e.judgeLeaderlessServer(member)
	case member.Mode == modeStandalone && len(e.Members) > 1:
		finding := serverModeCheck.Fail(member, node,
			"ZooKeeper on %s is running in standalone mode instead of as part of a %d-server ensemble", node, len(e.Members)).
			Got(modeStandalone).
			Want("leader or follower").
			WithRemedy(showMembershipRemedy(member))
		return headline.Mark(finding, "ZooKeeper runs standalone", "ZooKeeper is back in its cluster")
	case member.Mode != "":
		return serverModeCheck.Pass(member, node, "ZooKeeper on %s is running in %s mode", node, member.Mode)
	case member.Withheld:
		return serverModeCheck.Unknown(member, node,
			"ZooKeeper on %s is running, but 4lw.commands.whitelist does not allow the srvr command", node)
	}
	return serverModeCheck.UnknownFromProbe(member, node)
}

// judgeUnreachableServer returns the finding for a server whose client port gave no usable reply.
func judgeUnreachableServer(member ensembleMember) checks.Finding {
	node := member.Node()
	if member.isWorking() == cluster.Unknown {
		return serverModeCheck.Unknown(member, node,
			"ZooKeeper on %s %s; the port may accept only local connections, so run carbonio-check on that node too",
			node, member.Contact).
			CausedBy(checks.PingRef(node))
	}

	finding := serverModeCheck.Fail(member, node, "ZooKeeper on %s %s", node, member.Contact).
		Want("leader or follower").
		WithRemedy(unreachableServerRemedy(member)).
		CausedBy(checks.PingRef(node), dataDiskRef(node))
	if member.Contact.State == peer.Refused {
		return fault.MarkUnresponsive(finding, node, member.Contact, clientPort, quorumPort, electionPort)
	}
	return fault.MarkIfHung(finding, node, member.Contact, clientPort, quorumPort, electionPort)
}

// dataDiskRef returns a reference to the failure of a full or dead disk that holds ZooKeeper's data on the node.
func dataDiskRef(node string) checks.FindingRef {
	return checks.DataDiskRef(checks.ZooKeeperData, node)
}

// judgeLeaderlessServer returns the failure for a server that has no leader.
// If too many servers are down to form a majority, those servers are the cause.
func (e ensembleState) judgeLeaderlessServer(member ensembleMember) checks.Finding {
	node := member.Node()
	finding := serverModeCheck.Fail(member, node,
		"ZooKeeper on %s is running but is not serving requests because it has no leader", node).
		Got("not currently serving requests").
		Want("leader or follower").
		WithRemedy(showElectionRemedy(member)).
		CausedBy(dataDiskRef(node), checks.PingRef(node))
	finding = headline.Mark(finding, "ZooKeeper has no leader", "ZooKeeper has a leader again")

	if e.lacksMajority() {
		return cluster.CausedByMembers(finding, serverModeCheck, e.downServers())
	}
	if e.hasOneLeader() {
		return fault.MarkBroken(finding, node, e.leaders[0].Node(), quorumPort)
	}
	return finding
}

// judgeLeader checks that the ensemble has exactly one leader.
func (e ensembleState) judgeLeader() checks.Finding {
	leaderNames := strings.Join(cluster.NodeNames(e.leaders), ", ")

	switch {
	case len(e.leaders) > 1:
		finding := serverModeCheck.Fail(e, ensembleTarget, "%d ZooKeeper servers claim to be the leader", len(e.leaders)).
			Got("%s", leaderNames).
			Want("one leader").
			WithRemedy(showMembershipRemedy(e.leaders...))
		finding.Marks.Add(mark.SeveralLeaders)
		return headline.Mark(finding, "ZooKeeper has several leaders", "ZooKeeper has one leader again")
	case !e.knowsAllServers():
		return e.unknownWithoutInventory(serverModeCheck)
	case e.isSingleServer():
		return serverModeCheck.Pass(e, ensembleTarget, "there is only one ZooKeeper server, so no leader is needed")
	case e.hasOneLeader():
		// The check passes even if some servers were not checked.
		// A leader needs a majority, so there cannot be a second one.
		return serverModeCheck.Pass(e, ensembleTarget, "%s is the ZooKeeper leader", leaderNames)
	case len(e.working.Unseen) > 0:
		finding := serverModeCheck.Unknown(e, ensembleTarget,
			"no ZooKeeper leader was found, but %d of %s could not be checked",
			len(e.working.Unseen), checks.CountOf(len(e.Members), "server"))
		return cluster.CausedByMembers(finding, serverModeCheck, e.Members)
	}

	// Some servers report that they are followers, but no probed server is the leader. Either their leader is not in
	// the inventory, or they lost it a moment ago.
	if followers := e.working.Yes; len(followers) > 0 {
		finding := serverModeCheck.Fail(e, ensembleTarget,
			"no ZooKeeper server in the inventory is the leader, although the ensemble has %s", checks.CountOf(len(followers), "follower")).
			Want("one leader").
			WithRemedy(showMembershipRemedy(followers...))
		finding = headline.Mark(finding, "ZooKeeper has no leader", "ZooKeeper has a leader again")
		return cluster.CausedByMembers(finding, serverModeCheck, e.working.No)
	}

	finding := serverModeCheck.Fail(e, ensembleTarget, "ZooKeeper has no leader").
		Want("one leader").
		WithRemedy(showElectionRemedy(e.Members...)).
		AsOutage()
	finding = headline.Mark(finding, "ZooKeeper has no leader", "ZooKeeper has a leader again")
	return cluster.CausedByMembers(finding, serverModeCheck, e.Members)
}

// judgeTransactionLag compares each server's last transaction with the leader's.
func (e ensembleState) judgeTransactionLag() checks.Finding {
	if e.isSingleServer() {
		return transactionLagCheck.Skip(e, ensembleTarget, "there is only one server, so there is nothing to compare")
	}
	if !e.hasOneLeader() {
		return e.unknownWithoutLeader(transactionLagCheck)
	}
	leader := e.leaders[0]
	if !leader.HasZxid {
		return transactionLagCheck.Unknown(e, ensembleTarget,
			"ZooKeeper on %s did not report its last transaction (zxid)", leader.Node())
	}

	reportsZxid := cluster.Poll(e.Members, func(m ensembleMember) cluster.Tristate {
		if m.isWorking() == cluster.Yes && !m.HasZxid {
			return cluster.Unknown
		}
		return m.isWorking()
	})

	var zxids, problems []checks.Text
	var diverged []ensembleMember
	for _, member := range reportsZxid.Yes {
		zxids = append(zxids, checks.Textf("zxid %#x on %s", member.Zxid, member.Node()))
		if problem, ok := describeZxidDivergence(member, leader); ok {
			problems = append(problems, problem)
			diverged = append(diverged, member)
		}
	}
	zxidList := checks.JoinTexts(zxids, ", ")

	switch {
	case len(problems) > 0:
		readLogs := cluster.RunOnMembers(checks.Fixf("Read ZooKeeper's log."), diverged, showJournalCommand(programs.ZooKeeper.UnitFile()))
		finding := transactionLagCheck.Fail(e, ensembleTarget, "%s", problems[0])
		if len(problems) > 1 {
			finding = transactionLagCheck.Fail(e, ensembleTarget,
				"the ZooKeeper servers on %s are out of sync with the leader", english.List(cluster.NodeNames(diverged))).
				WithEvidence("servers", "%s", checks.TextLines(problems))
		}
		return finding.
			Got("%s", zxidList).
			Want("at most %d transactions behind %s", maxFollowerLag, leader.Node()).
			WithRemedy(showMembershipRemedy(diverged...).Then(readLogs.AsReadOnly()))
	case !e.knowsAllServers():
		return e.unknownWithoutInventory(transactionLagCheck)
	case len(zxids) == 1:
		finding := transactionLagCheck.Unknown(e, ensembleTarget, "no ZooKeeper follower reported its last transaction (zxid)")
		return cluster.CausedByMembers(finding, serverModeCheck, slices.Concat(e.working.No, e.working.Unseen))
	case len(reportsZxid.Unseen) > 0:
		finding := transactionLagCheck.Unknown(e, ensembleTarget,
			"%d of %d ZooKeeper servers are in sync, but %s reported no transaction ID (zxid)",
			len(zxids), len(e.Members), english.List(cluster.NodeNames(reportsZxid.Unseen))).
			Got("%s", zxidList)
		return cluster.CausedByMembers(finding, serverModeCheck, reportsZxid.Unseen)
	}
	return transactionLagCheck.Pass(e, ensembleTarget, "%d of %d ZooKeeper servers are in sync", len(zxids), len(e.Members)).
		Got("%s", zxidList)
}

// describeZxidDivergence returns a description and true if a server is ahead of its leader or too far behind it. It
// compares their last transaction IDs (zxids). A zxid from an earlier leader's term (epoch) alone is no problem. Until
// a new leader commits a transaction, its followers report their old zxid or zero.
func describeZxidDivergence(member, leader ensembleMember) (checks.Text, bool) {
	switch {
	case member.zxidEpoch() > leader.zxidEpoch():
		return checks.Textf("ZooKeeper on %s is ahead of its leader", member.Node()), true
	case member.zxidEpoch() < leader.zxidEpoch() && leader.zxidCounter() > maxFollowerLag:
		return checks.Textf("ZooKeeper on %s is at least %d transactions behind the leader", member.Node(), leader.zxidCounter()), true
	case member.zxidEpoch() == leader.zxidEpoch() && member.zxidCounter()+maxFollowerLag < leader.zxidCounter():
		return checks.Textf("ZooKeeper on %s is %d transactions behind the leader", member.Node(), leader.zxidCounter()-member.zxidCounter()), true
	}
	return checks.Text{}, false
}

// judgeRegisteredBrokers compares the Kafka brokers that are registered in ZooKeeper with those that should exist.
func (e ensembleState) judgeRegisteredBrokers() checks.Finding {
	if !e.scope.Topology.KnowsAllNodesWith(platform.ComponentKafka) {
		return e.unknownWithoutInventory(registeredBrokersCheck)
	}
	idByNode := e.scope.Topology.BrokerIDs()
	if len(idByNode) == 0 {
		return registeredBrokersCheck.Skip(e, ensembleTarget, "the inventory does not set broker_id for any node")
	}

	leaders := e.leaders
	if e.isSingleServer() {
		leaders = e.Members
	}
	if len(leaders) != 1 {
		return e.unknownWithoutLeader(registeredBrokersCheck)
	}
	leader := leaders[0]
	if leader.BrokersError != "" {
		return registeredBrokersCheck.Unknown(e, ensembleTarget,
			"the ZooKeeper AdminServer on %s (port %s) did not return the broker list because %s",
			leader.Node(), strconv.Itoa(adminServerPort), errortext.Clause(leader.BrokersError))
	}
	registered := cmp.Or(strings.Join(leader.Brokers, ", "), "none")

	missingNodes := xslices.Filter(slices.Sorted(maps.Keys(idByNode)), func(node string) bool {
		return !slices.Contains(leader.Brokers, idByNode[node])
	})
	if len(missingNodes) > 0 {
		finding := registeredBrokersCheck.Fail(e, ensembleTarget,
			"Kafka on %s is not registered with ZooKeeper", english.List(missingNodes)).
			Got("registered broker IDs: %s", registered).
			Want("%s", checks.CountOf(len(idByNode), "broker")).
			WithRemedy(startUnitRemedy(programs.Kafka.UnitFile(), missingNodes...))
		for _, node := range missingNodes {
			// A Kafka broker registers through the ZooKeeper server on its own node. A missing broker may therefore
			// mean that either the broker or that ZooKeeper server is down.
			finding = finding.CausedBy(checks.KafkaBrokerRef(node), serverModeCheck.Ref(node))
		}
		return finding
	}

	if extraIDs := cluster.Difference(leader.Brokers, slices.Collect(maps.Values(idByNode))); len(extraIDs) > 0 {
		finding := registeredBrokersCheck.Warn(e, ensembleTarget,
			"ZooKeeper lists Kafka %s, but the inventory does not", english.Named("broker", extraIDs)).
			Got("registered broker IDs: %s", registered).
			WithRemedy(checks.Fixf("Add the extra brokers to the [kafka] group in the inventory, or stop them."))
		return headline.Mark(finding, "ZooKeeper lists an unknown broker", "ZooKeeper's brokers are all known now")
	}
	if e.scope.Topology.Inventory == nil {
		return registeredBrokersCheck.Pass(e, ensembleTarget, "every discovered broker is registered with ZooKeeper (IDs %s)", registered).
			Got("registered broker IDs: %s", registered)
	}
	return registeredBrokersCheck.Pass(e, ensembleTarget, "every broker in the inventory is registered with ZooKeeper (IDs %s)", registered).
		Got("registered broker IDs: %s", registered)
}

// judgeFailureTolerance checks that the ensemble can lose at least one more server.
func (e ensembleState) judgeFailureTolerance(summary checks.Cluster) checks.Finding {
	switch {
	case !e.knowsAllServers():
		return e.unknownWithoutInventory(failureToleranceCheck)
	case len(summary.Unseen) > 0:
		finding := failureToleranceCheck.Unknown(e, ensembleTarget, "redundancy is unknown because some servers could not be checked")
		return cluster.CausedByMembers(finding, serverModeCheck, e.working.Unseen)
	case len(e.Members) == 1:
		return failureToleranceCheck.Skip(e, ensembleTarget, "there is only one server, so there is no redundancy")
	}

	spare, _ := cluster.FailureTolerance(summary)
	if spare > 0 && e.hasOneLeader() {
		return failureToleranceCheck.Pass(e, ensembleTarget,
			"ZooKeeper can lose %d more of its %d servers", spare, len(summary.Members))
	}

	var finding checks.Finding
	switch {
	case spare < 0:
		finding = failureToleranceCheck.Fail(e, ensembleTarget, "ZooKeeper has lost its quorum and stopped working").AsOutage()
		finding = headline.Mark(finding, "ZooKeeper has stopped working", "ZooKeeper works again")
	case spare == 0:
		finding = failureToleranceCheck.Fail(e, ensembleTarget, "ZooKeeper will stop if one more server fails")
	default:
		finding = failureToleranceCheck.Fail(e, ensembleTarget,
			"%s among the servers in the inventory", e.describeLeaderProblem())
		finding = headline.Mark(finding, "ZooKeeper has no single leader", "ZooKeeper has one leader again")
	}

	remedy := checks.Fixf("Restore the servers that are down before you restart any other server.")
	finding = finding.
		Got("%d of %d servers working", len(summary.Able), len(summary.Members)).
		Want("more than %d working", summary.Needs).
		WithRemedy(cluster.RunOnMembers(remedy, e.working.No, showStatusCommand(programs.ZooKeeper.UnitFile())).AsReadOnly())
	return cluster.CausedByMembers(finding, serverModeCheck, e.working.No).CausedBy(serverModeCheck.Ref(ensembleTarget))
}
