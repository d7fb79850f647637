package directory

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
)

// judgeFailureTolerance checks that the LDAP directory can lose one more server. Reads need one working server, and
// writes need one working master. It also returns the clusters on which the verdict is based, which list the servers
// that work for reads and for writes.
func (d directoryState) judgeFailureTolerance() (checks.Finding, []checks.Cluster) {
	readers := cluster.Poll(d.Members, d.canServeReads)
	writers := cluster.Poll(d.masters(), d.canAcceptWrites)
	clusters := d.readAndWriteClusters(readers, writers)

	if len(d.Members) == 1 {
		if !d.knowsAllServers {
			unknown := unknownServerList(d.scope, failureToleranceCheck, d, directoryTarget)
			return cluster.CausedByMembers(unknown, reachableCheck, d.Members), nil
		}
		return failureToleranceCheck.Skip(d, directoryTarget,
			"there is only one LDAP server, so there is no redundancy"), clusters
	}

	evidence, remedy := d.describeAvailability(readers)
	finding := d.judgeSpareServers(readers, writers).Got("%s", evidence)
	if finding.Status == checks.Fail {
		finding = finding.WithRemedy(remedy)
	}

	for _, check := range []*checks.Check{reachableCheck, databaseSpaceCheck} {
		finding = cluster.CausedByMembers(finding, check, d.Members)
	}
	for _, check := range []*checks.Check{writableCheck, syncAgreementsCheck, csnCheck} {
		finding = cluster.CausedByMembers(finding, check, writers.No)
	}
	return cluster.CausedByMembers(finding, csnCheck, readers.No), clusters
}

// readAndWriteClusters returns up to two clusters, from which failure tolerance is computed. The cluster "directory"
// lists the servers that can serve reads. The cluster "directory writes" lists the masters that can accept writes, and
// is left out if it would list the same servers. The result is nil if the known servers may be only a part of the
// directory.
func (d directoryState) readAndWriteClusters(readers, writers cluster.PollResult[*serverState]) []checks.Cluster {
	if !d.knowsAllServers {
		return nil
	}

	newCluster := func(service string, members []*serverState, able cluster.PollResult[*serverState]) checks.Cluster {
		// On a node, an unseen member would make the platform's own tolerance unknown on every mailstore.
		if remote.IsRun(d.scope) {
			able = d.withoutUnprovenSpares(able)
		}
		return checks.Cluster{
			Check:    failureToleranceCheck,
			Vantage:  d.Vantage,
			Service:  service,
			Needs:    1,
			Members:  cluster.NodeNames(members),
			Able:     cluster.NodeNames(able.Yes),
			Unseen:   cluster.NodeNames(able.Unseen),
			Requires: failoverNeeds(d.Vantage).Of(cluster.NodeNames(members)),
		}
	}

	clusters := []checks.Cluster{newCluster(checkid.Directory, d.Members, readers)}
	clusters[0].Statuses = xslices.Map(d.Members, d.statusOf)

	// If writes may be failing already, the number of writable masters predicts nothing.
	if len(d.findWriteRefusal(writers).masters) > 0 {
		return clusters
	}
	if d.knowsWriters() && (len(d.masters()) < len(d.Members) || len(writers.Yes) != len(readers.Yes)) {
		clusters = append(clusters, newCluster("directory writes", d.masters(), writers))
	}
	return clusters
}

// withoutUnprovenSpares returns the poll with the servers that may not replicate as unseen. One server stays, because the
// directory evidently works.
func (d directoryState) withoutUnprovenSpares(able cluster.PollResult[*serverState]) cluster.PollResult[*serverState] {
	unproven := d.withoutSignOfReplication(able.Yes)
	if len(unproven) > 0 && len(unproven) == len(able.Yes) {
		unproven = unproven[1:]
	}

	able.Yes = xslices.Filter(able.Yes, func(server *serverState) bool { return !slices.Contains(unproven, server) })
	able.Unseen = slices.Concat(able.Unseen, unproven)
	return able
}

