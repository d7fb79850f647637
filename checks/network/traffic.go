package network

import (
	"iter"
	"slices"
	"strings"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A trafficSet is a bit set of the kinds of traffic that one node sends to another.
// It has four bits for ping, trace and packet size, and then one bit for each of [requiredPorts].
type trafficSet uint64

const (
	trafficAnyPingAnswered  trafficSet = 1 << iota // This traffic passes if at least one ping is answered.
	trafficAllPingsAnswered                        // This traffic passes if no ping is lost.
	trafficTrace                                   // This traffic passes if a trace reaches the node.
	trafficLargePacket                             // This traffic passes unless large packets are dropped silently.
	trafficFirstPortBit                            // This is the first of the bits for ports, one per required port.

	allTraffic     = ^trafficSet(0)
	allPortTraffic = ^(trafficFirstPortBit - 1)
)

// requiredPorts are all ports that some node must reach on another, sorted by number.
var requiredPorts = func() []transportPort {
	var ports []transportPort
	for _, rule := range platform.ReachabilityRules {
		ports = append(ports, portsByProtocol{rule.Protocol: rule.Ports}.flatten()...)
	}
	slices.SortStableFunc(ports, comparePorts)
	return slices.Compact(ports)
}()

// allTCPTraffic is the set of all required TCP ports.
var allTCPTraffic = func() trafficSet {
	var set trafficSet
	for _, port := range requiredPorts {
		set |= port.asTrafficSet().onlyIf(port.protocol == protocolTCP)
	}
	return set
}()

// asTrafficSet returns a trafficSet that contains only this port. The set is empty if no node requires the port.
func (p transportPort) asTrafficSet() trafficSet {
	i, found := slices.BinarySearchFunc(requiredPorts, p, comparePorts)
	return (trafficFirstPortBit << i).onlyIf(found)
}

// overlaps reports whether the two sets have any traffic in common.
func (s trafficSet) overlaps(other trafficSet) bool { return s&other != 0 }

// onlyIf returns s if condition is true, and the empty set otherwise.
func (s trafficSet) onlyIf(condition bool) trafficSet {
	if condition {
		return s
	}
	return 0
}

// ports returns the ports in the set, sorted by number.
func (s trafficSet) ports() []transportPort {
	return xslices.Filter(requiredPorts, func(port transportPort) bool { return s.overlaps(port.asTrafficSet()) })
}

// eachBit yields every kind of traffic in s as a set of its own, lowest bit first.
func (s trafficSet) eachBit() iter.Seq[trafficSet] {
	return func(yield func(trafficSet) bool) {
		for rest := s; rest != 0; rest &= rest - 1 {
			if lowest := rest & -rest; !yield(lowest) {
				return
			}
		}
	}
}

// String returns the set in the form "ping, 22/tcp".
func (s trafficSet) String() string {
	var names []string
	if s.overlaps(trafficAnyPingAnswered) {
		names = append(names, "ping")
	}
	for _, port := range s.ports() {
		names = append(names, port.String())
	}
	return strings.Join(names, ", ")
}

// A trafficEdge is some traffic from one node to another. The nodes are given by their index in the topology.
// With empty traffic, an edge just identifies the ordered pair of nodes.
type trafficEdge struct {
	from, to int
	traffic  trafficSet
}

// reversed returns the pair of nodes in the opposite direction, without traffic.
func (e trafficEdge) reversed() trafficEdge { return trafficEdge{from: e.to, to: e.from} }

// combinedTraffic returns the union of the traffic of all edges.
func combinedTraffic(edges []trafficEdge) trafficSet {
	var set trafficSet
	for _, edge := range edges {
		set |= edge.traffic
	}
	return set
}

// withoutTraffic removes the given kinds of traffic from each edge and returns the edges that still have traffic.
func withoutTraffic(edges []trafficEdge, traffic trafficSet) []trafficEdge {
	var remaining []trafficEdge
	for _, edge := range edges {
		if edge.traffic &^= traffic; edge.traffic != 0 {
			remaining = append(remaining, edge)
		}
	}
	return remaining
}

// sourceNodes returns the sorted indexes of the nodes at which the edges start.
func sourceNodes(edges []trafficEdge) []int {
	return xslices.SortedUnique(xslices.Map(edges, func(edge trafficEdge) int { return edge.from }))
}

// destinationNodes returns the sorted indexes of the nodes at which the edges end.
func destinationNodes(edges []trafficEdge) []int {
	return xslices.SortedUnique(xslices.Map(edges, func(edge trafficEdge) int { return edge.to }))
}

// nodesAtOtherEnd returns the sorted indexes of the nodes at the other end of the edges, which must all touch node.
func nodesAtOtherEnd(node int, edges []trafficEdge) []int {
	return xslices.SortedUnique(xslices.Map(edges, func(edge trafficEdge) int { return edge.from + edge.to - node }))
}
