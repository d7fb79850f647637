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

// slowly looks at an agent that sends what say gives for a path, and then nothing more.
func slowly(t *testing.T, say func(path string) string) (out report) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		host := checks.Host{Network: checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
			ours, its := net.Pipe()
			go func() {
				if r, err := http.ReadRequest(bufio.NewReader(its)); err == nil {
					_, _ = io.Copy(its, strings.NewReader(say(r.URL.Path)))
					_, _ = io.Copy(io.Discard, its)
				}
			}()
			return ours, nil
		}}}
		ctx, cancel := context.WithTimeout(t.Context(), agentTimeout)
		defer cancel()
		var err error
		out, err = observeAgent(ctx, host, checks.Target[ask]{})
		require.NoError(t, err)
	})
	return out
}

// response is one with the body; without a body there is none.
func response(body string) string {
	if body == "" {
		return ""
	}
	return fmt.Sprintf("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
}

func TestObserveAgentHangs(t *testing.T) {
	for _, said := range []string{"", "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n\"1"} {
		require.Equal(t, report{Contact: peer.Contact{State: peer.AcceptsButSilent}}, slowly(t, func(string) string { return said }))
	}
}

func TestObserveServersHang(t *testing.T) {
	a := slowly(t, func(path string) string { return response(map[string]string{"/": "Consul Agent"}[path]) })
	require.Zero(t, a.Contact)
	require.Equal(t, checks.CodeTimeout, a.Leader.Unseen.Code)
}

// After a request that timed out, the leader is asked for again.
func TestObserveAfterTimeout(t *testing.T) {
	for name, c := range map[string]struct {
		first string
		later map[string]string
		want  string
	}{
		"one server hangs":   {"", healthy, "172.16.0.12:8300"},
		"the leader is lost": {healthy[leaderPath], map[string]string{leaderPath: `""`}, ""},
	} {
		var asked atomic.Bool
		a := slowly(t, func(path string) string {
			if path == leaderPath && !asked.Swap(true) {
				return response(c.first)
			}
			return response(c.later[path])
		})
		require.Equal(t, answer[string]{Value: c.want}, a.Leader, name)
	}
}

// The texts are those of Consul's agent/structs/errors.go, and of its go-connlimit.
func TestObserveReasons(t *testing.T) {
	for said, want := range map[string]checks.ErrorCode{
		"500 rpc error making call: Raft leader not found in server lookup mapping":            untracked,
		"429 Your IP is issuing too many concurrent connections, please rate limit your calls": limited,
		"429 ": limited,
	} {
		a, _ := observe(t, &consul{bodies: with(map[string]string{autopilotPath: said})}, configured)
		require.Equal(t, want, a.Autopilot.Unseen.Code, said)
	}
}

func TestObserveOwnToken(t *testing.T) {
	for said, want := range map[string]bool{"403 ACL not found": true, "403 Permission denied": false, "{}": false} {
		a, _ := observe(t, &consul{bodies: with(map[string]string{"/v1/catalog/services": said})}, configured)
		require.Equal(t, want, a.Disowned, said)
	}
}

func TestSlowObserveLargeMesh(t *testing.T) {
	one := `{"Node":"a","Status":"passing","ServiceName":"b",` + strings.Repeat(`"ServiceTags":null,`, 25) + `"Output":""}`
	a, _ := observe(t, &consul{bodies: with(map[string]string{"/v1/health/state/any": "[" + strings.Repeat(one+",", 9_999) + one + "]"})}, platform.SecretRef{})
	require.Equal(t, 10_000, a.Services.Value.Count, a.Services.Unseen)
}

// The anonymous token may read nodes, and ours autopilot: only the answer to ours says what is left out.
func TestObserveServicesHiddenFromBothTokens(t *testing.T) {
	const path = "/v1/health/state/any"
	ofNodes := with(map[string]string{path: `[{"Node":"server-svc1-example-com","CheckID":"serfHealth","Status":"passing"}]`})
	a, _ := observe(t, &consul{bodies: ofNodes, withToken: map[string]string{path: filtered}}, configured)
	require.Equal(t, why(errHidden), a.Services.Unseen)

	a, _ = observe(t, &consul{bodies: ofNodes}, configured)
	require.Equal(t, 1, a.Services.Value.Count, "a mesh that has no service yet")
}
