package network

import (
	"slices"

	"carbonio-check/checks/peer"
	"carbonio-check/internal/x/xslices"
)

// A portResult is the outcome of connecting to one port, with hints for interpreting it, such as whether a refusal may
// come from a firewall or is normal. The hints are derived from the same node's other ports.
type portResult struct {
	transportPort
	*portOutcome
	// trafficBit is the port's bit in a trafficSet.
	trafficBit trafficSet
	// refusalIsAmbiguous is set if a UDP port's "port unreachable" error may come from a firewall rather than from a
	// closed port. That is so if a firewall sends the same error for the TCP port with the same number.
	refusalIsAmbiguous bool
	// tcpTwinIsOpen is set if the TCP port with the same number is open.
	tcpTwinIsOpen bool
	// idleReason explains why a healthy node may refuse connections on this port.
	// It is empty if a healthy node must accept them.
	idleReason string
}

// portResults holds the results of all required ports that one probing node tried on one node.
type portResults []portResult

func newPortResults(groups []portsWithSameOutcome) portResults {
	var results portResults
	for i, group := range groups {
		for _, port := range group.Ports.flatten() {
			if bit := port.asTrafficSet(); bit != 0 {
				results = append(results, portResult{
					transportPort: port,
					portOutcome:   &groups[i].portOutcome,
					trafficBit:    bit,
				})
			}
		}
	}

	for i := range results {
		result := &results[i]
		isRefused := result.State == peer.Refused
		if twin := results.find(result.sameNumberTCPPort()); twin != nil {
			result.tcpTwinIsOpen = twin.State == peer.Open
			result.refusalIsAmbiguous = isRefused && twin.Words == "port unreachable"
		}
		if isRefused {
			result.idleReason = results.explainExpectedRefusal(result.number)
		}
	}
	return results
}

// find returns the result for port, or nil if the port was not tried.
func (r portResults) find(port transportPort) *portResult {
	for i := range r {
		if r[i].transportPort == port {
			return &r[i]
		}
	}
	return nil
}

// adminSOAPPort is the port of the admin SOAP API, which is open on every running mailstore.
const adminSOAPPort = 7071

var (
	// pop3AndIMAPPorts can each be switched off on a mailstore by an attribute (carbonio-mailbox, ServerManager.java).
	pop3AndIMAPPorts = []int{7110, 7143, 7993, 7995}
	// advancedEditionPorts are open only on a mailstore with the advanced modules, which the Community Edition lacks.
	advancedEditionPorts = []int{8735, 8742, 8743}
)

// expectedRefusalReasons maps a port to the reason why any healthy node may refuse connections on it.
// The source for 636 is Carbonio's ldap.sh, and the source for 8600 is Consul's client_addr.
var expectedRefusalReasons = map[int]string{
	636:  "LDAP uses port 389 unless ldap_url specifies this port",
	2888: "only the ZooKeeper leader listens on it",
	8090: "only an optional part of the video server listens on it",
	8600: "Consul serves DNS only on loopback by default",
}

// explainExpectedRefusal returns why it is normal that the node refuses connections on the given port, or "" if it is
// not normal.
func (r portResults) explainExpectedRefusal(number int) string {
	soap := r.find(transportPort{adminSOAPPort, protocolTCP})
	mailstoreRuns := soap != nil && soap.State == peer.Open
	allAdvancedRefused := xslices.All(r, func(result portResult) bool {
		return !slices.Contains(advancedEditionPorts, result.number) || result.State == peer.Refused
	})

	switch {
	case mailstoreRuns && slices.Contains(pop3AndIMAPPorts, number):
		return "the protocol is disabled or down (see services.ports on that node)"
	case mailstoreRuns && slices.Contains(advancedEditionPorts, number) && allAdvancedRefused:
		return "the mailstore runs without the Advanced modules, as in the Community Edition"
	}
	return expectedRefusalReasons[number]
}
