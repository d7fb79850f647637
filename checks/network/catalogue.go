package network

import (
	"carbonio-check/checks"
	"carbonio-check/platform"
)

// allChecks lists this package's checks in the order in which reports show them.
var allChecks = []*checks.Check{
	pingCheck, tracePathCheck, mtuCheck, portCheck, firewallCheck, TranslationCheck, gatewayCheck, outboundCheck,
	interfaceCheck,
}

// These check IDs are constants so that pingTraceMTUTargets can test which checks are selected.
// Using the check variables there would be an initialization cycle, because they refer to the probe.
const (
	pathCheckID = "network.path"
	mtuCheckID  = "network.mtu"
)

var (
	rttMetric        = &checks.Metric{Name: "network_rtt_seconds", Doc: "The shortest round-trip time to the node."}
	packetLossMetric = &checks.Metric{Name: "network_loss_ratio", Doc: "The fraction of pings that received no reply."}
)

var pingCheck = &checks.Check{
	ID:    checks.NetworkPingID,
	Title: "All nodes reach each other quickly and without packet loss",
	Why: "The services on an unreachable node are unavailable. A slow or lossy link makes " +
		"Consul, LDAP and the databases unstable.",
	Manual: "ping -c3 mbox2.example.com",
	Remedy: checks.Fixf("Check the addresses, routes and firewall rules of both nodes.").Inspect("%s", showNetworkCommands),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA.WithDetail("ping between all pairs"),
		platform.SourcePolicy.WithDetail("the round-trip time"),
	},
	Probes:  []checks.AnyProbe{pingTraceMTUProbe, arpProbe},
	Metrics: []*checks.Metric{rttMetric, packetLossMetric},
}

var tracePathCheck = &checks.Check{
	ID:    pathCheckID,
	Title: "The network path to every node is complete",
	Why: "If the path ends at a router, the services on the two nodes cannot connect to each other. The last " +
		"router that responds shows where to look for the problem.",
	Manual:  "tracepath -n mbox2.example.com\nmtr -rwnc3 mbox2.example.com",
	Remedy:  checks.Fixf("Check the routes on this node and on the last router that responded.").InspectHere("ip route"),
	Sources: []platform.Source{platform.SourceManualScenarioHA.WithDetail("tracepath and mtr between all pairs")},
	Needs:   []*checks.Check{pingCheck},
	Probes:  []checks.AnyProbe{pingTraceMTUProbe},
}

var mtuCheck = &checks.Check{
	ID:    mtuCheckID,
	Title: "Full-size packets reach every node",
	Why: "If large packets are dropped silently, connections open but hang on the first large message or LDAP " +
		"response. The check sends packets as large as the node's interface allows. A smaller MTU that a router or an " +
		"interface announces only reduces speed, so it is a warning, and only below policy.mtu.",
	Manual: "tracepath -n mbox2.example.com\nping -M do -s 1472 -c3 mbox2.example.com",
	Remedy: checks.Fixf(`Set the same MTU on every node. If that MTU is below 1500, also set policy.mtu. ` +
		`Allow ICMP "fragmentation needed" in every firewall.`),
	Sources: []platform.Source{platform.SourcePolicy.WithDetail("the MTU")},
	Needs:   []*checks.Check{pingCheck},
	Probes:  []checks.AnyProbe{pingTraceMTUProbe},
}

var portCheck = &checks.Check{
	ID:    checks.NetworkPortID,
	Title: "Every port that Carbonio uses between nodes is reachable",
	Why: "A blocked port can leave a cluster without a leader, stop replication or keep mail in the queue. Before the " +
		"installation, a refused connection passes, because it shows that no firewall is in the way. The port of a " +
		"Prometheus exporter is needed only where its package is installed.",
	Manual:  "nc -zv svc1.example.com 8301\nnc -zvu svc1.example.com 8301",
	Remedy:  checks.Fixf("In every firewall between the nodes, allow access to the port from the other nodes only."),
	Sources: []platform.Source{platform.SourceManualRequirements.WithDetail("network"), platform.SourceHAPlaybook},
	// The ping probe is needed because a ping may show that a node is alive although none of its ports responds.
	Probes: []checks.AnyProbe{pingTraceMTUProbe, portsProbe, arpProbe, firewallProbe, exportersProbe},
}

