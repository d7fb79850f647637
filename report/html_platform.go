package report

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// A td is a cell of a table, with its class in the style.
type td struct{ Class, Text string }

// Members are the nodes that belong to a cluster.
func (v *view) Members() []string {
	var out []string
	for _, n := range v.Platform.Nodes {
		if slices.ContainsFunc(v.Platform.Clusters, func(c Cluster) bool { return slices.Contains(c.Members, n.Name) }) {
			out = append(out, n.Name)
		}
	}
	return out
}

// States are what each node is to a cluster, and how far it is behind.
func (v *view) States(c Cluster, nodes []string) []td {
	subject, _, _ := strings.Cut(c.Check, ".")
	var out []td
	for _, node := range nodes {
		state := c.state(node)
		if lag := v.lags[Ref{subject, node}]; lag != "" && slices.Contains(c.Members, node) {
			state.Text += ", " + lag
		}
		out = append(out, state)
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
		return td{"", "no node"}
	}
	return td{"pass", many(c.Spare, "node")}
}

// state is what a node is to the cluster.
func (c Cluster) state(node string) td {
	switch {
	case !slices.Contains(c.Members, node):
		return td{"soft", "–"}
	case slices.Contains(c.Unseen, node):
		return td{"unknown", "unknown"}
	case !slices.Contains(c.Able, node):
		return td{"fail", "not ready"}
	case node == c.Leader:
		return td{"pass", "leader"}
	}
	return td{"pass", "ready"}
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

// Ways are those from a node to each other one.
func (v *view) Ways(from Node) []td {
	var out []td
	for _, to := range v.Drawn {
		out = append(out, v.way(from.Name, to.Name).td())
	}
	return out
}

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
		return td{heat(p.status, roundTrip, p.rtt), rounded(1000 * p.rtt)}
	case p.status == checks.Pass:
		return td{"h0", mark(checks.Pass).Text}
	}
	return td{"soft", "?"}
}

// mostBreaks are drawn and listed.
const mostBreaks = 40

// Broken lists the connections that the drawing shows.
func (v *view) Broken() []item {
	return limited(v.breaks(), mostBreaks, "", func(way link) item {
		return item{Text: fmt.Sprintf("%s → %s: %s", v.Short(way.from), v.Short(way.to), list(v.Network[way].broken, detailed))}
	})
}

// breaks are the ways between nodes on which something fails. A node that nobody reaches
// has none of its own: it is down.
func (v *view) breaks() []link {
	reached := map[string]bool{}
	for way, p := range v.Network {
		reached[way.to] = reached[way.to] || p.loss < 1
	}
	var out []link
	for _, from := range v.Drawn {
		for _, to := range v.Drawn {
			way := link{from.Name, to.Name}
			if p := v.Network[way]; p != nil && len(p.broken) > 0 && reached[to.Name] {
				out = append(out, way)
			}
		}
	}
	return out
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

// rounded is a number with two digits, or all of those before the point.
func rounded(v float64) string {
	if math.Abs(v) >= 10 || v == 0 {
		return fmt.Sprintf("%.0f", v)
	}
	return fmt.Sprintf("%.2g", v)
}
