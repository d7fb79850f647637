package discovery

import (
	"net"
	"strings"

	"carbonio-check/platform"
)

const haproxyConfigPath = "/etc/haproxy/haproxy.cfg"

// haproxyConfig holds the servers to which this node's HAProxy forwards. The HA playbook installs HAProxy on every node
// except the LDAP servers, and lists the database servers only on the database connectors.
type haproxyConfig struct {
	databaseServers []hostRef
	ldapServers     []hostRef
}

func (d *discoverer) readHAProxyConfig() haproxyConfig {
	return parseHAProxyConfig(d.readOptionalFile(platform.DiscoveredInHAProxy, haproxyConfigPath))
}

// parseHAProxyConfig reads the lines of the form "server NAME HOST:PORT …", and sorts them by their port.
func parseHAProxyConfig(content string) haproxyConfig {
	var config haproxyConfig
	for line := range strings.Lines(content) {
		line, _, _ = strings.Cut(line, "#")
		fields := strings.Fields(line)
		if len(fields) < 3 || fields[0] != "server" {
			continue
		}

		// The address may have a prefix for its family, as in "ipv4@10.0.0.1:5432".
		host, port, _ := net.SplitHostPort(fields[2][strings.LastIndex(fields[2], "@")+1:])
		server := hostRef{host: host, label: fields[1]}
		switch port {
		case "5432":
			config.databaseServers = append(config.databaseServers, server)
		case "389":
			config.ldapServers = append(config.ldapServers, server)
		}
	}
	return config
}
