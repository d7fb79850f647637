package services

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/movedports"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/platform"
)

type (
	portResult          = checks.ProbeResult[portProtocol, portReply]
	disabledPortsResult = checks.ProbeResult[[]int, disabledPorts]
)

// portResults returns the results of portProbe, with each target on the port that was really probed.
func portResults(observations checks.Observations) []portResult {
	var results []portResult
	for result := range portProbe.Results(observations) {
		reply, _ := result.Data()
		result.Target = moveTarget(result.Target, reply.MovedTo)
		results = append(results, result)
	}
	return results
}

// judgePorts returns a finding for each probed port of each node.
func (nodes servicesByNode) judgePorts(scope checks.Scope, observations checks.Observations) []checks.Finding {
	disabledByNode := map[string]disabledPortsResult{}
	for result := range disabledPortsProbe.Results(observations) {
		disabledByNode[result.Vantage] = result
	}

	hung := findHungServices(observations)
	listeners := findListeners(observations)

	results := portResults(observations)

	var findings []checks.Finding
	for _, result := range results {
		program := listeners.programAt(result)
		finding := nodes.judgePort(scope, result, program, hung)
		if program != "" {
			finding = finding.WithEvidence("program", "%s", program)
		}
		finding = skipIfPortDisabled(finding, result, disabledByNode[result.Vantage])
		findings = append(findings, allowForMovedPort(finding, result, results))
	}
	findings = withoutSpoiledTimeouts(findings, results)
	nodes.failIfSilentAgain(scope, observations, results, findings)

	for result := range meshPortProbe.Results(observations) {
		findings = append(findings, nodes.judgePort(scope, result, "", hung))
	}
	return groupPortsByUnit(scope, observations, groupPortsBehindOwnFirewall(scope, observations, findings))
}

// skipIfPortDisabled turns the failure for a closed port into a skip if a setting in LDAP disables that port. If such a
// setting may exist but LDAP was not read, the finding becomes unknown. Any other finding is returned unchanged.
func skipIfPortDisabled(
	finding checks.Finding, result portResult, ldapResult disabledPortsResult,
) checks.Finding {
	contact, _ := result.Data()
	if finding.Status != checks.Fail || contact.State != peer.Refused {
		return finding
	}

	port := result.Target.Ask.defaultPort()
	disabled, ok := ldapResult.Data()
	switch {
	case disabled[port] != "":
		return portsCheck.Skip(result, finding.Target, "the port is disabled in LDAP (%s)", disabled[port])
	case !ok && slices.Contains(ldapResult.Target.Ask, port):
		return portsCheck.Unknown(result, finding.Target,
			"%s, but the port may be disabled in LDAP, which could not be read because %s", finding.Message, ldapResult.ProbeError()).
			CausedBy(finding.Needs...).
			CausedBy(address.LDAP(result.Vantage))
	}
	return finding
}

// allowForMovedPort returns the finding on a moved port with its default number as an alias. If LDAP was not read, the
// failure of a default port becomes unknown, provided that its program responds on another one.
func allowForMovedPort(finding checks.Finding, result portResult, all []portResult) checks.Finding {
	protocol := result.Target.Ask
	if protocol.movedFrom != 0 {
		return finding.WithAliases(checks.LocalPortRef(result.Vantage, protocol.movedFrom)).
			WithEvidence("set by", "%s", string(movedports.AttributeOf(protocol.movedFrom)))
	}

	showsProgram := func(other portResult) bool {
		reply, _ := other.Data()
		return other.Vantage == result.Vantage && other.Target.Ask.Unit == protocol.Unit && reply.State == peer.Open
	}
	reply, _ := result.Data()
	lacksProgram := reply.State == peer.Refused || reply.State == peer.WrongProtocol
	if finding.Status != checks.Fail || !reply.MayHaveMoved || !lacksProgram || !slices.ContainsFunc(all, showsProgram) {
		return finding
	}
	return portsCheck.Unknown(result, finding.Target, "%s, but LDAP may name another port, and could not be read", finding.Message).
		CausedBy(finding.Needs...).
		CausedBy(address.LDAP(result.Vantage))
}

