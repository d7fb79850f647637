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

// resolving is the way to a name server that answers like that.
func resolving(t *testing.T, a fakedns.Answer) dialer {
	t.Helper()
	s, err := fakedns.Start(fakedns.Zone{"repo.example.com": a})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	return func(ctx context.Context, network, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, network, s.Addr())
	}
}

// A packet that is lost does not cost the look: the name is asked for again long
// before the resolver itself would.
func TestLookupLosesPackets(t *testing.T) {
	t.Cleanup(func() { goleak.VerifyNone(t) })                             // once the name server is closed
	ctx, cancel := context.WithTimeout(t.Context(), 4500*time.Millisecond) // before a resolver asks again
	defer cancel()
	found, err := lookup(ctx, resolving(t, fakedns.Answer{Records: []string{"A 192.0.2.7"}, Lose: 1}).resolver(noOthers), "repo.example.com.")
	require.NoError(t, err)
	require.Equal(t, []netip.Addr{netip.MustParseAddr("192.0.2.7")}, found)
}

func noOthers() []string { return nil }

// Nor does a first name server that is dead.
func TestSlowLookupAsksTheNextServer(t *testing.T) {
	dead, good := resolving(t, fakedns.Answer{Silent: true}), resolving(t, fakedns.Answer{Records: []string{"A 192.0.2.7"}})
	both := dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
		if address == "second" {
			return good(ctx, network, address)
		}
		return dead(ctx, network, address)
	})
	found, err := lookup(t.Context(), both.resolver(func() []string { return []string{"second"} }), "repo.example.com.")
	require.NoError(t, err)
	require.Equal(t, []netip.Addr{netip.MustParseAddr("192.0.2.7")}, found)
}

// A definite response says something of the name, silence nothing.
func TestLookupResponses(t *testing.T) {
	t.Cleanup(func() { goleak.VerifyNone(t) }) // once the name server is closed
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
			_, err := lookup(short(t), resolving(t, c.answer).resolver(noOthers), "repo.example.com.")
			c.check(t, err)
		})
	}
	nobody := func(ctx context.Context, _, _ string) (net.Conn, error) {
		closed, err := net.ListenPacket("udp", "127.0.0.1:0")
		require.NoError(t, err)
		require.NoError(t, closed.Close())
		return (&net.Dialer{}).DialContext(ctx, "udp", closed.LocalAddr().String())
	}
	_, err := lookup(short(t), dialer(nobody).resolver(noOthers), "repo.example.com.")
	require.ErrorIs(t, err, context.DeadlineExceeded, "nobody listens there")
}
