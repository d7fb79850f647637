package directory

import (
	"carbonio-check/checks"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/read/haproxy"
	"carbonio-check/platform"
)

// forwarding is the way through the HAProxy of an HA platform, which forwards to the masters.
var forwarding = failover.NewForwarding(failover.Route{
	Component: platform.ComponentDirectory,
	Port:      ldapPort,
	Client:    platform.ComponentMailstore,
	Section:   "ldap_service_back",
	IsUsable:  isInService,
})

func isInService(server haproxy.Server) bool { return !server.IsOutOfService() }

// failoverNeeds returns what must work before a server can replace another for the clients on the probing node.
// A server that lacks changes is no replacement, even if it responds.
func failoverNeeds(vantage string) failover.Needs {
	return failover.Needs{
		Ports: []int{ldapPort},
		Data:  checks.LDAPData,
		Checks: []*checks.Check{
			reachableCheck, serverIDCheck, syncAgreementsCheck, writableCheck, databaseSpaceCheck, csnCheck,
			replicationLinksCheck, replicationToolsCheck, canaryCheck,
		},
		Shared: []checks.FindingRef{
			entryCountCheck.Ref(directoryTarget),
			contentsCheck.Ref(directoryTarget),
			failover.HAProxyRef(vantage, ldapPort),
			fault.PartlyForwarded.OnPort(vantage, ldapPort).Ref(),
		},
	}
}
