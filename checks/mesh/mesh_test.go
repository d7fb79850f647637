package mesh

import (
	"archive/tar"
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/machine"
	"carbonio-check/platform"
)

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCases(t, Module) }

// The judge returns one cluster for each vantage, from which other modules compute the failure tolerance.
func TestClusters(t *testing.T) {
	svc := []string{"svc1.example.com", "svc2.example.com", "svc3.example.com"}
	mail := []string{"mail.example.com"}
	mesh := func(able, unseen []string, needs int) checks.Cluster {
		return checks.Cluster{Check: toleranceCheck, Service: "mesh", Members: svc, Able: able, Unseen: unseen, Needs: needs}
	}
	for file, want := range map[string][]checks.Cluster{
		"healthy":       {mesh(svc, nil, 2), mesh(svc, nil, 2)},
		"server-dead":   {mesh(svc[:2], nil, 2)},
		"no-leader":     {mesh(nil, nil, 2)}, // Two servers are alive, but useless without a leader.
		"one-vote":      {mesh(svc[:1], nil, 1)},
		"single-server": {{Check: toleranceCheck, Service: "mesh", Members: mail, Able: mail, Needs: 1}},
		"agent-refuses": {mesh(nil, svc, 2)},
		"agent-silent":  {mesh(nil, svc, 2)},
		"tokens":        {mesh(svc, nil, 2), mesh(svc, nil, 2), mesh(nil, svc, 2)}, // The last agent hides its members.
		"no-inventory": {{
			Check: toleranceCheck, Service: "mesh", Needs: 3, // The mesh has four peers.
			Members: []string{"server-svc1-example-com", "server-svc2-example-com", "server-svc3-example-com"},
			Able:    []string{"server-svc1-example-com", "server-svc2-example-com", "server-svc3-example-com"},
		}},
	} {
		c := checkstest.ReadCase(t, Module, file)
		_, got := judge(c.Scope, checks.NewObservations(c.Seen))

		for i := range got {
			assert.Contains(t, c.Scope.Vantages, c.Scope.Vantage(got[i].Vantage), file)
			for _, list := range []*[]string{&got[i].Members, &got[i].Able, &got[i].Unseen} {
				if len(*list) == 0 {
					*list = nil
				}
			}
			if leads := got[i].Leader; file == "healthy" || leads != "" {
				assert.Equal(t, map[bool]string{true: mail[0], false: svc[1]}[file == "single-server"], leads, file)
			}
			got[i].Vantage, got[i].Leader = "", ""
		}
		assert.ElementsMatch(t, want, got, file)
	}
}

// A node that is cut off sees no leader. It must not report an outage if other nodes do see one.
func TestCutOff(t *testing.T) {
	c := checkstest.ReadCase(t, Module, "quorum-lost")
	stopped := func() (n int) {
		findings, _ := judge(c.Scope, checks.NewObservations(c.Seen))
		for _, f := range findings {
			if f.Stopped {
				n++
			}
		}
		return n
	}
	require.Equal(t, 4, stopped(), "leader and tolerance of two nodes")
	for _, o := range checkstest.ReadCase(t, Module, "healthy").Seen {
		if o.Kind == agentProbe.Kind && o.Vantage != c.Seen[0].Vantage {
			c.Seen = append(c.Seen[:1:1], o)
		}
	}
	require.Len(t, c.Seen, 2)
	require.Zero(t, stopped())
}

// Without an inventory and without a member list, the servers and the quorum are unknown, so no cluster is returned.
func TestNoClusterWithoutKnownServers(t *testing.T) {
	for _, name := range []string{"agent-silent", "tokens"} {
		c := checkstest.ReadCase(t, Module, name)
		c.Scope.Topology.Inventory = nil
		c.Scope.Topology.Nodes = c.Scope.Topology.Nodes[:1]
		c.Seen = slices.DeleteFunc(c.Seen, func(o checks.Observation) bool { return name == "tokens" && o.Vantage != "svc3.example.com" })
		_, got := judge(c.Scope, checks.NewObservations(c.Seen))
		require.Empty(t, got, name)
	}
}

