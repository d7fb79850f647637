package network

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

const (
	showFirewallCommand = "nft list ruleset; iptables -S"
	showNetworkCommand  = "ip -br addr; ip route; nft list ruleset"
	allowPingCommand    = "sysctl -w net.ipv4.icmp_echo_ignore_all=0   # and let ICMP through its firewall: ping, tracepath and path MTU discovery need it"
)

// unreachableNodeRemedy returns commands that show the node's addresses and routes, and the path to it.
func unreachableNodeRemedy(node, address string) checks.Remedy {
	return checks.RunOn(node, "ip -br addr; ip route").Repeatable().Then(tracePathRemedy(address))
}

// tracePathRemedy returns commands that show the path from the probing node to address.
func tracePathRemedy(address string) checks.Remedy {
	return checks.RunHere(fmt.Sprintf("ip route get %s; tracepath -n %[1]s", address)).Repeatable()
}

// measureLinkRemedy returns commands that show where packets to address are lost or delayed.
func measureLinkRemedy(address string) checks.Remedy {
	return checks.RunHere(fmt.Sprintf("ping -c50 -i0.2 %s; tracepath -n %[1]s; ip -s link", address)).Repeatable()
}

// senderBlockRemedy returns commands that show the local rule or route that blocks packets to address.
// They change nothing, because only the administrator knows where that rule or route is configured.
func senderBlockRemedy(blocker packetBlocker, address string) checks.Remedy {
	switch {
	case !checks.IsShellSafe(address):
		return nil
	case blocker == blockerSenderRoute:
		return checks.RunHere("ip route show table all match " + address +
			"; ip rule   # add the route that is missing, or delete the one that blocks").Repeatable()
	}
	return checks.RunHere(showFirewallCommand + "   # allow what this node sends to " + address).Repeatable()
}

// remedyForICMPSender returns advice for the machine that sent an ICMP error.
// It is advice and not a command, because that machine is usually a router and not a node.
func (p *platformIndex) remedyForICMPSender(sender netip.Addr, advice string) checks.Remedy {
	if name := p.icmpSenderName(sender); checks.IsShellSafe(name) {
		advice = "on " + name + "\n" + advice
	}
	return checks.Advise(advice)
}

// unblockRemedy returns a remedy that lets the given failed traffic through, at each place where it is blocked.
// If several pairs of nodes are blocked in the same way and a person has to investigate, it shows only the first pair.
func (d *networkDiagnosis) unblockRemedy(edges []trafficEdge) checks.Remedy {
	var bySender, byRouter, deadBothWays, byTargetFirewall []trafficEdge
	for _, edge := range edges {
		switch {
		case d.blockerOf(edge).isOnSender():
			bySender = append(bySender, edge)
		case d.blockerOf(edge) == blockerRouter:
			byRouter = append(byRouter, edge)
		case d.links.isDeadBothWays(edge):
			deadBothWays = append(deadBothWays, edge)
		default:
			byTargetFirewall = append(byTargetFirewall, edge)
		}
	}

	var remedy checks.Remedy
	if len(bySender) > 0 {
		edge := bySender[0]
		remedy = senderBlockRemedy(d.blockerOf(edge), nodeAddress(d.nodes[edge.to].Node)).OnNode(d.nodes[edge.from].Name)
	}
	if len(byRouter) > 0 {
		remedy = remedy.Then(d.inspectPathRemedy("the nodes", byRouter[0]))
	}
	if len(deadBothWays) > 0 {
		remedy = remedy.Then(d.deadLinkRemedy(deadBothWays[0]))
	}
	return remedy.Then(d.openFirewallsRemedy(byTargetFirewall))
}

// inspectPathRemedy returns the remedy for a fault in the network equipment between nodes. The remedy advises looking
// at what is between the endpoints, which the first argument names as text. It also traces the route between the two
// nodes in the second argument.
func (d *networkDiagnosis) inspectPathRemedy(endpoints string, example trafficEdge) checks.Remedy {
	remedy := checks.Advise("look at what is between " + endpoints + ": a switch, a VLAN, a router or its firewall")
	if address := nodeAddress(d.nodes[example.to].Node); checks.IsShellSafe(address) {
		remedy = remedy.Then(tracePathRemedy(address).OnNode(d.nodes[example.from].Name))
	}
	return remedy
}

// deadLinkRemedy returns the remedy for two nodes between which no packets get through, not even replies. The likely
// cause is a firewall rule that blocks a whole node, so the remedy does not try to open ports.
func (d *networkDiagnosis) deadLinkRemedy(edge trafficEdge) checks.Remedy {
	from, to := d.nodes[edge.from], d.nodes[edge.to]
	_, blockerIsKnown := d.links.blockingNode(edge)
	if source := nodeAddress(from.Node); blockerIsKnown && checks.IsShellSafe(source) {
		return checks.RunOn(to.Name, showFirewallCommand+"   # delete the rule that blocks "+source).Repeatable()
	}
	return checks.RunOn(to.Name, showNetworkCommand).Then(checks.RunOn(from.Name, showNetworkCommand)).Repeatable()
}

