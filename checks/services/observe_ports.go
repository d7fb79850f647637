package services

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/movedports"
	"carbonio-check/internal/probe/timeouts"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/read/meshdef"
	"carbonio-check/platform"
)

const (
	smtpPort      = 25
	clamdPort     = 3310
	xmppPort      = 5222
	memcachedPort = 11211

	memcachedPath = "/opt/zextras/common/bin/memcached"

	// smtpGreetingTimeout limits the wait for an SMTP greeting.
	// Postfix's postscreen makes an unknown client wait for six seconds (postscreen_greet_wait).
	smtpGreetingTimeout = 9 * time.Second
	// portReplyTimeout limits the wait for a server's first reply on every port except SMTP's port 25.
	portReplyTimeout = 5 * time.Second
)

// portProtocol describes how to recognize the expected server on a port.
type portProtocol struct {
	Name string `json:"name"`
	Port int    `json:"port"`
	// TLS is set if the connection is encrypted from the first byte.
	TLS bool `json:"tls,omitempty"`
	// Request is sent first, for protocols in which the server does not greet.
	Request string `json:"say,omitempty"`
	// ReplyPrefix is the expected start of the server's reply. If it is empty, a TLS handshake is enough.
	ReplyPrefix string `json:"begins,omitempty"`
	// Service is the Consul service of a server that is reached only through the mesh.
	Service string `json:"service,omitempty"`
	// Unit is the systemd unit that should listen on a port outside the mesh. It is empty in observations of 0.4.0.
	Unit string `json:"unit,omitempty"`

	// movedFrom is the default number of a port that LDAP has moved, or 0; see [portResults].
	movedFrom int
}

// defaultPort returns the number by which the tables know the port.
func (p portProtocol) defaultPort() int { return cmp.Or(p.movedFrom, p.Port) }

// owner returns the unit that should listen on the port, or "" if that is unknown.
func (p portProtocol) owner() string {
	if p.Service != "" {
		return programs.ByConsulService(p.Service).Unit
	}
	return p.Unit
}

// portReply is the outcome of a conversation with a port.
type portReply struct {
	peer.Contact
	// ErrorLines are read only if the server accepted the connection and did not respond.
	ErrorLines errorlines.Lines `json:"error_lines,omitempty"`
	// MovedTo is the port that was probed in place of the target's, because LDAP names it.
	MovedTo int `json:",omitempty"`
	// MayHaveMoved is set if LDAP can name another port, but could not be read.
	MayHaveMoved bool `json:",omitempty"`
	// IsTimeoutNoted is set for a timeout that the runner has compared with its timers. Until 0.6.0 it did not.
	IsTimeoutNoted bool `json:",omitempty"`
}

func (r portReply) isCertain() bool {
	return r.State == peer.Open || r.State == peer.Refused && !r.MayHaveMoved
}

// replyOf returns what a contact shows about the program behind the port.
func replyOf(contact peer.Contact) timeouts.Reply {
	switch contact.State {
	case peer.Open, peer.WrongProtocol:
		return timeouts.Answered
	case peer.AcceptsButSilent:
		return timeouts.AcceptedInVain
	default:
		return timeouts.NotConnected
	}
}

const (
	// ldapAnonymousBind is a bind request without credentials (RFC 4511, section 4.2). Like the request, the
	// response is a BER sequence, which starts with the byte "0".
	ldapAnonymousBind = "0\x0c\x02\x01\x01`\x07\x02\x01\x03\x04\x00\x80\x00"

	httpRootRequest = "GET / HTTP/1.0\r\n\r\n"

	// xmppOpenCloseStream opens and closes a stream to the XMPP domain of Carbonio's message dispatcher.
	// The server then closes its stream too (RFC 6120, section 4.4).
	xmppOpenCloseStream = "<stream:stream to='carbonio' xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams' version='1.0'></stream:stream>"
)

var (
	smtpProtocol  = portProtocol{Name: "SMTP", ReplyPrefix: peer.SMTPGreeting}
	pop3Protocol  = portProtocol{Name: "POP3", ReplyPrefix: peer.POP3Greeting}
	imapProtocol  = portProtocol{Name: "IMAP", ReplyPrefix: peer.IMAPGreeting}
	httpProtocol  = portProtocol{Name: "HTTP", Request: httpRootRequest, ReplyPrefix: "HTTP/"}
	httpsProtocol = portProtocol{Name: "HTTPS", TLS: true}
	xmppProtocol  = portProtocol{Name: "XMPP", Request: xmppOpenCloseStream, ReplyPrefix: peer.XMPPGreeting}
	// An AMQP server replies to the protocol header with a method frame on channel 0 (AMQP 0-9-1, section 4.2.2).
	amqpProtocol = portProtocol{Name: "AMQP", Request: "AMQP\x00\x00\x09\x01", ReplyPrefix: "\x01\x00\x00"}
)

