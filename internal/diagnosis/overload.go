package diagnosis

import (
	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/model/mark"
)

// This file joins all results that are missing because a node was too busy. It changes no status; the runner has decided
// which timeouts those are.

func isTooBusy(v *graph.Vertex) bool { return v.Status == checks.Unknown && v.Marks.Has(mark.TooBusy) }

// linkOverloads gives the results that no other problem explains an edge to the first of them.
func (d *diagnosis) linkOverloads() {
	firstByWaiver := map[bool]*graph.Vertex{}
	for _, v := range d.listed() {
		if v.Head() != v || !isTooBusy(v) {
			continue
		}

		if first := firstByWaiver[v.IsWaived()]; first != nil {
			v.Link(graph.Similar, first)
		} else {
			firstByWaiver[v.IsWaived()] = v
			d.isSettledHead[v] = true
		}
	}
}
