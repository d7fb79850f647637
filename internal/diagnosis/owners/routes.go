package owners

// This file follows the addresses behind which several servers stand in for each other.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/ldapurl"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// ldap returns what can keep the node's programs from querying LDAP.
func (r *resolver) ldap(node string) []checks.FindingRef {
	// Only an HAProxy that the node uses has these faults.
	var refs []checks.FindingRef
	if !isLDAPServer(r.scope.Node(node)) {
		refs = r.program(node, ldapPort)
	}
	refs = append(refs, fault.LockedOutOfLDAP.On(node).Ref())

	servers := r.ldapServersOf(node)
	refs = append(refs, r.ifAllFail(servers, func(server string) []checks.FindingRef {
		return r.connection(node, server, ldapPort)
	})...)

	// slapd listens only at the address that its name had when it started.
	if slices.Equal(servers, []string{node}) {
		refs = append(refs, fault.OwnAddressCauses(r.scope, node)...)
	}

	// A client may wait for a silent server until it gives up, and never try the next.
	if len(servers) > 1 && servers[0] != node {
		refs = append(refs, fault.Blocked.OnPort(servers[0], ldapPort).Ref(), checks.PingRef(servers[0]))
	}
	return append(refs, checks.ServerNameRef(node), checks.InstallationRef(node))
}

// discovery returns what has kept the node from reading LDAP's list of nodes, or nil if it has read it, or did not try.
func (r *resolver) discovery(node string) []checks.FindingRef {
	isLDAPGap := func(gap platform.DiscoveryGap) bool { return gap.Source == platform.DiscoveredInLDAP }
	if discovery := r.scope.Topology.Discovery; discovery == nil || !slices.ContainsFunc(discovery.Gaps, isLDAPGap) {
		return nil
	}
	return r.ldap(node)
}

// ldapServersOf returns the nodes to which the node's ldap_url leads, in its order. Behind HAProxy or another balancer,
// and if the URL is unknown, these are the masters.
func (r *resolver) ldapServersOf(node string) []string {
	if servers := ldapurl.Nodes(r.scope.Topology, node, r.scope.Vantage(node).LDAPURL); servers != nil {
		return servers
	}
	return platform.NodeNames(r.scope.Topology.NodesWith(platform.ComponentDirectory))
}

func isLDAPServer(node platform.Node) bool {
	return node.Has(platform.ComponentDirectory, platform.ComponentDirectoryReplica)
}

// postgres returns what can keep the node's services from their databases. The mesh passes their connections to port
// 5432 on a database connector, where PostgreSQL itself or HAProxy listens.
func (r *resolver) postgres(node string) []checks.FindingRef {
	listener := func(node string) []checks.FindingRef { return r.program(node, postgresPort) }

	refs := []checks.FindingRef{checks.PostgresLeaderRef()}
	if servers := r.scope.Topology.NodesWith(platform.ComponentDatabase); len(servers) == 1 {
		refs = append(refs, listener(servers[0].Name)...)
	}
	if r.scope.Node(node).Has(platform.ComponentDBConnector) {
		return append(refs, listener(node)...)
	}
	return append(refs, r.ifAllFail(platform.NodeNames(r.scope.Topology.NodesWith(platform.ComponentDBConnector)), listener)...)
}

// ifAllFail returns the possible causes of all servers, or nil if one of them has no failure, and so could have served.
func (r *resolver) ifAllFail(servers []string, causesOf func(server string) []checks.FindingRef) []checks.FindingRef {
	refsByServer := xslices.Map(servers, causesOf)

	// The only server needs no failure yet, because a later pass may add one.
	hasFailure := func(refs []checks.FindingRef) bool { return slices.ContainsFunc(refs, r.hasFailed) }
	if len(servers) > 1 && !xslices.All(refsByServer, hasFailure) {
		return nil
	}
	return slices.Concat(refsByServer...)
}

// hasFailed reports whether any probing node has found the failure.
func (r *resolver) hasFailed(ref checks.FindingRef) bool {
	if r.problems == nil {
		r.problems = causes.IndexOf(judged.Findings(r.outputs))
	}
	return len(r.problems.Find(ref, checks.Fail)) > 0
}
