package cluster

import (
	"net"
	"strconv"
	"strings"
)

// HAProxyConfigPath is the configuration of the HAProxy through which a node of an HA platform reaches the clusters.
const HAProxyConfigPath = "/etc/haproxy/haproxy.cfg"

// An HAProxyServer is a server to which HAProxy is configured to forward.
type HAProxyServer struct {
	// Name is a free text, such as "ldap-1".
	Name string
	// Host is a name or an address.
	Host string
	Port int
}

// ParseHAProxyServers returns the lines of haproxy.cfg that have the form "server NAME HOST:PORT …".
func ParseHAProxyServers(config string) []HAProxyServer {
	var servers []HAProxyServer
	for line := range strings.Lines(config) {
		line, _, _ = strings.Cut(line, "#")
		fields := strings.Fields(line)
		if len(fields) < 3 || fields[0] != "server" {
			continue
		}

		// The address may have a prefix for its family, as in "ipv4@10.0.0.1:5432".
		host, portText, _ := net.SplitHostPort(fields[2][strings.LastIndex(fields[2], "@")+1:])
		if port, err := strconv.Atoi(portText); err == nil {
			servers = append(servers, HAProxyServer{Name: fields[1], Host: host, Port: port})
		}
	}
	return servers
}
