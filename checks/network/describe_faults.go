package network

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/firewall"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// allNodesTarget is the target of a fault between every pair of nodes.
const allNodesTarget = "all nodes"

// maxNamesPerMessage is the number of nodes or ports that a message names before it only counts them.
const maxNamesPerMessage = 3

// maxNamesPerPartitionSide is the number of node names that a finding lists for each side of a network partition.
const maxNamesPerPartitionSide = 12

// inferredFromAllNodes marks a finding as inferred from the results of all nodes, rather than observed by one node.
// Findings about root causes use it.
var inferredFromAllNodes = checks.Inferred("")

// describeFault returns the finding, with its remedy, for a network fault.
// The edges are the failed traffic between nodes that the fault explains.
func (d *networkDiagnosis) describeFault(found networkFault, edges []trafficEdge) checks.Finding {
	node := d.nodes[found.node]
	blockedBySender := xslices.Filter(edges, func(edge trafficEdge) bool {
		return edge.from == found.node && d.blockerOf(edge).isOnSender()
	})

	switch {
	case found.kind == faultDuplicateAddress:
		return d.describeDuplicateAddress(node, edges)
	case found.kind == faultPartition:
		return d.describePartition(edges)
	case found.kind == faultPlatformWide:
		return d.describePlatformWideFault(edges)
	case len(blockedBySender) > 0:
		return d.describeSenderBlock(node, blockedBySender)
	case found.kind == faultNodeDown:
		return d.describeNodeDown(node, edges)
	case d.lossCauseByNode[found.node] != nil:
		return d.describePacketLoss(node, edges)
	}
	return d.describeBlockedNode(node, edges)
}

// withPathEnd adds to a fault's finding where the first of its broken paths ends, if a router has replied on the way.
func (d *networkDiagnosis) withPathEnd(finding checks.Finding, edges []trafficEdge) checks.Finding {
	for _, edge := range edges {
		path := d.unfinishedPaths[trafficEdge{from: edge.from, to: edge.to}]
		if path == nil || !d.links.linkAt(edge).isDead() {
			continue
		}

		end := checks.Textf("from %s to %s, %s", d.nodes[edge.from].Name, d.nodes[edge.to].Name, describePathEnd(*path))
		return finding.Got("%s", checks.TextLines{finding.Evidence["seen"], end})
	}
	return finding
}

// checkForFailedTraffic returns the check under which a network fault is reported. It returns network.ping if the user
// selected that check and the fault is not limited to particular ports. Otherwise it returns network.port.
func (d *networkDiagnosis) checkForFailedTraffic(edges []trafficEdge) *checks.Check {
	if d.pingSelected && (combinedTraffic(edges)&^allPortTraffic != 0 || d.passedTraffic(edges) == 0) {
		return pingCheck
	}
	return portCheck
}

func (d *networkDiagnosis) describeDuplicateAddress(node *indexedNode, edges []trafficEdge) checks.Finding {
	var misled []int
	for from, row := range d.links {
		if row[node.index].reachesImpostor {
			misled = append(misled, from)
		}
	}
	impostor := "another machine"
	if mac := d.impostorMACs[node.index]; mac != "" {
		impostor += " (" + mac + ")"
	}

	findImpostor := checks.Fixf("Find the other machine that uses %s, and give it a different address.", node.Address)
	if link := d.interfacesByNode[node.Name].interfaceWith(node.Address); link.Name != "" {
		findImpostor = findImpostor.InspectOn(node.Name, "arping -D -c3 -I %s %s", link.Name, node.Address)
	} else if len(misled) > 0 { // On another node, arping finds the interface by itself.
		findImpostor = findImpostor.InspectOn(d.nodes[misled[0]].Name, "arping -b -c3 %s", node.Address)
	}

	finding := d.checkForFailedTraffic(edges).Fail(inferredFromAllNodes, checks.ServiceTarget("address", node.Name),
		"the address of %s (%s) is also in use by %s", node.Name, node.Address, impostor).
		Got("packets from %s that reach the other machine", checks.Amount(d.formatOtherNodes(misled))).
		Want("one machine for each address").
		WithRemedy(findImpostor)
	return headline.Mark(finding, "another machine uses the node's IP", "the node's IP address is unique again")
}

