package roundtrip

import (
	"cmp"
	"context"
	"crypto/x509"
	"io/fs"
	"net"
	"slices"
	"time"

	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/dial"
)

const (
	// connectTimeout allows for two lost SYN packets.
	connectTimeout = 5 * time.Second

	maxCertificateFileBytes = 1 << 20
)

// deployedCertificates matches the files to which zmcertmgr and the proxy's generator write the certificates in use.
var deployedCertificates = []string{"opt/zextras/conf/nginx.crt", "opt/zextras/conf/smtpd.crt", "opt/zextras/conf/domaincerts/*.crt"}

// A server is one endpoint of a node.
type server struct {
	dial.Endpoint
	node string
}

// An openingError is a failure to connect, or to complete the TLS handshake.
type openingError struct {
	error
	isConnected bool
}

func (e openingError) Unwrap() error { return e.error }

// serverName returns the name by which a user's program would ask for the server.
func (t *trip) serverName(s server) string { return cmp.Or(t.PublicName, s.node) }

// connect returns a connection that ends with the round trip. If the endpoint has TLS, the server is verified.
func (t *trip) connect(s server) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(t.lifetime, connectTimeout)
	defer cancel()

	conn, err := s.Connect(ctx, t.host.Network)
	if err != nil {
		return nil, openingError{error: err}
	}
	context.AfterFunc(t.lifetime, func() { conn.Close() })

	if s.HasTLS {
		return t.startTLS(conn, s)
	}
	return conn, nil
}

// startTLS returns an encrypted connection, if the server may be given the password. Otherwise it closes conn.
func (t *trip) startTLS(conn net.Conn, s server) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(t.lifetime, ReplyTimeout)
	defer cancel()

	encrypted := dial.UnverifiedTLS(conn, t.serverName(s))
	if err := encrypted.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, openingError{error: err, isConnected: true}
	}

	if fault := t.findCertificateFault(encrypted.ConnectionState().PeerCertificates, s); fault != "" {
		encrypted.Close()
		return nil, refusal{reply: fault, outcome: Untested, obstacle: UntrustedCertificate}
	}
	return encrypted, nil
}

// findCertificateFault returns why a chain does not prove the server's identity, or "" if it does. The certificate that is
// deployed on this node does, whatever its dates and names, because the handshake has shown that the server has its key.
func (t *trip) findCertificateFault(chain []*x509.Certificate, s server) string {
	if len(chain) > 0 && t.isDeployedHere(chain[0]) {
		return ""
	}

	roots, _ := peer.TrustedRoots(t.host)
	if peer.ExamineCertificate(chain, s.node, roots).Fault(time.Now()) == "" {
		return ""
	}
	return peer.ExamineCertificate(chain, t.serverName(s), roots).DescribeFault(time.Now(), t.serverName(s))
}

func (t *trip) isDeployedHere(certificate *x509.Certificate) bool {
	for _, pattern := range deployedCertificates {
		// A file that cannot be read proves nothing, and other checks report it.
		paths, _ := fs.Glob(t.host.Files, pattern)
		if slices.ContainsFunc(paths, func(path string) bool {
			text, _ := t.host.ReadUpTo(path, maxCertificateFileBytes)
			deployed, _ := peer.ParseCertificates(text)
			return len(deployed) > 0 && deployed[0].Equal(certificate)
		}) {
			return true
		}
	}
	return false
}
