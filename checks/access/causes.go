package access

// This file lists the findings of other modules that can explain a problem here.

import (
	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/platform"
)

// These are the ports of the mailbox that nginx uses.
const (
	mailboxHTTPPort  = 8080
	mailboxIMAPPort  = 7143
	mailboxIMAPSPort = 7993
	routeLookupPort  = 7072
)

// listenerCauses returns the findings that explain why a unit does not respond at the node's own address.
func listenerCauses(scope checks.Scope, node, unit string, port int) []checks.FindingRef {
	causes := []checks.FindingRef{checks.UnitRef(unit, node), checks.LocalPortRef(node, port)}
	return append(causes, fault.OwnAddressCauses(scope, node)...)
}

// mailboxCauses returns the findings that explain why a proxy gets no good response from ports of a mailbox.
func mailboxCauses(scope checks.Scope, ports ...int) []checks.FindingRef {
	var causes []checks.FindingRef
	for _, mailstore := range scope.Topology.NodesWith(platform.ComponentMailstore) {
		node := mailstore.Name
		causes = append(causes,
			checks.UnitRef("carbonio-appserver-db", node),
			checks.UnitRef(mailboxUnit, node),
			checks.DataDiskRef(checks.MariaDBData, node),
			checks.DataDiskRef(checks.MailboxData, node),
			fault.Ref(checkid.ServicesHealth, checks.ServiceTarget("carbonio-mailbox", node)),
			checks.PingRef(node),
		)
		for _, port := range ports {
			causes = append(causes, checks.LocalPortRef(node, port), checks.PortRef(node, port, "tcp"))
		}
	}
	return append(causes, cluster.SoleLDAPServerRefs(scope)...)
}

// ldapQueryCauses returns the findings that explain why "carbonio prov -l" fails on a node.
func ldapQueryCauses(scope checks.Scope, node string) []checks.FindingRef {
	var causes []checks.FindingRef
	for _, server := range scope.Topology.NodesWith(platform.ComponentDirectory, platform.ComponentDirectoryReplica) {
		causes = append(causes, checks.LDAPReachableRef(server.Name), checks.UnitRef("carbonio-openldap", server.Name))
	}
	return append(causes, checks.DirectoryPasswordsRef(node), checks.ServerNameRef(node), checks.InstallationRef(node))
}

// certificateCauses returns the findings that explain why a program cannot load a certificate and its key.
func certificateCauses(path string) []checks.FindingRef {
	return []checks.FindingRef{fault.Ref(checkid.CertificatePEM, path), fault.Ref(checkid.CertificateKey, path)}
}
