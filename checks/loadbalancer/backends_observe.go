package loadbalancer

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// The backends usually have the same greeting and the same certificate, so the probe tells them apart by their TLS
// sessions. Only the server that issued a session ticket can resume that session. The probe gets a ticket from each
// backend directly, and then offers the tickets through the public name to see which backend it reaches.

const (
	// maxConnectionsPerBackend, multiplied by the number of backends, limits the connections through the load balancer.
	// With two backends, the probe then misses a working backend by chance only once in thousands of runs.
	maxConnectionsPerBackend = 8
	// maxConnectionJitter is the longest random delay before a connection.
	// The delay keeps the probe from staying in step with another client of a round-robin load balancer.
	maxConnectionJitter = 20 * time.Millisecond
	// maxFailedConnections is the number of failed connections that is enough to report a problem.
	maxFailedConnections = 2
	// maxConnectionStall is how long a connection through the load balancer may hold up the next one.
	maxConnectionStall = 500 * time.Millisecond
	// backendTimeFraction is the part of the remaining time that a step on one backend may take.
	backendTimeFraction = 0.3
)

// backendsData records which backends the connections through a public name reached.
type backendsData struct {
	Backends []backendStatus `json:"members"`
	// Attempts is the number of connections that were tried through the public name.
	Attempts int `json:"tried"`
	// Failures is the number of those connections that failed.
	Failures    int          `json:"failed,omitempty"`
	LastFailure peer.Contact `json:"lost,omitzero"`
	// SessionsShared is set if one backend resumed a TLS session of another, so that session tickets cannot tell the
	// backends apart.
	SessionsShared bool `json:"alike,omitempty"`
}

// A backendStatus is how one backend responds directly, and whether the load balancer forwarded a connection to it.
type backendStatus struct {
	Name        string           `json:"name"`
	Direct      peer.Contact     `json:"direct"`
	Certificate peer.Certificate `json:"certificate,omitzero"`
	// ResumesSessions is set if the backend resumes its own TLS sessions.
	// Only then can the probe recognize it behind the load balancer.
	ResumesSessions bool `json:"known,omitempty"`
	// Reached is set if a connection through the public name arrived at this backend.
	Reached bool `json:"met,omitempty"`
}

// isDown reports whether the backend fails to respond even without the load balancer.
func (b backendStatus) isDown() bool { return b.Direct.State != peer.Open }

// backendsTargets returns the services to probe: HTTPS on the proxies (port 443) and SMTPS on the MTAs (port 465). One
// TLS service per component is enough to find out which backends the load balancer uses.
func backendsTargets(scope checks.Scope, _ checks.Host) ([]serviceTarget, error) {
	return serviceTargets(scope, 443, 465), nil
}

// observeBackends gets a session ticket from each backend, and then finds out which of them the public name leads to.
func observeBackends(ctx context.Context, host checks.Host, target serviceTarget) (backendsData, error) {
	name, _, err := net.SplitHostPort(target.Address)
	if err != nil {
		return backendsData{}, err
	}

	roots, _ := peer.TrustedRoots(host)
	survey := backendDiscovery{service: serviceOnPort(target.Ask.Port), network: host.Network, name: name}
	firstAttempts, err := survey.connectToEach(ctx, target.Ask.Backends)
	if err != nil {
		return backendsData{}, err
	}
	for i, backend := range target.Ask.Backends {
		if err := survey.addBackend(ctx, backend, firstAttempts[i], roots); err != nil {
			return backendsData{}, err
		}
	}

	err = survey.findReachedBackends(ctx, target.Address)
	return survey.data, err
}

// A backendDiscovery is the state of one run of backendsProbe.
type backendDiscovery struct {
	service publicService
	network checks.Network
	name    string
	data    backendsData
	// tickets holds the latest session ticket of each backend, in the order of data.Backends.
	tickets []sessionTicket

	publicConnections sync.WaitGroup
}

// connectToEach connects to all backends directly and at once, so that the silent ones share one timeout.
func (s *backendDiscovery) connectToEach(ctx context.Context, backends []backendNode) ([]tlsResumptionAttempt, error) {
	if slices.ContainsFunc(backends, func(backend backendNode) bool { return backend.Address == "" }) {
		return nil, checks.ErrNoAddress
	}
	ctx, cancel := checks.WithTimeFraction(ctx, backendTimeFraction)
	defer cancel()

	attempts := make([]tlsResumptionAttempt, len(backends))
	var group errgroup.Group
	for i, backend := range backends {
		group.Go(func() (err error) {
			attempts[i], err = s.connect(ctx, backend.Address, sessionTicket{})
			return err
		})
	}
	return attempts, group.Wait()
}

// addBackend records a backend's certificate and ticket from the first connection, and tests whether it resumes sessions.
func (s *backendDiscovery) addBackend(
	ctx context.Context, backend backendNode, first tlsResumptionAttempt, roots *x509.CertPool,
) error {
	ctx, cancel := checks.WithTimeFraction(ctx, backendTimeFraction)
	defer cancel()

	status := backendStatus{Name: backend.Name, Direct: first.Contact}
	ticket := first.newTicket
	if first.State == peer.Open {
		status.Certificate = peer.ExamineCertificate(first.chain, s.name, roots)
		for i, foreignTicket := range s.tickets {
			attempt, _ := s.connect(ctx, backend.Address, foreignTicket) // A failed connection counts as not resumed.
			s.data.SessionsShared = s.data.SessionsShared || attempt.resumed && s.data.Backends[i].ResumesSessions
		}

		second, err := s.connect(ctx, backend.Address, ticket)
		if err != nil {
			return err
		}
		status.ResumesSessions = second.resumed
		ticket = second.newTicket
	}

	s.data.Backends = append(s.data.Backends, status)
	s.tickets = append(s.tickets, ticket)
	return nil
}