func (p portProtocol) overTLS() portProtocol {
	p.TLS = true
	return p
}

// protocolsByPort maps a port of a Carbonio component to the protocol by which the probe recognizes its server.
var protocolsByPort = map[int]portProtocol{
	smtpPort: smtpProtocol,
	587:      smtpProtocol,
	465:      smtpProtocol.overTLS(),
	7025:     {Name: "LMTP", ReplyPrefix: peer.LMTPGreeting},

	110:  pop3Protocol,
	7110: pop3Protocol,
	995:  pop3Protocol.overTLS(),
	7995: pop3Protocol.overTLS(),

	143:  imapProtocol,
	7143: imapProtocol,
	993:  imapProtocol.overTLS(),
	7993: imapProtocol.overTLS(),

	80:   httpProtocol,
	8080: httpProtocol,
	443:  httpsProtocol,
	6071: httpsProtocol,
	7071: httpsProtocol,
	7072: httpsProtocol,
	7073: httpsProtocol,

	389:           {Name: "LDAP", Request: ldapAnonymousBind, ReplyPrefix: "0"},
	8636:          {Name: "LDAPS", TLS: true},
	xmppPort:      xmppProtocol.overTLS(),
	clamdPort:     {Name: "ClamAV", Request: "PING\n", ReplyPrefix: "PONG"},
	memcachedPort: {Name: "memcached", Request: "version\r\n", ReplyPrefix: "VERSION"},
}

// protocolsByMeshService maps the name of a Consul service to the protocol, such as AMQP, in which the probe expects
// that service to reply. These services need the extra test, because Consul only tests that their port is open.
var protocolsByMeshService = map[string]portProtocol{
	programs.Broker.Unit:               amqpProtocol,
	"carbonio-message-dispatcher-xmpp": xmppProtocol,
}

// meshPortTargets returns the local Consul services that protocolsByMeshService lists, each at the address of its
// Consul health check.
func meshPortTargets(scope checks.Scope, host checks.Host) ([]checks.Target[portProtocol], error) {
	definitions, err := meshdef.Read(host)
	if err != nil {
		return nil, err
	}

	node := scope.Self().Node
	var targets []checks.Target[portProtocol]
	for _, service := range definitions {
		protocol, isKnown := protocolsByMeshService[service.Name]
		address, err := netip.ParseAddrPort(service.TCPAddress)
		if !isKnown || err != nil {
			continue
		}

		protocol.Service = service.Name
		protocol.Port = int(address.Port())
		targets = append(targets, checks.Target[portProtocol]{
			Name:    checks.ServiceTarget(service.TCPAddress, node),
			Node:    node,
			Address: service.TCPAddress,
			Ask:     protocol,
		})
	}
	return targets, nil
}

// portTargets returns the ports to probe on the local node: those that its components listen on and that
// protocolsByPort knows. A port that listens only on loopback is probed at the loopback address. Any other port is
// probed at the address that other nodes use.
func portTargets(scope checks.Scope, host checks.Host) ([]checks.Target[portProtocol], error) {
	self := scope.Self()
	node := scope.Node(self.Node)

	var targets []checks.Target[portProtocol]
	for _, port := range node.ListeningPorts(self.Release) {
		protocol, isKnown := protocolsByPort[port.Number]
		if !isKnown || port.Protocol != "tcp" || port.Component == platform.ComponentAny ||
			port.Component == platform.ComponentDBConnector {
			continue
		}
		if port.Number == memcachedPort && !runsMemcached(scope, host, node) {
			continue
		}

		protocol.Port = port.Number
		protocol.Unit = portOwner(scope, node.Name, port.Number)
		if port.Number == xmppPort && len(scope.Topology.NodesWith(platform.ComponentChats)) == 0 {
			// Without a Chats node the proxy has no XMPP server to forward to, so only TLS is tested.
			protocol.Request, protocol.ReplyPrefix = "", ""
		}

		address := node.AddressWithPort(port.Number)
		if port.Local {
			address = net.JoinHostPort("127.0.0.1", strconv.Itoa(port.Number))
		}
		targets = append(targets, checks.Target[portProtocol]{
			Name:    checks.LocalPortRef(node.Name, port.Number).Target(),
			Node:    node.Name,
			Address: address,
			Ask:     protocol,
		})
	}
	return targets, nil
}