// describeAvailability returns a text that says how many LDAP servers respond, and why each unusable server cannot take
// over. It also returns the remedies for the unusable servers.
func (d directoryState) describeAvailability(readers cluster.PollResult[*serverState]) (checks.Text, checks.Remedy) {
	responding := cluster.Poll(d.Members, (*serverState).isResponding)
	respondingMasters := xslices.Filter(responding.Yes, (*serverState).isMaster)
	facts := []checks.Text{checks.Textf("a response from %d of %d servers and %d of %d masters",
		len(responding.Yes), len(d.Members), len(respondingMasters), len(d.masters()))}
	if !d.knowsWriters() {
		facts[0] = checks.Textf("a response from %d of %d servers", len(responding.Yes), len(d.Members))
	}

	var remedy checks.Remedy
	for _, server := range responding.No {
		facts = append(facts, checks.Textf("%s %s", server.Name, server.LDAP.Contact))
		remedy = remedy.Then(d.unresponsiveServerRemedy(server))
	}
	for _, server := range responding.Yes {
		if failure, ok := d.explainUnusableServer(server); ok {
			facts = append(facts, failure.Message)
			remedy = remedy.Then(failure.Remedy)
		}
	}

	if len(readers.Unseen) > 0 {
		facts = append(facts, checks.Textf("%d could not be checked", len(readers.Unseen)))
	}
	return checks.JoinTexts(facts, "; "), remedy
}

// judgeSpareServers returns the verdict on how many servers are left for reads and for writes. It is unknown if the
// platform may have servers that were not probed.
func (d directoryState) judgeSpareServers(readers, writers cluster.PollResult[*serverState]) checks.Finding {
	masterCount := len(d.masters())
	hasSpareReader := readers.AtLeast(2)
	hasEnoughWriters := writers.AtLeast(min(2, masterCount))
	refusal := d.findWriteRefusal(writers)
	unproven := d.withoutSignOfReplication(readers.Yes)
	withFullLog := xslices.Filter(writers.Yes, d.hasFullAccessLog)

	switch {
	case !d.knowsAllServers:
		return unknownServerList(d.scope, failureToleranceCheck, d, directoryTarget)
	case remote.IsRun(d.scope) && writers.None() == cluster.Yes && slices.ContainsFunc(writers.No, d.isCutOffFromReplication):
		return failureToleranceCheck.Fail(d, directoryTarget, "the LDAP masters do not replicate, so none can replace another")
	case readers.None() == cluster.Yes:
		finding := failureToleranceCheck.Fail(d, directoryTarget, "no LDAP server is responding")
		finding = headline.Mark(finding, "no LDAP server responds", "LDAP responds again")
		return d.markOutageIfNoneServes(finding, d.serversFromAllVantages)
	case writers.AtLeast(1) == cluster.No && d.knowsWriters():
		finding := failureToleranceCheck.Fail(d, directoryTarget,
			"no LDAP master is accepting changes, so the directory is read-only")
		finding = headline.Mark(finding, "LDAP is read-only", "LDAP accepts changes again")
		return d.markOutageIfNoneServes(finding, xslices.Filter(d.serversFromAllVantages, (*serverState).isMaster))
	case len(refusal.masters) > 0:
		return d.reportWriteRefusal(refusal)
	case hasSpareReader == cluster.No && d.countUsableFromAnyNode() > 1:
		return failureToleranceCheck.Fail(d, directoryTarget,
			"%s can use only one LDAP server, although other nodes can use more", d.Vantage)
	case hasSpareReader == cluster.No && remote.IsRun(d.scope):
		return failureToleranceCheck.Fail(d, directoryTarget, "only one of the %d LDAP servers is usable", len(d.Members))
	case hasSpareReader == cluster.Yes && !d.knowsWriters() && len(unproven) > 0:
		return d.passWithoutProof(readers, unproven)
	case hasSpareReader == cluster.Yes && !d.knowsWriters():
		return failureToleranceCheck.Pass(d, directoryTarget,
			"LDAP can lose %d of its %d servers and still be read", len(readers.Yes)-1, len(d.Members))
	case hasSpareReader == cluster.No:
		return failureToleranceCheck.Fail(d, directoryTarget,
			"only one LDAP server is usable, and losing it would stop Carbonio")
	case len(withFullLog) > 0:
		return failureToleranceCheck.Fail(d, directoryTarget,
			"new LDAP changes on %s have no second copy, so a failover would lose them", formatNodes(withFullLog))
	case hasEnoughWriters == cluster.No:
		return failureToleranceCheck.Fail(d, directoryTarget,
			"only one LDAP master is writable, and losing it would make the directory read-only")
	case hasSpareReader == cluster.Unknown || hasEnoughWriters == cluster.Unknown:
		return failureToleranceCheck.Unknown(d, directoryTarget,
			"redundancy is unknown because LDAP on %s could not be checked", formatNodes(readers.Unseen))
	}

	if masterCount == 1 {
		return summary.With(failureToleranceCheck.Pass(d, directoryTarget,
			"%d of %d LDAP servers respond, but LDAP becomes read-only if its only master fails", len(readers.Yes), len(d.Members)), noPromise{})
	}
	if len(unproven) > 0 {
		return d.passWithoutProof(readers, unproven)
	}

	spare := len(readers.Yes) - 1
	if slices.ContainsFunc(writers.Yes, func(m *serverState) bool { return d.stateWithReadableConfig(m).Config == nil }) {
		return failureToleranceCheck.Pass(d, directoryTarget,
			"LDAP can lose %d of its %d servers, but a login is needed to check whether each master accepts "+
				"changes",
			spare, len(d.Members))
	}
	return failureToleranceCheck.Pass(d, directoryTarget,
		"LDAP can lose %d of its %d servers and stays writable as long as one of the %d masters is up",
		spare, len(d.Members), len(writers.Yes))
}

