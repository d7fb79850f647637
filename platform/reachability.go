package platform

import "slices"

// A ReachabilityRule requires that every node with the component From can reach the given ports
// on every node with the component To.
type ReachabilityRule struct {
	From, To Component
	Protocol string
	Ports    []int
}

// ReachabilityRules lists the network connections that a platform needs. The sources are the network requirements in
// the Carbonio manual and the high-availability playbooks. A port is ignored for releases that do not use it. The
// service mesh's sidecar proxies use the port range 20000-21255. Only its first and last port are listed, because a
// firewall that opens the range opens those two ports.
var ReachabilityRules = []ReachabilityRule{
	{ComponentAny, ComponentAny, protocolTCP, []int{22, 8301, 20000, 21255}},
	{ComponentAny, ComponentAny, protocolUDP, []int{8301}},
	{ComponentAny, ComponentMesh, protocolTCP, []int{8300, 8302, 8600}},
	{ComponentAny, ComponentMesh, protocolUDP, []int{8302, 8600}},
	{ComponentAny, ComponentDirectory, protocolTCP, []int{389, 636}},
	{ComponentAny, ComponentDirectoryReplica, protocolTCP, []int{389, 636}},
	{ComponentAny, ComponentSyslog, protocolTCP, []int{514}},
	{ComponentAny, ComponentSyslog, protocolUDP, []int{514}},
	{ComponentDBConnector, ComponentDatabase, protocolTCP, []int{5432, 8008}},
	{ComponentDatabase, ComponentDatabase, protocolTCP, []int{5432, 8008}},
	{ComponentKafka, ComponentKafka, protocolTCP, []int{9092, 9093}},
	{ComponentZooKeeper, ComponentZooKeeper, protocolTCP, []int{2888, 3888}},
	{ComponentMailstore, ComponentKafka, protocolTCP, []int{9092}},
	{ComponentMailstore, ComponentMailstore, protocolTCP, []int{7025, 7071, 8735, 8742, 8743}},
	{ComponentMTA, ComponentMailstore, protocolTCP, []int{7025, 7071, 7073}},
	{ComponentMTA, ComponentMTA, protocolTCP, []int{25}},
	{ComponentProxy, ComponentMailstore, protocolTCP, []int{7071, 7072, 7110, 7143, 7993, 7995, 8080, 8742, 8743}},
	{ComponentProxy, ComponentVideo, protocolTCP, []int{8090, 8188}},
	{ComponentMonitoring, ComponentAny, protocolTCP, []int{9100, 9256}},
	{ComponentMonitoring, ComponentDatabase, protocolTCP, []int{9187}},
	{ComponentMonitoring, ComponentDirectory, protocolTCP, []int{9330}},
	{ComponentMonitoring, ComponentMTA, protocolTCP, []int{9810}},
	{ComponentMonitoring, ComponentProxy, protocolTCP, []int{9113}},
	{ComponentMonitoring, ComponentMailstore, protocolTCP, []int{9104}},
	{ComponentMonitoring, ComponentMesh, protocolTCP, []int{9107}},
}

// An Edge is a port that one node must be able to reach on another node.
type Edge struct {
	To *Node
	// Number is the port number to test. If the field Port describes a range of ports, Number is one port in that
	// range.
	Number int
	Port   *Port
}

// EdgesFrom returns every port that the given node must reach on the other nodes, without duplicates.
// The ports are in the order of the topology's nodes, and then of [ReachabilityRules].
func (t Topology) EdgesFrom(from Node, release Release) []Edge {
	// A large platform has many nodes with the same components, so the ports to reach are computed once for each
	// combination of components.
	type cachedEdges struct {
		components []Component
		edges      []Edge
	}
	var cache []cachedEdges

	var edges []Edge
	for i := range t.Nodes {
		to := &t.Nodes[i]
		if to.Name == from.Name {
			continue
		}

		cacheIndex := slices.IndexFunc(cache, func(cached cachedEdges) bool {
			return slices.Equal(cached.components, to.Components)
		})
		if cacheIndex < 0 {
			cacheIndex = len(cache)
			cache = append(cache, cachedEdges{components: to.Components, edges: EdgesBetween(from, *to, release)})
		}

		for _, edge := range cache[cacheIndex].edges {
			edges = append(edges, Edge{To: to, Number: edge.Number, Port: edge.Port})
		}
	}
	return edges
}

// EdgesBetween returns the ports that the first node must reach on the second node, without duplicates.
func EdgesBetween(from, to Node, release Release) []Edge {
	var edges []Edge
	for _, rule := range ReachabilityRules {
		if !from.Has(rule.From) || !to.Has(rule.To) {
			continue
		}

		for _, number := range rule.Ports {
			port := findNonLoopbackPort(rule.To, number, rule.Protocol, release)
			isSamePort := func(edge Edge) bool { return edge.Number == number && edge.Port.Protocol == rule.Protocol }
			if port != nil && !slices.ContainsFunc(edges, isSamePort) {
				edges = append(edges, Edge{To: &to, Number: number, Port: port})
			}
		}
	}
	return edges
}

// findNonLoopbackPort returns the component's entry in Ports that covers the number and is open to other nodes.
// It returns nil if the release has no such port.
func findNonLoopbackPort(component Component, number int, protocol string, release Release) *Port {
	for i := range Ports {
		port := &Ports[i]
		if port.Component == component && port.Covers(number, protocol) && !port.Local && port.existsIn(release) {
			return port
		}
	}
	return nil
}
