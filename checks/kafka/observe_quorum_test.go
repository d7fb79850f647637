package kafka

import (
	"context"
	"encoding/binary"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/fakekafka"
	"carbonio-check/fixtures/pipe"
)

// A quorumDroppingConn is a broker's end of a connection that never sees a DescribeQuorum request while drop says so.
// Kafka 4.0 behaves like that while it has no controller.
type quorumDroppingConn struct {
	net.Conn
	drop func() bool
}

func (c quorumDroppingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 4 && kmsg.Key(binary.BigEndian.Uint16(p)) == kmsg.DescribeQuorum && c.drop() {
		drain(c.Conn)
		return 0, net.ErrClosed
	}
	return n, err
}

// serveController answers like a controller's listener, whose ApiVersions response lacks Metadata.
func serveController(conn net.Conn) {
	versions := kmsg.NewPtrApiVersionsResponse()
	versions.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: int16(kmsg.DescribeQuorum), MaxVersion: 2}}
	replyInOrder(versions.AppendTo(nil))(conn)
}

func TestQuorumThatDoesNotAnswer(t *testing.T) {
	const voters = "1@10.0.1.1:9093,2@10.0.1.2:9093,3@10.0.1.3:9093"
	type servers = []func(net.Conn)

	for name, test := range map[string]struct {
		key, value  string
		dropped     int32
		controllers servers // A missing one refuses connections.
		want        checks.Status
	}{
		"answers the second request":      {"controller.quorum.voters", voters, 1, servers{serveController, serveController, serveController}, checks.Pass},
		"all controllers run":             {"controller.quorum.voters", voters, 2, servers{serveController, serveController, serveController}, checks.Unknown},
		"one has stopped":                 {"controller.quorum.voters", voters, 2, servers{serveController, serveController}, checks.Unknown},
		"two have stopped":                {"controller.quorum.voters", voters, 2, servers{serveController}, checks.Fail},
		"two hang":                        {"controller.quorum.voters", voters, 2, servers{serveController, drain, drain}, checks.Fail},
		"none can be reached":             {"controller.quorum.voters", voters, 2, servers{drain, drain, drain}, checks.Unknown},
		"the voters lead to this machine": {"controller.quorum.voters", "1@127.0.0.1:9093", 2, nil, checks.Unknown},
		"two of a dynamic quorum have stopped": {
			bootstrapControllersConfigKey, "10.0.1.1:9093,10.0.1.2:9093,10.0.1.3:9093", 2, servers{serveController}, checks.Fail,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				broker := fakekafka.BrokerHandler(0, fakekafka.Cluster{
					ID:      "double",
					Brokers: []fakekafka.Broker{{ID: 0, Host: "svc1.example.com", Port: 9092}},
					Config:  map[string]string{processRolesConfigKey: "broker", test.key: test.value},
					Quorum:  &fakekafka.Quorum{Leader: 1, Voters: []fakekafka.Voter{{ID: 1}}},
				})
				var requests atomic.Int32
				drop := func() bool { return requests.Add(1) <= test.dropped }

				host := newPipeHost(nil)
				network := host.Network.(checkstest.FakeNetwork)
				network.DialFunc = func(ctx context.Context, protocol, address string) (net.Conn, error) {
					serve := func(conn net.Conn) { broker(quorumDroppingConn{conn, drop}) }
					if server := netip.MustParseAddrPort(address); server.Port() == controllerPort {
						i := int(server.Addr().As4()[3]) - 1
						if i >= len(test.controllers) {
							return nil, syscall.ECONNREFUSED
						}
						serve = test.controllers[i]
					}
					return pipe.Dialer(serve)(ctx, protocol, address)
				}
				host.Network = network

				scope := threeBrokerScope()
				scope.Topology.Nodes = scope.Topology.Nodes[:1]
				findings, _ := judgeKafka(scope, checks.NewObservations(checkstest.Observe(t, Module, scope, host)))

				quorum := findings[slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Check == quorumCheck })]
				assert.Equal(t, test.want, quorum.Status, quorum.Message)
				assert.Equal(t, test.want == checks.Fail, quorum.Stopped)
			})
		})
	}
}

func TestPortOfControllerIsRecognized(t *testing.T) {
	require.Equal(t, true, observeFakeBroker(t, serveController)["is_controller"])
}
