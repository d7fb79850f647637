package services

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// configured is a node that looked at its own configuration.
type configured = checks.ProbeResult[platform.Component, configuration]

// judgeAlike compares the nodes of each role.
func judgeAlike(scope checks.Scope, seen checks.Observations) []checks.Finding {
	var out []checks.Finding
	for _, r := range roles {
		var all []configured
		for s := range configurationLook.Results(seen) {
			if s.Target.Ask == r.Component {
				all = append(all, s)
			}
		}
		if len(all) > 0 {
			out = append(out, r.judge(scope, all))
		}
	}
	return out
}

func (r role) judge(scope checks.Scope, all []configured) checks.Finding {
	target, basis := "all "+r.nodes, checks.Combine(all...).PlatformWide()
	whole := slices.DeleteFunc(slices.Clone(all), func(s configured) bool { return !s.Proof().IsComplete() })
	if len(whole) == 0 {
		return alike.UnknownFromProbe(basis, target)
	}
	releases := map[platform.Release]bool{}
	for _, s := range whole {
		releases[scope.Vantage(s.Vantage).Release] = true
	}
	unseen, hidden := r.unseen(scope, all)
	switch found := compare(whole); {
	case len(found) > 0 && len(releases) > 1:
		return alike.Skip(basis, target, "the %s have different releases of Carbonio, which configure them differently", r.nodes)
	case len(found) > 0:
		return r.differ(whole, found)
	case len(scope.Vantages) < 2:
		return alike.Skip(checks.Unobserved(""), target, "checked from one node only")
	case hidden:
		return unseen
	case len(whole) == 1:
		return alike.Skip(basis, target, "%s is the only one of the %s", whole[0].Vantage, r.nodes)
	}
	return alike.Pass(basis, target, "the %d %s have the same configuration", len(whole), r.nodes)
}

// unseen is the finding that the nodes seen are alike, while others of the role were not
// seen; false where all were. One that only joins the platform has no configuration yet.
func (r role) unseen(scope checks.Scope, all []configured) (checks.Finding, bool) {
	var names, reasons []string
	var why []checks.FindingRef
	for _, n := range scope.Topology.With(r.Component) {
		i := slices.IndexFunc(all, func(s configured) bool { return s.Vantage == n.Name })
		switch {
		case scope.IsJoining(n.Name), i >= 0 && all[i].Proof().IsComplete():
			continue
		case i >= 0:
			reasons = append(reasons, n.Name+": "+all[i].ProbeError().String())
		default:
			reasons = append(reasons, n.Name+": did not look")
		}
		names, why = append(names, n.Name), append(why, checks.PingRef(n.Name))
	}
	return alike.Unknown(checks.Combine(all...).PlatformWide(), "all "+r.nodes,
		"whether the %s are configured alike is unknown: the configuration of %s was not seen", r.nodes, strings.Join(names, " and ")).
		WithEvidence("unseen", "%s", strings.Join(reasons, "\n")).CausedBy(why...), len(names) > 0
}

// A difference is a setting that not all nodes have alike.
type difference struct {
	name   string
	groups []group // the largest first
}

// A group are the nodes that have one value.
type group struct {
	digest, value string
	nodes         []string
}

// compare finds the differences, by name.
func compare(all []configured) []difference {
	names := map[string]bool{}
	for _, s := range all {
		c, _ := s.Data()
		for name := range c {
			names[name] = true
		}
	}
	var out []difference
	for _, name := range slices.Sorted(maps.Keys(names)) {
		// One node may stand in a list that all have, and another value be its own name.
		groups := grouped(all, name, func(s setting) string { return s.Digest })
		if neutral := grouped(all, name, func(s setting) string { return cmp.Or(s.Neutral, s.Digest) }); len(neutral) < len(groups) {
			groups = neutral
		}
		if len(groups) > 1 {
			out = append(out, difference{name, groups})
		}
	}
	return out
}

// oneValue stands for a value that is not shown.
const oneValue = "one value"

// value is that of a group in words. Not every value is shown, and what differs may be only
// how often it is set.
func (d difference) value(i int) string {
	shown, same := d.groups[i].value, 0
	for _, g := range d.groups {
		if g.value == shown {
			same++
		}
	}
	switch {
	case shown != "" && same == 1:
		return shown
	case i == 0:
		return oneValue
	}
	return "another value"
}

func grouped(all []configured, name string, by func(setting) string) []group {
	var out []group
	for _, s := range all {
		c, _ := s.Data()
		one, set := c[name]
		value := one.Value
		if !set {
			value = "not set"
		}
		i := slices.IndexFunc(out, func(g group) bool { return g.digest == by(one) })
		if i < 0 {
			i, out = len(out), append(out, group{digest: by(one), value: value})
		}
		out[i].nodes = append(out[i].nodes, s.Vantage)
	}
	slices.SortStableFunc(out, func(a, b group) int { return len(b.nodes) - len(a.nodes) })
	return out
}

// fewSettings is how many settings a message names, and manySettings the evidence.
const (
	fewSettings  = 3
	manySettings = 20
)

// differ says what differs, and on which nodes where most of them agree.
func (r role) differ(all []configured, found []difference) checks.Finding {
	var names, saw, want, nodes, odd []string
	for _, s := range all {
		nodes = append(nodes, s.Vantage)
	}
	agreed := true
	for _, d := range found {
		var values []string
		for i, g := range d.groups {
			values = append(values, d.value(i)+" on "+strings.Join(g.nodes, ", "))
			if i > 0 {
				odd = append(odd, g.nodes...)
			}
		}
		most, usual := d.groups[0].nodes, d.value(0)
		if usual == oneValue {
			usual = "as on " + most[0]
		}
		agreed = agreed && 2*len(most) > len(all)
		names, saw, want = append(names, d.name), append(saw, d.name+": "+strings.Join(values, "; ")), append(want, d.name+": "+usual)
	}
	slices.Sort(odd)
	odd = slices.Compact(odd)
	basis, target, which := checks.Combine(all...).PlatformWide(), "all "+r.nodes, some(names, fewSettings, ", ")
	if !agreed || len(odd) == len(all) {
		verb, last := "differs", len(nodes)-1
		if len(names) > 1 {
			verb = "differ"
		}
		return alike.Warn(basis, target, "%s %s between %s and %s", which, verb, strings.Join(nodes[:last], ", "), nodes[last]).
			Got("%s", some(saw, manySettings, "\n")).Want("the same on all of them").WithRemedy(r.remedy(nodes[0], nodes[1], nodes), nodes...)
	}
	model := nodes[slices.IndexFunc(nodes, func(n string) bool { return !slices.Contains(odd, n) })]
	return alike.Warn(basis, target, "%s is not configured like the other %s: %s", strings.Join(odd, " and "), r.nodes, which).
		Got("%s", some(saw, manySettings, "\n")).Want("%s", some(want, manySettings, "\n")).WithRemedy(r.remedy(model, odd[0], odd), nodes...)
}

// some are the first of several, and how many there are besides.
func some(all []string, most int, between string) string {
	if len(all) > most {
		all = append(slices.Clone(all[:most]), fmt.Sprintf("and %d more", len(all)-most))
	}
	return strings.Join(all, between)
}

// remedy shows why two nodes differ, and writes the configuration of some again.
func (r role) remedy(one, other string, nodes []string) checks.Remedy {
	var out checks.Remedy
	for i, node := range nodes {
		commands := r.renew
		if i == 0 && r.compare != "" {
			commands = fmt.Sprintf(r.compare, one, other) + commands
		}
		out = out.Then(checks.RunOn(node, commands))
	}
	return out
}
