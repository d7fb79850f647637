package mail

import (
	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

func judgeFilters(s checks.ProbeResult[checks.NoParams, []filter]) []checks.Finding {
	node := s.Target.Name
	all, got := s.Data()
	switch {
	case !got:
		return []checks.Finding{filters.UnknownFromProbe(s, node)}
	case len(all) == 0:
		return []checks.Finding{filters.Skip(s, node, "Postfix passes mail through no filter that has a TCP port")}
	}
	var out []checks.Finding
	before := map[string][]checks.FindingRef{} // by unit: amavis has several ports
	for _, f := range all {
		found := f.judge(s, node)
		if unit := f.program().unit; unit != "" {
			found = found.CausedBy(checks.UnitRef(unit, node)).CausedBy(before[unit]...)
			before[unit] = append(before[unit], filters.Ref(found.Target))
		}
		out = append(out, found)
	}
	return out
}

func (f filter) judge(b checks.Basis, node string) checks.Finding {
	at, p := checks.ServiceTarget(f.Address, node), f.program()
	switch {
	case f.Unseen != checks.ProbeError{}:
		return filters.CouldNotCheck(b, at, "%s", f.Unseen)
	case f.State == peer.Open:
		return filters.Pass(b, at, "%s answers on %s", p.name, f.Address)
	case f.Starting:
		return filters.Unknown(b, at, "%s is still starting", p.name)
	case f.State == peer.AcceptsButSilent && !f.Milter: // amavis greets when one of its processes is free
		return filters.Warn(b, at, "%s does not greet on %s: all its processes are busy, or it hangs", p.name, f.Address)
	}
	found := filters.Fail(b, at, "Postfix passes mail through %s on %s, which %s", p.name, f.Address, f.Contact).Want("an answer")
	if f.State == peer.WrongProtocol {
		return found
	}
	return found.WithRemedy(p.restart())
}