func TestSetting(t *testing.T) {
	for text, wrong := range map[string]string{`{}`: "", `{"file": "/root/mesh.token"}`: "", `{"env": "A", "file": "/b"}`: "want one of"} {
		_, err := meshTokenSetting.Decode(checkstest.StrictDecoder([]byte(text)))
		if wrong == "" {
			require.NoError(t, err, text)
		} else {
			require.ErrorContains(t, err, wrong)
		}
	}
}

// A member or service name comes from the network. If it is not shell-safe, it must not appear in a remedy.
func TestOddNames(t *testing.T) {
	require.NotContains(t, meshState{servers: []serverName{"$(reboot)"}}.forceLeaveRemedy("$(reboot)").String(), "reboot")
	require.Empty(t, unitForService("carbonio-$(reboot)"))
}

const testAdminToken = "11111111-2222-3333-4444-555555555555"

// filteredBody makes fakeConsul reply with an empty list and the header that marks it as filtered by ACLs.
const filteredBody = "filtered"

// fakeConsul is a Consul agent with fixed replies. All of its maps are keyed by URL path.
// A reply has status 200 unless its body starts with another status code.
type fakeConsul struct {
	mu     sync.Mutex
	bodies map[string]string
	// guarded marks the paths whose reply is filtered unless the request carries the administration token.
	guarded map[string]bool
	// first holds replies that replace the normal reply once.
	first map[string]string
	// withToken holds replies that replace the normal reply if the request carries a token.
	withToken map[string]string
	// requests receives the path of each request, followed by " +token" if it carried a token.
	requests chan string
}

func (c *fakeConsul) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	token := r.Header.Get("X-Consul-Token")
	request := r.URL.Path
	if token != "" {
		request += " +token"
	}
	c.requests <- request

	body, ok := c.bodies[r.URL.Path]
	c.mu.Lock()
	if once := c.first[r.URL.Path]; once != "" {
		delete(c.first, r.URL.Path)
		body = once
	}
	c.mu.Unlock()
	if instead := c.withToken[r.URL.Path]; instead != "" && token != "" {
		body = instead
	}

	switch {
	case !ok:
		http.NotFound(w, r)
	case c.guarded[r.URL.Path] && token != testAdminToken, body == filteredBody:
		w.Header().Set("X-Consul-Results-Filtered-By-ACLs", "true")
		_, _ = io.WriteString(w, "[]")
	default:
		var status int
		if _, err := fmt.Sscanf(body, "%d ", &status); err == nil {
			w.Header().Set("Location", "/elsewhere") // The client must not follow redirects.
			w.WriteHeader(status)
			_, body, _ = strings.Cut(body, " ")
		}
		_, _ = io.WriteString(w, body)
	}
}

// healthyBodies holds the replies of an agent in a mesh of three servers and one client agent.
var healthyBodies = map[string]string{
	"/v1/status/leader": `"172.16.0.12:8300"`,
	"/v1/status/peers":  `["172.16.0.11:8300","172.16.0.12:8300","172.16.0.13:8300"]`,
	"/v1/agent/members": `[{"Name":"server-svc1-example-com","Addr":"172.16.0.11","Port":8301,"Tags":{"role":"consul","build":"1.13.9:","id":"f2"},"Status":1},
		{"Name":"agent-mbox1-example-com","Addr":"172.16.0.21","Port":8301,"Tags":{"role":"node","build":"1.13.9:"},"Status":4}]`,
	"/v1/health/state/any": `[{"Node":"server-svc1-example-com","CheckID":"serfHealth","Name":"Serf Health Status","Status":"passing","Output":"Agent alive and reachable"},
		{"Node":"agent-mbox1-example-com","CheckID":"service:carbonio-mailbox","Name":"tcp","Status":"critical","Output":"dial tcp 127.0.0.1:8080: connect: connection refused\nmore","ServiceName":"carbonio-mailbox"}]`,
	"/v1/operator/autopilot/health": `429 {"Healthy":false,"FailureTolerance":0,"Servers":[{"Name":"server-svc1-example-com","Address":"172.16.0.11:8300","SerfStatus":"alive","Version":"1.13.9","Leader":false,"LastContact":"262.089µs","Voter":true,"Healthy":true}]}`,
}

// healthyBodiesWith returns healthyBodies with some replies replaced.
func healthyBodiesWith(changes map[string]string) map[string]string {
	bodies := maps.Clone(healthyBodies)
	maps.Copy(bodies, changes)
	return bodies
}