func (d *networkDiagnosis) describeNodeDown(node *indexedNode, edges []trafficEdge) checks.Finding {
	check := d.checkForFailedTraffic(edges)
	showNetwork := func(sentence checks.Remedy) checks.Remedy {
		return sentence.InspectOn(node.Name, "%s", showNetworkCommands)
	}

	// If the unreachable node sent probes of its own, it must be running. Report it as cut off, not as switched off.
	var finding checks.Finding
	switch {
	case slices.Contains(sourceNodes(edges), node.index):
		finding = check.Fail(inferredFromAllNodes, node.Name,
			"%s cannot reach any other node, and no node can reach it", node.Name).
			WithRemedy(showNetwork(checks.Fixf("Check the addresses, routes and firewall rules of %s.", node.Name)))
	case len(node.ListedIn) > 0:
		finding = withRetirementHint(check.Fail(inferredFromAllNodes, node.Name, "%s is not responding to any node", node.Name).
			WithRemedy(showNetwork(checks.Fixf("If the node is running, check its network configuration."))), node.Node)
	default:
		remedy := showNetwork(checks.Fixf("Start %s. If it is running, check its network configuration.", node.Name))
		if d.scope.Topology.Inventory != nil {
			remedy = remedy.Then(asAside(checks.Fixf("If the node no longer exists, remove it from the inventory.")))
		}
		finding = check.Fail(inferredFromAllNodes, node.Name, "%s is not responding to any node", node.Name).WithRemedy(remedy)
	}

	finding = headline.MarkSilentNode(finding)
	if node.Address.IsValid() {
		finding = finding.WithEvidence("address", "%s", node.formatAddressWithSource(nodeAddress(node.Node)))
	}
	return finding.Got("no response to test traffic from %s", checks.CountOf(len(nodesAtOtherEnd(node.index, edges)), "node")).
		Want("a response")
}

func (d *networkDiagnosis) describePartition(edges []trafficEdge) checks.Finding {
	members := make([][]int, slices.Max(d.partitionOf)+1)
	for node, group := range d.partitionOf {
		members[group] = append(members[group], node)
	}
	// List the nodes on each side of the partition. Index 0 is skipped, because it holds the nodes that are on no side.
	groups := xslices.Map(members[1:], func(group []int) string { return d.formatNodes(group, maxNamesPerPartitionSide) })

	finding := d.checkForFailedTraffic(edges).Fail(inferredFromAllNodes, "groups of nodes",
		"the network is split into %d groups of nodes that cannot reach each other%s",
		len(groups), d.failedTrafficMessageSuffix(edges)).
		Got("%s", multiline.Join(groups)).
		Want("a connection between all nodes").
		WithRemedy(d.inspectPathRemedy("the groups", edges[0]))
	return headline.Mark(finding, "the network between nodes is split", "the nodes reach each other again")
}

func (d *networkDiagnosis) describePlatformWideFault(edges []trafficEdge) checks.Finding {
	return d.checkForFailedTraffic(edges).Fail(inferredFromAllNodes, allNodesTarget,
		"the nodes cannot reach each other%s", d.failedTrafficMessageSuffix(edges)).
		Got("%s", d.formatBlockedTraffic(edges)).
		Want("a response").
		WithRemedy(d.unblockRemedy(edges))
}

// describeSenderBlock returns the finding for a node whose own firewall or routes block its outgoing traffic.
func (d *networkDiagnosis) describeSenderBlock(node *indexedNode, edges []trafficEdge) checks.Finding {
	check := d.checkForFailedTraffic(edges)
	others := d.formatOtherNodes(destinationNodes(edges))

	var finding checks.Finding
	if d.blockerOf(edges[0]) == blockerSenderRoute {
		finding = check.Fail(inferredFromAllNodes, checks.ServiceTarget("route", node.Name),
			"%s has no usable route to %s", node.Name, others)
	} else {
		finding = check.Fail(inferredFromAllNodes, checks.ServiceTarget("firewall", node.Name),
			"the firewall on %s is blocking outgoing traffic to %s%s", node.Name, others, d.failedTrafficMessageSuffix(edges))
	}
	return finding.Got("packets that the node's kernel refuses to send").Want("a response").WithRemedy(d.unblockRemedy(edges))
}

