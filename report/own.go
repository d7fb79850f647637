package report

import (
	"strings"

	"carbonio-check/checks"
)

// A fault is what counts as one cause, and is one entry: a check on a target, from however many
// nodes it is seen; or what several nodes find of themselves in the same words.
type fault struct{ check, target, form string }

func (r Result) fault() fault {
	if r.own {
		return fault{r.Check, r.part(), r.form}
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
