package access

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/probe/silence"
)

func TestOnlyAFrozenMailboxLosesItsTime(t *testing.T) {
	const patience, responseTime = 5 * time.Second, 12 * time.Second

	for _, probe := range []checks.AnyProbe{webmailProbe, tripProbe} {
		for _, isFrozen := range []bool{true, false} {
			inTripLab(t, func(t *testing.T, l *tripLab) {
				respondSlowly := func(http.ResponseWriter, *http.Request) { time.Sleep(responseTime) }
				l.pages = map[string]http.HandlerFunc{mailboxPath: respondSlowly, "/zx/login/supported": respondSlowly}

				host := l.host()
				host.Network = checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
					if !strings.HasSuffix(address, ":8080") && !strings.HasSuffix(address, ":7025") {
						return l.dial(ctx, network, address)
					}

					client, server := net.Pipe()
					go io.Copy(io.Discard, server)
					if !isFrozen {
						go io.WriteString(server, "220")
					}
					return client, nil
				}}

				plan, err := probe.Plan(l.scope, host)
				require.NoError(t, err)
				started := time.Now()
				_, err = plan[0].Run(silence.WithPatience(t.Context(), patience), host)
				require.NoError(t, err)

				assert.Equal(t, isFrozen, time.Since(started) < responseTime, "%s took %s", probe.Name(), time.Since(started))
			})
		}
	}
}