// judgePort returns a finding on whether a port responds in the expected protocol. The program that listens there may
// be unknown.
func (nodes servicesByNode) judgePort(scope checks.Scope, result portResult, program string, hung hungServices) checks.Finding {
	target := result.Target.Name
	if !result.Proof().IsComplete() {
		return portsCheck.UnknownFromProbe(result, target)
	}

	reply, _ := result.Data()
	contact := reply.Contact
	protocol := result.Target.Ask
	if contact.State == peer.Open {
		finding := portsCheck.Pass(result, target, "%s (%s) responds", target, protocol.Name)
		finding.Marks.SetUsedUnit(protocol.Unit)
		return finding
	}

	causes := portFailureCauses(scope, result.Vantage, protocol)
	if slices.ContainsFunc(causes, nodes.isInTransition) {
		return portsCheck.Skip(result, target, "the service for this port is still starting")
	}

	unit := cmp.Or(protocol.owner(), portOwner(scope, result.Vantage, protocol.defaultPort()))
	owner := checks.Textf("%s on %s", cmp.Or(programs.ByUnit(unit).Name, "the server"), result.Vantage)
	port := checks.Textf("port %s (%s)", strconv.Itoa(protocol.Port), protocol.Name)

	var finding checks.Finding
	remedy := checks.Fixf("Check which program is listening on port %d.", protocol.Port)
	if unit != "" {
		remedy = correctLoggedErrorRemedy(scope.Vantage(result.Vantage).OS, unit).Then(remedy)
	}
	switch contact.State {
	case peer.Refused:
		finding = portsCheck.Fail(result, target, "%s is not listening on %s", owner, port).
			Got("a refused connection").
			CausedBy(causes...).
			CausedBy(fault.Stopped.OnPort(result.Vantage, protocol.Port).Ref())
		remedy = checks.Fixf("Look for a failed unit, or a program that is listening on a different address.").
			InspectHere("systemctl --failed")
		if programs.ByUnit(unit).IsRunByZmcontrol(scope.Vantage(result.Vantage).OS) {
			remedy = checks.Fixf("Look for a stopped service, or a program that is listening on a different address.").
				InspectHere("%s", fix.AsZextras("zmcontrol status"))
		}
	case peer.WrongProtocol:
		finding = portsCheck.Fail(result, target, "%s on %s does not speak %s on port %s",
			strings.TrimSpace("the program "+program), result.Vantage, protocol.Name, strconv.Itoa(protocol.Port)).
			Got("%s", contact.Words)
		remedy = checks.Fixf("Check whether another program is using port %d.", protocol.Port)

		if refusal, ok := refusalsByGreeting[protocol.ReplyPrefix]; ok && strings.HasPrefix(contact.Words, refusal.prefix) {
			finding = portsCheck.Fail(result, target, "%s turns clients away on %s", owner, port).Got("%s", contact.Words)
			remedy = checks.Fixf("If the server is busy, find the clients that hold its connections, or raise its limit (%s).", refusal.limit).
				InspectHere("ss -tn 'sport = :%d'", protocol.Port)
		}
	case peer.AcceptsButSilent:
		finding = portsCheck.Fail(result, target, "%s accepts connections but does not respond on %s", owner, port).
			Got("no response").
			CausedBy(causes...).
			CausedBy(hung.healthRefs(causes)...).
			CausedBy(nodes.startingNeeds(programs.ByUnit(unit), result.Vantage)...)
	default:
		finding = portsCheck.Fail(result, target, "%s %s on %s", owner, contact, port).
			Got("%s", contact).
			CausedBy(causes...).
			CausedBy(fault.NoCertificate.Of(unit, result.Vantage).Ref())
	}

	if slices.Contains([]peer.ContactState{peer.WrongProtocol, peer.AcceptsButSilent, peer.HungUp}, contact.State) {
		finding.Marks.Add(mark.TakesConnections)
	}
	if contact.State != peer.WrongProtocol {
		finding = finding.CausedBy(dataDiskRefsOfUnits(causes, result.Vantage)...)
	}
	if result.Target.Address == scope.Node(result.Vantage).AddressWithPort(protocol.Port) {
		finding = finding.CausedBy(fault.OwnAddressCauses(scope, result.Vantage)...)
	}

	if unit != "" {
		finding.Units = []string{unit}
	}
	finding = fault.MarkIfHung(finding, result.Vantage, contact, protocol.Port)
	finding = withPortHeadline(finding, unit, protocol.Port, contact.State)
	finding.ErrorLines = reply.ErrorLines.Shown()

	remedy = remedy.InspectHere("ss -ltnp 'sport = :%d'", protocol.Port)
	if service, _ := nodes.findService(unit, result.Vantage); contact.State == peer.Refused && service.state == runStateRunning {
		remedy = missingPortsRemedy(apply.On(scope, result.Vantage), service.Program).Or(remedy)
		finding = fault.LacksPorts.Of(unit, result.Vantage).Mark(finding)
	}
	return finding.Want("%s", protocol.Name).WithRemedy(remedy)
}

