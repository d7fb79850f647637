package remote

import (
	"fmt"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// DescribeSharedHosts returns a clause such as "all share one host", or "" if each of the named members has its own. Only
// a run with --servers can have such members. The ends of tunnels count as the host that they are on.
func DescribeSharedHosts(scope checks.Scope, members []string) string {
	if !HasTypedServers(scope) {
		return ""
	}

	hosts := xslices.Map(members, func(name string) string { return identifyHost(scope.Topology, name) })
	hostCount := len(xslices.SortedUnique(hosts))
	switch {
	case hostCount == len(members):
		return ""
	case hostCount == 1:
		return english.ByCount(len(members)-1, "both", "all") + " share one host"
	}
	return fmt.Sprintf("the %d members share %d hosts", len(members), hostCount)
}

// identifyHost returns the address of a member's host, or its name if no member has that name and an address.
func identifyHost(topology platform.Topology, member string) string {
	i := slices.IndexFunc(topology.Nodes, func(node platform.Node) bool {
		return HostOf(node.Name) == HostOf(member) && node.Address.IsValid()
	})
	if i < 0 {
		return HostOf(member)
	}
	return topology.Nodes[i].Address.String()
}

// ExplainAbsence returns why the topology has no member of a subject's cluster. It returns "" if there is one, if there is
// no inventory that would list it, or if the subject is none of [Clusters].
func ExplainAbsence(subject string, topology platform.Topology) string {
	i := slices.IndexFunc(Clusters, func(cluster Cluster) bool { return cluster.Subject == subject })
	if i < 0 || topology.Inventory == nil || len(Clusters[i].Members(topology)) > 0 {
		return ""
	}
	return "the inventory has no host in [" + string(Clusters[i].Component) + "]"
}
