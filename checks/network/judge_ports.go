package network

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/firewall"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A probedPort is one port of another node as one probing node found it, with the context that is needed to judge it.
type probedPort struct {
	*portResult
	// siblings holds the results of all ports of the same node.
	siblings portResults
	basis    checks.Provenance
	from     *probingNode
	to       *indexedNode
	// spec describes the port as the platform's list of required ports defines it.
	spec *platform.Port
	// target is the target of the finding, such as "svc1.example.com:8301/tcp".
	target string
	// triedAddress is the address at which the other node was probed.
	triedAddress string
	nodeIsAlive  bool
	// mayLackRole is set if the probe has tried all ports that it knew of, but the other node may have found more roles on itself.
	mayLackRole bool
}

// judgePorts adds a finding to the report for every port that the probing node must reach on one other node. It works
// out the required ports again, so they may differ from the ports that the probe tried. If the probe ended early, the
// ports that it did try are still judged.
func (v *probingNode) judgePorts(result portsProbeResult) {
	to := v.nodeNamed(result.Target.Node)
	results := v.portResultsFor(result)
	basis := result.Proof().AcceptPartial()
	if len(v.cachedEdges) == 0 || !slices.Equal(v.cachedEdges[0].To.Components, to.Components) {
		v.cachedEdges = platform.EdgesBetween(v.self.Node, to.Node, v.Release)
	}

	// Test whether all of the node's ports pass. On a large platform they are then counted instead of being listed.
	allPass := xslices.All(v.cachedEdges, func(edge platform.Edge) bool {
		port := results.find(portOfRequiredConnection(edge))
		return port != nil && port.ProbeError.Code == "" && v.portPassMessageFormat(port, edge.Port, to) != ""
	})
	if result.Target.Address != "" && allPass && v.tally.CountPasses(portCheck, basis, len(v.cachedEdges)) {
		return
	}

	_, hasData := result.Data()
	nodeIsAlive := v.lifeSignsOf(to.Name).isAlive()
	for _, edge := range v.cachedEdges {
		port := portOfRequiredConnection(edge)
		probed := probedPort{
			portResult:   results.find(port),
			siblings:     results,
			basis:        basis,
			from:         v,
			to:           to,
			spec:         edge.Port,
			target:       checks.PortRef(to.Name, port.number, port.protocol).Target(),
			triedAddress: result.Target.Address,
			nodeIsAlive:  nodeIsAlive,
			mayLackRole:  v.scope.Topology.HostList != nil && result.Proof().IsComplete(),
		}

		traffic := port.asTrafficSet()
		if probed.portResult != nil && probed.refusalIsAmbiguous {
			traffic |= port.sameNumberTCPPort().asTrafficSet()
		}
		finding := probed.judgePort(hasData)
		if probed.portResult != nil {
			finding = fault.MarkIfUnreachable(probed.markContact(finding), to.Name, probed.Contact)
		}
		if _, wasRead := to.movedPorts.Data(); !wasRead && slices.Contains(to.movedPorts.Target.Ask, port.number) && finding.Status == checks.Fail {
			finding = finding.CausedBy(address.LDAP(to.Name)) // The port may have been moved.
		}
		if finding.Peer != "" && port.protocol == protocolTCP {
			finding = fault.Blocked.OnPort(to.Name, port.number).Mark(finding)
		}
		v.reportTrafficFinding(finding, to.Name, probed.triedAddress, traffic)
	}
}

// markContact returns the finding with the reaction of a TCP port.
func (p probedPort) markContact(finding checks.Finding) checks.Finding {
	switch {
	case p.protocol != protocolTCP:
		return finding
	case p.Greeted:
		return fault.MarkAnswered(finding, p.to.Name, p.number)
	}
	return fault.MarkContact(finding, p.to.Name, p.number, p.Contact)
}

// portPassMessageFormat returns the format of the pass message for a port, or "" if the port does not pass.
// The format's arguments are the finding's target and the port's purpose.
func (v *probingNode) portPassMessageFormat(result *portResult, spec *platform.Port, to *indexedNode) string {
	if to.listener.listenedOn(result.transportPort) {
		if result.ReachedHost() && to.listener.heardFrom(result.transportPort, v.self.Address) {
			return "%s (%s) is reachable, and both ends confirmed the connection"
		}
		return ""
	}

	switch {
	case result.State == peer.Open && (result.Greeted || result.protocol == protocolUDP):
		return "%s (%s) responds"
	case result.State == peer.Open:
		return "%s (%s) accepts connections"
	case result.State != peer.Refused:
		return ""
	}

	// A refused connection proves that no firewall is in the way.
	// That is enough for a pass if Carbonio is not yet installed on the destination node.
	targetIsJoining := v.anyInstalled && to.vantage.Phase == checks.Preinstall
	neitherIsInstalled := v.Phase != checks.Health && to.vantage.Phase != checks.Health
	switch {
	case targetIsJoining || neitherIsInstalled:
		return "%s (%s) is reachable, but nothing is listening on it yet"
	case spec.Last != 0:
		return "%[1]s is reachable but not in use (Consul sidecars open ports in this range only as needed)"
	case result.idleReason != "":
		return "%[1]s is reachable but not in use, because " + result.idleReason
	}
	return ""
}

