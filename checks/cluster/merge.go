package cluster

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/member"
	"carbonio-check/internal/x/xslices"
)

// Merge combines the reports of several probing nodes into one cluster for each service. A member is available if any
// report says so, and unknown if no report could tell. The leader is kept only if all reports that name a leader agree.
func Merge(clusters []checks.Cluster) []checks.Cluster {
	var services []string
	byService := map[string][]checks.Cluster{}
	for _, cluster := range clusters {
		if byService[cluster.Service] == nil {
			services = append(services, cluster.Service)
		}
		byService[cluster.Service] = append(byService[cluster.Service], cluster)
	}

	return xslices.Map(services, func(service string) checks.Cluster { return mergeReportsOfService(byService[service]) })
}

// mergeReportsOfService combines one or more reports about the same service.
func mergeReportsOfService(reports []checks.Cluster) checks.Cluster {
	merged := checks.Cluster{Check: reports[0].Check, Service: reports[0].Service}
	var unavailable, leaders []string
	for _, report := range reports {
		merged.Members = Union(merged.Members, report.Members)
		merged.Able = Union(merged.Able, report.Able)
		merged.Voters = Union(merged.Voters, report.Voters)
		merged.Rests = Union(merged.Rests, report.Rests)
		merged.Needs = max(merged.Needs, report.Needs)
		merged.Least = max(merged.Least, report.Least)

		for node, obstacle := range report.Obstacles {
			if merged.Obstacles == nil {
				merged.Obstacles = map[string]checks.FindingRef{}
			}
			merged.Obstacles[node] = obstacle
		}

		for _, replicaSet := range report.Together {
			isSameSet := func(known []string) bool { return slices.Equal(known, replicaSet) }
			if !slices.ContainsFunc(merged.Together, isSameSet) {
				merged.Together = append(merged.Together, replicaSet)
			}
		}

		unavailable = Union(unavailable, Difference(Difference(report.Members, report.Able), report.Unseen))
		if report.Leader != "" {
			leaders = Union(leaders, []string{report.Leader})
		}
	}

	merged.Unseen = Difference(Difference(merged.Members, merged.Able), unavailable)
	if len(leaders) == 1 {
		merged.Leader = leaders[0]
	}
	merged.Statuses = mergeStatuses(merged.Members, reports)
	return merged
}

// mergeStatuses returns a status for each member, or nil if no report has any. A member's own node knows best whether it
// runs, and in which role. The lag is the worst that any node has measured.
func mergeStatuses(members []string, reports []checks.Cluster) []member.Status {
	own, others := map[string]member.Status{}, map[string]member.Status{}
	lags := map[string]member.Lag{}
	for _, report := range reports {
		for _, status := range report.Statuses {
			node := status.Node
			if known := others[node]; status.Presence > known.Presence || status.Presence == known.Presence && known.Role == "" {
				others[node] = status
			}
			if node == report.Vantage && status.Presence >= member.Down {
				own[node] = status
			}
			if status.Lag.Compare(lags[node]) > 0 {
				lags[node] = status.Lag
			}
		}
	}
	if len(others) == 0 {
		return nil
	}

	return xslices.Map(members, func(node string) member.Status {
		status := cmp.Or(own[node], others[node])
		status.Node, status.Lag = node, lags[node]
		return status
	})
}

// Union returns the distinct strings of a and b, sorted.
func Union(a, b []string) []string { return xslices.SortedUnique(slices.Concat(a, b)) }

// Difference returns the strings of a that are not in b.
func Difference(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(s string) bool { return slices.Contains(b, s) })
}
