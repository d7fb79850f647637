package directory

import (
	"maps"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// missingChangesKey is the key of the evidence that lists a server's missing changes.
const missingChangesKey = "lacks"

// judgeCSN checks that a server has received every change that any server had when the probe began. The argument target
// holds the newest of those changes for each master.
func (d directoryState) judgeCSN(server *serverState, target csnVector) checks.Finding {
	node := server.Name
	separation, isSeparate := d.separationOf(node)
	isProvenSeparate := isSeparate && remote.IsRun(d.scope)
	if server.isResponding() != cluster.Yes || !server.hasReadableCSNs() && !isProvenSeparate {
		return d.unknownForServer(csnCheck, server, server.Last.CSNError)
	}
	if isSeparate {
		return d.reportSeparation(separation)
	}
	if len(server.Last.CSNs) == 0 {
		return d.judgeServerWithoutCSNs(server)
	}

	csns := d.latestCSNs(server)
	gaps := d.findMissingChanges(server)
	if d.findDivergedServer(server) != nil {
		return d.judgeLaggingServer(server, gaps)
	}
	if lagGaps := xslices.Filter(gaps, func(gap csnGap) bool { return !gap.existsOnlyOnWriter() }); len(lagGaps) > 0 {
		if !d.willCatchUpOnReconnect(server, lagGaps) {
			return d.judgeLaggingServer(server, lagGaps)
		}
		finding := csnCheck.Warn(d, node,
			"%s is missing changes from a restarted LDAP server but will receive them when it reconnects", node)
		return withCSNs(finding, csns, target).
			WithMeasurement(lagMetric, d.maxDistance(gaps).Seconds()).
			WithRemedy(waitForReconnectRemedy)
	}

	if len(gaps) > 0 {
		finding := csnCheck.Warn(d, node,
			"%s has no LDAP changes from server ID %s (%s), so either that ID was used only during setup "+
				"or replication is failing",
			node, formatServerID(gaps[0].serverID), gaps[0].sources[0].Name)
		return withCSNs(finding, csns, target).
			WithRemedy(d.canaryRemedy())
	}

	if ownGaps := d.findGaps(server, target); len(ownGaps) > 0 {
		return d.judgeOwnGap(server, ownGaps[0])
	}

	if unread := xslices.Filter(d.Members, func(s *serverState) bool { return !s.hasReadableCSNs() }); len(unread) > 0 {
		finding := csnCheck.Unknown(d, node,
			"%s has all known LDAP changes, but %s could not be queried", node, formatNodes(unread))
		finding.Marks.SetVerboseEvidence("seen")
		return cluster.CausedByMembers(finding, reachableCheck, unread).Got("%s", csns.format())
	}

	if server.isTyped() {
		return csnCheck.Pass(d, node, "%s has the latest changes of all servers that were read", node).
			Got("%s", csns.format()).
			WithMeasurement(lagMetric, 0)
	}
	if len(target) == 0 {
		return csnCheck.Pass(d, node, "nothing has been written since the masters were given their server IDs").
			Got("%s", multiline.Amount(multiline.Join(server.Last.CSNs)))
	}
	return csnCheck.Pass(d, node, "%s has the latest changes from every LDAP master", node).
		Got("%s", csns.format()).
		WithMeasurement(lagMetric, 0)
}

// judgeServerWithoutCSNs returns the finding for a server whose contextCSN has no values.
func (d directoryState) judgeServerWithoutCSNs(server *serverState) checks.Finding {
	node := server.Name
	switch {
	case server.isInSyncreplRefresh():
		return csnCheck.Warn(d, node, "%s is still copying the entries from another server", node).
			Got("no contextCSN").
			Want("a contextCSN for each master").
			WithRemedy(showSyncreplLogRemedy(node))
	case server.hasNeverSynced():
		return csnCheck.Fail(d, node, "LDAP on %s has no contextCSN, so it has never received replicated data", node).
			Got("no contextCSN").
			Want("a contextCSN for each master").
			WithRemedy(diagnoseLinkRemedy(node)).
			CausedBy(checks.DataDiskRef(checks.LDAPData, node))
	}
	return csnCheck.Unknown(d, node,
		"%s returned no contextCSN, so either it is not replicating or this LDAP user cannot read the attribute", node)
}

// willCatchUpOnReconnect reports whether the server can get all of its missing changes over replication links that are
// merely waiting to reconnect.
func (d directoryState) willCatchUpOnReconnect(server *serverState, gaps []csnGap) bool {
	return xslices.All(gaps, func(gap csnGap) bool {
		return slices.ContainsFunc(server.Last.Links, func(link replicationLink) bool {
			return d.isAwaitingReconnect(server, link) && d.providerCanFillCSNGap(link, gap)
		})
	})
}

// providerCanFillCSNGap reports whether the server at the other end of a replication link (the provider) has some of
// the changes that the lagging server lacks.
func (d directoryState) providerCanFillCSNGap(link replicationLink, gap csnGap) bool {
	return slices.Contains(gap.sources, d.serverAtURL(link.Provider))
}

// judgeLaggingServer returns the finding for a server that lacks changes. The finding is a failure if the changes of
// some master have stopped arriving. Otherwise the verdict depends on [directoryState.maxDistance].
func (d directoryState) judgeLaggingServer(server *serverState, gaps []csnGap) checks.Finding {
	const slowArrivalFormat = "LDAP on %s is receiving changes, but is missing some that were made up to %s after the last that arrived"
	node := server.Name

	// A brief replication lag is normal, so the server is judged only if its first and last read are far enough apart.
	waited := server.Last.At.Sub(server.First.At)
	if waited < maxConvergenceWait/2 {
		reason := newProbeError("the server is missing changes and could not be queried a second time")
		return d.unknownForServer(csnCheck, server, reason)
	}

	csns := d.latestCSNs(server)
	distance := d.maxDistance(gaps)
	isStuck := slices.ContainsFunc(gaps, csnGap.isStuck)
	diverged := d.findDivergedServer(server)

	var finding checks.Finding
	switch {
	case diverged != nil:
		finding = csnCheck.Fail(d, node,
			"the LDAP servers %s and %s have diverged, and each was still missing changes from the other after %s",
			node, diverged.Name, roundToTenthOfSecond(waited))
		finding = markDiverged(finding)
	case isStuck:
		finding = csnCheck.Fail(d, node,
			"LDAP on %s is still missing changes from other servers after %s", node, roundToTenthOfSecond(waited))
	case distance <= time.Duration(lagWarnSetting.Value(d.scope)):
		finding = csnCheck.Pass(d, node, "LDAP on %s is receiving changes, and the newest have yet to arrive", node)
	case distance <= time.Duration(lagFailSetting.Value(d.scope)):
		finding = csnCheck.Warn(d, node, slowArrivalFormat, node, roundDistance(distance))
		finding.MayBeConsequence = true
	default:
		finding = csnCheck.Fail(d, node, slowArrivalFormat, node, roundDistance(distance))
	}

	finding = withCSNs(d.addGapDetails(finding, server, gaps), csns, d.newestCSNsAtFirstRead()).
		WithMeasurement(lagMetric, distance.Seconds())
	if finding.Status == checks.Pass {
		return finding
	}

	master := soleMasterWithChanges(xslices.Filter(gaps, csnGap.isStuck))
	if master != nil {
		finding = d.markBrokenConnection(finding, server, master)
	}
	if diverged != nil {
		return finding.WithRemedy(d.divergenceRemedy(server, diverged))
	}
	if known := d.stateWithReadableConfig(server); master != nil && d.isListeningTo(known, master.Name) {
		return d.explainUnsentChanges(finding, known, d.stateWithReadableConfig(master))
	}
	return finding.WithRemedy(showSyncreplLogRemedy(node))
}

// explainUnsentChanges adds the evidence and the remedy for a server that is connected to a master, but does not get its
// changes. An access log that was full leaves this state, but so does a connection that has died unnoticed.
func (d directoryState) explainUnsentChanges(finding checks.Finding, server, master *serverState) checks.Finding {
	if server.hasFewerEntriesThan(master) {
		finding = finding.WithEvidence("entries", "%d on %s, but %d on %s",
			server.approximateEntryCount(), server.Name, master.approximateEntryCount(), master.Name)
	}

	readLogs := checks.Fixf(`Read the log on both servers. "MDB_MAP_FULL" or "No space left" on %s shows that its access log `+
		"was full, and then waiting does not help.", master.Name)
	return finding.WithRemedy(exportEntriesRemedy(d.respondingServers()).Then(
		cluster.RunOnMembers(readLogs, []*serverState{master, server}, showSyncreplLogCommand).AsReadOnly(),
		d.copyUnloggedChangesRemedy(master.Name, shell.Sentencef("the access log was full and now has room")),
	))
}

// divergenceRemedy returns the remedy for two servers that each have changes that the other is missing. They usually
// exchange those changes once they are connected again.
func (d directoryState) divergenceRemedy(server, other *serverState) checks.Remedy {
	both := xslices.Filter(d.Members, func(member *serverState) bool { return member == server || member == other })
	return exportEntriesRemedy(both).Then(
		showSyncreplLogRemedy(server.Name),
		checks.Fixf("If the servers still differ when replication works again, follow %s.", repairProcedure),
	)
}

// soleMasterWithChanges returns the master that has the missing changes, or nil unless there is exactly one.
func soleMasterWithChanges(gaps []csnGap) *serverState {
	var masters []*serverState
	for _, gap := range gaps {
		masters = append(masters, xslices.Filter(gap.sources, (*serverState).isMaster)...)
	}

	if masters = slices.Compact(masters); len(masters) != 1 {
		return nil
	}
	return masters[0]
}

// addGapDetails returns the finding with the changes that the server is missing, and the possible causes.
func (d directoryState) addGapDetails(finding checks.Finding, server *serverState, gaps []csnGap) checks.Finding {
	node := server.Name
	for _, other := range d.Members {
		if other.hasReadableCSNs() && !maps.Equal(d.latestCSNs(server), d.latestCSNs(other)) {
			finding = finding.CausedBy(reachableCheck.Ref(other.Name))
		}
	}

	isBrokenLinkToSource := func(link replicationLink) bool {
		return !link.Connected && slices.ContainsFunc(gaps, func(gap csnGap) bool {
			return d.providerCanFillCSNGap(link, gap)
		})
	}
	// Only an LDAP server has the password with which to read the links. Other nodes rely on what the server finds itself.
	if len(server.Last.Links) == 0 || slices.ContainsFunc(server.Last.Links, isBrokenLinkToSource) {
		finding = finding.CausedBy(replicationLinksCheck.Ref(node))
	}

	finding = finding.CausedBy(serverIDCheck.Ref(node), syncAgreementsCheck.Ref(node)).CausedBy(outOfSpaceCauses(node)...)
	for _, gap := range gaps {
		// A server that has the missing changes cannot pass them on if its access log database is full.
		for _, source := range gap.sources {
			finding = finding.CausedBy(outOfSpaceCauses(source.Name)...)
		}
	}
	return finding.WithEvidence(missingChangesKey, "%s", checks.TextLines(xslices.Map(gaps, csnGap.describe)))
}

// maxDistance returns the longest time between the last change of a master that a server has, and the newest one on any
// other server. That is no lag, because it stays the same for as long as nothing is written.
func (d directoryState) maxDistance(gaps []csnGap) time.Duration {
	distance := time.Duration(0)
	for _, gap := range xslices.Filter(gaps, func(gap csnGap) bool { return gap.lastCSN != "" }) {
		for _, source := range gap.sources {
			distance = max(distance, csnTime(d.latestCSNs(source)[gap.serverID]).Sub(csnTime(gap.lastCSN)))
		}
	}
	return distance
}

// findDivergedServer returns a server that has diverged from the given one, or nil if there is none. Two servers have
// diverged if each has changes that the other lacked at both reads, whatever the state of their links. The masters of a new
// pair have not, if each lacks only the changes of the other's setup.
func (d directoryState) findDivergedServer(server *serverState) *serverState {
	stuckGaps := func(consumer, source *serverState) []csnGap {
		return xslices.Filter(d.findMissingChanges(consumer), func(gap csnGap) bool {
			return gap.isStuck() && slices.Contains(gap.sources, source)
		})
	}

	for _, other := range xslices.Filter(d.Members, (*serverState).hasReadableCSNs) {
		here, there := stuckGaps(server, other), stuckGaps(other, server)
		if len(here) > 0 && len(there) > 0 && !xslices.All(slices.Concat(here, there), csnGap.existsOnlyOnWriter) {
			return other
		}
	}
	return nil
}

func markDiverged(finding checks.Finding) checks.Finding {
	return headline.Mark(finding, "LDAP masters have diverged", "LDAP masters agree again")
}

// withCSNs returns the finding with the CSNs that a server has, and those that it should have.
func withCSNs(finding checks.Finding, csns, target csnVector) checks.Finding {
	finding.Marks.SetVerboseEvidence("seen", "want")
	return finding.Got("%s", csns.format()).Want("%s", target.format())
}
