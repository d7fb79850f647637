package directory

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/xslices"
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
	}

	ids := server.serverIDs()
	if len(ids) != 1 || ids[0] == unsetServerID {
		return serverIDCheck.Fail(d, node, "%s has no valid server ID", node).
			Got("%s", strings.Join(server.Config.ServerIDs, ", ")).
			Want("one unique olcServerID of 1 or higher").
			WithRemedy(d.newServerIDAndMergeRemedy(server))
	}
	id := ids[0]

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
			"%s has server ID %s, but the ID of %s is unknown", node, formatServerID(id), formatNodes(sameID.Unseen))
		return cluster.CausedByMembers(finding, reachableCheck, sameID.Unseen)
	}
	return serverIDCheck.Pass(d, node, "%s has the unique server ID %s", node, formatServerID(id))
}

// reportDuplicateServerID returns the failure for a master that has the same server ID as another master. Each of the
// two masters gets such a failure. Both failures have the same cause and the same remedy, in which the master that
// comes first in the inventory keeps the ID.
func (d directoryState) reportDuplicateServerID(server, other *serverState, id string) checks.Finding {
	finding := serverIDCheck.Fail(d, server.Name,
		"%s and %s have the same server ID, so they ignore each other's changes", server.Name, other.Name).
		Got("%s", formatServerID(id)).
		Want("a unique server ID for each master")

	toRenumber := server
	if slices.Index(d.Members, server) < slices.Index(d.Members, other) {
		toRenumber = other
		finding = finding.CausedBy(serverIDCheck.Ref(other.Name))
	}
	return finding.WithRemedy(d.newServerIDAndMergeRemedy(toRenumber))
}

// newServerIDAndMergeRemedy returns the commands that give a master a new ID and then merge the data of all servers.
// The merge is needed even if the entry counts agree, because each server may have missed equally many entries. The
// merge also restarts the servers, whose replication links would otherwise keep using the old ID.
func (d directoryState) newServerIDAndMergeRemedy(master *serverState) checks.Remedy {
	servers := d.respondingServers()
	return exportEntriesRemedy(servers).Then(d.newServerIDRemedy(master), d.mergeEntriesRemedy(servers, servers))
}

// newServerIDRemedy returns the command that gives a master a new server ID. No known master or change sequence number
// uses that ID. Each master picks from its own series of IDs, so two masters never get the same one. The series starts
// at the master's position in the server list, and advances by the number of servers.
func (d directoryState) newServerIDRemedy(master *serverState) checks.Remedy {
	usedIDs := slices.Collect(maps.Keys(d.newestCSNsAtFirstRead()))
	for _, server := range d.Members {
		usedIDs = append(usedIDs, d.stateWithReadableConfig(server).serverIDs()...)
	}

	id := slices.Index(d.Members, master) + 1
	for slices.Contains(usedIDs, fmt.Sprintf("%03x", id)) {
		id += len(d.Members)
	}
	remedy := modifyConfigRemedy(
		checks.Fixf("Give %s the server ID %d. Enter the LDAP root password when prompted.", master.Name, id),
		master.Name, replaceAttributeLDIF(shell.Commandf("cn=config"), "olcServerID", id))

	if unread := xslices.Filter(d.masters(), func(m *serverState) bool { return m.Config == nil }); len(unread) > 0 {
		return checks.Fixf("First make sure that %s does not have ID %d.", cluster.NodeNames(unread), id).Then(remedy)
	}
	return remedy
}
