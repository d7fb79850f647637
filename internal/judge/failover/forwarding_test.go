package failover_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/internal/read/haproxy"
	"carbonio-check/platform"
)

func TestForwarding(t *testing.T) {
	scope := checkstest.Scope(
		checkstest.Node("a", "10.0.0.1", platform.ComponentDirectory),
		checkstest.Node("b", "10.0.0.2", platform.ComponentDirectory),
		checkstest.Node("mbox", "10.0.0.9", platform.ComponentMailstore),
	)
	const header, first = "# pxname,svname,status,check_status\n", "ldap,ldap-1,UP,L7OK\n"

	tests := map[string]struct {
		stats string // the statistics on mbox, or "" if a firewall drops the port
		able  []string
		want  checks.Status
	}{
		"a replica is the only spare": {stats: header + first, able: []string{"a", "replica"}, want: checks.Warn},
		"a replica is left out":       {stats: header + first + "ldap,ldap-2,UP,L7OK\n", able: []string{"a", "b", "replica"}, want: checks.Pass},
		"both are up":                 {stats: header + first + "ldap,ldap-2,UP,L7OK\n", want: checks.Pass},
		"one is down":                 {stats: header + first + "ldap,ldap-2,DOWN,L4TOUT\n", want: checks.Warn},
		"one is missing":              {stats: header + first + "other,db,UP,L7OK\n", want: checks.Warn},
		"that one is not counted":     {stats: header + first, able: []string{"a"}, want: checks.Pass},
		"the section is not known":    {stats: header + "mine,ldap-1,DOWN,L4CON\n", want: checks.Pass},
		"another program responds":    {stats: "hello", want: checks.Pass},
		"the port is dropped":         {want: checks.Pass},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, test.stats) }))
			defer server.Close()
			host := checks.Host{Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
				if test.stats == "" || address != "10.0.0.9:7000" {
					return nil, os.ErrDeadlineExceeded
				}
				return new(net.Dialer).DialContext(ctx, network, server.Listener.Addr().String())
			}}}

			forwarding := failover.NewForwarding(failover.Route{
				Component: platform.ComponentDirectory,
				Port:      389,
				Section:   "ldap",
				IsUsable:  func(server haproxy.Server) bool { return !server.IsOutOfService() },
			})
			tolerance := &checks.Check{ID: "ldap.tolerance", Clusters: true, Probes: []checks.AnyProbe{forwarding.Probe}}
			observations := checkstest.Observe(t, &checks.Module{Name: "ldap", Checks: []*checks.Check{tolerance}}, scope, host)

			findings := []checks.Finding{tolerance.Pass(checks.Inferred("a"), "ldap", "can lose one more")}
			clusters := []checks.Cluster{{Vantage: "a", Members: []string{"a", "b"}, Able: []string{"a", "b"}}}
			if test.able != nil {
				clusters[0].Able = test.able
			}
			forwarding.Verify(scope, checks.NewObservations(observations), findings, clusters)

			require.Equal(t, test.want, findings[0].Status, findings[0].Message)
			obstacle, hasObstacle := failover.FirstObstacle(clusters[0])
			require.Equal(t, test.want == checks.Warn, hasObstacle)
			if hasObstacle {
				require.Equal(t, failover.HAProxyRef("mbox", 389), obstacle)
			}
		})
	}
}

func TestStoppedLocalHAProxy(t *testing.T) {
	server := []platform.Component{platform.ComponentDirectory, platform.ComponentDatabase}

	tests := map[string]struct {
		second   []platform.Component // the components of the second server
		portOpen bool
		want     checks.Status
	}{
		"on an HA platform":                   {second: server, want: checks.Warn},
		"only the statistics are turned off":  {second: server, portOpen: true, want: checks.Pass},
		"a platform without Patroni has none": {second: server[:1], want: checks.Pass},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			scope := checkstest.Scope(
				checkstest.Node("mbox", "10.0.0.9", platform.ComponentMailstore),
				checkstest.Node("a", "10.0.0.1", server...),
				checkstest.Node("b", "10.0.0.2", test.second...),
			)
			host := checks.Host{Network: checkstest.FakeNetwork{DialFunc: func(_ context.Context, _, address string) (net.Conn, error) {
				if test.portOpen && address == "127.0.0.1:389" {
					conn, _ := net.Pipe()
					return conn, nil
				}
				return nil, syscall.ECONNREFUSED
			}}}

			forwarding := failover.NewForwarding(failover.Route{
				Component: platform.ComponentDirectory,
				Port:      389,
				Client:    platform.ComponentMailstore,
			})
			tolerance := &checks.Check{ID: "ldap.tolerance", Clusters: true, Probes: []checks.AnyProbe{forwarding.Probe}}
			observations := checkstest.Observe(t, &checks.Module{Name: "ldap", Checks: []*checks.Check{tolerance}}, scope, host)

			findings := []checks.Finding{tolerance.Pass(checks.Inferred("mbox"), "ldap", "can lose one more")}
			clusters := []checks.Cluster{{Vantage: "mbox", Members: []string{"a", "b"}, Able: []string{"a", "b"}}}
			forwarding.Verify(scope, checks.NewObservations(observations), findings, clusters)

			require.Equal(t, test.want, findings[0].Status, findings[0].Message)
		})
	}
}
