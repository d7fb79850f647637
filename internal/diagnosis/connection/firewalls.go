package connection

// Suppose that svc1's connection to Patroni on svc2 times out. The network module sees only that svc2 is up, and suspects a
// firewall. But a program that hangs drops connections too, once its listen queue is full. And one that opens its port during
// the run refuses the first nodes, and accepts the later ones. Only other modules know whether the program was working.

import (
	"cmp"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// maxListedClients is the number of nodes that a message names before it only counts them.
const maxListedClients = 3

// doubtFirewalls rewords each suspicion of a firewall on an installed node, unless the port's program was working. The state
// of a node is a better reason for a silent port than a firewall.
func (r Run) doubtFirewalls(signs platformSigns, states map[string]*nodeState) {
	var ports, groups []*checks.Finding
	droppedByGroup := map[checks.FindingRef][]*checks.Finding{}
	for _, finding := range r.findings() {
		if isDropped(finding) {
			droppedByGroup[finding.Whole] = append(droppedByGroup[finding.Whole], finding)
		}

		switch {
		case !finding.Marks.Has(mark.SuspectsFirewall):
		case finding.Sums:
			groups = append(groups, finding)
		case r.isInstalled(portOf(finding).node):
			ports = append(ports, finding)
		}
	}
	if len(ports) == 0 {
		return
	}

	// A firewall that drops the packets to one port is also the reason for the node's other silent ports.
	evidence := r.collectProgramEvidence()
	hasFirewall := map[string]bool{}
	for _, failure := range ports {
		if port := portOf(failure); isDropped(failure) && states[port.node] == nil && evidence.cannotHang(port) {
			hasFirewall[port.node] = true
		}
	}

	isDoubted := map[*checks.Finding]bool{}
	for _, failure := range ports {
		switch port := portOf(failure); {
		case isDropped(failure) && !hasFirewall[port.node]:
			*failure = doubtTimeout(*failure, port, checks.Textf("connections to %s time out", failure.Target))
			isDoubted[failure] = true
		case !isDropped(failure) && !evidence.wasListening(port, signs[port.node]):
			*failure = doubtRefusal(*failure, port).CausedBy(evidence.starts[port]...)
		}
	}

	for _, group := range groups {
		members := droppedByGroup[fault.RefOf(group)]
		if len(members) > 0 && xslices.All(members, func(member *checks.Finding) bool { return isDoubted[member] }) {
			*group = doubtTimeout(*group, portOf(members[0]), describeTimeouts(members))
		}
	}
}

func portOf(finding *checks.Finding) tcpPort {
	contact := finding.Marks.Contact()
	return tcpPort{contact.Node, contact.Port}
}

// describeTimeouts returns a clause on the failures of one node's ports.
func describeTimeouts(failures []*checks.Finding) checks.Text {
	// A finding that stands for many probing nodes names none.
	clients := xslices.SortedUnique(xslices.Map(failures, func(failure *checks.Finding) string { return cmp.Or(failure.Vantage, "many nodes") }))
	ports := xslices.Map(failures, func(failure *checks.Finding) int { return portOf(failure).number })

	return checks.Textf("connections from %s to %s time out on %s",
		english.ListUpTo(clients, maxListedClients), portOf(failures[0]).node, listPorts(ports))
}

// doubtTimeout returns the failure with both of its possible reasons. The fix for the firewall stays first.
func doubtTimeout(failure checks.Finding, port tcpPort, seen checks.Text) checks.Finding {
	failure.Message = checks.Textf("%s, although the node is up, so either a firewall drops them or a program hangs", seen)
	failure.Remedy = failure.Remedy.Then(port.showQueueRemedy())
	return headline.Mark(failure, "connections to the node time out", "the node accepts connections again")
}

func doubtRefusal(failure checks.Finding, port tcpPort) checks.Finding {
	failure.Message = checks.Textf(
		"%s refuses the connections of only some nodes, so either a firewall rejects them or the program has just started or stopped",
		failure.Target)
	failure.Remedy = checks.Fixf("Check again in a minute. Go on only if the result is the same.").Then(failure.Remedy)

	name := "port " + strconv.Itoa(port.number)
	return headline.Mark(failure, name+" refuses connections", name+" is reachable again")
}

// A programOnNode names a program by its unit.
type programOnNode struct{ unit, node string }

// programEvidence holds what a run shows about the programs behind the ports.
type programEvidence struct {
	// responding holds the members of clusters that have responded to any node.
	responding map[programOnNode]bool
	// servedPorts holds the ports that have greeted any node, or that work on their own node.
	servedPorts map[checks.FindingRef]bool
	// starts holds the findings that the program of a port is starting.
	starts map[tcpPort][]checks.FindingRef
}

func (r Run) collectProgramEvidence() programEvidence {
	e := programEvidence{
		responding:  map[programOnNode]bool{},
		servedPorts: map[checks.FindingRef]bool{},
		starts:      map[tcpPort][]checks.FindingRef{},
	}

	for _, finding := range r.findings() {
		switch contact := finding.Marks.Contact(); {
		case contact != nil && contact.Reaction == mark.Answered:
			e.servedPorts[checks.LocalPortRef(contact.Node, contact.Port)] = true
		case finding.Check.ID == checks.ServicesPortsID && finding.Status == checks.Pass:
			e.servedPorts[fault.RefOf(finding)] = true
		case works(finding) && finding.Check.ID == checks.MeshMembersID:
			e.responding[programOnNode{programs.Consul.Unit, finding.Target}] = true
		case works(finding) && programs.UnitOfMemberCheck(finding.Check.ID) != "":
			e.responding[programOnNode{programs.UnitOfMemberCheck(finding.Check.ID), finding.Target}] = true
		}

		for _, shown := range finding.Marks.Faults() {
			if number, err := strconv.Atoi(shown.Part); err == nil && finding.Marks.Has(mark.InTransition) {
				e.starts[tcpPort{shown.Node, number}] = []checks.FindingRef{checks.FaultRef(shown)}
			}
		}
	}
	return e
}

// responds reports whether the program behind the port has responded to some probe of the run.
func (e programEvidence) responds(port tcpPort) bool {
	return e.servedPorts[checks.LocalPortRef(port.node, port.number)] || e.responding[programOnNode{port.unit(), port.node}]
}

// cannotHang reports whether no program can be the reason for a timeout. None listens at the end of the sidecars' range.
func (e programEvidence) cannotHang(port tcpPort) bool {
	return e.responds(port) || port.spec().Last == port.number
}

// wasListening reports whether the program responds, and has run since before the run according to its own node.
// The signs of that node may be nil.
func (e programEvidence) wasListening(port tcpPort, n *nodeSigns) bool {
	if n == nil || len(n.uptimes) == 0 {
		return false
	}

	uptime, isKnown := n.uptimes[port.unit()]
	return e.responds(port) && (!isKnown || uptime > maxStartTime)
}

func (p tcpPort) spec() platform.Port { return programs.PortSpec(p.number, "tcp") }

// unit returns the unit that listens on the port, or "".
func (p tcpPort) unit() string {
	if owner := programs.ByPort(p.spec()); owner != nil {
		return owner.Unit
	}
	return ""
}
