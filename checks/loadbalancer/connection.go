package loadbalancer

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// maxRecordedReplyBytes limits the length of a server's reply that is recorded.
const maxRecordedReplyBytes = 100

// dialTCP returns a connection to address that is closed when ctx ends, and a function that closes it earlier.
func dialTCP(ctx context.Context, network checks.Network, address string) (net.Conn, func(), error) {
	conn, err := network.Dial(ctx, "tcp", address)
	if err != nil {
		return nil, nil, err
	}

	stopWatching := context.AfterFunc(ctx, func() { conn.Close() })
	closeConn := func() {
		stopWatching()
		conn.Close()
	}
	return conn, closeConn, nil
}

// unverifiedTLSConfig returns a client configuration for serverName that accepts any certificate.
// The probes send no secrets, and certificates are judged separately.
func unverifiedTLSConfig(serverName string) *tls.Config {
	return &tls.Config{ServerName: serverName, InsecureSkipVerify: true} // The probes send no secrets.
}

// classifyConnectionError converts an error on an established connection into a connection outcome.
// If the server replied to a TLS handshake in plain text, the outcome quotes the first bytes of that reply.
func classifyConnectionError(ctx context.Context, err error) (peer.Contact, error) {
	if notTLS, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return peer.Contact{State: peer.WrongProtocol, Words: truncateReply(notTLS.RecordHeader[:])}, nil
	}
	return peer.ClassifyIOError(ctx, cmp.Or(ctx.Err(), err))
}

// truncateReply returns the first maxRecordedReplyBytes of a reply as valid UTF-8.
func truncateReply(reply []byte) string {
	return strings.ToValidUTF8(string(reply[:min(len(reply), maxRecordedReplyBytes)]), "")
}
