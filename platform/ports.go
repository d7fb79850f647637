package platform

import (
	"fmt"
	"slices"

	"carbonio-check/internal/x/xslices"
)

// A Port is a network port, or a range of ports, on which a component listens.
type Port struct {
	Component Component
	Number    int
	Last      int    // Last is the end of a port range, or 0 for a single port.
	Protocol  string // Protocol is "tcp" or "udp".
	Purpose   string
	Local     bool    // Local is true if the port is bound to loopback only, so that no other node connects to it.
	Since     Release // Since is the first release that uses the port, or zero if it has always been used.
	Until     Release // Until is the first release that no longer uses the port, or zero if it is still in use.
	Exporter  bool    // Exporter is true if the port only serves metrics, so that only the monitoring needs it.
	Sources   []Source
}

// String returns the port or range with its protocol, such as "8301/udp" or "20000-21255/tcp".
func (p Port) String() string {
	if p.Last != 0 {
		return fmt.Sprintf("%d-%d/%s", p.Number, p.Last, p.Protocol)
	}
	return fmt.Sprintf("%d/%s", p.Number, p.Protocol)
}

// Covers reports whether the protocol matches and number is this port or lies within its range.
func (p Port) Covers(number int, protocol string) bool {
	return p.Protocol == protocol && (number == p.Number || number > p.Number && number <= p.Last)
}

// existsIn reports whether the given Carbonio release uses the port.
func (p Port) existsIn(release Release) bool {
	return !release.Before(p.Since) && (p.Until.IsZero() || release.Before(p.Until))
}

// ListeningPorts returns the ports on which the node listens in the given release, in the order of [Ports].
func (n Node) ListeningPorts(release Release) []Port {
	return xslices.Filter(Ports, func(port Port) bool { return n.Has(port.Component) && port.existsIn(release) })
}

const (
	protocolTCP = "tcp"
	protocolUDP = "udp"
)

var (
	// portTableSources cites the table of network ports in the Carbonio manual's requirements.
	portTableSources = []Source{SourceManualRequirements.WithDetail("network")}

	// portTableAndBootstrapSources cites the manual's table of network ports and the carbonio-bootstrap script.
	portTableAndBootstrapSources = []Source{SourceManualRequirements.WithDetail("network"), SourceBootstrapScript}
)

