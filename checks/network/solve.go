package network

import (
	"cmp"
	"maps"
	"math/bits"
	"slices"
)

// A faultKind is a type of network fault. The diagnosis looks for the kinds in the order of their constants. Each fault becomes a
// group, whose target is given in quotes. A blamed node with a wrong address or netmask keeps that target.
type faultKind int

const (
	faultDuplicateAddress faultKind = iota // Another machine has a node's address: "address on NODE".
	faultNodeDown                          // Nothing gets through to a node or from it: "NODE".
	faultPartition                         // Groups of nodes do not reach each other: "groups of nodes".
	faultPlatformWide                      // Some kind of traffic is blocked between all nodes: "all nodes".
	// One node, or its firewall, is involved in all the failures: "firewall on NODE", "route on NODE", "packet loss on NODE",
	// "connections on NODE", "link on NODE" for large packets, "NODE:PORT", or "NODE and NODE" if either could be at fault.
	faultAtNode
)

// A networkFault is one explanation for failed traffic.
type networkFault struct {
	kind faultKind
	// node is the index of the faulty node. It is 0 for a partition and for a platform-wide fault.
	node int
}

// A faultAssignment records which fault explains which failed traffic. Each failure is attributed to exactly one fault.
type faultAssignment struct {
	faults map[networkFault][]trafficEdge
	// partitionOf holds, for each node, the number of the side of a network partition that it is on, if the network is
	// split.
	partitionOf []int
	// unexplained is the failed traffic that is not yet attributed to a fault.
	unexplained []trafficEdge
}

// findExplainingFaults returns a small set of faults that explains all failed traffic in the matrix. It first takes the
// obvious faults: duplicate addresses, nodes that are down, and a network partition. It blames the remaining failures
// on a small set of nodes that includes one end of every failed link (a vertex cover). It searches for that set both
// with and without assuming that some traffic is blocked between all nodes, and keeps the result with the fewest
// faults.
func (m linkMatrix) findExplainingFaults() faultAssignment {
	base := faultAssignment{faults: map[networkFault][]trafficEdge{}, unexplained: m.failedEdges()}
	if len(base.unexplained) == 0 {
		return base
	}

	base.blameDuplicateAddresses(m)
	base.blameFaultyEndpoints(faultNodeDown, m.isolatedNodes())
	base.blamePartition(m)

	var candidates []faultAssignment
	for _, blockedEverywhere := range m.platformWideBlockCandidates(base.unexplained) {
		candidate := faultAssignment{maps.Clone(base.faults), base.partitionOf, slices.Clone(base.unexplained)}
		candidate.assignEdgesToFaults(func(trafficEdge) (networkFault, trafficSet) {
			return networkFault{kind: faultPlatformWide}, blockedEverywhere
		})
		candidate.blameVertexCoverNodes(m)
		candidates = append(candidates, candidate)
	}
	return slices.MinFunc(candidates, func(a, b faultAssignment) int { return len(a.faults) - len(b.faults) })
}

// sortedFaults returns the faults ordered by kind, and then by node.
func (a *faultAssignment) sortedFaults() []networkFault {
	return slices.SortedStableFunc(maps.Keys(a.faults), func(x, y networkFault) int {
		return cmp.Or(int(x.kind-y.kind), x.node-y.node)
	})
}

// assignEdgesToFaults calls explain for each pair of nodes that still has unexplained failed traffic. The callback
// returns a fault and the traffic that the fault can explain, and that traffic is then attributed to the fault.
func (a *faultAssignment) assignEdgesToFaults(explain func(trafficEdge) (networkFault, trafficSet)) {
	remaining := a.unexplained[:0]
	for _, edge := range a.unexplained {
		fault, explained := explain(edge)
		if edge.traffic.overlaps(explained) {
			a.faults[fault] = append(a.faults[fault], trafficEdge{edge.from, edge.to, edge.traffic & explained})
		}
		if edge.traffic &^= explained; edge.traffic != 0 {
			remaining = append(remaining, edge)
		}
	}
	a.unexplained = remaining
}

// blameFaultyEndpoints attributes failed traffic to the nodes that isFaulty marks.
// Traffic is attributed to its destination if that node is faulty, and otherwise to its source if that node is faulty.
func (a *faultAssignment) blameFaultyEndpoints(kind faultKind, isFaulty []bool) {
	a.assignEdgesToFaults(func(edge trafficEdge) (networkFault, trafficSet) {
		return networkFault{kind, edge.to}, allTraffic.onlyIf(isFaulty[edge.to])
	})
	a.assignEdgesToFaults(func(edge trafficEdge) (networkFault, trafficSet) {
		return networkFault{kind, edge.from}, allTraffic.onlyIf(isFaulty[edge.from])
	})
}

