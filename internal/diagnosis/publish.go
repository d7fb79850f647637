package diagnosis

import (
	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// CausesEvidence is the key of the evidence that lists the root causes of an outage that has several, one a line.
// The released report format has it. Within the program, they travel as [incident.Member.Causes].
const CausesEvidence = "causes"

func (d *diagnosis) publish() {
	for _, v := range xslices.Filter(d.graph.Vertices, changesWhenPublished) {
		*v.Finding = published(v)
	}
	d.result.Findings = d.graph.Findings
}

// combineFixes shows the modules the findings as they will be published, which is what [checks.Module.CombineRemedies] is
// promised. Afterwards they are the judges' findings again, with the remedies that the modules have left.
func (d *diagnosis) combineFixes() {
	originals := map[*graph.Vertex]checks.Finding{}
	for _, v := range xslices.Filter(d.graph.Vertices, changesWhenPublished) {
		originals[v] = *v.Finding
		*v.Finding = published(v)
	}

	defects := d.CombineRemedies(d.graph.Findings)

	for v, original := range originals {
		// A folded finding is published without its remedy, which the fix of its cause may still need.
		if !v.IsFolded || len(v.Remedy) > 0 {
			original.Remedy = v.Remedy
		}
		*v.Finding = original
	}
	d.graph.Add(defects...)
}

func changesWhenPublished(v *graph.Vertex) bool { return len(v.Edges) > 0 || v.IsWithdrawn() }

// published returns a copy of the finding, with its edges written into it.
func published(v *graph.Vertex) checks.Finding {
	finding := *v.Finding
	if contributors := v.Contributors(); v.Stopped && len(contributors) > 1 {
		names := xslices.Map(contributors, func(cause *graph.Vertex) string { return cause.Ref().String() })
		finding = finding.WithEvidence(CausesEvidence, "%s", multiline.Join(names))
	}

	root := v.RootCause()
	isGrouped := v.Follow(graph.Grouped) != nil
	if root != nil || v.IsWithdrawn() {
		finding.Original = &checks.OriginalVerdict{Status: v.OwnStatus(), Message: v.Message, Grouped: isGrouped}
	}
	if root != nil {
		finding.Cause = new(root.Ref())
	}
	if isGrouped {
		// The released report format has a member's own message under a key such as "fail".
		finding = finding.WithEvidence(string(v.Status), "%s", v.Message)
	}

	if v.IsFolded && !v.IsWithdrawn() {
		finding.Status = checks.Skip
		finding.Message = checks.Textf("blocked by %s", root.Ref())
		finding.Remedy = nil
		finding.Sources = nil
	}
	return finding
}
