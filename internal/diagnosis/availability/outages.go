package availability

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/model/userservice"
)

func breaksService(finding *graph.Vertex) bool {
	return slices.ContainsFunc(finding.Effects, func(effect userservice.Effect) bool { return effect.State == userservice.Broken })
}

// MarkOutages marks each root cause of a broken service as an outage, unless that cause has an outage already. Waived
// failures are not attributed to causes, so only the one that a service names is marked for all of them.
func MarkOutages(g *graph.Graph, statuses []Status) {
	hasOutage := map[checks.FindingRef]bool{}
	for _, finding := range g.Vertices {
		if finding.Stopped {
			hasOutage[finding.Ref()] = true
			hasOutage[finding.RootCauseOrSelf().Ref()] = true
		}
	}

	for _, finding := range g.Vertices {
		isNamed := slices.ContainsFunc(statuses, func(status Status) bool { return status.Finding == finding.Position })
		cause := finding.RootCauseOrSelf().Ref()
		if !breaksService(finding) || finding.IsWaived() && !isNamed || hasOutage[cause] {
			continue
		}

		hasOutage[cause] = true
		for _, failure := range g.Find(cause, checks.Fail) {
			if failure.Ref() == cause && !failure.IsFolded {
				*failure.Finding = failure.AsWaivableOutage()
			}
		}
	}
}