// describeMTUBlackHole returns the finding for a fault that drops large packets without an ICMP error.
func (d *networkDiagnosis) describeMTUBlackHole(found networkFault, edges []trafficEdge) checks.Finding {
	node := d.nodes[found.node]
	lossOn := func(edge trafficEdge) *largePacketLoss {
		return d.largePacketLosses[trafficEdge{from: edge.from, to: edge.to}]
	}

	// Only the size that passes the narrowest link is safe for all.
	example := slices.MinFunc(edges, func(a, b trafficEdge) int { return lossOn(a).arrivedBytes - lossOn(b).arrivedBytes })
	loss := lossOn(example)

	affected := shell.Sentencef("each node")
	var finding checks.Finding
	switch found.kind {
	case faultPartition:
		finding = mtuCheck.Fail(inferredFromAllNodes, "groups of nodes",
			"large packets between groups of nodes are being silently dropped").
			WithRemedy(d.inspectPathRemedy("the groups", example))
	case faultNodeDown, faultAtNode:
		affected = shell.Sentencef("%s", node.Name)
		showMTU := checks.Fixf("To repair the path, give the network interface of %s, its switch port and any tunnel the "+
			"MTU that the other nodes use.",
			node.Name).InspectOn(node.Name, "ip link")
		finding = mtuCheck.Fail(inferredFromAllNodes, checks.ServiceTarget("link", node.Name),
			"large packets between %s and %s are being silently dropped",
			node.Name, d.formatOtherNodes(nodesAtOtherEnd(found.node, edges))).
			WithRemedy(showMTU)
		finding = markBadLink(finding, node.Name)
	default:
		finding = mtuCheck.Fail(inferredFromAllNodes, allNodesTarget, "large packets between the nodes are being silently dropped").
			WithRemedy(d.inspectPathRemedy("the nodes", example))
	}

	return finding.
		Got("packet loss above %d bytes, for example from %s to %s, with no error from any router",
			loss.arrivedBytes, d.nodes[example.from].Name, d.nodes[example.to].Name).
		Want("packets of %d bytes to arrive", loss.triedBytes).
		WithRemedy(lowerMTURemedy(affected, loss.arrivedBytes, minMTUSetting.Value(d.scope)).Then(finding.Remedy))
}

func (d *networkDiagnosis) describePacketLoss(node *indexedNode, edges []trafficEdge) checks.Finding {
	others := nodesAtOtherEnd(node.index, edges)
	otherAddress := nodeAddress(d.nodes[others[0]].Node)
	measureLoss := checks.Fixf("Measure the packet loss, and then check the cable and the switch port of %s.", node.Name).
		InspectOn(node.Name, "ip -s link\nping -c50 -i0.2 %s", otherAddress)

	finding := d.checkForFailedTraffic(edges).Fail(inferredFromAllNodes, checks.ServiceTarget("packet loss", node.Name),
		"some packets to and from %s are being lost", node.Name).
		Got("packet loss on the links to %s", checks.Amount(d.formatOtherNodes(others))).
		Want("a response to every ping").
		WithRemedy(measureLoss)
	return markBadLink(withPacketLossHeadline(finding), node.Name)
}

// markBadLink returns the finding as the reason why TCP traffic with the node suffers, even if it is only a warning.
func markBadLink(finding checks.Finding, node string) checks.Finding {
	finding.Marks.Add(mark.HeadsItsEffects)
	return fault.BadLink.On(node).Mark(finding)
}

func withPacketLossHeadline(finding checks.Finding) checks.Finding {
	return headline.Mark(finding, "the network loses packets", "the network loses no more packets")
}

