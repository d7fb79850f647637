package runner

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// endsSoon is how long before its end a waiver is a warning.
const endsSoon = 14 * 24 * time.Hour

// waive marks the findings that do not count: those that a waiver covers, and those by or
// about a node under maintenance. A finding that its waiver does not cover says why. It
// returns a warning for each waiver that ends soon, or that nothing needs any more.
func (j *judging) waive() []checks.Finding {
	now, waivers := j.record.Run.Started, checks.Waivers.Value(j.record.Scope)
	maintained, needed := j.maintained(now), make([]bool, len(waivers))
	for i := range j.findings {
		f, refused := &j.findings[i], ""
		if f.Status == checks.Pass || f.Status == checks.Skip {
			continue
		}
		for k, w := range waivers {
			if !w.Matches(*f) {
				continue
			}
			needed[k] = true
			if why := w.RefusalReason(*f, now); why != "" {
				refused = " (" + why + ")"
			} else {
				f.Waived = &checks.Waived{Until: w.Until, Reason: w.Reason}
			}
		}
		for _, m := range maintained {
			if !f.Stopped && (f.Vantage == m.Node || f.Check.Ref(f.Target).IsAboutNode(m.Node)) {
				f.Waived = &m
			}
		}
		if f.Waived == nil {
			f.Message = checks.Textf("%s%s", f.Message, refused)
		}
	}
	var warnings []checks.Finding
	for k, w := range waivers {
		if f, ok := j.outdated(w, needed[k], now); ok {
			warnings = append(warnings, f.WithSources(platform.Policy))
		}
	}
	return warnings
}

// maintained are the nodes that are under maintenance, and why.
func (j *judging) maintained(now time.Time) []checks.Waived {
	var out []checks.Waived
	for _, n := range j.record.Scope.Topology.Nodes {
		for _, w := range checks.MaintenanceWindows.Value(j.record.Scope) {
			if w.AppliesTo(n.Name) && w.IsActive(now) {
				out = append(out, checks.Waived{Until: w.Until, Reason: w.Reason, Node: n.Name})
			}
		}
	}
	return out
}

// Misnamed are notes on the maintenance of nodes that the inventory does not have.
func (r Record) Misnamed() []string {
	var names, out []string
	for _, n := range r.Scope.Topology.Nodes {
		names = append(names, n.Name)
	}
	for _, w := range checks.MaintenanceWindows.Value(r.Scope) {
		if r.Scope.Topology.Inventory == nil || !w.IsActive(r.Run.Started) || slices.ContainsFunc(names, w.AppliesTo) {
			continue
		}
		note := "maintenance of " + w.Node + ": there is no such node in the inventory"
		if n := platform.Nearest(w.Node, names); n != "" {
			note += ": did you mean " + n + "?"
		}
		out = append(out, note)
	}
	return out
}

// outdated warns of a waiver that somebody should renew or remove.
func (j *judging) outdated(w checks.Waiver, needed bool, now time.Time) (checks.Finding, bool) {
	c, seen := j.suite.Check(w.Check), checks.Inferred("")
	switch left := w.Until.End().Sub(now); {
	case needed && left > 0 && left <= endsSoon:
		return c.Warn(seen, w.Target, "its waiver expires soon: %s", w.Until).
			WithRemedy(checks.Advise("fix it, or extend the waiver: set a later until in the configuration")), true
	case !needed && j.judged(w):
		return c.Warn(seen, w.Target, "its waiver matches no finding").
			WithRemedy(checks.Advise("remove it from the waivers of the configuration, or correct its target and vantage")), true
	}
	return checks.Finding{}, false
}

// judged says whether the check of a waiver was judged from every node that the waiver is
// for, and nothing remained unknown.
func (j *judging) judged(w checks.Waiver) bool {
	for _, n := range j.record.Scope.Topology.Nodes {
		if w.MatchesVantage(n.Name) && !j.vantages[n.Name] {
			return false
		}
	}
	judged := false
	for _, f := range j.findings {
		if f.Check.ID == w.Check && f.Status == checks.Unknown {
			return false
		}
		judged = judged || f.Check.ID == w.Check && f.Status != checks.Skip
	}
	return judged
}