// judgePort returns the finding for the port. hasData is false if the probe of the whole node failed.
func (p probedPort) judgePort(hasData bool) checks.Finding {
	switch {
	case p.triedAddress == "":
		return portCheck.Skip(p.basis, p.target, "the address of %s is unknown", p.to.Name)
	case !hasData:
		return nameUnresponsiveNode(portCheck.UnknownFromProbe(p.basis, p.target), p.to.Name).CausedBy(checks.PingRef(p.to.Name))
	case p.portResult == nil && p.mayLackRole:
		finding := portCheck.Skip(p.basis, p.target, "%s (%s) was not tested, because only an inventory names that role", p.target, p.spec.Purpose)
		finding.Marks.SetOmission(mark.Omission{Name: "some ports between the nodes", Reason: "their components could not be discovered"})
		return finding
	case p.portResult == nil:
		return portCheck.Unknown(p.basis, p.target, "%s (%s) was not tested", p.target, p.spec.Purpose)
	case p.ProbeError != checks.ProbeError{}:
		return nameUnresponsiveNode(portCheck.CouldNotCheck(p.basis, p.target, "%s", p.ProbeError), p.to.Name).
			CausedBy(checks.PingRef(p.to.Name))
	}

	moved, _ := p.to.movedPorts.Data()
	if actual := cmp.Or(moved[p.number], p.to.movedPortsInLDAP[p.number]); actual != 0 {
		return portCheck.Skip(p.basis, p.target, "%s (%s) is not needed, because LDAP names port %d, which was not tested",
			p.target, p.spec.Purpose, actual)
	}
	if format := p.from.portPassMessageFormat(p.portResult, p.spec, p.to); format != "" {
		return portCheck.Pass(p.basis, p.target, format, p.target, p.spec.Purpose)
	}

	switch {
	case p.to.lacksExporter(p.transportPort):
		return portCheck.Skip(p.basis, p.target, "%s (%s) is not needed, because the package %s is not installed",
			p.target, p.spec.Purpose, exportersByPort[p.number].packageName)
	case p.to.listener.listenedOn(p.transportPort):
		return p.judgeAgainstListener()
	case p.lacksGreeting():
		return p.judgeMissingGreeting()
	case p.State == peer.Refused:
		return p.judgeRefused()
	}
	return p.judgeUnreachable().CausedBy(checks.PingRef(p.to.Name))
}

// lacksGreeting reports whether the port accepted the connection but did not send the greeting of its protocol.
func (p probedPort) lacksGreeting() bool {
	switch p.State {
	case peer.AcceptsButSilent, peer.HungUp, peer.WrongProtocol, peer.ConnectionBroken:
		return expectedGreetings[p.number] != ""
	default:
		return false
	}
}

func (p probedPort) judgeMissingGreeting() checks.Finding {
	behaviour := dial.Describe(p.Contact)
	if p.State == peer.WrongProtocol {
		behaviour = "sent an unexpected response"
	}

	showListener := checks.Fixf("Find out which program listens on port %d, and whether it has stopped responding.", p.number).
		InspectOn(p.to.Name, "ss -ltnp 'sport = :%d'", p.number)
	finding := portCheck.Warn(p.basis, p.target, "%s (%s) %s", p.target, p.spec.Purpose, behaviour).
		Got("%s", cmp.Or(p.Words, "no greeting")).
		Want("a greeting that begins with %s", expectedGreetings[p.number]).
		WithRemedy(showListener).
		CausedBy(address.Program(p.to.Name, p.number))
	finding.MayBeConsequence = true
	return finding
}

