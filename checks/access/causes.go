package access

// This file lists the findings of other modules that can explain a problem here.

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// These are the ports of the mailbox that nginx and saslauthd use.
const (
	mailboxHTTPPort  = 8080
	mailboxIMAPPort  = 7143
	mailboxIMAPSPort = 7993
	routeLookupPort  = 7072
	mailboxLoginPort = 7073
)

// listenerCauses returns the findings that explain why a unit does not respond at the node's own address.
func listenerCauses(scope checks.Scope, node, unit string, port int) []checks.FindingRef {
	causes := []checks.FindingRef{checks.UnitRef(unit, node), checks.LocalPortRef(node, port)}
	return append(causes, fault.OwnAddressCauses(scope, node)...)
}

func listMailstores(scope checks.Scope) []string {
	return xslices.Map(scope.Topology.NodesWith(platform.ComponentMailstore), func(node platform.Node) string { return node.Name })
}

// mailboxAddresses returns the ports on every mailstore, because a proxy does not show which one it has tried.
func mailboxAddresses(scope checks.Scope, ports ...int) []checks.FindingRef {
	// A node that has lost its package no longer counts itself as a mailstore.
	if len(scope.Topology.NodesWith(platform.ComponentMailstore)) == 0 {
		return xslices.Map(scope.Vantages, func(vantage checks.Vantage) checks.FindingRef {
			return fault.NoPackage.Of(string(platform.ComponentMailstore), vantage.Node).Ref()
		})
	}

	return portAddresses(listMailstores(scope), ports...)
}

// portAddresses returns each of the ports on each of the nodes.
func portAddresses(nodes []string, ports ...int) []checks.FindingRef {
	var addresses []checks.FindingRef
	for _, node := range nodes {
		for _, port := range ports {
			addresses = append(addresses, address.Port(node, port))
		}
	}
	return addresses
}

// certificateCauses returns the findings that explain why a program cannot load a certificate and its key.
func certificateCauses(path string) []checks.FindingRef {
	return []checks.FindingRef{fault.Ref(checkid.CertificatePEM, path), fault.Ref(checkid.CertificateKey, path)}
}
