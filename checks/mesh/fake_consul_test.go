package mesh

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

const testAdminToken = "11111111-2222-3333-4444-555555555555"

// testCheckKey is the secret that the node's only service definition has Consul send with its health check.
const testCheckKey = "s3cr3t-4f9a"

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

// consulWith returns a healthy agent with some replies replaced.
func consulWith(changes map[string]string) *fakeConsul {
	return &fakeConsul{bodies: healthyBodiesWith(changes)}
}

// healthyBodiesWith returns healthyBodies with some replies replaced.
func healthyBodiesWith(changes map[string]string) map[string]string {
	bodies := maps.Clone(healthyBodies)
	maps.Copy(bodies, changes)
	return bodies
}

// observeFakeConsul runs the agent probe against c, and returns the report and the requests that c received.
func observeFakeConsul(t *testing.T, consul *fakeConsul, ref platform.SecretRef) (agentReport, []string) {
	t.Helper()

	consul.requests = make(chan string, 100)
	server := httptest.NewServer(consul)
	defer server.Close()

	report, err := observeListener(t, t.Context(), server.Listener.Addr().String(), ref)
	require.NoError(t, err)

	close(consul.requests)
	var requests []string
	for path := range consul.requests {
		requests = append(requests, path)
	}

	return report, requests
}

func observeListener(t *testing.T, ctx context.Context, listener string, ref platform.SecretRef) (agentReport, error) {
	t.Helper()
	return observeListenerOwnedBy(t, ctx, listener, "service-discover", ref)
}

// observeListenerOwnedBy runs the agent probe against a listener that belongs to the given user.
func observeListenerOwnedBy(
	t *testing.T, ctx context.Context, listener, owner string, ref platform.SecretRef,
) (agentReport, error) {
	t.Helper()
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())

	host := checks.Host{
		Files: checkstest.FakeFiles(map[string]string{
			"etc/zextras/service-discover/a.hcl": `service { name = "a", check { header { X-Key = ["` + testCheckKey + `"] } } }`,
		}),
		Owner: func(net.Conn) (string, error) { return owner, nil },
		Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			require.Equal(t, agentAddress, address, "the probe may connect only to the local agent")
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
