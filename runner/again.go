package runner

import (
	"slices"

	"carbonio-check/checks"
)

// Failing are the checks that something is wrong with or unknown of, to be looked at again;
// false where there are none.
func (j Judgement) Failing() (Selection, bool) {
	var s Selection
	for _, f := range j.Findings {
		wrong := f.Status == checks.Fail || f.Status == checks.Unknown
		if wrong && f.Waived == nil && len(f.Check.Looks) > 0 && !slices.Contains(s.words, f.Check.ID) {
			s.words = append(s.words, f.Check.ID)
		}
	}
	return s, len(s.words) > 0
}

// Renew takes what was seen of a target later in place of what was seen before. To a node that
// was read from a file, where one observation may be of many targets, it only adds other looks.
func (n *Node) Renew(later Node) {
	type look struct{ subject, kind, name, node, address string }
	of := func(o checks.Observation) look {
		return look{o.Subject, o.Kind, o.Target.Name, o.Target.Node, o.Target.Address}
	}
	seen := map[look]bool{}
	for _, o := range later.Observations {
		seen[of(o)] = true
	}
	n.Observations = append(slices.DeleteFunc(n.Observations, func(o checks.Observation) bool { return seen[of(o)] }), later.Observations...)
}
