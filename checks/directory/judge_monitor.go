package directory

import (
	"cmp"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// maxReconnectDelay is the longest time for which a disconnected replication link counts as waiting to reconnect.
// Carbonio's agreements retry every minute (ldapenable-mmr.pl), and the rest is a margin.
const maxReconnectDelay = 70 * time.Second

// judgeLinksInMonitor checks that all of a server's replication links are up, according to cn=monitor.
func (d directoryState) judgeLinksInMonitor(server *serverState) checks.Finding {
	switch {
	case d.knowsAllServers && len(d.Members) == 1:
		return d.skipForSingleServer(replicationLinksCheck, server)
	case d.knowsAllServers && d.isOnlyMaster(server):
		return d.skipAsOnlyServerOfKind(replicationLinksCheck, server,
			"master, so it does not replicate from another server")
	case server.isResponding() != cluster.Yes:
		return d.unknownForServer(replicationLinksCheck, server)
	case server.polls():
		return replicationLinksCheck.Skip(d, server.Name, "%s polls for changes (refreshOnly), so it keeps no connection open", server.Name)
	case !server.hasMonitorData():
		return d.unknownForServer(replicationLinksCheck, server, server.LoginError, server.Last.MonitorError)
	}

	if links := server.Last.Links; len(links) > 0 {
		return d.judgeLinks(server).Got("%s", checks.TextLines(xslices.Map(links, replicationLink.describe)))
	}

	if d.isOnlyMaster(server) {
		return unknownServerList(d.scope, replicationLinksCheck, d, server.Name)
	}
	if server.Config != nil && len(server.Config.Agreements) == 0 {
		finding := replicationLinksCheck.Fail(d, server.Name, "%s has no LDAP replication connection", server.Name).
			CausedBy(syncAgreementsCheck.Ref(server.Name))
		return headline.Mark(finding, "LDAP replication is down", "LDAP replication runs again")
	}
	return d.unknownForServer(replicationLinksCheck, server, newProbeError(
		"cn=monitor lists no replication connection"))
}

// judgeLinks sorts a server's links by their condition, and returns the finding for the worst condition.
func (d directoryState) judgeLinks(server *serverState) checks.Finding {
	var broken, neverStarted, refreshing, awaitingReconnect []string
	var causes []checks.FindingRef
	var lostProvider *serverState
	for _, link := range server.Last.Links {
		provider := d.serverAtURL(link.Provider)
		switch {
		case link.isInPersistPhase():
			continue
		case link.Connected:
			refreshing = append(refreshing, link.Provider)
		case d.hasOwnChangesButNoneFrom(server, provider):
			neverStarted = append(neverStarted, provider.Name)
		case d.isAwaitingReconnect(server, link):
			awaitingReconnect = append(awaitingReconnect, provider.Name)
		default:
			broken = append(broken, link.Provider)
			causes = append(causes, brokenLinkCauses(server, provider)...)
			lostProvider = provider
			if provider == nil && server.isTyped() {
				// The link may lead to any of the typed servers, under another name.
				for _, other := range d.Members {
					causes = append(causes, reachableCheck.Ref(other.Name))
				}
			}
		}
	}

	node := server.Name
	var finding checks.Finding
	switch {
	case len(broken) > 0:
		finding = replicationLinksCheck.Fail(d, node, "the LDAP replication %s from %s to %s %s down",
			checks.Amount(english.ByCount(len(broken), "connection", "connections")), node, english.List(broken),
			checks.Amount(english.ByCount(len(broken), "is", "are"))).
			WithRemedy(diagnoseLinkRemedy(node)).
			CausedBy(causes...).
			CausedBy(outOfSpaceCauses(node)...)
		finding = headline.Mark(finding, "LDAP replication is down", "LDAP replication runs again")
		finding = d.blamePassword(finding, node)
		if len(broken) == 1 && lostProvider != nil {
			finding = d.markBrokenConnection(finding, server, lostProvider)
		}
	case len(neverStarted) > 0:
		finding = replicationLinksCheck.Warn(d, node,
			"LDAP on %s is not replicating from %s yet because nothing has been written since the servers were set up",
			node, english.List(neverStarted)).
			WithRemedy(d.canaryRemedy())
	case len(refreshing) > 0:
		finding = replicationLinksCheck.Warn(d, node,
			"%s is still copying LDAP data from %s", node, english.List(refreshing))
	case len(awaitingReconnect) > 0:
		finding = replicationLinksCheck.Warn(d, node,
			"LDAP on %s has not yet reconnected to %s, which recently restarted",
			node, english.List(awaitingReconnect)).
			WithRemedy(waitForReconnectRemedy)
	default:
		return replicationLinksCheck.Pass(d, node, "all LDAP replication connections on %s are up", node)
	}
	return finding.Want("an open connection in the Persist phase")
}

// refusedLoginPattern matches slapd's lines about a provider that has rejected the password (config.c and syncrepl.c).
var refusedLoginPattern = lazyregexp.New(`bind_s failed \(49\)|\brc 49\b`)

// isLoginRefused returns whether a server's last error is a rejected replication password.
func (d directoryState) isLoginRefused(node string) cluster.Tristate {
	switch lines := d.localServers[node].ErrorLines; {
	case len(lines) == 0:
		return cluster.Unknown
	case slices.ContainsFunc(lines, refusedLoginPattern.MatchString):
		return cluster.Yes
	}
	return cluster.No
}

// blamePassword returns the problem of a server that does not replicate with a rejected password as a possible cause,
// unless the server has logged another.
func (d directoryState) blamePassword(problem checks.Finding, node string) checks.Finding {
	switch d.isLoginRefused(node) {
	case cluster.No:
		return problem
	case cluster.Yes:
		problem = problem.WithRemedy(agreementPasswordsRemedy(node).Then(showSyncreplLogRemedy(node)))
	case cluster.Unknown:
	}
	return problem.CausedBy(fault.RefusedReplication.On(node).Ref())
}

// markBrokenConnection returns the failure of a consumer that receives nothing from its provider. The failure is marked
// as a broken connection if both servers run, and neither has a fault that would explain it.
func (d directoryState) markBrokenConnection(failure checks.Finding, consumer, provider *serverState) checks.Finding {
	hasOwnFault := func(server *serverState) bool {
		findings := []checks.Finding{d.judgeServerID(server), d.judgeAgreements(server), d.judgeDatabaseSpace(server)}
		return server.isResponding() != cluster.Yes || server.hasNeverSynced() ||
			slices.ContainsFunc(findings, func(finding checks.Finding) bool { return finding.Status == checks.Fail })
	}

	if consumer == provider || len(d.separations) > 0 || hasOwnFault(consumer) || hasOwnFault(provider) ||
		d.isLoginRefused(consumer.Name) == cluster.Yes {
		return failure
	}
	return fault.MarkBroken(failure, consumer.Name, provider.Name, int(provider.port()))
}

// hasOwnChangesButNoneFrom reports whether an LDAP server (the consumer) holds changes of its own, but none from the
// server that it should replicate from (the provider). slapd refuses to start replicating (LDAP result 53) if the
// consumer has a replication state and the provider has none. One write on the provider resolves that.
func (d directoryState) hasOwnChangesButNoneFrom(consumer, provider *serverState) bool {
	gaps := d.findMissingChanges(consumer)
	return len(consumer.Last.CSNs) > 0 && d.findDivergedServer(consumer) == nil && slices.ContainsFunc(gaps, func(gap csnGap) bool {
		return gap.existsOnlyOnWriter() && gap.sources[0] == provider
	})
}

// isAwaitingReconnect reports whether a replication link is down only because the server at its other end restarted.
// That is the case if the last attempt to connect was before the restart, and the next attempt is due soon. An upcoming
// attempt alone proves nothing, because a link with a wrong password also keeps retrying.
func (d directoryState) isAwaitingReconnect(consumer *serverState, link replicationLink) bool {
	provider := d.serverAtURL(link.Provider)
	if link.Connected || provider == nil {
		return false
	}

	providerStart, startErr := time.Parse(ldapTimeLayout, provider.StartTime)
	lastAttempt, lastErr := time.Parse(ldapTimeLayout, link.LastConnect)
	nextAttempt, nextErr := time.Parse(ldapTimeLayout, link.NextConnect)
	if cmp.Or(startErr, lastErr, nextErr) != nil {
		return false
	}

	now := consumer.Last.At
	if remote.IsRun(d.scope) {
		now = providerStart // This machine's clock may be wrong.
	}
	return !lastAttempt.After(providerStart) && nextAttempt.Sub(now).Abs() < maxReconnectDelay
}

// brokenLinkCauses returns the findings that could explain a broken link.
// provider is nil if the link points to a server outside the platform.
func brokenLinkCauses(consumer, provider *serverState) []checks.FindingRef {
	if provider == nil {
		return []checks.FindingRef{syncAgreementsCheck.Ref(consumer.Name)}
	}

	// A lack of space is a possible cause, because a provider with a full access log closes replication connections.
	causes := append([]checks.FindingRef{reachableCheck.Ref(provider.Name)}, outOfSpaceCauses(provider.Name)...)

	// The server at either end of the broken replication link can be the cause. A server without any change sequence
	// number (CSN) has no changes to offer, which breaks its replication links in both directions.
	for _, server := range []*serverState{consumer, provider} {
		if server.hasNeverSynced() {
			causes = append(causes, csnCheck.Ref(server.Name))
		}
	}
	return causes
}

// describe returns a sentence about the link's state, its phase and its last contact.
func (l replicationLink) describe() checks.Text {
	contact := describeLDAPTime(l.LastContact, "the last contact was at ", "there has been no contact yet")
	if l.Connected {
		return checks.Textf("the connection to %s is up in the %s phase; %s", l.Provider, l.Phase, contact)
	}

	retry := describeLDAPTime(l.NextConnect, "the next attempt is at ", "no attempt is scheduled")
	return checks.Textf("the connection to %s is down in the %s phase; %s, and %s", l.Provider, l.Phase, contact, retry)
}

// describeLDAPTime returns the prefix followed by an LDAP timestamp in readable form, or ifNever if there is no such
// time. slapd uses the year 1 to mean "never".
func describeLDAPTime(timestamp, prefix string, ifNever checks.Amount) checks.Amount {
	at, err := time.Parse(ldapTimeLayout, timestamp)
	if err != nil || at.Year() <= 1 {
		return ifNever
	}
	return checks.Amount(prefix + at.Format(time.DateTime))
}