// blameDuplicateAddresses finds each node whose IP address another machine also uses. It blames the duplicate address
// for all failed traffic to and from that node, because ARP tables change during a run and any packet may have reached
// the wrong machine. The exception is traffic that the node at the other end is known to block.
func (a *faultAssignment) blameDuplicateAddresses(m linkMatrix) {
	hasImpostor := make([]bool, len(m))
	for edge, link := range m.allLinks() {
		hasImpostor[edge.to] = hasImpostor[edge.to] || link.reachesImpostor
	}

	a.assignEdgesToFaults(func(edge trafficEdge) (networkFault, trafficSet) {
		onlyRepliesGoAstray := m.linkAt(edge.reversed()).reachesImpostor && !m.linkAt(edge).reachesImpostor
		node := edge.from
		if hasImpostor[edge.to] && !onlyRepliesGoAstray {
			node = edge.to
		}

		blocking, known := m.blockingNode(edge)
		otherEndBlocks := known && blocking != node
		return networkFault{faultDuplicateAddress, node}, allTraffic.onlyIf(hasImpostor[node] && !otherEndBlocks)
	})
}

// isolatedNodes returns, for each node, whether it cannot communicate with any other node.
// If no two nodes can communicate, none counts as isolated, because the fault is then platform-wide.
func (m linkMatrix) isolatedNodes() []bool {
	isolated := slices.Repeat([]bool{true}, len(m))
	for edge, link := range m.allLinks() {
		if link.passed != 0 || link.blocker == blockerTargetFirewall {
			isolated[edge.from] = false
			isolated[edge.to] = false
		}
	}

	if !slices.Contains(isolated, false) {
		clear(isolated)
	}
	return isolated
}

// blamePartition finds the division of the nodes into groups that explains the most failed traffic, if there is one.
// Each kind of traffic is tried separately, because a firewall between two networks may let ping and SSH through.
func (a *faultAssignment) blamePartition(m linkMatrix) {
	bestScore := 0
	var bestBlocked trafficSet
	for traffic := range (combinedTraffic(a.unexplained) &^ trafficAllPingsAnswered).eachBit() {
		groups := m.connectedGroups(traffic)
		failsBetweenGroups := slices.ContainsFunc(a.unexplained, func(edge trafficEdge) bool {
			return edge.crossesPartition(groups) && edge.traffic.overlaps(traffic)
		})
		if !failsBetweenGroups {
			continue
		}

		blocked := allTraffic
		for edge, link := range m.allLinks() {
			blocked &^= link.passed.onlyIf(edge.crossesPartition(groups))
		}
		score := 0
		for _, edge := range a.unexplained {
			score += bits.OnesCount64(uint64(edge.traffic & blocked.onlyIf(edge.crossesPartition(groups))))
		}

		if score > bestScore {
			bestScore = score
			bestBlocked = blocked
			a.partitionOf = groups
		}
	}

	if bestScore > 0 {
		a.assignEdgesToFaults(func(edge trafficEdge) (networkFault, trafficSet) {
			return networkFault{kind: faultPartition}, bestBlocked.onlyIf(edge.crossesPartition(a.partitionOf))
		})
	}
}

// connectedGroups divides the nodes into groups such that the given traffic passes only within a group, and returns
// each node's group number. The numbers start at 1. A node that exchanges this traffic with no other node gets 0.
func (m linkMatrix) connectedGroups(traffic trafficSet) []int {
	groups := make([]int, len(m))

	var addNeighbours func(node, group int)
	addNeighbours = func(node, group int) {
		for other := range m {
			if groups[other] == 0 && traffic.overlaps(m[node][other].passed|m[other][node].passed) {
				groups[other] = group
				addNeighbours(other, group)
			}
		}
	}

	for node := range m {
		if groups[node] == 0 {
			addNeighbours(node, slices.Max(groups)+1)
		}
	}
	return groups
}

// crossesPartition reports whether the source and the destination are on different sides of a network partition.
// The argument holds the side of each node, where 0 means no side.
func (e trafficEdge) crossesPartition(groups []int) bool {
	return groups[e.from] != groups[e.to] && groups[e.from] != 0 && groups[e.to] != 0
}

