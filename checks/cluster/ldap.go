package cluster

import (
	"carbonio-check/checks"
	"carbonio-check/platform"
)

// SoleLDAPServerRefs returns the finding that explains why Carbonio's tools cannot read LDAP, if only one LDAP server is
// known. With several servers it returns nil, because the tools then use another one.
func SoleLDAPServerRefs(scope checks.Scope) []checks.FindingRef {
	var refs []checks.FindingRef
	for _, node := range scope.Topology.Nodes {
		if node.Has(platform.ComponentDirectory, platform.ComponentDirectoryReplica) {
			refs = append(refs, checks.LDAPReachableRef(node.Name))
		}
	}

	if len(refs) != 1 {
		return nil
	}
	return refs
}
