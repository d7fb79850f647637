package diagnosis

import (
	"cmp"
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/internal/x/xslices"
)

// This file links what a cluster has lost to the faults behind it.

// linkObstacles makes each withdrawn promise a consequence of its obstacle's root cause, and waives it with that cause.
// If no finding reports the obstacle, the promise has no cause.
func (d *diagnosis) linkObstacles() {
	for _, promise := range d.graph.Vertices {
		ref, isWithdrawn := failover.ObstacleOf(promise.Finding)
		if !isWithdrawn || promise.IsFolded {
			continue
		}

		if obstacle := d.findObstacle(ref); obstacle != nil {
			promise.Link(graph.Obstructed, obstacle.RootCauseOrSelf())
			promise.IsFolded = true
			promise.Waived = obstacle.Waived
		}
	}
}

// findObstacle returns the first problem that reports an obstacle, or nil. A problem that is waived on one node may stand
// on another, which is then the better cause.
func (d *diagnosis) findObstacle(ref checks.FindingRef) *graph.Vertex {
	reports := xslices.Filter(d.graph.Find(ref, checks.Fail, checks.Warn), func(v *graph.Vertex) bool {
		reported, _ := failover.ReportedObstacle(v.Finding)
		return cmp.Or(reported, v.Ref()) == ref
	})
	if len(reports) == 0 {
		return nil
	}

	return slices.MinFunc(reports, func(a, b *graph.Vertex) int {
		return cmp.Or(trueFirst(!a.IsWaived(), !b.IsWaived()), cmp.Compare(a.Position, b.Position))
	})
}

// linkContributors gives each outage, and each loss of a cluster's redundancy, an edge to all of its root causes.
//
// A finding has one root cause, but a cluster loses its quorum only when several members fail. An administrator who
// repairs the first of them, or knows that it is under maintenance, must also learn of the others.
func (d *diagnosis) linkContributors() {
	for _, v := range d.graph.Vertices {
		if !v.Stopped && !showsLostRedundancy(v) {
			continue
		}

		roots := map[string]*graph.Vertex{}
		for _, root := range slices.Backward(d.findAllRootCauses(v, map[*graph.Vertex]bool{v: true})) {
			roots[root.Ref().String()] = root
		}
		for _, name := range slices.Sorted(maps.Keys(roots)) {
			v.Link(graph.Contributed, roots[name])
		}
	}
}

// findAllRootCauses returns the root cause of each failure on which v depends. If that failure is an outage, it returns
// all of its root causes.
func (d *diagnosis) findAllRootCauses(v *graph.Vertex, visited map[*graph.Vertex]bool) []*graph.Vertex {
	var roots []*graph.Vertex
	for failure := range d.graph.Explanations(v, causes.Any) {
		if visited[failure] {
			continue
		}
		visited[failure] = true

		if failure.Stopped && failure.RootCause() != nil {
			roots = append(roots, d.findAllRootCauses(failure, visited)...)
		} else {
			roots = append(roots, failure.RootCauseOrSelf())
		}
	}
	return roots
}

// showsLostRedundancy reports whether the finding says that a cluster may not survive another failure.
func showsLostRedundancy(v *graph.Vertex) bool {
	return v.Check.Clusters && v.IsProblem() && (v.Status != checks.Unknown || v.IsFolded)
}
