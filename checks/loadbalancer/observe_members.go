package loadbalancer

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

const (
	// perMember is how many connections are made for each member that has not been met
	// yet: of two, one is missed by chance in one of thousands of runs.
	perMember = 8
	// step is the most that is waited before each of the later ones.
	step = 20 * time.Millisecond
	// failures are enough to say that connections fail.
	failures = 2
)

// A spread is which members of a component are met through its public name.
type spread struct {
	Members []share `json:"members"`
	Tried   int     `json:"tried"` // connections through the public name
	// Failed are those that did not become one, and Lost how the last of them ended.
	Failed int          `json:"failed,omitempty"`
	Lost   peer.Contact `json:"lost,omitzero"`
	// Alike: a member knows the sessions of another, so they cannot be told apart.
	Alike bool `json:"alike,omitempty"`
}

// A share is a member: how it responds without the load balancer, and whether it was met
// through it.
type share struct {
	Name        string           `json:"name"`
	Direct      peer.Contact     `json:"direct"`
	Certificate peer.Certificate `json:"certificate,omitzero"`
	// Known: it resumes its own sessions, which is how it is recognised.
	Known bool `json:"known,omitempty"`
	Met   bool `json:"met,omitempty"`
}

// A ticket is what a server gave to resume a session with. No other server can.
type ticket struct{ session *tls.ClientSessionState }

// Get and Put make it a tls.ClientSessionCache.
func (t *ticket) Get(string) (*tls.ClientSessionState, bool) { return t.session, t.session != nil }
func (t *ticket) Put(_ string, s *tls.ClientSessionState)    { t.session = s }

// A visit is one connection over TLS.
type visit struct {
	peer.Contact
	ticket  ticket // a new one
	resumed bool   // the server knew the one that was shown
	chain   []*x509.Certificate
}

// visit connects, shows a ticket, and reads until the server has given a new one.
func (s service) visit(ctx context.Context, network checks.Network, address, name string, shown ticket) (visit, error) {
	conn, err := network.Dial(ctx, "tcp", address)
	if err != nil {
		c, err := peer.ClassifyDialError(ctx, err)
		return visit{Contact: c}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	secure := tls.Client(conn, &tls.Config{ServerName: name, InsecureSkipVerify: true, ClientSessionCache: &shown}) //nolint:gosec // examined by the judge
	err = secure.HandshakeContext(ctx)
	if err == nil {
		_, err = io.WriteString(secure, strings.ReplaceAll(s.says, "%s", name))
	}
	if err == nil {
		_, err = secure.Read(make([]byte, 1)) // in TLS 1.3 the ticket comes before the first words
	}
	if err != nil {
		a, err := ended(ctx, err)
		return visit{Contact: a.Contact}, err
	}
	state := secure.ConnectionState()
	return visit{peer.Contact{State: peer.Open}, shown, state.DidResume, state.PeerCertificates}, nil
}

// observeSpread visits each member directly, and then the public name until all members
// that respond were met.
func observeSpread(ctx context.Context, host checks.Host, t checks.Target[members]) (spread, error) {
	s := on(t.Ask.Port)
	name, _, err := net.SplitHostPort(t.Address)
	if err != nil {
		return spread{}, err
	}
	roots, _ := peer.TrustedRoots(host)
	var seen spread
	var tickets []ticket
	for _, m := range t.Ask.Nodes {
		if m.Address == "" {
			return spread{}, checks.ErrNoAddress
		}
		directly, cancel := checks.WithTimeFraction(ctx, 0.3)
		first, err := s.visit(directly, host.Network, m.Address, name, ticket{})
		own := share{Name: m.Name, Direct: first.Contact}
		if err == nil && first.State == peer.Open {
			own.Certificate = peer.ExamineCertificate(first.chain, name, roots)
			for i, other := range tickets {
				v, _ := s.visit(directly, host.Network, m.Address, name, other) // a failure is no resumption
				seen.Alike = seen.Alike || v.resumed && seen.Members[i].Known
			}
			var second visit
			second, err = s.visit(directly, host.Network, m.Address, name, first.ticket)
			own.Known, first.ticket = second.resumed, second.ticket
		}
		cancel()
		if err != nil {
			return spread{}, err
		}
		seen.Members, tickets = append(seen.Members, own), append(tickets, first.ticket)
	}
	return seen.through(ctx, host, t, s, name, tickets)
}

// through visits the public name with the tickets of those that were not met yet, each
// twice in a row: a load balancer that takes turns would otherwise never fit.
func (seen spread) through(ctx context.Context, host checks.Host, t checks.Target[members], s service, name string, tickets []ticket) (spread, error) {
	for seen.Tried < perMember*len(tickets) && seen.Failed < failures {
		var missing []int
		for i, m := range seen.Members {
			if m.Known && !m.Met {
				missing = append(missing, i)
			}
		}
		dead := slices.ContainsFunc(seen.Members, func(m share) bool { return m.Direct.State != peer.Open })
		if len(missing) == 0 && !dead {
			break
		}
		shown, at := ticket{}, -1
		if len(missing) > 0 {
			at = missing[seen.Tried/2%len(missing)]
			shown = tickets[at]
		}
		if seen.Tried >= perMember { // whoever takes turns with us, as other nodes that look, keeps us at one member
			time.Sleep(rand.N(step))
		}
		v, err := s.visit(ctx, host.Network, t.Address, name, shown)
		if err != nil {
			return seen, err
		}
		seen.Tried++
		switch {
		case v.State != peer.Open:
			seen.Failed, seen.Lost = seen.Failed+1, v.Contact
		case v.resumed:
			seen.Members[at].Met, tickets[at] = true, v.ticket
		}
	}
	return seen, cmp.Or(ctx.Err())
}
