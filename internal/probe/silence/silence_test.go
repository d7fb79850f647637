package silence

import (
	"context"
	"net"
	"net/netip"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks/checkstest"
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

func TestOnlySilenceEndsTheWorkEarly(t *testing.T) {
	const (
		server = "repo.example.com:443"
		slow   = patience - time.Second
	)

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
