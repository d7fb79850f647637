package mesh

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

// An indexFunc returns the Raft indexes of the leader and of a follower, at a time after autopilot's first poll.
type indexFunc func(elapsed time.Duration) (leader, follower int)

// watchFakeCluster runs the replication probe against a leader whose autopilot polls at the given interval.
// If the follower does not respond to the polls, autopilot repeats its old LastContact.
func watchFakeCluster(
	t *testing.T, pollInterval time.Duration, indexes indexFunc, followerResponds bool,
) (report replicationReport, took time.Duration, err error) {
	t.Helper()

	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		reply := func(path string) string {
			elapsed := time.Since(start) + 100*time.Millisecond
			current, _ := indexes(elapsed)
			polledAt := elapsed.Truncate(pollInterval)
			leader, follower := indexes(polledAt)
			lastContact := time.Millisecond
			if followerResponds {
				lastContact = polledAt / 1000
			}

			return map[string]string{
				leaderAPIPath:    `"a:8300"`,
				"/v1/agent/self": fmt.Sprintf(`{"Stats": {"raft": {"last_log_index": "%d"}}}`, current),
				autopilotAPIPath: fmt.Sprintf(`{"Servers": [
					{"Address": "a:8300", "SerfStatus": "alive", "Voter": true, "Leader": true, "LastIndex": %d},
					{"Address": "b:8300", "SerfStatus": "alive", "Voter": true, "LastIndex": %d, "LastContact": "%s"},
					{"Address": "c:8300", "SerfStatus": "failed", "Voter": true, "LastIndex": 1}]}`,
					leader, follower, lastContact),
			}[path]
		}

		host := checks.Host{
			Secret: func(platform.SecretRef) (string, error) { return testAdminToken, nil },
			Network: checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
				client, server := net.Pipe()
				go func() {
					defer server.Close()
					if r, err := http.ReadRequest(bufio.NewReader(server)); err == nil {
						_, _ = io.Copy(server, strings.NewReader(httpResponse(reply(r.URL.Path))))
					}
				}()
				return client, nil
			}},
		}

		ctx, cancel := context.WithTimeout(t.Context(), replicationTimeout)
		defer cancel()
		report, err = observeReplication(ctx, host, checks.Target[agentParams]{Ask: agentParams{Token: configuredToken}})
		took = time.Since(start)
	})
	return report, took, err
}

func TestReplicationOfHealthyClusters(t *testing.T) {
	catchesUpAfter := func(delay time.Duration) indexFunc {
		return func(elapsed time.Duration) (int, int) {
			if elapsed < delay {
				return 100, 99
			}
			return 100, 100
		}
	}
	busy := func(elapsed time.Duration) (int, int) {
		index := 100 + int(elapsed.Milliseconds())
		return index, index - 20
	}

	tests := map[string]struct {
		indexes indexFunc
		maxWait time.Duration
	}{
		"idle":                  {catchesUpAfter(0), 0},
		"busy":                  {busy, 0},
		"polled during a write": {catchesUpAfter(time.Millisecond), 2 * time.Second},
		"restarted":             {catchesUpAfter(10240 * time.Millisecond), stallDuration},
	}

	for name, test := range tests {
		report, took, err := watchFakeCluster(t, 2*time.Second, test.indexes, true)
		require.NoError(t, err, name)
		require.Equal(t, replicationReport{Voters: 2}, report, name)
		require.LessOrEqual(t, took, test.maxWait, name)
	}
}

func TestReplicationOfAStalledServer(t *testing.T) {
	stalled := func(elapsed time.Duration) (int, int) { return 125 + int(5*elapsed.Seconds()), 93 }

	report, _, err := watchFakeCluster(t, 2*time.Second, stalled, true)
	require.NoError(t, err)
	require.Equal(t, []stalledServer{{Address: "b:8300", Index: 93, LeaderIndex: 185}}, report.Stalled)

	_, _, err = watchFakeCluster(t, time.Hour, func(time.Duration) (int, int) { return 125, 93 }, true)
	require.ErrorContains(t, err, "has no current data", "old figures prove nothing")
}

// The writes during the probe soon exceed the follower's first lag, which must not pass for the lag of a busy cluster.
func TestReplicationOfAnUnreachableServer(t *testing.T) {
	for _, followerIndex := range []int{93, 120} {
		indexes := func(elapsed time.Duration) (int, int) { return 125 + int(elapsed.Seconds()), followerIndex }

		report, _, err := watchFakeCluster(t, 2*time.Second, indexes, false)
		require.NoError(t, err)
		require.Len(t, report.Stalled, 1)
		require.Contains(t, fmt.Sprintf("%+v", report.Stalled), "Unreachable:true")
	}
}

func TestUnknownReplicationLeavesNoSpareServer(t *testing.T) {
	testCase := checkstest.ReadCase(t, Module, "real-server-stalled")
	state := buildMeshStates(testCase.Scope, checks.NewObservations(testCase.Seen))[0]
	state.replication = checks.ProbeResult[agentParams, replicationReport]{}
	state.replication.Vantage = state.Vantage
	state.summary = &allAgentsSummary{}
	state.summary.addAgentReport(state)

	servers := state.serverCluster()
	require.Equal(t, []string{"svc1.example.com"}, servers.Able)
	require.Equal(t, checks.Unknown, state.judgeFailureTolerance(servers).Status)
}
