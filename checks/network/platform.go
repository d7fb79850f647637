package network

import (
	"net/netip"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/checks/firewall"
	"carbonio-check/internal/probe/movedports"
	"carbonio-check/platform"
)

// A platformIndex holds the facts about the platform that do not depend on which node ran the probes.
type platformIndex struct {
	scope checks.Scope
	// nodes holds every node in the order of the topology.
	nodes       []*indexedNode
	nodesByName map[string]*indexedNode
	// interfacesByNode holds the interfaces of the nodes that probed them.
	interfacesByNode map[string]interfacesData
	// listenersByNode holds the logs of the nodes that listened for this run.
	listenersByNode map[string]*listenerLog
	// anyInstalled is set if Carbonio is installed on at least one node.
	anyInstalled bool
	// portResultsFor converts the result of probing a node's ports into one result per port.
	// Identical probe data is converted only once.
	portResultsFor func(portsProbeResult) portResults
	// acceptedClients returns the result of collectAcceptedClients. That reads the results of all pairs of nodes, so it
	// is called only if a port is refused.
	acceptedClients func() map[portAtAddress]string
}

// An indexedNode is everything that is known about a node, regardless of which node probed it.
type indexedNode struct {
	platform.Node
	// index is the node's position in the topology, or unknownNodeIndex.
	index int
	// vantage describes the node in its role as a probing node, such as its operating system and installation phase.
	// It is the zero value if the node ran no probes.
	vantage checks.Vantage
	// listener records who connected to the node's test listener (fleet --listen). It is nil if the node ran none.
	listener *listenerLog
	// firewall is the zero value if the node's firewall was not observed.
	firewall firewall.State
	// exporters is nil if the node's packages are not known.
	exporters *exportersData
	// movedPorts is the zero value if the node ran no probes, or has no port that LDAP can move.
	movedPorts checks.ProbeResult[[]int, movedports.Table]
	// movedPortsInLDAP is what the other nodes have read about its ports.
	movedPortsInLDAP movedports.Table
	// managementAddress is the node's address on a management network, if it has one. The node's ansible_host counts as
	// such an address if the node's name resolves to a different address of the same machine.
	managementAddress string
}

// unknownNodeIndex is the node index of a machine that is not part of the platform.
const unknownNodeIndex = -1

func newPlatformIndex(scope checks.Scope, observations checks.Observations) *platformIndex {
	p := &platformIndex{
		scope:            scope,
		nodesByName:      map[string]*indexedNode{},
		interfacesByNode: map[string]interfacesData{},
		listenersByNode:  collectListenerLogs(observations),
		portResultsFor:   checks.MemoizeByData(portsProbe, newPortResults),
	}
	p.acceptedClients = sync.OnceValue(func() map[portAtAddress]string { return p.collectAcceptedClients(observations) })

	for result := range interfacesProbe.Results(observations) {
		if data, ok := result.Data(); ok {
			p.interfacesByNode[result.Vantage] = data
		}
	}

	for i, node := range scope.Topology.Nodes {
		info := &indexedNode{Node: node, index: i, listener: p.listenersByNode[node.Name]}
		p.nodes = append(p.nodes, info)
		p.nodesByName[node.Name] = info
	}
	for _, vantage := range scope.Vantages {
		p.nodeNamed(vantage.Node).vantage = vantage
		p.anyInstalled = p.anyInstalled || vantage.Phase == checks.Health
	}
	for result := range firewallProbe.Results(observations) {
		p.nodeNamedIgnoringCase(result.Vantage).firewall, _ = result.Data()
	}
	for result := range movedPortsProbe.Results(observations) {
		p.nodeNamedIgnoringCase(result.Vantage).movedPorts = result
	}
	for result := range movedPeerPortsProbe.Results(observations) {
		tables, _ := result.Data()
		for name, moved := range tables {
			p.nodeNamedIgnoringCase(name).movedPortsInLDAP = moved
		}
	}
	for result := range exportersProbe.Results(observations) {
		if data, ok := result.Data(); ok && result.ProbeError() == (checks.ProbeError{}) {
			p.nodeNamedIgnoringCase(result.Vantage).exporters = &data
		}
	}

	if inventory := scope.Topology.Inventory; inventory != nil {
		for _, listed := range inventory.Topology().Nodes {
			p.nodeNamed(listed.Name).detectManagementAddress(listed, p.interfacesByNode[listed.Name])
		}
	}
	return p
}

// nodeNamed returns the node with that name, and never nil. For an unknown name it returns a new indexedNode that has
// only the name and the index unknownNodeIndex.
func (p *platformIndex) nodeNamed(name string) *indexedNode {
	if info := p.nodesByName[name]; info != nil {
		return info
	}
	return &indexedNode{Name: name, index: unknownNodeIndex}
}

// nodeNamedIgnoringCase returns the node with the name of a probing node. The name may differ in case from that in the
// topology.
func (p *platformIndex) nodeNamedIgnoringCase(vantage string) *indexedNode {
	return p.nodeNamed(p.scope.Node(vantage).Name)
}

// detectManagementAddress detects a node whose ansible_host is on one of its interfaces while its name resolves to
// another of its addresses. It then stores the ansible_host in n.managementAddress. If n.Address was only a guess, it
// replaces n.Address with the resolved address. The first argument describes the node according to the inventory alone.
func (n *indexedNode) detectManagementAddress(listed platform.Node, interfaces interfacesData) {
	if !listed.HasGuessedAddress() || !interfaces.hasAddress(listed.Address) {
		return
	}
	resolved := interfaces.resolvedLocalAddress(listed.Address)
	if !resolved.IsGlobalUnicast() || resolved == listed.Address {
		return
	}

	if n.HasGuessedAddress() {
		n.Address = resolved
		n.AddressFrom = "its own name"
	}
	if n.Address != listed.Address {
		n.managementAddress = listed.Address.String()
	}
}

// isManagementAddress reports whether address is the node's address on a management network.
// A failure there proves nothing, because that network need not connect the nodes with each other.
func (n *indexedNode) isManagementAddress(address string) bool {
	return address != "" && address == n.managementAddress
}

// formatAddressWithSource returns address followed by where the node's address came from, as in "10.0.0.7 (DNS)".
func (n *indexedNode) formatAddressWithSource(address string) string {
	if n.AddressFrom != "" {
		return address + " (" + n.AddressFrom + ")"
	}
	return address
}

// withWrongAddressCause links the finding to the check hosts.agree as a possible cause, if the node was probed at an
// address that is on none of its interfaces. It returns the finding.
func (p *platformIndex) withWrongAddressCause(finding checks.Finding, node, triedAddress string) checks.Finding {
	interfaces, known := p.interfacesByNode[node]
	address, err := netip.ParseAddr(triedAddress)
	if !known || err != nil || interfaces.hasAddress(address) {
		return finding
	}
	return finding.CausedBy(checks.HostsAgreementRef(node))
}

// icmpSenderName returns the name of the node that sent an ICMP error from address, or else the address itself.
func (p *platformIndex) icmpSenderName(address netip.Addr) string {
	if !address.IsValid() {
		return "the path"
	}
	for _, node := range p.scope.Topology.Nodes {
		if node.Address == address {
			return node.Name
		}
	}
	return address.String()
}
