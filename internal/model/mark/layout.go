package mark

import (
	"slices"

	"carbonio-check/internal/model/userservice"
)

// The traits of a mailstore, which is the finding's target.
const (
	// HasNoAccounts marks a mailstore that can hold only the replicas of other mailstores' accounts.
	HasNoAccounts Trait = "has no accounts"
	// HasReplicatedAccounts marks a mailstore whose accounts have replicas on others.
	HasReplicatedAccounts Trait = "has replicated accounts"
)

// A Layout is what a finding shows about the members of a role, apart from its problem.
type Layout struct {
	Entrance *Entrance
	// HealthyInstances lists the services whose health checks pass in Consul.
	HealthyInstances []Instance
}

// An Entrance lists the nodes to which DNS leads the clients of a service. It lists none if any record leads elsewhere,
// such as to a balancer, a gateway or a public address.
type Entrance struct {
	Service userservice.Service
	// Clients try the standbys only if none of the preferred nodes takes them.
	Preferred, Standbys []string
}

// Nodes returns all nodes of the entrance.
func (e Entrance) Nodes() []string { return slices.Concat(e.Preferred, e.Standbys) }

// An Instance is a Consul service on one node.
type Instance struct{ Service, Node string }
