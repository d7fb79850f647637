package directory

import (
	"fmt"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/localserver"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/probe/responsetime"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// judgeDirectory returns the findings of all LDAP checks, and the state of the LDAP cluster as observed from each
// probing node.
func judgeDirectory(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var findings []checks.Finding
	var clusters []checks.Cluster
	isServerListComplete := knowsAllServers(scope, false)

	localServers := localserver.ByNode(localServerProbe, observations)
	states := buildDirectoryStates(scope, observations)
	for _, state := range states {
		state.localServers = localServers
		isServerListComplete = isServerListComplete && state.knowsAllServers

		stateFindings, stateClusters := state.judgeAllChecks()
		findings = append(findings, stateFindings...)
		clusters = append(clusters, stateClusters...)
	}

	forwarding.Verify(scope, observations, findings, clusters)

	for result := range contentsProbe.Results(observations) {
		findings = append(findings, judgeContents(scope, result, states))
	}
	for result := range passwordsProbe.Results(observations) {
		findings = append(findings, judgePasswords(scope, result, states))
	}
	for result := range replicationToolsProbe.Results(observations) {
		findings = append(findings, judgeReplicationTools(scope, result, isServerListComplete)...)
	}
	for result := range canaryProbe.Results(observations) {
		findings = append(findings, judgeCanary(scope, result, isServerListComplete)...)
	}

	for _, state := range states {
		state.attributeToSeparations(findings)
		if !remote.IsRun(scope) {
			findings = state.groupWithheldLogins(findings)
		}
	}
	if remote.IsRun(scope) {
		return remoteState(scope, observations, states).adaptToRemoteRun(findings, clusters)
	}
	return findings, clusters
}

// judgeAllChecks returns the findings and clusters that are based on the probe that reads all LDAP servers.
func (d directoryState) judgeAllChecks() ([]checks.Finding, []checks.Cluster) {
	if len(d.Members) == 0 {
		return nil, nil
	}

	times := responsetime.ByNode{}
	for _, server := range d.Members {
		times[server.Name] = server.ResponseTimes
	}

	findings := xslices.Map(d.Members, func(server *serverState) checks.Finding {
		if remote.IsRun(d.scope) {
			return d.judgeReachableRemotely(server)
		}
		return times.WarnIfSlow(d.judgeReachable(server), d, "the LDAP server")
	})
	tolerance, clusters := d.judgeFailureTolerance()
	findings = append(findings, tolerance, d.judgeFutureCSNs())
	for _, server := range d.Members {
		findings = append(findings, d.judgeDatabaseSpace(server), d.judgeWritable(server))
	}

	return xslices.Map(append(findings, d.judgeReplication()...), d.withErrorLines), clusters
}

// withErrorLines returns the failure of a server that does not respond or replicate, with the errors that it has logged.
func (d directoryState) withErrorLines(finding checks.Finding) checks.Finding {
	if finding.Status == checks.Fail && (finding.Check == reachableCheck || finding.Check == replicationLinksCheck) {
		finding.ErrorLines = d.localServers[finding.Target].LinesToQuote()
	}
	return finding
}

// judgeReplication returns the findings of the checks that compare the servers with each other.
func (d directoryState) judgeReplication() []checks.Finding {
	var findings []checks.Finding

	if len(d.Members) == 1 {
		server := d.Members[0]
		for _, check := range []*checks.Check{serverIDCheck, syncAgreementsCheck, csnCheck, entryCountCheck} {
			findings = append(findings, d.skipForSingleServer(check, server))
		}
		// Even if not all servers are known, cn=monitor can show that the server replicates from servers that were not probed.
		return append(findings, d.judgeLinksInMonitor(server))
	}

	target := d.newestCSNsAtFirstRead()
	for _, server := range d.Members {
		findings = append(findings,
			d.judgeServerID(server),
			d.judgeAgreements(server),
			d.judgeCSN(server, target),
			d.judgeLinksInMonitor(server),
		)
	}
	return append(findings, d.judgeEntryCounts())
}

// unknownServerList returns the finding for a check that needs to know all LDAP servers, when some may be missing.
func unknownServerList(scope checks.Scope, check *checks.Check, basis checks.Basis, target string) checks.Finding {
	if remote.HasTypedServers(scope) {
		return check.CouldNotCheck(basis, target, "--servers names only one server")
	}

	isLDAPGap := func(gap platform.DiscoveryGap) bool { return gap.Source == platform.DiscoveredInLDAP }
	if discovery := scope.Topology.Discovery; discovery != nil && slices.ContainsFunc(discovery.Gaps, isLDAPGap) {
		finding := check.Unknown(basis, target, "the list of LDAP servers is unknown, because LDAP could not be read")
		return finding.CausedBy(address.LDAP(finding.Vantage))
	}
	return cluster.UnknownWithoutInventory(check, basis, target, "an LDAP server")
}

// skipAsOnlyServerOfKind returns a skipped finding with the message "the platform has only one <description>". If the
// platform may have more servers than are known, the finding is unknown instead of skipped.
func (d directoryState) skipAsOnlyServerOfKind(
	check *checks.Check, server *serverState, description string,
) checks.Finding {
	if !d.knowsAllServers {
		return unknownServerList(d.scope, check, d, server.Name)
	}
	if server.isTyped() {
		return check.Skip(d, server.Name, "the servers that were read include only one %s", description)
	}
	return pernode.NotApplicable(check.Skip(d, server.Name, "the platform has only one %s", description))
}

func (d directoryState) skipForSingleServer(check *checks.Check, server *serverState) checks.Finding {
	return d.skipAsOnlyServerOfKind(check, server, "LDAP server, so nothing is replicated")
}

// unknownForServer returns the finding for a check whose data could not be read from the server. If the connection to
// the server failed, the finding quotes that error. Otherwise it quotes the first non-empty error in the argument
// reasons.
func (d directoryState) unknownForServer(
	check *checks.Check, server *serverState, reasons ...checks.ProbeError,
) checks.Finding {
	if server.LDAP.ProbeError.Code == checks.CodeNoAddress {
		return check.UnknownAddress(d, server.Name, server.Name)
	}
	return check.CouldNotCheck(d, server.Name, "%s", server.reasonForMissingData(reasons...))
}

// formatNodes returns the node names of the members as a sentence lists them.
func formatNodes[M cluster.Member](members []M) string {
	return english.List(cluster.NodeNames(members))
}

// roundDistance returns the time between two changes in whole seconds, or in larger units if it is too long to read so.
func roundDistance(distance time.Duration) fmt.Stringer {
	if distance >= 10*time.Minute {
		return amount.Age(distance)
	}
	return amount.Period(distance.Round(time.Second))
}

// roundToTenthOfSecond returns the duration rounded to a tenth of a second.
func roundToTenthOfSecond(duration time.Duration) time.Duration {
	return duration.Round(100 * time.Millisecond)
}
