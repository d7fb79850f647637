package report

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// A td is a cell of a table, with its class in the style.
type td struct{ Class, Text string }

// Members are those of a cluster: what each is to it, and how far it is behind.
func (v *view) Members(c Cluster) []td {
	subject, _, _ := strings.Cut(c.Check, ".")
	var out []td
	for _, node := range c.Members {
		member := c.state(node)
		member.Text = strings.TrimSpace(v.Short(node) + " " + member.Text)
		if lag := v.lags[Ref{subject, node}]; lag != "" {
			member.Text += ", " + lag
		}
		out = append(out, member)
	}
	return out
}

// spare is what a cluster can lose.
func (c Cluster) spare() td {
	switch {
	case c.Spare < 0 && len(c.Unseen) > 0:
		return td{"unknown", "may have stopped"}
	case c.Spare < 0:
		return td{"fail", "has stopped"}
	case c.Spare == 0:
		return td{"", "none to spare"}
	}
	return td{"pass", fmt.Sprintf("can lose %d", c.Spare)}
}

// state is what a node is to the cluster.
func (c Cluster) state(node string) td {
	switch {
	case slices.Contains(c.Unseen, node):
		return td{"unknown", "unknown"}
	case !slices.Contains(c.Able, node):
		return td{"fail", "not ready"}
	case node == c.Leader:
		return td{"pass", "leader"}
	}
	return td{"pass", ""}
}

// Gauges are those that some node has.
func (v *view) Gauges() []gauge {
	return slices.DeleteFunc(slices.Clone(gauges), func(g gauge) bool {
		return !slices.ContainsFunc(v.Platform.Nodes, func(n Node) bool { _, ok := v.worst[reading{g.metric, n.Name}]; return ok })
	})
}

// Readings are what they say of a node.
func (v *view) Readings(n Node, gauges []gauge) []td {
	var out []td
	for _, g := range gauges {
		one := td{"soft", "–"}
		if f, ok := v.worst[reading{g.metric, n.Name}]; ok {
			value := f.Measured[g.metric]
			one = td{heat(f.Status, g.metric, value), Amount(g.metric, value)}
		}
		out = append(out, one)
	}
	return out
}

// mostInMatrix nodes fit side by side on a phone.
const mostInMatrix = 30

// Matrix are the nodes that it shows: of a large platform those with most trouble in the network.
func (v *view) Matrix() []Node {
	nodes, trouble := v.Platform.Nodes, map[string]int{}
	for way, p := range v.Network {
		if p.status != checks.Pass {
			trouble[way.from]++
			trouble[way.to]++
		}
	}
	if len(nodes) <= mostInMatrix {
		return nodes
	}
	return slices.SortedStableFunc(slices.Values(nodes), func(a, b Node) int { return trouble[b.Name] - trouble[a.Name] })[:mostInMatrix]
}

// Way is the cell of the matrix from one node to another.
func (v *view) Way(from, to Node) td { return v.way(from.Name, to.Name).td() }

// td is a path in the matrix.
func (p *path) td() td {
	switch {
	case p == nil:
		return td{"soft", "–"}
	case p.loss == 1:
		return td{"failed", "lost"}
	case len(p.broken) > 0:
		return td{"failed", p.fault}
	case p.loss > 0:
		return td{"warned", Amount("_ratio", p.loss)}
	case p.rtt > 0:
		return td{heat(p.status, roundTrip, p.rtt), checks.FormatNumber(1000*p.rtt, 2)}
	case p.status == checks.Pass:
		return td{"h0", mark(checks.Pass).Text}
	}
	return td{"soft", "?"}
}

// Broken lists the connections that fail.
func (v *view) Broken() []item {
	return limited(v.breaks(), mostListed, "", func(way link) item {
		return item{Text: fmt.Sprintf("%s → %s: %s", v.Short(way.from), v.Short(way.to), list(v.Network[way].broken, detailed))}
	})
}

// breaks are the ways between nodes on which something fails.
func (v *view) breaks() []link {
	ways := slices.DeleteFunc(slices.Collect(maps.Keys(v.Network)), func(way link) bool { return !v.cut(way) })
	slices.SortFunc(ways, func(a, b link) int { return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to)) })
	return ways
}

// heat is the class of a measured value: what was judged bad, or for times how long they are.
func heat(status checks.Status, metric string, value float64) string {
	switch {
	case status == checks.Fail:
		return "failed"
	case status == checks.Warn:
		return "warned"
	case metric != offset && metric != roundTrip:
		return ""
	}
	level := 0
	for _, limit := range []float64{0.001, 0.01, 0.1} {
		if math.Abs(value) >= limit {
			level++
		}
	}
	return fmt.Sprintf("h%d", level)
}
