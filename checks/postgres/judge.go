package postgres

import (
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/probe/responsetime"
)

// judgePostgres returns the findings of all PostgreSQL checks, and the state of the database cluster as observed from
// each probing node.
func judgePostgres(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var findings []checks.Finding
	var clusters []checks.Cluster

	// There is one state for each probing node.
	// The cluster is reported as down only if none of them has a leader that accepts writes.
	states := buildClusterStates(scope, observations)
	// A node without a login cannot see that the leader refuses writes, so it does not contradict a node that can.
	allStates := slices.Collect(maps.Values(states))
	writable := slices.ContainsFunc(allStates, clusterState.acceptsWrites) &&
		!slices.ContainsFunc(allStates, clusterState.leaderRefusesWrites)
	isOutageRefuted := func(*checks.Check) bool { return writable }
	isSplit := slices.ContainsFunc(allStates, func(state clusterState) bool { return len(state.groupByLeadership().Yes) > 1 })

	instances := findInstances(observations)
	expectedDatabases := findExpectedDatabases(scope, observations)

	// stateSeenFrom returns the cluster as a node observed it. The state has no members if that node did not probe Patroni.
	stateSeenFrom := func(vantage string) clusterState {
		state := states[vantage]
		state.scope, state.instances = scope, instances
		state.expectedDatabases = expectedDatabases
		state.isSplit = isSplit
		return state
	}

	for _, vantage := range scope.Vantages {
		state := stateSeenFrom(vantage.Node)
		if len(state.Members) > 0 {
			clusterFindings, services := state.judgeCluster()
			findings = append(findings, cluster.ClearRefutedOutages(clusterFindings, isOutageRefuted)...)
			clusters = append(clusters, services...)
		} else if !isPatroniCluster(scope) {
			findings = append(findings, state.judgeWithoutCluster(vantage.Node, observations)...)
		}

		findings = append(findings, state.judgeLogins(vantage.Node, observations)...)
		if vantage.IsRemote {
			findings = state.addRemoteLimits(state.groupLostDCS(findings), observations)
		}
	}

	for result := range serverProbe.Results(observations) {
		findings = append(findings, stateSeenFrom(result.Vantage).judgeServer(result))
	}

	for result := range systemdUnitsProbe.Results(observations) {
		if isPatroniCluster(scope) || isLoneDiscoveredMember(scope, result.Vantage, observations) {
			findings = append(findings, stateSeenFrom(result.Vantage).judgeSystemdUnits(result))
		}
	}

	for result := range haproxyProbe.Results(observations) {
		state := stateSeenFrom(result.Vantage)
		for _, port := range expectedHAProxyPorts(scope, result.Target.Name) {
			findings = append(findings, state.judgeHAProxyPort(result, port))
			if port == postgresPort {
				findings = append(findings, state.judgeFailoverPaths(result)...)
			}
		}
	}
	findings = append(findings, skipUnjudgedHAProxies(scope, findings)...)

	leaveOutageToWritesCheck(scope, findings)
	instances.addErrorLines(findings, stateSeenFrom)
	standbyPort.Verify(observations, findings, clusters)
	forwarding.Verify(scope, observations, findings, clusters)
	return findings, clusters
}

// judgeCluster returns the findings that are based on the Patroni probe, and the resulting clusters.
func (c clusterState) judgeCluster() ([]checks.Finding, []checks.Cluster) {
	if findings := c.judgeUnusableServers(); findings != nil {
		return findings, nil
	}

	findings := []checks.Finding{
		c.judgeMemberListAgreement(),
		c.judgeLeader(),
		c.judgeFailoverPaused(),
		c.judgeTimeline(),
		c.judgeConfiguration(),
		c.judgePendingRestarts(),
	}
	findings = append(findings, c.judgeSynchronousMode()...)

	times := responsetime.ByNode{}
	for _, member := range c.Members {
		// From outside, a slow response may be the fault of the path.
		if !remote.IsRun(c.scope) {
			times[member.Node()] = member.ResponseTimes
		}
	}

	readiness := map[string]failoverReadiness{}
	var available cluster.PollResult[clusterMember]
	for _, member := range c.Members {
		if member.isOutOfReach() {
			findings = append(findings, c.judgeOutOfReach(member)...)
		} else {
			membership := times.WarnIfSlow(c.judgeMembership(member), member, "Patroni")
			if membership.Status == checks.Warn && member.latestStatus().isInTransition() {
				// Patroni is slow because it waits for PostgreSQL.
				membership = addTransitionCauses(membership, member.Node())
			}
			findings = append(findings, membership, c.judgeDCSAccess(member), c.judgeMemberVersions(member))
		}

		if c.isLeader(member) == cluster.Yes {
			if member.isPostgresHanging() {
				available.Unseen = append(available.Unseen, member)
			} else {
				available.Yes = append(available.Yes, member)
			}
			continue
		}

		replication := c.judgeReplica(member)
		findings = append(findings, replication)

		readiness[member.Node()] = c.assessFailoverReadiness(member, replication)
		switch readiness[member.Node()].canTakeOver {
		case cluster.Yes:
			available.Yes = append(available.Yes, member)
		case cluster.No:
			available.No = append(available.No, member)
		case cluster.Unknown:
			available.Unseen = append(available.Unseen, member)
		}
	}
	if len(readiness) == 0 && len(c.Members) > 1 {
		findings = append(findings,
			replicasCheck.Unknown(c.provenance, clusterTarget,
				"every database node is accepting writes, so there is no replica to check").
				CausedBy(leaderCheck.Ref(clusterTarget)))
	} else if len(readiness) == 0 {
		findings = append(findings, replicasCheck.Skip(c.provenance, clusterTarget, "the leader is the only member that was found"))
	}

	if lacksMemberList(c.scope) {
		return c.limitToTypedServers(findings)
	}
	if !knowsAllDatabaseNodes(c.scope) {
		return c.limitToKnownMembers(findings), nil
	}

	clusters := c.toToleranceClusters(available)
	return append(findings, c.judgeFailureTolerance(clusters[0], readiness)), clusters
}

