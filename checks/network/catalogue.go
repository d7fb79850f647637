package network

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/words/limits"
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
	mtuCheckID  = checkid.NetworkMTU
)

var (
	rttMetric = &checks.Metric{
		Name:  "network_rtt_seconds",
		Doc:   "The shortest round-trip time to the node.",
		Noise: 0.002,
	}
	packetLossMetric = &checks.Metric{
		Name:  "network_loss_ratio",
		Doc:   "The fraction of pings that received no reply.",
		Noise: 0.25,
	}
)

var pingCheck = &checks.Check{
	ID:       checks.NetworkPingID,
	Title:    "All nodes reach each other quickly and without packet loss",
	Headline: checks.Headline{Problem: "pings between nodes fail", Repair: "the nodes reach each other again"},
	Why: "The services on an unreachable node are unavailable. A slow or lossy link makes " +
		"Consul, LDAP and the databases unstable.",
	Manual: "ping -c3 mbox2.example.com",
	Remedy: checks.Fixf("Check the addresses, routes and firewall rules of both nodes.").Inspect("%s", showNetworkCommands),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA.WithDetail("ping between all pairs"),
		cite.Settings(maxRTTSetting),
	},
	Probes:  []checks.AnyProbe{pingTraceMTUProbe, arpProbe},
	Metrics: []*checks.Metric{rttMetric, packetLossMetric},
	Limits: []string{
		"If several services fail between two nodes that have not pinged each other, this check reports that only in a run " +
			"that also checks those services.",
		"Without root, pings need the sysctl net.ipv4.ping_group_range. If it does not allow them, traceroute packets " +
			"show which nodes are up.",
	},
}

var tracePathCheck = &checks.Check{
	ID:       pathCheckID,
	Title:    "The network path to every node is complete",
	Headline: checks.Headline{Problem: "the route to a node is cut off", Repair: "the route to the node works again"},
	Why: "If the path ends at a router, the services on the two nodes cannot connect to each other. The last " +
		"router that responds shows where to look for the problem.",
	Manual:  "tracepath -n mbox2.example.com\nmtr -rwnc3 mbox2.example.com",
	Remedy:  checks.Fixf("Check the routes on this node and on the last router that responded.").InspectHere("ip route"),
	Sources: []platform.Source{platform.SourceManualScenarioHA.WithDetail("tracepath and mtr between all pairs")},
	Needs:   []*checks.Check{pingCheck},
	Probes:  []checks.AnyProbe{pingTraceMTUProbe},
}

var mtuCheck = &checks.Check{
	ID:       mtuCheckID,
	Title:    "Full-size packets reach every node",
	Headline: checks.Headline{Problem: "large packets do not get through", Repair: "large packets get through again"},
	Why: "If large packets are dropped silently, connections open but hang on the first large message or LDAP " +
		"response. The check sends packets as large as the node's interface allows. A smaller MTU that a router or an " +
		"interface announces only reduces speed, so it is a warning, and only below policy.mtu.",
	Manual: "tracepath -n mbox2.example.com\nping -M do -s 1472 -c3 mbox2.example.com",
	Remedy: checks.Fixf(`Set the same MTU on every node. If that MTU is below 1500, also set policy.mtu. ` +
		`Allow ICMP "fragmentation needed" in every firewall.`),
	Sources: []platform.Source{cite.Settings(minMTUSetting)},
	Needs:   []*checks.Check{pingCheck},
	Probes:  []checks.AnyProbe{pingTraceMTUProbe},
	Limits: []string{
		"The silent loss of packets larger than policy.mtu fails only if both nodes detect it. Otherwise it is a " +
			"warning, because the other node may just have a smaller MTU, which is harmless for TCP.",
		"If a firewall allows only Carbonio's ports, the MTU cannot be measured, and is listed as not checked.",
	},
}

