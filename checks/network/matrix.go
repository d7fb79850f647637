package network

import (
	"iter"
	"net/netip"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// A packetBlocker is the place that is known to block packets, such as a router or a firewall. The evidence is an ICMP
// error or an error from the sender's kernel. A higher value means a place nearer to the sender.
type packetBlocker uint8

const (
	blockerUnknown packetBlocker = iota
	blockerTargetFirewall
	blockerRouter
	blockerSenderFirewall
	blockerSenderRoute
)

// isOnSender reports whether the sending node's own firewall or routing table blocks the packets.
func (b packetBlocker) isOnSender() bool { return b >= blockerSenderFirewall }

// blocker returns the place, such as a firewall or a router, that blocked the connection between the two given
// addresses. A "host unreachable" error from the sending machine itself does not count as a block, because it only
// means that ARP got no reply.
func (o portOutcome) blocker(from, to netip.Addr) packetBlocker {
	switch {
	case o.Words == checks.StopReasonLocalFirewall:
		return blockerSenderFirewall
	case o.Words == checks.StopReasonBlackholeRoute, o.Words == checks.StopReasonProhibitRoute:
		return blockerSenderRoute
	case !o.By.IsValid():
		return blockerUnknown
	case o.By == to:
		return blockerTargetFirewall
	case o.hasNoRoute():
		return blockerUnknown
	case o.By == from:
		return blockerSenderFirewall
	}
	return blockerRouter
}

// pingBlocker returns the place that blocked the pings from one address to another.
func pingBlocker(ping checks.Echo, from, to netip.Addr) packetBlocker {
	if ping.Stop != "" && ping.Stop != checks.StopReasonLocalFirewall && !ping.By.IsValid() {
		return blockerSenderRoute
	}
	return portOutcome{State: peer.Rejected, By: ping.By, Words: ping.Stop}.blocker(from, to)
}

// A linkState records which traffic from one node to another passed and which failed.
// Traffic that is in neither set was not sent, or its outcome proves nothing.
type linkState struct {
	passed, failed trafficSet
	blocker        packetBlocker
	// answeredElsewhere is set if the sender got a reply although the listener on the destination node received
	// nothing, so another machine must have replied.
	answeredElsewhere bool
	// repliesLost is set if the listener on the destination node received a packet and the sender got no reply.
	repliesLost bool
	// reachesImpostor is set if the sender's packets go to another machine with the destination node's IP address.
	reachesImpostor bool
}

// isDead reports whether some traffic failed on the link and none passed.
func (l linkState) isDead() bool { return l.passed == 0 && l.failed != 0 }

// merge adds the passed and failed traffic that another linkState has recorded to this one.
func (l *linkState) merge(other linkState) {
	l.passed |= other.passed
	l.failed |= other.failed
	l.blocker = max(l.blocker, other.blocker)
	l.answeredElsewhere = l.answeredElsewhere || other.answeredElsewhere
	l.repliesLost = l.repliesLost || other.repliesLost
}

// ignoreAmbiguousUDPRefusals stops counting the link's UDP traffic as passed if TCP failed and only UDP got a reply. In
// that case the UDP reply, "port unreachable", came from a rejecting firewall and not from a closed port.
func (l *linkState) ignoreAmbiguousUDPRefusals() {
	onlyUDPPassed := l.passed != 0 && !l.passed.overlaps(trafficAnyPingAnswered|allTCPTraffic)
	if onlyUDPPassed && l.failed.overlaps(allTCPTraffic) {
		l.passed = 0
		l.blocker = max(l.blocker, blockerTargetFirewall)
	}
}

// linkFromPings returns the state of the link between two nodes according to the pings and the traceroute. If the
// destination answered neither, the probe also tried its ports, and those results are included.
func linkFromPings(data pingTraceMTUData, from, to *indexedNode) linkState {
	link := linkFromPorts(newPortResults(data.Ports), from, to)
	switch {
	case data.answeredPing() && data.Ping.Received >= data.Ping.Sent:
		link.merge(linkState{passed: trafficAnyPingAnswered | trafficAllPingsAnswered})
	case data.answeredPing():
		link.merge(linkState{passed: trafficAnyPingAnswered, failed: trafficAllPingsAnswered})
	case data.wasPinged():
		link.merge(linkState{failed: trafficAnyPingAnswered, blocker: pingBlocker(*data.Ping, from.Address, to.Address)})
	}

	if data.answeredTrace() && link.passed == 0 && link.blocker == blockerUnknown {
		link.passed = trafficTrace
	}
	return link
}

// linkFromPorts returns the link state that follows from the port results.
// A refused port counts as passed, because the refusal crossed the network.
func linkFromPorts(results portResults, from, to *indexedNode) linkState {
	var link linkState
	for _, result := range results {
		bit := result.trafficBit
		listened := to.listener.listenedOn(result.transportPort)
		if result.ProbeError.Code != "" || result.refusalIsAmbiguous && !listened {
			continue
		}
		if !result.ReachedHost() && to.lacksExporter(result.transportPort) { // A firewall may close an unneeded port.
			continue
		}

		switch {
		case listened && result.ReachedHost() && to.listener.wasAnsweredByOtherHost(result, from.Address):
			refused := result.State == peer.Refused
			link.merge(linkState{passed: bit.onlyIf(!refused), failed: bit.onlyIf(refused), answeredElsewhere: true})

		case result.ReachedHost():
			link.passed |= bit

		case listened && to.listener.heardFrom(result.transportPort, from.Address):
			// The packet reached the port, so the fault is on the return path.
			link.repliesLost = true

		case result.State == peer.NoResponse && result.protocol == protocolUDP:
			// A UDP service need not reply, so silence is a failure only in two cases. Either our own test listener was
			// on the port, or the port must be closed and the kernel should have sent "port unreachable".
			mustBeClosed := !result.tcpTwinIsOpen && from.vantage.Phase != checks.Health
			link.failed |= bit.onlyIf(listened || result.SilentAfterRetries && mustBeClosed)

		default:
			link.merge(linkState{failed: bit, blocker: result.blocker(from.Address, to.Address)})
		}
	}
	return link
}

// A linkMatrix holds the state of the link between every two nodes, indexed as [from][to] in topology order.
type linkMatrix [][]linkState

func newLinkMatrix(nodeCount int) linkMatrix {
	matrix := make(linkMatrix, nodeCount)
	for i := range matrix {
		matrix[i] = make([]linkState, nodeCount)
	}
	return matrix
}

// linkAt returns the link from the edge's source to its destination.
func (m linkMatrix) linkAt(edge trafficEdge) *linkState { return &m[edge.from][edge.to] }

// allLinks yields every ordered pair of different nodes, with a pointer to its link.
func (m linkMatrix) allLinks() iter.Seq2[trafficEdge, *linkState] {
	return func(yield func(trafficEdge, *linkState) bool) {
		for from, row := range m {
			for to := range row {
				if from != to && !yield(trafficEdge{from: from, to: to}, &row[to]) {
					return
				}
			}
		}
	}
}

// isDeadBothWays reports whether nothing gets through between the two nodes of edge, in either direction.
func (m linkMatrix) isDeadBothWays(edge trafficEdge) bool {
	return m.linkAt(edge).isDead() && m.linkAt(edge.reversed()).isDead()
}

// failsForLackOfReplies reports whether the traffic from one node to another gets no response only because all packets
// in the opposite direction are blocked.
func (m linkMatrix) failsForLackOfReplies(edge trafficEdge) bool {
	forward := m.linkAt(edge)
	backward := m.linkAt(edge.reversed())
	wayBackIsBlocked := backward.blocker != blockerUnknown || forward.repliesLost && !backward.repliesLost
	return m.isDeadBothWays(edge) && forward.blocker == blockerUnknown && wayBackIsBlocked
}

// blockingNode returns whichever of the two nodes is known to block the given traffic or the replies to it.
// It returns false if neither is known to do so.
func (m linkMatrix) blockingNode(edge trafficEdge) (node int, known bool) {
	if m.failsForLackOfReplies(edge) {
		edge = edge.reversed()
	}

	blocker := m.linkAt(edge).blocker
	if blocker.isOnSender() {
		return edge.from, true
	}
	return edge.to, blocker == blockerTargetFirewall || m.failsForLackOfReplies(edge.reversed())
}

// failedEdges returns the failed traffic of every link.
// Traffic that reached another machine with the destination's IP address counts as failed.
func (m linkMatrix) failedEdges() []trafficEdge {
	var edges []trafficEdge
	for edge, link := range m.allLinks() {
		if edge.traffic = link.failed | link.passed.onlyIf(link.reachesImpostor); edge.traffic != 0 {
			edges = append(edges, edge)
		}
	}
	return edges
}
