package directory

import (
	"context"
	"crypto/x509"
	"errors"
	"net/netip"
	"slices"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/ldapclient"
	"carbonio-check/internal/probe/responsetime"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/internal/x/xtime"
)

const (
	// maxConvergenceWait is how long the probe keeps reading servers that differ.
	// A change replicates in well under a second, and a large one in a few seconds.
	maxConvergenceWait = 3 * time.Second
	// maxStalledConvergenceWait is how long the probe keeps reading the LDAP servers while a lagging server has
	// received none of its missing changes. It is longer than maxConvergenceWait, because a server that is busy with a
	// bulk load may pause for a second or two.
	maxStalledConvergenceWait = 6 * time.Second
	// rereadInterval is the pause between two readings of the servers.
	rereadInterval = 200 * time.Millisecond
)

// observeServers reads all LDAP servers at the same time, over one connection each, and repeats that while they differ.
func observeServers(
	ctx context.Context, host checks.Host, target checks.Target[serversParams],
) (directorySnapshot, error) {
	// Connecting to the LDAP servers may take this fraction of the probe's time limit. One unresponsive server makes
	// the probe wait that long. The fraction must be large, so that the runner retries the probe if the probing node
	// was overloaded during the wait. The fraction must also leave time for the responding servers to finish
	// replicating.
	connectFraction := 0.45
	if target.Ask.HasLocalLogin && target.Ask.Login.User == "" {
		connectFraction = 0.5 // Connecting needs more time if the password must first be read.
	}

	pool := newSessionPool(ctx, host, target.Ask)
	defer pool.closeAll()
	if !pool.isRemote {
		pool.TLSPolicy = readTLSPolicy(host)
	}
	defer pool.limitConnecting(ctx, connectFraction)()

	var probes sync.WaitGroup
	for _, server := range pool.Members {
		probes.Go(func() { pool.probeLDAP(ctx, server) })
		if !server.isTyped() {
			probes.Go(func() { pool.probeLDAPS(server, ldapsPort) })
		}
	}
	probes.Wait()

	for _, server := range pool.Members {
		if server.Name == target.Ask.LocalNode && server.acceptsButDoesNotRespond() {
			server.Descriptors = readDescriptorUsage(ctx, host, server.ldapServer)
		}
	}
	pool.mergeAliases()
	pool.assignTypedRoles()
	pool.countAccountsUnlessOneDirectory(ctx)
	pool.rereadUntilConverged(ctx)

	// If the user interrupted the run, the data that was read from the LDAP servers cannot be trusted.
	if errors.Is(ctx.Err(), context.Canceled) {
		return directorySnapshot{}, ctx.Err()
	}
	return pool.directorySnapshot, nil
}

// A sessionPool opens and holds one session for each LDAP server, and collects the servers' states.
type sessionPool struct {
	directorySnapshot
	host checks.Host
	// localNode is the name of the probing node, whose server has a socket.
	localNode string
	isRemote  bool
	roots     *x509.CertPool
	// deployedCertificates holds the probing node's own certificates, in DER form.
	deployedCertificates [][]byte
	// loadLogin returns the LDAP login. It reads the password only once, when the first server needs it.
	loadLogin func() (ldapclient.Login, error)

	// All LDAP sessions are closed when sessionCtx ends.
	sessionCtx context.Context
	// connectCtx limits the time for opening a session.
	connectCtx context.Context
}

func newSessionPool(sessionCtx context.Context, host checks.Host, params serversParams) *sessionPool {
	pool := &sessionPool{
		host:       host,
		localNode:  params.LocalNode,
		isRemote:   params.IsRemote,
		loadLogin:  sync.OnceValues(func() (ldapclient.Login, error) { return loadCredentials(host, params) }),
		sessionCtx: sessionCtx,
		connectCtx: sessionCtx,
	}
	pool.roots, pool.CarbonioCAFiles = peer.TrustedRoots(host)
	pool.roots.AppendCertsFromPEM([]byte(params.privateCAs))
	pool.deployedCertificates = ldapclient.DeployedCertificates(host)
	pool.Members = newServerStates(params.Servers)
	return pool
}

// limitConnecting allows a fraction of the time that ctx has left for opening the sessions. Call it after all local
// preparations, because loading the trusted CAs takes seconds on a busy node, and that time is not the servers'.
func (p *sessionPool) limitConnecting(ctx context.Context, fraction float64) (cancel context.CancelFunc) {
	p.connectCtx, cancel = checks.WithTimeFraction(ctx, fraction)
	return cancel
}

