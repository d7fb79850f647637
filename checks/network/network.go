// Package network checks the network between the nodes of the platform, and from
// each node to the outside: who responds, over which path and on which port.
package network

import (
	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Module is the subject.
var Module = &checks.Module{
	Name:        "network",
	Checks:      catalogue,
	Settings:    []checks.AnySetting{pingRTT, leastMTU, services, traceAll},
	Judge:       judge,
	RemedyScope: checks.RemedyInNetwork,
	ChecksPaths: true,
}

var catalogue = []*checks.Check{ping, route, mtu, port, Translation, external, ownAddress}

var (
	nodes  = &checks.Probe[extent, node]{Kind: "node", Common: true, Targets: nodeTargets, Observe: observeNode}
	probes = &checks.Probe[ports, []outcome]{
		Kind:    "ports",
		Common:  true,
		Targets: portTargets,
		Observe: observePorts,
	}
	interfaces = &checks.Probe[checks.NoParams, identity]{
		Kind:    "interfaces",
		Targets: selfTarget,
		Observe: observeSelf,
	}
)

// Checks by their names: the looks that they are judged from want to know who asks.
const (
	pathID = "network.path"
	mtuID  = "network.mtu"
)

// What a ping measures.
var (
	rtt  = &checks.Metric{Name: "network_rtt_seconds", Doc: "The shortest round trip to the node."}
	loss = &checks.Metric{Name: "network_loss_ratio", Doc: "The share of pings that the node did not respond to."}
)

var ping = &checks.Check{
	ID:    checks.NetworkPingID,
	Title: "Every node responds to every other, quickly and without loss",
	Why: "Every Carbonio service talks to others over the network. A node that does not respond takes all its " +
		"services with it; a slow or lossy link makes the mesh, the directory and the databases flap.",
	Manual:  "ping -c3 mbox2.example.com",
	Remedy:  checks.Run(showNetwork + "   # on both nodes"),
	Sources: []platform.Source{platform.ScenarioHA.On("ping between all pairs"), platform.Policy.On("the round trip")},
	Probes:  []checks.AnyProbe{nodes, neighbours},
	Metrics: []*checks.Metric{rtt, loss},
}

var route = &checks.Check{
	ID:      pathID,
	Title:   "The path to every node is complete",
	Why:     "When a node does not respond, look at the last router that does.",
	Manual:  "tracepath -n mbox2.example.com\nmtr -rwnc3 mbox2.example.com",
	Remedy:  checks.Run("ip route   # here, and on the last router that responded"),
	Sources: []platform.Source{platform.ScenarioHA.On("tracepath and mtr between all pairs")},
	Needs:   []*checks.Check{ping},
	Probes:  []checks.AnyProbe{nodes},
}

var mtu = &checks.Check{
	ID:    mtuID,
	Title: "Full-size packets reach every node",
	Why: "When large packets are dropped silently, connections open and then hang with the first mail or the " +
		"first large LDAP response. A smaller MTU that routers announce only costs speed, but is unexpected " +
		"inside a platform.",
	Manual:  "tracepath -n mbox2.example.com\nping -M do -s 1472 -c3 mbox2.example.com",
	Remedy:  checks.Advise(`give every node the same MTU (and set policy.mtu, if it is below 1500); let ICMP "fragmentation needed" through every firewall`),
	Sources: []platform.Source{platform.Policy.On("the MTU")},
	Needs:   []*checks.Check{ping},
	Probes:  []checks.AnyProbe{nodes},
}

var port = &checks.Check{
	ID:    checks.NetworkPortID,
	Title: "Every port that Carbonio uses between nodes is reachable",
	Why: "A port that a firewall blocks is noticed much later: as a service without a leader, a replica that " +
		"lags, mail that stays in a queue. Before the installation a port that refuses connections is fine: the " +
		"refusal got through.",
	Manual:  "nc -zv svc1.example.com 8301\nnc -zvu svc1.example.com 8301",
	Remedy:  checks.Advise("open the port to the other nodes in every firewall in between (ufw allow; RHEL: firewall-cmd --add-port)"),
	Sources: []platform.Source{platform.Requirements.On("network"), platform.Cluster},
	Probes:  []checks.AnyProbe{nodes, probes, neighbours}, // a node whose ports are all silent may be alive
}

// Translation is what the nodes listen for.
var Translation = &checks.Check{
	ID:    "network.translation",
	Title: "Connections between nodes arrive from the address of the node that makes them",
	Why: "PostgreSQL, the directory and Postfix's mynetworks allow addresses. Where a router puts its own in " +
		"their place, they refuse the platform's own nodes, or trust everybody behind the router.",
	Manual:  "# on svc1: tcpdump -ni any tcp port 8301\n# on mbox1: nc -zv svc1.example.com 8301",
	Remedy:  checks.Advise("on the router between the two: exempt the platform's addresses from masquerading").Then(checks.Run("iptables -t nat -S POSTROUTING; nft list ruleset")),
	Sources: []platform.Source{platform.Requirements.On("network")},
	Probes:  []checks.AnyProbe{listeners},
}

var external = &checks.Check{
	ID:    "network.outbound",
	Title: "The repositories and services outside the platform that this node needs are reachable",
	Why: "Without the package repositories the installation stops halfway; without the licence server a licence " +
		"can be neither activated nor renewed. Many providers block outgoing port 25: then no mail leaves an " +
		"MTA that has no relay.",
	Manual:  "curl -sSI https://repo.zextras.io\ncurl -sSI https://api.zextras.io\nnc -zv -w 5 " + platform.MailProvider + " 25     # on an MTA",
	Remedy:  checks.Advise("open the port to this host in the outbound firewall, or set a proxy for apt or dnf"),
	Sources: []platform.Source{platform.Preliminaries, platform.Requirements, platform.Installer.On("set-repos")},
	Probes:  []checks.AnyProbe{outside},
	Local:   true,
}

var ownAddress = &checks.Check{
	ID:    "network.interface",
	Title: "The node's name resolves to a private address on one of its own interfaces",
	Why: "The mesh binds to the address that the node's own name resolves to, and refuses a loopback address or " +
		"one that is on no interface. Internal traffic must stay on private addresses.",
	Manual:  "ip -br addr\ngetent ahostsv4 \"$(hostname -f)\"",
	Remedy:  checks.Advise("in /etc/hosts, give the node's name the address of its internal interface (ip -br addr), and remove the name from every other line"),
	Sources: []platform.Source{platform.ServiceDiscover.On("CheckHostnameAddress"), platform.Requirements.On("network")},
	Probes:  []checks.AnyProbe{interfaces},
}

// nodeTargets are all other nodes, each to be looked at as far as the checks that were asked
// for need it.
func nodeTargets(scope checks.Scope, host checks.Host) ([]checks.Target[extent], error) {
	self, ask := scope.Node(scope.Self().Node), extent{Trace: scope.IsSelected(pathID) && traceAll.Value(scope)}
	if !ask.Trace {
		ask.Pings = 1 // a sign of life: a node that gives none is looked at as far as possible
	}
	if scope.IsSelected(mtuID) {
		ask.MTU = leastMTU.Value(scope)
	}
	open := map[string]ports{}
	if !scope.IsSelected(checks.NetworkPortID) {
		all, _ := portTargets(scope, host) // it never fails
		for _, t := range all {
			open[t.Node] = ports{tcp: t.Ask[tcp]}
		}
	}
	if scope.IsSelected(checks.NetworkPingID) {
		ask.Pings = pings
	}
	var out []checks.Target[extent]
	for _, n := range scope.Topology.Nodes {
		if n.Name != self.Name {
			ask.Ports = open[n.Name]
			out = append(out, checks.Target[extent]{Name: n.Name, Node: n.Name, Address: address(n), Ask: ask})
		}
	}
	return out, nil
}

// portTargets are all other nodes, with the ports that this one has to reach.
func portTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[ports], error) {
	self := scope.Self()
	var out []checks.Target[ports]
	for _, e := range scope.Topology.Edges(scope.Node(self.Node), self.Release) { // node by node
		if len(out) == 0 || out[len(out)-1].Node != e.To.Name {
			out = append(out, checks.Target[ports]{Name: e.To.Name, Node: e.To.Name, Address: address(*e.To), Ask: ports{}})
		}
		ask := out[len(out)-1].Ask
		ask[e.Port.Protocol] = append(ask[e.Port.Protocol], e.Number)
	}
	return out, nil
}

func address(n platform.Node) string {
	if !n.Address.IsValid() {
		return ""
	}
	return n.Address.String()
}

func selfTarget(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
	self := scope.Node(scope.Self().Node)
	return []checks.Target[checks.NoParams]{{Name: self.Name, Node: self.Name}}, nil
}
