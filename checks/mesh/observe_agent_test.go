package mesh

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

func TestObserve(t *testing.T) {
	report, requests := observeFakeConsul(t, &fakeConsul{bodies: healthyBodies}, configuredToken)
	require.Equal(t, agentReport{
		Leader: apiReply[string]{Value: "172.16.0.12:8300"},
		Peers:  apiReply[[]string]{Value: []string{"172.16.0.11:8300", "172.16.0.12:8300", "172.16.0.13:8300"}},
		Members: apiReply[[]gossipMember]{Value: []gossipMember{
			{"server-svc1-example-com", "172.16.0.11", memberStatusAlive, memberTags{"consul"}},
			{"agent-mbox1-example-com", "172.16.0.21", memberStatusFailed, memberTags{"node"}},
		}},
		Services: apiReply[serviceHealth]{Value: serviceHealth{
			Count: 2,
			Failing: []healthCheck{{
				Node:        "agent-mbox1-example-com",
				CheckID:     "service:carbonio-mailbox",
				Name:        "tcp",
				Status:      "critical",
				Output:      "dial tcp 127.0.0.1:8080: connect: connection refused",
				ServiceName: "carbonio-mailbox",
			}},
			NodesByService: map[string][]string{"carbonio-mailbox": {"agent-mbox1-example-com"}},
		}},
		Autopilot: apiReply[*autopilotHealth]{Value: &autopilotHealth{
			Servers: []raftServer{{Address: "172.16.0.11:8300", SerfStatus: serfStatusAlive, Voter: true, Healthy: true}},
		}},
		Token: tokenSource{From: "$MESH_TOKEN"},
	}, report)

	require.ElementsMatch(t, []string{
		"/v1/status/leader", "/v1/status/peers", "/v1/agent/members +token", "/v1/health/state/any +token",
		"/v1/operator/autopilot/health +token", "/v1/catalog/services",
	}, requests, "the token is sent for every reply that ACLs could filter, and no request is repeated")
}

// While the agent is down, any user can listen on its port. The probe must send such a listener neither the token
// nor any request.
func TestObserveStranger(t *testing.T) {
	consul := &fakeConsul{bodies: healthyBodies, requests: make(chan string, 100)}
	server := httptest.NewServer(consul)
	defer server.Close()
	_, err := observeListenerOwnedBy(t, t.Context(), server.Listener.Addr().String(), "nobody", configuredToken)
	require.ErrorContains(t, err, "the user nobody listens on 127.0.0.1:8500 instead of service-discover")
	require.Empty(t, consul.requests)
}

// Without the administration token, the probe still gets the data that the agent's own token may read.
func TestObserveWithoutToken(t *testing.T) {
	report, requests := observeFakeConsul(t, &fakeConsul{bodies: healthyBodies}, platform.SecretRef{})
	require.True(t, report.Token.OnlyOnServers)
	require.Nil(t, report.Autopilot.Value)
	require.Len(t, report.Members.Value, 2)
	require.NotContains(t, requests, "/v1/operator/autopilot/health")
}

// A list that is filtered by ACLs must not count as empty. The probe sends the administration token, and without
// that token it records an error.
func TestObserveHidden(t *testing.T) {
	consul := &fakeConsul{
		bodies:  healthyBodies,
		guarded: map[string]bool{"/v1/agent/members": true, "/v1/health/state/any": true},
	}

	report, _ := observeFakeConsul(t, consul, configuredToken)
	require.Len(t, report.Members.Value, 2)
	require.Equal(t, 2, report.Services.Value.Count)

	report, _ = observeFakeConsul(t, consul, platform.SecretRef{})
	require.Equal(t, classifyAgentError(errFilteredByACL), report.Members.Err)
	require.Equal(t, classifyAgentError(errFilteredByACL), report.Services.Err)

	// An agent without any token does not mark its replies as filtered.
	report, _ = observeFakeConsul(t,
		consulWith(map[string]string{"/v1/agent/members": "[]", "/v1/health/state/any": "[]"}), platform.SecretRef{})
	require.Equal(t, classifyAgentError(errFilteredByACL), report.Members.Err)
	require.Equal(t, classifyAgentError(errFilteredByACL), report.Services.Err)
}

