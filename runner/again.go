package runner

import (
	"maps"
	"slices"

	"carbonio-check/checks"
)

// Failing are the checks to retry: those that failed or are unknown, and those that they block.
func (j Judgement) Failing() []string {
	var ids []string
	wrong := false
	for _, f := range j.Findings {
		bad := f.Status == checks.Fail || f.Status == checks.Unknown
		if f.Waived == nil && len(f.Check.Probes) > 0 && (bad || f.Cause != nil) {
			ids, wrong = append(ids, f.Check.ID), wrong || bad
		}
	}
	if !wrong {
		return nil
	}
	return slices.Compact(ids)
}

// Again makes only the looks of some checks. Each is as thorough as the first time, because other
// checks are judged from it too.
func (s Selection) Again(ids []string) Selection {
	s.again = ids
	return s
}

func (s Selection) looksFor(checkID string) bool {
	return s.Has(checkID) && (s.again == nil || slices.Contains(s.again, checkID))
}

// Retried takes the looks of a retry in place of all earlier ones of their kinds: a target that is
// gone, such as a resolver that was removed, no longer counts.
func (n *Node) Retried(later Node) {
	n.Observations = append(slices.DeleteFunc(n.Observations, func(o checks.Observation) bool {
		_, again := later.Planned[o.Subject+"."+kindOf(&o)]
		return again
	}), later.Observations...)
	maps.Copy(n.Planned, later.Planned)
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