// observeFakeConsul runs the agent probe against c, and returns the report and the requests that c received.
func observeFakeConsul(t *testing.T, c *fakeConsul, ref platform.SecretRef) (agentReport, []string) {
	t.Helper()
	c.requests = make(chan string, 100)
	server := httptest.NewServer(c)
	defer server.Close()
	a, err := observeListener(t, t.Context(), server.Listener.Addr().String(), ref)
	require.NoError(t, err)

	close(c.requests)
	var requests []string
	for path := range c.requests {
		requests = append(requests, path)
	}
	return a, requests
}

func observeListener(t *testing.T, ctx context.Context, listener string, ref platform.SecretRef) (agentReport, error) {
	t.Helper()
	return observeListenerOwnedBy(t, ctx, listener, "service-discover", ref)
}

// observeListenerOwnedBy runs the agent probe against a listener that belongs to the given user.
func observeListenerOwnedBy(t *testing.T, ctx context.Context, listener, owner string, ref platform.SecretRef) (agentReport, error) {
	t.Helper()
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	host := checks.Host{
		Owner: func(net.Conn) (string, error) { return owner, nil },
		Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, to string) (net.Conn, error) {
			require.Equal(t, agentAddress, to, "nobody else is to be asked")
			return (&net.Dialer{}).DialContext(ctx, network, listener)
		}},
		Secret: func(platform.SecretRef) (string, error) { return testAdminToken, nil },
	}

	scope := checkstest.Scope(checkstest.Node("mbox1.example.com", ""))
	meshTokenSetting.Set(scope.Settings, ref)
	targets, err := agentTargets(scope, host)
	require.NoError(t, err)
	return observeAgent(ctx, host, targets[0])
}

var configuredToken = platform.SecretRef{Env: "MESH_TOKEN"}

func TestObserve(t *testing.T) {
	a, requests := observeFakeConsul(t, &fakeConsul{bodies: healthyBodies}, configuredToken)
	require.Equal(t, agentReport{
		Leader: apiReply[string]{Value: "172.16.0.12:8300"},
		Peers:  apiReply[[]string]{Value: []string{"172.16.0.11:8300", "172.16.0.12:8300", "172.16.0.13:8300"}},
		Members: apiReply[[]gossipMember]{Value: []gossipMember{
			{"server-svc1-example-com", "172.16.0.11", memberAlive, memberTags{"consul"}},
			{"agent-mbox1-example-com", "172.16.0.21", memberFailed, memberTags{"node"}},
		}},
		Services: apiReply[serviceHealth]{Value: serviceHealth{
			Count: 2,
			Failing: []healthCheck{{
				Node: "agent-mbox1-example-com", CheckID: "service:carbonio-mailbox", Name: "tcp", Status: "critical",
				Output: "dial tcp 127.0.0.1:8080: connect: connection refused", ServiceName: "carbonio-mailbox",
			}},
			NodesByService: map[string][]string{"carbonio-mailbox": {"agent-mbox1-example-com"}},
		}},
		Autopilot: apiReply[*autopilotHealth]{Value: &autopilotHealth{
			Servers: []raftServer{{Address: "172.16.0.11:8300", SerfStatus: serfAlive, Voter: true, Healthy: true}},
		}},
		Token: tokenSource{From: "$MESH_TOKEN"},
	}, a)
	require.ElementsMatch(t, []string{
		"/v1/status/leader", "/v1/status/peers", "/v1/agent/members +token", "/v1/health/state/any +token",
		"/v1/operator/autopilot/health +token", "/v1/catalog/services",
	}, requests, "the token is shown wherever something may be left out, and nothing is asked twice")
}

// While the agent is down, any user can listen on its port. The probe must send such a listener neither the token
// nor any request.
func TestObserveStranger(t *testing.T) {
	c := &fakeConsul{bodies: healthyBodies, requests: make(chan string, 100)}
	server := httptest.NewServer(c)
	defer server.Close()
	_, err := observeListenerOwnedBy(t, t.Context(), server.Listener.Addr().String(), "nobody", configuredToken)
	require.ErrorContains(t, err, "the user nobody listens on 127.0.0.1:8500, and not service-discover")
	require.Empty(t, c.requests)
}

