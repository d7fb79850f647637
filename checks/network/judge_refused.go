package network

// This file judges a port that refuses connections. Usually its service has stopped, but a firewall that rejects with a
// TCP reset looks the same. Only another connection to the same port, or to the same program, tells the two apart.

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/firewall"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/x/xslices"
)

// A portAtAddress is a port at the address at which its node was probed.
type portAtAddress struct {
	address string
	port    transportPort
}

// collectAcceptedClients maps each open TCP port to the first probing node that could connect to it.
func (p *platformIndex) collectAcceptedClients(observations checks.Observations) map[portAtAddress]string {
	clients := map[portAtAddress]string{}
	for result := range portsProbe.Results(observations) {
		for _, port := range p.portResultsFor(result) {
			key := portAtAddress{result.Target.Address, port.transportPort}
			if port.State == peer.Open && port.protocol == protocolTCP && clients[key] == "" {
				clients[key] = result.Vantage
			}
		}
	}
	return clients
}

// judgeRefused judges a port that refuses connections although a service should accept them.
func (p probedPort) judgeRefused() checks.Finding {
	if p.spec.Exporter {
		return p.judgeRefusedExporter()
	}
	if client := p.from.acceptedClients()[portAtAddress{p.triedAddress, p.transportPort}]; client != "" {
		finding := portCheck.Fail(p.basis, p.target,
			"a firewall is rejecting connections to %s (%s), although %s can connect to it", p.target, p.spec.Purpose, client).
			Got("a refused connection").
			Want("an open port").
			WithRemedy(p.openFirewallRemedy()).
			Between(p.to.Name, p.from.Node)
		finding.Marks.Add(mark.SuspectsFirewall)
		return p.markBlocked(finding)
	}

	units := programs.PortOwnerRefs(p.to.Name, *p.spec)
	finding := portCheck.Fail(p.basis, p.target,
		"%s (%s) is refusing connections; either the service is down or a firewall is blocking it", p.target, p.spec.Purpose).
		WithRemedy(p.closedPortRemedy(units))

	// The ports of one program are one incident, even if no other check can see that it has stopped.
	finding.Units = xslices.Map(units, unitName)
	if p.number == address.SSHPort {
		finding.Units = []string{address.SSHUnit}
	}

	if p.isOwnerRunning(units) {
		finding = portCheck.Fail(p.basis, p.target,
			"%s (%s) is refusing connections, although %s responds on another port",
			p.target, p.spec.Purpose, unitName(units[0])).
			WithRemedy(p.listenerOrFirewallRemedy())
	}
	finding = headline.Mark(finding, p.nameInHeadline()+" refuses connections", p.nameInHeadline()+" is reachable again")

	// While LDAP cannot be read, any host in /etc/hosts is taken for a node, although it may run no Carbonio.
	if p.from.scope.Topology.Discovery != nil && len(p.to.Components)+len(p.to.ListedIn) == 0 {
		finding = finding.CausedBy(address.Discovery(p.from.Node))
	}

	unhealthyRef := func(unit checks.FindingRef) checks.FindingRef {
		return fault.Unhealthy.Of(unitName(unit), p.to.Name).Ref()
	}
	return finding.
		Got("a refused connection").
		Want("an open port").
		CausedBy(units...).
		CausedBy(fault.Stopped.OnPort(p.to.Name, p.number).Ref()).
		CausedBy(xslices.Map(units, unhealthyRef)...)
}

// isOwnerRunning reports whether the unit that owns the port, if there is one, accepted a connection to another port.
func (p probedPort) isOwnerRunning(units []checks.FindingRef) bool {
	for _, edge := range p.from.cachedEdges {
		result := p.siblings.find(portOfRequiredConnection(edge))
		isOpen := result != nil && result.protocol == protocolTCP && result.State == peer.Open
		if isOpen && len(units) > 0 && slices.Equal(units, programs.PortOwnerRefs(p.to.Name, *edge.Port)) {
			return true
		}
	}
	return false
}

// closedPortRemedy returns the remedy for a port whose service has probably stopped. It starts the unit that owns the
// port, if that is known. Where zmcontrol starts the mail services, they have no units.
func (p probedPort) closedPortRemedy(units []checks.FindingRef) checks.Remedy {
	node := p.to.Name
	remedy := checks.Fixf("Find out whether a service listens on port %d.", p.number).
		InspectOn(node, "systemctl --failed\nss -ltnup 'sport = :%d'", p.number)

	if len(units) > 0 && !cmp.Or(p.to.vantage.OS, p.from.OS).UsesZmcontrol() {
		unit := unitName(units[0])
		remedy = checks.Fixf("Start %s, unless it was stopped on purpose.", unit).
			RunOn(node, "systemctl start %s", unit).
			Then(checks.Fixf("If the port stays closed, read the service's log, and check which address it listens on.").
				InspectOn(node, "journalctl -u %s -n 50\nss -ltnup 'sport = :%d'", unit, p.number))
	}
	return remedy.Then(fault.RejectingFirewallAdvice(node, p.from.Node, p.number))
}

// listenerOrFirewallRemedy returns the remedy for a port whose service is running.
func (p probedPort) listenerOrFirewallRemedy() checks.Remedy {
	return checks.Fixf("Check whether the service listens on port %d at %s.", p.number, p.triedAddress).
		InspectOn(p.to.Name, "ss -ltnup 'sport = :%d'", p.number).
		Then(checks.Fixf("If the service is listening, find the firewall rule that rejects the connections. Otherwise check the service's configuration and log.").
			DoOn(p.to.Name, firewall.ShowRules{}))
}

func unitName(unit checks.FindingRef) string { return checks.ParseTargetName(unit.Target()).Service }
