package dial

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// MaxReceivedBytes limits what a server may send in one dialogue, including its certificates.
const MaxReceivedBytes = 256 << 10

// ErrTooLong is the error of a read beyond a connection's limit.
var ErrTooLong = errors.New("the response is too long")

// An Endpoint is a port, and the way in which a connection to it starts.
type Endpoint struct {
	Address netip.AddrPort
	// HasTLS is set if TLS starts with the first byte.
	HasTLS bool `json:",omitempty"`
	// HasProxyProtocol is set if the server expects the header of a load balancer.
	HasProxyProtocol bool `json:",omitempty"`
}

// An Outcome says how a dialogue with an endpoint ended.
type Outcome struct {
	peer.Contact
	// RefusesOurTLS is set if the server rejected the handshake by its policy, for example for the lack of a client
	// certificate or of a common cipher. Other clients may succeed.
	RefusesOurTLS bool `json:",omitempty"`
}

// Connect opens a connection, and leaves TLS to the caller.
func (e Endpoint) Connect(ctx context.Context, network checks.Network) (net.Conn, error) {
	socket, err := network.Dial(ctx, "tcp", e.Address.String())
	if err == nil && e.HasProxyProtocol {
		// This header makes the server use the real addresses (section 2.1 of HAProxy's proxy-protocol.txt).
		// If the write fails, so does the caller's first one.
		_, _ = io.WriteString(socket, "PROXY UNKNOWN\r\n")
	}
	return socket, err
}

// Converse connects to the endpoint and runs a dialogue, which must send no secret. It returns an error only if the cause
// was on our side.
func (e Endpoint) Converse(
	ctx context.Context, network checks.Network, serverName string, timeout time.Duration, dialogue func(net.Conn) error,
) (Outcome, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	socket, err := e.Connect(ctx, network)
	if err != nil {
		contact, err := peer.ClassifyDialError(ctx, err)
		return Outcome{Contact: contact}, err
	}
	defer socket.Close()
	defer context.AfterFunc(ctx, func() { socket.Close() })()

	var conn net.Conn = Limit(socket, MaxReceivedBytes, ErrTooLong)
	if e.HasTLS {
		conn = UnverifiedTLS(conn, serverName)
	}
	return ClassifyDialogueError(ctx, dialogue(conn))
}

// UnverifiedTLS returns a TLS client that accepts any certificate. A caller that sends a secret must verify it first.
func UnverifiedTLS(conn net.Conn, serverName string) *tls.Conn {
	return tls.Client(conn, &tls.Config{ServerName: serverName, InsecureSkipVerify: true})
}

// An UnexpectedReplyError names the protocol that a server did not speak. It holds none of the server's words.
type UnexpectedReplyError string

func (e UnexpectedReplyError) Error() string { return "the peer is no " + string(e) }

// ClassifyDialogueError returns the outcome of a dialogue that ended with err, which may be nil. It returns an error only
// if the cause was on our side.
func ClassifyDialogueError(ctx context.Context, err error) (Outcome, error) {
	if protocol, ok := errors.AsType[UnexpectedReplyError](err); ok {
		return Outcome{State: peer.WrongProtocol, Words: string(protocol)}, nil
	}
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return Outcome{State: peer.WrongProtocol, Words: "TLS server"}, nil
	}

	contact, probeErr := peer.ClassifyIOError(ctx, err)

	// crypto/tls does not export its alerts. A server sends "internal error" if it cannot load its certificate.
	alert, ok := errors.AsType[*net.OpError](err)
	isPolicy := ok && alert.Op == "remote error" && alert.Err.Error() != "tls: internal error"
	return Outcome{Contact: contact, RefusesOurTLS: isPolicy}, probeErr
}

// SendRequest returns the response without reading its body. A caller that does not want the body closes the connection
// instead, because closing the body would read it.
func SendRequest(conn net.Conn, request *http.Request) (*http.Response, error) {
	if err := request.Write(conn); err != nil {
		return nil, err
	}

	reader := bufio.NewReader(conn)
	if _, err := reader.Peek(1); err != nil {
		return nil, err
	}
	response, err := http.ReadResponse(reader, request)
	if err != nil {
		return nil, UnexpectedReplyError("web server")
	}
	return response, nil
}
