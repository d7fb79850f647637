package directory

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/ldapclient"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/internal/x/xtime"
)

const (
	// canaryParentDN is where the test entries are written. It holds Carbonio's own configuration, which every server
	// replicates.
	canaryParentDN   = "cn=zimbra"
	canaryNamePrefix = "carbonio-check-"

	canaryPollInterval = 25 * time.Millisecond
	// canaryArrivalTimeout is how long a test entry may take to replicate. It is longer than a busy server needs, and
	// shorter than the 60 seconds after which Carbonio reconnects a broken link.
	canaryArrivalTimeout = 10 * time.Second
	canaryRequestTimeout = 3 * time.Second
	// canaryCleanupGrace is the time for deleting the test entries after an interrupt or a timeout.
	canaryCleanupGrace = 10 * time.Second
)

// A canaryWrite records a test entry that was written on one master, and whether it arrived on the other servers.
type canaryWrite struct {
	Node string `json:"node"`
	DN   string `json:"dn,omitempty"`
	// MayBeReplica is set if the server's role is unknown.
	MayBeReplica bool `json:"may_be_replica,omitempty"`
	// WriteError is the reason why the entry was not written.
	WriteError checks.ProbeError `json:"error,omitzero"`
	// ResultCode is the LDAP result code (RFC 4511, section 4.1.9) with which the master refused the entry.
	ResultCode uint16          `json:"refused,omitempty"`
	Arrivals   []canaryArrival `json:"arrivals,omitempty"`
	// Waited is how long the probe waited for the entry to arrive on the other servers.
	Waited time.Duration `json:"waited,omitempty"`
	// CleanupError is the reason why the entry could not be deleted afterwards.
	CleanupError checks.ProbeError `json:"left,omitzero"`
	// Connections is set only on the first write of a remote run; see [remoteState].
	Connections []*serverState `json:"connections,omitempty"`
}

// A canaryArrival records whether a test entry arrived on one of the other servers.
type canaryArrival struct {
	ldapServer
	// Delay is the time from the write to the arrival, or zero if the entry did not arrive.
	Delay time.Duration `json:"after,omitempty"`
	// QueryError is the reason why the server could not be queried for the entry.
	QueryError checks.ProbeError `json:"unasked,omitzero"`
	// ReceivedOthers is set if other changes from the same master arrived meanwhile, so the server is merely behind.
	ReceivedOthers bool `json:"moved,omitempty"`
}

// observeCanary writes a test entry on every master at once, and waits for each to arrive on the other servers. It
// always tries to delete the entries, even after a timeout or an interrupt. The LDAP sessions therefore stay open for a
// few seconds after ctx ends.
func observeCanary(ctx context.Context, host checks.Host, target checks.Target[serversParams]) ([]canaryWrite, error) {
	deadline, _ := ctx.Deadline()
	sessionCtx, cancelSessions := checks.CleanupContext(ctx, time.Until(deadline)+canaryCleanupGrace-time.Second)
	defer cancelSessions()

	pool := newSessionPool(sessionCtx, host, target.Ask)
	defer pool.closeAll()
	defer pool.limitConnecting(ctx, 0.25)()
	forEachConcurrently(pool.Members, func(_ int, server *serverState) {
		defer recoverIntoProbeError(&server.LDAP.ProbeError)
		if pool.connect(server) {
			server.session.UseDeadlineOf(sessionCtx)
			server.session.SetRequestTimeout(canaryRequestTimeout)
		}
	})

	pool.mergeAliases()
	pool.assignTypedRoles()
	masters := pool.masters()
	writes := make([]canaryWrite, len(masters))
	if len(writes) > 0 {
		writes[0].Connections = pool.connectionsOfRemoteRun()
	}
	forEachConcurrently(masters, func(i int, master *serverState) {
		write := &writes[i]
		defer recoverIntoProbeError(&write.CleanupError)

		write.Node = master.Name
		write.MayBeReplica = !master.hasKnownRole()
		write.WriteError = cmp.Or(master.connectionError(), master.LoginError)
		if !isProbeErrorSet(write.WriteError) {
			write.testReplication(ctx, master, pool.Members)
		}
	})

	// The records of the test writes are returned even after an interrupt, because they name any test entries that
	// could not be deleted.
	if errors.Is(ctx.Err(), context.Canceled) {
		return writes, ctx.Err()
	}
	return writes, nil
}

