package postgres

import (
	"carbonio-check/checks"
	"carbonio-check/internal/redundancy"
	"carbonio-check/platform"
)

// standbyPort is the port of a replica's PostgreSQL. HAProxy tests only Patroni's port, so it would forward clients to a
// new leader that they cannot reach.
var standbyPort = redundancy.NewStandbyPort(platform.ComponentDatabase, postgresPort)

// failoverNeeds returns what must work before a member can replace the leader for the clients on the probing node.
func failoverNeeds(vantage string) redundancy.Needs {
	return redundancy.Needs{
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
