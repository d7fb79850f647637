package network

import (
	"slices"

	"carbonio-check/checks/peer"
)

// soapPort is open on every mailstore that runs.
const soapPort = 7071

// Ports that such a mailstore need not have: it opens those of POP3 and IMAP by an attribute each
// (carbonio-mailbox, ServerManager.java), and the others with the advanced modules.
var (
	clientPorts   = []int{7110, 7143, 7993, 7995}
	advancedPorts = []int{8735, 8742, 8743}
)

// whyIdle is why a port may refuse connections on a healthy node; empty if it may not.
func (all results) whyIdle(number int) string {
	advanced := func(r result) bool { return slices.Contains(advancedPorts, r.number) && r.State != peer.Refused }
	switch soap := all.of(socket{soapPort, tcp}); {
	case soap == nil || soap.State != peer.Open:
	case slices.Contains(clientPorts, number):
		return "nothing listens there: services.ports on that node says whether the protocol is switched off"
	case slices.Contains(advancedPorts, number) && !slices.ContainsFunc(all, advanced):
		return "the mailstore runs without the advanced modules, as the Community Edition does"
	}
	return idle[number]
}
