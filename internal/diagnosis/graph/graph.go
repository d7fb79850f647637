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
	// Each vertex points to the finding with the same index. Only the methods of Graph add, remove or move them. They do
	// so in place, because a second copy of the findings of a thousand nodes would not fit the memory limit of judge.
	Vertices []*Vertex
	Findings []checks.Finding
	// index holds the problems under each of their names. Ordinary findings come before groups.
	index map[indexKey][]*Vertex
}

type indexKey struct {
	name   checks.FindingRef
	status checks.Status
}

// New returns a graph without edges. It takes over the slice.
func New(findings []checks.Finding) *Graph {
	g := &Graph{Findings: findings, index: map[indexKey][]*Vertex{}}
	g.addMissingVertices()
	return g
}

// Add adds the findings, each with a vertex.
func (g *Graph) Add(findings ...checks.Finding) {
	capacity := cap(g.Findings)
	g.Findings = append(g.Findings, findings...)
	if hasMoved := cap(g.Findings) != capacity; hasMoved {
		g.renumber()
	}
	g.addMissingVertices()
}

func (g *Graph) addMissingVertices() {
	added := make([]Vertex, len(g.Findings)-len(g.Vertices))
	for i := range added {
		position := len(g.Vertices)
		added[i] = Vertex{Finding: &g.Findings[position], Position: position}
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

	for i, v := range g.Vertices {
		g.Findings[i] = *v.Finding
	}
	g.Findings = g.Findings[:len(g.Vertices)]
	g.renumber()
}

// Sort sorts the vertices, and keeps the order of equal ones.
func (g *Graph) Sort(compare func(a, b *Vertex) int) {
	// occupants holds, for each index, the vertex whose finding is still there.
	occupants := slices.Clone(g.Vertices)
	slices.SortStableFunc(g.Vertices, compare)

	for i, v := range g.Vertices {
		from, displaced := v.Position, occupants[i]
		g.Findings[i], g.Findings[from] = g.Findings[from], g.Findings[i]
		occupants[from] = displaced
		displaced.Position = from
	}
	g.renumber()
}

// renumber points each vertex to the finding with its index.
func (g *Graph) renumber() {
	for i, v := range g.Vertices {
		v.Finding, v.Position = &g.Findings[i], i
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
// dependencies. Only the failures for which counts returns true are considered. A unit in transition is like a failure.
func (g *Graph) Explanations(v *Vertex, dependencies []checks.FindingRef, counts func(*Vertex) bool) iter.Seq[*Vertex] {
	return func(yield func(*Vertex) bool) {
		for _, dependency := range dependencies {
			transitions := xslices.Filter(g.Find(dependency, checks.Unknown), (*Vertex).IsInTransition)
			failures := append(slices.Clip(g.Find(dependency, checks.Fail)), transitions...)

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
