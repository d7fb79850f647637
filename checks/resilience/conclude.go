package resilience

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/xslices"
)

// everything is the target of what is said of all nodes.
const everything = "platform"

// mostMembers is far more than the clusters of any platform have. The loss of each is worked out
// with all the others, which takes too long for the thousands that a file may name.
const mostMembers = 200

// conclude says what has stopped, and for each node what stops with it. A
// service that stops with a node of a platform on which all is well does so by
// its design: that is said, and is no fault. One that a healthy platform keeps is
// at risk because something is down already. Where a cluster that a node carries
// was not seen whole, nothing is known of the loss of that node.
func conclude(scope checks.Scope, findings []checks.Finding, clusters []checks.Cluster) []checks.Finding {
	clusters = append(slices.Clone(clusters), unheard(scope, findings, clusters)...)
	clusters = slices.DeleteFunc(clusters, func(c checks.Cluster) bool { return len(c.Members) == 0 }) // of nobody nothing is known
	if len(clusters) == 0 {
		return nil
	}
	slices.SortStableFunc(clusters, func(a, b checks.Cluster) int {
		return cmp.Or(cmp.Compare(a.Check.ID, b.Check.ID), cmp.Compare(a.Service, b.Service), cmp.Compare(a.Vantage, b.Vantage))
	})
	r := report{findings: findings, vantage: clusters[0].Vantage}
	for _, c := range clusters {
		if c.Vantage != r.vantage {
			r.vantage = "" // seen together, from several nodes
		}
	}
	if slices.ContainsFunc(clusters, func(c checks.Cluster) bool { return len(c.Members) > mostMembers }) {
		const why = "a cluster has more than %d members"
		return []checks.Finding{tolerance.CouldNotCheck(r.basis(), everything, why, mostMembers), order.Skip(r.basis(), everything, why, mostMembers)}
	}
	r.services = cluster.Merge(clusters)
	r.stopped = r.optimistic().lose()
	out := []checks.Finding{r.summary(clusters)}
	for _, node := range r.nodes() {
		out = append(out, r.node(node, clusters))
	}
	if scope.Topology.Inventory == nil {
		return append(out, order.Skip(r.basis(), everything, "the inventory (-i) is needed to tell which nodes share a component"))
	}
	return append(out, r.order(scope.Topology.Nodes))
}

// unheard are the clusters of which their subject says only that it could not see
// them, or that something is wrong: every node that may carry one is an unseen
// member.
func unheard(scope checks.Scope, findings []checks.Finding, clusters []checks.Cluster) []checks.Cluster {
	var out []checks.Cluster
	for _, f := range findings {
		is := func(c checks.Cluster) bool { return c.Check == f.Check }
		if f.Check.Clusters && (f.Status == checks.Unknown || f.Status == checks.Fail) && !slices.ContainsFunc(clusters, is) && !slices.ContainsFunc(out, is) {
			var nodes []string
			for _, n := range scope.Topology.Nodes {
				if len(f.Check.Components) == 0 || n.Has(f.Check.Components...) {
					nodes = append(nodes, n.Name)
				}
			}
			out = append(out, checks.Cluster{Check: f.Check, Vantage: f.Vantage, Service: subject(f.Check), Members: nodes, Unseen: nodes, Needs: 1})
		}
	}
	return out
}

// A report is the clusters and what of them has stopped already.
type report struct {
	services
	stopped  stop
	findings []checks.Finding // of the clusters' own subjects
	vantage  string
}

// basis is what a conclusion rests on: the clusters were seen by their subjects.
func (r report) basis() checks.Provenance { return checks.Inferred(r.vantage) }

// summary says what has stopped already, and how much each service can lose.
func (r report) summary(clusters []checks.Cluster) checks.Finding {
	var f checks.Finding
	unseen := r.unseen()
	switch {
	case !r.stopped.none():
		f = r.halted(clusters)
	case len(unseen) > 0:
		f = r.because(tolerance.Unknown(r.basis(), everything, "could not tell whether a cluster has stopped: not every member was checked"), clusters)
	default:
		f = tolerance.Pass(r.basis(), everything, "none of the checked clusters has stopped")
	}
	if down := r.down(); len(down) > 0 {
		f = f.WithEvidence("down", "%s", strings.Join(down, "\n"))
	}
	if len(unseen) > 0 {
		f = f.WithEvidence("not seen", "%s", strings.Join(unseen, "\n"))
	}
	return f.Got("%s", r.margins())
}