// Without the administration token, the probe still gets the data that the agent's own token may read.
func TestObserveWithoutToken(t *testing.T) {
	a, requests := observeFakeConsul(t, &fakeConsul{bodies: healthyBodies}, platform.SecretRef{})
	require.True(t, a.Token.OnlyOnServers)
	require.Nil(t, a.Autopilot.Value)
	require.Len(t, a.Members.Value, 2)
	require.NotContains(t, requests, "/v1/operator/autopilot/health")
}

// A list that is filtered by ACLs must not count as empty. The probe sends the administration token, and without
// that token it records an error.
func TestObserveHidden(t *testing.T) {
	c := &fakeConsul{bodies: healthyBodies, guarded: map[string]bool{"/v1/agent/members": true, "/v1/health/state/any": true}}
	a, _ := observeFakeConsul(t, c, configuredToken)
	require.Len(t, a.Members.Value, 2)
	require.Equal(t, 2, a.Services.Value.Count)

	a, _ = observeFakeConsul(t, c, platform.SecretRef{})
	require.Equal(t, classifyAgentError(errFilteredByACL), a.Members.Err)
	require.Equal(t, classifyAgentError(errFilteredByACL), a.Services.Err)

	// An agent without any token does not mark its replies as filtered.
	a, _ = observeFakeConsul(t, &fakeConsul{bodies: healthyBodiesWith(map[string]string{"/v1/agent/members": "[]", "/v1/health/state/any": "[]"})}, platform.SecretRef{})
	require.Equal(t, classifyAgentError(errFilteredByACL), a.Members.Err)
	require.Equal(t, classifyAgentError(errFilteredByACL), a.Services.Err)
}

// If the administration token is rejected or sees nothing, the probe falls back to the agent's own token.
func TestObserveWrongToken(t *testing.T) {
	for _, refusal := range []string{"403 ACL not found", "[]"} {
		a, requests := observeFakeConsul(t, &fakeConsul{bodies: healthyBodies, withToken: map[string]string{"/v1/agent/members": refusal, "/v1/health/state/any": refusal}}, configuredToken)
		require.Len(t, a.Members.Value, 2)
		require.Equal(t, 2, a.Services.Value.Count)
		require.Subset(t, requests, []string{"/v1/agent/members +token", "/v1/agent/members"})
	}
}

// The probe repeats a query whose reply is about to change: during an election, while a new leader knows nobody's
// health, and while a server that has just rejoined has no vote.
func TestObserveRetriesWhileSettling(t *testing.T) {
	ago := func(d time.Duration) string { return time.Now().Add(-d).Format(time.RFC3339Nano) }
	server := func(voter, healthy bool, stable time.Duration) string {
		return fmt.Sprintf(`{"Healthy":%t,"FailureTolerance":0,"Servers":[{"Address":"172.16.0.11:8300","SerfStatus":"alive","Voter":%[2]t,"Healthy":%[1]t,"StableSince":%[3]q}]}`, healthy, voter, ago(stable))
	}
	for name, first := range map[string]string{
		"no health yet": server(true, false, time.Hour), "no server yet": `{"Healthy":false,"Servers":[]}`, "no vote yet": server(false, true, 5*time.Second),
	} {
		t.Run(name, func(t *testing.T) {
			c := &fakeConsul{
				bodies: healthyBodiesWith(map[string]string{autopilotPath: server(true, true, time.Hour)}),
				first:  map[string]string{autopilotPath: first, "/v1/status/leader": `""`},
			}
			a, requests := observeFakeConsul(t, c, configuredToken)
			require.Equal(t, "172.16.0.12:8300", a.Leader.Value)
			require.True(t, a.Autopilot.Value.Servers[0].Healthy && a.Autopilot.Value.Servers[0].Voter)
			require.Len(t, requests, 8, "the leader and autopilot twice")
		})
	}
	gone := &autopilotHealth{Servers: []raftServer{{SerfStatus: "failed"}, {SerfStatus: serfAlive, Healthy: true}}}
	require.False(t, gone.isSettling(), "one that is gone, or has had no vote for long, is not waited for")
}