// If the administration token is rejected or sees nothing, the probe falls back to the agent's own token.
func TestObserveWrongToken(t *testing.T) {
	for _, refusal := range []string{"403 ACL not found", "[]"} {
		report, requests := observeFakeConsul(t, &fakeConsul{
			bodies:    healthyBodies,
			withToken: map[string]string{"/v1/agent/members": refusal, "/v1/health/state/any": refusal},
		}, configuredToken)

		require.Len(t, report.Members.Value, 2)
		require.Equal(t, 2, report.Services.Value.Count)
		require.Subset(t, requests, []string{"/v1/agent/members +token", "/v1/agent/members"})
	}
}

// The probe repeats a query whose reply is about to change: during an election, while a new leader knows nobody's
// health, and while a server that has just rejoined has no vote.
func TestObserveRetriesWhileSettling(t *testing.T) {
	ago := func(d time.Duration) string { return time.Now().Add(-d).Format(time.RFC3339Nano) }
	server := func(voter, healthy bool, stable time.Duration) string {
		return fmt.Sprintf(`{"Healthy":%t,"FailureTolerance":0,"Servers":[{"Address":"172.16.0.11:8300",`+
			`"SerfStatus":"alive","Voter":%[2]t,"Healthy":%[1]t,"StableSince":%[3]q}]}`, healthy, voter, ago(stable))
	}

	tests := map[string]string{
		"no health yet": server(true, false, time.Hour),
		"no server yet": `{"Healthy":false,"Servers":[]}`,
		"no vote yet":   server(false, true, 5*time.Second),
	}

	for name, first := range tests {
		t.Run(name, func(t *testing.T) {
			consul := &fakeConsul{
				bodies: healthyBodiesWith(map[string]string{autopilotAPIPath: server(true, true, time.Hour)}),
				first:  map[string]string{autopilotAPIPath: first, "/v1/status/leader": `""`},
			}

			report, requests := observeFakeConsul(t, consul, configuredToken)
			require.Equal(t, "172.16.0.12:8300", report.Leader.Value)
			require.True(t, report.Autopilot.Value.Servers[0].Healthy && report.Autopilot.Value.Servers[0].Voter)
			require.Len(t, requests, 8, "the leader and autopilot must be queried twice")
		})
	}

	settled := &autopilotHealth{Servers: []raftServer{{SerfStatus: "failed"}, {SerfStatus: serfStatusAlive, Healthy: true}}}
	require.False(t, settled.isSettling(), "the probe must not wait for a failed server or a long-standing non-voter")
}

// The probe records the reason for maintenance mode, and whether it applies to a node or to a service.
func TestObserveMaintenance(t *testing.T) {
	report, _ := observeFakeConsul(t, consulWith(map[string]string{"/v1/health/state/any": `[
		{"Node":"agent-mbox1-example-com","CheckID":"_node_maintenance","Name":"Node Maintenance Mode","Status":"critical","Notes":"disk is being replaced\nsecond line"},
		{"Node":"agent-mbox1-example-com","CheckID":"_service_maintenance:carbonio-files","Name":"Service Maintenance Mode","Status":"critical","Notes":"upgrade","ServiceName":"carbonio-files"},
		{"Node":"agent-mbox1-example-com","CheckID":"other","Name":"other","Status":"critical","Notes":"not kept"}]`}),
		configuredToken)

	var notes []string
	for _, check := range report.Services.Value.Failing {
		service, inMaintenance := check.serviceInMaintenance()
		if !inMaintenance {
			service = "none"
		}
		notes = append(notes, service+": "+check.Notes)
	}

	require.Equal(t, []string{": disk is being replaced", "carbonio-files: upgrade", "none: "}, notes)
}

// Consul may run carbonio-check as a health check. The result of its last run must not count as a new fault.
func TestObserveIgnoresOwnHealthCheck(t *testing.T) {
	report, _ := observeFakeConsul(t, consulWith(map[string]string{"/v1/health/state/any": `[
		{"Node":"agent-mbox1-example-com","CheckID":"carbonio-check","Name":"Carbonio","Status":"critical","ServiceName":"carbonio-check"}]`}),
		configuredToken)
	require.Equal(t, 1, report.Services.Value.Count)
	require.Empty(t, report.Services.Value.Failing)
}