// because names the findings of a cluster's own subject that explain why it was
// not seen whole.
func (r report) because(f checks.Finding, clusters []checks.Cluster) checks.Finding {
	var asked []*checks.Check // once each: every node hands up the same clusters
	for _, c := range clusters {
		if len(c.Unseen) == 0 || slices.Contains(asked, c.Check) {
			continue
		}
		asked = append(asked, c.Check)
		for _, own := range r.findings {
			if own.Check == c.Check && own.Status != checks.Pass || subject(own.Check) == subject(c.Check) && own.Status == checks.Fail {
				f = f.CausedBy(own.Check.Ref(own.Target))
			}
		}
	}
	return f
}

// halted is the finding that something has stopped. A service that has says so
// itself, and better: this is a consequence of whatever its own subject found,
// and no worse than that. What stops because of another one is said only here.
func (r report) halted(clusters []checks.Cluster) checks.Finding {
	f := tolerance.Fail(r.basis(), everything, "stopped: %s", r.stopped)
	warned := false
	for _, c := range clusters {
		if !slices.Contains(r.stopped.itself, c.Service) {
			continue
		}
		for _, own := range r.findings {
			if subject(own.Check) != subject(c.Check) || own.Vantage != c.Vantage {
				continue
			}
			switch own.Status {
			case checks.Fail:
				f = f.CausedBy(own.Check.Ref(own.Target))
			case checks.Warn:
				warned = true
			}
		}
	}
	switch {
	case warned && len(f.Needs) == 0 && len(r.stopped.therefore) == 0:
		f.Status = checks.Warn
	case len(r.stopped.therefore) > 0:
		f = f.AsOutage()
	}
	return f
}

// subject is the first part of the ID of a check.
func subject(c *checks.Check) string {
	name, _, _ := strings.Cut(c.ID, ".")
	return name
}

// node says what stops with one node more.
func (r report) node(name string, clusters []checks.Cluster) checks.Finding {
	sure := r.optimistic().lose(name).without(r.stopped)
	design := r.healthy().lose(name)
	as, well := "", ""
	if len(r.down()) > 0 {
		as, well = " too", ", as on a healthy platform"
	}
	unseen := r.carriedUnseen(name)
	switch {
	case !sure.without(design).none():
		return r.risk(name, as, sure, design)
	case len(unseen) > 0:
		f := tolerance.Unknown(r.basis(), name, "could not tell what stops if %s fails: not every member of %s was checked", name, strings.Join(unseen, ", ")).
			WithEvidence("not seen", "%s", strings.Join(r.unseen(), "\n")).CausedBy(tolerance.Ref(everything))
		return r.because(f, xslices.Filter(clusters, func(c checks.Cluster) bool { return slices.Contains(unseen, c.Service) }))
	case sure.none():
		return tolerance.Pass(r.basis(), name, "if %s fails%s, none of the checked clusters will stop", name, as).
			WithEvidence("looked at", "%s", strings.Join(r.carried(name), ", "))
	}
	return tolerance.Pass(r.basis(), name, "if %s fails%s, it takes down only what is not redundant by design%s: %s", name, as, well, sure).
		WithEvidence("by design", "%s", sure)
}

// risk is the finding that a node's loss stops more than it would by design.
func (r report) risk(name, as string, more, design stop) checks.Finding {
	f := tolerance.Warn(r.basis(), name, "if %s fails%s, it takes down %s", name, as, more).
		Got("stops %s", more).
		Want("stops %s, as on a healthy platform", cmp.Or(design.String(), "nothing"))
	down := r.down()
	if len(down) == 0 {
		return f
	}
	f = f.WithEvidence("down", "%s", strings.Join(down, "\n"))
	others := slices.DeleteFunc(down, func(member string) bool { return strings.HasPrefix(member, name+" (") })
	subjects := checks.Run("carbonio-check " + strings.Join(r.broken(), " ") + "   # what is wrong there, and how to fix it")
	if len(others) == 0 {
		return f.WithRemedy(checks.Advise("before anything else is done on " + name + ", repair what is broken on it").Then(subjects))
	}
	return f.WithRemedy(checks.Advise("before anything is done on " + name + ", bring back " + strings.Join(others, ", ")).Then(subjects))
}
