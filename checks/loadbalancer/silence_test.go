package loadbalancer

import (
	"context"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/silentnet"
	"carbonio-check/internal/probe/silence"
)

func TestSilentPeersAreAwaitedTogether(t *testing.T) {
	host := checks.Host{Files: checkstest.FakeFiles(nil), Network: silentnet.Network}
	target := serviceTarget{Address: "mail.example.com:443", Ask: serviceParams{
		Port:     443,
		Backends: []backendNode{{Name: "proxy1", Address: "10.0.0.1:443"}, {Name: "proxy2", Address: "10.0.0.2:443"}},
	}}
	assertTakes := func(want time.Duration, probe func(context.Context, *testing.T)) {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(silence.WithPatience(t.Context(), silentnet.ConnectTimeout), serviceProbeTimeout)
			defer cancel()

			started := time.Now()
			probe(ctx, t)
			assert.Equal(t, want, time.Since(started).Round(time.Millisecond))
		})
	}

	assertTakes(7800*time.Millisecond, func(ctx context.Context, t *testing.T) {
		data, err := observePort(ctx, host, target)
		require.NoError(t, err)
		assert.Len(t, data.Direct, 2)
	})
	assertTakes(9100*time.Millisecond, func(ctx context.Context, t *testing.T) {
		data, err := observeBackends(ctx, host, target)
		require.NoError(t, err)
		assert.Equal(t, maxFailedConnections, data.Attempts)
		assert.Equal(t, maxFailedConnections, data.Failures)
	})

	host.Network = checkstest.FakeNetwork{LookupFunc: func(ctx context.Context, _ string) ([]netip.Addr, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	}}
	assertTakes(5500*time.Millisecond, func(ctx context.Context, t *testing.T) {
		_, err := observePort(ctx, host, target)
		require.ErrorIs(t, err, context.DeadlineExceeded)
	})
}