// limitToKnownMembers returns the findings for a cluster that may have more members than were probed. Patroni forgets a
// member that is down, and the PostgreSQL of such a member may even accept writes.
func (c clusterState) limitToKnownMembers(findings []checks.Finding) []checks.Finding {
	unknown := func(check *checks.Check) checks.Finding {
		return cluster.UnknownWithoutInventory(check, c.provenance, clusterTarget, "PostgreSQL")
	}

	for i, finding := range findings {
		needsAllMembers := finding.Check == memberListAgreementCheck || finding.Check == leaderCheck
		if needsAllMembers && finding.Target == clusterTarget && finding.Status == checks.Pass {
			findings[i] = unknown(finding.Check)
		}
	}
	return append(findings, unknown(failureToleranceCheck))
}

// judgeWithoutCluster returns the findings for a platform with fewer than two known database nodes. Normally the checks
// of the Patroni cluster are then skipped. If Patroni is installed on the probing node, a cluster does exist but its
// members are not known, so the findings are unknown instead.
func (c clusterState) judgeWithoutCluster(vantage string, observations checks.Observations) []checks.Finding {
	hasPatroni := isPatroniInstalled(vantage, observations)
	unobserved := checks.Unobserved(vantage)

	var findings []checks.Finding
	for _, check := range allChecks {
		worksWithoutPatroni := check == serverCheck || check == versionCheck || check.Wants != nil
		if worksWithoutPatroni || check == patroniUnitCheck && isLoneDiscoveredMember(c.scope, vantage, observations) {
			continue
		}

		switch {
		case c.scope.Topology.Inventory != nil:
			findings = append(findings, pernode.NotApplicable(check.Skip(unobserved, "",
				"the inventory has fewer than two database nodes, so PostgreSQL runs without Patroni")))
		case knowsAllDatabaseNodes(c.scope):
			findings = append(findings, pernode.NotApplicable(check.Skip(unobserved, "",
				"the platform has fewer than two database nodes, so PostgreSQL runs without Patroni")))
		case hasPatroni:
			findings = append(findings, check.Unknown(unobserved, clusterTarget,
				"Patroni is installed on %s, but the other cluster members are unknown without an inventory", vantage))
		default:
			findings = append(findings, check.Skip(unobserved, "",
				"there is no cluster to check, because no inventory was given and fewer than two database nodes were found"))
		}
	}

	for result := range loginProbe.Results(observations) {
		if result.Vantage == vantage {
			findings = append(findings, c.judgeVersionFromLogin(result))
		}
	}
	return findings
}

// isLoneDiscoveredMember reports whether a discovery found Patroni on the node, but not the whole cluster. That happens
// when this Patroni has stopped, so the state of its unit is the most useful finding.
func isLoneDiscoveredMember(scope checks.Scope, node string, observations checks.Observations) bool {
	return scope.Topology.Discovery != nil && !knowsAllDatabaseNodes(scope) && isPatroniInstalled(node, observations)
}

// isPatroniInstalled reports whether the node has Patroni's systemd unit.
func isPatroniInstalled(node string, observations checks.Observations) bool {
	for result := range systemdUnitsProbe.Results(observations) {
		if units, _ := result.Data(); result.Vantage == node && slices.ContainsFunc(units, isInstalledPatroni) {
			return true
		}
	}
	return false
}

func isInstalledPatroni(unit systemd.Unit) bool {
	return unit.Name == programs.Patroni.UnitFile() && unit.Load != systemd.LoadStateNotFound
}

// Unknown returns an unknown finding about the whole database cluster. Its causes are the findings on the members that
// returned no status. The method must have the same name as [checks.Check.Unknown], because the tests that check the
// wording of messages look for calls by that name.
func (c clusterState) Unknown(check *checks.Check, format string, args ...any) checks.Finding {
	finding := check.Unknown(c.provenance, clusterTarget, format, args...)
	return cluster.CausedByMembers(finding, memberListAgreementCheck, c.filterMembers(clusterMember.lacksStatus))
}

// addLostDCSCauses returns the finding with possible causes added: the members that cannot reach Patroni's distributed
// configuration store (DCS).
func (c clusterState) addLostDCSCauses(finding checks.Finding) checks.Finding {
	return cluster.CausedByMembers(finding, leaderLockCheck, c.filterMembers(c.hasLostDCS))
}

// dataDiskRef returns a reference to the failure of a full or dead disk that holds PostgreSQL's data on the node.
func dataDiskRef(node string) checks.FindingRef { return checks.DataDiskRef(checks.PostgresData, node) }

// missingStatusSuffix returns a message suffix such as " (no status from svc2)", or "" if every member has a status.
func (c clusterState) missingStatusSuffix() string {
	if members := c.filterMembers(clusterMember.lacksStatus); len(members) > 0 {
		return " (no status from " + formatNodes(members) + ")"
	}
	return ""
}
