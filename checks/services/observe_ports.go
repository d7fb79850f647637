package services

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/netip"
	"strconv"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

const (
	// greetingTime leaves room for postscreen, which lets whom it does not know wait for
	// six seconds (postscreen_greet_wait).
	greetingTime = 9 * time.Second
	// answerTime is for every other server.
	answerTime = 5 * time.Second
)

// A protocol is how to tell the server of a port from any other.
type protocol struct {
	Name   string `json:"name"` // "SMTP"
	Port   int    `json:"port"`
	TLS    bool   `json:"tls,omitempty"`    // from the first byte
	Say    string `json:"say,omitempty"`    // what the client has to say first
	Begins string `json:"begins,omitempty"` // how the server then begins; empty: the TLS handshake says enough
	// Service is the name in the mesh of a server that only the mesh connects to.
	Service string `json:"service,omitempty"`
}

// rootDSE asks an LDAP server for nothing: an anonymous bind (RFC 4511, 4.2). Its response is
// a sequence as well.
const rootDSE = "0\x0c\x02\x01\x01`\x07\x02\x01\x03\x04\x00\x80\x00"

const httpRequest = "GET / HTTP/1.0\r\n\r\n"

// openStream opens a stream to the host that Carbonio's message dispatcher has, and closes
// it: so does the server then (RFC 6120, 4.4).
const openStream = "<stream:stream to='carbonio' xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams' version='1.0'></stream:stream>"

var (
	smtp = protocol{Name: "SMTP", Begins: peer.SMTPGreeting}
	pop3 = protocol{Name: "POP3", Begins: peer.POP3Greeting}
	imap = protocol{Name: "IMAP", Begins: peer.IMAPGreeting}
	xmpp = protocol{Name: "XMPP", Say: openStream, Begins: peer.XMPPGreeting}
	// The server answers the header with its first method, on channel 0 (AMQP 0-9-1, 4.2.2).
	amqp = protocol{Name: "AMQP", Say: "AMQP\x00\x00\x09\x01", Begins: "\x01\x00\x00"}
)

func (p protocol) overTLS() protocol {
	p.TLS = true
	return p
}

// protocols are those of the ports that Carbonio's components answer on.
var protocols = map[int]protocol{
	25: smtp, 587: smtp, 465: smtp.overTLS(),
	7025: {Name: "LMTP", Begins: peer.LMTPGreeting},
	110:  pop3, 7110: pop3, 995: pop3.overTLS(), 7995: pop3.overTLS(),
	143: imap, 7143: imap, 993: imap.overTLS(), 7993: imap.overTLS(),
	389: {Name: "LDAP", Say: rootDSE, Begins: "0"},
	80:  {Name: "HTTP", Say: httpRequest, Begins: "HTTP/"}, 8080: {Name: "HTTP", Say: httpRequest, Begins: "HTTP/"},
	443: {Name: "HTTPS", TLS: true}, 6071: {Name: "HTTPS", TLS: true},
	7071: {Name: "HTTPS", TLS: true}, 7072: {Name: "HTTPS", TLS: true}, 7073: {Name: "HTTPS", TLS: true},
	5222: xmpp.overTLS(), 8636: {Name: "LDAPS", TLS: true},
	3310:  {Name: "ClamAV", Say: "PING\n", Begins: "PONG"},
	11211: {Name: "memcached", Say: "version\r\n", Begins: "VERSION"},
}

// meshed are those of services of which the mesh only knows that something listens.
var meshed = map[string]protocol{"carbonio-message-broker": amqp, "carbonio-message-dispatcher-xmpp": xmpp}

// meshedTargets are such services of the node, where the mesh asks them.
func meshedTargets(scope checks.Scope, host checks.Host) ([]checks.Target[protocol], error) {
	defined, err := readDefinitions(host)
	if err != nil {
		return nil, err
	}
	node := scope.Self().Node
	var out []checks.Target[protocol]
	for _, d := range defined {
		speaks, known := meshed[d.Name]
		at, err := netip.ParseAddrPort(d.TCP)
		if !known || err != nil {
			continue
		}
		speaks.Service, speaks.Port = d.Name, int(at.Port())
		out = append(out, checks.Target[protocol]{Name: checks.ServiceTarget(d.TCP, node), Node: node, Address: d.TCP, Ask: speaks})
	}
	return out, nil
}

// portTargets are the ports of the node's components whose protocol tells who answers: on
// the address at which the others find the node, or on loopback.
func portTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[protocol], error) {
	self := scope.Self()
	node := scope.Node(self.Node)
	var out []checks.Target[protocol]
	for _, p := range node.Listens(self.Release) {
		speaks, known := protocols[p.Number]
		if !known || p.Protocol != "tcp" || p.Component == platform.Every || p.Component == platform.DBConnector ||
			p.Number == 11211 && !first(scope, node) {
			continue
		}
		if speaks.Port = p.Number; p.Number == 5222 && len(scope.Topology.With(platform.Chats)) == 0 {
			speaks.Say, speaks.Begins = "", "" // the proxy has nobody to pass it on to
		}
		address := node.At(p.Number)
		if p.Local {
			address = net.JoinHostPort("127.0.0.1", strconv.Itoa(p.Number))
		}
		out = append(out, checks.Target[protocol]{
			Name: checks.LocalPortRef(node.Name, p.Number).Target(), Node: node.Name, Address: address, Ask: speaks,
		})
	}
	return out, nil
}

// first says whether the node is the first proxy, the only one with memcached from 26.3 on.
func first(scope checks.Scope, node platform.Node) bool {
	proxies := scope.Topology.With(platform.Proxy)
	return scope.Self().Release.Before(platform.R26_3) || len(proxies) > 0 && proxies[0].Name == node.Name
}

// observePort connects to a port of this node, and listens to how the server begins.
func observePort(ctx context.Context, host checks.Host, t checks.Target[protocol]) (peer.Contact, error) {
	if t.Address == "" {
		return peer.Contact{}, checks.ErrNoAddress
	}
	if t.Ask.Port != 25 {
		short, cancel := context.WithTimeout(ctx, answerTime)
		defer cancel()
		ctx = short
	}
	ctx, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()
	conn, err := host.Network.Dial(ctx, "tcp", t.Address)
	if err != nil {
		return peer.ClassifyDialError(ctx, err)
	}
	defer conn.Close()
	if t.Ask.TLS {
		secure := tls.Client(conn, &tls.Config{InsecureSkipVerify: true}) //nolint:gosec // nothing is sent over it
		if c, err := handshake(ctx, secure); t.Ask.Begins == "" || c.State != peer.Open || err != nil {
			return c, err
		}
		conn = secure
	}
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if _, err := io.WriteString(conn, t.Ask.Say); err != nil {
		return peer.ClassifyIOError(ctx, err)
	}
	_, c, err := peer.ReadGreeting(ctx, bufio.NewReader(conn), t.Ask.Begins)
	return c, err
}

// handshake says whether the server speaks TLS: one that refuses ours does.
func handshake(ctx context.Context, conn *tls.Conn) (peer.Contact, error) {
	err := conn.HandshakeContext(ctx)
	if _, stranger := errors.AsType[tls.RecordHeaderError](err); stranger {
		return peer.Contact{State: peer.WrongProtocol, Words: "no TLS"}, nil
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "remote error" {
		return peer.Contact{State: peer.Open}, nil
	}
	return peer.ClassifyIOError(ctx, err)
}