// testReplication writes a test entry on master, waits for it to arrive on the other servers, and deletes it.
func (w *canaryWrite) testReplication(ctx context.Context, master *serverState, servers []*serverState) {
	if err := ctx.Err(); err != nil {
		w.WriteError = checks.ClassifyError(err)
		return
	}

	others := xslices.Filter(servers, func(server *serverState) bool { return server != master })
	name := canaryNamePrefix + strings.ToLower(rand.Text())
	w.DN = "cn=" + name + "," + master.topDN()
	defer w.deleteEntry(master, others)

	err := master.session.AddEntry(w.DN, name, "written by carbonio-check to test replication; it may be deleted")
	if err != nil {
		w.WriteError = master.session.ToProbeError(err)
		w.ResultCode = ldapclient.ResultCode(err)
		// If the server refused the write, there is no test entry to delete. After any other error the entry may exist.
		if ldapclient.IsRefusal(err) {
			w.DN = ""
		}
		return
	}
	writtenAt := time.Now()

	ctx, cancel := checks.WithTimeFraction(ctx, 0.95)
	defer cancel()
	ctx, cancel = context.WithTimeout(ctx, canaryArrivalTimeout)
	defer cancel()

	w.Arrivals = make([]canaryArrival, len(others))
	masterID := readWriterServerID(master.session, w.DN)
	forEachConcurrently(others, func(i int, server *serverState) {
		w.Arrivals[i].waitForEntry(ctx, server, w.DN, masterID)
	})
	w.Waited = time.Since(writtenAt)
}

// waitForEntry polls the server until it has the entry or ctx ends. masterID is the server ID of the entry's writer.
func (a *canaryArrival) waitForEntry(ctx context.Context, server *serverState, dn, masterID string) {
	a.ldapServer = ldapServer{Name: server.Name}
	defer recoverIntoProbeError(&a.QueryError)

	a.QueryError = cmp.Or(server.connectionError(), server.LoginError)
	if isProbeErrorSet(a.QueryError) {
		return
	}

	start := time.Now()
	initialCSN := readLastCSN(server, masterID)
	for {
		exists, err := server.session.EntryExists(dn)
		if err != nil {
			a.QueryError = server.session.ToProbeError(err)
			return
		}
		if exists {
			a.Delay = time.Since(start)
			return
		}

		if !xtime.Sleep(ctx, canaryPollInterval) {
			a.ReceivedOthers = initialCSN != "" && readLastCSN(server, masterID) > initialCSN
			return
		}
	}
}

// deleteEntry deletes the test entry on the master that wrote it or, if that fails, on another master.
func (w *canaryWrite) deleteEntry(master *serverState, others []*serverState) {
	if w.DN == "" {
		return
	}
	err := master.session.DeleteEntry(w.DN)
	if err == nil || ldapclient.IsNoSuchObject(err) {
		return
	}

	// Try to delete the entry on the other masters.
	// There, "no such object" does not count as deleted, because the entry may still arrive by replication.
	for _, server := range others {
		if server.User != "" && server.isMaster() && server.session.DeleteEntry(w.DN) == nil {
			return
		}
	}
	w.CleanupError = master.session.ToProbeError(err)
}

// readWriterServerID returns the ID of the server that last changed the entry, or "" if that is unknown.
func readWriterServerID(s *ldapclient.Session, dn string) string {
	entries, _ := s.Read(ldapclient.EntryAt(dn, "entryCSN"))
	for _, entry := range entries {
		if serverID := csnServerID(entry.GetAttributeValue("entryCSN")); serverID != "" {
			return serverID
		}
	}
	return ""
}

// readLastCSN returns the last CSN with the given server ID that this server has, or "" if there is none.
func readLastCSN(server *serverState, serverID string) string {
	csns, _ := readCSNs(server.session, server.Suffix)
	for _, csn := range csns {
		if serverID != "" && csnServerID(csn) == serverID {
			return csn
		}
	}
	return ""
}
