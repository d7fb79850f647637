package discovery

import (
	"strings"

	"carbonio-check/checks"
)

// meshSnapshotPath is where the Consul agent records the members that it has seen, so that it can rejoin them after a
// restart. A line has the form "alive: NAME ADDRESS:PORT" (source: serf/snapshot.go in hashicorp/serf).
const meshSnapshotPath = "/var/lib/service-discover/data/serf/local.snapshot"

// hasMeshPeers reports whether this node's Consul agent remembers another member. Every Carbonio server has an agent.
// A member needs both another name and another address, because this node may have been renamed or moved.
func hasMeshPeers(host checks.Host) bool {
	snapshot, _ := host.ReadFile(meshSnapshotPath) // Without the file, the node's components decide.

	var members [][]string
	for line := range strings.Lines(snapshot) {
		if fields := strings.Fields(line); len(fields) == 3 && fields[0] == "alive:" {
			members = append(members, fields[1:])
		}
	}

	for _, member := range members {
		if member[0] != members[0][0] && member[1] != members[0][1] {
			return true
		}
	}
	return false
}