// noPromise marks a pass of directory.tolerance that does not claim that LDAP can lose a server.
type noPromise struct{}

// passWithoutProof returns the finding for servers that show no fault, but of which some may not replicate.
func (d directoryState) passWithoutProof(readers cluster.PollResult[*serverState], unproven []*serverState) checks.Finding {
	pass := failureToleranceCheck.Pass(d, directoryTarget,
		"%d of %d LDAP servers respond, but this run has not seen that new changes reach %s",
		len(readers.Yes), len(d.Members), formatNodes(unproven))
	return summary.With(pass, noPromise{})
}

// withoutSignOfReplication returns those of the servers that should receive changes, but on which no node has seen an open
// link or a test entry. Equal CSNs are no such sign, because idle clones have them too.
func (d directoryState) withoutSignOfReplication(servers []*serverState) []*serverState {
	return xslices.Filter(servers, func(server *serverState) bool {
		hasOpenLink := slices.ContainsFunc(d.serversFromAllVantages, func(state *serverState) bool {
			return state.Name == server.Name && slices.ContainsFunc(state.Last.Links, replicationLink.isInPersistPhase)
		})
		return !hasOpenLink && !slices.Contains(d.canaryReceivers, server.Name) && !d.isOnlyMaster(server)
	})
}

// countUsableFromAnyNode returns the number of servers that any probing node could use for reads.
func (d directoryState) countUsableFromAnyNode() int {
	return len(xslices.SortedUnique(cluster.NodeNames(cluster.Poll(d.serversFromAllVantages, d.canServeReads).Yes)))
}

// markOutageIfNoneServes marks the finding as an outage if none of the given LDAP servers can serve reads. Otherwise it
// returns the finding unchanged. The servers' states may come from any probing node.
func (d directoryState) markOutageIfNoneServes(finding checks.Finding, servers []*serverState) checks.Finding {
	if len(cluster.Poll(servers, d.canServeReads).Yes) > 0 {
		return finding
	}
	return finding.AsOutage()
}

