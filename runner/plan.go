// Package runner carries a run from the catalogue to the findings: it selects,
// plans, looks at everything in parallel within bounds and deadlines, has the
// modules judge, and names what explains what. It knows no subject.
package runner

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// A Plan is what to look at, in the order of the modules and of their targets.
type Plan struct {
	kinds  []string // "subject.kind" of each look that was asked for its targets
	looks  []look
	failed []checks.Observation // looks whose targets could not be listed
}

type look struct {
	subject string
	checks.PlannedProbe
}

// Len is the number of looks.
func (p Plan) Len() int { return len(p.looks) }

// order gives the places of the looks as they begin. Those at other machines are first: they wait,
// while those at this one keep its processors busy. Of their kinds the small ones are first: a
// few looks do not wait for a thousand others.
func (p Plan) order() []int {
	size := map[string]int{}
	for _, l := range p.looks {
		size[l.name()]++
	}
	rank := func(i int) int {
		if l := p.looks[i]; !l.here() {
			return size[l.name()]
		}
		return len(p.looks)
	}
	places := make([]int, len(p.looks))
	for i := range places {
		places[i] = i
	}
	slices.SortStableFunc(places, func(i, k int) int { return rank(i) - rank(k) })
	return places
}

// name is that of its kind.
func (l look) name() string { return l.subject + "." + l.Kind }

// here says whether it is a look at this machine.
func (l look) here() bool { return l.Target.Address == "" || strings.HasPrefix(l.Target.Address, "/") }

// KindPlan is the kind of the observation that replaces a look whose targets
// could not even be listed; its target is named after the look.
const KindPlan = "plan"

// Planned are the targets of a plan by "subject.kind", without what is asked of
// them: what an observations file must hold to be whole. A look that had nothing
// to look at has an empty list; one without a list was not planned.
type Planned map[string][]Target

// A Target is one planned look in the header of an observations file.
type Target struct {
	Name    string `json:"name"`
	Node    string `json:"node,omitempty"`
	Address string `json:"address,omitempty"`
}

// Planned lists the targets of the plan.
func (p Plan) Planned() Planned {
	out := Planned{}
	for _, kind := range p.kinds {
		out[kind] = []Target{}
	}
	for _, o := range p.failed {
		key := o.Subject + "." + KindPlan
		out[key] = append(out[key], Target{Name: o.Target.Name})
	}
	for _, l := range p.looks {
		key := l.name()
		out[key] = append(out[key], Target{l.Target.Name, l.Target.Node, l.Target.Address})
	}
	return out
}

// names are what the targets of the plan are called, their nodes and addresses.
func (p Plan) names() []string {
	var out []string
	for _, l := range p.looks {
		out = append(out, l.Target.Name, l.Target.Node, l.Target.Address)
	}
	return out
}

// NewPlan asks every module, in parallel, for its targets: those of the looks
// that a selected check which applies to this node is judged from.
func NewPlan(ctx context.Context, suite checks.Suite, sel Selection, scope checks.Scope, host checks.Host, timeout time.Duration) Plan {
	type listed struct {
		subject string
		look    checks.AnyProbe
		targets []checks.PlannedProbe
		err     error
	}
	var all []*listed
	var wg sync.WaitGroup
	scope = scope.WithSelection(sel.Has)
	late := watchLateness()
	defer late.stop()
	for _, m := range suite.Modules() {
		for _, l := range wanted(m, sel, scope, scope.Self()) {
			one := &listed{subject: m.Name, look: l}
			all = append(all, one)
			list := func() {
				ctx, cancel := context.WithTimeout(ctx, timeout)
				defer cancel()
				one.targets, one.err = guard(ctx, grace, func() ([]checks.PlannedProbe, error) { return l.Plan(scope, host) })
			}
			wg.Go(func() {
				began := time.Now()
				list()
				if errors.Is(one.err, context.DeadlineExceeded) && late.worst(began, time.Now()) > timeout/10 {
					list() // it was this machine that took the time
				}
			})
		}
	}
	wg.Wait()

	var p Plan
	for _, one := range all {
		p.kinds = append(p.kinds, one.subject+"."+one.look.Name())
		if one.err != nil {
			why := unseen(one.err, timeout)
			if why.Code != checks.CodeDefect {
				why.Code = checks.CodePlanningFailed
			}
			p.failed = append(p.failed, checks.Observation{
				Subject: one.subject, Kind: KindPlan, Vantage: scope.Self().Node,
				Target: target(one.look.Name()), Unseen: &why,
			})
		}
		for _, t := range one.targets {
			p.looks = append(p.looks, look{one.subject, t})
		}
	}
	return p
}

// wanted are the looks that the module's selected and applicable checks are
// judged from.
func wanted(m *checks.Module, sel Selection, scope checks.Scope, v checks.Vantage) []checks.AnyProbe {
	var out []checks.AnyProbe
	for _, c := range m.Checks {
		if !sel.looksFor(c.ID) || notApplicable(c, sel, scope, v) != "" {
			continue
		}
		for _, l := range c.Probes {
			if !slices.Contains(out, l) {
				out = append(out, l)
			}
		}
	}
	return out
}

// notNow is why a check makes no sense at this moment in the life of a node.
func notNow(c *checks.Check, scope checks.Scope, v checks.Vantage) string {
	upgrade := slices.Contains(c.Phases, checks.Upgrade)
	switch {
	case len(c.Phases) == 0, slices.Contains(c.Phases, v.Phase):
		return ""
	case v.Phase != checks.Health:
		return "Carbonio is not installed yet"
	case !upgrade:
		return "only before the installation"
	case scope.Upgrade.IsZero():
		return "only before an upgrade (--phase upgrade --to RELEASE)"
	}
	return ""
}

// notApplicable is why a check makes no sense from a vantage; empty when it does.
// What the user names and configures is looked at by whoever is asked to.
func notApplicable(c *checks.Check, sel Selection, scope checks.Scope, v checks.Vantage) string {
	return newMember(scope, v).notApplicable(c, sel, scope)
}

// A member is a vantage, with the node of the platform that it is.
type member struct {
	checks.Vantage
	node platform.Node
	is   bool // one
}

func newMember(scope checks.Scope, v checks.Vantage) member {
	node, is := scope.Topology.Node(v.Node)
	return member{v, node, is}
}

func (m member) notApplicable(c *checks.Check, sel Selection, scope checks.Scope) string {
	if why := notNow(c, scope, m.Vantage); why != "" {
		return why
	}
	subject, _, _ := strings.Cut(c.ID, ".")
	switch {
	case scope.Topology.Inventory != nil && !m.is && !slices.Contains(anywhere, subject):
		return "this machine is not a node of the platform"
	case len(c.Components) == 0, m.node.Has(c.Components...):
		return ""
	case c.Wants != nil && sel.Named(c.ID) && c.Wants.Given(scope):
		return ""
	case len(m.node.Components) == 0 && scope.Topology.Inventory == nil:
		return "the components of this node are unknown without an inventory (-i)"
	}
	names := make([]string, len(c.Components))
	for i, component := range c.Components {
		names[i] = component.Title()
	}
	return "no " + strings.Join(names, ", ") + " on this node"
}
