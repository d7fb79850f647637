package directory

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/remoteview"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/x/xslices"
)

// judgeServerID checks that a master has exactly one server ID, and that no other master has the same.
func (d directoryState) judgeServerID(server *serverState) checks.Finding {
	node := server.Name
	switch {
	case server.Replica:
		return serverIDCheck.Skip(d, node, "%s is a replica, which needs no server ID", node)
	case d.isOnlyMaster(server):
		return d.skipAsOnlyServerOfKind(serverIDCheck, server, "master, which needs no server ID")
	case server.Config == nil:
		return d.unknownForServer(serverIDCheck, server, server.ConfigError)
	case slices.ContainsFunc(d.masters(), (*serverState).hasUnmatchedServerIDs):
		const reason = "olcServerID has other names or ports than --servers"
		return remoteview.NotChecked(serverIDCheck.Skip(d, node, reason), "LDAP server IDs", reason)
	}

	if !server.hasValidServerID() {
		finding := serverIDCheck.Fail(d, node, "%s has no valid LDAP server ID", node).
			Got("%s", strings.Join(server.Config.ServerIDs, ", ")).
			Want("one unique olcServerID of 1 or higher").
			WithRemedy(d.repairServerIDRemedy(server))
		return headline.Mark(finding, "LDAP has no valid server ID", "LDAP now has a server ID")
	}
	id := server.serverIDs()[0]

	sameID := cluster.Poll(d.otherMasters(server), func(other *serverState) cluster.Tristate {
		if other.Config == nil {
			return cluster.Unknown
		}
		return cluster.FromBool(slices.Contains(other.serverIDs(), id))
	})
	if len(sameID.Yes) > 0 {
		return d.reportDuplicateServerID(server, sameID.Yes[0], id)
	}
	if len(sameID.Unseen) > 0 {
		finding := serverIDCheck.Unknown(d, node,
			"could not confirm that the LDAP server ID of %s (%s) is unique, because %s could not be queried", node, formatServerID(id), formatNodes(sameID.Unseen))
		return cluster.CausedByMembers(finding, reachableCheck, sameID.Unseen)
	}
	return serverIDCheck.Pass(d, node, "%s has a unique LDAP server ID (%s)", node, formatServerID(id))
}

// reportDuplicateServerID returns the failure for a master that has the same server ID as another master. Each of the
// two masters gets such a failure. Both failures have the same cause and the same remedy, in which the master that
// comes first in the inventory keeps the ID.
func (d directoryState) reportDuplicateServerID(server, other *serverState, id string) checks.Finding {
	finding := serverIDCheck.Fail(d, server.Name,
		"%s and %s have the same LDAP server ID, so they ignore each other's changes", server.Name, other.Name).
		Got("%s", formatServerID(id)).
		Want("a unique server ID for each master")

	toRenumber := server
	if slices.Index(d.Members, server) < slices.Index(d.Members, other) {
		toRenumber = other
		finding = finding.CausedBy(serverIDCheck.Ref(other.Name))
	}
	return finding.WithRemedy(d.repairServerIDRemedy(toRenumber))
}

// repairServerIDRemedy returns the remedy for a master with a missing or duplicate ID. Each server may have missed
// changes, even if the entry counts agree. The new ID is only advice, because the servers may then resynchronize, which
// deletes the entries that only one of them has.
func (d directoryState) repairServerIDRemedy(master *serverState) checks.Remedy {
	id := d.unusedServerID(master)
	return exportEntriesRemedy(d.respondingServers()).Then(
		d.unreadServerIDsAdvice(id),
		checks.Fixf("Each master may have missed changes. Follow %s, and give %s the server ID %d during that procedure.",
			repairProcedure, master.Name, id),
	)
}

// newServerIDRemedy returns the commands that export a master's entries and give it a new server ID.
func (d directoryState) newServerIDRemedy(master *serverState) checks.Remedy {
	id := d.unusedServerID(master)
	return d.unreadServerIDsAdvice(id).Then(
		checks.Fixf("Export the entries of %s, and give it the server ID %d."+rootPasswordHint,
			master.Name, id).
			RunOn(master.Name, "%s &&\n%s", exportEntriesCommand,
				modifyConfigCommand(replaceAttributeLDIF(shell.Commandf("cn=config"), "olcServerID", id))))
}

// unusedServerID returns an ID for the master that no known master or change sequence number uses. Each master picks
// from its own series of IDs, so two masters never get the same one. The series starts at the master's position in the
// server list, and advances by the number of servers.
func (d directoryState) unusedServerID(master *serverState) int {
	usedIDs := slices.Collect(maps.Keys(d.newestCSNsAtFirstRead()))
	for _, server := range d.Members {
		usedIDs = append(usedIDs, d.stateWithReadableConfig(server).serverIDs()...)
	}

	id := slices.Index(cluster.NodeNames(d.Members), master.Name) + 1
	for slices.Contains(usedIDs, fmt.Sprintf("%03x", id)) {
		id += len(d.Members)
	}
	return id
}

// unreadServerIDsAdvice returns a caution if the ID of some master is unknown, and nil otherwise.
func (d directoryState) unreadServerIDsAdvice(id int) checks.Remedy {
	unread := xslices.Filter(d.masters(), func(m *serverState) bool { return m.Config == nil })
	if len(unread) == 0 {
		return nil
	}
	return checks.Fixf("First make sure that %s does not have ID %d.", cluster.NodeNames(unread), id)
}
