package failover

import (
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
)

// WarnOf returns the warning that stands in place of a promise, and reports its obstacle.
func WarnOf(obstacle checks.FindingRef, promise checks.Finding, basis checks.Basis, reason checks.Text) checks.Finding {
	return AsReportOf(obstacle, promise.Check.Warn(basis, promise.Target, "redundancy is not confirmed, because %s", reason))
}

// AsReportOf returns the warning, marked as reporting the obstacle. It gives way to the obstacle's own finding.
func AsReportOf(obstacle checks.FindingRef, warning checks.Finding) checks.Finding {
	warning.Marks.SetObstacle(&mark.Obstacle{Check: obstacle.Check(), Target: obstacle.Target(), IsReportedHere: true})
	warning.MayBeConsequence = true
	return warning.CausedBy(obstacle)
}

// Withdraw returns the skip that replaces the promise.
func Withdraw(promise checks.Finding, obstacle checks.FindingRef) checks.Finding {
	return Withdrawn(promise.Check, checks.Inferred(promise.Vantage), promise.Target, obstacle)
}

// Withdrawn returns the skip that stands in place of a pass that would promise redundancy.
func Withdrawn(check *checks.Check, basis checks.Basis, target string, obstacle checks.FindingRef) checks.Finding {
	finding := check.Skip(basis, target, "redundancy is not confirmed because of %s", obstacle).CausedBy(obstacle)
	finding.Marks.SetObstacle(&mark.Obstacle{Check: obstacle.Check(), Target: obstacle.Target()})
	return finding
}

// ReportedObstacle returns the obstacle of a warning that [AsReportOf] has marked, and whether it is such a warning.
func ReportedObstacle(finding *checks.Finding) (checks.FindingRef, bool) {
	if obstacle := finding.Marks.Obstacle(); obstacle != nil && obstacle.IsReportedHere {
		return fault.Ref(obstacle.Check, obstacle.Target), true
	}
	return checks.FindingRef{}, false
}

// ObstacleOf returns the obstacle of a finding that [Withdrawn] made, and whether it is such a finding.
func ObstacleOf(finding *checks.Finding) (checks.FindingRef, bool) {
	if obstacle := finding.Marks.Obstacle(); obstacle != nil && !obstacle.IsReportedHere {
		return fault.Ref(obstacle.Check, obstacle.Target), true
	}
	return checks.FindingRef{}, false
}

// FindFailedTolerance returns the first failure of a tolerance check, and whether there is one. A cluster can lack a spare
// although all of its members work, for example because every write needs both of them.
func FindFailedTolerance(findings []checks.Finding) (checks.FindingRef, bool) {
	for i := range findings {
		if finding := &findings[i]; finding.Check.Clusters && finding.Status == checks.Fail {
			return fault.RefOf(finding), true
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

// SeenFrom modifies the promises so that they say from where they were seen, unless every node took part in the run. A
// node sees only its own paths to the members.
func SeenFrom(scope checks.Scope, promises ...*checks.Finding) {
	vantages := scope.PlatformVantages()

	for _, promise := range promises {
		switch {
		case len(vantages) == 0 || len(vantages) >= len(scope.Topology.Nodes):
		case len(vantages) == 1:
			promise.Message = checks.Textf("as seen from %s, %s", vantages[0].Node, promise.Message)
		default:
			promise.Message = checks.Textf("as seen from %d of %d nodes, %s",
				len(vantages), len(scope.Topology.Nodes), promise.Message)
		}
	}
}
