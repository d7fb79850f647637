package directory

// This file applies the rule on who may get a password to the sessions of the probes; see [ldapclient.Server].

import (
	"net/netip"
	"time"

	"carbonio-check/internal/probe/ldapclient"
)

const codeUnauthenticatedServer = ldapclient.CodeUnauthenticated

// endpoint returns the LDAP port of the server. The server of the node localNode is reached through its socket.
func (s ldapServer) endpoint(localNode string) ldapclient.Server {
	return ldapclient.Server{
		Name:          s.host(),
		Address:       netip.AddrPortFrom(s.Address, s.port()),
		IsLocal:       s.Name == localNode,
		IsUnconfirmed: s.Unconfirmed,
	}
}

// switchToSocket replaces the session of this node's own server by one through its socket, and reports whether it did.
func (p *sessionPool) switchToSocket(server *serverState) bool {
	if server.Name != p.localNode {
		return false
	}

	conn, err := ldapclient.DialSocket(p.connectCtx, p.host)
	if err != nil {
		server.socketErr = err
		return false
	}

	if server.session != nil {
		server.session.Close()
	}
	server.session = ldapclient.NewSession(p.sessionCtx, conn)
	server.session.UseDeadlineOf(p.connectCtx)
	server.session.StartUnencrypted()
	return true
}

// verifyIdentity returns an error unless the session on port 389 has authenticated the server at the given time.
// Passwords may be sent over that session only after this verification has succeeded.
func (s *serverState) verifyIdentity(at time.Time) error {
	return s.endpoint("").Authenticate(s.proof(), at)
}

// describeMissingIdentity returns why the session on port 389 does not authenticate the server, or "" if it does.
func (s *serverState) describeMissingIdentity(at time.Time) string {
	return s.endpoint("").DescribeMissingIdentity(s.proof(), at)
}

func (s *serverState) proof() ldapclient.Proof {
	return ldapclient.Proof{Certificate: s.LDAP.Certificate, IsDeployed: s.HasDeployedCertificate, SocketErr: s.socketErr}
}
