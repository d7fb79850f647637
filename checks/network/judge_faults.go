package network

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
)

// describe says what a fault is, and how to mend it.
func (d *diagnosis) describe(f fault, edges []edge) checks.Finding {
	m := d.machines[f.node]
	switch f.kind {
	case duplicate:
		return d.describeDuplicate(m, edges)
	case split:
		return d.describeSplit(edges)
	case everywhere:
		return d.describeEverywhere(edges)
	}
	if own := xslices.Filter(edges, func(e edge) bool { return e.from == f.node && d.stop(e).own() }); len(own) > 0 {
		return d.describeOwn(m, own)
	}
	switch {
	case f.kind == down:
		return d.describeDown(m, edges)
	case d.losing[f.node] != nil:
		return d.describeLoss(m, edges)
	}
	return d.describeBlocked(m, edges)
}

// allNodes is whose word a cause is.
var allNodes = checks.Inferred("")

// check is that of a cause: one that was asked for.
func (d *diagnosis) check(edges []edge) *checks.Check {
	if d.pingAsked && (union(edges)&^allPorts != 0 || d.passed(edges) == 0) {
		return ping
	}
	return port
}

func (d *diagnosis) describeDuplicate(m *machine, edges []edge) checks.Finding {
	var misled []int
	for from, row := range d.matrix {
		if row[m.index].stranger {
			misled = append(misled, from)
		}
	}
	other := "another machine"
	if hardware := d.strangers[m.index]; hardware != "" {
		other += " (" + hardware + ")"
	}
	return d.check(edges).Fail(allNodes, checks.ServiceTarget("address", m.Name), "%s, the address of %s, is also that of %s", m.Address, m.Name, other).
		Got("it answers in place of the node to %s", checks.Amount(d.names(misled))).Want("one machine for each address").
		WithRemedy(checks.RunOn(m.Name, fmt.Sprintf(`arping -D -c3 -I "$(ip -o addr show to %s | awk '{print $2}')" %[1]s   # whoever replies needs another address`, m.Address)).Repeatable(), address(m.Node))
}

func (d *diagnosis) describeDown(m *machine, edges []edge) checks.Finding {
	f := d.check(edges).Fail(allNodes, m.Name, "%s is cut off: it reaches no other node, and none reaches it", m.Name).
		WithRemedy(checks.RunOn(m.Name, showNetwork).Repeatable())
	if !slices.Contains(senders(edges), m.index) {
		f = d.check(edges).Fail(allNodes, m.Name, "%s does not respond to any node", m.Name).
			WithRemedy(checks.Advise("start it, or take it out of the inventory if it is gone; if it runs:").Then(f.Remedy))
	}
	if m.Address.IsValid() {
		f = f.WithEvidence("address", "%s", m.origin(address(m.Node)))
	}
	return f.Got("no response to %s", count(len(peers(m.index, edges)), "node")).Want("a response")
}

func (d *diagnosis) describeSplit(edges []edge) checks.Finding {
	members := make([][]int, slices.Max(d.groups)+1)
	for node, group := range d.groups {
		members[group] = append(members[group], node)
	}
	var lines []string
	for _, group := range members[1:] {
		lines = append(lines, d.list(group, 12))
	}
	return d.check(edges).Fail(allNodes, "groups of nodes", "the nodes fall into %d groups that do not reach each other%s", len(lines), d.on(edges)).
		Got("%s", strings.Join(lines, "\n")).Want("one network").WithRemedy(d.between("the groups", edges[0]))
}

func (d *diagnosis) describeEverywhere(edges []edge) checks.Finding {
	return d.check(edges).Fail(allNodes, "all nodes", "no node reaches another%s", d.on(edges)).
		Got("%s", d.blocked(edges)).Want("a response").WithRemedy(d.unblock(edges))
}

