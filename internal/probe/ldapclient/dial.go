package ldapclient

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/ldapurl"
)

const (
	// Port is the usual port of LDAP, with or without StartTLS.
	Port = 389
	// TLSPort is the usual port of ldaps://.
	TLSPort = 636
)

// A Server is an LDAP server to which a password may be sent once it has proved its identity.
type Server struct {
	// Name is the name that its certificate should have.
	Name    string
	Address netip.AddrPort
	// UsesLDAPS is set if the port speaks TLS from the start.
	UsesLDAPS bool
	// IsLocal is set for this node's own server, which is reached through its socket if possible.
	IsLocal bool
	// IsUnconfirmed is set if the server must get no password through its port; see platform.Node.MayReceiveLogins.
	IsUnconfirmed bool
}

// DialAuthenticated returns a session over which the server may get passwords. It ends with ctx.
// See [IsUnauthenticated] for a server that responds, but does not prove its identity.
func DialAuthenticated(ctx context.Context, host checks.Host, server Server) (*Session, error) {
	var proof Proof
	if server.IsLocal {
		var conn net.Conn
		if conn, proof.SocketErr = DialSocket(ctx, host); proof.SocketErr == nil {
			session := NewSession(ctx, conn)
			session.UseDeadlineOf(ctx)
			session.StartUnencrypted()
			return session, nil
		}
	}

	if !server.Address.Addr().IsValid() {
		return nil, checks.ErrNoAddress
	}

	// The CAs are loaded first, because that takes seconds on a busy node, in which a server may drop the connection.
	roots, _ := peer.TrustedRoots(host)
	conn, err := host.Network.Dial(ctx, "tcp", server.Address.String())
	if err != nil {
		return nil, describeFailure(peer.ClassifyDialError(ctx, err))
	}

	session := NewSession(ctx, conn)
	session.UseDeadlineOf(ctx)
	if server.UsesLDAPS {
		proof.Certificate, err = session.StartWithTLS(server.Name, roots)
	} else {
		proof.Certificate, err = session.StartWithStartTLS(server.Name, roots, nil)
	}
	if err != nil && !IsRefusal(err) {
		defer session.Close()
		return nil, describeFailure(session.ClassifyConnectionError(err))
	}

	proof.IsDeployed = session.PresentsOneOf(DeployedCertificates(host))
	if err := server.Authenticate(proof, time.Now()); err != nil {
		session.Close()
		return nil, err
	}
	return session, nil
}

// describeFailure returns the error for a failed connection, which is localErr if the server is not at fault.
func describeFailure(contact peer.Contact, localErr error) error {
	return cmp.Or(localErr, errors.New("the server "+contact.String()))
}

// HostsBehind returns the LDAP servers that the host of an LDAP URL stands for. The HA playbook sets it to localhost,
// where HAProxy forwards to the masters. No certificate is valid for localhost, so the masters are contacted directly.
func HostsBehind(host checks.Host, urlHost string) []string {
	if !(ldapurl.Server{Host: urlHost}).IsLocal() {
		return []string{urlHost}
	}

	// The error is ignored, because a node without HAProxy has no such file.
	config, _ := host.ReadFile(cluster.HAProxyConfigPath)

	var names []string
	for _, server := range cluster.ParseHAProxyServers(config) {
		if server.Port == Port {
			names = append(names, server.Host)
		}
	}
	if len(names) == 0 {
		return []string{urlHost}
	}
	return names
}
