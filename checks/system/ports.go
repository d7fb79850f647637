package system

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/stage"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var occupiedPortsCheck = &checks.Check{
	ID:       checkid.SystemPorts,
	Title:    "The ports that the node's components need are free",
	Headline: checks.Headline{Problem: "a port that Carbonio needs is in use", Repair: "Carbonio's ports are free"},
	Why: "A service cannot start if another program uses its port. With Ansible, carbonio-bootstrap prints the " +
		"conflict but continues the installation.",
	Manual: "ss -Hlntup",
	Remedy: checks.Fixf("Find the process that uses the port. If you no longer need it, stop and disable its service.").
		InspectHere("ss -lntup"),
	Sources: []platform.Source{
		platform.SourceBootstrapScript.WithDetail("checkPortConflicts"),
		platform.SourceManualRequirements.WithDetail("network"),
	},
	Phases: preinstallPhases,
	Probes: []checks.AnyProbe{socketsProbe},
	Limits: []string{"In an unfinished installation, a process that cannot be identified without root counts as Carbonio's."},
}

var socketsProbe = checks.NewLocalProbe("sockets", observeSockets)

// An occupiedPort is a port that Carbonio needs and that another program listens on.
type occupiedPort struct {
	required platform.Port
	// label names the port in findings, as in "25/tcp".
	label     string
	listeners []listenerData
}

// judgeOccupiedPorts returns a failure for each occupied port. While the node's roles are unknown, it checks the ports of
// a single server, and marks those that some roles do not need as guesses.
// The ports of an unfinished installation are not occupied, and those of remains are part of that problem.
func (in judgeInput) judgeOccupiedPorts(result pernode.Result[[]listenerData]) []checks.Finding {
	needs := "the node's components need"
	hasUnknownRoles := soleserver.MayBe(result.Scope, result.Vantage)
	if hasUnknownRoles {
		needs = "any component may need"
	}

	current := in.stageOf(result.Vantage)
	listeners := xslices.Filter(result.Data, func(l listenerData) bool { return current != stage.Unfinished || !l.isPartOf(current) })

	var findings []checks.Finding
	for _, port := range findOccupiedPorts(requiredPorts(result.Scope, result.Vantage), listeners) {
		holder := port.listeners[0].describeProcess()
		finding := occupiedPortsCheck.Fail(result, port.label,
			"port %s is in use by %s, but Carbonio needs it for %s", port.label, holder, port.required.Purpose).
			WithEvidence("for", "%s", componentNameForPort(port.required)).
			Got("a listener on %s", port.formatAddresses()).
			Want("a free port").
			WithRemedy(port.listeners[0].stopRemedy()).
			CausedBy(port.conflictingProgramRefs()...)
		name := fmt.Sprintf("port %d", port.listeners[0].Port)
		finding = headline.Mark(finding, name+" is already in use", name+" is free now")

		if port.listeners[0].isPartOf(current) {
			finding = finding.CausedBy(installLeftoversCheck.Ref(result.Vantage))
		}
		if hasUnknownRoles && port.required.Component != platform.ComponentAny {
			finding = soleserver.ForRoles(result.Scope, finding, port.required.Component)
		}
		findings = append(findings, finding)
	}

	// Add a finding for the whole node if no port is occupied, or if the socket list is incomplete. For an incomplete
	// list, Pass returns a finding with the status "unknown", because some ports could not be checked.
	if len(findings) == 0 || !result.Proof().IsComplete() {
		findings = append(findings, occupiedPortsCheck.Pass(result, result.Vantage, "all ports that %s are free", needs))
	}
	return findings
}

// requiredPorts returns the ports of the node's components, or those of a single server while its roles are unknown.
func requiredPorts(scope checks.Scope, name string) []platform.Port {
	node := scope.Node(name)
	if soleserver.MayBe(scope, name) {
		node = soleserver.Node(name)
	}
	return node.ListeningPorts(scope.Vantage(name).Release)
}

