package connection

// Suppose that Patroni on svc2 hangs. Its listen queue fills up, and the kernel then drops further connections just as a
// firewall would. Only svc2 can tell the two apart, because its own connections get no response either.

import (
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
)

// A tcpPort is a port of a node.
type tcpPort struct {
	node   string
	number int
}

// hungPorts holds the ports whose programs are silent on their own nodes, by the finding on whether other nodes reach them.
type hungPorts map[checks.FindingRef]tcpPort

// explainHungPrograms makes a program that is silent on its own node the cause of its silence to other nodes.
func (r Run) explainHungPrograms() {
	hung := r.findHungPorts()
	if len(hung) == 0 {
		return
	}

	var ownFailures []*checks.Finding
	var dropping []tcpPort
	for _, finding := range r.findings() {
		switch port, isHung := hung[fault.RefOf(finding)]; {
		case isHung && finding.Marks.Has(mark.SuspectsFirewall) && isDropped(finding):
			*finding = port.blameProgram(*finding)
			dropping = append(dropping, port)
		case fault.Hung.IsShownBy(finding):
			// The port and its program must not explain each other.
			finding.Needs = slices.DeleteFunc(slices.Clone(finding.Needs), hung.has)
			ownFailures = append(ownFailures, finding)
		case finding.Peer != "":
			// The client's node may have no result for the port.
			if i := slices.IndexFunc(finding.Needs, hung.has); i >= 0 {
				*finding = finding.CausedBy(hung[finding.Needs[i]].asFault().Ref())
			}
		}
	}

	for _, failure := range ownFailures {
		if i := slices.IndexFunc(dropping, func(port tcpPort) bool { return port.asFault().IsShownBy(failure) }); i >= 0 {
			failure.Remedy = failure.Remedy.Or(failure.Check.Remedy).Then(dropping[i].showQueueRemedy())
		}
	}
}

// findHungPorts returns the hung ports, except on a node that has found its own firewall to block its connections.
func (r Run) findHungPorts() hungPorts {
	hung := hungPorts{}
	for _, finding := range r.findings() {
		for _, shown := range finding.Marks.Faults() {
			if kind := fault.Kind(shown.Kind); kind != fault.Hung && kind != fault.SilentToConsul {
				continue
			}

			ownFirewall := fault.Ref(checks.ServicesPortsID, checks.ServiceTarget("firewall", shown.Node))
			if number, err := strconv.Atoi(shown.Part); err == nil && finding.Whole != ownFirewall {
				hung[checks.PortRef(shown.Node, number, "tcp")] = tcpPort{shown.Node, number}
			}
		}
	}
	return hung
}

func (h hungPorts) has(ref checks.FindingRef) bool { return h[ref] != tcpPort{} }

func (p tcpPort) asFault() fault.Fault { return fault.Hung.OnPort(p.node, p.number) }

// showQueueRemedy returns the step that tells a hung program from a rule that drops even the node's own packets.
func (p tcpPort) showQueueRemedy() checks.Remedy {
	return checks.Fixf("Check the listen queue. If Recv-Q exceeds Send-Q, the program hangs. If it is 0, the packets are dropped before they reach it.").
		InspectOn(p.node, "ss -ltnp 'sport = :%d'", p.number)
}

// blameProgram returns the failure of the port without its claim about a firewall, and outside that firewall's group.
func (p tcpPort) blameProgram(failure checks.Finding) checks.Finding {
	failure.Message = checks.Textf("the program on %s does not respond, even on its own node", failure.Target)
	failure.Remedy = checks.Fixf("Find out why the program that listens on port %d does not respond.", p.number).Then(p.showQueueRemedy())
	failure.Whole = checks.FindingRef{}
	failure.Marks.Remove(mark.SuspectsFirewall)

	return headline.Mark(failure.CausedBy(p.asFault().Ref()), "a service does not respond", "the service responds again")
}
