package directory

// A master saves its own contextCSN only now and then. After a crash it seems to lack changes that it has made itself,
// until its next write, or until it has reconnected with another master.
// A master that was restored from a backup has the same CSNs, so only the entries show whether anything is missing.

import (
	"fmt"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/x/xslices"
)

// findMissingChanges returns the gaps that prove a server to lack changes which another one had at the first read.
func (d directoryState) findMissingChanges(server *serverState) []csnGap {
	return xslices.Filter(d.findGaps(server, d.newestCSNsAtFirstRead()), func(gap csnGap) bool { return !d.isOwnGap(server, gap) })
}

// isOwnGap reports whether the changes that a server seems to lack are its own, or are likely to be.
//
// Without a login, the server's ID is unknown, and the CSNs after a crash are like those after replication has stopped.
// The masters are then assumed to have the IDs 1, 2 and so on in the order of their names, as in Carbonio's HA playbook.
func (d directoryState) isOwnGap(server *serverState, gap csnGap) bool {
	isInUseElsewhere := func(other *serverState) bool {
		hasAdvanced := d.parseCSNs(other.First.CSNs)[gap.serverID] < d.latestCSNs(other)[gap.serverID]
		return hasAdvanced || d.stateWithReadableConfig(other).writesAs(gap.serverID)
	}
	if !server.isMaster() || gap.isShrinking || slices.ContainsFunc(gap.sources, isInUseElsewhere) {
		return false
	}

	if known := d.stateWithReadableConfig(server); known.Config != nil {
		return known.writesAs(gap.serverID)
	}
	position := slices.Index(slices.Sorted(slices.Values(cluster.NodeNames(d.masters()))), server.Name)
	return gap.lastCSN != "" && gap.serverID == fmt.Sprintf("%03x", position+1)
}

// judgeOwnGap returns the finding for a master that seems to lack only its own changes.
func (d directoryState) judgeOwnGap(server *serverState, gap csnGap) checks.Finding {
	node := server.Name
	compared := xslices.Filter(d.comparisons, func(c contentsComparison) bool {
		_, hasServer := c.findMaster(func(master masterContents) bool { return master.Name == node })
		return hasServer && c.hasReadAllMasters()
	})
	areEqual := func(c contentsComparison) bool {
		return xslices.All(c.Masters, func(master masterContents) bool { return c.hasNewestEntries(master.Name) })
	}

	switch {
	case slices.ContainsFunc(compared, func(c contentsComparison) bool { return c.Differing > 0 }):
		return d.judgeLaggingServer(server, []csnGap{gap})
	case slices.ContainsFunc(compared, areEqual):
		return csnCheck.Pass(d, node, "%s has the same entries as the other masters, and only its own contextCSN is outdated", node).
			WithMeasurement(lagMetric, 0)
	}

	finding := csnCheck.Unknown(d, node, "LDAP on %s may be missing changes, or its own contextCSN may only be outdated after a crash", node).
		WithEvidence(missingChangesKey, "%s", gap.describe()).
		WithRemedy(checks.Fixf("Run all LDAP checks with a login, to compare the masters' entries. " +
			"If the result stays unknown, export every server with slapcat, and compare the exports.")).
		CausedBy(entryCountCheck.Ref(directoryTarget))
	return withCSNs(finding, d.latestCSNs(server), d.newestCSNsAtFirstRead())
}