var portCheck = &checks.Check{
	ID:       checks.NetworkPortID,
	Title:    "Every port that Carbonio uses between nodes is reachable",
	Headline: checks.Headline{Problem: "a port is unreachable for nodes", Repair: "nodes reach the port again"},
	Why: "A blocked port can leave a cluster without a leader, stop replication or keep mail in the queue. Before the " +
		"installation, a refused connection passes, because it shows that no firewall is in the way. The port of a " +
		"Prometheus exporter is needed only where its package is installed.",
	Manual:  "nc -zv svc1.example.com 8301\nnc -zvu svc1.example.com 8301",
	Remedy:  checks.Fixf("In every firewall between the nodes, allow access to the port from the other nodes only."),
	Sources: []platform.Source{platform.SourceManualRequirements.WithDetail("network"), platform.SourceHAPlaybook},
	// The ping probe is needed because a ping may show that a node is alive although none of its ports responds.
	Probes: []checks.AnyProbe{
		pingTraceMTUProbe, portsProbe, rolePortsProbe, arpProbe, firewallProbe, exportersProbe, movedPortsProbe, movedPeerPortsProbe,
	},
	Limits: []string{
		"A firewall that rejects with a TCP reset looks like a stopped service, and one that drops packets looks like a hung " +
			"service. The report names both, unless the run also shows that the service was working.",
		"Before the installation, a silent UDP port is usually skipped, because Linux limits the rate of \"port " +
			"unreachable\" errors. Use \"fleet --listen\" to test UDP ports.",
		"Another node's optional exporters are known only if it ran the checks too. Otherwise a refused port 9256 or 9810 is " +
			"skipped even if its exporter is installed, and a dropped one fails even if it is not.",
		"Only default ports are tested. One that LDAP has moved is skipped, and fails if no node of the run can read LDAP directly.",
		"While the components are unknown, only the ports that every node has are required. \"fleet --listen\" also tries the TCP " +
			"ports of LDAP, PostgreSQL, the Consul server and the mailstore, and fails those that no node accepts. Ports that " +
			"some layout does not need are only named below the verdict: 5432, and all those of an MTA or a proxy that may share the " +
			"mailstore's node.",
		"The syslog server is known only from an inventory.",
		"The fix knows the firewalld zone only if the blocking node ran the checks too, as with fleet. Otherwise it " +
			"changes the default zone, and says so.",
		"Outgoing firewall rules are not read. If only one node cannot reach a port, the fix names the firewalls of " +
			"both ends.",
	},
}

var firewallCheck = &checks.Check{
	ID:       checkid.NetworkFirewall,
	Title:    "The node's firewall allows incoming mail and client connections",
	Headline: checks.Headline{Problem: "the firewall blocks public ports", Repair: "public ports are open again"},
	Why: "If the firewall blocks these ports, no mail arrives and users cannot log in, although the server looks " +
		"healthy. The ufw or firewalld rules must open SMTP, HTTPS, submission and IMAP to at least one machine " +
		"outside the platform, if those services are enabled. Before the installation, all four count as enabled, and the " +
		"check also reads the chain INPUT of iptables. It cannot detect a firewall in front of the node.",
	Manual:     "ufw status verbose   # on Ubuntu\nfirewall-cmd --list-all-zones   # on RHEL\nnft list ruleset",
	Remedy:     checks.Fixf("Open the client ports in the node's firewall."),
	Sources:    []platform.Source{platform.SourceManualRequirements.WithDetail("network")},
	Components: []platform.Component{platform.ComponentMTA, platform.ComponentProxy},
	Probes:     []checks.AnyProbe{clientPortsProbe, movedPortsProbe},
	Local:      true,
	Limits: []string{
		"The check reads ufw's configuration files, or queries firewalld 0.9 or later over D-Bus. It does not interpret " +
			"rules that were added with nft or iptables. The exception is the IPv4 chain INPUT before the installation, " +
			"whose jumps to other chains are not followed.",
		"Native nftables rules that drop incoming packets by default are named beside the verdict as not checked. Look for " +
			"the ports in the output of \"nft list ruleset\". The timer's service may not read these rules, so only a run " +
			"as root by hand names them.",
		"With a list of names, a node may close the ports that the firewall of another node opens. Only an inventory shows " +
			"whether that is the right node.",
		limits.FirewallRules,
		"The check is skipped if the firewall is unreadable, or if a rule that is not evaluated might open a port.",
		"One of the ports 587 and 465 is enough, and so is one of 993 and 143. The ports of POP3, HTTP and XMPP need " +
			"not be open.",
		"A port counts as open if any address outside the platform is allowed, because that may be a load balancer. " +
			"It counts as closed on purpose if a rule mentions it, or if all traffic is allowed on one interface, such as " +
			"a VPN. Rules for single nodes are ignored.",
	},
}

