// Package loadbalancer checks the public names of the platform, as its users reach it:
// through a load balancer, which Carbonio requires and does not bring.
package loadbalancer

import (
	"fmt"
	"net"
	"regexp"
	"strconv"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

// Module is the subject.
var Module = &checks.Module{
	Name:        "loadbalancer",
	Checks:      catalogue,
	Settings:    []checks.AnySetting{names, idle},
	Judge:       judge,
	RemedyScope: checks.RemedyOutsideNode,
}

var names = &checks.Setting[platform.PublicNames]{
	Key: "loadbalancer",
	Doc: "The public names that the load balancer answers for: of the proxies and of the MTAs, which may be the " +
		"same. Without it, that of the proxies is webmailHostname of the inventory, and that of the MTAs is not " +
		"checked.",
	Sources: []platform.Source{platform.ScenarioHA.On("load balancers"), platform.Installer.On("webmailHostname")},
	Sample:  "{proxy: mail.example.com, mta: mx.example.com}",
	Check:   platform.PublicNames.Check,
}

var idle = &checks.Setting[bool]{
	Flag: "idle",
	Doc:  fmt.Sprintf("Hold connections through the load balancer for %s without using them, to see whether it cuts them.", idleTime),
}

var catalogue = []*checks.Check{ports, proxyProtocol, backends, webSocket, timeouts}

var (
	entrances = &checks.Probe[members, answer]{
		Kind:    "port",
		Timeout: 12 * time.Second,
		Targets: portTargets,
		Observe: observePort,
	}
	spreads = &checks.Probe[members, spread]{
		Kind:    "members",
		Timeout: 12 * time.Second,
		Targets: memberTargets,
		Observe: observeSpread,
	}
	upgrades = &checks.Probe[members, answer]{
		Kind:    "websocket",
		Timeout: 12 * time.Second,
		Targets: upgradeTargets,
		Observe: chats.observe,
	}
	silences = &checks.Probe[members, silence]{
		Kind:    "idle",
		Timeout: idleTime + 20*time.Second,
		Targets: idleTargets,
		Observe: observeSilence,
	}
)

// users are who looks: a node behind a load balancer often cannot connect to itself
// through it, and a mailstore is not behind one.
var users = []platform.Component{platform.Mailstore}

var ports = &checks.Check{
	ID:    "loadbalancer.ports",
	Title: "Every service responds through its public name",
	Why: "Users and other mail servers know the platform only by its public names. A port that the load " +
		"balancer does not forward, or forwards to the wrong one, is seen by nobody inside.",
	Manual: "curl -sSI https://mail.example.com/robots.txt\n" +
		"openssl s_client -connect mail.example.com:993 -servername mail.example.com -quiet\n" +
		"openssl s_client -connect mx.example.com:587 -starttls smtp -quiet",
	Remedy:     checks.Advise("on the load balancer: forward the port, in TCP mode, to the same port of each member"),
	Sources:    []platform.Source{platform.ScenarioHA.On("load balancers"), platform.Requirements.On("network"), platform.ProxySource.On("nginx templates")},
	Phases:     []checks.Phase{checks.Health},
	Components: users,
	Probes:     []checks.AnyProbe{entrances},
}

var proxyProtocol = &checks.Check{
	ID:    "loadbalancer.proxyprotocol",
	Title: "The load balancer sends no PROXY header that the nodes do not expect",
	Why: "Neither Carbonio's nginx nor its Postfix is configured for the PROXY protocol. They take its header " +
		"for the first words of the user: TLS fails, and the first command is an error.",
	Manual:     "openssl s_client -connect mail.example.com:443 -servername mail.example.com </dev/null   # \"wrong version number\"",
	Remedy:     checks.Advise(`on the load balancer, HAProxy: remove send-proxy and send-proxy-v2 from the server lines; others call it "PROXY protocol"`),
	Sources:    []platform.Source{platform.ProxySource.On("nginx templates"), platform.HAProxyDocs.On("send-proxy")},
	Phases:     []checks.Phase{checks.Health},
	Components: users,
	Probes:     []checks.AnyProbe{entrances},
}

var backends = &checks.Check{
	ID:    "loadbalancer.backends",
	Title: "The load balancer uses every proxy and every MTA, and only those that respond",
	Why: "With one member that is never used there is no redundancy, and nobody notices until the other one " +
		"fails. With one that is used though it is dead, every second connection fails.",
	Manual:     "for i in 1 2 3 4; do openssl s_client -connect mail.example.com:443 -servername mail.example.com </dev/null 2>/dev/null | openssl x509 -noout -fingerprint; done",
	Remedy:     checks.Advise("on the load balancer: the state of each member, and the health check that decides it"),
	Sources:    []platform.Source{platform.ScenarioHA.On("load balancers"), platform.RFC8446.On("§2.2, resumption")},
	Phases:     []checks.Phase{checks.Health},
	Components: users,
	Probes:     []checks.AnyProbe{spreads},
}

var webSocket = &checks.Check{
	ID:    "loadbalancer.websocket",
	Title: "WebSocket gets through to Chats",
	Why: "A load balancer that speaks HTTP, or a firewall that inspects packets, may let pages through on port " +
		"443 and not WebSocket. Mail works then, and Chats does not connect. Only what is between a mailstore " +
		"and the public name is seen.",
	Manual:     "curl -si --http1.1 -m 3 -H 'Connection: Upgrade' -H 'Upgrade: websocket' -H 'Sec-WebSocket-Version: 13' -H 'Sec-WebSocket-Protocol: xmpp' -H 'Sec-WebSocket-Key: " + sampleKey + "' https://mail.example.com" + chatsPath + "   # 101",
	Remedy:     checks.Advise("on the load balancer: forward port 443 in TCP mode, or pass on the headers Upgrade and Connection over HTTP/1.1; on a firewall: allow WebSocket on port 443"),
	Sources:    []platform.Source{platform.Requirements.On("network, WebSocket"), platform.ProxySource.On("nginx templates"), platform.DispatcherSource.On("mongooseim.toml")},
	Phases:     []checks.Phase{checks.Health},
	Components: users,
	Probes:     []checks.AnyProbe{upgrades},
}

var timeouts = &checks.Check{
	ID:    "loadbalancer.timeouts",
	Title: "The load balancer leaves idle connections open",
	Why: "Mail clients wait for new mail on connections on which nothing happens for up to half an hour (IMAP " +
		"IDLE), and so do Chats. A load balancer that cuts them after a minute makes every client connect, and " +
		"log in, again and again.",
	Manual:     "time openssl s_client -connect mail.example.com:993 -quiet   # and again to a proxy itself",
	Remedy:     checks.Advise("on the load balancer, HAProxy: timeout client 30m, timeout server 30m"),
	Sources:    []platform.Source{platform.Cluster.On("haproxy.cfg: 30 minutes"), platform.RFC2177},
	Phases:     []checks.Phase{checks.Health},
	Components: users,
	Probes:     []checks.AnyProbe{silences},
	Wants:      idle,
}

// A service is what the members of a component offer through their public name.
type service struct {
	component platform.Component
	port      int
	purpose   string
	tls       bool           // from the first byte
	greets    string         // how the server begins, where it speaks first
	says      string         // what we say then: %s is the name
	replies   *regexp.Regexp // how the reply begins
	upgrades  bool           // to WebSocket
	vital     bool           // no platform works without it; others may be left out on purpose
}

// services are those that the manual has balanced, and how each answers. HTTP is asked for
// what nginx answers alone: a page behind it would test a mailstore.
var services = []service{
	{component: platform.Proxy, port: 80, purpose: "HTTP", says: get("/"), replies: served},
	{component: platform.Proxy, port: 443, purpose: "HTTPS", tls: true, says: get("/robots.txt"), replies: served, vital: true},
	{component: platform.Proxy, port: 110, purpose: "POP3", greets: peer.POP3Greeting, says: "QUIT\r\n", replies: regexp.MustCompile(`^\+OK`)},
	{component: platform.Proxy, port: 143, purpose: "IMAP", greets: peer.IMAPGreeting, says: "a LOGOUT\r\n", replies: regexp.MustCompile(`^(\* BYE|a OK)`)},
	{component: platform.Proxy, port: 993, purpose: "IMAPS", tls: true, greets: peer.IMAPGreeting},
	{component: platform.Proxy, port: 995, purpose: "POP3S", tls: true, greets: peer.POP3Greeting},
	{component: platform.Proxy, port: 5222, purpose: "Chats", tls: true},
	{component: platform.Proxy, port: 6071, purpose: "admin panel", tls: true},
	{component: platform.Proxy, port: 8636, purpose: "address book", tls: true},
	{component: platform.MTA, port: 25, purpose: "SMTP", greets: peer.SMTPGreeting, vital: true}, // to speak before postscreen is done would be a fault
	{component: platform.MTA, port: 465, purpose: "submission over TLS", tls: true, greets: peer.SMTPGreeting},
	{component: platform.MTA, port: 587, purpose: "submission", greets: peer.SMTPGreeting, says: "QUIT\r\n", replies: regexp.MustCompile(`^221`)},
}

// served is the reply to a request for a page, or for where it is.
var served = regexp.MustCompile(`^HTTP/1\.[01] [23]`)

func get(path string) string {
	return "GET " + path + " HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n"
}

// on is the service of a port.
func on(port int) service {
	for _, s := range services {
		if s.port == port {
			return s
		}
	}
	return service{port: port}
}

// members are the nodes behind a public name, and the port of each.
type members struct {
	Port  int      `json:"port"`
	Nodes []member `json:"nodes,omitempty"`
}

// A member is a node behind a public name.
type member struct {
	Name    string `json:"name"`
	Address string `json:"address,omitempty"`
}

// public is the name that leads to a component; empty where none is known.
func public(scope checks.Scope, c platform.Component) string {
	given := names.Value(scope)
	if c == platform.MTA {
		return given.MTA
	}
	if scope.Topology.Inventory != nil && given.Proxy == "" {
		v, _ := scope.Topology.Inventory.GroupVar(platform.Proxy, "webmailHostname")
		if v.Opaque == "" && platform.ValidFQDN(v.Value) {
			return v.Value
		}
	}
	return given.Proxy
}

// targets are services through their public names.
func targets(scope checks.Scope, wanted func(service) bool) []checks.Target[members] {
	var out []checks.Target[members]
	for _, s := range services {
		name := public(scope, s.component)
		if name == "" || !wanted(s) || s.port == 5222 && len(scope.Topology.With(platform.Chats)) == 0 {
			continue
		}
		ask := members{Port: s.port}
		for _, n := range scope.Topology.With(s.component) {
			m := member{Name: n.Name}
			if n.Address.IsValid() {
				m.Address = n.At(s.port)
			}
			ask.Nodes = append(ask.Nodes, m)
		}
		at := net.JoinHostPort(name, strconv.Itoa(s.port))
		out = append(out, checks.Target[members]{Name: at, Address: at, Ask: ask})
	}
	return out
}

func portTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[members], error) {
	return targets(scope, func(service) bool { return true }), nil
}

// memberTargets are one service over TLS of each component: with it, its members are told
// apart.
func memberTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[members], error) {
	return targets(scope, func(s service) bool { return s.port == 443 || s.port == 465 }), nil
}

// idleTargets are services that wait for a user for as long as he likes, or longer than
// others: the connection is never used, so the server itself ends it, too.
func idleTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[members], error) {
	if !idle.Value(scope) {
		return nil, nil
	}
	return targets(scope, func(s service) bool { return s.port == 993 || s.port == 5222 || s.port == 587 }), nil
}