// isConnectingOver reports whether the time for opening sessions has run out. It reads the clock, because a socket can
// notice its deadline before the context does.
func (p *sessionPool) isConnectingOver() bool {
	deadline, ok := p.connectCtx.Deadline()
	return ok && !time.Now().Before(deadline)
}

func (p *sessionPool) closeAll() {
	for _, server := range p.Members {
		if server.session != nil {
			server.session.Close()
		}
	}
}

// dial returns a session with one port of the server, or nil if the connection fails. It stores the outcome in result.
func (p *sessionPool) dial(network checks.Network, server *serverState, port uint16, result *portResult) *ldapclient.Session {
	if !server.Address.IsValid() {
		result.setConnectionResult(peer.Contact{}, checks.ErrNoAddress)
		return nil
	}

	conn, err := network.Dial(p.connectCtx, "tcp", netip.AddrPortFrom(server.Address, port).String())
	result.setConnectionResult(peer.ClassifyDialError(p.connectCtx, err))
	if err != nil {
		return nil
	}

	session := ldapclient.NewSession(p.sessionCtx, conn)
	session.UseDeadlineOf(p.connectCtx)
	return session
}

// connect opens the server's session and logs in, if that is safe. It reports whether port 389 responds.
func (p *sessionPool) connect(server *serverState) bool {
	if !p.connectToPort(p.host.Network, server) {
		p.lookForLDAPS(server)
		return false
	}

	p.logIn(server)
	if server.isTyped() {
		server.findSuffix()
		server.readConfig()
	}
	if p.isRemote {
		server.readReplicationState()
	}
	return true
}

// connectToPort opens the server's session on port 389, and reports whether that succeeded.
// It encrypts the session if the server offers StartTLS.
func (p *sessionPool) connectToPort(network checks.Network, server *serverState) bool {
	session := p.dial(network, server, server.port(), &server.LDAP)
	if session == nil {
		return false
	}

	certificate, err := session.StartWithStartTLS(server.host(), p.roots, server.onFirstResponse)
	server.LDAP.Certificate = certificate
	if err != nil {
		server.StartTLSError = err.Error()
		if !ldapclient.IsRefusal(err) {
			server.LDAP.setConnectionResult(session.ClassifyConnectionError(err))
			session.Close()
			return p.isRemote && errors.Is(err, ldapclient.ErrHandshake) && p.connectWithoutTLS(server)
		}
	}

	server.session = session
	server.HasDeployedCertificate = session.PresentsOneOf(p.deployedCertificates)
	return true
}

// probeLDAP connects to port 389, reads the replication state for the first time, and reads the data that is needed
// only once.
func (p *sessionPool) probeLDAP(ctx context.Context, server *serverState) {
	defer recoverIntoProbeError(&server.LDAP.ProbeError)

	// A server that responds slowly is alive, so it gets more time than one that has not responded at all.
	slowServerCtx, cancel := checks.WithTimeFraction(ctx, 0.8)
	defer cancel()
	start := time.Now()
	server.onFirstResponse = func(session *ldapclient.Session) {
		if time.Since(start) > responsetime.MemberLimit {
			session.UseDeadlineOf(slowServerCtx)
		}
	}

	meter := responsetime.Start(slowServerCtx, p.host.Network, server.bindAnonymously)
	defer func() { server.ResponseTimes = meter.Finish() }()
	if !p.connectToPort(meter.Network(), server) {
		p.lookForLDAPS(server)
		return
	}
	meter.Responded(2) // The StartTLS request, and the handshake of TLS 1.3.

	p.logIn(server)
	if server.isTyped() {
		server.findSuffix()
	}
	server.readReplicationState()
	server.readConfig()
	server.readGlueEntries()
	server.readStartTime()

	// The session must stay usable while the probe waits for slower servers.
	server.session.UseDeadlineOf(ctx)
}

// bindAnonymously sends the cheapest request over a new connection, as HAProxy's health check does.
// A refusal is a response too.
func (s ldapServer) bindAnonymously(ctx context.Context, network checks.Network) error {
	conn, err := network.Dial(ctx, "tcp", netip.AddrPortFrom(s.Address, s.port()).String())
	if err != nil {
		return err
	}

	session := ldapclient.NewSession(ctx, conn)
	defer session.Close()
	session.StartUnencrypted()

	if err := session.BindAnonymously(); !ldapclient.IsRefusal(err) {
		return err
	}
	return nil
}