// The probe records the reason for maintenance mode, and whether it applies to a node or to a service.
func TestObserveMaintenance(t *testing.T) {
	a, _ := observeFakeConsul(t, &fakeConsul{bodies: healthyBodiesWith(map[string]string{"/v1/health/state/any": `[
		{"Node":"agent-mbox1-example-com","CheckID":"_node_maintenance","Name":"Node Maintenance Mode","Status":"critical","Notes":"disk is being replaced\nsecond line"},
		{"Node":"agent-mbox1-example-com","CheckID":"_service_maintenance:carbonio-files","Name":"Service Maintenance Mode","Status":"critical","Notes":"upgrade","ServiceName":"carbonio-files"},
		{"Node":"agent-mbox1-example-com","CheckID":"other","Name":"other","Status":"critical","Notes":"not kept"}]`})}, configuredToken)
	var notes []string
	for _, k := range a.Services.Value.Failing {
		service, is := k.maintenanceTarget()
		if !is {
			service = "none"
		}
		notes = append(notes, service+": "+k.Notes)
	}
	require.Equal(t, []string{": disk is being replaced", "carbonio-files: upgrade", "none: "}, notes)
}

// Consul may run carbonio-check as a health check. The result of its last run must not count as a new fault.
func TestObserveIgnoresOwnHealthCheck(t *testing.T) {
	a, _ := observeFakeConsul(t, &fakeConsul{bodies: healthyBodiesWith(map[string]string{"/v1/health/state/any": `[
		{"Node":"agent-mbox1-example-com","CheckID":"carbonio-check","Name":"Carbonio","Status":"critical","ServiceName":"carbonio-check"}]`})}, configuredToken)
	require.Equal(t, 1, a.Services.Value.Count)
	require.Empty(t, a.Services.Value.Failing)
}

// Without a leader, the probe skips the requests that would take seconds to fail.
func TestObserveNoLeader(t *testing.T) {
	for reply, want := range map[string]apiReply[string]{
		`""`:                          {},
		`500 No known Consul servers`: {Err: checks.ProbeError{Code: codeNoServer, Words: "HTTP 500: No known Consul servers"}},
	} {
		a, requests := observeFakeConsul(t, &fakeConsul{bodies: healthyBodiesWith(map[string]string{"/v1/status/leader": reply})}, configuredToken)
		require.Equal(t, want, a.Leader)
		require.Len(t, a.Members.Value, 2)
		slices.Sort(requests)
		require.Equal(t, []string{"/v1/agent/members +token", "/v1/status/leader", "/v1/status/peers"}, slices.Compact(requests))
	}
}

// An agent whose server has just died returns one error, and then uses another server.
func TestObserveServerDied(t *testing.T) {
	const died = "500 rpc error getting client: failed to get conn: dial tcp 127.0.0.64:0->127.0.0.62:8300: connect: connection refused"
	a, _ := observeFakeConsul(t, &fakeConsul{bodies: healthyBodies, first: map[string]string{"/v1/status/leader": died}}, configuredToken)
	require.Equal(t, healthyBodies["/v1/status/leader"], strconv.Quote(a.Leader.Value))

	a, requests := observeFakeConsul(t, &fakeConsul{bodies: healthyBodiesWith(map[string]string{"/v1/status/leader": died})}, configuredToken)
	require.Equal(t, codeNoServer, a.Leader.Err.Code)
	require.Contains(t, a.Leader.Err.Words, "failed to get conn")
	require.NotContains(t, requests, "/v1/health/state/any")
}

func TestObserveRefusals(t *testing.T) {
	a, _ := observeFakeConsul(t, &fakeConsul{bodies: healthyBodiesWith(map[string]string{
		"/v1/operator/autopilot/health": "403 ACL not found, said " + testAdminToken + "\nsecond line",
		"/v1/status/peers":              "302 elsewhere",
		"/v1/agent/members":             "<html>",
		"/v1/health/state/any":          "500 No cluster leader",
	})}, configuredToken)
	require.Equal(t, checks.ProbeError{Code: codeForbidden, Words: "HTTP 403: ACL not found, said [redacted]"}, a.Autopilot.Err)
	require.Equal(t, checks.ProbeError{Code: checks.CodeOther, Words: "HTTP 302: elsewhere"}, a.Peers.Err)
	require.Equal(t, checks.ProbeError{
		Code:  checks.CodeOther,
		Words: "/v1/agent/members?segment=_all: not an answer from Consul: it is not the expected JSON",
	}, a.Members.Err)
	require.Equal(t, checks.ProbeError{Code: codeNoLeader, Words: "HTTP 500: No cluster leader"}, a.Services.Err)

	a, _ = observeFakeConsul(t, &fakeConsul{bodies: healthyBodiesWith(map[string]string{"/v1/operator/autopilot/health": "403 Permission denied"})}, configuredToken)
	require.Equal(t, codeForbidden, a.Autopilot.Err.Code)
}

