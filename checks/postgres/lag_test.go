package postgres

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/pipe"
)

// The leader writes 20 MiB a second.
func TestOnlyLastingLagIsReported(t *testing.T) {
	tests := map[string]struct {
		lagMiB    []int // lagMiB holds the replica's lag in each second for which the probe must run.
		listedMiB int
		want      checks.Status
	}{
		"no lag":                     {lagMiB: []int{0}, want: checks.Pass},
		"tolerated lag":              {lagMiB: []int{10, 10}, want: checks.Pass},
		"an outdated listing":        {lagMiB: []int{0, 0}, listedMiB: 30, want: checks.Pass},
		"a burst that is not listed": {lagMiB: []int{17, 5}, want: checks.Pass},
		"a slow second":              {lagMiB: []int{10, 25, 5}, listedMiB: 10, want: checks.Pass},
		"a short stall":              {lagMiB: []int{10, 30, 50, 5}, listedMiB: 10, want: checks.Pass},
		"always two seconds behind":  {lagMiB: []int{40, 40, 40, 40}, listedMiB: 40, want: checks.Warn},
		"a stall of a small lag":     {lagMiB: []int{1, 21, 41, 1}, want: checks.Pass},
		"stuck":                      {lagMiB: []int{10, 30, 50, 70}, listedMiB: 10, want: checks.Fail},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				lastSecond := len(test.lagMiB) - 1

				rendered := judgePatroniWith(t, test.listedMiB<<20, func() (written int64, replica walPositions) {
					second := min(int(time.Since(start).Seconds()), lastSecond)
					written = int64(100+20*second) << 20
					received := written - int64(test.lagMiB[second])<<20
					return written, walPositions{Received: received, Replayed: received}
				})

				assert.Contains(t, rendered, string(test.want)+" postgres.replicas [svc2.example.com]")
				assert.Equal(t, time.Duration(lastSecond)*time.Second, time.Since(start))
			})
		})
	}
}

// Both ends call a cut connection "streaming" for a minute, and Patroni lists a lag that is seconds old.
func TestReplicaMustReceiveWhatItLacks(t *testing.T) {
	const written = 100 << 20
	tests := map[string]struct {
		// arrival is when the leader's last 500 bytes reach the replica.
		arrival, wantWait time.Duration
		isReplayPaused    bool
		want              []string
	}{
		"at once":         {want: []string{"pass postgres.replicas", "pass postgres.tolerance"}},
		"late":            {arrival: 2 * time.Second, wantWait: 2 * time.Second, want: []string{"pass postgres.replicas", "pass postgres.tolerance"}},
		"never":           {arrival: time.Hour, wantWait: maxReceiveWait, want: []string{"is receiving nothing", "fail postgres.tolerance"}},
		"paused, and cut": {arrival: time.Hour, wantWait: maxReceiveWait, isReplayPaused: true, want: []string{"is receiving nothing"}},
		"only paused":     {isReplayPaused: true, want: []string{"warn postgres.replicas", "pass postgres.tolerance"}},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				rendered := judgePatroniWith(t, 500, func() (int64, walPositions) {
					replica := walPositions{Received: written, Replayed: written - 500, ReplayPaused: test.isReplayPaused}
					if time.Since(start) < test.arrival {
						replica.Received -= 500
					}
					return written, replica
				})

				for _, want := range test.want {
					assert.Contains(t, rendered, want)
				}
				assert.Equal(t, test.wantWait, time.Since(start))
			})
		})
	}
}

// judgePatroniWith runs the Patroni probe against a leader and a replica, and returns the findings. Each request
// calls positions.
func judgePatroniWith(t *testing.T, listedLag int, positions func() (written int64, replica walPositions)) string {
	respond := func(address, path string) string {
		written, replica := positions()
		switch {
		case path == "/cluster":
			return fmt.Sprintf(`{"members": [{"name": "svc1.example.com", "role": "leader", "state": "running"},
				{"name": "svc2.example.com", "role": "replica", "state": "streaming", "lag": %d}]}`, listedLag)
		case path == "/history":
			return "[]"
		case path == "/config":
			return `{"ttl": 30}`
		case address == "10.0.0.1:8008":
			return fmt.Sprintf(`{"state": "running", "role": "primary", "xlog": {"location": %d},
				"replication": [{"application_name": "svc2.example.com", "state": "streaming"}]}`, written)
		}
		return fmt.Sprintf(`{"state": "running", "role": "replica", "xlog": {"received_location": %d, "replayed_location": %d, "paused": %t}}`,
			replica.Received, replica.Replayed, replica.ReplayPaused)
	}

	const node = "mbox1.example.com"
	scope := twoDatabaseScope(node, true)
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		return pipe.Dialer(func(conn net.Conn) {
			if request, err := http.ReadRequest(bufio.NewReader(conn)); err == nil {
				fmt.Fprint(conn, "HTTP/1.0 200 OK\r\n\r\n", respond(address, request.URL.Path))
			}
		})(ctx, network, address)
	}
	host := checks.Host{Network: checkstest.FakeNetwork{DialFunc: dial}}

	targets, err := patroniTargets(scope, host)
	require.NoError(t, err)

	var observations []checks.Observation
	for _, target := range targets {
		data, err := queryPatroni(timeoutContext(t, 5*time.Second), host.Network, host.Network, target)
		require.NoError(t, err)
		assert.Equal(t, data.LaterStatus != nil || data.LaterWALEnd > 0, patroniProbe.Certain(data), "a pause is no sign of an overload")

		encoded, err := json.Marshal(data)
		require.NoError(t, err)
		observations = append(observations, checks.Observation{
			Subject: Module.Name,
			Kind:    patroniProbe.Kind,
			Vantage: node,
			Target:  checks.Target[json.RawMessage]{Name: target.Name, Node: target.Node},
			Data:    encoded,
		})
	}
	findings, _ := judgePostgres(scope, checks.NewObservations(observations))
	return checkstest.RenderFindings(findings)
}
