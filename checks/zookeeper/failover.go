package zookeeper

import (
	"carbonio-check/checks"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/platform"
)

// The ports on which the leader serves its followers, and on which the servers elect it.
const (
	quorumPort   = 2888
	electionPort = 3888
)

// standbyPort is the election port of a server, which is idle while there is a leader.
var standbyPort = failover.NewStandbyPort(platform.ComponentZooKeeper, electionPort)

// failoverNeeds returns what must work before a server can vote for a new leader, or become it.
func failoverNeeds() failover.Needs {
	return failover.Needs{
		Ports:  []int{quorumPort, electionPort},
		Data:   checks.ZooKeeperData,
		Checks: []*checks.Check{serverModeCheck},
		Shared: []checks.FindingRef{serverModeCheck.Ref(ensembleTarget), transactionLagCheck.Ref(ensembleTarget)},
	}
}