// judgeUnreachable judges a port that the packets did not reach, because of a firewall, a route or a dead node.
func (p probedPort) judgeUnreachable() checks.Finding {
	purpose := p.spec.Purpose
	if blocker := p.blocker(p.from.self.Address, p.to.Address); blocker.isOnSender() {
		return portCheck.Fail(p.basis, p.target, "this node's kernel is refusing to send packets to %s (%s)", p.target, purpose).
			Got("%s", p.Words).
			WithRemedy(senderBlockRemedy(blocker, p.triedAddress))
	}

	findNode := unreachableNodeRemedy(p.to.Name, p.triedAddress)
	switch {
	case p.State == peer.NoResponse && p.spec.Protocol == protocolUDP:
		return p.judgeSilentUDP()

	case p.State == peer.NoResponse && !p.nodeIsAlive:
		return portCheck.Fail(p.basis, p.target,
			"%s (%s) is not responding, nor is any other port on that node", p.target, purpose).
			Got("no response").
			WithRemedy(findNode)

	case p.State == peer.NoResponse:
		finding := p.withFirewallRemedy(portCheck.Fail(p.basis, p.target,
			"a firewall is dropping packets to %s (%s)", p.target, purpose).
			Got("no response"))
		if !p.to.closes(p.from.self, p.asTrafficSet()) {
			finding.Marks.Add(mark.SuspectsFirewall)
		}
		return p.markBlocked(finding)

	case p.State == peer.Rejected && p.hasNoRoute():
		return portCheck.Fail(p.basis, p.target,
			"%s (%s) is unreachable (%s reports %q)", p.target, purpose, p.from.icmpSenderName(p.By), p.Words).
			WithRemedy(findNode)

	case p.State == peer.Rejected:
		rejecter := p.from.icmpSenderName(p.By)
		if rejecter == p.to.Name {
			rejecter = "that node"
		}
		finding := p.withFirewallRemedy(portCheck.Fail(p.basis, p.target,
			"connections to %s (%s) are rejected by a firewall on %s", p.target, purpose, rejecter).
			Got("%s", p.Words))
		return p.markBlocked(finding)

	// A REJECT rule of firewalld looks like an unreachable host if the kernel does not pass on the ICMP details.
	case p.State == peer.Unreachable && p.nodeIsAlive:
		return p.withFirewallRemedy(portCheck.Fail(p.basis, p.target,
			"connections to %s (%s) fail with %q, although the node is up", p.target, purpose, p.Words).
			Got("%s", p.Words))

	case p.State == peer.Unreachable:
		return portCheck.Fail(p.basis, p.target, "%s (%s) %s", p.target, purpose, p.Contact).
			WithRemedy(findNode)
	}
	return portCheck.Unknown(p.basis, p.target, unknownConnectionStateFormat, p.State)
}

// markBlocked returns the finding with the headline for a firewall that blocks the port.
func (p probedPort) markBlocked(finding checks.Finding) checks.Finding {
	return headline.Mark(finding, "a firewall blocks "+p.nameInHeadline(), p.nameInHeadline()+" is reachable again")
}

func (p probedPort) nameInHeadline() string { return "port " + strconv.Itoa(p.number) }

// withFirewallRemedy returns finding with the expected state of the port and the command that opens it.
func (p probedPort) withFirewallRemedy(finding checks.Finding) checks.Finding {
	if p.from.Phase == checks.Health {
		return finding.Want("an open port").WithRemedy(p.openFirewallRemedy())
	}
	return finding.Want("an open port, or a refused connection if no service is listening yet").WithRemedy(p.openFirewallRemedy())
}

// judgeSilentUDP judges a UDP port that did not respond to an empty datagram. A listening service may ignore such a
// datagram, whereas the kernel answers for a closed port with "port unreachable". So silence proves that a firewall
// drops packets only if no service can be listening on the port yet.
func (p probedPort) judgeSilentUDP() checks.Finding {
	purpose := p.spec.Purpose
	switch {
	case p.from.Phase == checks.Health || p.tcpTwinIsOpen:
		return portCheck.Skip(p.basis, p.target, "%s (%s) did not respond, so it may be open or filtered", p.target, purpose)
	case !p.nodeIsAlive:
		return portCheck.Unknown(p.basis, p.target,
			"%s is not responding, nor is any other port on that node", p.target)
	case !p.SilentAfterRetries: // ICMP rate limiting on the other node may have suppressed the error.
		return portCheck.Skip(p.basis, p.target,
			"%s (%s) did not respond, but an unused UDP port can be tested reliably only with fleet --listen",
			p.target, purpose)
	}

	finding := portCheck.Warn(p.basis, p.target,
		"a firewall seems to be dropping packets to %s (%s)", p.target, purpose).
		Got("no response").
		Want("an ICMP \"port unreachable\" reply").
		WithRemedy(p.openFirewallRemedy())

	// If that node is also a resolver that does not run, this run's DNS queries use up its ICMP errors.
	finding.MayBeConsequence = true
	return finding.CausedBy(checks.ResolversRef(p.triedAddress))
}

// openFirewallRemedy returns a remedy that opens the port for the probing node. If a router rejected the connection,
// the remedy is advice for that router. Otherwise it is for the destination node's firewall.
func (p probedPort) openFirewallRemedy() checks.Remedy {
	if p.By.IsValid() && p.By.String() != p.triedAddress {
		return checks.Fixf("In the firewall on %s, allow connections from %s to %s on %s.", p.from.icmpSenderName(p.By),
			cmp.Or(nodeAddress(p.from.self.Node), p.from.Node), p.triedAddress, p.spec.String())
	}

	remedy := firewall.OpenPorts{
		Firewall: p.to.firewall,
		Address:  p.to.Address,
		Sources:  []netip.Addr{p.from.self.Address},
		Ports:    []firewall.PortRange{portRangeOf(*p.spec)},
	}.Remedy().OnNode(p.to.Name)

	if !p.By.IsValid() && !p.from.failsFromOtherNodes(p.from.self, p.to, p.asTrafficSet()) {
		remedy = withSenderFirewall(remedy, p.from.self, p.to)
	}
	return p.from.withRolePortsLeft(remedy)
}
