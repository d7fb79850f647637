package graph_test

import (
	"cmp"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
)

func TestEachVertexKeepsItsFindingAtItsPosition(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	check := &checks.Check{ID: "a.check"}
	g := graph.New(nil)
	targets := map[*graph.Vertex]string{}

	for step := range 500 {
		switch random.IntN(10) {
		case 0:
			removed := random.IntN(20)
			g.Remove(func(v *graph.Vertex) bool { return v.Passes == removed })
		case 1:
			g.Sort(func(a, b *graph.Vertex) int { return cmp.Compare(a.Passes, b.Passes) })
		default:
			target := strconv.Itoa(step)
			g.Add(checks.Finding{Check: check, Target: target, Status: checks.Fail, Passes: random.IntN(20)})
			targets[g.Vertices[len(g.Vertices)-1]] = target
		}

		require.Len(t, g.Findings, len(g.Vertices))
		for i, v := range g.Vertices {
			require.True(t, v.Position == i && v.Finding == &g.Findings[i], "step %d, vertex %d", step, i)
			require.Equal(t, targets[v], v.Target)
			require.Equal(t, []*graph.Vertex{v}, g.Find(v.Ref(), checks.Fail))
		}
	}
}