// runsMemcached reports whether a proxy node should run memcached. From release 26.3, only the first proxy of the
// inventory does. Without an inventory no proxy is known to be the first, so the installed program decides.
func runsMemcached(scope checks.Scope, host checks.Host, node platform.Node) bool {
	if scope.Self().Release.Before(platform.Release26_3) {
		return true
	}
	if scope.Topology.Inventory == nil {
		isInstalled, err := host.Exists(memcachedPath)
		return isInstalled || err != nil
	}

	proxies := scope.Topology.NodesWith(platform.ComponentProxy)
	return len(proxies) > 0 && proxies[0].Name == node.Name
}

// observeMovablePort is like observePortAndErrors, but connects to the port that LDAP names in place of the target's.
func observeMovablePort(ctx context.Context, host checks.Host, target checks.Target[portProtocol]) (portReply, error) {
	port := target.Ask.Port

	ldapCtx, cancel := checks.WithTimeFraction(ctx, 0.8)
	defer cancel()
	moved, ldapErr := movedports.Read(ldapCtx, host, port)

	ctx, cancel = context.WithTimeout(ctx, smtpGreetingTimeout)
	defer cancel()

	reply, err := observePortAndErrors(ctx, host, moveTarget(target, moved[port]))
	reply.MovedTo, reply.MayHaveMoved = moved[port], ldapErr != nil
	return reply, err
}

// moveTarget returns the target on another port, or the target itself if that port is 0.
func moveTarget(target checks.Target[portProtocol], port int) checks.Target[portProtocol] {
	address, _, err := net.SplitHostPort(target.Address)
	if port == 0 || err != nil {
		return target
	}

	target.Name = checks.LocalPortRef(target.Node, port).Target()
	target.Address = net.JoinHostPort(address, strconv.Itoa(port))
	target.Ask.movedFrom, target.Ask.Port = target.Ask.Port, port
	return target
}

// observePortAndErrors returns the reply of a port, and the fatal lines of a server that accepts connections in vain.
func observePortAndErrors(ctx context.Context, host checks.Host, target checks.Target[portProtocol]) (portReply, error) {
	contact, err := observePort(ctx, host, target)
	reply := portReply{Contact: contact, IsTimeoutNoted: contact.HasTimedOut()}
	timeouts.NoteReply(ctx, target.Ask.owner(), replyOf(contact))

	isUnresponsive := slices.Contains([]peer.ContactState{peer.HungUp, peer.AcceptsButSilent, peer.ConnectionBroken}, contact.State)
	if unit := target.Ask.owner(); isUnresponsive && unit != "" {
		// The logs must not make the probe miss its deadline.
		ctx, cancel := checks.WithTimeFraction(ctx, 0.5)
		defer cancel()
		reply.ErrorLines = errorlines.RecentFatal(ctx, host, errorlines.SourceOf(programs.ByUnit(unit)), fatalLinesPeriod)
	}
	return reply, err
}

// observePort connects to a port of the local node, and returns whether the server replies in the expected protocol.
func observePort(ctx context.Context, host checks.Host, target checks.Target[portProtocol]) (peer.Contact, error) {
	if target.Address == "" {
		return peer.Contact{}, checks.ErrNoAddress
	}

	protocol := target.Ask
	if protocol.Port != smtpPort {
		shortCtx, cancel := context.WithTimeout(ctx, portReplyTimeout)
		defer cancel()
		ctx = shortCtx
	}
	ctx, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()

	conn, err := host.Network.Dial(ctx, "tcp", target.Address)
	if err != nil {
		return peer.ClassifyDialError(ctx, err)
	}
	defer conn.Close()

	if protocol.TLS {
		tlsConn := tls.Client(conn, &tls.Config{InsecureSkipVerify: true}) // No secret is sent.
		contact, err := tryTLSHandshake(ctx, tlsConn)
		if protocol.ReplyPrefix == "" || contact.State != peer.Open || err != nil {
			return contact, err
		}
		conn = tlsConn
	}
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	if _, err := io.WriteString(conn, protocol.Request); err != nil {
		return peer.ClassifyIOError(ctx, err)
	}
	_, contact, err := peer.ReadGreeting(ctx, bufio.NewReader(conn), protocol.ReplyPrefix)
	return contact, err
}

// tryTLSHandshake returns the connection outcome peer.Open if the server speaks TLS, even if it rejects the handshake
// with an alert.
func tryTLSHandshake(ctx context.Context, conn *tls.Conn) (peer.Contact, error) {
	err := conn.HandshakeContext(ctx)
	if _, isNotTLS := errors.AsType[tls.RecordHeaderError](err); isNotTLS {
		return peer.Contact{State: peer.WrongProtocol, Words: "no TLS"}, nil
	}
	if opErr, ok := errors.AsType[*net.OpError](err); ok && opErr.Op == "remote error" {
		return peer.Contact{State: peer.Open}, nil
	}
	return peer.ClassifyIOError(ctx, err)
}
