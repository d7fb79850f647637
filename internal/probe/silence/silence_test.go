package silence

import (
	"context"
	"net"
	"net/netip"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/internal/x/xtime"
)

const (
	patience  = 5 * time.Second
	workLimit = time.Minute
	never     = time.Hour
)

// slowNetwork returns a network that resolves names, and refuses connections, after the given times.
func slowNetwork(lookupTime, refusalTime time.Duration) checkstest.FakeNetwork {
	return checkstest.FakeNetwork{
		LookupFunc: func(ctx context.Context, _ string) ([]netip.Addr, error) {
			xtime.Sleep(ctx, lookupTime)
			return nil, ctx.Err()
		},
		DialFunc: func(ctx context.Context, _, _ string) (net.Conn, error) {
			if !xtime.Sleep(ctx, refusalTime) {
				return nil, ctx.Err()
			}
			return nil, syscall.ECONNREFUSED
		},
	}
}

// silenceOfMailboxes returns the test of mailboxes with these times to respond, by address and port. It drops other connections.
func silenceOfMailboxes(delays map[string]time.Duration, addresses ...string) Test {
	network := checkstest.FakeNetwork{DialFunc: func(ctx context.Context, _, address string) (net.Conn, error) {
		delay, accepts := delays[address]
		if !accepts {
			xtime.Sleep(ctx, time.Second)
			return nil, os.ErrDeadlineExceeded
		}

		client, server := net.Pipe()
		go func() {
			_, _ = server.Read(make([]byte, 100))
			if xtime.Sleep(ctx, delay) {
				_, _ = server.Write([]byte("2"))
			}
		}()
		return client, nil
	}}
	return OfMailboxes(network, xslices.Map(addresses, netip.MustParseAddr)...)
}

func TestOnlySilenceEndsTheWorkEarly(t *testing.T) {
	const (
		server = "repo.example.com:443"
		slow   = patience - time.Second

		first, second = "10.0.0.1", "10.0.0.2"
		web, lmtp     = first + ":8080", first + ":7025"
	)
	type delays = map[string]time.Duration

	for name, test := range map[string]struct {
		isSilent Test
		wantTime time.Duration
	}{
		"silent resolvers":               {OfResolvers(slowNetwork(never, 0)), headStart + patience},
		"slow resolvers":                 {OfResolvers(slowNetwork(slow, 0)), workLimit},
		"silent server":                  {OfServer(slowNetwork(0, never), server, 0), headStart + patience},
		"silent server that gets longer": {OfServer(slowNetwork(0, never), server, 2*patience), headStart + 2*patience},
		"slow server and slow resolvers": {OfServer(slowNetwork(slow, slow), server, 0), workLimit},
		"server without an address":      {OfServer(slowNetwork(never, never), server, 0), workLimit},

		"frozen mailbox":                   {silenceOfMailboxes(delays{web: never, lmtp: never}, first), headStart + patience},
		"frozen mailbox with a full queue": {silenceOfMailboxes(delays{lmtp: never}, first), headStart + patience},
		"mailbox whose web threads hang":   {silenceOfMailboxes(delays{web: never, lmtp: slow}, first), workLimit},
		"mailbox whose LMTP threads hang":  {silenceOfMailboxes(delays{web: slow, lmtp: never}, first), workLimit},
		"mailbox with other ports":         {OfMailboxes(slowNetwork(0, 0), netip.MustParseAddr(first)), workLimit},
		"second mailbox behind a firewall": {silenceOfMailboxes(delays{web: never, lmtp: never}, first, second), workLimit},
		"no mailbox":                       {silenceOfMailboxes(nil), workLimit},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(WithPatience(t.Context(), patience), workLimit)
			defer cancel()
			watched, stop := Watch(ctx, test.isSilent)
			work, endWork := context.WithCancel(watched)
			defer endWork()

			started := time.Now()
			<-work.Done()

			assert.Equal(t, test.wantTime, time.Since(started), name)
			assert.Equal(t, test.wantTime < workLimit, stop(), name)
			assert.ErrorIs(t, work.Err(), context.DeadlineExceeded, name)
		})
	}
}