// openFirewallsRemedy returns the commands that open each destination node's firewall for the nodes whose traffic it
// blocks. Destinations that need the same commands share one step.
func (d *networkDiagnosis) openFirewallsRemedy(edges []trafficEdge) checks.Remedy {
	var sources []string
	for _, node := range sourceNodes(edges) {
		if address := nodeAddress(d.nodes[node].Node); checks.IsShellSafe(address) {
			sources = append(sources, address)
		}
	}
	blockedOn := make([]trafficSet, len(d.nodes))
	for _, edge := range edges {
		blockedOn[edge.to] |= edge.traffic
	}

	var distinctCommands []string
	nodesByCommands := map[string][]int{}
	for _, node := range destinationNodes(edges) {
		osFamily := cmp.Or(d.nodes[node].vantage.OS.Family(), d.scope.Self().OS.Family())
		commands := firewallCommands(osFamily, sources, blockedOn[node])
		if nodesByCommands[commands] == nil {
			distinctCommands = append(distinctCommands, commands)
		}
		nodesByCommands[commands] = append(nodesByCommands[commands], node)
	}

	var remedy checks.Remedy
	for _, commands := range distinctCommands {
		remedy = remedy.Then(d.runOnEachRemedy(nodesByCommands[commands], commands))
	}
	return remedy
}

// runOnEachRemedy returns a remedy that shows commands once, for all of the nodes.
func (d *networkDiagnosis) runOnEachRemedy(nodes []int, commands string) checks.Remedy {
	if len(nodes) == 1 {
		return checks.RunOn(d.nodes[nodes[0]].Name, commands)
	}

	safeToName := xslices.Filter(nodes, func(node int) bool { return checks.IsShellSafe(d.nodes[node].Name) })
	return checks.Advise("on each of " + d.formatNodes(safeToName, len(safeToName))).Then(checks.Run(commands))
}

// maxRangesPerFirewallRule limits the number of ports and port ranges in one firewall command. A ufw rule takes at most
// 15 ports, and counts a range as two. Only one range is ever needed (for the Consul sidecars), so 14 items always fit.
const maxRangesPerFirewallRule = 14

// firewallCommands returns the firewalld or ufw commands that let the blocked traffic in from the source addresses.
func firewallCommands(osFamily string, sources []string, blocked trafficSet) string {
	var lines []string
	if blocked.overlaps(trafficAnyPingAnswered) {
		lines = append(lines, allowPingCommand)
	}
	for _, protocol := range []string{protocolTCP, protocolUDP} {
		for ranges := range slices.Chunk(blocked.firewallRanges(protocol), maxRangesPerFirewallRule) {
			lines = append(lines, allowPortsCommand(osFamily, sources, protocol, ranges))
		}
	}
	return strings.Join(lines, "\n")
}

// allowPortsCommand returns one firewalld or ufw command line that opens port ranges of a protocol.
func allowPortsCommand(osFamily string, sources []string, protocol string, ranges []string) string {
	if osFamily == "rhel" {
		return "firewall-cmd --permanent --add-port=" + strings.Join(ranges, "/"+protocol+" --add-port=") + "/" + protocol +
			" && firewall-cmd --reload"
	}

	ports := strings.ReplaceAll(strings.Join(ranges, ","), "-", ":")
	if len(sources) > 1 {
		return fmt.Sprintf("for node in %s; do ufw allow proto %s from $node to any port %s; done",
			strings.Join(sources, " "), protocol, ports)
	}

	source := cmp.Or(strings.Join(sources, ""), "any")
	return fmt.Sprintf("ufw allow proto %s from %s to any port %s", protocol, source, ports)
}

// firewallRanges returns the ports and ranges of protocol to open for the set, such as "8301" and "20000-21255". A UDP
// port is opened together with the TCP port of the same number, because a blocked UDP port can seldom be detected.
func (s trafficSet) firewallRanges(protocol string) []string {
	var ranges []string
	for _, port := range requiredPorts {
		if port.protocol != protocol || !s.overlaps(port.asTrafficSet()|port.sameNumberTCPPort().asTrafficSet()) {
			continue
		}
		i := slices.IndexFunc(platform.Ports, func(spec platform.Port) bool {
			return !spec.Local && spec.Covers(port.number, protocol)
		})
		ranges = append(ranges, strings.TrimSuffix(platform.Ports[i].String(), "/"+protocol))
	}
	return slices.Compact(ranges)
}
