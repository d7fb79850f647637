package network

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// A networkDiagnosis holds the root causes that follow from the results of all nodes together.
type networkDiagnosis struct {
	*platformIndex
	links linkMatrix
	// pingSelected is set if the check network.ping was selected.
	// Otherwise the pings only tested whether nodes are alive.
	pingSelected bool
	// impostorMACs maps a node's index to the MAC address of another machine that uses its IP address.
	impostorMACs map[int]string
	// partitionOf holds, for each node, the number of the side of a network partition that it is on, if the network is
	// split.
	partitionOf []int
	// lossyLinkCount is the number of links that lost some pings but not all.
	lossyLinkCount int
	// unfinishedPaths holds the traces between two nodes that end at a router.
	unfinishedPaths map[trafficEdge]*checks.Path

	causes []*rootCause
	// lossCauseByNode maps the index of a node that loses packets to the root cause that reports the loss.
	lossCauseByNode map[int]*rootCause
	// addressCauseByNode and netmaskCauseByNode do the same for a node with a wrong address or netmask.
	addressCauseByNode, netmaskCauseByNode map[int]*rootCause
	// largePacketLosses holds the pairs of nodes between which large packets are dropped silently.
	largePacketLosses map[trafficEdge]*largePacketLoss
	// causesByLink maps an ordered pair of nodes to the root causes that explain its failed traffic.
	causesByLink map[trafficEdge][]linkFailureCause
}

// A rootCause is a network fault together with the finding that reports it.
type rootCause struct {
	fault   networkFault
	finding checks.Finding
	// memberCounts counts, by status, the findings that this root cause explains.
	memberCounts map[checks.Status]int
}

// A linkFailureCause pairs a root cause with the traffic from one node to another whose failure it explains.
type linkFailureCause struct {
	cause   *rootCause
	traffic trafficSet
}

// diagnose returns the root causes of all failed traffic. It finds none if only one node ran probes, because a single
// node cannot tell its own fault from that of another.
func diagnose(index *platformIndex, observations checks.Observations) *networkDiagnosis {
	d := &networkDiagnosis{
		platformIndex:      index,
		unfinishedPaths:    map[trafficEdge]*checks.Path{},
		impostorMACs:       map[int]string{},
		lossCauseByNode:    map[int]*rootCause{},
		addressCauseByNode: map[int]*rootCause{},
		netmaskCauseByNode: map[int]*rootCause{},
		causesByLink:       map[trafficEdge][]linkFailureCause{},
	}
	if len(index.scope.Vantages) < 2 {
		return d
	}

	d.largePacketLosses = index.collectLargePacketLosses(observations)
	largePacketLinks := d.buildLinkMatrices(observations)
	d.markDuplicateAddressLinks(observations)

	assignment := d.links.findExplainingFaults()
	d.partitionOf = assignment.partitionOf
	for _, fault := range assignment.sortedFaults() {
		d.addFault(fault, assignment.faults[fault])
	}

	// Find the causes of lost large packets separately, because a firewall rule does not explain an MTU black hole, or
	// vice versa.
	blackHoles := largePacketLinks.findExplainingFaults()
	for _, fault := range blackHoles.sortedFaults() {
		edges := blackHoles.faults[fault]
		d.addCause(&rootCause{fault: fault, finding: d.describeMTUBlackHole(fault, edges)}, edges)
	}
	return d
}

// addFault records a fault as the root cause of the given failed traffic. If the fault is at one node but is not packet
// loss, occasional lost pings are left out of that traffic, because they are a coincidence.
func (d *networkDiagnosis) addFault(fault networkFault, edges []trafficEdge) {
	cause := &rootCause{fault: fault}
	if fault.kind == faultAtNode {
		if d.looksLikePacketLoss(fault.node, edges) {
			d.lossCauseByNode[fault.node] = cause
		} else {
			edges = withoutTraffic(edges, trafficAllPingsAnswered)
		}
	}

	if len(edges) > 0 {
		cause.finding = d.withPathEnd(d.describeFault(fault, edges), edges)
		cause.finding = d.withLocalCause(cause, edges)
		d.addCause(cause, edges)
	}
}

