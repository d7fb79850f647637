package network

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

const (
	showFirewall = "nft list ruleset; iptables -S"
	showNetwork  = "ip -br addr; ip route; nft list ruleset"
)

// mend shows what keeps a node's own kernel from sending to an address. Somebody has put the rule
// or the route there, and only they know where it is kept.
func (s stop) mend(address string) checks.Remedy {
	switch {
	case !checks.IsShellSafe(address):
		return nil
	case s == ownRoute:
		return checks.RunHere("ip route show table all match " + address + "; ip rule   # add the route that is missing, or delete the one that blocks").Repeatable()
	}
	return checks.RunHere(showFirewall + "   # allow what this node sends to " + address).Repeatable()
}

// unblock lets the probes of some edges through, each where it is stopped. Where a person has to
// look, one edge stands for all that are alike.
func (d *diagnosis) unblock(edges []edge) checks.Remedy {
	var own, routed, cut, filtered []edge
	for _, e := range edges {
		switch {
		case d.stop(e).own():
			own = append(own, e)
		case d.stop(e) == router:
			routed = append(routed, e)
		case d.matrix.cut(e):
			cut = append(cut, e)
		default:
			filtered = append(filtered, e)
		}
	}
	var out checks.Remedy
	if len(own) > 0 {
		e := own[0]
		out = d.stop(e).mend(address(d.machines[e.to].Node)).OnNode(d.machines[e.from].Name)
	}
	if len(routed) > 0 {
		out = out.Then(d.between("the nodes", routed[0]))
	}
	if len(cut) > 0 {
		out = out.Then(d.reconnect(cut[0]))
	}
	return out.Then(d.openFirewalls(filtered))
}

// between is for a fault that is on no node.
func (d *diagnosis) between(whom string, e edge) checks.Remedy {
	out := checks.Advise("look at what is between " + whom + ": a switch, a VLAN, a router or its firewall")
	if at := address(d.machines[e.to].Node); checks.IsShellSafe(at) {
		out = out.Then(follow(at).OnNode(d.machines[e.from].Name))
	}
	return out
}

// reconnect is for two nodes between which not even answers get through: no port is missing in a
// firewall, a rule is too many.
func (d *diagnosis) reconnect(e edge) checks.Remedy {
	from, to := d.machines[e.from], d.machines[e.to]
	_, known := d.matrix.stopper(e)
	if at := address(from.Node); known && checks.IsShellSafe(at) {
		return checks.RunOn(to.Name, showFirewall+"   # delete the rule that blocks "+at).Repeatable()
	}
	return checks.RunOn(to.Name, showNetwork).Then(checks.RunOn(from.Name, showNetwork)).Repeatable()
}

// openFirewalls lets the senders in on each target.
func (d *diagnosis) openFirewalls(edges []edge) checks.Remedy {
	var from []string
	for _, node := range senders(edges) {
		if at := address(d.machines[node].Node); checks.IsShellSafe(at) {
			from = append(from, at)
		}
	}
	closed := make([]probeSet, len(d.machines))
	for _, e := range edges {
		closed[e.to] |= e.probes
	}
	var all []string
	on := map[string][]int{} // by the commands
	for _, node := range targets(edges) {
		family := cmp.Or(d.machines[node].own.OS.Family(), d.scope.Self().OS.Family())
		commands := allow(family, from, closed[node])
		if on[commands] = append(on[commands], node); len(on[commands]) == 1 {
			all = append(all, commands)
		}
	}
	var out checks.Remedy
	for _, commands := range all {
		out = out.Then(d.runOn(on[commands], commands))
	}
	return out
}

// runOn has the same commands once for all nodes that need them.
func (d *diagnosis) runOn(nodes []int, commands string) checks.Remedy {
	if len(nodes) == 1 {
		return checks.RunOn(d.machines[nodes[0]].Name, commands)
	}
	plain := xslices.Filter(nodes, func(node int) bool { return checks.IsShellSafe(d.machines[node].Name) })
	return checks.Advise("on each of " + d.list(plain, len(plain))).Then(checks.Run(commands))
}

// allow are the commands that open the firewall of a system.
func allow(family string, from []string, closed probeSet) string {
	var lines []string
	if closed&anyPing != 0 {
		lines = append(lines, allowPing)
	}
	for _, protocol := range []string{tcp, udp} {
		// A rule of ufw takes 15 ports, and the range of the sidecars counts as two.
		for some := range slices.Chunk(closed.ranges(protocol), 14) {
			switch list := strings.ReplaceAll(strings.Join(some, ","), "-", ":"); {
			case family == "rhel":
				lines = append(lines, "firewall-cmd --permanent --add-port="+strings.Join(some, "/"+protocol+" --add-port=")+"/"+protocol+" && firewall-cmd --reload")
			case len(from) > 1:
				lines = append(lines, fmt.Sprintf("for node in %s; do ufw allow proto %s from $node to any port %s; done", strings.Join(from, " "), protocol, list))
			default:
				lines = append(lines, fmt.Sprintf("ufw allow proto %s from %s to any port %s", protocol, cmp.Or(strings.Join(from, ""), "any"), list))
			}
		}
	}
	return strings.Join(lines, "\n")
}

const allowPing = "sysctl -w net.ipv4.icmp_echo_ignore_all=0   # and let ICMP through its firewall: ping, tracepath and path MTU discovery need it"

// ranges are the ports to open: "8301", "20000-21255". Whether a port of UDP is closed can seldom
// be seen, so it is opened with that of TCP.
func (p probeSet) ranges(protocol string) []string {
	var out []string
	for _, s := range ruleSockets {
		if s.protocol == protocol && p&(s.probe()|socket{s.number, tcp}.probe()) != 0 {
			i := slices.IndexFunc(platform.Ports, func(p platform.Port) bool { return !p.Local && p.Covers(s.number, protocol) })
			out = append(out, strings.TrimSuffix(platform.Ports[i].String(), "/"+protocol))
		}
	}
	return slices.Compact(out)
}