// isCutOffFromReplication reports whether the server is known to take no part in replication. Either it has never
// finished copying the other servers' data, or it is configured to replicate from none of them. Such a server cannot
// replace a lost one, even if it responds.
func (d directoryState) isCutOffFromReplication(server *serverState) bool {
	known := d.stateWithReadableConfig(server)
	switch {
	case len(d.Members) < 2 || known.Config == nil || known.Last == nil:
		return false
	case slices.ContainsFunc(d.separations, func(s separation) bool { return s.source().Name == server.Name }):
		return false // It is the other server that is cut off from this one.
	case known.hasNeverSynced():
		return true
	case d.isOnlyMaster(server):
		return false
	case !d.knowsAllServers, server.isTyped():
		// If not all servers are known, only a server with no agreement at all is known to be isolated.
		// Any agreement may point to a valid server that was not probed.
		return len(known.Config.Agreements) == 0
	}

	return !slices.ContainsFunc(d.Members, func(other *serverState) bool {
		return other != server && d.hasAgreementWith(known, other)
	})
}

// canServeReads reports whether clients could use the server for reads.
func (d directoryState) canServeReads(server *serverState) cluster.Tristate {
	responding := server.isResponding()
	if responding == cluster.Yes && d.isCutOffFromReplication(server) {
		return cluster.No
	}
	if responding == cluster.Yes && remote.IsRun(d.scope) && len(d.Members) > 1 && !server.hasReadableCSNs() {
		return cluster.Unknown // Nothing shows that it holds a copy of the directory.
	}
	return responding
}

// canAcceptWrites reports whether clients could use the master for writes.
// If no node could read its configuration, a responding master is assumed to accept them.
func (d directoryState) canAcceptWrites(master *serverState) cluster.Tristate {
	if d.refusesWrites(master) {
		return cluster.No
	}
	return d.canServeReads(master)
}

// refusesWrites reports whether the master responds, but is known to refuse changes. A full access log refuses none.
func (d directoryState) refusesWrites(master *serverState) bool {
	known := d.stateWithReadableConfig(master)

	hasFullDatabase := known.Last != nil && slices.ContainsFunc(known.Last.Databases, func(database databaseUsage) bool {
		return !known.isAccessLog(database) && d.isDatabaseFull(database)
	})
	actsAsReplica := known.Config != nil && len(known.Config.Agreements) > 0 && !known.Config.MultiMaster
	isRestricted := len(known.describeWriteRestrictions()) > 0

	return master.isResponding() == cluster.Yes && (hasFullDatabase || actsAsReplica || isRestricted)
}

// explainUnusableServer returns a failure that explains why a responding LDAP server cannot take over, and whether
// there is such a failure. It judges four other checks itself: write access, database space, replication agreements and
// missing changes. Their regular findings may not exist, because the user may not have selected those checks, or they
// may not apply to the probing node.
func (d directoryState) explainUnusableServer(server *serverState) (checks.Finding, bool) {
	isUnusable := d.canServeReads(server) == cluster.No || server.isMaster() && (d.refusesWrites(server) || d.hasFullAccessLog(server))
	if !isUnusable {
		return checks.Finding{}, false
	}

	if separation, isSeparate := d.separationOf(server.Name); isSeparate {
		return d.reportSeparation(separation), true
	}

	// Use the server's data from a probing node that could read the server's configuration.
	known := d.stateWithReadableConfig(server)
	d.Members = slices.Clone(d.Members)
	d.Members[slices.Index(d.Members, server)] = known

	for _, finding := range []checks.Finding{
		d.judgeWritable(known),
		d.judgeDatabaseSpace(known),
		d.judgeAgreements(known),
		d.judgeCSN(known, d.newestCSNsAtFirstRead()),
	} {
		if finding.Status == checks.Fail {
			return finding, true
		}
	}
	return checks.Finding{}, false
}
