package directory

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
	maxConnectionBytes = 4 << 20
	maxPacketBytes     = 1 << 18 // A decoded packet can take a hundred times its size in memory.
	maxPacketNesting   = 32
	maxSearchResults   = 100
)

// The BER decoder's limits are global variables. They are set at startup, before any goroutine can read them.
func init() {
	ber.MaxPacketLengthBytes = maxPacketBytes
	ber.MaxNestingDepth = maxPacketNesting
}

var errTooMuchData = fmt.Errorf("the server sent more than %d bytes", maxConnectionBytes)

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

// An ldapSession is a connection to one LDAP server. It limits waits with the socket's deadline, and not with the
// timeouts of the LDAP library. Those timeouts do not cover the TLS handshake, and make every other request wait twice
// as long as configured.
type ldapSession struct {
	// deadlineCtx is the context whose deadline currently limits the wait for responses.
	deadlineCtx context.Context
	socket      *errorRecordingConn
	// conn is the library's client. It is nil until startClient has run.
	conn *ldap.Conn
	// peerCertificate is the certificate, in DER form, with which the server completed the TLS handshake.
	peerCertificate []byte
	// connectionErr is the error of the last search that got no response.
	connectionErr    error
	stopContextWatch func() bool
}

// newLDAPSession returns a session over conn, which is closed when ctx ends.
func newLDAPSession(ctx context.Context, conn net.Conn) *ldapSession {
	socket := &errorRecordingConn{LimitedConn: dial.Limit(conn, maxConnectionBytes, errTooMuchData)}
	return &ldapSession{socket: socket, stopContextWatch: context.AfterFunc(ctx, func() { conn.Close() })}
}

// useDeadlineOf limits the wait for all further responses to the deadline of ctx.
func (s *ldapSession) useDeadlineOf(ctx context.Context) {
	s.deadlineCtx = ctx
	deadline, _ := ctx.Deadline()
	_ = s.socket.SetDeadline(deadline) // SetDeadline fails only on a closed connection.
}

// clearDeadline keeps an idle session open. The library always waits for the next response, so a deadline that passes
// would end the session.
func (s *ldapSession) clearDeadline() { _ = s.socket.SetDeadline(time.Time{}) }

func (s *ldapSession) close() {
	s.stopContextWatch()

	// The socket is closed first, because the library's Close would otherwise wait for a pending read.
	s.socket.Close()
	if s.conn != nil {
		s.conn.Close()
	}
}

// underlyingError returns the socket's first read error in place of err, because that read error is what broke the
// connection. It returns err unchanged if err is nil or no read has failed.
func (s *ldapSession) underlyingError(err error) error {
	if readErr := s.socket.firstReadError.Load(); err != nil && readErr != nil {
		return *readErr
	}
	return err
}

// classifyConnectionError returns how an exchange with the server ended.
// Like peer.ClassifyIOError, it returns an error only if the failure is not the server's fault.
func (s *ldapSession) classifyConnectionError(err error) (peer.Contact, error) {
	err = s.underlyingError(err)

	// The library's own timeout can be recognized only by its text.
	if err != nil && strings.Contains(err.Error(), "ldap: connection timed out") {
		return peer.Contact{State: peer.AcceptsButSilent}, nil
	}
	return peer.ClassifyIOError(s.deadlineCtx, err)
}

// toProbeError returns the reason why a request failed with err.
func (s *ldapSession) toProbeError(err error) checks.ProbeError {
	if isServerRefusal(err) {
		return checks.ClassifyError(err)
	}

	contact, localErr := s.classifyConnectionError(err)
	if contact.State == peer.AcceptsButSilent {
		return checks.ProbeError{Code: checks.CodeTimeout}
	}
	return checks.ClassifyError(cmp.Or(localErr, s.underlyingError(err)))
}

// startClientWithStartTLS requests StartTLS, starts the library's client and returns the server's certificate.
// If the server refuses StartTLS, it starts an unencrypted client and returns the refusal.
// The function beforeHandshake may be nil.
//
// The library's own StartTLS is not used, because it accepts a response to any request and has no handshake timeout.
func (s *ldapSession) startClientWithStartTLS(
	serverName string, roots *x509.CertPool, beforeHandshake func(*ldapSession),
) (*peer.Certificate, error) {
	var conn net.Conn = s.socket
	var certificate *peer.Certificate

	err := s.requestStartTLS()
	if err == nil && beforeHandshake != nil {
		beforeHandshake(s)
	}
	if err == nil {
		conn, certificate, err = s.handshakeTLS(serverName, roots)
	}

	if isEncrypted := err == nil; isEncrypted || isServerRefusal(err) {
		s.startClient(conn, isEncrypted)
	}
	return certificate, err
}

func (s *ldapSession) startClient(conn net.Conn, isEncrypted bool) {
	s.conn = ldap.NewConn(conn, isEncrypted)
	s.conn.Start()
}