// If a server echoes the token, no part of it may reach the observation, in any reply and with any escaping.
func TestObserveReflected(t *testing.T) {
	escaped := strings.ReplaceAll(testAdminToken, "-", `\u002d`)
	long := strings.Repeat("x", 190) + testAdminToken // Error texts are truncated after 200 bytes.
	for path, body := range map[string]string{
		"/v1/status/leader":    `"` + testAdminToken + `"`,
		"/v1/status/peers":     `["` + escaped + `"]`,
		"/v1/agent/members":    `[{"Name":"agent-` + escaped + `","Status":1}]`,
		"/v1/health/state/any": `[{"Node":"` + testAdminToken + `","CheckID":"a","Status":"critical","Output":"` + long + `"}]`,
		autopilotPath:          "500 " + long,
	} {
		a, _ := observeFakeConsul(t, &fakeConsul{bodies: healthyBodiesWith(map[string]string{path: body})}, configuredToken)
		text, err := json.Marshal(a)
		require.NoError(t, err)
		require.NotContains(t, string(text), testAdminToken[:10], path)
		require.Contains(t, string(text), "[redacted", path)
	}
	c := consulClient{token: `quo"te<d`}
	kept := []string{`with quo"te<d in it`}
	require.NoError(t, c.redactToken(&kept))
	require.Equal(t, []string{"with [redacted] in it"}, kept)
}

// A few megabytes of empty objects must not expand to gigabytes. A list above the limits is rejected, and one below
// them takes about a hundred megabytes at most.
func TestSlowObserveMany(t *testing.T) {
	for n, words := range map[int]string{1 << 20: "more than 200000 values", 90_000: "90000 entries, more than 5000"} {
		many := "[" + strings.Repeat("{},", n-1) + "{}]"
		bodies := healthyBodiesWith(map[string]string{"/v1/agent/members": many, "/v1/health/state/any": many, autopilotPath: `{"Servers":` + many + `}`})
		var a agentReport
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		a, _ = observeFakeConsul(t, &fakeConsul{bodies: bodies}, configuredToken)
		runtime.ReadMemStats(&after)
		require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(300<<20))
		require.Contains(t, a.Members.Err.Words, words)
		require.False(t, a.Services.succeeded())
		require.False(t, a.Autopilot.succeeded())
	}
}

func TestObserveConnectionRefused(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, l.Close())
	a, err := observeListener(t, t.Context(), l.Addr().String(), configuredToken)
	require.NoError(t, err)
	require.Equal(t, agentReport{Contact: peer.Contact{State: peer.Refused}}, a)
}

// A reply that never ends, or is not HTTP, must not use unbounded memory.
func TestObserveHostile(t *testing.T) {
	for name, c := range map[string]struct {
		start string
		more  string // more is sent again and again after start.
		want  string
	}{
		"endless body":   {"HTTP/1.1 200 OK\r\n\r\n\"", strings.Repeat("a", 64<<10), "larger than"},
		"endless header": {"HTTP/1.1 200 OK\r\n", "X: " + strings.Repeat("a", 1<<10) + "\r\n", "header"},
		"not HTTP":       {"SSH-2.0-OpenSSH\r\n\r\n", "", "malformed"},
	} {
		t.Run(name, func(t *testing.T) {
			listener := checkstest.Serve(t, func(conn net.Conn) {
				_, err := http.ReadRequest(bufio.NewReader(conn))
				if err == nil {
					_, err = io.WriteString(conn, c.start)
				}
				for err == nil && c.more != "" {
					_, err = io.WriteString(conn, c.more)
				}
				if c.more == "" {
					_, _ = io.Copy(io.Discard, conn) // Wait until the client disconnects.
				}
			})

			ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
			defer cancel()
			if c.more != "" {
				ctx = t.Context()
			}
			_, err := observeListener(t, ctx, listener, configuredToken)
			require.ErrorContains(t, err, c.want)
		})
	}
}