// componentNameForPort returns the name of the component that needs the port, or "every node".
func componentNameForPort(port platform.Port) string {
	if port.Component == platform.ComponentAny {
		return "every node"
	}
	return port.Component.Title()
}

// selfProcessName is the process name of carbonio-check itself. A port that this process holds does not count as
// occupied, because the port is free again after the run. carbonio-check opens ports for "fleet --listen" and to query
// a server over UDP.
const selfProcessName = "carbonio-check"

// findOccupiedPorts returns the required ports that the listeners block, ordered by number. It sorts listeners in place.
func findOccupiedPorts(required []platform.Port, listeners []listenerData) []occupiedPort {
	slices.SortStableFunc(listeners, func(a, b listenerData) int {
		return cmp.Or(
			cmp.Compare(a.Port, b.Port),
			cmp.Compare(a.Protocol, b.Protocol),
			a.Address.Compare(b.Address),
			cmp.Compare(a.PID, b.PID),
		)
	})

	var occupied []occupiedPort
	for _, listener := range listeners {
		i := slices.IndexFunc(required, func(port platform.Port) bool { return listenerBlocksPort(listener.Listener, port) })
		if i < 0 || listener.Process == selfProcessName {
			continue
		}

		label := listener.portLabel()
		if len(occupied) == 0 || occupied[len(occupied)-1].label != label {
			occupied = append(occupied, occupiedPort{required: required[i], label: label})
		}
		last := &occupied[len(occupied)-1]
		last.listeners = append(last.listeners, listener)
	}
	return occupied
}

var ipv4Loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// listenerBlocksPort reports whether the listener would keep Carbonio from binding the port.
// A port that Carbonio binds on all addresses is blocked by a listener on any address.
// A port that it binds on 127.0.0.1 is not blocked by a listener on 127.0.0.53 or on the LAN.
func listenerBlocksPort(listener checks.Listener, port platform.Port) bool {
	// A listener on port 22 is no conflict, because an SSH server is expected to be running already.
	isSSH := port.Number == 22

	// A listener in the video server's UDP range is no conflict, because the video server uses whichever ports are
	// free. Any program may hold one of them, since the range overlaps the kernel's ephemeral ports.
	isMediaRange := port.Protocol == "udp" && port.Last != 0

	if isSSH || isMediaRange || !port.Covers(listener.Port, listener.Protocol) {
		return false
	}
	return !port.Local || listener.Address.IsUnspecified() || listener.Address == ipv4Loopback
}

// conflictingProgramRefs returns a reference to the finding on the program that holds the port, if that program is
// known to conflict with Carbonio, and nil otherwise. That finding is the root cause, because the program has to be
// removed anyway.
func (p occupiedPort) conflictingProgramRefs() []checks.FindingRef {
	for _, program := range conflictingPrograms {
		if program.ownsListener(p.listeners[0]) {
			return []checks.FindingRef{conflictingSoftwareCheck.Ref(program.name)}
		}
	}
	return nil
}

// portLabel returns the listener's port as findings name it, such as "25/tcp".
func (l listenerData) portLabel() string { return fmt.Sprintf("%d/%s", l.Port, l.Protocol) }

// describeProcess returns the words for the listening process in a message.
func (l listenerData) describeProcess() checks.Text {
	switch {
	case l.PID == 0:
		return checks.Textf("an unidentified process")
	case l.Process == systemdProcessName:
		return checks.Textf("a systemd socket unit")
	}
	return checks.Textf("%s (PID %d)", cmp.Or(l.Process, "a process"), l.PID)
}

// formatAddresses returns the distinct addresses on which the port is in use, separated by commas.
func (p occupiedPort) formatAddresses() string {
	addresses := xslices.Map(p.listeners, func(listener listenerData) string {
		return netip.AddrPortFrom(listener.Address, uint16(listener.Port)).String()
	})
	return english.List(slices.Compact(addresses))
}
