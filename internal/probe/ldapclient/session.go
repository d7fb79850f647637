// Package ldapclient is the LDAP client of all probes. It limits every wait and the size of every response, and decides
// which servers may get a password.
package ldapclient

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"time"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/dial"
)

// These constants limit the data that an LDAP server may send. Real responses to the probes have a few kilobytes.
// The library's own limits are 2 GiB and a thousand levels of nesting, and it copies the data at each level.
const (
	MaxConnectionBytes = 4 << 20
	maxPacketBytes     = 1 << 18 // A decoded packet can take a hundred times its size in memory.
	maxPacketNesting   = 32
)

// The BER decoder's limits are global variables. They are set at startup, before any goroutine can read them.
func init() {
	ber.MaxPacketLengthBytes = maxPacketBytes
	ber.MaxNestingDepth = maxPacketNesting
}

// ErrTooMuchData ends a session in which the server has sent more than [MaxConnectionBytes].
var ErrTooMuchData = fmt.Errorf("the server sent more than %d bytes", MaxConnectionBytes)

// ErrHandshake is part of every error of a TLS handshake.
var ErrHandshake = errors.New("the TLS handshake failed")

// An errorRecordingConn remembers its first read error, because the LDAP library keeps at most the text of that error.
type errorRecordingConn struct {
	*dial.LimitedConn
	firstReadError atomic.Pointer[error]
}

func (c *errorRecordingConn) Read(p []byte) (int, error) {
	n, err := c.LimitedConn.Read(p)

	// net.ErrClosed means that this program closed the connection, so that error is not recorded as the cause of a
	// failure.
	if err != nil && !errors.Is(err, net.ErrClosed) {
		c.firstReadError.CompareAndSwap(nil, &err)
	}
	return n, err
}

// A Session is a connection to one LDAP server. It limits waits with the socket's deadline, and not with the
// timeouts of the LDAP library. Those timeouts do not cover the TLS handshake, and make every other request wait twice
// as long as configured.
type Session struct {
	// deadlineCtx is the context whose deadline currently limits the wait for responses.
	deadlineCtx context.Context
	socket      *errorRecordingConn
	// conn is the library's client. It is nil until it has been started.
	conn *ldap.Conn
	// peerCertificate is the certificate, in DER form, with which the server completed the TLS handshake.
	peerCertificate []byte
	// ConnectionErr is the error of the last [Session.Read] that got no response.
	ConnectionErr    error
	stopContextWatch func() bool
}

// NewSession returns a session over conn, which is closed when ctx ends.
func NewSession(ctx context.Context, conn net.Conn) *Session {
	socket := &errorRecordingConn{LimitedConn: dial.Limit(conn, MaxConnectionBytes, ErrTooMuchData)}
	return &Session{socket: socket, stopContextWatch: context.AfterFunc(ctx, func() { conn.Close() })}
}

// UseDeadlineOf limits the wait for all further responses to the deadline of ctx.
func (s *Session) UseDeadlineOf(ctx context.Context) {
	s.deadlineCtx = ctx
	deadline, _ := ctx.Deadline()
	_ = s.socket.SetDeadline(deadline) // SetDeadline fails only on a closed connection.
}

// ClearDeadline keeps an idle session open. The library always waits for the next response, so a deadline that passes
// would end the session.
func (s *Session) ClearDeadline() { _ = s.socket.SetDeadline(time.Time{}) }

// LocalAddress returns this machine's end of the connection, as "ADDRESS:PORT".
func (s *Session) LocalAddress() string { return s.socket.LocalAddr().String() }

// Close ends the session.
func (s *Session) Close() {
	s.stopContextWatch()

	// The socket is closed first, because the library's Close would otherwise wait for a pending read.
	s.socket.Close()
	if s.conn != nil {
		s.conn.Close()
	}
}

// underlyingError returns the socket's first read error in place of err, because that read error is what broke the
// connection. It returns err unchanged if err is nil or no read has failed.
func (s *Session) underlyingError(err error) error {
	if readErr := s.socket.firstReadError.Load(); err != nil && readErr != nil {
		return *readErr
	}
	return err
}

