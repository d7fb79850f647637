package directory

// This file has the steps that the probes take only in a remote run.

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/ldapclient"
	"carbonio-check/internal/x/xslices"
)

// lookForLDAPS tests whether a typed server whose port has given no LDAP response speaks LDAPS: on that port if it has
// ended the connection, or on 636 if 389 is closed. With several servers on the host, 636 may be another one's.
func (p *sessionPool) lookForLDAPS(server *serverState) {
	if !server.isTyped() {
		return
	}

	switch state := server.LDAP.Contact.State; {
	case state == peer.HungUp || state == peer.ConnectionBroken:
		p.probeLDAPS(server, server.port())
	case state == peer.Refused && server.port() == ldapPort && len(neighborsOf(server.ldapServer, p.Members)) == 0:
		server.HasLDAPSOnly = p.respondsOverLDAPS(p.connectCtx, server)
	}
}

// respondsOverLDAPS reports whether the server responds to a request on port 636. The handshake alone may be a proxy's.
func (p *sessionPool) respondsOverLDAPS(ctx context.Context, server *serverState) bool {
	// A firewall may drop the connection, and the failure of a stopped server must not wait for that.
	const maxWait = time.Second
	ctx, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()

	conn, err := p.host.Network.Dial(ctx, "tcp", netip.AddrPortFrom(server.Address, ldapsPort).String())
	if err != nil {
		return false
	}
	session := ldapclient.NewSession(ctx, conn)
	defer session.Close()
	session.UseDeadlineOf(ctx)

	if _, err := session.StartWithTLS(server.host(), p.roots); err != nil {
		return false
	}
	err = session.BindAnonymously()
	return err == nil || ldapclient.IsRefusal(err)
}

// connectWithoutTLS opens the server's session after a failed TLS handshake, and reports whether that succeeded. The
// server's own clients may need no TLS, or accept more ciphers. Such a session never gets a password.
func (p *sessionPool) connectWithoutTLS(server *serverState) bool {
	if p.isConnectingOver() {
		return false
	}

	server.session = p.dial(p.host.Network, server, server.port(), &server.LDAP)
	if server.session == nil {
		return false
	}
	server.session.StartUnencrypted()
	return true
}

// connectionsOfRemoteRun returns a copy of what [sessionPool.connect] has read, or nil if the run is not remote.
func (p *sessionPool) connectionsOfRemoteRun() []*serverState {
	if !p.isRemote {
		return nil
	}
	return xslices.Map(p.Members, func(server *serverState) *serverState { return new(*server) })
}

// findSuffix chooses the directory to read: Carbonio's, or else the first one that is replicated, or else the first.
func (s *serverState) findSuffix() {
	roots, _ := s.session.Read(ldapclient.EntryAt("", "namingContexts")) // The query for contextCSN records the error.
	if len(roots) == 0 {
		return
	}
	suffixes := xslices.SortedUnique(truncateValueList(roots[0].GetAttributeValues("namingContexts")))
	if slices.Contains(suffixes, "") {
		return
	}

	var replicated, others []string
	for _, suffix := range suffixes {
		entries, _ := s.session.Read(ldapclient.EntryAt(suffix, "objectClass", "contextCSN"))
		switch {
		case strings.EqualFold(suffix, "cn=accesslog"), slices.ContainsFunc(entries, isAccessLog):
		case len(entries) > 0 && entries[0].GetAttributeValue("contextCSN") != "":
			replicated = append(replicated, suffix)
		default:
			others = append(others, suffix)
		}
	}

	if candidates := slices.Concat(replicated, others); len(candidates) > 0 {
		s.Suffix = candidates[0]
	}
	s.HasOtherSuffixes = len(replicated) > 1
}

// isAccessLog reports whether the entry is the top of a server's own log of changes, which has a contextCSN too.
func isAccessLog(entry *ldapclient.Entry) bool {
	return slices.Contains(entry.GetAttributeValues("objectClass"), "auditContainer")
}

// keepKnownMasters leaves out the typed servers that are not known to be masters of the same suffix. It reports whether
// enough are left for a comparison.
func (c *contentsComparer) keepKnownMasters() bool {
	snapshot := directorySnapshot{Members: c.masters}
	snapshot.assignTypedRoles()
	c.HasUnknownRoles = !xslices.All(c.masters, (*serverState).hasKnownRole)

	masters := snapshot.knownMasters()
	c.masters = xslices.Filter(masters, func(master *serverState) bool { return master.Suffix == masters[0].Suffix })
	c.Masters = xslices.Map(c.masters, func(master *serverState) masterContents { return masterContents{Name: master.Name} })

	// The comparison must wait for the changes up to the end of its scans, so earlier readings do not count.
	for _, master := range c.masters {
		master.First = nil
	}
	return len(c.masters) > 1
}
