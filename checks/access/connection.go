package access

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/netip"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/dial"
)

const (
	// replyTimeout limits a dialogue that needs only a program on this node.
	replyTimeout = 5 * time.Second
	// maxReceivedBytes limits what a server may send on one connection, including its certificates.
	maxReceivedBytes = 256 << 10
)

var errTooLong = errors.New("the response is too long")

// An endpoint is a port on the local node, and the way in which a connection to it starts.
type endpoint struct {
	Address netip.AddrPort
	// HasTLS is set if TLS starts with the first byte.
	HasTLS bool `json:",omitempty"`
	// HasProxyProtocol is set if the server expects the header of a load balancer.
	HasProxyProtocol bool `json:",omitempty"`
}

// An outcome says how a dialogue with an endpoint ended.
type outcome struct {
	peer.Contact
	// RefusesOurTLS is set if the server rejected the handshake by its policy, for example for the lack of a client
	// certificate or of a common cipher. Other clients may succeed.
	RefusesOurTLS bool `json:",omitempty"`
}

// hasTimedOut reports whether the server did not respond in time, which an overload of this machine can cause.
func hasTimedOut(contact peer.Contact) bool {
	return contact.State == peer.NoResponse || contact.State == peer.AcceptsButSilent
}

// converse connects to the endpoint and runs a dialogue. It returns an error only if the cause was on our side.
func (e endpoint) converse(
	ctx context.Context, network checks.Network, serverName string, timeout time.Duration, dialogue func(net.Conn) error,
) (outcome, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	socket, err := network.Dial(ctx, "tcp", e.Address.String())
	if err != nil {
		contact, err := peer.ClassifyDialError(ctx, err)
		return outcome{Contact: contact}, err
	}
	defer socket.Close()
	defer context.AfterFunc(ctx, func() { socket.Close() })()

	if e.HasProxyProtocol {
		// This header makes the server use the real addresses (section 2.1 of HAProxy's proxy-protocol.txt).
		if _, err := io.WriteString(socket, "PROXY UNKNOWN\r\n"); err != nil {
			return classifyDialogueError(ctx, err)
		}
	}

	var conn net.Conn = dial.Limit(socket, maxReceivedBytes, errTooLong)
	if e.HasTLS {
		conn = tls.Client(conn, unverifiedTLSConfig(serverName))
	}
	return classifyDialogueError(ctx, dialogue(conn))
}

func unverifiedTLSConfig(serverName string) *tls.Config {
	return &tls.Config{ServerName: serverName, InsecureSkipVerify: true} //nolint:gosec // No secret is sent, and other checks judge certificates.
}

// An unexpectedReplyError names the protocol that a server did not speak. It holds none of the server's words.
type unexpectedReplyError string

func (e unexpectedReplyError) Error() string { return "the peer is no " + string(e) }

func classifyDialogueError(ctx context.Context, err error) (outcome, error) {
	if protocol, ok := errors.AsType[unexpectedReplyError](err); ok {
		return outcome{Contact: peer.Contact{State: peer.WrongProtocol, Words: string(protocol)}}, nil
	}
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return outcome{Contact: peer.Contact{State: peer.WrongProtocol, Words: "TLS server"}}, nil
	}

	contact, probeErr := peer.ClassifyIOError(ctx, err)

	// crypto/tls does not export its alerts. A server sends "internal error" if it cannot load its certificate.
	alert, ok := errors.AsType[*net.OpError](err)
	isPolicy := ok && alert.Op == "remote error" && alert.Err.Error() != "tls: internal error"
	return outcome{Contact: contact, RefusesOurTLS: isPolicy}, probeErr
}
