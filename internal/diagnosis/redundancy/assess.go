package redundancy

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/diagnosis/judged"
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

	for _, module := range modules {
		for i := range module.Findings {
			if finding := &module.Findings[i]; finding.Check != nil && finding.Check.Clusters {
				*finding = assessPromise(scope, *finding, obstacles[finding.Check], visibility)
			}
		}
	}
}

// assessServices returns the clusters of all modules with their obstacles.
func assessServices(modules []judged.Output) []*service {
	var reports []checks.Cluster
	failures := failureIndex{}
	failuresByCheck := map[*checks.Check]*checks.Finding{}

	for _, module := range modules {
		reports = append(reports, module.Clusters...)
		for i := range module.Findings {
			finding := &module.Findings[i]
			switch {
			case finding.Check == nil, finding.Sums: // a group only repeats its members
			case finding.Status == checks.Fail:
				failures.add(finding, judged.RefOf(finding))
				failures.add(finding, finding.Aliases...)
				failuresByCheck[finding.Check] = cmp.Or(failuresByCheck[finding.Check], finding)
			case finding.Status == checks.Warn && len(module.Clusters) > 0:
				// A fault that does no harm until a failover may be only a warning. A cluster's module marks such a
				// warning with an alias that the cluster requires.
				failures.add(finding, finding.Aliases...)
			}
		}
	}

	services := mergeServices(reports, failuresByCheck)
	findObstacles(services, failures)
	return services
}

// recordObstacles adds the service's obstacles to every report of its cluster.
func recordObstacles(modules []judged.Output, s *service) {
	if len(s.obstacles) == 0 {
		return
	}

	obstacles := map[string]checks.FindingRef{}
	for member, failure := range s.obstacles {
		obstacles[member] = judged.RefOf(failure)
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
	fault, isPathWarning := ReportedObstacle(&finding)

	switch {
	case finding.Status != checks.Pass && !isPathWarning:
		return finding
	case obstacle != nil && (visibility.IsReported(*obstacle) || visibility.IsIgnored(judged.RefOf(obstacle), obstacle.Vantage)):
		return withdraw(finding, judged.RefOf(obstacle))
	case obstacle != nil:
		return warnOfObstacle(finding, obstacle)
	case isPathWarning && visibility.IsIgnored(fault, finding.Vantage):
		return withdraw(finding, fault)
	case isPathWarning:
		return finding
	}
	return SeenFrom(scope, finding)
}

// warnOfObstacle returns a warning in place of a promise, for an obstacle that no other finding of the run reports.
func warnOfObstacle(promise checks.Finding, obstacle *checks.Finding) checks.Finding {
	remedy := checks.Fixf("Run the check that explains this, and fix the problem before you stop any node.").
		InspectOn(obstacle.Vantage, "carbonio-check %s", obstacle.Check.ID)
	return warnOf(judged.RefOf(obstacle), promise, checks.Inferred(promise.Vantage), obstacle.Message).WithRemedy(remedy)
}

// warnOf returns the warning that stands in place of a promise, and reports its obstacle.
func warnOf(obstacle checks.FindingRef, promise checks.Finding, basis checks.Basis, reason checks.Text) checks.Finding {
	finding := promise.Check.Warn(basis, promise.Target, "redundancy is not confirmed, because %s", reason).CausedBy(obstacle)
	finding.MayBeConsequence = true
	return finding
}

func withdraw(promise checks.Finding, obstacle checks.FindingRef) checks.Finding {
	return Withdrawn(promise.Check, checks.Inferred(promise.Vantage), promise.Target, obstacle)
}

// Withdrawn returns the skip that stands in place of a pass that would promise redundancy.
func Withdrawn(check *checks.Check, basis checks.Basis, target string, obstacle checks.FindingRef) checks.Finding {
	finding := check.Skip(basis, target, "redundancy is not confirmed because of %s", obstacle).CausedBy(obstacle)
	finding.Original = &checks.OriginalVerdict{Status: checks.Unknown, Message: finding.Message}
	return finding
}

// ReportedObstacle returns the obstacle that a tolerance check's warning reports in place of another check, and whether
// the finding is such a warning. No other finding of these checks may be a consequence although it only warns.
func ReportedObstacle(finding *checks.Finding) (checks.FindingRef, bool) {
	if !finding.Check.Clusters || finding.Status != checks.Warn || !finding.MayBeConsequence || len(finding.Needs) == 0 {
		return checks.FindingRef{}, false
	}
	return finding.Needs[0], true
}

// ObstacleOf returns the obstacle of a finding that [Withdrawn] made, and whether it is such a finding.
// Any other finding with an original verdict has been given a root cause by the runner.
func ObstacleOf(finding *checks.Finding) (checks.FindingRef, bool) {
	if finding.Original == nil || finding.Cause != nil || len(finding.Needs) == 0 {
		return checks.FindingRef{}, false
	}
	return finding.Needs[0], true
}

// FindFailedTolerance returns the first failure of a tolerance check, and whether there is one. A cluster can lack a spare
// although all of its members work, for example because every write needs both of them.
func FindFailedTolerance(findings []checks.Finding) (checks.FindingRef, bool) {
	for i := range findings {
		if finding := &findings[i]; finding.Check.Clusters && finding.Status == checks.Fail {
			return judged.RefOf(finding), true
		}
	}
	return checks.FindingRef{}, false
}

// FirstObstacle returns the obstacle of the first member that has one, and whether there is such a member.
func FirstObstacle(c checks.Cluster) (checks.FindingRef, bool) {
	if len(c.Obstacles) == 0 {
		return checks.FindingRef{}, false
	}
	return c.Obstacles[slices.Min(slices.Collect(maps.Keys(c.Obstacles)))], true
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

// SeenFrom returns a promise that says from where it was seen, unless every node took part in the run. A node sees only
// its own paths to the members.
func SeenFrom(scope checks.Scope, promise checks.Finding) checks.Finding {
	vantages := scope.PlatformVantages()

	switch {
	case len(vantages) == 0 || len(vantages) >= len(scope.Topology.Nodes):
	case len(vantages) == 1:
		promise.Message = checks.Textf("as seen from %s, %s", vantages[0].Node, promise.Message)
	default:
		promise.Message = checks.Textf("as seen from %d of %d nodes, %s",
			len(vantages), len(scope.Topology.Nodes), promise.Message)
	}
	return promise
}

// DescribeNodeLoss returns what stops with a node in an order of restarts: the services that certainly stop, and those
// that were not checked. Either may be "".
func DescribeNodeLoss(stopped, unchecked string) string {
	if unchecked == "" {
		return stopped
	}
	return strings.TrimPrefix(stopped+", possibly "+unchecked+" (not checked)", ", ")
}