func (d *diagnosis) describeOwn(m *machine, edges []edge) checks.Finding {
	others := d.names(targets(edges))
	f := d.check(edges).Fail(allNodes, checks.ServiceTarget("firewall", m.Name), "the firewall of %s blocks what it sends to %s%s", m.Name, others, d.on(edges))
	if d.stop(edges[0]) == ownRoute {
		f = d.check(edges).Fail(allNodes, checks.ServiceTarget("route", m.Name), "%s has no usable route to %s", m.Name, others)
	}
	return f.Got("its own kernel does not send the packets").Want("a response").WithRemedy(d.unblock(edges))
}

func (d *diagnosis) describeBlackHole(f fault, edges []edge) checks.Finding {
	m, e := d.machines[f.node], edges[0]
	found := mtu.Fail(allNodes, "all nodes", "large packets between the nodes are dropped silently").WithRemedy(d.between("the nodes", e))
	switch f.kind {
	case split:
		found = mtu.Fail(allNodes, "groups of nodes", "large packets between groups of nodes are dropped silently").WithRemedy(d.between("the groups", e))
	case down, atNode:
		found = mtu.Fail(allNodes, checks.ServiceTarget("link", m.Name), "large packets between %s and %s are dropped silently", m.Name, d.names(peers(f.node, edges))).
			WithRemedy(checks.RunOn(m.Name, "ip link   # its interface, its switch port and any tunnel need the MTU of the other nodes").Repeatable())
	}
	return found.Got("small ones get through, and no router reports it: from %s to %s, for one", d.machines[e.from].Name, d.machines[e.to].Name).
		Want("%d bytes (policy)", leastMTU.Value(d.scope))
}

// losesPackets says whether what fails around a node is loss. Where the whole network loses
// packets some share an end by chance; and loss silences a port now and then, not as a rule.
func (d *diagnosis) losesPackets(node int, edges []edge) bool {
	lossy := xslices.Filter(edges, func(e edge) bool { return e.probes&everyPing != 0 })
	return len(peers(node, lossy)) > 1 && 3*len(lossy) >= d.lossy && 2*len(lossy) >= len(edges)
}

func (d *diagnosis) describeLoss(m *machine, edges []edge) checks.Finding {
	others := peers(m.index, edges)
	at := address(d.machines[others[0]].Node)
	return d.check(edges).Fail(allNodes, checks.ServiceTarget("packet loss", m.Name), "packets from and to %s are lost", m.Name).
		Got("loss between it and %s", checks.Amount(d.names(others))).Want("a response to every ping").
		WithRemedy(checks.RunOn(m.Name, "ip -s link; ping -c50 -i0.2 "+at+"   # then look at its cable and its switch port").Repeatable(), at)
}

// describeBlocked is of a node that has contact to others, and is at one end of what fails.
func (d *diagnosis) describeBlocked(m *machine, edges []edge) checks.Finding {
	if direct := xslices.Filter(edges, func(e edge) bool { return !d.matrix.unanswerable(e) }); len(direct) > 0 {
		edges = direct
	}
	others, target := peers(m.index, edges), checks.ServiceTarget("connections", m.Name)
	answered := func(row []link) bool { return row[m.index].passed != 0 || row[m.index].stop != nobody }
	var f checks.Finding
	switch {
	case len(others) > 1 && !slices.ContainsFunc(d.matrix, answered):
		f = d.check(edges).Fail(allNodes, m.Name, "%s does not respond to any node, though it reached them: a firewall, or it has gone down since", m.Name)
	case !slices.Contains(senders(edges), m.index):
		f = d.check(edges).Fail(allNodes, d.closedOn(m, edges), "a firewall keeps %s from reaching %s%s", d.names(others), m.Name, d.on(edges))
	case !slices.Contains(targets(edges), m.index):
		f = d.check(edges).Fail(allNodes, target, "%s does not reach %s%s", m.Name, d.names(others), d.on(edges))
	case len(others) == 1: // it may be either
		pair := m.Name + " and " + d.names(others)
		f = d.check(edges).Fail(allNodes, pair, "%s do not reach each other%s", pair, d.on(edges))
	default:
		f = d.check(edges).Fail(allNodes, target, "connections between %s and %s fail both ways%s", m.Name, d.names(others), d.on(edges))
	}
	fix := d.unblock(edges)
	if slices.ContainsFunc(edges, func(e edge) bool { return e.from == m.index && d.stop(e) == nobody && !d.matrix.cut(e) }) {
		fix = checks.RunOn(m.Name, showFirewall+"   # whether it drops what it sends, or the answers; if not:").Repeatable().Then(fix)
	}
	return f.Got("%s", d.blocked(edges)).Want("a response").WithRemedy(fix)
}

