package directory

// This file finds typed servers that are one slapd, reached through several addresses or ports. Such a server would seem to
// have a perfect replica. LDAP gives a server no identity, so the evidence is in the connections.

import (
	"net/netip"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/ldapclient"
	"carbonio-check/internal/x/xslices"
)

// mergeAliases removes each typed server that is the same slapd as an earlier one, and records it as an alias of that one.
func (p *sessionPool) mergeAliases() {
	connected := xslices.Filter(p.Members, func(server *serverState) bool { return server.isTyped() && server.session != nil })

	clients := make([][]string, len(connected))
	forEachConcurrently(connected, func(i int, server *serverState) {
		defer recoverIntoProbeError(&server.LDAP.ProbeError)
		clients[i] = server.listClientsAmong(xslices.Filter(connected, server.looksLike))
	})

	for i, alias := range connected {
		for j, server := range connected[:i] {
			// Connections to different servers may have the same local port, so one match alone may be chance.
			own, other := server.clientAddress(), alias.clientAddress()
			holdsBothSessions := own != other && slices.Contains(clients[i], own) && slices.Contains(clients[j], other)

			if slices.Contains(p.Members, server) && (holdsBothSessions || p.shareLocalListener(server, alias)) {
				server.Aliases = append(server.Aliases, alias.Name)
				alias.session.Close()
				p.Members = xslices.Filter(p.Members, func(member *serverState) bool { return member != alias })
				break
			}
		}
	}
}

// shareLocalListener reports whether the servers are localhost and another address of this machine, on a port on which
// one program listens for all addresses.
func (p *sessionPool) shareLocalListener(a, b *serverState) bool {
	isLocalhost := func(server *serverState) bool {
		return server.Address == netip.AddrFrom4([4]byte{127, 0, 0, 1}) || server.Address == netip.IPv6Loopback()
	}
	isLocal := func(server *serverState) bool {
		client, _ := netip.ParseAddrPort(server.session.LocalAddress()) // An invalid address matches no server.
		return server.Address.IsLoopback() || server.Address == client.Addr()
	}
	if a.Port != b.Port || !isLocal(a) || !isLocal(b) || !isLocalhost(a) && !isLocalhost(b) {
		return false
	}

	// Listing the listeners takes longer than the rest of the run, and one slapd has only one certificate.
	if own, other := a.LDAP.Certificate, b.LDAP.Certificate; own != nil && other != nil && own.Subject != other.Subject {
		return false
	}

	listeners, _ := p.host.Machine.Listeners(p.sessionCtx) // Without the list, the servers count as separate ones.
	listeners = xslices.Filter(listeners, func(l checks.Listener) bool { return l.Protocol == "tcp" && l.Port == int(a.Port) })
	return len(listeners) > 0 && xslices.All(listeners, func(l checks.Listener) bool { return l.Address.IsUnspecified() })
}

// looksLike reports whether another server has the same providers, and both show cn=monitor. Masters that replicate from
// each other therefore cost no further query.
func (s *serverState) looksLike(other *serverState) bool {
	return s != other && s.hasOpenMonitor() && other.hasOpenMonitor() && slices.Equal(s.providerURLs(), other.providerURLs())
}

func (s *serverState) hasOpenMonitor() bool {
	return s.Last != nil && len(s.Last.Databases) > 0
}

// clientAddress returns the local end of the server's session, as cn=monitor writes it.
func (s *serverState) clientAddress() string { return "IP=" + s.session.LocalAddress() }

// listClientsAmong returns the client addresses of those servers' sessions that cn=monitor lists on this server.
func (s *serverState) listClientsAmong(servers []*serverState) []string {
	const attribute = "monitorConnectionPeerAddress"
	if len(servers) == 0 {
		return nil
	}

	var filter string
	for _, server := range servers {
		filter += "(" + attribute + "=" + ldapclient.EscapeFilter(server.clientAddress()) + ")"
	}

	// A server that hides its connections counts as a separate one.
	entries, _ := s.session.Search(ldapclient.Children("cn=Connections,cn=Monitor", "(|"+filter+")", attribute))
	return xslices.Map(entries, func(entry *ldapclient.Entry) string { return entry.GetAttributeValue(attribute) })
}
