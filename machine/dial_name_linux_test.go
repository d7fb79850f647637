package machine

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/internal/x/xtime"
)

func TestNameDialerOverlapsItsAttempts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var working string
		var delay time.Duration
		dialer := &nameDialer{
			lookUp: func(context.Context, string, string) ([]netip.Addr, error) {
				return xslices.Map([]string{"fd00::1", "fd00::2", "::ffff:10.0.0.1"}, netip.MustParseAddr), nil
			},
			connect: func(ctx context.Context, _, address string) (net.Conn, error) {
				if address == working && xtime.Sleep(ctx, delay) {
					conn, _ := net.Pipe()
					return conn, nil
				}
				<-ctx.Done()
				return nil, fmt.Errorf("%s: %w", address, ctx.Err())
			},
		}
		dial := func() (time.Duration, error) {
			defer synctest.Wait()
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()

			started := time.Now()
			_, err := dialer.dial(ctx, "s3.example.com", "443")
			return time.Since(started), err
		}
		assertConnectsAfter := func(want time.Duration, reason string) {
			took, err := dial()
			require.NoError(t, err, reason)
			assert.Equal(t, want, took, reason)
		}

		_, err := dial()
		require.EqualError(t, err, "[fd00::1]:443: context deadline exceeded")

		working, delay = "[fd00::1]:443", 4*time.Second
		assertConnectsAfter(delay, "a slow address keeps its time")

		working, delay = "10.0.0.1:443", 0
		assertConnectsAfter(connectionAttemptDelay, "the other family is tried second")
		assertConnectsAfter(0, "the silent address is remembered")

		working = "[fd00::1]:443"
		assertConnectsAfter(2*connectionAttemptDelay, "an address that was silent is still tried")
	})
}
