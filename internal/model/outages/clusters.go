package outages

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// LeaderCheck runs on every node, because each has a Consul agent.
const LeaderCheck = checks.MeshLeaderID

// platformChecks lists what "outages" adds on every node of a platform. They name the Consul servers that are lost, and show
// whether silent nodes are down, or this one is cut off.
var platformChecks = []string{checks.MeshMembersID, checks.NetworkPingID}

// clusterChecks lists what "outages" adds on a member of each other cluster: the checks of its quorum and leader, and those that
// name the members at fault. LDAP has neither a quorum nor a leader.
var clusterChecks = map[platform.Component][]string{
	platform.ComponentDatabase:  {checks.PostgresLeaderID, checks.PostgresAgreementID, "postgres.paused", "postgres.service", "postgres.writes"},
	platform.ComponentKafka:     {"kafka.quorum", "kafka.controller", "kafka.partitions", "kafka.tolerance", checks.KafkaBrokersID},
	platform.ComponentZooKeeper: {"zookeeper.mode"},
}

// ClusterChecks returns the IDs of the checks for the clusters that the probing node belongs to.
func ClusterChecks(scope checks.Scope) []string {
	if scope.IsSingleServer() {
		return nil
	}

	ids := slices.Clone(platformChecks)
	for _, component := range scope.Node(scope.Self().Node).Components {
		ids = append(ids, clusterChecks[component]...)
	}
	return ids
}

// IsClusterCheck reports whether "outages" reports of a check only a stopped or split cluster, harm to users, and their causes.
func IsClusterCheck(checkID string) bool {
	for _, ids := range clusterChecks {
		if slices.Contains(ids, checkID) {
			return true
		}
	}
	return checkID == LeaderCheck || slices.Contains(platformChecks, checkID)
}
