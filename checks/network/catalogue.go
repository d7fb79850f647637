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
	rttMetric        = &checks.Metric{Name: "network_rtt_seconds", Doc: "The shortest round trip to the node."}
	packetLossMetric = &checks.Metric{Name: "network_loss_ratio", Doc: "The share of pings that the node did not respond to."}
)

var pingCheck = &checks.Check{
	ID:    checks.NetworkPingID,
	Title: "Every node responds to every other, quickly and without loss",
	Why: "Every Carbonio service talks to others over the network. A node that does not respond takes all its " +
		"services with it; a slow or lossy link makes the mesh, the directory and the databases flap.",
	Manual: "ping -c3 mbox2.example.com",
	Remedy: checks.Fixf("Check the addresses, routes and firewall rules of both nodes.").Run("%s", showNetworkCommands),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA.WithDetail("ping between all pairs"),
		platform.SourcePolicy.WithDetail("the round trip"),
	},
	Probes:  []checks.AnyProbe{pingTraceMTUProbe, arpProbe},
	Metrics: []*checks.Metric{rttMetric, packetLossMetric},
}

var tracePathCheck = &checks.Check{
	ID:      pathCheckID,
	Title:   "The path to every node is complete",
	Why:     "When a node does not respond, look at the last router that does.",
	Manual:  "tracepath -n mbox2.example.com\nmtr -rwnc3 mbox2.example.com",
	Remedy:  checks.Fixf("Check the routes of this node, and of the last router that responded.").RunHere("ip route"),
	Sources: []platform.Source{platform.SourceManualScenarioHA.WithDetail("tracepath and mtr between all pairs")},
	Needs:   []*checks.Check{pingCheck},
	Probes:  []checks.AnyProbe{pingTraceMTUProbe},
}

var mtuCheck = &checks.Check{
	ID:    mtuCheckID,
	Title: "Full-size packets reach every node",
	Why: "When large packets are dropped silently, connections open and then hang with the first mail or the " +
		"first large LDAP response. A smaller MTU that routers announce only costs speed, but is unexpected " +
		"inside a platform.",
	Manual: "tracepath -n mbox2.example.com\nping -M do -s 1472 -c3 mbox2.example.com",
	Remedy: checks.Fixf(`Give every node the same MTU, and set policy.mtu if it is below 1500. ` +
		`Let ICMP "fragmentation needed" through every firewall.`),
	Sources: []platform.Source{platform.SourcePolicy.WithDetail("the MTU")},
	Needs:   []*checks.Check{pingCheck},
	Probes:  []checks.AnyProbe{pingTraceMTUProbe},
}

var portCheck = &checks.Check{
	ID:    checks.NetworkPortID,
	Title: "Every port that Carbonio uses between nodes is reachable",
	Why: "A port that a firewall blocks is noticed much later: as a service without a leader, a replica that " +
		"lags, mail that stays in a queue. Before the installation a port that refuses connections is fine: the " +
		"refusal got through.",
	Manual:  "nc -zv svc1.example.com 8301\nnc -zvu svc1.example.com 8301",
	Remedy:  checks.Fixf("Open the port to the other nodes, and only to them, in every firewall between the nodes."),
	Sources: []platform.Source{platform.SourceManualRequirements.WithDetail("network"), platform.SourceHAPlaybook},
	// The ping probe is needed because a ping may show that a node is alive although none of its ports responds.
	Probes: []checks.AnyProbe{pingTraceMTUProbe, portsProbe, arpProbe, firewallProbe},
}

var firewallCheck = &checks.Check{
	ID:    "network.firewall",
	Title: "The node's own firewall lets mail and clients in",
	Why: "A node's connection to itself passes its firewall, so a server can look healthy while no mail arrives and " +
		"nobody can log in. The rules of ufw or firewalld must open 25, 443, submission and IMAP to some machine " +
		"outside the platform, as far as those services are enabled. A firewall in front of the node is not seen.",
	Manual:     "ufw status verbose   # on Ubuntu\nfirewall-cmd --list-all-zones   # on RHEL",
	Remedy:     checks.Fixf("Open the ports for clients in the node's firewall."),
	Sources:    []platform.Source{platform.SourceManualRequirements.WithDetail("network")},
	Phases:     []checks.Phase{checks.Health},
	Components: []platform.Component{platform.ComponentMTA, platform.ComponentProxy},
	Probes:     []checks.AnyProbe{clientPortsProbe},
	Local:      true,
}

// TranslationCheck is the check network.translation. It detects address translation between nodes. If it is selected
// and [ListenFile] is set, the node listens on its unused ports for connections from the other nodes.
var TranslationCheck = &checks.Check{
	ID:    "network.translation",
	Title: "Connections between nodes arrive from the address of the node that makes them",
	Why: "PostgreSQL, the directory and Postfix's mynetworks allow addresses. Where a router puts its own in " +
		"their place, they refuse the platform's own nodes, or trust everybody behind the router.",
	Manual: "# on svc1: tcpdump -ni any tcp port 8301\n# on mbox1: nc -zv svc1.example.com 8301",
	Remedy: checks.Fixf("On the router between the two nodes, exempt the platform's addresses from masquerading. " +
		"On Linux, these commands show its rules.").Run("iptables -t nat -S POSTROUTING\nnft list ruleset"),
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
	Remedy: checks.Fixf("Add a default route through the gateway of this network in %s.", networkTool).
		RunHere("ip -br addr\nip route").Repeatable(),
	Sources: []platform.Source{platform.SourceManualRequirements.WithDetail("network")},
	Probes:  []checks.AnyProbe{defaultRouteProbe},
	Local:   true,
}

var outboundCheck = &checks.Check{
	ID:    "network.outbound",
	Title: "The repositories and services outside the platform that this node needs are reachable",
	Why: "Without the package repositories the installation stops halfway; without the licence server a licence " +
		"of Advanced can be neither activated nor renewed. Many providers block outgoing port 25: then no mail leaves an " +
		"MTA that has no relay.",
	Manual: "curl -sSI https://repo.zextras.io\ncurl -sSI https://api.zextras.io\nnc -zv -w 5 " + platform.PublicMailExchanger + " 25     # on an MTA",
	Remedy: checks.Fixf("Open the port to this host in the outbound firewall, or set a proxy for apt or dnf."),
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
	Title: "The node's name resolves to a private address on one of its own interfaces",
	Why: "The mesh binds to the address that the node's own name resolves to, and refuses a loopback address or " +
		"one that is on no interface. Internal traffic must stay on private addresses.",
	Manual: "ip -br addr\ngetent ahostsv4 \"$(hostname -f)\"",
	Remedy: checks.Fixf("In /etc/hosts, give the node's name the address of its internal interface, and remove the " +
		"name from every other line.").RunHere("ip -br addr"),
	Sources: []platform.Source{
		platform.SourceServiceDiscoverRepo.WithDetail("CheckHostnameAddress"),
		platform.SourceManualRequirements.WithDetail("network"),
	},
	Probes: []checks.AnyProbe{interfacesProbe},
}
