package connection

import (
	"net"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
)

// The references in this file are aliases ([checks.Finding.WithAliases]). Each names a kind of failure, whichever check
// finds it.

// BlockedPortRef returns a reference to the failure that packets do not reach a TCP port of the node. Unlike
// [checks.PortRef], it does not match a port whose service may have stopped.
func BlockedPortRef(node string, port int) checks.FindingRef {
	return judged.Ref(checks.NetworkPortID, checks.PortRef(node, port, "tcp").Target()+" blocked")
}

const stoppedSuffix = " stopped"

// StoppedServiceRef returns a reference to the failure that the service which should listen on a port of the node has
// stopped. It stands for both TCP and UDP.
func StoppedServiceRef(node string, port int) checks.FindingRef {
	return judged.Ref(checks.NetworkPortID, net.JoinHostPort(node, strconv.Itoa(port))+stoppedSuffix)
}

// UnhealthyUnitRef returns a reference to the failure that Consul reports a service of the unit as critical. Every node
// can see that, whereas only the unit's own node can make the finding to which the argument refers.
func UnhealthyUnitRef(unit checks.FindingRef) checks.FindingRef {
	return judged.Ref(unit.Check(), "unhealthy "+unit.Target())
}

// OwnHealthRef returns a reference to a node's own finding that one of its services is healthy. It is not an alias.
func OwnHealthRef(service, node string) checks.FindingRef {
	return judged.Ref("services.health", checks.ServiceTarget(service, node))
}

// SilentNodeRef returns a reference to the failure that nothing returns from the node, for no known reason.
func SilentNodeRef(node string) checks.FindingRef {
	return checks.PingRef(checks.ServiceTarget("silence", node))
}

// DownNodeRefs returns references to the failures that the other nodes cannot reach the node. They are the causes for a
// machine outside the platform that cannot reach it either.
func DownNodeRefs(node string) []checks.FindingRef {
	return []checks.FindingRef{checks.PingRef(node), judged.Ref(checks.NetworkPortID, node), downNodeRef(node)}
}

// downNodeRef matches no finding. [Run.linkToWitnesses] adds the references that it stands for.
func downNodeRef(node string) checks.FindingRef {
	return checks.PingRef(checks.ServiceTarget("outage", node))
}

// SlowNodeRef returns a reference to the finding that a service on the node responds, or receives its data, too slowly.
func SlowNodeRef(node string) checks.FindingRef {
	return checks.PingRef(checks.ServiceTarget("slowness", node))
}

// ConsulPathRef returns a reference to the failure that the node cannot reach a Consul server which other nodes reach.
func ConsulPathRef(node string) checks.FindingRef {
	return checks.PingRef(checks.ServiceTarget("path to Consul", node))
}

// pathRef returns a reference to the failure that a node found when it pinged its peer.
func pathRef(node, peer string) checks.FindingRef {
	return checks.PingRef(checks.ServiceTarget("path to "+peer, node))
}
