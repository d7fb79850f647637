package network

import (
	"maps"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A listenerLog records on which ports a node listened for this run, and which addresses reached each of them.
type listenerLog struct {
	basis checks.Basis
	ports map[transportPort]bool
	// clients maps a port to the sorted addresses that reached it.
	clients map[transportPort][]netip.Addr
	// unheardNodes names the nodes that got a reply from this node, although this node's listener never saw their
	// addresses. That suggests address translation. The list is filled while the ports are judged.
	unheardNodes []string
}

// collectListenerLogs returns the log of every node that listened, by node name.
func collectListenerLogs(observations checks.Observations) map[string]*listenerLog {
	logs := map[string]*listenerLog{}
	for result := range listenerProbe.Results(observations) {
		data, ok := result.Data()
		if !ok {
			continue
		}

		log := &listenerLog{basis: result, ports: map[transportPort]bool{}, clients: map[transportPort][]netip.Addr{}}
		for _, port := range data.Ports.flatten() {
			log.ports[port] = true
		}
		for _, client := range slices.SortedStableFunc(maps.Keys(data.Clients), netip.Addr.Compare) {
			for _, port := range data.Clients[client].flatten() {
				log.clients[port] = append(log.clients[port], client)
			}
		}
		logs[result.Vantage] = log
	}
	return logs
}

// listenedOn reports whether the node listened on port for this run. l is nil for a node that did not listen at all.
func (l *listenerLog) listenedOn(port transportPort) bool { return l != nil && l.ports[port] }

// heardFrom reports whether a packet from client reached the listener on port.
func (l *listenerLog) heardFrom(port transportPort, client netip.Addr) bool {
	_, found := slices.BinarySearchFunc(l.clients[port], client, netip.Addr.Compare)
	return found
}

// wasAnsweredByOtherHost reports whether the client's reply must have come from a machine other than the listening
// node. The listener must not have seen the client's address. Address translation could explain that alone, so the
// reply must also be a refusal, or the listener must have seen no client at all on that port.
func (l *listenerLog) wasAnsweredByOtherHost(result portResult, client netip.Addr) bool {
	return !l.heardFrom(result.transportPort, client) &&
		(result.State == peer.Refused || len(l.clients[result.transportPort]) == 0)
}

// judgeAgainstListener judges a port on which the destination node ran a test listener.
// It is called when the client or the listener did not record a successful connection.
func (p probedPort) judgeAgainstListener() checks.Finding {
	listener := p.to.listener
	source := p.from.self.Address
	purpose := p.spec.Purpose

	switch {
	case listener.heardFrom(p.transportPort, source):
		showWayBack := checks.Fixf("Check the route and the firewall rules for the replies to %s.", source).
			InspectOn(p.to.Name, "ip route get %s\nnft list ruleset", source)
		return portCheck.Fail(p.basis, p.target, "packets to %s (%s) arrive, but the replies are lost", p.target, purpose).
			Got("no response").
			Want("a response").
			WithRemedy(showWayBack)

	case p.State == peer.Refused:
		finding := portCheck.Fail(p.basis, p.target,
			"a firewall is rejecting connections to %s (%s), although a service is listening", p.target, purpose).
			Got("a refused connection").
			Want("an open port").
			WithRemedy(p.openFirewallRemedy()).
			Between(p.to.Name, p.from.Node)
		return p.markBlocked(finding)

	case p.State == peer.NoResponse && p.nodeIsAlive:
		finding := portCheck.Fail(p.basis, p.target,
			"a firewall is dropping packets to %s (%s)", p.target, purpose).
			Got("no response").
			Want("a response").
			WithRemedy(p.openFirewallRemedy())
		return p.markBlocked(finding)

	case !p.ReachedHost():
		return p.judgeUnreachable().CausedBy(checks.PingRef(p.to.Name))
	}

	// The probing node got a reply, but the listener on the destination never saw a packet from its address.
	listener.unheardNodes = append(listener.unheardNodes, p.from.Node)
	if !listener.wasAnsweredByOtherHost(*p.portResult, source) {
		return portCheck.Pass(p.basis, p.target,
			"%s (%s) is reachable, but the source address is translated", p.target, purpose)
	}
	return portCheck.Fail(p.basis, p.target, "connections to %s (%s) reach the wrong machine", p.target, purpose).
		Got("no connection arriving at the node, although it was listening").
		Want("a response from the node itself").
		WithRemedy(checks.Fixf("Find the other machine that uses the address %s.", p.triedAddress).
			InspectHere("ip route get %s\narping -c3 %[1]s", p.triedAddress))
}

// judgeAddressTranslation judges whether a router rewrites the source address of connections to the listening node.
// It must be called after the ports of all probing nodes have been judged.
func (l *listenerLog) judgeAddressTranslation(scope checks.Scope, node string) checks.Finding {
	if len(l.ports) == 0 {
		return TranslationCheck.Skip(l.basis, node,
			"%s did not open a test port, because Carbonio is already installed there or all test ports are in use", node)
	}

	var foreignClients []string
	for _, port := range slices.SortedStableFunc(maps.Keys(l.clients), comparePorts) {
		for _, client := range l.clients[port] {
			isNode := slices.ContainsFunc(scope.Topology.Nodes, func(n platform.Node) bool { return n.Address == client })
			if !isNode && !slices.Contains(foreignClients, client.String()) {
				foreignClients = append(foreignClients, client.String())
			}
		}
	}

	unheard := xslices.SortedUnique(l.unheardNodes)
	if len(unheard) == 0 || len(foreignClients) == 0 {
		return TranslationCheck.Pass(l.basis, node, "connections to %s keep their source address", node)
	}
	return TranslationCheck.Warn(l.basis, node, "a router is rewriting the source address of connections to %s", node).
		Got("connections from %s arrived from %s", strings.Join(unheard, ", "), strings.Join(foreignClients, ", ")).
		Want("the nodes' own addresses")
}