// looksLikePacketLoss reports whether the failed traffic to and from the node is best explained by packet loss at that
// node.
func (d *networkDiagnosis) looksLikePacketLoss(node int, edges []trafficEdge) bool {
	lossy := xslices.Filter(edges, func(edge trafficEdge) bool { return edge.traffic.overlaps(trafficAllPingsAnswered) })

	// At least a third of all links that lose packets must start or end at this node. A smaller share can be chance if
	// the whole network loses packets.
	hasMuchOfTheLoss := 3*len(lossy) >= d.lossyLinkCount
	// At least half of the node's failed links must show lost pings. Packet loss can also make a port look closed, but
	// only on a few links.
	isMostlyLoss := 2*len(lossy) >= len(edges)
	return len(nodesAtOtherEnd(node, lossy)) > 1 && hasMuchOfTheLoss && isMostlyLoss
}

// addCause records a root cause as the explanation for the given failed traffic between nodes.
func (d *networkDiagnosis) addCause(cause *rootCause, edges []trafficEdge) {
	cause.memberCounts = map[checks.Status]int{}
	d.causes = append(d.causes, cause)
	for _, edge := range edges {
		pair := trafficEdge{from: edge.from, to: edge.to}
		d.causesByLink[pair] = append(d.causesByLink[pair], linkFailureCause{cause, edge.traffic})
	}
}

// buildLinkMatrices records in d.links which pings and ports got through between each pair of nodes.
// It returns a separate matrix with the same information for large packets.
func (d *networkDiagnosis) buildLinkMatrices(observations checks.Observations) (largePacketLinks linkMatrix) {
	d.links = newLinkMatrix(len(d.nodes))
	largePacketLinks = newLinkMatrix(len(d.nodes))

	for result := range pingTraceMTUProbe.Results(observations) {
		data, _ := result.Data()
		d.pingSelected = d.pingSelected || result.Target.Ask.Pings > 1 || data.wasPinged() && data.Ping.Sent > 1

		from, to := d.nodesByName[result.Vantage], d.nodesByName[result.Target.Node]
		if from == nil || to == nil {
			continue
		}
		d.mergeLink(from, to, result.Target.Address, linkFromPings(data, from, to))
		if data.Path != nil && !data.Path.Reached {
			if last := lastHop(*data.Path).Address; last.IsValid() && last != from.Address {
				d.unfinishedPaths[trafficEdge{from: from.index, to: to.index}] = data.Path
			}
		}
		if data.MTU != nil {
			loss := d.largePacketLosses[trafficEdge{from: from.index, to: to.index}]
			isLost := loss != nil && !loss.isDueToDestinationMTU()
			largePacketLinks[from.index][to.index] = linkState{
				passed: trafficLargePacket.onlyIf(!isLost),
				failed: trafficLargePacket.onlyIf(isLost),
			}
		}
	}

	findsNoNeighbour := map[trafficEdge]bool{}
	for result := range portsProbe.Results(observations) {
		if from, to := d.nodesByName[result.Vantage], d.nodesByName[result.Target.Node]; from != nil && to != nil {
			d.mergeLink(from, to, result.Target.Address, linkFromPorts(d.portResultsFor(result), from, to))
			if d.hasUnansweredARP(result) {
				findsNoNeighbour[trafficEdge{from: from.index, to: to.index}] = true
			}
		}
	}

	for edge, link := range d.links.allLinks() {
		// The other node's packets arrive, so it is there. The sender must be looking for it on the wrong interface.
		if findsNoNeighbour[edge] && link.isDead() && d.links.linkAt(edge.reversed()).repliesLost {
			link.blocker = blockerSenderRoute
		}

		link.ignoreAmbiguousUDPRefusals()
		if link.failed.overlaps(trafficAllPingsAnswered) {
			d.lossyLinkCount++
		}
	}
	return largePacketLinks
}

// hasUnansweredARP reports whether the probing node's own kernel has found nobody with the other node's address.
func (d *networkDiagnosis) hasUnansweredARP(result portsProbeResult) bool {
	for _, port := range d.portResultsFor(result) {
		if port.hasNoRoute() && d.interfacesByNode[result.Vantage].hasAddress(port.By) {
			return true
		}
	}
	return false
}

