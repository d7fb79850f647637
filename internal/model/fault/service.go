package fault

// This file marks the failure of a service by what became of the connection to it.

import (
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/mark"
)

// MarkUnresponsive returns the failure of a service on the node that gave no usable response on the given port.
//
// If the node refused the connection, the service has stopped, and the failure explains why that port and the service's
// other ports are closed. The exception is a port that is known to be blocked, because a firewall can refuse connections
// too. In every other case, a failure of the port explains the failure of the service.
func MarkUnresponsive(failure checks.Finding, node string, contact peer.Contact, port int, otherPorts ...int) checks.Finding {
	failure = MarkContact(failure, node, port, contact)
	if contact.State == peer.Refused {
		return MarkStopped(failure.CausedBy(Blocked.OnPort(node, port).Ref()), node, append([]int{port}, otherPorts...)...)
	}
	if contact.State == peer.AcceptsButSilent {
		failure = Slow.On(node).Mark(failure)
	}
	failure = MarkIfHung(failure, node, contact, append([]int{port}, otherPorts...)...)
	return MarkIfUnreachable(failure.CausedBy(checks.PortRef(node, port, "tcp")), node, contact)
}

// MarkContact returns the finding with what became of the connection to the node's TCP port, if one was tried.
func MarkContact(finding checks.Finding, node string, port int, contact peer.Contact) checks.Finding {
	reaction := mark.Answered
	switch {
	case contact.State == "":
		return finding
	case contact.State == peer.Open:
		reaction = mark.Accepted
	case contact.State == peer.AcceptsButSilent:
		reaction = mark.Mute
	case contact.State == peer.Refused:
		reaction = mark.Refused
	case !contact.ReachedHost():
		reaction = mark.Dropped
	}

	finding.Marks.SetContact(mark.Contact{Node: node, Port: port, Reaction: reaction})
	return finding
}

// MarkAnswered returns the finding with the fact that a program has answered on the node's TCP port.
func MarkAnswered(finding checks.Finding, node string, port int) checks.Finding {
	finding.Marks.SetContact(mark.Contact{Node: node, Port: port, Reaction: mark.Answered})
	return finding
}

// MarkIfHung returns the failure of a service, marked as the reason for its silent ports if it is silent on its own node.
func MarkIfHung(failure checks.Finding, node string, contact peer.Contact, ports ...int) checks.Finding {
	if failure.Vantage != node || !contact.HasTimedOut() {
		return failure
	}

	for _, port := range ports {
		failure = Hung.OnPort(node, port).Mark(failure)
	}
	return failure
}

// MarkStopped returns the failure of a stopped service on the node as the cause of its closed ports.
func MarkStopped(failure checks.Finding, node string, ports ...int) checks.Finding {
	for _, port := range ports {
		failure = Stopped.OnPort(node, port).Mark(failure)
	}
	return failure
}

// MarkIfUnreachable returns a failure about the node, marked as a broken connection if the probing node's packets did
// not reach that node.
func MarkIfUnreachable(failure checks.Finding, node string, contact peer.Contact) checks.Finding {
	if failure.Status != checks.Fail || contact.ReachedHost() || node == failure.Vantage {
		return failure
	}
	return failure.Between(node, failure.Vantage)
}

// MarkBroken returns the failure of a service that runs on the node but receives nothing from the peer, marked as a
// broken connection. The node connects to the given TCP port of the peer. If the node itself ran the probe, it may also
// have found that port blocked, which is then the cause.
func MarkBroken(failure checks.Finding, node, peer string, port int) checks.Finding {
	if failure.Vantage == node {
		failure = failure.CausedBy(Blocked.OnPort(peer, port).Ref())
	}
	return failure.Between(node, peer)
}

// RejectingFirewallAdvice returns the last step of a remedy that starts a service because it refused a connection.
// It returns no step if the service runs on the probing node.
func RejectingFirewallAdvice(node, vantage string, port int) checks.Remedy {
	if node == vantage {
		return nil
	}
	return checks.Fixf("If the service already listens, look for a firewall rule that rejects port %s.", strconv.Itoa(port))
}
