package diagnosis

import (
	"cmp"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/diagnosis/similar"
	"carbonio-check/internal/x/xslices"
)

// This file joins the problems that say the same, or have the same fix.

// compareWordings prepares the listed problems for comparison, and finds those that a node reports about itself.
func (d *diagnosis) compareWordings() {
	listed := d.listed()
	wordings := xslices.Map(listed, d.wordingOf)
	similar.MarkSelfReported(wordings)

	d.wordings = make(map[*graph.Vertex]*similar.Problem, len(listed))
	for i, v := range listed {
		d.wordings[v] = &wordings[i]
	}
}

func (d *diagnosis) wordingOf(v *graph.Vertex) similar.Problem {
	wording := similar.Problem{
		Check:       v.Check.ID,
		Target:      v.Target,
		Vantage:     v.Vantage,
		Node:        judged.NodeOf(v.Finding),
		Status:      v.Status,
		Message:     cmp.Or(v.Reason.String(), v.Message.String()),
		Pattern:     similar.PatternOf(v.Finding),
		Form:        v.Message.WithoutValues(),
		Steps:       v.Remedy.ForVantage(v.Vantage),
		Certificate: v.Marks.Certificate(),
		SharesFiles: cmp.Or(d.moduleOf(v.Check), &checks.Module{}).SharedFiles,
	}
	if root := v.RootCause(); root != nil {
		wording.Cause = root.Ref()
	}
	return wording
}

// linkSimilar gives similar problems an edge to the first of them.
func (d *diagnosis) linkSimilar() {
	open, waived := d.independentProblems()
	for _, problems := range [][]*graph.Vertex{open, waived} {
		wordings := xslices.Map(problems, func(v *graph.Vertex) similar.Problem { return *d.wordings[v] })
		for _, group := range similar.Group(wordings) {
			for _, i := range group[1:] {
				problems[i].Link(graph.Similar, problems[group[0]])
			}
		}
	}
}

// independentProblems returns the listed problems that neither follow from another nor share an incident of units.
func (d *diagnosis) independentProblems() (open, waived []*graph.Vertex) {
	for _, v := range d.listed() {
		switch {
		case v.Head() != v, d.isSettledHead[v]:
		case v.IsWaived():
			waived = append(waived, v)
		default:
			open = append(open, v)
		}
	}
	return open, waived
}
