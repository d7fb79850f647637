package services

// This file adds HAProxy to the units of a node that depends on it. HAProxy is no part of Carbonio, and on other nodes it
// may be a leftover, or serve somebody else.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/ldapurl"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/haproxy"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// findForwardedPorts returns the local ports that HAProxy is configured to forward, and to which the node's programs
// connect: LDAP's if ldap_url names it, and PostgreSQL's if the node has a database connector.
func findForwardedPorts(host checks.Host, meshServices []string) []int {
	// The errors are ignored, because most nodes have no HAProxy, and the check postgres.haproxy needs neither file.
	config, _ := host.ReadFile(cluster.HAProxyConfigPath)
	if config == "" {
		return nil
	}
	urls, _ := carbonio.LocalConfig(host, "ldap_url")

	var usedPorts []int
	if servers := ldapurl.Parse(urls); len(servers) > 0 && xslices.All(servers, ldapurl.Server.IsLocal) {
		usedPorts = append(usedPorts, haproxy.LDAPPort)
	}
	if slices.ContainsFunc(meshServices, func(name string) bool { return strings.HasSuffix(name, "-db") }) {
		usedPorts = append(usedPorts, haproxy.PostgresPort)
	}

	servers := cluster.ParseHAProxyServers(config)
	return xslices.Filter(usedPorts, func(port int) bool {
		return slices.ContainsFunc(servers, func(server cluster.HAProxyServer) bool { return server.Port == port })
	})
}

// portsForwardedBy returns the ports that are closed while the service is down, if it is HAProxy.
func (n *nodeServices) portsForwardedBy(service serviceStatus) []int {
	if service.Unit != programs.HAProxy.Unit {
		return nil
	}
	data, _ := n.units.Data()
	return data.ForwardedPorts
}

// describeForwarded returns a text such as "LDAP and PostgreSQL".
func describeForwarded(ports []int) string {
	return english.List(xslices.Map(ports, haproxy.ServiceOn))
}

// withoutHAProxy returns Carbonio's own services, which start and stop together.
func withoutHAProxy(services []serviceStatus) []serviceStatus {
	return xslices.Filter(services, func(service serviceStatus) bool { return service.Unit != programs.HAProxy.Unit })
}
