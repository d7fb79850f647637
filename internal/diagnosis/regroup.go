package diagnosis

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/availability"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/x/xslices"
)

// A Record is what remains of a diagnosis whose incidents are missing, as in a report of an earlier release.
type Record struct {
	// Findings are in their published form. Regroup modifies them.
	Findings []checks.Finding
	// Contributors holds the root causes of each outage that has several, by the outage's index.
	Contributors map[int][]checks.FindingRef
	Services     []availability.Status
	// ModuleOf returns the module of a check, or a stand-in with its traits.
	ModuleOf func(*checks.Check) *checks.Module
}

// Regroup returns the incidents of published findings. It takes their statuses, waivers and root causes as they are.
func Regroup(record Record) incident.Set {
	d := &diagnosis{graph: restoreGraph(record), moduleOf: record.ModuleOf, result: Result{Services: record.Services}}
	d.run(xslices.Filter(passes, func(p pass) bool { return p.regroups }))
	return d.result.Incidents
}

// restoreGraph undoes the pass publish.
func restoreGraph(record Record) *graph.Graph {
	isFolded := make([]bool, len(record.Findings))
	for i := range record.Findings {
		if finding := &record.Findings[i]; finding.Cause != nil && finding.Status == checks.Skip {
			isFolded[i] = true
			finding.Status = judged.OwnStatus(finding)
		}
	}

	g := graph.New(record.Findings)
	for i, v := range g.Vertices {
		v.IsFolded = isFolded[i]
	}

	causes := newPublishedCauses(g)
	for i, v := range g.Vertices {
		if v.Cause != nil {
			v.Link(graph.Declared, causes.find(*v.Cause, v.Vantage))
		}
		for _, contributor := range record.Contributors[i] {
			v.Link(graph.Contributed, causes.find(contributor, v.Vantage))
		}
	}
	return g
}

// publishedCauses holds the problems that a published cause can name: under their probing nodes, and the first of each
// name also under "".
type publishedCauses map[refFromVantage]*graph.Vertex

type refFromVantage struct {
	ref     checks.FindingRef
	vantage string
}

func newPublishedCauses(g *graph.Graph) publishedCauses {
	causes := publishedCauses{}
	for _, status := range []checks.Status{checks.Warn, checks.Unknown, checks.Fail} { // The worst status wins.
		for _, v := range slices.Backward(g.Vertices) {
			if v.Status == status && v.IsListed() {
				causes[refFromVantage{v.Ref(), v.Vantage}] = v
				causes[refFromVantage{v.Ref(), ""}] = v
			}
		}
	}
	return causes
}

// find returns the problem that a published cause names. The name lacks a probing node, so it prefers the given one. If
// the findings lack the cause, it returns a vertex outside the graph that has only the name.
func (c publishedCauses) find(ref checks.FindingRef, vantage string) *graph.Vertex {
	if cause := cmp.Or(c[refFromVantage{ref, vantage}], c[refFromVantage{ref, ""}]); cause != nil {
		return cause
	}
	return &graph.Vertex{Finding: &checks.Finding{Check: &checks.Check{ID: ref.Check()}, Target: ref.Target(), Status: checks.Skip}}
}
