package diagnosis

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/fault"
)

// This file decides what a maintenance window hides: the findings from or about its node, and all their consequences.
// It does not hide an outage in which a cluster or another node has a part.

// activeMaintenance returns a record for each node that is under maintenance at the given time. It returns none before
// an upgrade, because the window for the upgrade itself would hide all that stands in its way.
func activeMaintenance(scope checks.Scope, now time.Time) []checks.Waived {
	if !scope.Upgrade.IsZero() {
		return nil
	}

	var active []checks.Waived
	for _, node := range scope.Topology.Nodes {
		for _, window := range checks.MaintenanceWindowsSetting.Value(scope) {
			if window.AppliesTo(node.Name) && window.IsActive(now) {
				active = append(active, checks.Waived{Until: window.Until, Reason: window.Reason, Node: node.Name})
			}
		}
	}
	return active
}

// applyMaintenance lets the windows cover the problems that the waivers have left. A waived problem stays with its
// waiver, so that a healthy node is ready during its window, unless it is the cause of one of those problems.
func (d *diagnosis) applyMaintenance(problems []*graph.Vertex) {
	if len(d.maintenance) == 0 {
		return
	}

	for _, problem := range slices.DeleteFunc(slices.Clone(problems), hasOwnWaiver) {
		d.coverByWindow(problem)
		for cause := range d.graph.Explanations(problem, causes.Any) {
			d.coverByWindow(cause)
		}
	}
}

func (d *diagnosis) coverByWindow(v *graph.Vertex) {
	if v.Stopped && !v.Waivable && !d.isSymptom(v) {
		return
	}

	for _, window := range d.maintenance {
		if v.Vantage == window.Node || fault.IsAboutNode(v.Finding, window.Node) || d.hasOneServer() {
			v.Waived = &window
		}
	}
}
