package discovery

import (
	"carbonio-check/checks/cluster"
	"carbonio-check/platform"
)

// haproxyConfig holds the servers to which this node's HAProxy forwards. The HA playbook installs HAProxy on every node
// except the LDAP servers, and lists the database servers only on the database connectors.
type haproxyConfig struct {
	databaseServers []hostRef
	ldapServers     []hostRef
}

func (d *discoverer) readHAProxyConfig() haproxyConfig {
	return parseHAProxyConfig(d.readOptionalFile(platform.DiscoveredInHAProxy, cluster.HAProxyConfigPath))
}

// parseHAProxyConfig sorts the servers in haproxy.cfg by their port.
func parseHAProxyConfig(content string) haproxyConfig {
	var config haproxyConfig
	for _, configured := range cluster.ParseHAProxyServers(content) {
		server := hostRef{host: configured.Host, label: configured.Name}
		switch configured.Port {
		case 5432:
			config.databaseServers = append(config.databaseServers, server)
		case 389:
			config.ldapServers = append(config.ldapServers, server)
		}
	}
	return config
}
