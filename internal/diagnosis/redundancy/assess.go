package redundancy

import (
	"cmp"
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/remote"
)

// A Visibility tells what becomes of a failure in a run. A judge also returns the failures of checks that were not
// selected.
type Visibility interface {
	// IsReported reports whether the failure will be in the report.
	IsReported(failure checks.Finding) bool
	// IsIgnored reports whether the user has skipped or waived the failure that the probing node would find.
	IsIgnored(failure checks.FindingRef, vantage string) bool
}

// Assess records the obstacles in the clusters, and withdraws the promises that have one. It modifies the elements of
// the slices in modules. If the user would not learn of the obstacle otherwise, the promise becomes a warning instead.
func Assess(scope checks.Scope, modules []judged.Output, visibility Visibility) {
	obstacles := map[*checks.Check]*checks.Finding{}
	for _, s := range assessServices(modules) {
		if obstacles[s.Check] == nil {
			obstacles[s.Check] = s.firstObstacle()
		}
		recordObstacles(modules, s)
	}

	var promises []*checks.Finding
	for finding := range judged.Findings(modules) {
		if finding.Check.Clusters {
			*finding = assessPromise(scope, *finding, obstacles[finding.Check], visibility)
			promises = append(promises, finding)
		}
	}
	warnOnce(promises, visibility)
	mentionSharedHosts(scope, modules, promises)
}

// mentionSharedHosts adds to each promise that stands whether its members share a host, which would fail for all of them.
func mentionSharedHosts(scope checks.Scope, modules []judged.Output, promises []*checks.Finding) {
	for _, module := range modules {
		for _, promise := range promises {
			main := slices.IndexFunc(module.Clusters, func(c checks.Cluster) bool { return c.Check == promise.Check })
			if main < 0 || promise.Status != checks.Pass {
				continue
			}
			if sharing := remote.DescribeSharedHosts(scope, module.Clusters[main].Members); sharing != "" {
				promise.Message = checks.Textf("%s; %s", promise.Message, sharing)
			}
		}
	}
}

// warnOnce leaves each probing node one warning about an obstacle, if possible that of the obstacle's own cluster, and
// withdraws the other promises.
func warnOnce(promises []*checks.Finding, visibility Visibility) {
	type sighting struct {
		obstacle checks.FindingRef
		vantage  string
	}

	warnings := map[sighting][]*checks.Finding{}
	for _, promise := range promises {
		if obstacle, isWarning := failover.ReportedObstacle(promise); isWarning && visibility.IsReported(*promise) {
			key := sighting{obstacle, promise.Vantage}
			warnings[key] = append(warnings[key], promise)
		}
	}

	for key, alike := range warnings {
		kept := max(0, slices.IndexFunc(alike, func(warning *checks.Finding) bool {
			return checkid.SubjectOf(warning.Check.ID) == checkid.SubjectOf(key.obstacle.Check())
		}))
		for _, warning := range slices.Delete(alike, kept, kept+1) {
			*warning = failover.Withdraw(*warning, key.obstacle)
		}
	}
}

// assessServices returns the clusters of all modules with their obstacles.
func assessServices(modules []judged.Output) []*service {
	var reports []checks.Cluster
	for _, module := range modules {
		reports = append(reports, module.Clusters...)
	}

	failuresByCheck := map[*checks.Check]*checks.Finding{}
	for finding := range judged.Findings(modules) {
		if finding.Status == checks.Fail && !finding.Sums {
			failuresByCheck[finding.Check] = cmp.Or(failuresByCheck[finding.Check], finding)
		}
	}

	services := mergeServices(reports, failuresByCheck)
	findObstacles(services, newFailureIndex(modules))
	return services
}

// recordObstacles adds the service's obstacles to every report of its cluster.
func recordObstacles(modules []judged.Output, s *service) {
	if len(s.obstacles) == 0 {
		return
	}

	obstacles := map[string]checks.FindingRef{}
	for member, failure := range s.obstacles {
		obstacles[member] = fault.RefOf(failure)
	}
	for _, module := range modules {
		for i := range module.Clusters {
			if report := &module.Clusters[i]; report.Service == s.Service {
				report.Obstacles = obstacles
			}
		}
	}
}

// assessPromise returns a tolerance check's finding as the run reports it. The obstacle may be nil.
func assessPromise(scope checks.Scope, finding checks.Finding, obstacle *checks.Finding, visibility Visibility) checks.Finding {
	pathFault, isPathWarning := failover.ReportedObstacle(&finding)

	switch {
	case finding.Status != checks.Pass && !isPathWarning:
		return finding
	case obstacle != nil && (visibility.IsReported(*obstacle) || visibility.IsIgnored(fault.RefOf(obstacle), obstacle.Vantage)):
		return failover.Withdraw(finding, fault.RefOf(obstacle))
	case obstacle != nil:
		return warnOfObstacle(scope, finding, obstacle)
	case isPathWarning && visibility.IsIgnored(pathFault, finding.Vantage):
		return failover.Withdraw(finding, pathFault)
	case isPathWarning:
		return finding
	}

	failover.SeenFrom(scope, &finding)
	return finding
}

// warnOfObstacle returns a warning in place of a promise, for an obstacle that no other finding of the run reports.
func warnOfObstacle(scope checks.Scope, promise checks.Finding, obstacle *checks.Finding) checks.Finding {
	remedy := checks.Fixf("Find out why redundancy is not confirmed, and fix that before you stop any node.").
		InspectOn(obstacle.Vantage, "carbonio-check %s", obstacle.Check.ID)
	if scope.Self().IsRemote {
		remedy = checks.Fixf("Repeat this command with the check %s, and fix that before you stop any node.", obstacle.Check.ID)
	}
	return failover.WarnOf(fault.RefOf(obstacle), promise, checks.Inferred(promise.Vantage), obstacle.Message).WithRemedy(remedy)
}

// WithoutObstructedMembers returns the clusters for the report, in which an obstacle leaves no member to spare.
func WithoutObstructedMembers(clusters []checks.Cluster) []checks.Cluster {
	obstructed := map[string][]string{}
	for _, merged := range cluster.Merge(clusters) {
		obstructed[merged.Service] = obstructedSpares(merged)
	}

	clusters = slices.Clone(clusters)
	for i, report := range clusters {
		if members := obstructed[report.Service]; len(members) > 0 {
			clusters[i].Able = cluster.Difference(report.Able, members)
			clusters[i].Unseen = cluster.Union(report.Unseen, cluster.Difference(report.Able, clusters[i].Able))
		}
	}
	return clusters
}

// obstructedSpares returns the members with an obstacle, but no more than the cluster can lose. A cluster that works
// must not look as if it may have stopped. The leader is taken last, because it evidently works.
func obstructedSpares(c checks.Cluster) []string {
	candidates := cluster.Difference(slices.Sorted(maps.Keys(c.Obstacles)), []string{c.Leader})
	if _, isObstructed := c.Obstacles[c.Leader]; isObstructed {
		candidates = append(candidates, c.Leader)
	}

	var spares []string
	for _, member := range candidates {
		if tolerance, _ := cluster.FailureTolerance(c, append(slices.Clip(spares), member)...); tolerance >= 0 {
			spares = append(spares, member)
		}
	}
	return spares
}