// On a mesh server, gpg decrypts the token from the files that the setup leaves, without writing anything.
func TestTokenOfServer(t *testing.T) {
	if _, err := exec.LookPath("gpg"); err != nil {
		t.Skip("gpg is not installed")
	}
	local, err := machine.Local("/", 0)
	require.NoError(t, err)
	here, err := filepath.Abs("testdata/cluster-credentials.tar.gpg")
	require.NoError(t, err)

	key := filepath.Join(t.TempDir(), "password")
	host := checks.Host{
		Machine: checkstest.FakeMachine{},
		Files:   checkstest.FakeFiles(map[string]string{passphrasePath[1:]: "x", credentialsPath[1:]: "x"}),
		Run: func(ctx context.Context, name string, args ...string) (string, error) {
			for i, a := range args {
				args[i] = strings.NewReplacer(passphrasePath, key, credentialsPath, here).Replace(a)
			}
			require.NotContains(t, args, "secretpass", "no secret in a command line")
			return local.Run(ctx, name, args...)
		},
	}

	require.NoError(t, os.WriteFile(key, []byte("secretpass"), 0o600))
	got, reply := findAdminToken(t.Context(), host, agentParams{Server: true})
	require.Equal(t, tokenSource{From: credentialsPath}, reply)
	require.Equal(t, testAdminToken, got)

	require.NoError(t, os.WriteFile(key, []byte("wrong"), 0o600))
	got, reply = findAdminToken(t.Context(), host, agentParams{Server: true})
	require.Empty(t, got)
	require.Contains(t, reply.Err.Words, "gpg exited with status 2")
}

func TestFindToken(t *testing.T) {
	server := agentParams{Server: true}
	none := func(words string) tokenSource {
		return tokenSource{Err: checks.ProbeError{Code: checks.CodeOther, Words: words}}
	}
	there := map[string]string{passphrasePath[1:]: "x", credentialsPath[1:]: "x"}
	archive := func(name, content string) string {
		var b bytes.Buffer
		w := tar.NewWriter(&b)
		require.NoError(t, w.WriteHeader(&tar.Header{Name: name, Size: int64(len(content)), Mode: 0o600}))
		_, err := io.WriteString(w, content)
		require.NoError(t, errors.Join(err, w.Close()))
		return b.String()
	}

	for name, c := range map[string]struct {
		host   checks.Host
		params agentParams
		want   tokenSource
	}{
		"an agent":            {checks.Host{}, agentParams{}, tokenSource{OnlyOnServers: true}},
		"not root":            {checks.Host{Machine: checkstest.FakeMachine{User: 1000}}, server, tokenSource{Err: checks.ProbeError{Code: checks.CodePermissionDenied, Words: "permission denied: only root can read " + passphrasePath}}},
		"no file":             {checks.Host{Files: checkstest.FakeFiles(nil)}, server, none(passphrasePath + " does not exist")},
		"no gpg":              {checks.Host{Files: checkstest.FakeFiles(there), Run: checkstest.FakeCommands(nil)}, server, none("gpg: file does not exist")},
		"not an archive":      {hostWithGPGOutput(there, "nonsense"), server, none(credentialsPath + " is not an archive")},
		"another archive":     {hostWithGPGOutput(there, archive("other.json", "{}")), server, none(aclSecretFileName + " is not in " + credentialsPath)},
		"no secret":           {hostWithGPGOutput(there, archive(aclSecretFileName, "{}")), server, none(aclSecretFileName + " in " + credentialsPath + " holds no SecretID")},
		"a header of its own": {hostWithGPGOutput(there, archive(aclSecretFileName, `{"SecretID":"a\r\nHost: b"}`)), server, none(aclSecretFileName + " in " + credentialsPath + " holds no SecretID")},
		"as it should be":     {hostWithGPGOutput(there, archive("./"+aclSecretFileName, `{"SecretID":"`+testAdminToken+`"}`)), server, tokenSource{From: credentialsPath}},
		"configured, unset":   {checks.Host{Secret: func(platform.SecretRef) (string, error) { return "", errors.New("not set") }}, agentParams{Token: platform.SecretRef{Env: "X"}, Server: true}, none("not set")},
		"configured first":    {checks.Host{Secret: func(platform.SecretRef) (string, error) { return testAdminToken, nil }}, agentParams{Token: platform.SecretRef{File: "/root/t"}, Server: true}, tokenSource{From: "/root/t"}},
	} {
		if c.host.Machine == nil {
			c.host.Machine = checkstest.FakeMachine{}
		}
		got, reply := findAdminToken(t.Context(), c.host, c.params)
		assert.Equal(t, c.want, reply, name)
		assert.Equal(t, c.want.From != "", got == testAdminToken, name)
	}
}

