package cluster

import (
	"slices"

	"carbonio-check/checks"
)

// FailureTolerance returns how many more arbitrary members the cluster can lose after losing the given nodes. The lower
// bound assumes that all unobserved members are down, and the upper bound that they are all up. A negative number means
// that the cluster has stopped. Services that the cluster depends on are not considered.
func FailureTolerance(cluster checks.Cluster, lost ...string) (lower, upper int) {
	lower = toleranceGivenAvailableMembers(cluster, Difference(cluster.Able, lost))
	upper = toleranceGivenAvailableMembers(cluster, Difference(slices.Concat(cluster.Able, cluster.Unseen), lost))
	return lower, upper
}

// toleranceGivenAvailableMembers returns the cluster's failure tolerance if exactly the given members are available.
func toleranceGivenAvailableMembers(cluster checks.Cluster, available []string) int {
	countAvailable := func(members []string) int {
		count := 0
		for _, member := range members {
			if slices.Contains(available, member) {
				count++
			}
		}
		return count
	}

	voters := cluster.Voters
	if len(voters) == 0 {
		voters = available
	}

	tolerance := countAvailable(voters) - cluster.Needs
	for _, replicaSet := range cluster.Together {
		tolerance = min(tolerance, countAvailable(replicaSet)-cluster.Least)
	}
	return tolerance
}

// Survives returns whether the cluster keeps working after the given number of further losses, whichever members
// they hit.
func Survives(cluster checks.Cluster, losses int) Tristate {
	lower, upper := FailureTolerance(cluster)
	switch {
	case lower >= losses:
		return Yes
	case upper < losses:
		return No
	}
	return Unknown
}
