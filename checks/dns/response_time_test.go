package dns

import (
	"context"
	"encoding/json"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/fakedns"
	"carbonio-check/fixtures/pipe"
)

func judgeResolverData(t *testing.T, data string) string {
	t.Helper()
	scope := checkstest.Scope(checkstest.Node("mail.example.com", "10.0.0.1"))
	return checkstest.RenderFindings(judgeWithResolver(t, scope, "10.0.0.53", data, resolversCheck))
}

func TestResolverMustBeSlowRepeatedly(t *testing.T) {
	// observe returns the data of a resolver that delays its answers on the first few sockets.
	observe := func(slowSockets int32) (encoded []byte) {
		synctest.Test(t, func(t *testing.T) {
			var sockets atomic.Int32
			dial := pipe.Dialer(func(conn net.Conn) {
				// The server cannot tell when a UDP client has left.
				context.AfterFunc(t.Context(), func() { conn.Close() })

				answer := fakedns.Answer{Records: []string{"A 10.0.0.1"}}
				if sockets.Add(1) <= slowSockets {
					answer.Delay = 400 * time.Millisecond
				}
				if server, err := fakedns.New(fakedns.Zone{"mail.example.com": answer}); err == nil {
					server.ServeConn(conn)
				}
			})

			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			data, err := observeResolver(ctx, checks.Host{Network: checkstest.FakeNetwork{DialFunc: dial}},
				checks.Target[[]dnsQuestion]{Address: "10.0.0.53:53", Ask: []dnsQuestion{{"A", "mail.example.com"}}})
			require.NoError(t, err)

			time.Sleep(time.Minute) // Let the server answer the repeated queries, on the bubble's clock.

			encoded, err = json.Marshal(data)
			require.NoError(t, err)
		})
		return encoded
	}

	require.NotContains(t, judgeResolverData(t, string(observe(1))), "the limit is")
	require.Contains(t, judgeResolverData(t, string(observe(100))), "took 400ms to respond (the limit is 200ms)")
}

func TestResolverIsNotBlamedOnBusyMachine(t *testing.T) {
	rendered := judgeResolverData(t, `{"median": 900000000, "records": ["A mail.example.com 10.0.0.1"], "response_times": [
		{"took": 900000000, "machine_busy": true}, {"took": 300000000, "machine_busy": true}]}`)
	require.Contains(t, rendered, "10.0.0.53 responds, but this node was too busy to measure how quickly")
}
