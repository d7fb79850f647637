package outages

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// clusterChecks lists what "outages" adds on a member of each cluster: the checks of its quorum and leader, and those that
// name the members at fault. LDAP has neither a quorum nor a leader.
var clusterChecks = map[platform.Component][]string{
	platform.ComponentMesh:      {checks.MeshLeaderID, checks.MeshMembersID},
	platform.ComponentDatabase:  {checks.PostgresLeaderID, checks.PostgresAgreementID, "postgres.paused", "postgres.service"},
	platform.ComponentKafka:     {"kafka.quorum", "kafka.controller", "kafka.tolerance", checks.KafkaBrokersID},
	platform.ComponentZooKeeper: {"zookeeper.mode"},
}

// ClusterChecks returns the IDs of the checks for the clusters that the probing node belongs to.
func ClusterChecks(scope checks.Scope) []string {
	if scope.IsSingleServer() {
		return nil
	}

	var ids []string
	for _, component := range scope.Node(scope.Self().Node).Components {
		ids = append(ids, clusterChecks[component]...)
	}
	if len(ids) == 0 {
		return nil
	}

	// Only the other nodes show whether the silent members are down, or this one is cut off.
	return append(ids, checks.NetworkPingID)
}

// IsClusterCheck reports whether "outages" reports of a check only a stopped or split cluster, and its causes.
func IsClusterCheck(checkID string) bool {
	for _, ids := range clusterChecks {
		if slices.Contains(ids, checkID) {
			return true
		}
	}
	return checkID == checks.NetworkPingID
}
