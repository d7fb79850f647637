package upgrade

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// conclude judges from what others found whether the platform can bear the restarts.
func conclude(scope checks.Scope, findings []checks.Finding, _ []checks.Cluster) []checks.Finding {
	if scope.Upgrade.IsZero() {
		return nil // nobody asked
	}
	of := func(ids ...string) []checks.Finding {
		return xslices.Filter(findings, func(f checks.Finding) bool { return slices.Contains(ids, f.Check.ID) })
	}
	losses := of(checks.ResilienceToleranceID)
	out := judgeRest(of(checks.TransientCheckIDs...))
	for _, f := range losses {
		if _, node := scope.Topology.Node(f.Target); node {
			out = append(out, judgeRestart(f, out))
		}
	}
	return append(out, judgeWindow(scope, losses))
}

// judgeRest judges whether anything is in motion: a warning is enough to wait.
func judgeRest(found []checks.Finding) []checks.Finding {
	by := func(status checks.Status) []checks.Finding {
		return xslices.Filter(found, func(f checks.Finding) bool { return f.Status == status })
	}
	moving, failed, unseen := by(checks.Warn), by(checks.Fail), by(checks.Unknown)
	seen := len(by(checks.Pass)) + len(moving) + len(failed)
	basis := checks.Inferred("")
	const target = "clusters"
	switch {
	case len(moving) > 0:
		return []checks.Finding{settled.Fail(basis, target, "work is still in progress or pending").Got("%s", said(moving))}
	case len(failed) > 0:
		return []checks.Finding{needing(settled.Fail(basis, target, "a cluster is degraded").Got("%s", said(failed)), failed)}
	case len(unseen) > 0:
		return []checks.Finding{needing(settled.Unknown(basis, target, "could not check whether the clusters have settled").Got("%s", said(unseen)), unseen)}
	case seen == 0:
		return nil
	}
	return []checks.Finding{settled.Pass(basis, target, "no work is in progress or pending")}
}

func needing(f checks.Finding, all []checks.Finding) checks.Finding {
	for _, n := range all {
		f = f.CausedBy(n.Check.Ref(n.Target))
	}
	return f
}

// said is what findings say, each once, from however many nodes.
func said(all []checks.Finding) checks.TextLines {
	var out checks.TextLines
	for _, f := range all {
		line := checks.Textf("%s: %s", f.Check.ID, f.Message)
		if !slices.ContainsFunc(out, func(o checks.Text) bool { return o.String() == line.String() }) {
			out = append(out, line)
		}
	}
	return out
}

// judgeRestart judges the restart of one node by what its loss would stop. rest is what
// was found of the clusters, which explains it.
func judgeRestart(loss checks.Finding, rest []checks.Finding) checks.Finding {
	basis, node := checks.Inferred(loss.Vantage), loss.Target
	var f checks.Finding
	switch loss.Status {
	case checks.Pass:
		return settled.Pass(basis, node, "%s can be restarted: %s", node, loss.Message)
	case checks.Unknown:
		return settled.Unknown(basis, node, "%s", loss.Message).CausedBy(loss.Check.Ref(node))
	default:
		f = settled.Fail(basis, node, "%s cannot be restarted now: %s", node, loss.Message).WithRemedy(loss.Remedy)
	}
	for _, r := range rest {
		if r.Status == checks.Fail && r.Target != node {
			f = f.CausedBy(append(r.Needs, r.Check.Ref(r.Target))...)
		}
	}
	return f
}

// A play is a part of the playbook that upgrades and restarts nodes: those that hold one
// of the components and had no turn before. The order is that of the playbook.
type play struct {
	components []platform.Component
	together   bool // all of its nodes at once, however redundant
}

var plays = []play{
	{[]platform.Component{platform.Database, platform.Directory, platform.Replica}, false},
	{[]platform.Component{platform.Mesh}, false},
	{[]platform.Component{platform.DBConnector}, false},
	{[]platform.Component{platform.Mailstore}, false},
	{[]platform.Component{platform.Files}, true},
	{[]platform.Component{platform.Proxy}, true},
	{[]platform.Component{platform.Chats}, true},
	{[]platform.Component{platform.Video}, true},
	{[]platform.Component{platform.Every}, true},
}

// turns are the nodes in the order in which they restart: those of one turn together.
func turns(nodes []platform.Node) [][]platform.Node {
	var out [][]platform.Node
	done := map[string]bool{}
	for _, p := range plays {
		var group []platform.Node
		for _, n := range nodes {
			if done[n.Name] || !n.Has(p.components...) {
				continue
			}
			done[n.Name] = true
			if !p.together {
				out = append(out, []platform.Node{n})
			} else {
				group = append(group, n)
			}
		}
		if len(group) > 0 {
			out = append(out, group)
		}
	}
	return out
}

// judgeWindow says in which order the nodes restart, and what stops with each.
func judgeWindow(scope checks.Scope, losses []checks.Finding) checks.Finding {
	var lines []string
	for i, turn := range turns(scope.Topology.Nodes) {
		var names []string
		for _, n := range turn {
			names = append(names, n.Name)
		}
		stops := cluster.DescribeRestartImpact(scope.Topology.Nodes, turn, func(node string) string {
			for _, f := range losses {
				if f.Target == node {
					return f.Evidence["by design"].String()
				}
			}
			return ""
		})
		lines = append(lines, fmt.Sprintf("%d. %s: %s", i+1, strings.Join(names, " and "), stops))
	}
	f := window.Pass(checks.Inferred(""), everyNode, "the order of the playbook, and what stops with each node")
	unseen := xslices.Filter(losses, func(f checks.Finding) bool { return f.Status == checks.Unknown })
	if len(unseen) > 0 || len(losses) == 0 {
		f = needing(window.Unknown(checks.Inferred(""), everyNode, "could not determine what stops with each node: some clusters were not checked"), unseen)
	}
	return f.Got("%s", strings.Join(lines, "\n"))
}
