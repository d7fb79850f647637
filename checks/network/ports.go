package network

import (
	"cmp"
	"fmt"
	"slices"

	"carbonio-check/platform"
)

const (
	protocolTCP = "tcp"
	protocolUDP = "udp"
)

// A transportPort is a TCP or UDP port number together with its protocol.
type transportPort struct {
	number   int
	protocol string
}

// portOfRequiredConnection returns the destination port of a connection that the platform requires between two nodes.
func portOfRequiredConnection(edge platform.Edge) transportPort {
	return transportPort{edge.Number, edge.Port.Protocol}
}

// String returns the port in the form "8301/udp".
func (p transportPort) String() string { return fmt.Sprintf("%d/%s", p.number, p.protocol) }

// sameNumberTCPPort returns the TCP port with the same number.
func (p transportPort) sameNumberTCPPort() transportPort { return transportPort{p.number, protocolTCP} }

// comparePorts orders ports by number, and then by protocol.
func comparePorts(a, b transportPort) int {
	return cmp.Or(a.number-b.number, cmp.Compare(a.protocol, b.protocol))
}

// portsByProtocol maps "tcp" and "udp" to port numbers.
type portsByProtocol map[string][]int

// groupByProtocol returns the ports in set, with the numbers of each protocol sorted.
func groupByProtocol(set map[transportPort]bool) portsByProtocol {
	grouped := portsByProtocol{}
	for port := range set {
		grouped[port.protocol] = append(grouped[port.protocol], port.number)
	}
	for _, numbers := range grouped {
		slices.Sort(numbers)
	}
	return grouped
}

// flatten returns all ports as one list, with the TCP ports first.
func (p portsByProtocol) flatten() []transportPort {
	var ports []transportPort
	for _, protocol := range []string{protocolTCP, protocolUDP} {
		for _, number := range p[protocol] {
			ports = append(ports, transportPort{number, protocol})
		}
	}
	return ports
}
