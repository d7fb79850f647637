package ldapclient

// This file decides whether an LDAP server may get a password. By default Carbonio uses no TLS towards LDAP, so slapd
// often has a certificate for the public host name only. A server is therefore authenticated in any of three ways:
//
//   - It is this node's own slapd, and root or zextras listens on its socket.
//   - It completes the TLS handshake with exactly the certificate that is deployed on this node.
//   - It completes the TLS handshake with a certificate that is valid for its name.

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"net"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

const (
	// SocketPath is where Carbonio's slapd listens for local clients (source: ldapmmrtool.pl in carbonio-core-utils).
	SocketPath = "/run/carbonio/run/ldapi"
	// ServerUser is the user as which slapd runs.
	ServerUser = "zextras"
)

// deployedCertificatePaths lists the files to which "zmcertmgr deploycrt" copies the node's certificate, whatever the
// node's components are. The certificates of single mail domains are left out, because a customer may hold their keys.
var deployedCertificatePaths = []string{
	"/opt/zextras/conf/slapd.crt",
	"/opt/zextras/conf/smtpd.crt",
	"/opt/zextras/conf/nginx.crt",
}

// CodeUnauthenticated means that a password was not sent, because the server did not prove its identity.
const CodeUnauthenticated checks.ErrorCode = "unauthenticated"

// An unauthenticatedServerError is the reason why a password was not sent to a server.
type unauthenticatedServerError struct{ reason string }

func (e unauthenticatedServerError) Error() string {
	return "the password was not sent, because " + e.reason
}

// ProbeErrorCode lets [checks.ClassifyError] keep the kind of the error.
func (unauthenticatedServerError) ProbeErrorCode() checks.ErrorCode { return CodeUnauthenticated }

// IsUnauthenticated reports whether err means that a server has responded, but must get no password.
func IsUnauthenticated(err error) bool { return errors.As(err, new(unauthenticatedServerError)) }

// DeployedCertificates returns the node's own certificates in DER form, without the CAs that follow them in their
// files. A file that cannot be read authenticates nobody.
func DeployedCertificates(host checks.Host) [][]byte {
	var certificates [][]byte
	for _, path := range deployedCertificatePaths {
		content, _ := host.ReadFile(path)
		if parsed, err := peer.ParseCertificates(content); err == nil && len(parsed) > 0 {
			certificates = append(certificates, parsed[0].Raw)
		}
	}
	return certificates
}

// DialSocket connects to this node's slapd, but only if root or zextras listens on the socket.
func DialSocket(ctx context.Context, host checks.Host) (net.Conn, error) {
	// With the option --root, the files are those of another machine, and must not be used with this one's socket.
	if _, err := fs.Stat(host.Files, SocketPath[1:]); err != nil {
		return nil, err
	}

	host.Network = slapdUserNetwork{Network: host.Network, dialAsUser: host.DialAsUser}
	return peer.OwnerVerifyingLocalDialer(host, ServerUser).Dial(ctx, "unix", SocketPath)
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
		return n.dialAsUser(ctx, ServerUser, address)
	}
	return conn, err
}

// PresentsOneOf reports whether the server has completed the TLS handshake with one of the certificates, in DER form.
func (s *Session) PresentsOneOf(certificates [][]byte) bool {
	return slices.ContainsFunc(certificates, func(certificate []byte) bool { return bytes.Equal(certificate, s.peerCertificate) })
}

// A Proof is what a connection to a server's port has shown of its identity.
type Proof struct {
	// Certificate is nil if the connection is not encrypted.
	Certificate *peer.Certificate
	// IsDeployed is set if the certificate is one of [DeployedCertificates].
	IsDeployed bool
	// SocketErr is the reason why the socket of this node's own server was not used.
	SocketErr error
}

// Authenticate returns an error unless the proof authenticates the server at the given time.
func (s Server) Authenticate(proof Proof, at time.Time) error {
	reason := s.DescribeMissingIdentity(proof, at)
	if reason == "" {
		return nil
	}

	if proof.SocketErr != nil && !errors.Is(proof.SocketErr, fs.ErrNotExist) {
		reason += ", and the socket cannot be used: " + proof.SocketErr.Error()
	}
	return unauthenticatedServerError{reason}
}

// DescribeMissingIdentity returns why the proof does not authenticate the server, or "" if it does.
func (s Server) DescribeMissingIdentity(proof Proof, at time.Time) string {
	switch {
	case s.IsUnconfirmed:
		return "the server is not listed in /etc/hosts or another local file"
	case proof.Certificate == nil:
		return "the connection is not encrypted"
	case proof.IsDeployed, CertificateFault(proof.Certificate, s.Name, at) == "":
		return ""
	}
	return "the certificate " + proof.Certificate.DescribeFault(at, s.Name)
}

// CertificateFault returns the problem with a certificate of the named server, or "" if there is none.
// Like libldap, it accepts a matching common name if the certificate has no other names.
func CertificateFault(certificate *peer.Certificate, name string, at time.Time) peer.CertificateFault {
	if certificate == nil {
		return ""
	}

	fault := certificate.Fault(at)
	if fault == peer.NameMismatch && certificate.HasOnlyCommonName(name) {
		return ""
	}
	return fault
}
