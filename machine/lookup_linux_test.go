package machine

import (
	"context"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/miekg/dns"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"carbonio-check/fixtures/fakedns"
)

// startNameServer starts a name server that gives the answer a, and returns a function that dials it.
func startNameServer(t *testing.T, a fakedns.Answer) dnsDialFunc {
	t.Helper()
	s, err := fakedns.Start(fakedns.Zone{"repo.example.com": a})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	return func(ctx context.Context, network, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, network, s.Addr())
	}
}

// A lookup survives a lost packet, because the query is resent long before the resolver would resend it.
func TestLookupLosesPackets(t *testing.T) {
	t.Cleanup(func() { goleak.VerifyNone(t) })                             // This runs after the name server is closed.
	ctx, cancel := context.WithTimeout(t.Context(), 4500*time.Millisecond) // A resolver resends after 5 s.
	defer cancel()
	found, err := lookupAddresses(ctx, startNameServer(t, fakedns.Answer{Records: []string{"A 192.0.2.7"}, Lose: 1}).newResolver(noOtherServers), "repo.example.com.")
	require.NoError(t, err)
	require.Equal(t, []netip.Addr{netip.MustParseAddr("192.0.2.7")}, found)
}

func noOtherServers() []string { return nil }

// A lookup survives a dead first name server.
func TestSlowLookupAsksTheNextServer(t *testing.T) {
	dead, good := startNameServer(t, fakedns.Answer{Silent: true}), startNameServer(t, fakedns.Answer{Records: []string{"A 192.0.2.7"}})
	both := dnsDialFunc(func(ctx context.Context, network, address string) (net.Conn, error) {
		if address == "second" {
			return good(ctx, network, address)
		}

		return dead(ctx, network, address)
	})
	found, err := lookupAddresses(t.Context(), both.newResolver(func() []string { return []string{"second"} }), "repo.example.com.")
	require.NoError(t, err)
	require.Equal(t, []netip.Addr{netip.MustParseAddr("192.0.2.7")}, found)
}

// A response from the name server is reported as it is, and a missing response as a timeout.
func TestLookupResponses(t *testing.T) {
	t.Cleanup(func() { goleak.VerifyNone(t) }) // This runs after the name server is closed.
	for name, c := range map[string]struct {
		answer fakedns.Answer
		check  func(t *testing.T, err error)
	}{
		"no such name": {fakedns.Answer{Rcode: dns.RcodeNameError}, func(t *testing.T, err error) {
			refused := new(net.DNSError)
			require.ErrorAs(t, err, &refused)
			require.True(t, refused.IsNotFound)
		}},
		"refused": {fakedns.Answer{Rcode: dns.RcodeServerFailure}, func(t *testing.T, err error) {
			require.NotErrorIs(t, err, context.DeadlineExceeded)
			require.ErrorContains(t, err, "server misbehaving")
		}},
		"silence": {fakedns.Answer{Silent: true}, func(t *testing.T, err error) {
			require.ErrorIs(t, err, context.DeadlineExceeded)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := lookupAddresses(shortContext(t), startNameServer(t, c.answer).newResolver(noOtherServers), "repo.example.com.")
			c.check(t, err)
		})
	}

	nobody := func(ctx context.Context, _, _ string) (net.Conn, error) {
		closed, err := net.ListenPacket("udp", "127.0.0.1:0")
		require.NoError(t, err)
		require.NoError(t, closed.Close())
		return (&net.Dialer{}).DialContext(ctx, "udp", closed.LocalAddr().String())
	}

	_, err := lookupAddresses(shortContext(t), dnsDialFunc(nobody).newResolver(noOtherServers), "repo.example.com.")
	require.ErrorIs(t, err, context.DeadlineExceeded, "nobody listens there")
}
