package causes

import (
	"iter"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/internal/model/fault"
)

// An Index holds the failures, unknown results and warnings of a run under each of their names. P is a pointer to a finding,
// or to something that has one. The index does not notice if a finding gets another status or name.
type Index[P comparable] struct {
	findingOf func(P) *checks.Finding
	problems  map[key][]P
}

type key struct {
	name   checks.FindingRef
	status checks.Status
}

// Findings is an index of plain findings.
type Findings = Index[*checks.Finding]

// NewIndex returns an empty index.
func NewIndex[P comparable](findingOf func(P) *checks.Finding) *Index[P] {
	return &Index[P]{findingOf: findingOf, problems: map[key][]P{}}
}

// IndexOf returns an index of the findings as they are now.
func IndexOf(findings iter.Seq[*checks.Finding]) *Findings {
	index := NewIndex(func(finding *checks.Finding) *checks.Finding { return finding })
	index.Add(findings)
	return index
}

// Add adds those of the values that are problems. Groups come last, because an ordinary finding is the better cause.
func (x *Index[P]) Add(values iter.Seq[P]) {
	var groups []P
	for value := range values {
		if x.findingOf(value).Sums {
			groups = append(groups, value)
		} else {
			x.add(value)
		}
	}
	for _, group := range groups {
		x.add(group)
	}
}

func (x *Index[P]) add(problem P) {
	finding := x.findingOf(problem)
	status := StatusOf(finding)
	if status == checks.Pass || status == checks.Skip {
		return
	}

	names := fault.NamesOf(finding)
	if obstacle, reportsIt := failover.ReportedObstacle(finding); reportsIt {
		names = append(names, obstacle) // The warning stands in for a check that the run may lack.
	}
	for _, name := range names {
		x.problems[key{name, status}] = append(x.problems[key{name, status}], problem)
	}
}

// Remove removes the problems for which isRemoved returns true.
func (x *Index[P]) Remove(isRemoved func(P) bool) {
	for key, problems := range x.problems {
		x.problems[key] = slices.DeleteFunc(problems, isRemoved)
	}
}

// Find returns the problems that have the name as their check and target, as an alias or as a fault, in the order of the
// statuses. The caller must not modify the result.
func (x *Index[P]) Find(name checks.FindingRef, statuses ...checks.Status) []P {
	var found []P
	for _, status := range statuses {
		if problems := x.problems[key{name, status}]; len(found) == 0 {
			found = problems
		} else {
			found = append(slices.Clip(found), problems...)
		}
	}
	return found
}

// StatusOf returns the status under which an index has the finding. That of a withdrawn promise of redundancy is unknown.
func StatusOf(finding *checks.Finding) checks.Status {
	if _, isWithdrawn := failover.ObstacleOf(finding); isWithdrawn {
		return checks.Unknown
	}
	return finding.Status
}
