package directory

// This file decides whether an LDAP server may get a password. By default Carbonio uses no TLS towards LDAP, so slapd
// often has a certificate for the public host name only. A server is therefore authenticated in any of three ways:
//
//   - It is this node's own slapd, and root or zextras listens on its socket.
//   - It completes the TLS handshake with exactly the certificate that is deployed on this node.
//   - It completes the TLS handshake with a certificate that is valid for its name.

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

const (
	// socketPath is where Carbonio's slapd listens for local clients (source: ldapmmrtool.pl in carbonio-core-utils).
	socketPath = "/run/carbonio/run/ldapi"
	slapdUser  = "zextras"
)

// deployedCertificatePaths lists the files to which "zmcertmgr deploycrt" copies the node's certificate, whatever the
// node's components are. The certificates of single mail domains are left out, because a customer may hold their keys.
var deployedCertificatePaths = []string{
	"/opt/zextras/conf/slapd.crt",
	"/opt/zextras/conf/smtpd.crt",
	"/opt/zextras/conf/nginx.crt",
}

// codeUnauthenticatedServer means that a password was not sent, because the server did not prove its identity.
const codeUnauthenticatedServer checks.ErrorCode = "unauthenticated"

// An unauthenticatedServerError is the reason why a password was not sent to a server.
type unauthenticatedServerError struct{ reason string }

func (e unauthenticatedServerError) Error() string {
	return "the password was not sent, because " + e.reason
}

// ProbeErrorCode lets [checks.ClassifyError] keep the kind of the error.
func (unauthenticatedServerError) ProbeErrorCode() checks.ErrorCode { return codeUnauthenticatedServer }

func isUnauthenticatedServer(err error) bool { return errors.As(err, new(unauthenticatedServerError)) }

// readDeployedCertificates returns the node's own certificates in DER form, without the CAs that follow them in their
// files. A file that cannot be read authenticates nobody.
func readDeployedCertificates(host checks.Host) [][]byte {
	var certificates [][]byte
	for _, path := range deployedCertificatePaths {
		content, _ := host.ReadFile(path)
		if parsed, err := peer.ParseCertificates(content); err == nil && len(parsed) > 0 {
			certificates = append(certificates, parsed[0].Raw)
		}
	}
	return certificates
}

// dialSocket connects to this node's slapd, but only if root or zextras listens on the socket.
func dialSocket(ctx context.Context, host checks.Host) (net.Conn, error) {
	// With the option --root, the files are those of another machine, and must not be used with this one's socket.
	if _, err := fs.Stat(host.Files, socketPath[1:]); err != nil {
		return nil, err
	}

	host.Network = slapdUserNetwork{Network: host.Network, dialAsUser: host.DialAsUser}
	return peer.OwnerVerifyingLocalDialer(host, slapdUser).Dial(ctx, "unix", socketPath)
}

// A slapdUserNetwork connects to a socket as zextras if the socket's mode keeps root out. That can happen under the
// packaged unit, where root lacks CAP_DAC_OVERRIDE.
type slapdUserNetwork struct {
	checks.Network
	dialAsUser func(ctx context.Context, user, socketPath string) (net.Conn, error)
}

func (n slapdUserNetwork) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := n.Network.Dial(ctx, network, address)
	if errors.Is(err, fs.ErrPermission) && n.dialAsUser != nil {
		return n.dialAsUser(ctx, slapdUser, address)
	}
	return conn, err
}

// switchToSocket replaces the session of this node's own server by one through its socket, and reports whether it did.
func (p *sessionPool) switchToSocket(server *serverState) bool {
	if server.Name != p.localNode {
		return false
	}

	conn, err := dialSocket(p.connectCtx, p.host)
	if err != nil {
		server.socketErr = err
		return false
	}

	if server.session != nil {
		server.session.close()
	}
	server.session = newLDAPSession(p.sessionCtx, conn)
	server.session.useDeadlineOf(p.connectCtx)
	server.session.startClient(server.session.socket, false)
	return true
}

// connectAuthenticated opens a session over which the server may get passwords. Unlike connect, it does not need
// port 389 of this node's own server.
func (p *sessionPool) connectAuthenticated(server *serverState) error {
	if p.switchToSocket(server) {
		return nil
	}
	if !p.connectToPort(p.host.Network, server) {
		return errors.New(server.connectionError().String())
	}
	return server.verifyIdentity()
}

// verifyIdentity returns an error unless the session on port 389 has authenticated the server.
// Passwords may be sent over that session only after this verification has succeeded.
func (s *serverState) verifyIdentity() error {
	reason := s.describeMissingIdentity(time.Now())
	if reason == "" {
		return nil
	}

	if s.socketErr != nil && !errors.Is(s.socketErr, fs.ErrNotExist) {
		reason += ", and the socket cannot be used: " + s.socketErr.Error()
	}
	return unauthenticatedServerError{reason}
}

// describeMissingIdentity returns why the session on port 389 does not authenticate the server, or "" if it does.
func (s *serverState) describeMissingIdentity(at time.Time) string {
	certificate := s.LDAP.Certificate

	switch {
	case s.Unconfirmed:
		return "the server is not listed in /etc/hosts or another local file"
	case certificate == nil:
		return "the connection is not encrypted"
	case s.HasDeployedCertificate, s.certificateFault(certificate, at) == "":
		return ""
	}
	return "the certificate " + certificate.DescribeFault(at, s.Name)
}
