// Package connection tells a fault of the network between two nodes from a fault of a service.
package connection

import (
	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// MarkIfUnreachable returns a failure about a service on the node, marked as a broken connection if the probing node's
// packets did not reach that node.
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
		failure = failure.CausedBy(BlockedPortRef(peer, port))
	}
	return failure.Between(node, peer)
}
