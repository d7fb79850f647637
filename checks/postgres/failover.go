package postgres

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/internal/read/haproxy"
	"carbonio-check/platform"
)

// standbyPort is the port of a replica's PostgreSQL. HAProxy tests only Patroni's port, so it would forward clients to a
// new leader that they cannot reach.
var standbyPort = failover.NewStandbyPort(platform.ComponentDatabase, postgresPort)

// forwarding is the way through the HAProxy of the database connectors. HAProxy marks a healthy replica as down, with the
// HTTP status that it gets from Patroni.
var forwarding = failover.NewForwarding(failover.Route{
	Component: platform.ComponentDatabase,
	Port:      postgresPort,
	Client:    platform.ComponentDBConnector,
	Section:   databaseProxyName,
	IsUsable:  func(server haproxy.Server) bool { return !server.IsDisabled() && !server.CannotReachServer() },
})

// failoverRequirements returns failoverNeeds for each member, together with the path from the probing node's HAProxy.
func failoverRequirements(vantage string, members []string) map[string][]checks.FindingRef {
	requirements := failoverNeeds(vantage).Of(members)
	for member, refs := range requirements {
		requirements[member] = append(slices.Clip(refs), haproxyCheck.Ref(failoverPathTarget(vantage, member)))
	}
	return requirements
}

// failoverNeeds returns what must work before a member can replace the leader for the clients on the probing node.
func failoverNeeds(vantage string) failover.Needs {
	return failover.Needs{
		Ports: []int{postgresPort, patroniPort},
		Data:  checks.PostgresData,
		Checks: []*checks.Check{
			serverCheck, memberListAgreementCheck, leaderLockCheck, replicasCheck, connectionsCheck, writesCheck, patroniUnitCheck,
		},
		Shared: []checks.FindingRef{
			memberListAgreementCheck.Ref(clusterTarget),
			leaderCheck.Ref(clusterTarget),
			replicasCheck.Ref(clusterTarget),
			failoverPausedCheck.Ref(clusterTarget),
			timelineCheck.Ref(clusterTarget),
			haproxyCheck.Ref(joinHostPort(vantage, postgresPort)),
		},
	}
}
