package directory

import (
	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/redundancy"
	"carbonio-check/internal/read/haproxy"
	"carbonio-check/platform"
)

// forwarding is the way through the HAProxy of an HA platform, which forwards to the masters.
var forwarding = redundancy.NewForwarding(redundancy.Route{
	Component: platform.ComponentDirectory,
	Port:      ldapPort,
	Client:    platform.ComponentMailstore,
	Section:   "ldap_service_back",
	IsUsable:  func(server haproxy.Server) bool { return !server.IsOutOfService() },
})

// failoverNeeds returns what must work before a server can replace another for the clients on the probing node.
// A server that lacks changes is no replacement, even if it responds.
func failoverNeeds(vantage string) redundancy.Needs {
	return redundancy.Needs{
		Ports: []int{ldapPort},
		Data:  checks.LDAPData,
		Checks: []*checks.Check{
			reachableCheck, serverIDCheck, syncAgreementsCheck, writableCheck, databaseSpaceCheck, csnCheck,
			replicationLinksCheck, replicationToolsCheck, canaryCheck,
		},
		Shared: []checks.FindingRef{
			entryCountCheck.Ref(directoryTarget),
			contentsCheck.Ref(directoryTarget),
			redundancy.HAProxyRef(vantage, ldapPort),
		},
	}
}
