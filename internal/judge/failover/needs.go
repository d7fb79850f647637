package failover

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
)

// Needs declares what must work before a failover can rely on a cluster member. Any other failure is unrelated.
type Needs struct {
	// Ports are the member's TCP ports to which its peers and its clients connect.
	Ports []int
	// Data is the store whose disk must not be full or dead.
	Data checks.DataStore
	// Checks must not fail with the member's node as their target.
	Checks []*checks.Check
	// Shared are findings that must not fail for any member, such as those about the whole cluster.
	Shared []checks.FindingRef
}

// Of returns the value for [checks.Cluster.Requires].
func (n Needs) Of(members []string) map[string][]checks.FindingRef {
	requires := map[string][]checks.FindingRef{}
	for _, node := range members {
		var refs []checks.FindingRef
		for _, check := range n.Checks {
			refs = append(refs, check.Ref(node))
		}
		for _, port := range n.Ports {
			refs = append(refs, checks.PortRef(node, port, "tcp"), checks.LocalPortRef(node, port))
		}

		refs = append(refs, fault.Ref(checkid.NetworkMTU, node), checks.HostsAgreementRef(node), checks.DataDiskRef(n.Data, node))
		requires[node] = append(refs, n.Shared...)
	}
	return requires
}
