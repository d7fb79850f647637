package kafka

import (
	"carbonio-check/checks"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/platform"
)

// standbyPort is the controller port of a voter. A voter whose port is closed keeps fetching, and can even win an
// election, but nobody can follow it.
var standbyPort = failover.NewStandbyPort(platform.ComponentKafka, controllerPort)

// failoverNeeds returns what must work before a broker can replace another. The partitions are left out, because the
// cluster's replica sets already count only the replicas that are in sync.
func failoverNeeds() failover.Needs {
	return failover.Needs{
		Ports:  []int{brokerPort, controllerPort},
		Data:   checks.KafkaData,
		Checks: []*checks.Check{brokersCheck, advertisedAddressCheck, spaceCheck},
		Shared: []checks.FindingRef{controllerCheck.Ref(clusterTarget), quorumCheck.Ref(clusterTarget)},
	}
}