// Without a leader, the probe skips the requests that would take seconds to fail.
func TestObserveNoLeader(t *testing.T) {
	tests := map[string]apiReply[string]{
		`""`: {},
		`500 No known Consul servers`: {
			Err:        checks.ProbeError{Code: codeNoServer, Words: "HTTP 500: No known Consul servers"},
			HTTPStatus: 500,
		},
	}

	for reply, want := range tests {
		report, requests := observeFakeConsul(t, consulWith(map[string]string{"/v1/status/leader": reply}),
			configuredToken)
		require.Equal(t, want, report.Leader)
		require.Len(t, report.Members.Value, 2)

		slices.Sort(requests)
		require.Equal(t, []string{"/v1/agent/members +token", "/v1/status/leader", "/v1/status/peers"},
			slices.Compact(requests))
	}
}

// An agent whose server has just died returns one error, and then uses another server.
func TestObserveServerDied(t *testing.T) {
	const died = "500 rpc error getting client: failed to get conn: dial tcp 127.0.0.64:0->127.0.0.62:8300: connect: connection refused"
	report, _ := observeFakeConsul(t,
		&fakeConsul{bodies: healthyBodies, first: map[string]string{"/v1/status/leader": died}}, configuredToken)
	require.Equal(t, healthyBodies["/v1/status/leader"], strconv.Quote(report.Leader.Value))

	report, requests := observeFakeConsul(t, consulWith(map[string]string{"/v1/status/leader": died}), configuredToken)
	require.Equal(t, codeNoServer, report.Leader.Err.Code)
	require.Contains(t, report.Leader.Err.Words, "failed to get conn")
	require.NotContains(t, requests, "/v1/health/state/any")
}

func TestObserveRefusals(t *testing.T) {
	report, _ := observeFakeConsul(t, consulWith(map[string]string{
		"/v1/operator/autopilot/health": "403 ACL not found, said " + testAdminToken + "\nsecond line",
		"/v1/status/peers":              "302 elsewhere",
		"/v1/agent/members":             "<html>",
		"/v1/health/state/any":          "500 No cluster leader",
	}), configuredToken)

	require.Equal(t, checks.ProbeError{Code: codeForbidden, Words: "HTTP 403: ACL not found"},
		report.Autopilot.Err)
	require.Equal(t, checks.ProbeError{Code: checks.CodeOther, Words: "HTTP 302"}, report.Peers.Err)
	require.Equal(t, checks.ProbeError{
		Code:  checks.CodeOther,
		Words: "the response to /v1/agent/members?segment=_all is not from Consul: it is not the expected JSON",
	}, report.Members.Err)
	require.Equal(t, checks.ProbeError{Code: codeNoLeader, Words: "HTTP 500: No cluster leader"}, report.Services.Err)

	report, _ = observeFakeConsul(t,
		consulWith(map[string]string{"/v1/operator/autopilot/health": "403 Permission denied"}), configuredToken)
	require.Equal(t, codeForbidden, report.Autopilot.Err.Code)
}

// If a server echoes the token, no part of it may reach the observation, in any reply and with any escaping.
func TestObserveReflected(t *testing.T) {
	escaped := strings.ReplaceAll(testAdminToken, "-", `\u002d`)
	long := strings.Repeat("x", 190) + testAdminToken // Error texts are truncated after 200 bytes.

	tests := map[string]string{
		"/v1/status/leader": `"` + testAdminToken + `"`,
		"/v1/status/peers":  `["` + escaped + `"]`,
		"/v1/agent/members": `[{"Name":"agent-` + escaped + `","Status":1}]`,
		"/v1/health/state/any": `[{"Node":"` + testAdminToken +
			`","CheckID":"a","Status":"critical","Output":"` + long + `"}]`,
		autopilotAPIPath: "500 " + long,
	}

	for path, body := range tests {
		report, _ := observeFakeConsul(t, consulWith(map[string]string{path: body}), configuredToken)
		text, err := json.Marshal(report)
		require.NoError(t, err)
		require.NotContains(t, string(text), testAdminToken[:10], path)

		want := "[redacted"
		if path == autopilotAPIPath {
			want = `"HTTP 500"` // Nothing of an error's body is kept.
		}
		require.Contains(t, string(text), want, path)
	}

	client := consulClient{token: `quo"te<d`}
	texts := []string{`with quo"te<d in it`}
	require.NoError(t, client.redactToken(&texts))
	require.Equal(t, []string{"with [redacted] in it"}, texts)
}

