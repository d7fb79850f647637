package mesh

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

// observeStallingAgent runs the agent probe against an agent that sends reply(path) and then stalls.
func observeStallingAgent(t *testing.T, reply func(path string) string) (report agentReport) {
	t.Helper()

	synctest.Test(t, func(t *testing.T) {
		host := checks.Host{
			Network: checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
				client, server := net.Pipe()

				go func() {
					if r, err := http.ReadRequest(bufio.NewReader(server)); err == nil {
						_, _ = io.Copy(server, strings.NewReader(reply(r.URL.Path)))
						_, _ = io.Copy(io.Discard, server)
					}
				}()

				return client, nil
			}},
		}

		ctx, cancel := context.WithTimeout(t.Context(), agentTimeout)
		defer cancel()

		var err error
		report, err = observeAgent(ctx, host, checks.Target[agentParams]{})
		require.NoError(t, err)
	})

	return report
}

// httpResponse returns an HTTP response with the body, or "" for an empty body.
func httpResponse(body string) string {
	if body == "" {
		return ""
	}
	return fmt.Sprintf("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
}

func TestObserveAgentHangs(t *testing.T) {
	for _, reply := range []string{"", "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n\"1"} {
		require.Equal(t, agentReport{Contact: peer.Contact{State: peer.AcceptsButSilent}},
			observeStallingAgent(t, func(string) string { return reply }))
	}
}

func TestObserveServersHang(t *testing.T) {
	report := observeStallingAgent(t, func(path string) string {
		return httpResponse(map[string]string{"/": "Consul Agent"}[path])
	})
	require.Zero(t, report.Contact)
	require.Equal(t, checks.CodeTimeout, report.Leader.Err.Code)
}

// After a request has timed out, the probe queries the leader again.
func TestObserveAfterTimeout(t *testing.T) {
	tests := map[string]struct {
		first string
		later map[string]string
		want  string
	}{
		"one server hangs":   {"", healthyBodies, "172.16.0.12:8300"},
		"the leader is lost": {healthyBodies[leaderAPIPath], map[string]string{leaderAPIPath: `""`}, ""},
	}

	for name, test := range tests {
		var queried atomic.Bool

		report := observeStallingAgent(t, func(path string) string {
			if path == leaderAPIPath && !queried.Swap(true) {
				return httpResponse(test.first)
			}
			return httpResponse(test.later[path])
		})

		require.Equal(t, apiReply[string]{Value: test.want}, report.Leader, name)
	}
}

// The texts are those of Consul's agent/structs/errors.go, and of its go-connlimit.
func TestObserveReasons(t *testing.T) {
	tests := map[string]checks.ErrorCode{
		"500 rpc error making call: Raft leader not found in server lookup mapping":            codeLeaderNotInGossip,
		"429 Your IP is issuing too many concurrent connections, please rate limit your calls": codeRateLimited,
		"429 ": codeRateLimited,
	}

	for reply, want := range tests {
		report, _ := observeFakeConsul(t, consulWith(map[string]string{autopilotAPIPath: reply}), configuredToken)
		require.Equal(t, want, report.Autopilot.Err.Code, reply)
	}
}

func TestObserveOwnToken(t *testing.T) {
	for reply, want := range map[string]bool{"403 ACL not found": true, "403 Permission denied": false, "{}": false} {
		report, _ := observeFakeConsul(t, consulWith(map[string]string{"/v1/catalog/services": reply}), configuredToken)
		require.Equal(t, want, report.AgentTokenUnknown, reply)
	}
}

func TestSlowObserveLargeMesh(t *testing.T) {
	entry := `{"Node":"a","Status":"passing","ServiceName":"b",` + strings.Repeat(`"ServiceTags":null,`, 25) +
		`"Output":""}`
	report, _ := observeFakeConsul(t,
		consulWith(map[string]string{"/v1/health/state/any": "[" + strings.Repeat(entry+",", 9_999) + entry + "]"}),
		platform.SecretRef{})
	require.Equal(t, 10_000, report.Services.Value.Count, report.Services.Err)
}

// Here the anonymous token may read only nodes, and the configured token only autopilot.
// Only the reply to the configured token is marked as filtered.
func TestObserveServicesHiddenFromBothTokens(t *testing.T) {
	const path = "/v1/health/state/any"
	nodeChecksOnly := healthyBodiesWith(map[string]string{
		path: `[{"Node":"server-svc1-example-com","CheckID":"serfHealth","Status":"passing"}]`,
	})

	report, _ := observeFakeConsul(t,
		&fakeConsul{bodies: nodeChecksOnly, withToken: map[string]string{path: filteredBody}}, configuredToken)
	require.Equal(t, classifyAgentError(errFilteredByACL), report.Services.Err)

	report, _ = observeFakeConsul(t, &fakeConsul{bodies: nodeChecksOnly}, configuredToken)
	require.Equal(t, 1, report.Services.Value.Count, "a mesh that has no service yet")
}

func TestOnlyTheAnswerThatThereIsNoLeaderHoldsOnABusyNode(t *testing.T) {
	timeout := checks.ProbeError{Code: checks.CodeTimeout}

	require.True(t, agentProbe.Certain(agentReport{Members: apiReply[[]gossipMember]{Err: timeout}}))
	require.False(t, agentProbe.Certain(agentReport{Leader: apiReply[string]{Err: timeout}}))
	require.False(t, agentProbe.Certain(agentReport{Contact: peer.Contact{State: peer.AcceptsButSilent}}))
}
