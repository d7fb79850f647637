package report

import (
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// A fault is what counts as one cause, and is one entry: a check on a target, from however many
// nodes it is seen; or what several nodes find of themselves in the same words.
type fault struct{ check, target, form string }

func (r Result) fault() fault {
	switch {
	case r.own:
		return fault{r.Check, r.part(), r.form}
	case r.local() && strings.HasPrefix(r.Target, "/") && lineNumber.MatchString(r.Target): // the number differs between nodes
		return fault{r.Check, lineNumber.ReplaceAllString(r.Target, "$1"), r.form}
	}
	return fault{r.Check, r.Target, ""}
}

// part is the target without its node: a service or a port, or nothing.
func (r Result) part() string {
	before, _, after := cutNode(r.Target)
	return strings.TrimSuffix(before, " on ") + strings.TrimPrefix(after, ":")
}

// markOwn marks what is wrong with a node, and only that node says.
func markOwn(findings []Result) {
	wrong := func(f *Result) bool { return f.Status != checks.Pass && f.Status != checks.Skip }
	byOthers := map[Ref]bool{}
	for i := range findings {
		f := &findings[i]
		if _, node, _ := cutNode(f.Target); wrong(f) && (node != f.Vantage || node == "") {
			byOthers[Ref{f.Check, f.Target}] = true
		}
	}
	for i := range findings {
		f := &findings[i]
		f.own = wrong(f) && !byOthers[Ref{f.Check, f.Target}]
	}
}

// condensed has one remark in place of many that nodes make of the same fault of their own, each
// with its own name or numbers.
func condensed(remarks []*remark) []*remark {
	same := map[fault][]*remark{}
	for _, r := range remarks {
		same[r.findings[0].fault()] = append(same[r.findings[0].fault()], r)
	}
	var out []*remark
	for _, r := range remarks {
		group := &entry{remarks: same[r.findings[0].fault()]}
		switch {
		case len(group.remarks) == 1 || !r.local() || group.size() <= detailed:
			out = append(out, r)
		case r == group.remarks[0]:
			out = append(out, group.byExample()...)
		}
	}
	return out
}

// byExample is the first finding as a remark that stands for all, if they are of several nodes.
func (e *entry) byExample() []*remark {
	findings, nodes := e.findings(), map[string]bool{}
	for _, f := range findings {
		nodes[f.Vantage] = true
	}
	if len(nodes) == 1 {
		return e.remarks
	}
	r := overVantages(findings[:1])[0]
	r.findings, r.facts, r.similar = findings, e.facts(), slices.Sorted(maps.Keys(nodes))
	return []*remark{r}
}

// local says whether the nodes that make the remark are where its fault lies.
func (r *remark) local() bool { return r.findings[0].own || r.findings[0].local() }

// countFaults counts the different ones among the findings that belong.
func countFaults(findings []Result, belongs func(Result) bool) int {
	all := map[fault]bool{}
	for _, f := range findings {
		if belongs(f) {
			all[f.fault()] = true
		}
	}
	return len(all)
}

// unsummed is what was found of an edge, before one cause took the place of many.
func (r Result) unsummed() Result {
	for _, status := range checks.Statuses {
		if said := r.Evidence[string(status)]; said != "" && r.BlockedBy != nil {
			r.Status, r.Message = status, said
		}
	}
	return r
}
