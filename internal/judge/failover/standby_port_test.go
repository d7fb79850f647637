package failover_test

import (
	"context"
	"net"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/platform"
)

func TestStandbyPort(t *testing.T) {
	nodes := []platform.Node{
		checkstest.Node("mbox", "10.0.0.9", platform.ComponentMailstore),
		checkstest.Node("a", "10.0.0.1", platform.ComponentKafka),
		checkstest.Node("b", "10.0.0.2", platform.ComponentKafka),
		checkstest.Node("c", "10.0.0.3", platform.ComponentKafka),
	}
	const a, b, c = "10.0.0.1:9093", "10.0.0.2:9093", "10.0.0.3:9093"
	members := []string{"a", "b", "c"}

	tests := map[string]struct {
		vantage      string
		release      platform.Release
		able, voters []string
		dropped      []string
		wantObstacle string
	}{
		"open":                               {vantage: "a"},
		"closed to a peer":                   {vantage: "a", dropped: []string{c}, wantObstacle: "network.port c:9093/tcp"},
		"all closed to a peer":               {vantage: "a", dropped: []string{b, c}, wantObstacle: "network.port b:9093/tcp"},
		"one closed to a client":             {vantage: "mbox", dropped: []string{c}, wantObstacle: "network.port c:9093/tcp"},
		"all closed to a client":             {vantage: "mbox", dropped: []string{a, b, c}},
		"on a member that is not counted":    {vantage: "a", dropped: []string{c}, able: []string{"a", "b"}},
		"on a member that does not vote":     {vantage: "a", dropped: []string{c}, voters: []string{"a", "b"}},
		"in a release that has no such port": {vantage: "a", dropped: []string{c}, release: platform.Release25_6},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			port := failover.NewStandbyPort(platform.ComponentKafka, 9093)
			tolerance := &checks.Check{ID: "kafka.tolerance", Clusters: true, Probes: []checks.AnyProbe{port.Probe}}

			scope := checkstest.Scope(nodes...)
			scope.Vantages[0].Node = test.vantage
			if !test.release.IsZero() {
				scope.Vantages[0].Release = test.release
			}
			host := checks.Host{Network: checkstest.FakeNetwork{DialFunc: func(_ context.Context, _, address string) (net.Conn, error) {
				if slices.Contains(test.dropped, address) {
					return nil, os.ErrDeadlineExceeded
				}
				conn, _ := net.Pipe()
				return conn, nil
			}}}
			observations := checkstest.Observe(t, &checks.Module{Name: "kafka", Checks: []*checks.Check{tolerance}}, scope, host)

			findings := []checks.Finding{
				tolerance.Pass(checks.Inferred(test.vantage), "kafka", "can lose one more"),
				tolerance.Pass(checks.Inferred("another node"), "kafka", "can lose one more"),
			}
			clusters := []checks.Cluster{{Vantage: test.vantage, Members: members, Able: members, Voters: test.voters}}
			if test.able != nil {
				clusters[0].Able = test.able
			}
			port.Verify(checks.NewObservations(observations), findings, clusters)

			want := []checks.Status{checks.Pass, checks.Pass}
			if test.wantObstacle != "" {
				want = []checks.Status{checks.Warn, checks.Skip}
			}
			obstacle, _ := failover.FirstObstacle(clusters[0])
			require.Equal(t, test.wantObstacle, obstacle.String())
			require.Equal(t, want, []checks.Status{findings[0].Status, findings[1].Status})
		})
	}
}
