package mesh

import (
	"carbonio-check/checks"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/platform"
)

// standbyPort is the Raft port of a server. Connections that are already open survive a new firewall rule, and gossip uses
// another port, so the server stays alive in Consul's member list.
var standbyPort = failover.NewStandbyPort(platform.ComponentMesh, serverRPCPort)

// failoverNeeds returns what must work before a server can vote for a new leader, or become it.
func failoverNeeds() failover.Needs {
	return failover.Needs{
		Ports:  []int{serverRPCPort, gossipPort},
		Data:   checks.ConsulData,
		Checks: []*checks.Check{agentCheck, certificateCheck, membersCheck, replicationCheck},
		Shared: []checks.FindingRef{
			leaderCheck.Ref(wholeMeshTargetName),
			raftPeersCheck.Ref(wholeMeshTargetName),
			autopilotCheck.Ref(wholeMeshTargetName),
		},
	}
}