// closedOn is the target of a firewall's finding: the port, where it is one that nobody reaches.
func (d *diagnosis) closedOn(m *machine, edges []edge) string {
	closed := union(edges)
	reached := slices.ContainsFunc(d.matrix, func(row []link) bool { return row[m.index].passed&closed != 0 })
	if s := closed.sockets(); !reached && len(s) == 1 && closed == s[0].probe() {
		return checks.PortRef(m.Name, s[0].number, s[0].protocol).Target()
	}
	return checks.ServiceTarget("firewall", m.Name)
}

// few is how many nodes or ports a sentence names.
const few = 3

// on ends a sentence with what fails, unless everything does.
func (d *diagnosis) on(edges []edge) checks.Text {
	failed := union(edges) & allPorts
	switch n := len(failed.sockets()); {
	case d.passed(edges) == 0:
		return checks.Text{}
	case n == 0:
		return checks.Textf(" by ping")
	case n > few:
		return checks.Textf(" on %d ports", n)
	}
	return checks.Textf(" on %s", failed.String())
}

// blocked lists what fails, and what gets through where that is less.
func (d *diagnosis) blocked(edges []edge) string {
	failed, passed := union(edges), d.passed(edges)&^traced
	switch {
	case passed == 0:
		return "nothing gets through"
	case len(passed.sockets()) < len(failed.sockets()):
		return "open: only " + passed.String() + "\nblocked: " + failed.String()
	}
	return "blocked: " + failed.String()
}

// passed is what gets through on the links of some edges.
func (d *diagnosis) passed(edges []edge) probeSet {
	var out probeSet
	for _, e := range edges {
		out |= d.matrix[e.from][e.to].passed
	}
	return out
}

func (d *diagnosis) stop(e edge) stop { return d.matrix[e.from][e.to].stop }

// String gives "ping, 22/tcp".
func (p probeSet) String() string {
	var out []string
	if p&anyPing != 0 {
		out = append(out, "ping")
	}
	for _, s := range p.sockets() {
		out = append(out, s.String())
	}
	return strings.Join(out, ", ")
}

// names are other nodes, for a sentence about one.
func (d *diagnosis) names(nodes []int) string {
	if len(nodes) > 1 && len(nodes) == len(d.machines)-1 {
		return "the other nodes"
	}
	return d.list(nodes, few)
}

func (d *diagnosis) list(nodes []int, most int) string {
	var out []string
	for _, node := range nodes[:min(most, len(nodes))] {
		out = append(out, d.machines[node].Name)
	}
	if len(nodes) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(out, ", "), len(nodes)-most)
	}
	return strings.Join(out, ", ")
}

// without are the edges but for some probes.
func without(edges []edge, probes probeSet) []edge {
	var out []edge
	for _, e := range edges {
		if e.probes &^= probes; e.probes != 0 {
			out = append(out, e)
		}
	}
	return out
}

func senders(edges []edge) []int { return distinct(edges, func(e edge) int { return e.from }) }
func targets(edges []edge) []int { return distinct(edges, func(e edge) int { return e.to }) }

// peers are the other ends of the edges of a node.
func peers(node int, edges []edge) []int {
	return distinct(edges, func(e edge) int { return e.from + e.to - node })
}

func distinct(edges []edge, end func(edge) int) []int {
	out := make([]int, len(edges))
	for i, e := range edges {
		out[i] = end(e)
	}
	slices.Sort(out)
	return slices.Compact(out)
}