// probeLDAPS records whether the server completes a TLS handshake on the port.
func (p *sessionPool) probeLDAPS(server *serverState, port uint16) {
	defer recoverIntoProbeError(&server.LDAPS.ProbeError)
	session := p.dial(p.host.Network, server, port, &server.LDAPS)
	if session == nil {
		return
	}
	defer session.Close()

	_, certificate, err := session.HandshakeTLS(server.host(), p.roots)
	server.LDAPS.Certificate = certificate
	server.LDAPS.setConnectionResult(session.ClassifyConnectionError(err))
}

// rereadUntilConverged reads the LDAP servers again and again until replication has caught up, for up to
// maxConvergenceWait. While a lagging server has received none of its missing changes, the longer limit
// maxStalledConvergenceWait applies.
func (p *sessionPool) rereadUntilConverged(ctx context.Context) {
	// Stop before the probe's deadline, so that there is time to return the readings.
	ctx, cancel := checks.WithTimeFraction(ctx, 0.95)
	defer cancel()
	ctx, cancel = context.WithTimeout(ctx, maxStalledConvergenceWait)
	defer cancel()

	// A second reading can show that a silent server is up; see [directorySnapshot.vouchesFor].
	needsSecondReading := p.isRemote && slices.ContainsFunc(p.Members, p.hasLinkToSilent)
	isDone := func() bool { return p.hasConverged() && (p.Rounds > 1 || !needsSecondReading) }

	start := time.Now()
	for p.Rounds = 1; !isDone() && xtime.Sleep(ctx, rereadInterval); p.Rounds++ {
		if time.Since(start) > maxConvergenceWait && !p.hasStalledServer() {
			return
		}

		forEachConcurrently(p.Members, func(_ int, server *serverState) {
			if server.session == nil {
				return
			}
			defer recoverIntoProbeError(&server.LDAP.ProbeError)
			server.session.UseDeadlineOf(ctx)
			server.readReplicationState()
		})
	}
}

// hasConverged reports whether replication has caught up, so that the servers need not be read again. Every server must
// have all changes. Every replication link to a responding server must be up. All servers must hold the same number of
// entries.
func (s directorySnapshot) hasConverged() bool {
	target := s.newestCSNsAtFirstRead()
	mayStillComeUp := func(link replicationLink) bool {
		provider := s.serverAtURL(link.Provider)
		return !link.isInPersistPhase() && (provider == nil || provider.hasReadableCSNs())
	}

	var entryCounts []int64
	for _, server := range xslices.Filter(s.Members, (*serverState).hasReadableCSNs) {
		if len(s.findGaps(server, target)) > 0 || !server.polls() && slices.ContainsFunc(server.Last.Links, mayStillComeUp) {
			return false
		}
		if count, isExact := server.entryCount(); isExact {
			entryCounts = append(entryCounts, count)
		}
	}
	return len(entryCounts) == 0 || slices.Max(entryCounts) == slices.Min(entryCounts)
}

// hasStalledServer reports whether replication has stalled on some LDAP server. A stalled server lacks changes of a
// master, and has received none of those changes since the probe first read the server. All of its replication links
// are nevertheless connected.
func (s directorySnapshot) hasStalledServer() bool {
	target := s.newestCSNsAtFirstRead()
	return slices.ContainsFunc(s.Members, func(server *serverState) bool {
		return server.hasReadableCSNs() &&
			xslices.All(server.Last.Links, func(link replicationLink) bool { return link.Connected }) &&
			slices.ContainsFunc(s.findGaps(server, target), csnGap.isStuck)
	})
}

// forEachConcurrently calls f for every item in its own goroutine, and waits until all calls have returned.
func forEachConcurrently[T any](items []T, f func(i int, item T)) {
	var calls sync.WaitGroup
	for i, item := range items {
		calls.Go(func() { f(i, item) })
	}
	calls.Wait()
}

// recoverIntoProbeError must be deferred. It recovers from a panic and stores it in probeErr, so that a malformed
// response from one server does not affect the results of the others.
func recoverIntoProbeError(probeErr *checks.ProbeError) {
	if value := recover(); value != nil {
		*probeErr = checks.ProbeError{Code: checks.CodeDefect, Words: checks.DefectMessage("panic: %v", value)}
	}
}
