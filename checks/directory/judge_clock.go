package directory

import (
	"maps"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// judgeFutureCSNs checks that no change is dated in the future, by the clock of the probing node.
// After such a change, the master gives its next changes lower CSNs, and the other servers ignore them.
func (d directoryState) judgeFutureCSNs() checks.Finding {
	readable := xslices.Filter(d.Members, (*serverState).hasReadableCSNs)
	if len(readable) == 0 {
		first := d.Members[0]
		unknown := futureCSNCheck.Unknown(d, directoryTarget,
			"no LDAP server reported its latest change, and the query to %s failed because %s",
			first.Name, first.reasonForMissingData(first.Last.CSNError))
		return cluster.CausedByMembers(unknown, reachableCheck, d.Members)
	}
	if xslices.All(readable, func(server *serverState) bool { return len(server.Last.CSNs) == 0 }) {
		if len(d.Members) == 1 {
			return d.skipForSingleServer(futureCSNCheck, d.Members[0])
		}
		return futureCSNCheck.Unknown(d, directoryTarget, "no LDAP server returns a contextCSN")
	}

	future := d.futureCSNs(readable)
	if len(future) == 0 {
		return futureCSNCheck.Pass(d, directoryTarget, "no LDAP change is dated in the future")
	}

	// A change that is dated in the future affects only the masters that still use the server ID of that change.
	affected := xslices.Filter(d.masters(), func(master *serverState) bool {
		return slices.ContainsFunc(d.stateWithReadableConfig(master).serverIDs(), func(id string) bool {
			return future[id] != ""
		})
	})
	allIDsKnown := xslices.All(d.masters(), func(m *serverState) bool {
		return d.stateWithReadableConfig(m).Config != nil
	})
	if remote.IsRun(d.scope) {
		// A typed server may have no ID, and the master that made the change may not have been typed.
		allIDsKnown = d.knowsAllServers && d.knowsWriters() && xslices.All(d.masters(), (*serverState).hasValidServerID)
	}
	if len(affected) == 0 && allIDsKnown {
		return futureCSNCheck.Pass(d, directoryTarget,
			"a change is dated in the future, but it comes from a server ID that is no longer in use")
	}
	return d.reportFutureCSNs(future, affected, readable[0].Last.At)
}

// futureCSNs returns the change sequence numbers that lay too far in the future when they were read.
// It keeps the newest one of each server ID.
func (d directoryState) futureCSNs(servers []*serverState) csnVector {
	tolerance := time.Duration(futureCSNToleranceSetting.Value(d.scope))

	future := csnVector{}
	for _, server := range servers {
		for serverID, csn := range d.latestCSNs(server) {
			if csnTime(csn).Sub(server.Last.At) > tolerance {
				future[serverID] = max(future[serverID], csn)
			}
		}
	}
	return future
}

// reportFutureCSNs returns the failure for changes whose change sequence numbers are dated in the future. The remedy
// gives each affected master a new server ID, so that the master's next changes replicate again. A remote run returns a
// warning instead, because nothing has checked this machine's clock.
func (d directoryState) reportFutureCSNs(future csnVector, affected []*serverState, now time.Time) checks.Finding {
	var ids []string
	var evidence checks.TextLines
	for _, serverID := range slices.Sorted(maps.Keys(future)) {
		id := formatServerID(serverID)
		ids = append(ids, id)
		date := checks.Amount(csnTime(future[serverID]).Format(time.DateTime))
		evidence = append(evidence, checks.Textf("server ID %s: %s UTC", id, date))
	}
	latest := checks.Amount(now.UTC().Format(time.DateTime))

	if remote.IsRun(d.scope) {
		return futureCSNCheck.Warn(d, directoryTarget,
			"the latest LDAP change from server ID %s is dated in the future, so either that master's clock or this machine's clock is wrong",
			english.List(ids)).
			Got("%s", evidence).
			Want("no later than %s UTC", latest).
			WithRemedy(checks.Fixf("Compare the clocks of this machine and of every master. If a master's clock was ahead, " +
				"later changes may have been lost, so export every server with slapcat, and compare the exports."))
	}

	// A change can appear to be in the future because the probing node's clock is wrong, or because a master's is.
	causes := []checks.FindingRef{checks.ClockOffsetRef(d.Vantage)}
	var remedy checks.Remedy
	for _, master := range affected {
		causes = append(causes, checks.ClockOffsetRef(master.Name))
		remedy = remedy.Then(
			checks.Fixf("First correct the clock on %s.", master.Name).InspectOn(master.Name, "timedatectl"),
			d.newServerIDRemedy(master),
			checks.Fixf("Run the checks again. If entries are missing, the check directory.entries shows how to restore them.").
				InspectOn(master.Name, "carbonio-check directory"),
		)
	}

	return futureCSNCheck.Fail(d, directoryTarget,
		"the latest LDAP change from server ID %s is dated in the future, so the other servers will ignore that master's "+
			"updates until then",
		english.List(ids)).
		Got("%s", evidence).
		Want("no later than %s UTC", latest).
		WithRemedy(remedy).
		CausedBy(causes...)
}