// startTLSRequest is the BER encoding of a StartTLS request with message ID 1 (RFC 4511, section 4.14).
const startTLSRequest = "\x30\x1d\x02\x01\x01\x77\x18\x80\x16" + "1.3.6.1.4.1.1466.20037"

// requestStartTLS sends the StartTLS request and reads exactly its response, leaving the TLS handshake unread.
func (s *ldapSession) requestStartTLS() error {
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

// handshakeTLS returns the encrypted connection and the examined certificate. It accepts any certificate, so that the
// judge can report its faults. verifyIdentity keeps passwords away from a server that it does not authenticate.
func (s *ldapSession) handshakeTLS(serverName string, roots *x509.CertPool) (net.Conn, *peer.Certificate, error) {
	config := &tls.Config{
		ServerName:         serverName,
		InsecureSkipVerify: true, //nolint:gosec // The certificate is examined after the handshake.
	}
	conn := tls.Client(s.socket, config)
	if err := conn.HandshakeContext(s.deadlineCtx); err != nil {
		return nil, nil, fmt.Errorf("the TLS handshake failed: %w", err)
	}

	chain := conn.ConnectionState().PeerCertificates
	if len(chain) > 0 {
		s.peerCertificate = chain[0].Raw
	}

	certificate := peer.ExamineCertificate(chain, serverName, roots)
	return conn, &certificate, nil
}

// anyEntryFilter is the LDAP filter that matches every entry.
const anyEntryFilter = "(objectClass=*)"

func newSearchRequest(base string, scope int, filter string, attributes ...string) *ldap.SearchRequest {
	return ldap.NewSearchRequest(base, scope, ldap.NeverDerefAliases, maxSearchResults, 0, false, filter, attributes, nil)
}

// search returns the matching entries, or the reason why the search failed.
func (s *ldapSession) search(base string, scope int, filter string, attributes ...string) ([]*ldap.Entry, checks.ProbeError) {
	result, err := s.conn.Search(newSearchRequest(base, scope, filter, attributes...))

	// The root DSE always exists, so an empty result means that the login may not read it.
	rootDSEIsHidden := err == nil && base == "" && len(result.Entries) == 0
	if rootDSEIsHidden || isAccessDenied(err) {
		return nil, checks.ProbeError{
			Code:  checks.CodePermissionDenied,
			Words: cmp.Or(base, "the root DSE") + " cannot be read with this login",
		}
	}

	if err != nil {
		if !isServerRefusal(err) {
			s.connectionErr = err
		}
		return nil, s.toProbeError(err)
	}
	return result.Entries, checks.ProbeError{}
}

// entryExists reports whether the server has an entry with the DN.
func (s *ldapSession) entryExists(dn string) (bool, error) {
	// The attribute list "1.1" requests no attributes (RFC 4511, section 4.5.1.8).
	request := newSearchRequest(dn, ldap.ScopeBaseObject, anyEntryFilter, "1.1")
	request.SizeLimit = 1

	_, err := s.conn.Search(request)
	if isNoSuchObject(err) {
		return false, nil
	}
	return err == nil, err
}

// addEntry writes an entry that has only a common name and a description.
func (s *ldapSession) addEntry(dn, name, description string) error {
	request := ldap.NewAddRequest(dn, nil)
	request.Attribute("objectClass", []string{"organizationalRole"})
	request.Attribute("cn", []string{name})
	request.Attribute("description", []string{description})
	return s.conn.Add(request)
}

func (s *ldapSession) deleteEntry(dn string) error { return s.conn.Del(ldap.NewDelRequest(dn, nil)) }

// serverResultCode returns the LDAP result code with which the server refused a request.
// It returns 0 if err is nil or did not come from the server.
func serverResultCode(err error) uint16 {
	if ldapErr, ok := errors.AsType[*ldap.Error](err); ok && ldapErr.ResultCode < ldap.ErrorNetwork {
		return ldapErr.ResultCode
	}
	return 0
}

// isServerRefusal reports whether err is an error response from the server, as opposed to a broken connection.
func isServerRefusal(err error) bool { return serverResultCode(err) != 0 }

func isNoSuchObject(err error) bool { return ldap.IsErrorWithCode(err, ldap.LDAPResultNoSuchObject) }

// isAccessDenied reports whether err means that the login may not read an entry.
// That includes "no such object", because a server hides the entries that a login may not read.
func isAccessDenied(err error) bool {
	return ldap.IsErrorAnyOf(err,
		ldap.LDAPResultNoSuchObject,
		ldap.LDAPResultInsufficientAccessRights,
		ldap.LDAPResultStrongAuthRequired,
		ldap.LDAPResultInappropriateAuthentication,
		ldap.LDAPResultOperationsError,
	)
}
