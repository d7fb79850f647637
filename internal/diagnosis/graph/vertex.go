package graph

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
)

// A Vertex is a finding with what the diagnosis has concluded about it.
type Vertex struct {
	*checks.Finding
	// Position is the index in [Graph.Vertices] and [Graph.Findings].
	Position int
	Edges    []Edge
	// IsFolded is set if the finding will be published as a skip, because its root cause stands for it.
	IsFolded bool
}

// An Edge leads from a finding to one that explains it, or under which it is listed.
type Edge struct {
	Reason Reason
	To     *Vertex
}

// A Reason says why an edge exists.
type Reason string

// These edges lead to a root cause, and are published as the finding's cause. A vertex has at most one of them.
const (
	// Declared is a chain of dependencies that judges and checks have declared.
	Declared Reason = "caused by"
	// Grouped is like Declared, for a chain that begins with the finding's group.
	Grouped Reason = "grouped under"
	// Obstructed leads from a withdrawn promise of redundancy to the root cause of its obstacle.
	Obstructed Reason = "obstructed by"
)

// Contributed leads from an outage, or from a cluster's lost redundancy, to each of its root causes.
const Contributed Reason = "contributed to by"

// These edges put a problem into another one's incident, and change no status. A vertex has at most one of them.
const (
	// Follows leads from a problem that keeps its status to the problem from which it follows.
	Follows Reason = "follows from"
	// SameUnits leads to the most specific problem of the same units, or with the same error.
	SameUnits Reason = "shares units or an error with"
	// Similar leads to a problem that says the same, or has the same fix.
	Similar Reason = "similar to"
)

// Link adds an edge.
func (v *Vertex) Link(reason Reason, to *Vertex) { v.Edges = append(v.Edges, Edge{reason, to}) }

// Follow returns the end of the first edge that has one of the reasons, or nil.
func (v *Vertex) Follow(reasons ...Reason) *Vertex {
	for _, edge := range v.Edges {
		if slices.Contains(reasons, edge.Reason) {
			return edge.To
		}
	}
	return nil
}

// RootCause returns the finding of which this one is a consequence, or nil.
func (v *Vertex) RootCause() *Vertex { return v.Follow(Declared, Grouped, Obstructed) }

// RootCauseOrSelf returns the root cause, or v if it has none.
func (v *Vertex) RootCauseOrSelf() *Vertex { return cmp.Or(v.RootCause(), v) }

// Contributors returns the ends of the edges with the reason [Contributed].
func (v *Vertex) Contributors() []*Vertex {
	var contributors []*Vertex
	for _, edge := range v.Edges {
		if edge.Reason == Contributed {
			contributors = append(contributors, edge.To)
		}
	}
	return contributors
}

// Head returns the problem that heads the incident of a listed problem.
func (v *Vertex) Head() *Vertex {
	if next := v.Follow(Follows, SameUnits, Similar); next != nil {
		return next.Head()
	}
	return v
}

// Ref returns the finding's check and target.
func (v *Vertex) Ref() checks.FindingRef { return fault.RefOf(v.Finding) }

// IsWithdrawn reports whether the finding is a withdrawn promise of redundancy.
func (v *Vertex) IsWithdrawn() bool {
	_, isWithdrawn := failover.ObstacleOf(v.Finding)
	return isWithdrawn
}

// OwnStatus returns the judge's status; see [causes.StatusOf].
func (v *Vertex) OwnStatus() checks.Status { return causes.StatusOf(v.Finding) }

// IsProblem reports whether the [Vertex.OwnStatus] is a failure, an unknown or a warning.
func (v *Vertex) IsProblem() bool {
	status := v.OwnStatus()
	return status == checks.Fail || status == checks.Unknown || status == checks.Warn
}

// IsListed reports whether the finding will be published as a failure, an unknown or a warning. It may be waived.
func (v *Vertex) IsListed() bool { return v.IsProblem() && !v.IsFolded && !v.IsWithdrawn() }

// IsInTransition reports whether the finding is about a unit that is starting or stopping.
func (v *Vertex) IsInTransition() bool { return v.Marks.Has(mark.InTransition) }

// IsWaived reports whether a waiver or a maintenance window covers the finding.
func (v *Vertex) IsWaived() bool { return v.Waived != nil }
