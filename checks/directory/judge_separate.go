package directory

// A master that was installed anew responds, accepts the platform's passwords and has a contextCSN, but holds a
// directory of its own. Its CSNs resemble those of a master in a new pair, where each has only the changes of its own
// setup until the first real write.

import (
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
)

// maxSetupDuration is how far apart the changes that two masters make during their setup may be. The limit is this
// project's policy.
const maxSetupDuration = time.Hour

// findUnsharedMaster returns another master of whose changes the given master has none, although that cannot be due to
// their setup or to a copy in progress. It returns nil if there is none.
func (d directoryState) findUnsharedMaster(server *serverState) *serverState {
	if !server.isMaster() || !server.hasReadableCSNs() || len(server.Last.CSNs) == 0 || server.isInSyncreplRefresh() {
		return nil
	}
	if server.Last.At.Sub(server.First.At) < maxConvergenceWait/2 || d.hasChangesOfOtherMaster(server) {
		return nil
	}

	for _, gap := range d.findGaps(server, d.newestCSNsAtFirstRead()) {
		for _, source := range gap.sources {
			if gap.lastCSN == "" && source.isMaster() && d.isBeyondSetup(server, source, gap.serverID) {
				return source
			}
		}
	}
	return nil
}

// hasChangesOfOtherMaster reports whether the master has a CSN that it cannot have made itself. Without a login, its
// server ID is unknown, but no other server can be ahead of it in its own changes.
func (d directoryState) hasChangesOfOtherMaster(server *serverState) bool {
	csns := d.latestCSNs(server)
	newest := d.newestCSNsAtFirstRead()
	ownIDs := server.serverIDs()

	for id, csn := range csns {
		if csn < newest[id] || len(ownIDs) > 0 && !slices.Contains(ownIDs, id) {
			return true
		}
	}
	return len(csns) > 1
}

// isBeyondSetup reports whether the server should have received the source's changes with the given server ID by now.
func (d directoryState) isBeyondSetup(server, source *serverState, serverID string) bool {
	sourceCSNs := d.latestCSNs(source)
	writtenAfterSetup := csnTime(sourceCSNs[serverID]).Sub(csnTime(slices.Max(server.Last.CSNs))) > maxSetupDuration
	hasFewerEntries := server.Last.Entries != nil && source.Last.Entries != nil &&
		server.approximateEntryCount()+1 < source.approximateEntryCount()

	// Two servers with a CSN in common began as copies of one database. Without one, the server is a stranger if it has
	// never had a server ID and has had time to connect, or if the source has already replicated with some master.
	sharesCSN := slices.ContainsFunc(server.Last.CSNs, func(csn string) bool { return slices.Contains(source.Last.CSNs, csn) })
	isOverdue := server.Last.At.Sub(csnTime(sourceCSNs[serverID])) > maxReconnectDelay
	isStranger := !sharesCSN && (len(d.latestCSNs(server)) == 0 && isOverdue || len(sourceCSNs) > 1)

	return isStranger || writtenAfterSetup || hasFewerEntries
}

// reportUnsharedMaster returns the failure for a master that has none of the changes of another. The CSNs do not prove
// which of the two holds the accounts, so the remedy changes neither.
func (d directoryState) reportUnsharedMaster(server, source *serverState) checks.Finding {
	node := server.Name
	countAccounts := fix.AsZextras(`d=$(mktemp -d) && /opt/zextras/libexec/zmslapcat $d && grep -c "^objectClass: zimbraAccount" $d/ldap.bak; rm -r $d`)
	remedy := checks.Fixf("Count the accounts on both masters, to confirm which one holds your data.").
		RunOn(source.Name, "%s", countAccounts).
		RunOn(node, "%s", countAccounts).
		Repeatable().
		Then(checks.Fixf("If %s was installed anew, stop slapd there so that no client uses it. Then set it up again as an "+
			"additional master, with an empty database that it fills from %s. Do not merge the two databases, and leave %[2]s as it is.",
			node, source.Name))

	return csnCheck.Fail(d, node, "%s has none of the changes of %s, so it cannot replace that master", node, source.Name).
		Got("%s", checks.Amount(strings.Join(server.Last.CSNs, "\n"))).
		Want("%s", d.newestCSNsAtFirstRead().format()).
		WithRemedy(remedy).
		CausedBy(outOfSpaceCauses(node)...)
}