// Ports lists the ports of every component. They come from the Requirements and Monitoring pages of the
// Carbonio manual, from carbonio-bootstrap, and from the high-availability playbooks.
var Ports = slices.Concat(
	assignComponentToPorts(ComponentAny, []Port{
		{Number: 22, Protocol: protocolTCP, Purpose: "SSH", Sources: portTableSources},
		{Number: 8301, Protocol: protocolTCP, Purpose: "Consul gossip", Sources: portTableSources},
		{Number: 8301, Protocol: protocolUDP, Purpose: "Consul gossip", Sources: portTableSources},
		{
			Number:   8500,
			Protocol: protocolTCP,
			Purpose:  "Consul HTTP API",
			Local:    true,
			Sources:  []Source{SourceManualHAStatus, SourceServiceDiscoverRepo},
		},
		{
			Number:   8502,
			Protocol: protocolTCP,
			Purpose:  "Consul gRPC",
			Local:    true,
			Sources:  []Source{SourceServiceDiscoverRepo.WithDetail("setupConfig")},
		},
		{
			Number:   8503,
			Protocol: protocolTCP,
			Purpose:  "Consul gRPC over TLS",
			Local:    true,
			Sources:  []Source{SourceServiceDiscoverRepo.WithDetail("setupConfig")},
		},
		{Number: 9100, Protocol: protocolTCP, Purpose: "node exporter", Exporter: true, Sources: portTableSources},
		{Number: 9256, Protocol: protocolTCP, Purpose: "process exporter", Exporter: true, Sources: portTableSources},
		{Number: 20000, Last: 21255, Protocol: protocolTCP, Purpose: "Consul sidecars", Sources: portTableSources},
	}),

	assignComponentToPorts(ComponentDatabase, []Port{
		{Number: 5432, Protocol: protocolTCP, Purpose: "PostgreSQL", Sources: portTableSources},
		{
			Number:   8008,
			Protocol: protocolTCP,
			Purpose:  "Patroni REST API",
			Sources:  []Source{SourceHAPlaybook, SourceManualMonitoring},
		},
		{Number: 9187, Protocol: protocolTCP, Purpose: "PostgreSQL exporter", Exporter: true, Sources: portTableSources},
	}),

	assignComponentToPorts(ComponentDirectory, []Port{
		{Number: 389, Protocol: protocolTCP, Purpose: "LDAP", Sources: portTableSources},
		{Number: 636, Protocol: protocolTCP, Purpose: "LDAPS", Sources: portTableSources},
		{Number: 9330, Protocol: protocolTCP, Purpose: "LDAP exporter", Exporter: true, Sources: portTableSources},
	}),

	assignComponentToPorts(ComponentDirectoryReplica, []Port{
		{Number: 389, Protocol: protocolTCP, Purpose: "LDAP", Sources: portTableSources},
		{Number: 636, Protocol: protocolTCP, Purpose: "LDAPS", Sources: portTableSources},
	}),

	assignComponentToPorts(ComponentDBConnector, []Port{
		{
			Number:   5432,
			Protocol: protocolTCP,
			Purpose:  "HAProxy for PostgreSQL",
			Local:    true,
			Sources:  []Source{SourceHAPlaybook.WithDetail("haproxy.cfg")},
		},
		{
			Number:   7000,
			Protocol: protocolTCP,
			Purpose:  "HAProxy statistics",
			Local:    true,
			Sources:  []Source{SourceHAPlaybook.WithDetail("haproxy.cfg")},
		},
	}),

	assignComponentToPorts(ComponentMTA, []Port{
		{Number: 25, Protocol: protocolTCP, Purpose: "SMTP", Sources: portTableAndBootstrapSources},
		{Number: 465, Protocol: protocolTCP, Purpose: "submission over TLS", Sources: portTableSources},
		{Number: 587, Protocol: protocolTCP, Purpose: "submission", Sources: portTableSources},
		{Number: 3310, Protocol: protocolTCP, Purpose: "ClamAV", Local: true, Sources: []Source{SourceManualMonitoring}},
		{Number: 7026, Protocol: protocolTCP, Purpose: "milter", Sources: portTableSources},
		{
			Number:   8465,
			Protocol: protocolTCP,
			Purpose:  "OpenDKIM",
			Local:    true,
			Sources:  []Source{SourceBootstrapScript, SourceManualMonitoring},
		},
		{Number: 9810, Protocol: protocolTCP, Purpose: "ClamAV exporter", Exporter: true, Sources: portTableSources},
		{
			Number:   10024,
			Last:     10030,
			Protocol: protocolTCP,
			Purpose:  "amavis",
			Local:    true,
			Sources:  []Source{SourceBootstrapScript},
		},
	}),

	assignComponentToPorts(ComponentProxy, []Port{
		{Number: 80, Protocol: protocolTCP, Purpose: "HTTP", Sources: portTableAndBootstrapSources},
		{Number: 110, Protocol: protocolTCP, Purpose: "POP3", Sources: portTableAndBootstrapSources},
		{Number: 143, Protocol: protocolTCP, Purpose: "IMAP", Sources: portTableAndBootstrapSources},
		{Number: 443, Protocol: protocolTCP, Purpose: "HTTPS", Sources: portTableAndBootstrapSources},
		{Number: 993, Protocol: protocolTCP, Purpose: "IMAPS", Sources: portTableAndBootstrapSources},
		{Number: 995, Protocol: protocolTCP, Purpose: "POP3S", Sources: portTableAndBootstrapSources},
		{Number: 5222, Protocol: protocolTCP, Purpose: "XMPP", Sources: portTableSources},
		{Number: 6071, Protocol: protocolTCP, Purpose: "Admin Panel", Sources: portTableSources},
		{Number: 8636, Protocol: protocolTCP, Purpose: "LDAP address book", Sources: portTableSources},
		{Number: 9113, Protocol: protocolTCP, Purpose: "nginx exporter", Exporter: true, Sources: portTableSources},
		{
			Number:   11211,
			Protocol: protocolTCP,
			Purpose:  "memcached",
			Local:    true,
			Sources:  []Source{SourceManualRequirements2025.WithDetail("network; behind the service mesh since 26.6")},
		},
	}),

	assignComponentToPorts(ComponentMailstore, []Port{
		{Number: 7025, Protocol: protocolTCP, Purpose: "LMTP", Sources: portTableAndBootstrapSources},
		{Number: 7071, Protocol: protocolTCP, Purpose: "SOAP and administration", Sources: portTableAndBootstrapSources},
		{Number: 7072, Protocol: protocolTCP, Purpose: "nginx lookup", Sources: portTableAndBootstrapSources},
		{Number: 7073, Protocol: protocolTCP, Purpose: "SASL", Sources: portTableSources},
		{Number: 7110, Protocol: protocolTCP, Purpose: "POP3", Sources: portTableSources},
		{Number: 7143, Protocol: protocolTCP, Purpose: "IMAP", Sources: portTableSources},
		{
			Number:   7306,
			Last:     7307,
			Protocol: protocolTCP,
			Purpose:  "MariaDB",
			Local:    true,
			Sources:  []Source{SourceBootstrapScript},
		},
		{Number: 7993, Protocol: protocolTCP, Purpose: "IMAPS", Sources: portTableSources},
		{Number: 7995, Protocol: protocolTCP, Purpose: "POP3S", Sources: portTableSources},
		{Number: 8080, Protocol: protocolTCP, Purpose: "HTTP", Sources: portTableSources},
		{Number: 8735, Protocol: protocolTCP, Purpose: "traffic between mailstores", Sources: portTableSources},
		{Number: 8742, Protocol: protocolTCP, Purpose: "HTTP, advanced", Sources: portTableSources},
		{Number: 8743, Protocol: protocolTCP, Purpose: "HTTPS, advanced", Sources: portTableSources},
		// The manual's requirements table gives 9330 for the MariaDB exporter, but its systemd unit listens on
		// 9104 (see SourceManualMonitoring).
		{
			Number:   9104,
			Protocol: protocolTCP,
			Purpose:  "MariaDB exporter",
			Exporter: true,
			Sources:  []Source{SourceManualMonitoring},
		},
	}),

	assignComponentToPorts(ComponentMesh, []Port{
		{Number: 8300, Protocol: protocolTCP, Purpose: "Consul server RPC", Sources: portTableSources},
		{Number: 8302, Protocol: protocolTCP, Purpose: "Consul WAN gossip", Sources: portTableSources},
		{Number: 8302, Protocol: protocolUDP, Purpose: "Consul WAN gossip", Sources: portTableSources},
		{Number: 8600, Protocol: protocolTCP, Purpose: "Consul DNS", Sources: portTableSources},
		{Number: 8600, Protocol: protocolUDP, Purpose: "Consul DNS", Sources: portTableSources},
		{Number: 9107, Protocol: protocolTCP, Purpose: "Consul exporter", Exporter: true, Sources: portTableSources},
	}),

	assignComponentToPorts(ComponentVideo, []Port{
		{Number: 8090, Protocol: protocolTCP, Purpose: "video servlet", Sources: portTableSources},
		{Number: 8188, Protocol: protocolTCP, Purpose: "Janus", Sources: portTableSources},
		{
			Number:   20000,
			Last:     40000,
			Protocol: protocolUDP,
			Purpose:  "audio and video streams",
			Sources:  portTableSources,
		},
	}),

	assignComponentToPorts(ComponentMonitoring, []Port{
		{Number: 9090, Protocol: protocolTCP, Purpose: "Prometheus", Sources: portTableSources},
	}),

	assignComponentToPorts(ComponentSyslog, []Port{
		{
			Number:   514,
			Protocol: protocolTCP,
			Purpose:  "rsyslog",
			Sources:  []Source{SourceInstallPlaybook.WithDetail("configure-syslog")},
		},
		{
			Number:   514,
			Protocol: protocolUDP,
			Purpose:  "rsyslog",
			Sources:  []Source{SourceInstallPlaybook.WithDetail("configure-syslog")},
		},
	}),

	assignComponentToPorts(ComponentKafka, []Port{
		{
			Number:   9092,
			Protocol: protocolTCP,
			Purpose:  "Kafka broker",
			Sources:  []Source{SourceManualActiveReplica, SourceHAPlaybook},
		},
		{
			Number:   9093,
			Protocol: protocolTCP,
			Purpose:  "KRaft controller",
			Since:    Release25_9,
			Sources:  []Source{SourceHAPlaybook.WithDetail("server.properties")},
		},
	}),

	assignComponentToPorts(ComponentZooKeeper, []Port{
		{
			Number:   2181,
			Protocol: protocolTCP,
			Purpose:  "ZooKeeper client",
			Local:    true,
			Until:    Release25_9,
			Sources:  []Source{SourceHAPlaybookZooKeeper},
		},
		{
			Number:   2888,
			Protocol: protocolTCP,
			Purpose:  "ZooKeeper quorum",
			Until:    Release25_9,
			Sources:  []Source{SourceHAPlaybookZooKeeper},
		},
		{
			Number:   3888,
			Protocol: protocolTCP,
			Purpose:  "ZooKeeper election",
			Until:    Release25_9,
			Sources:  []Source{SourceHAPlaybookZooKeeper},
		},
		{
			Number:   18080,
			Protocol: protocolTCP,
			Purpose:  "ZooKeeper admin",
			Until:    Release25_9,
			Sources:  []Source{SourceHAPlaybookZooKeeper.WithDetail("zoo.cfg")},
		},
	}),
)

// assignComponentToPorts sets the Component field of each port and returns the ports.
func assignComponentToPorts(component Component, ports []Port) []Port {
	for i := range ports {
		ports[i].Component = component
	}
	return ports
}