// portFailureCauses returns the findings, mostly about systemd units, that would explain why a port does not respond.
func portFailureCauses(scope checks.Scope, node string, protocol portProtocol) []checks.FindingRef {
	if protocol.Service != "" {
		return []checks.FindingRef{programs.ByConsulService(protocol.Service).Ref(node)}
	}

	causes := portOwnerRefs(scope, node, protocol.defaultPort())

	// The proxy forwards XMPP to the message dispatcher, which runs on the first Chats node.
	if chats := scope.Topology.NodesWith(platform.ComponentChats); protocol.Name == xmppProtocol.Name && len(chats) > 0 {
		dispatcherNode := chats[0].Name
		causes = append(causes,
			checks.PingRef(dispatcherNode), programs.Dispatcher.Ref(dispatcherNode),
			programs.DispatcherXMPPSidecar.Ref(dispatcherNode), programs.ProxySidecar.Ref(node))
	}
	return causes
}

// hungServices maps the finding on a unit to the findings on those of its health endpoints that accept connections but
// do not respond. systemd reports such a unit as running.
type hungServices map[checks.FindingRef][]checks.FindingRef

func findHungServices(observations checks.Observations) hungServices {
	hung := hungServices{}
	for result := range healthProbe.Results(observations) {
		if reply, _ := result.Data(); reply.State == peer.AcceptsButSilent {
			service, node := result.Target.Name, result.Vantage
			unit := programs.ByConsulService(service).Ref(node)
			hung[unit] = append(hung[unit], healthCheck.Ref(checks.ServiceTarget(service, node)))
		}
	}
	return hung
}

// healthRefs returns the findings that report one of the units as hung.
func (h hungServices) healthRefs(units []checks.FindingRef) []checks.FindingRef {
	var refs []checks.FindingRef
	for _, unit := range units {
		refs = append(refs, h[unit]...)
	}
	return refs
}

// portOwner returns the unit that should listen on a TCP port of the node, or "" if there is none.
func portOwner(scope checks.Scope, node string, number int) string {
	refs := portOwnerRefs(scope, node, number)
	if len(refs) == 0 {
		return ""
	}
	return strings.TrimSuffix(refs[0].Target(), checks.ServiceTarget("", node))
}

// portOwnerRefs returns the finding on the unit that should listen on a TCP port of the node, if there is such a unit.
func portOwnerRefs(scope checks.Scope, node string, number int) []checks.FindingRef {
	var refs []checks.FindingRef
	for _, port := range scope.Node(node).ListeningPorts(scope.Vantage(node).Release) {
		if port.Number == number && port.Protocol == "tcp" {
			refs = programs.PortOwnerRefs(node, port)
		}
	}
	return refs
}

// refusalsByGreeting holds the line that a server sends in place of its greeting if it takes no more clients, and the
// mailbox's limit for them (ImapConfig.java, Pop3Config.java and LmtpConfig.java in carbonio-mailbox).
var refusalsByGreeting = map[string]struct{ prefix, limit string }{
	peer.IMAPGreeting: {"* BYE", "zimbraImapMaxConnections"},
	peer.POP3Greeting: {"-ERR", "zimbraPop3MaxConnections"},
	peer.SMTPGreeting: {"421", "zimbraLmtpNumThreads for LMTP"},
}
