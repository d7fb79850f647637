// Package graph holds the findings that a run reports, and the edges that lead from a finding to what explains it. An
// edge stands beside the finding, which keeps the status and message of its judge.
package graph

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/causes"
)

// A Graph holds a vertex for each finding.
type Graph struct {
	// Each vertex points to the finding with the same index. Only the methods of Graph add, remove or move them. They do
	// so in place, because a second copy of the findings of a thousand nodes would not fit the memory limit of judge.
	Vertices []*Vertex
	Findings []checks.Finding
	*causes.Index[*Vertex]
}

// New returns a graph without edges. It takes over the slice.
func New(findings []checks.Finding) *Graph {
	g := &Graph{Findings: findings, Index: causes.NewIndex(func(v *Vertex) *checks.Finding { return v.Finding })}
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
	first := len(g.Vertices)
	added := make([]Vertex, len(g.Findings)-first)
	for i := range added {
		added[i] = Vertex{Finding: &g.Findings[first+i], Position: first + i}
		g.Vertices = append(g.Vertices, &added[i])
	}
	g.Index.Add(slices.Values(g.Vertices[first:]))
}

// Remove removes the vertices for which isRemoved returns true. No edge may lead to them.
func (g *Graph) Remove(isRemoved func(*Vertex) bool) {
	g.Index.Remove(isRemoved)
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
