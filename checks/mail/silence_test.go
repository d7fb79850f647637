package mail

import (
	"context"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/probe/silence"
)

func TestProbesWaitOnceForSilentResolvers(t *testing.T) {
	const patience = 5 * time.Second
	host := checks.Host{
		Machine: checkstest.FakeMachine{},
		Zextras: func(_ context.Context, _ string, names ...string) (string, error) {
			return strings.Join(names, " =\n") + " =\npostscreen_dnsbl_sites = list.example.net\n", nil
		},
		Network: checkstest.FakeNetwork{LookupFunc: func(ctx context.Context, _ string) ([]netip.Addr, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}},
	}

	synctest.Test(t, func(t *testing.T) {
		ctx := silence.WithPatience(t.Context(), patience)

		started := time.Now()
		data, err := observeBlocklists(ctx, host, targetWithoutParams{})
		require.NoError(t, err)
		assert.Equal(t, checks.CodeTimeout, data.Lists[0].QueryErr.Code)
		assert.Equal(t, patience, time.Since(started).Truncate(time.Second))

		started = time.Now()
		assert.True(t, failsToResolveMailProvider(ctx, host.Network))
		assert.Equal(t, patience, time.Since(started).Truncate(time.Second))
	})
}