// mergeLink adds probe results to the link between two nodes. It ignores results with failures if the probe did not use
// the destination's address in the platform. A failure at some other address is not a network fault.
func (d *networkDiagnosis) mergeLink(from, to *indexedNode, triedAddress string, evidence linkState) {
	if evidence.failed == 0 || !to.Address.IsValid() || triedAddress == to.Address.String() {
		d.links[from.index][to.index].merge(evidence)
	}
}

// groupUnderCause attaches a finding about traffic from one node to another to the root cause that explains it, and
// returns the finding. If no root cause explains it, the finding is unchanged.
func (d *networkDiagnosis) groupUnderCause(
	finding checks.Finding, from, to *indexedNode, traffic trafficSet,
) checks.Finding {
	cause := d.findCause(finding, trafficEdge{from: from.index, to: to.index}, traffic)
	if cause == nil {
		return finding
	}
	cause.memberCounts[finding.Status]++
	return finding.InGroup(cause.finding)
}

// findCause returns the root cause that explains a finding about traffic between a pair of nodes, or nil.
func (d *networkDiagnosis) findCause(finding checks.Finding, pair trafficEdge, traffic trafficSet) *rootCause {
	if finding.Status == checks.Pass || finding.Status == checks.Skip {
		return nil
	}

	candidates := d.causesByLink[pair]
	indexExplaining := func(traffic trafficSet) int {
		return slices.IndexFunc(candidates, func(c linkFailureCause) bool { return c.traffic.overlaps(traffic) })
	}
	if i := indexExplaining(traffic); i >= 0 {
		return candidates[i].cause
	}

	// Fall back to the root cause of other failed traffic between the same two nodes, unless that cause is an MTU
	// problem. The fallback applies if the finding has the status unknown, or if nothing gets through from the source
	// to the destination.
	hasOtherFailure := len(candidates) > 0 && candidates[0].cause.finding.Check != mtuCheck
	if hasOtherFailure && (finding.Status == checks.Unknown || d.links.linkAt(pair).isDead()) {
		return candidates[max(0, indexExplaining(allPortTraffic))].cause
	}

	// Packet loss also explains slow pings. If an ARP request is lost, all pings wait a second until the request is
	// repeated.
	if finding.Check == pingCheck && finding.Status == checks.Warn {
		return cmp.Or(d.lossCauseByNode[pair.to], d.lossCauseByNode[pair.from])
	}
	return nil
}

// groupIsolationUnderCause takes a finding which says that a node reaches no other node. It returns that finding,
// grouped under the root cause that explains the largest number of the node's failed links.
func (d *networkDiagnosis) groupIsolationUnderCause(finding checks.Finding, from *indexedNode) checks.Finding {
	linkCounts := map[*rootCause]int{}
	highestCount := 0
	for to := range d.nodes {
		for _, candidate := range d.causesByLink[trafficEdge{from: from.index, to: to}] {
			linkCounts[candidate.cause]++
			if count := linkCounts[candidate.cause]; count > highestCount {
				highestCount = count
				finding = finding.InGroup(candidate.cause.finding)
			}
		}
	}
	return finding
}

// rootCauseFindings returns a finding for each root cause that explains more than one problem, and for every duplicate
// IP address. The finding is a failure if any problem that it explains is a failure, and a warning otherwise.
func (d *networkDiagnosis) rootCauseFindings() []checks.Finding {
	var findings []checks.Finding
	for _, cause := range d.causes {
		finding := cause.finding
		if cause.memberCounts[checks.Fail] == 0 {
			finding.Status = checks.Warn
		}

		problemCount := cause.memberCounts[checks.Fail] + cause.memberCounts[checks.Warn]
		isDuplicateAddress := cause.fault.kind == faultDuplicateAddress
		switch {
		case isDuplicateAddress && problemCount == 0:
			// The duplicate address caused no other problem in this run. Report it as an ordinary finding, because a
			// summary finding with nothing under it would be dropped from the report.
			findings = append(findings, finding)
		case isDuplicateAddress, problemCount > 1:
			findings = append(findings, finding.AsGroup())
		}
	}
	return findings
}
