package diagnosis

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/xslices"
)

// This file finds the problems that keep their status, but only follow from another problem: an outage with a cause, a
// warning whose cause has failed, and an unknown whose cause is unknown too.

// linkDependents gives each such problem an edge to the listed problem from which it follows.
func (d *diagnosis) linkDependents() {
	failures := d.collectUnitFailures()
	for _, v := range d.listed() {
		// Two unknowns may name each other. The second of them then keeps its entry.
		if cause := d.findListedCause(v, failures); cause != nil && cause.Head() != v {
			v.Link(graph.Follows, cause)
		}
	}
}

// unitFailures holds a failure of each unit that has any. It prefers one that has no cause.
type unitFailures map[unitKey]*graph.Vertex

func (d *diagnosis) collectUnitFailures() unitFailures {
	failures := unitFailures{}
	for _, v := range d.graph.Vertices {
		if v.Status != checks.Fail {
			continue
		}
		for _, unit := range unitsOf(v) {
			if failures[unit] == nil || v.RootCause() == nil {
				failures[unit] = v
			}
		}
	}
	return failures
}

// findListedCause returns the listed problem in whose incident v belongs, or nil.
func (d *diagnosis) findListedCause(v *graph.Vertex, failures unitFailures) *graph.Vertex {
	if v.Status == checks.Fail && !v.Marks.Has(mark.GuessesServices) {
		return d.findListedRoot(v)
	}

	failedUnits := xslices.Filter(unitsOf(v), func(unit unitKey) bool { return failures[unit] != nil })
	switch {
	case slices.ContainsFunc(failedUnits, func(unit unitKey) bool { return failures[unit].RootCause() == nil }):
		return nil // The pass for units joins v with that failure.
	case len(failedUnits) > 0 && (explainsUnits(v) || v.Status == checks.Unknown):
		// The incident of a unit is that of its failure's cause. A warning that explains nothing is a fault of its own.
		return d.findListedRoot(failures[failedUnits[0]])
	}
	return cmp.Or(d.findDeclaredCause(v), d.findExplainingWarning(v))
}

// findListedRoot returns the first root cause of v that can share an incident with it, or nil.
func (d *diagnosis) findListedRoot(v *graph.Vertex) *graph.Vertex {
	if v.RootCause() == nil {
		return nil
	}

	for _, root := range append([]*graph.Vertex{v.RootCause()}, v.Contributors()...) {
		if listed := d.findListedAs(root, v); listed != nil {
			return listed
		}
	}
	return nil
}

// findDeclaredCause returns the listed problem behind a cause that the judge of a warning or an unknown has named, or nil.
func (d *diagnosis) findDeclaredCause(v *graph.Vertex) *graph.Vertex {
	canExplain := func(cause *graph.Vertex) bool {
		switch {
		case cause.IsWaived() != v.IsWaived():
			return false
		case v.Status == checks.Unknown:
			return cause.Status == checks.Unknown
		}
		// An unknown that is folded stands for a failure.
		return cause.Status == checks.Fail || v.MayBeConsequence && cause.IsFolded
	}

	// The needs of v's check do not count, because they only say whose failure makes that check pointless.
	for cause := range d.graph.CausesAmong(v.Needs, v, canExplain, checks.Fail, checks.Unknown) {
		if listed := d.findListedAs(cause.RootCauseOrSelf(), v); listed != nil {
			return listed
		}
	}
	return nil
}

// findListedAs returns the cause if it can share an incident with v. A cause that is waived on one node may count on
// another, so it otherwise returns the same problem as another node found it, or nil.
func (d *diagnosis) findListedAs(cause, v *graph.Vertex) *graph.Vertex {
	fits := func(other *graph.Vertex) bool {
		return other.IsListed() && other.IsWaived() == v.IsWaived() && other.Ref() == cause.Ref()
	}
	if fits(cause) {
		return cause
	}

	others := d.graph.Find(cause.Ref(), cause.Status)
	if i := slices.IndexFunc(others, fits); i >= 0 {
		return others[i]
	}
	return nil
}
