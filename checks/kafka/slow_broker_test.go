package kafka

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/fakekafka"
	"carbonio-check/fixtures/pipe"
)

// A slowConn is the server's end of a connection that delays each response.
type slowConn struct {
	net.Conn
	delay time.Duration
}

func (c slowConn) Write(p []byte) (int, error) {
	time.Sleep(c.delay)
	return c.Conn.Write(p)
}

// A broker that uses up the probe's time gets a warning, and the lookup of its name still has time.
func TestBrokerThatRespondsSlowly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := fakekafka.Cluster{ID: "double", Brokers: []fakekafka.Broker{
			{ID: 0, Host: "svc1.example.com", Port: 9092},
			{ID: 1, Host: "svc2.example.com", Port: 9092},
			{ID: 2, Host: "svc3.example.com", Port: 9092},
		}}
		ids := map[string]int32{"10.0.0.11:9092": 0, "10.0.0.12:9092": 1, "10.0.0.13:9092": 2}
		delays := map[string]time.Duration{"10.0.0.11:9092": 1600 * time.Millisecond}

		host := newPipeHost(nil)
		network := host.Network.(checkstest.FakeNetwork)
		network.DialFunc = func(ctx context.Context, protocol, address string) (net.Conn, error) {
			return pipe.Dialer(func(conn net.Conn) {
				fakekafka.BrokerHandler(ids[address], cluster)(slowConn{conn, delays[address]})
			})(ctx, protocol, address)
		}
		host.Network = network

		scope := threeBrokerScope()
		findings, _ := judgeKafka(scope, checks.NewObservations(checkstest.Observe(t, Module, scope, host)))
		time.Sleep(time.Minute) // Let the fake brokers finish, on the bubble's clock.

		rendered := checkstest.RenderFindings(findings)
		require.NotContains(t, rendered, "could not check whether svc1.example.com resolves")
		require.Contains(t, rendered, "the broker on svc1.example.com takes 1.6s to respond, while the one on svc2.example.com takes 1ms")
	})
}

// If the slow broker is the controller, the others get no answer to their quorum requests in time.
func TestQuorumWithSlowControllerIsNotLost(t *testing.T) {
	scope := threeBrokerScope()
	times := []string{`{"took": 2000000000}, {"took": 2000000000}`, `{"took": 1000000}`, `{"took": 1000000}`}

	var observations []checks.Observation
	for id, samples := range times {
		node := fmt.Sprintf("svc%d.example.com", id+1)
		observations = append(observations, checks.Observation{
			Subject: Module.Name,
			Kind:    brokerProbe.Kind,
			Vantage: scope.Self().Node,
			Target:  checks.Target[json.RawMessage]{Name: node, Node: node, Address: fmt.Sprintf("10.0.0.1%d:9092", id+1)},
			Data: fmt.Appendf(nil, `{"cluster": "c", "id": %d, "roles": "broker,controller", "response_times": [%s],
				"brokers": [{"id": 0}, {"id": 1}, {"id": 2}], "lost": true, "quorum_unseen": {"code": "timeout"}}`, id, samples),
		})
	}

	findings, _ := judgeKafka(scope, checks.NewObservations(observations))
	for _, finding := range findings {
		require.False(t, finding.Stopped, finding.Message)
		if finding.Check == quorumCheck || finding.Check == failureToleranceCheck {
			require.Equal(t, checks.Unknown, finding.Status, finding.Message)
		}
	}
}