// describeBlockedNode returns the finding for a node that is partly reachable, but is the source or the destination of
// all the given failed traffic.
func (d *networkDiagnosis) describeBlockedNode(node *indexedNode, edges []trafficEdge) checks.Finding {
	// Ignore traffic that fails only because its replies are blocked.
	// Otherwise a block in one direction would look like a block in both.
	direct := xslices.Filter(edges, func(edge trafficEdge) bool { return !d.links.failsForLackOfReplies(edge) })
	if len(direct) > 0 {
		edges = direct
	}

	remedy := d.unblockRemedy(edges)
	mayDropOutgoing := slices.ContainsFunc(edges, func(edge trafficEdge) bool {
		return edge.from == node.index && d.isSilentlyDropped(edge) && !d.isClosedAtDestination(edge)
	})
	if mayDropOutgoing {
		remedy = checks.Fixf("Check whether the firewall on %s drops outgoing packets or their replies. Continue with "+
			"the next steps only if that firewall is not the cause.", node.Name).
			DoOn(node.Name, firewall.ShowRules{}).
			Then(remedy)
	}
	if senders := sourceNodes(edges); len(senders) == 1 && senders[0] != node.index && d.isSilentlyDropped(edges[0]) {
		remedy = withSenderFirewall(remedy, d.nodes[senders[0]], node)
	}

	return d.failBlockedNode(node, edges).Got("%s", d.formatBlockedTraffic(edges)).Want("a response").WithRemedy(remedy)
}

// failBlockedNode returns the failure for a node whose traffic is blocked, without evidence or remedy.
// The finding's target and message depend on whether incoming or outgoing traffic fails.
func (d *networkDiagnosis) failBlockedNode(node *indexedNode, edges []trafficEdge) checks.Finding {
	check := d.checkForFailedTraffic(edges)
	otherNodes := nodesAtOtherEnd(node.index, edges)
	others := d.formatOtherNodes(otherNodes)
	suffix := d.failedTrafficMessageSuffix(edges)
	answersAnyNode := slices.ContainsFunc(d.links, func(row []linkState) bool {
		return row[node.index].passed != 0 || row[node.index].blocker != blockerUnknown
	})

	switch {
	case len(otherNodes) > 1 && !answersAnyNode:
		return check.Fail(inferredFromAllNodes, node.Name,
			"%s reached the other nodes but did not respond to them, so either a firewall is blocking incoming traffic "+
				"or the node went down during the check",
			node.Name)
	case !slices.Contains(sourceNodes(edges), node.index):
		blame := func(suspect string) checks.Finding {
			return check.Fail(inferredFromAllNodes, d.firewallFindingTarget(node, edges),
				"%s is preventing %s from reaching %s%s", suspect, others, node.Name, suffix)
		}
		if len(otherNodes) == 1 && d.mayBeMisrouted(edges[0]) {
			return blame("a firewall or a wrong route")
		}
		finding := markFirewall(blame("a firewall"))
		finding.Marks.Add(mark.SuspectsFirewall)
		return finding
	case !slices.Contains(destinationNodes(edges), node.index):
		return check.Fail(inferredFromAllNodes, checks.ServiceTarget("connections", node.Name),
			"%s cannot reach %s%s", node.Name, others, suffix)
	case len(otherNodes) == 1: // With only one other node involved, either end may be at fault.
		pair := node.Name + " and " + others
		finding := check.Fail(inferredFromAllNodes, pair, "%s cannot reach each other%s", pair, suffix)
		if d.passedTraffic(edges) == 0 {
			finding = headline.Mark(finding, "two nodes cannot reach each other", "the two nodes reach each other again")
		}
		return finding
	}
	return check.Fail(inferredFromAllNodes, checks.ServiceTarget("connections", node.Name),
		"connections between %s and %s fail in both directions%s", node.Name, others, suffix)
}

// markFirewall returns the finding with the headline for a firewall between nodes.
func markFirewall(finding checks.Finding) checks.Finding {
	return headline.Mark(finding, "a firewall blocks traffic between nodes", "the nodes reach each other again")
}

