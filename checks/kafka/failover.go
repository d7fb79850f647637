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

// failoverNeeds leaves out the quorum and its port if the controllers are separate, because they are a service of their own.
func (c clusterState) failoverNeeds() failover.Needs {
	needs := failoverNeeds()
	if c.hasSeparateControllers() {
		needs.Ports = []int{brokerPort}
		needs.Shared = []checks.FindingRef{controllerCheck.Ref(clusterTarget)}
	}
	return needs
}