var firewallCheck = &checks.Check{
	ID:    "network.firewall",
	Title: "The node's firewall allows incoming mail and client connections",
	Why: "If the firewall blocks these ports, no mail arrives and users cannot log in, although the server looks " +
		"healthy. The ufw or firewalld rules must open SMTP, HTTPS, submission and IMAP to at least one machine " +
		"outside the platform, if those services are enabled. Before the installation, all four count as enabled, and the " +
		"check also reads the chain INPUT of iptables. It cannot detect a firewall in front of the node.",
	Manual:     "ufw status verbose   # on Ubuntu\nfirewall-cmd --list-all-zones   # on RHEL",
	Remedy:     checks.Fixf("Open the client ports in the node's firewall."),
	Sources:    []platform.Source{platform.SourceManualRequirements.WithDetail("network")},
	Components: []platform.Component{platform.ComponentMTA, platform.ComponentProxy},
	Probes:     []checks.AnyProbe{clientPortsProbe},
	Local:      true,
}

// TranslationCheck is the check network.translation. It detects address translation between nodes. If it is selected
// and [ListenFile] is set, the node listens on its unused ports for connections from the other nodes.
var TranslationCheck = &checks.Check{
	ID:    "network.translation",
	Title: "Connections between nodes keep their source address",
	Why: "With NAT between nodes, PostgreSQL, LDAP and Postfix either reject the platform's nodes or trust everyone " +
		"behind the router. These services grant access by source address.",
	Manual: "# on svc1: tcpdump -ni any tcp port 8301\n# on mbox1: nc -zv svc1.example.com 8301",
	Remedy: checks.Fixf("On the router between the two nodes, exempt the platform's addresses from masquerading. " +
		"On Linux, these commands show its rules.").Inspect("iptables -t nat -S POSTROUTING\nnft list ruleset"),
	Sources: []platform.Source{platform.SourceManualRequirements.WithDetail("network")},
	Probes:  []checks.AnyProbe{listenerProbe},
}

var gatewayCheck = &checks.Check{
	ID:    checks.NetworkGatewayID,
	Title: "The node has a working default route, if it needs one",
	Why: "Without a default route, the node cannot download packages, reach public DNS or time servers, or send mail " +
		"to other domains. The check fails only if network.outbound cannot reach a required service because of the " +
		"route. A node that uses a proxy, a local mirror and a mail relay does not need one.",
	Manual: "ip route get 192.88.99.1\nip neigh",
	Remedy: checks.Fixf("In the node's network configuration, add a default route through the gateway of its network.").
		InspectHere("ip -br addr\nip route"),
	Sources: []platform.Source{platform.SourceManualRequirements.WithDetail("network")},
	Probes:  []checks.AnyProbe{defaultRouteProbe},
	Local:   true,
}

var outboundCheck = &checks.Check{
	ID:    "network.outbound",
	Title: "The node reaches the repositories and external services that it needs",
	Why: "The node needs outside services for its packages, its license and its mail to other domains. " +
		"Only Carbonio Advanced needs the license server. Many providers block outgoing port 25, which an MTA needs " +
		"unless it uses a relay (relay_host). The proxy of apt or dnf counts only for repositories and their keys.",
	Manual: "curl -sSI https://repo.zextras.io\ncurl -sSI https://api.zextras.io\nnc -zv -w 5 " + platform.PublicMailExchanger + " 25     # on an MTA",
	Remedy: checks.Fixf("Allow outgoing connections to this host and port in the firewall. For a package " +
		"repository, you can instead configure a proxy for apt or dnf."),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries,
		platform.SourceManualRequirements,
		platform.SourceInstallPlaybook.WithDetail("set-repos"),
	},
	Probes: []checks.AnyProbe{outboundProbe},
	Local:  true,
}

var interfaceCheck = &checks.Check{
	ID:    "network.interface",
	Title: "The node's name resolves to a private address on one of its interfaces",
	Why: "Consul does not start if the node's name resolves to a loopback address, or to an address that the node " +
		"does not have. Traffic between nodes should use private addresses. A single server needs none.",
	Manual: "ip -br addr\ngetent ahostsv4 \"$(hostname -f)\"",
	Remedy: checks.Fixf("In /etc/hosts, map the node's name to the address of its internal interface, and remove the " +
		"name from all other lines.").InspectHere("ip -br addr"),
	Sources: []platform.Source{
		platform.SourceServiceDiscoverRepo.WithDetail("CheckHostnameAddress"),
		platform.SourceManualRequirements.WithDetail("network"),
	},
	Probes: []checks.AnyProbe{interfacesProbe},
}
