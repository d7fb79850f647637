package dns

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/fakedns"
	"carbonio-check/fixtures/pipe"
	"carbonio-check/internal/probe/silence"
)

func TestSilentServersShareOneWaitAndASlowZoneKeepsItsTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const zoneDelay = 9 * time.Second
		server, err := fakedns.New(fakedns.Zone{"example.com": {Records: []string{"A 10.0.0.1"}, Delay: zoneDelay}})
		require.NoError(t, err)

		network := checkstest.FakeNetwork{DialFunc: pipe.Dialer(func(conn net.Conn) {
			context.AfterFunc(t.Context(), func() { conn.Close() })
			if conn.LocalAddr().String() == "10.0.0.3:53" {
				server.ServeConn(conn)
			}
			_, _ = io.Copy(io.Discard, conn)
		})}
		ctx, cancel := context.WithTimeout(silence.WithPatience(t.Context(), 5*time.Second), mtaProbeTimeout)
		defer cancel()

		started := time.Now()
		var times []time.Duration
		var answers []dnsAnswer
		servers, questions := []string{"10.0.0.1", "10.0.0.2", "10.0.0.3"}, []dnsQuestion{{"A", "example.com"}}
		for result := range queryEachServer(ctx, network, servers, questions, func() followUpFunc { return noFollowUps }) {
			require.NoError(t, result.err)
			times = append(times, time.Since(started).Truncate(time.Second))
			answers = append(answers, result.answers...)
		}
		time.Sleep(time.Minute) // Let the server answer the repeated queries, on the bubble's clock.

		assert.Equal(t, []time.Duration{5 * time.Second, 5 * time.Second, zoneDelay}, times)
		assert.Equal(t, peer.NoResponse, answers[0].Contact.State)
		assert.Equal(t, []string{"10.0.0.1"}, answers[2].Values)
	})
}