// mayBeMisrouted reports whether nothing gets through, and no firewall has said that it is the cause.
func (d *networkDiagnosis) mayBeMisrouted(edge trafficEdge) bool {
	return d.links.isDeadBothWays(edge) && d.blockerOf(edge) == blockerUnknown
}

// firewallFindingTarget returns the name under which a problem with a node's firewall is reported. If the firewall
// blocks a single port, and blocks it for all nodes, the name identifies that port. Otherwise the name identifies the
// node's firewall.
func (d *networkDiagnosis) firewallFindingTarget(node *indexedNode, edges []trafficEdge) string {
	blocked := combinedTraffic(edges)
	ports := blocked.ports()
	isSinglePort := len(ports) == 1 && blocked == ports[0].asTrafficSet()
	passesFromAnyNode := slices.ContainsFunc(d.links, func(row []linkState) bool {
		return row[node.index].passed.overlaps(blocked)
	})

	if isSinglePort && !passesFromAnyNode {
		return checks.PortRef(node.Name, ports[0].number, ports[0].protocol).Target()
	}
	return checks.ServiceTarget("firewall", node.Name)
}

// failedTrafficMessageSuffix returns the end of a sentence that names the failed traffic, such as " on 22/tcp".
// It is empty if nothing at all gets through.
func (d *networkDiagnosis) failedTrafficMessageSuffix(edges []trafficEdge) checks.Text {
	failedPorts := combinedTraffic(edges) & allPortTraffic
	portCount := len(failedPorts.ports())

	switch {
	case d.passedTraffic(edges) == 0:
		return checks.Text{}
	case portCount == 0:
		return checks.Textf(" by ping")
	case portCount > maxNamesPerMessage:
		return checks.Textf(" on %d ports", portCount)
	}
	return checks.Textf(" on %s", english.List(xslices.Map(failedPorts.ports(), transportPort.String)))
}

// formatBlockedTraffic returns the list of blocked traffic for display in a finding.
// It also lists the traffic that gets through, if that list is shorter.
func (d *networkDiagnosis) formatBlockedTraffic(edges []trafficEdge) checks.Text {
	failed := combinedTraffic(edges)
	passed := d.passedTraffic(edges) &^ trafficTrace

	switch {
	case passed == 0:
		return checks.Textf("all traffic blocked")
	case len(failed.ports()) == 0:
		return checks.Textf("no reply to ping")
	case len(passed.ports()) < len(failed.ports()):
		return checks.Textf("access only to %s\nno access to %s", passed.String(), failed.String())
	}
	return checks.Textf("no access to %s", failed.String())
}

// passedTraffic returns all traffic that gets through between the given pairs of nodes.
func (d *networkDiagnosis) passedTraffic(edges []trafficEdge) trafficSet {
	var passed trafficSet
	for _, edge := range edges {
		passed |= d.links.linkAt(edge).passed
	}
	return passed
}

func (d *networkDiagnosis) blockerOf(edge trafficEdge) packetBlocker {
	return d.links.linkAt(edge).blocker
}

// formatOtherNodes returns the names of the first few given nodes, for a message such as "A cannot reach B and C". If
// several nodes are given and they are all of the platform's nodes but one, it returns "the other nodes" instead.
func (d *networkDiagnosis) formatOtherNodes(indexes []int) string {
	if len(indexes) > 1 && len(indexes) == len(d.nodes)-1 {
		return "the other nodes"
	}
	if len(indexes) <= maxNamesPerMessage {
		return english.List(xslices.Map(indexes, func(i int) string { return d.nodes[i].Name }))
	}
	return d.formatNodes(indexes, maxNamesPerMessage)
}

// formatNodes returns the names of the first limit nodes, and counts the rest.
func (d *networkDiagnosis) formatNodes(indexes []int, limit int) string {
	return english.ListUpTo(xslices.Map(indexes, func(i int) string { return d.nodes[i].Name }), limit)
}
