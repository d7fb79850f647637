package mail

import (
	"bufio"
	"context"
	"errors"
	"io/fs"
	"net"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/runstate"
)

// daemonReplyTimeout limits the wait for a reply from a daemon on the same node. It is long enough for a busy daemon.
const daemonReplyTimeout = 10 * time.Second

// isStarting reports whether a daemon is still starting, given the outcome of a conversation with it that has failed.
func isStarting(ctx context.Context, host checks.Host, daemon *programs.Program, contact peer.Contact) bool {
	if daemon.Unit == "" {
		return false
	}

	node, _ := runstate.Read(ctx, host, daemon) // If the state is unknown, the failure stands.
	node.IsRefusing[daemon.Unit] = contact.State == peer.Refused
	return node.StatusOf(daemon).State == runstate.Starting
}

// dialFunc opens a connection, like [checks.Network.Dial].
type dialFunc func(ctx context.Context, protocol, address string) (net.Conn, error)

// handshakeFunc performs the first exchange of a protocol on an open connection, and returns the outcome.
type handshakeFunc func(context.Context, net.Conn) (peer.Contact, error)

// dialAndHandshake connects to a daemon and returns the outcome of the handshake.
// A missing Unix socket counts as a refused connection.
func dialAndHandshake(
	ctx context.Context, dial dialFunc, protocol, address string, handshake handshakeFunc,
) (peer.Contact, error) {
	return dialAndHandshakeWithin(ctx, daemonReplyTimeout, dial, protocol, address, handshake)
}

// dialAndHandshakeWithin is like dialAndHandshake with another time limit.
func dialAndHandshakeWithin(
	ctx context.Context, timeout time.Duration, dial dialFunc, protocol, address string, handshake handshakeFunc,
) (peer.Contact, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	conn, err := dial(ctx, protocol, address)
	if errors.Is(err, fs.ErrNotExist) {
		return peer.Contact{State: peer.Refused}, nil
	}
	if err != nil {
		return peer.ClassifyDialError(ctx, err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	return handshake(ctx, conn)
}

// expectGreeting reads one line and reports the connection as open if the line starts with the given prefix.
// If the peer speaks another protocol, the returned outcome includes serverKind, which names the expected server.
func expectGreeting(ctx context.Context, conn net.Conn, prefix, serverKind string) (peer.Contact, error) {
	_, contact, err := peer.ReadGreeting(ctx, bufio.NewReader(conn), prefix)
	if contact.State == peer.WrongProtocol {
		contact.Words = serverKind
	}
	return contact, err
}