// findReachedBackends connects to the public address repeatedly. Each connection offers the TLS session ticket of a
// backend that was not yet reached; a resumed session shows that this backend answered. If a backend is down, the
// connections continue up to their limit, to see whether the load balancer still sends some to that backend.
func (s *backendDiscovery) findReachedBackends(ctx context.Context, publicAddress string) error {
	defer s.publicConnections.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	data := &s.data
	outcomes := make(chan publicOutcome, maxFailedConnections)
	for pending := 0; ; {
		// A pending connection may still fail, so it counts against the limit of failures.
		var stalled <-chan time.Time
		if data.Failures+pending < maxFailedConnections && s.startNextConnection(ctx, publicAddress, outcomes) {
			pending++
			stalled = time.After(maxConnectionStall)
		}
		if pending == 0 {
			return ctx.Err()
		}

		select {
		case <-stalled:
		case outcome := <-outcomes:
			pending--
			switch {
			case outcome.err != nil:
				data.Attempts -= pending + 1 // These connections have no result.
				return outcome.err
			case outcome.State != peer.Open:
				data.Failures++
				data.LastFailure = outcome.Contact
			case outcome.resumed:
				data.Backends[outcome.backend].Reached = true
				s.tickets[outcome.backend] = outcome.newTicket
			}
		}
	}
}

// A publicOutcome is the result of one connection through the public name.
type publicOutcome struct {
	tlsResumptionAttempt
	// backend is the index of the backend whose ticket was offered.
	backend int
	err     error
}

// startNextConnection reports whether another connection to the public address is needed, and starts it if so.
func (s *backendDiscovery) startNextConnection(ctx context.Context, publicAddress string, outcomes chan<- publicOutcome) bool {
	data := &s.data
	backend, found := data.nextBackendToFind()
	if data.Attempts >= maxConnectionsPerBackend*len(s.tickets) || !found && !slices.ContainsFunc(data.Backends, backendStatus.isDown) {
		return false
	}

	var ticket sessionTicket
	if found {
		ticket = s.tickets[backend]
	}

	// After several attempts, wait a random time. Otherwise another client that connects in step with this probe
	// could make a round-robin load balancer send all our connections to the same backend.
	if data.Attempts >= maxConnectionsPerBackend {
		time.Sleep(rand.N(maxConnectionJitter))
	}

	data.Attempts++
	s.publicConnections.Go(func() {
		attempt, err := s.connect(ctx, publicAddress, ticket)
		outcomes <- publicOutcome{attempt, backend, err}
	})
	return true
}

// nextBackendToFind returns the index of the backend whose TLS session ticket is offered next, or false if all were
// reached. Each ticket is offered twice in a row. If the tickets alternated, a round-robin load balancer with two
// backends could send every ticket to the wrong backend.
func (d backendsData) nextBackendToFind() (int, bool) {
	var unreached []int
	for i, backend := range d.Backends {
		if backend.ResumesSessions && !backend.Reached {
			unreached = append(unreached, i)
		}
	}

	if len(unreached) == 0 {
		return -1, false
	}
	return unreached[d.Attempts/2%len(unreached)], true
}

// A sessionTicket holds at most one resumable TLS session. It implements [tls.ClientSessionCache].
type sessionTicket struct{ session *tls.ClientSessionState }

// Get returns the stored session, whatever the key.
func (t *sessionTicket) Get(string) (*tls.ClientSessionState, bool) {
	return t.session, t.session != nil
}

// Put replaces the stored session, whatever the key.
func (t *sessionTicket) Put(_ string, session *tls.ClientSessionState) { t.session = session }

// A tlsResumptionAttempt is the outcome of one TLS connection on which a session ticket was offered.
type tlsResumptionAttempt struct {
	peer.Contact
	newTicket sessionTicket
	// resumed is set if the server accepted the offered ticket.
	resumed bool
	chain   []*x509.Certificate
}

// connect opens a TLS connection to address, offers ticket, and reads until the server has issued a new ticket.
func (s *backendDiscovery) connect(
	ctx context.Context, address string, ticket sessionTicket,
) (tlsResumptionAttempt, error) {
	conn, closeConn, err := dialTCP(ctx, s.network, address)
	if err != nil {
		contact, err := peer.ClassifyDialError(ctx, err)
		return tlsResumptionAttempt{Contact: contact}, err
	}
	defer closeConn()

	config := unverifiedTLSConfig(s.name)
	config.ClientSessionCache = &ticket
	tlsConn := tls.Client(conn, config)

	err = tlsConn.HandshakeContext(ctx)
	if err == nil {
		_, err = io.WriteString(tlsConn, s.service.requestFor(s.name))
	}
	if err == nil {
		// Read one byte to receive the session ticket, which in TLS 1.3 arrives just before the first data.
		_, err = tlsConn.Read(make([]byte, 1))
	}
	if err != nil {
		contact, err := classifyConnectionError(ctx, err)
		return tlsResumptionAttempt{Contact: contact}, err
	}

	state := tlsConn.ConnectionState()
	return tlsResumptionAttempt{
		State:     peer.Open,
		newTicket: ticket,
		resumed:   state.DidResume,
		chain:     state.PeerCertificates,
	}, nil
}