// TranslationCheck is the check network.translation. It detects address translation between nodes. If it is selected
// and [ListenFile] is set, the node listens on its unused ports for connections from the other nodes.
var TranslationCheck = &checks.Check{
	ID:       "network.translation",
	Title:    "Connections between nodes keep their source address",
	Headline: checks.Headline{Problem: "NAT hides the nodes' addresses", Repair: "NAT no longer hides the nodes"},
	Why: "With NAT between nodes, PostgreSQL, LDAP and Postfix either reject the platform's nodes or trust everyone " +
		"behind the router. These services grant access by source address.",
	Manual: "# on svc1: tcpdump -ni any tcp port 8301\n# on mbox1: nc -zv svc1.example.com 8301",
	Remedy: checks.Fixf("On the router between the two nodes, exempt the platform's addresses from masquerading. " +
		"On Linux, these commands show its rules.").Inspect("iptables -t nat -S POSTROUTING\nnft list ruleset"),
	Sources: []platform.Source{platform.SourceManualRequirements.WithDetail("network")},
	Probes:  []checks.AnyProbe{listenerProbe},
}

var gatewayCheck = &checks.Check{
	ID:       checks.NetworkGatewayID,
	Title:    "The node has a working default route, if it needs one",
	Headline: checks.Headline{Problem: "no route to the Internet", Repair: "the Internet is reachable again"},
	Why: "Without a default route, the node cannot download packages, reach public DNS or time servers, or send mail " +
		"to other domains. The check fails only if network.outbound cannot reach a required service because of the " +
		"route. A node that uses a proxy, a local mirror and a mail relay does not need one.",
	Manual: "ip route get 192.88.99.1\nip neigh",
	Remedy: checks.Fixf("In the node's network configuration, add a default route through the local gateway.").
		InspectHere("ip -br addr\nip route"),
	Sources: []platform.Source{platform.SourceManualRequirements.WithDetail("network")},
	Probes:  []checks.AnyProbe{defaultRouteProbe},
	Local:   true,
	Limits: []string{
		"The check detects only a missing IPv4 default route and a gateway that does not reply to ARP. Neither is a " +
			"problem if network.outbound is skipped or waived.",
	},
}

var outboundCheck = &checks.Check{
	ID:       "network.outbound",
	Title:    "The node reaches the repositories and external services that it needs",
	Headline: checks.Headline{Problem: "cannot reach an outside server", Repair: "outside servers respond again"},
	Why: "The node needs external services for its packages, its license and its mail to other domains. " +
		"Only Carbonio Advanced needs the license server. Many providers block outgoing port 25, which an MTA needs " +
		"unless it uses a relay (relay_host). The proxy of apt or dnf counts only for repositories and their keys. " +
		"On an installed node, a built-in HTTPS service that is down while others respond is only a warning, except before an upgrade.",
	Manual: "curl -sSI https://repo.zextras.io\ncurl -sSI https://api.zextras.io\nnc -zv -w 5 " + platform.PublicMailExchanger + " 25     # on an MTA",
	Remedy: checks.Fixf("Allow outgoing connections to this host and port in the firewall. For a package " +
		"repository, you can instead configure a proxy for apt or dnf."),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries,
		platform.SourceManualRequirements,
		platform.SourceInstallPlaybook.WithDetail("set-repos"),
		cite.Settings(outboundSetting),
	},
	Probes: []checks.AnyProbe{outboundProbe},
	Local:  true,
	Limits: []string{
		limits.Sentence("A firewall against outgoing connections is named only if at least %s built-in HTTPS services, "+
			"or all resolvers, are unreachable.", minBlockedWebServers),
		"With a mirror of the PostgreSQL or EPEL repository, the original server is not required. Carbonio's " +
			"installer still downloads the signing key from it, in the tasks with the tag set-repos.",
		"The proxy in https_proxy is accepted for the license server and push notifications, without verifying that " +
			"Carbonio uses it. A proxy in Carbonio's own settings is not read; waive the finding if you use one. A SOCKS " +
			"or HTTPS proxy is tested only for apt.",
		"The host in relay_host is not contacted.",
	},
}

var interfaceCheck = &checks.Check{
	ID:       checkid.NetworkInterface,
	Title:    "The node's name resolves to a private address on one of its interfaces",
	Headline: checks.Headline{Problem: "the node's name and IP do not match", Repair: "the node's name and IP match now"},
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
	Limits: []string{
		"A wrong address or netmask is detected by comparing nodes, so another node must run this check too.",
	},
}