// hostWithGPGOutput returns a host with the given files, on which gpg prints the given text.
func hostWithGPGOutput(files map[string]string, printed string) checks.Host {
	return checks.Host{
		Files: checkstest.FakeFiles(files),
		Run:   func(context.Context, string, ...string) (string, error) { return printed, nil },
	}
}

func TestObserveNode(t *testing.T) {
	journal := "journalctl -u service-discover --since -1h -n 3000 -o cat -q --no-pager"
	ldap := "carbonio prov -l gs svc1.example.com zimbraServiceEnabled"
	host := checks.Host{
		Machine: checkstest.FakeMachine{},
		Files: checkstest.FakeFiles(map[string]string{
			"etc/zextras/pending-setups.d/carbonio-files.sh":        "",
			"etc/zextras/pending-setups.d/carbonio-tasks.sh.rpmnew": "",
			"etc/zextras/pending-setups.d/done/carbonio-mta.sh":     "",
			"opt/zextras/conf/localconfig.xml":                      carbonio.LocalConfigXML("zimbra_server_hostname", "svc1.example.com"),
		}),
		Run: checkstest.FakeCommands(map[string]string{
			journal: "2026-11-22T00:10:00.000Z [INFO]  agent.server.serf.lan: serf: EventMemberFailed: agent-mbox1-example-com 172.16.0.21\n" +
				"2026-11-22T00:10:00.000Z [INFO]  agent.server.serf.wan: serf: EventMemberFailed: server-svc2-example-com.dc1 172.16.0.12\n" +
				"2026-11-22T00:20:00.000Z [INFO]  agent.client.serf.lan: serf: EventMemberFailed: agent-mbox1-example-com 172.16.0.21\n",
		}),
		Zextras: checkstest.FakeCommands(map[string]string{
			ldap: carbonio.Output("prov/mesh-server"),
		}),
	}
	scope := checkstest.Scope(checkstest.Node("svc1.example.com", "", platform.ComponentMesh))

	lost, err := observeOnlyTarget(t, journalProbe, scope, host)
	require.NoError(t, err)
	require.Equal(t, memberFailureCounts{"agent-mbox1-example-com": 2}, lost)
	got, err := observeOnlyTarget(t, ldapProbe, scope, host)
	require.NoError(t, err)
	require.Equal(t, []string{"stats", "service-discover"}, got)
	got, err = observeOnlyTarget(t, pendingSetupsProbe, scope, host)
	require.NoError(t, err)
	require.Equal(t, []string{"carbonio-files.sh"}, got)

	host.Machine, host.Files = checkstest.FakeMachine{User: 1000}, checkstest.FakeFiles(nil)
	_, err = observeOnlyTarget(t, journalProbe, scope, host)
	require.ErrorIs(t, err, fs.ErrPermission)
	_, err = observeOnlyTarget(t, ldapProbe, scope, host)
	require.ErrorIs(t, err, fs.ErrNotExist, "no local configuration")
	got, err = observeOnlyTarget(t, pendingSetupsProbe, scope, host)
	require.NoError(t, err)
	require.Empty(t, got, "no folder, nothing that waits")
}

// observeOnlyTarget runs a probe that must have exactly one target, and returns its data.
func observeOnlyTarget[Params, T any](t *testing.T, probe *checks.Probe[Params, T], scope checks.Scope, host checks.Host) (T, error) {
	t.Helper()
	targets, err := probe.Targets(scope, host)
	require.NoError(t, err)
	require.Len(t, targets, 1)
	require.Equal(t, "svc1.example.com", targets[0].Node)
	return probe.Observe(t.Context(), host, targets[0])
}

func FuzzSecretID(f *testing.F) {
	f.Add([]byte("consul-acl-secret.json"))
	f.Fuzz(func(t *testing.T, archive []byte) {
		s, err := extractSecretID(bytes.NewReader(archive))
		require.Equal(t, err != nil, s == "")
	})
}