// ClassifyConnectionError returns how an exchange with the server ended.
// Like peer.ClassifyIOError, it returns an error only if the failure is not the server's fault.
func (s *Session) ClassifyConnectionError(err error) (peer.Contact, error) {
	err = s.underlyingError(err)

	// The library's own timeout can be recognized only by its text.
	if err != nil && strings.Contains(err.Error(), "ldap: connection timed out") {
		return peer.Contact{State: peer.AcceptsButSilent}, nil
	}
	return peer.ClassifyIOError(s.deadlineCtx, err)
}

// ToProbeError returns the reason why a request failed with err.
func (s *Session) ToProbeError(err error) checks.ProbeError {
	if IsRefusal(err) {
		return checks.ClassifyError(err)
	}

	contact, localErr := s.ClassifyConnectionError(err)
	if contact.State == peer.AcceptsButSilent {
		return checks.ProbeError{Code: checks.CodeTimeout}
	}
	return checks.ClassifyError(cmp.Or(localErr, s.underlyingError(err)))
}

// StartWithStartTLS requests StartTLS, starts the library's client and returns the server's certificate.
// If the server refuses StartTLS, it starts an unencrypted client and returns the refusal.
// The function beforeHandshake may be nil.
//
// The library's own StartTLS is not used, because it accepts a response to any request and has no handshake timeout.
func (s *Session) StartWithStartTLS(
	serverName string, roots *x509.CertPool, beforeHandshake func(*Session),
) (*peer.Certificate, error) {
	var conn net.Conn = s.socket
	var certificate *peer.Certificate

	err := s.requestStartTLS()
	if err == nil && beforeHandshake != nil {
		beforeHandshake(s)
	}
	if err == nil {
		conn, certificate, err = s.HandshakeTLS(serverName, roots)
	}

	if isEncrypted := err == nil; isEncrypted || IsRefusal(err) {
		s.startClient(conn, isEncrypted)
	}
	return certificate, err
}

// StartWithTLS completes the TLS handshake, starts the library's client and returns the server's certificate.
func (s *Session) StartWithTLS(serverName string, roots *x509.CertPool) (*peer.Certificate, error) {
	conn, certificate, err := s.HandshakeTLS(serverName, roots)
	if err == nil {
		s.startClient(conn, true)
	}
	return certificate, err
}

// StartUnencrypted starts the library's client without TLS.
func (s *Session) StartUnencrypted() { s.startClient(s.socket, false) }

func (s *Session) startClient(conn net.Conn, isEncrypted bool) {
	s.conn = ldap.NewConn(conn, isEncrypted)
	s.conn.Start()
}

// startTLSRequest is the BER encoding of a StartTLS request with message ID 1 (RFC 4511, section 4.14).
const startTLSRequest = "\x30\x1d\x02\x01\x01\x77\x18\x80\x16" + "1.3.6.1.4.1.1466.20037"

// requestStartTLS sends the StartTLS request and reads exactly its response, leaving the TLS handshake unread.
func (s *Session) requestStartTLS() error {
	if _, err := io.WriteString(s.socket, startTLSRequest); err != nil {
		return err
	}

	response, err := ber.ReadPacket(s.socket)
	if err != nil {
		return fmt.Errorf("no valid response to StartTLS: %w", err)
	}
	if len(response.Children) < 2 || response.Children[0].Value != int64(1) {
		return errors.New("the response to StartTLS belongs to another request")
	}
	return ldap.GetLDAPError(response)
}

// HandshakeTLS returns the encrypted connection and the examined certificate. It accepts any certificate, so that the
// judge can report its faults. [Server.Authenticate] keeps passwords away from a server that it does not authenticate.
func (s *Session) HandshakeTLS(serverName string, roots *x509.CertPool) (net.Conn, *peer.Certificate, error) {
	config := &tls.Config{
		ServerName:         serverName,
		InsecureSkipVerify: true, // The certificate is examined after the handshake.
	}
	conn := tls.Client(s.socket, config)
	if err := conn.HandshakeContext(s.deadlineCtx); err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrHandshake, err)
	}

	chain := conn.ConnectionState().PeerCertificates
	if len(chain) > 0 {
		s.peerCertificate = chain[0].Raw
	}

	certificate := peer.ExamineCertificate(chain, serverName, roots)
	return conn, &certificate, nil
}