// platformWideBlockCandidates returns up to three guesses at which kinds of traffic are blocked between all nodes. The
// first guess is none. The second is the traffic that passes on no link and fails towards several nodes. The third is
// all traffic that passes on no link, even if it fails towards only one node.
func (m linkMatrix) platformWideBlockCandidates(unexplained []trafficEdge) []trafficSet {
	passesNowhere := combinedTraffic(unexplained) &^ trafficAllPingsAnswered
	for _, link := range m.allLinks() {
		passesNowhere &^= link.passed
	}

	var failsToOne, failsToSeveral trafficSet
	failsTo := make([]trafficSet, len(m))
	for _, edge := range unexplained {
		failsToSeveral |= failsToOne & edge.traffic &^ failsTo[edge.to]
		failsToOne |= edge.traffic
		failsTo[edge.to] |= edge.traffic
	}

	widespread := passesNowhere & failsToSeveral
	return slices.Compact([]trafficSet{0, widespread, passesNowhere.onlyIf(widespread != 0)})
}

// blameVertexCoverNodes picks a small set of nodes that includes one end of every failed link (a vertex cover). It
// blames those nodes for all failed traffic that is still unexplained. If both ends of a link are in the set, it
// prefers the end that is known to block the traffic. Failing that, it prefers the end at which this kind of traffic
// never gets through.
func (a *faultAssignment) blameVertexCoverNodes(m linkMatrix) {
	isFaulty := m.greedyVertexCover(a.unexplained)
	passesTo := make([]trafficSet, len(m))
	passesFrom := make([]trafficSet, len(m))
	for edge, link := range m.allLinks() {
		passesTo[edge.to] |= link.passed
		passesFrom[edge.from] |= link.passed
	}

	a.assignEdgesToFaults(func(edge trafficEdge) (networkFault, trafficSet) {
		node, known := m.blockingNode(edge)
		return networkFault{faultAtNode, node}, allTraffic.onlyIf(known && isFaulty[node])
	})
	a.assignEdgesToFaults(func(edge trafficEdge) (networkFault, trafficSet) {
		return networkFault{faultAtNode, edge.to}, (^passesTo[edge.to]).onlyIf(isFaulty[edge.to])
	})
	a.assignEdgesToFaults(func(edge trafficEdge) (networkFault, trafficSet) {
		return networkFault{faultAtNode, edge.from}, (^passesFrom[edge.from]).onlyIf(isFaulty[edge.from])
	})
	a.blameFaultyEndpoints(faultAtNode, isFaulty)
}

// A vertexCoverCandidate is a node that may be blamed for failed traffic.
// It counts the node's failed links that are not yet blamed on another node.
type vertexCoverCandidate struct {
	node  int
	edges int
	// blockedEdges counts the unexplained failed links that this node is known to block.
	blockedEdges int
	// incomingEdges counts the unexplained failed links whose destination is this node.
	incomingEdges int
}

// compareFaultLikelihood returns a positive number if node a is more likely to be at fault than node b. The node with
// more failed links is more likely. In a tie, it is the node that is known to block more links, and then the node that
// is the destination of more failed links.
func compareFaultLikelihood(a, b vertexCoverCandidate) int {
	return cmp.Or(a.edges-b.edges, a.blockedEdges-b.blockedEdges, a.incomingEdges-b.incomingEdges)
}

// greedyVertexCover returns, for each node, whether it is in a small set of nodes that includes one end of every failed
// link. It starts with the nodes that are certainly at fault, and then keeps adding the most likely remaining node.
func (m linkMatrix) greedyVertexCover(edges []trafficEdge) []bool {
	chosen := make([]bool, len(m))
	candidates := make([]vertexCoverCandidate, len(m))
	edgesOf := make([][]trafficEdge, len(m))
	for _, edge := range edges {
		// A node is certainly at fault if its kernel refuses to send, or if its firewall rejects even replies.
		blocker := m.linkAt(edge).blocker
		chosen[edge.from] = chosen[edge.from] || blocker.isOnSender()
		chosen[edge.to] = chosen[edge.to] || blocker == blockerTargetFirewall && m.isDeadBothWays(edge)

		for _, node := range []int{edge.from, edge.to} {
			candidates[node].node = node
			edgesOf[node] = append(edgesOf[node], edge)
		}
	}

	countIfUncovered := func(edge trafficEdge, delta int) {
		if chosen[edge.from] || chosen[edge.to] {
			return
		}
		candidates[edge.from].edges += delta
		candidates[edge.to].edges += delta
		candidates[edge.to].incomingEdges += delta
		if node, known := m.blockingNode(edge); known {
			candidates[node].blockedEdges += delta
		}
	}
	for _, edge := range edges {
		countIfUncovered(edge, 1)
	}

	for {
		likeliest := slices.MaxFunc(candidates, compareFaultLikelihood)
		if likeliest.edges == 0 {
			return chosen
		}
		for _, edge := range edgesOf[likeliest.node] {
			countIfUncovered(edge, -1)
		}
		chosen[likeliest.node] = true
	}
}