// A few megabytes of empty objects must not expand to gigabytes. A list above the limits is rejected, and one below
// them takes about a hundred megabytes at most.
func TestSlowObserveMany(t *testing.T) {
	tests := map[int]string{1 << 20: "more than 200000 values", 90_000: "the response has 90000 entries, but the limit is 5000"}
	for entries, wantErr := range tests {
		many := "[" + strings.Repeat("{},", entries-1) + "{}]"
		bodies := healthyBodiesWith(map[string]string{
			"/v1/agent/members":    many,
			"/v1/health/state/any": many,
			autopilotAPIPath:       `{"Servers":` + many + `}`,
		})

		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		report, _ := observeFakeConsul(t, &fakeConsul{bodies: bodies}, configuredToken)
		runtime.ReadMemStats(&after)

		require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(300<<20))
		require.Contains(t, report.Members.Err.Words, wantErr)
		require.False(t, report.Services.succeeded())
		require.False(t, report.Autopilot.succeeded())
	}
}

func TestObserveConnectionRefused(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, listener.Close())
	report, err := observeListener(t, t.Context(), listener.Addr().String(), configuredToken)
	require.NoError(t, err)
	require.Equal(t, agentReport{Contact: peer.Contact{State: peer.Refused}}, report)
}

// A reply that never ends, or is not HTTP, must not use unbounded memory.
func TestObserveHostile(t *testing.T) {
	tests := map[string]struct {
		start    string
		repeated string // repeated is sent again and again after start.
		want     string
	}{
		"endless body":   {"HTTP/1.1 200 OK\r\n\r\n\"", strings.Repeat("a", 64<<10), "larger than"},
		"endless header": {"HTTP/1.1 200 OK\r\n", "X: " + strings.Repeat("a", 1<<10) + "\r\n", "header"},
		"not HTTP":       {"SSH-2.0-OpenSSH\r\n\r\n", "", "malformed"},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			listener := checkstest.Serve(t, func(conn net.Conn) {
				_, err := http.ReadRequest(bufio.NewReader(conn))
				if err == nil {
					_, err = io.WriteString(conn, test.start)
				}

				for err == nil && test.repeated != "" {
					_, err = io.WriteString(conn, test.repeated)
				}

				if test.repeated == "" {
					_, _ = io.Copy(io.Discard, conn) // Wait until the client disconnects.
				}
			})

			_, err := observeListener(t, t.Context(), listener, configuredToken)
			require.ErrorContains(t, err, test.want)
		})
	}
}

// The output of an HTTP check ends with the service's response, which may repeat a header of the request.
func TestObserveKeepsOnlyTheStatusOfAnHTTPCheck(t *testing.T) {
	report, _ := observeFakeConsul(t, consulWith(map[string]string{
		healthChecksAPIPath: `[{"Node": "a", "ServiceName": "a", "Status": "critical",
			"Output": "HTTP GET http://127.78.0.2:10000/health/: 503 No Plum7 Output: Plum7"}]`,
	}), configuredToken)

	require.Equal(t, "HTTP GET http://127.78.0.2:10000/health/: 503 Service Unavailable", report.Services.Value.Failing[0].Output)
}

// The output of any other check is kept, so the secrets of the definitions are removed from it.
func TestObserveRedactsTheSecretsOfDefinitions(t *testing.T) {
	report, _ := observeFakeConsul(t, consulWith(map[string]string{
		healthChecksAPIPath: `[{"Node": "a", "ServiceName": "a", "Status": "critical", "Output": "Output: bad key ` + testCheckKey + `"}]`,
	}), configuredToken)

	require.Equal(t, "Output: bad key [redacted]", report.Services.Value.Failing[0].Output)
}
