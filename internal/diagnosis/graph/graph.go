// Package graph holds the findings of a run, the one index by which they are found, and the edges that lead from a
// finding to what explains it. An edge stands beside the finding, which keeps the status and message of its judge.
package graph

import (
	"iter"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/x/xslices"
)

// A Graph holds a vertex for each finding.
type Graph struct {
	// Vertices must be changed only through the methods of Graph.
	Vertices []*Vertex
	// index holds the problems under each of their names. Ordinary findings come before groups.
	index map[indexKey][]*Vertex
}

type indexKey struct {
	name   checks.FindingRef
	status checks.Status
}

// New returns a graph without edges. Its vertices point to the elements of findings.
func New(findings []checks.Finding) *Graph {
	g := &Graph{index: map[indexKey][]*Vertex{}}
	g.Add(findings...)
	return g
}

// Add adds a vertex for each finding.
func (g *Graph) Add(findings ...checks.Finding) {
	added := make([]Vertex, len(findings))
	for i := range findings {
		added[i] = Vertex{Finding: &findings[i], Position: len(g.Vertices)}
		g.Vertices = append(g.Vertices, &added[i])
	}

	for _, isGroup := range []bool{false, true} {
		for i := range added {
			if v := &added[i]; v.Sums == isGroup {
				for _, key := range keysOf(v) {
					g.index[key] = append(g.index[key], v)
				}
			}
		}
	}
}

// keysOf returns the keys under which the index has the vertex. A warning that reports an obstacle in place of another
// check also goes by that obstacle's name.
func keysOf(v *Vertex) []indexKey {
	if !v.IsProblem() {
		return nil
	}

	names := fault.NamesOf(v.Finding)
	if obstacle, reportsIt := failover.ReportedObstacle(v.Finding); reportsIt {
		names = append(names, obstacle)
	}
	return xslices.Map(names, func(name checks.FindingRef) indexKey { return indexKey{name, v.OwnStatus()} })
}

// Remove removes the vertices for which isRemoved returns true. No edge may lead to them.
func (g *Graph) Remove(isRemoved func(*Vertex) bool) {
	for key, vertices := range g.index {
		g.index[key] = slices.DeleteFunc(vertices, isRemoved)
	}
	g.Vertices = slices.DeleteFunc(g.Vertices, isRemoved)
	g.renumber()
}

// Sort sorts the vertices, and keeps the order of equal ones.
func (g *Graph) Sort(compare func(a, b *Vertex) int) {
	slices.SortStableFunc(g.Vertices, compare)
	g.renumber()
}

func (g *Graph) renumber() {
	for i, v := range g.Vertices {
		v.Position = i
	}
}

// Find returns the problems that the reference matches, by their check and target, an alias or a fault, and whose
// [Vertex.OwnStatus] is one of the statuses. The caller must not modify the result.
func (g *Graph) Find(ref checks.FindingRef, status checks.Status, others ...checks.Status) []*Vertex {
	found := g.index[indexKey{ref, status}]
	for _, other := range others {
		found = append(slices.Clip(found), g.index[indexKey{ref, other}]...)
	}
	return found
}

// Explanations yields the failures that the dependencies of v match and that can explain v, in the order of the
// dependencies. Only the failures for which counts returns true are considered.
func (g *Graph) Explanations(v *Vertex, dependencies []checks.FindingRef, counts func(*Vertex) bool) iter.Seq[*Vertex] {
	return func(yield func(*Vertex) bool) {
		for _, dependency := range dependencies {
			failures := g.Find(dependency, checks.Fail)

			// A finding that was merged from many nodes is explained only if at least as many nodes found the failure.
			isWidespread := v.Vantage == "" && (v.Nodes == 0 || len(xslices.Filter(failures, counts)) >= v.Nodes)

			for _, failure := range failures {
				if failure != v && (isWidespread || failure.HoldsFor(v.Vantage, dependency)) && counts(failure) && !yield(failure) {
					return
				}
			}
		}
	}
}
