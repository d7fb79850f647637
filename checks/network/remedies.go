package network

import (
	"net/netip"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/firewall"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var showNetworkCommands = shell.Commandf("ip -br addr\nip route\nnft list ruleset")

// allowPingRemedy returns the remedy for a node that ignores pings. It does not name that node.
func allowPingRemedy() checks.Remedy {
	return checks.Fixf("If your security policy allows it, allow ICMP in the node's firewall and in the provider's, " +
		"because path MTU discovery needs it. If this command prints 1, the node itself ignores pings.").
		InspectHere("sysctl -n net.ipv4.icmp_echo_ignore_all")
}

// unreachableNodeRemedy returns commands that show the node's addresses and routes, and the path to it.
func unreachableNodeRemedy(node, address string) checks.Remedy {
	return checks.Fixf("Check that %s is running and has the correct address and routes.", node).
		InspectOn(node, "ip -br addr\nip route").
		Then(tracePathRemedy(address))
}

// tracePathRemedy returns commands that show the path from the probing node to address.
func tracePathRemedy(address string) checks.Remedy {
	return checks.Fixf("Find out where the path to %s ends.", address).
		InspectHere("ip route get %s\ntracepath -n %[1]s", address)
}

// measureLinkRemedy returns commands that show where packets to address are lost or delayed.
func measureLinkRemedy(address string) checks.Remedy {
	return checks.Fixf("Find out where packets to %s are lost or delayed.", address).
		InspectHere("ping -c50 -i0.2 %s\ntracepath -n %[1]s\nip -s link", address)
}

// senderBlockRemedy returns commands that show the local rule or route that blocks packets to address.
// They change nothing, because only the administrator knows where that rule or route is configured.
func senderBlockRemedy(blocker packetBlocker, address string) checks.Remedy {
	switch {
	case address == "":
		return nil
	case blocker == blockerSenderRoute:
		return checks.Fixf("Add the missing route to %s, or delete the route that blocks it.", address).
			InspectHere("ip route show table all match %s\nip rule", address)
	}
	return checks.Fixf("Find and change the firewall rule that blocks outgoing traffic to %s.", address).
		Do(firewall.ShowRules{})
}

// withSenderFirewall adds the sender's own firewall to the remedy for traffic that only this sender fails to deliver.
// A kernel reports no error for a TCP connection that its own rules drop, so the two ends cannot be told apart. The step
// comes first unless the destination has a firewall too.
func withSenderFirewall(remedy checks.Remedy, sender, destination *indexedNode) checks.Remedy {
	step := checks.Fixf("Check whether the firewall on %s blocks outgoing connections to %s.", sender.Name, destination.Name)
	if program := sender.firewall.Program; program == firewall.UFW || program == firewall.Firewalld {
		step = checks.Fixf("Check whether %s, which is active on %s, blocks outgoing connections to %s.",
			program, sender.Name, destination.Name).
			DoOn(sender.Name, firewall.ShowRules{Program: program})
	}
	step = step.DoOn(sender.Name, firewall.ShowRules{})

	if destination.firewall.HasRules() {
		return remedy.Then(step)
	}
	return step.Then(remedy)
}

// failsFromOtherNodes reports whether the traffic to a node is known to fail from another node than the sender.
func (d *networkDiagnosis) failsFromOtherNodes(sender, destination *indexedNode, traffic trafficSet) bool {
	if destination.index == unknownNodeIndex {
		return false
	}

	for from, row := range d.links {
		if from != sender.index && row[destination.index].failed.overlaps(traffic) {
			return true
		}
	}
	return false
}

// isSilentlyDropped reports whether nothing tells where the traffic is lost, although other traffic passes.
func (d *networkDiagnosis) isSilentlyDropped(edge trafficEdge) bool {
	return d.blockerOf(edge) == blockerUnknown && !d.links.isDeadBothWays(edge)
}

// isClosedAtDestination reports whether the rules of the destination's own firewall explain the failed ports.
func (d *networkDiagnosis) isClosedAtDestination(edge trafficEdge) bool {
	return d.nodes[edge.to].closes(d.nodes[edge.from], edge.traffic)
}

// closes reports whether the rules of the node's own firewall are known, and close the ports to the sender.
func (n *indexedNode) closes(sender *indexedNode, traffic trafficSet) bool {
	return n.openPorts([]netip.Addr{sender.Address}, traffic).IsNeeded()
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
	remedy := checks.Fixf("Check the switches, VLANs, routers and firewalls between %s.", endpoints)
	if address := nodeAddress(d.nodes[example.to].Node); address != "" {
		remedy = remedy.Then(tracePathRemedy(address).OnNode(d.nodes[example.from].Name))
	}
	return remedy
}

// lowerMTURemedy returns the advice for a network that carries only packets of the given size.
func lowerMTURemedy(nodes shell.Command, arrivedBytes, requiredBytes int) checks.Remedy {
	var policy shell.Command
	if arrivedBytes < requiredBytes {
		policy = shell.Sentencef(", and set policy.mtu to the same value")
	}
	return checks.Fixf("If the network cannot carry larger packets, as is common with tunnels and virtual switches, "+
		"lower the interface MTU on %s to %d%s. Otherwise, repair the path.", nodes, arrivedBytes, policy)
}

// deadLinkRemedy returns the remedy for two nodes between which no packets get through, not even replies. The likely
// cause is a firewall rule that blocks a whole node, so the remedy does not try to open ports.
func (d *networkDiagnosis) deadLinkRemedy(edge trafficEdge) checks.Remedy {
	from, to := d.nodes[edge.from], d.nodes[edge.to]
	_, blockerIsKnown := d.links.blockingNode(edge)
	if blockerIsKnown && from.Address.IsValid() {
		remedy := checks.Fixf("Find the firewall rule that blocks %s, and delete it.", from.Address).
			DoOn(to.Name, firewall.ShowRules{})
		if d.mayBeMisrouted(edge) && to.Address.IsValid() {
			remedy = remedy.Then(checks.Fixf("If there is none, check the sender's route.").InspectOn(from.Name, "ip route get %s", to.Address))
		}
		return remedy
	}
	return checks.Fixf("Check the addresses, routes and firewall rules of both nodes.").
		InspectOn(to.Name, "%s", showNetworkCommands).
		InspectOn(from.Name, "%s", showNetworkCommands)
}

// openFirewallsRemedy returns the remedy that opens each destination node's firewall for the nodes whose traffic it
// blocks. Destinations that need the same commands share one step.
func (d *networkDiagnosis) openFirewallsRemedy(edges []trafficEdge) checks.Remedy {
	edgesTo := make([][]trafficEdge, len(d.nodes))
	for _, edge := range edges {
		edgesTo[edge.to] = append(edgesTo[edge.to], edge)
	}
	allSenders := sourceNodes(edges)

	var distinct []checks.Remedy
	nodesByText := map[string][]string{}
	for _, node := range destinationNodes(edges) {
		// A node that blocks all other senders gets a rule for itself too, so that such nodes can share their commands.
		senders := sourceNodes(edgesTo[node])
		if len(senders) == len(allSenders)-1 && slices.Contains(allSenders, node) {
			senders = allSenders
		}

		sources := xslices.Map(senders, func(sender int) netip.Addr { return d.nodes[sender].Address })
		remedy := d.openFirewallRemedy(d.nodes[node], sources, combinedTraffic(edgesTo[node]))
		text := remedy.String()
		if nodesByText[text] == nil {
			distinct = append(distinct, remedy)
		}
		nodesByText[text] = append(nodesByText[text], d.nodes[node].Name)
	}

	var all checks.Remedy
	for _, remedy := range distinct {
		all = all.Then(onEachNode(nodesByText[remedy.String()], remedy))
	}
	if combinedTraffic(edges).overlaps(allPortTraffic) {
		return d.withRolePortsLeft(all)
	}
	return all
}

// openFirewallRemedy returns the remedy that lets the blocked traffic from the sources into a node.
// It does not name that node.
func (d *networkDiagnosis) openFirewallRemedy(node *indexedNode, sources []netip.Addr, blocked trafficSet) checks.Remedy {
	var remedy checks.Remedy
	if action := node.openPorts(sources, blocked); len(action.Ports) > 0 {
		remedy = action.Remedy()
	}
	if blocked.overlaps(trafficAnyPingAnswered) {
		remedy = remedy.Then(allowPingRemedy())
	}
	return remedy
}

// openPorts returns the action that lets the blocked traffic from the sources into the node's ports.
func (n *indexedNode) openPorts(sources []netip.Addr, blocked trafficSet) firewall.OpenPorts {
	return firewall.OpenPorts{Firewall: n.firewall, Address: n.Address, Sources: sources, Ports: blocked.portsToOpen()}
}

// onEachNode returns a remedy that shows the steps once, for all of the nodes.
func onEachNode(nodes []string, remedy checks.Remedy) checks.Remedy {
	if len(nodes) == 1 || len(remedy) == 0 {
		return remedy.OnNode(nodes[0])
	}
	return checks.Fixf("Do the following on each of %s.", nodes).Then(remedy.OnNode(""))
}

// portsToOpen returns the ports and ranges to open for the set. A UDP port is opened together with the TCP port of the
// same number, because a blocked UDP port can seldom be detected.
func (s trafficSet) portsToOpen() []firewall.PortRange {
	var ranges []firewall.PortRange
	for _, port := range requiredPorts {
		if !s.overlaps(port.asTrafficSet() | port.sameNumberTCPPort().asTrafficSet()) {
			continue
		}
		ranges = append(ranges, portRangeOf(programs.PortSpec(port.number, port.protocol)))
	}
	return slices.Compact(ranges)
}

func portRangeOf(spec platform.Port) firewall.PortRange {
	return firewall.PortRange{Protocol: spec.Protocol, First: spec.Number, Last: spec.Last}
}
