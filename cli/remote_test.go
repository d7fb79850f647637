package cli

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/fixtures/fakekafka"
	"carbonio-check/internal/model/remote"
	"carbonio-check/machine"
)

// startBrokers starts two fake Kafka clusters for a script in testdata/remote. $KAFKA is a healthy single broker, and
// $DEGRADED is one whose peer is down.
func startBrokers(env *testscript.Env) error {
	for name, replicas := range map[string][]int32{"KAFKA": {1}, "DEGRADED": {1, 2}} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return err
		}
		env.Defer(func() { listener.Close() })
		env.Setenv(name, listener.Addr().String())

		address := netip.MustParseAddrPort(listener.Addr().String())
		serve := fakekafka.BrokerHandler(1, fakekafka.Cluster{
			ID:      "cluster",
			Brokers: []fakekafka.Broker{{ID: 1, Host: address.Addr().String(), Port: int32(address.Port())}},
			Topics:  map[string][]fakekafka.Partition{"mail": {{Leader: 1, Replicas: replicas, ISR: []int32{1}}}},
			Config:  map[string]string{"process.roles": "broker,controller", "min.insync.replicas": "1"},
			Quorum:  &fakekafka.Quorum{Leader: 1, Epoch: 1, Voters: []fakekafka.Voter{{ID: 1}}},
		})
		go serveEach(listener, serve)
	}
	return nil
}

func serveEach(listener net.Listener, serve func(net.Conn)) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		go func() {
			defer conn.Close()
			serve(conn)
		}()
	}
}

// Even as root on a member, --servers runs no command there. Judging its data later gives the same findings.
func TestServersOnAMember(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Cleanup(func() { newLocalHost = machine.Local })

	bubble.Run(t, func(t *testing.T) {
		host := demotest.Start(t, demo.Options{Installed: true}).Host("svc1.example.com")
		host.Run = func(_ context.Context, name string, _ ...string) (string, error) {
			t.Errorf("the run has started %s", name)
			return "", errors.ErrUnsupported
		}
		host.Zextras = host.Run
		newLocalHost = func(string, time.Duration) (checks.Host, error) { return host, nil }

		for _, cluster := range remote.Clusters {
			args := []string{cluster.Command, "--servers", "svc1.example.com,svc2.example.com"}
			screen, err := runForOutput(t, append(args, "--fail-on", "warn")...)
			require.NoError(t, err, screen)
			assert.Contains(t, screen, "CLUSTER")
			assert.NotContains(t, screen, "see -v", "what is not checked must fit below the verdict")

			observed, err := runForOutput(t, append([]string{"observe"}, args...)...)
			require.NoError(t, err)
			require.NoError(t, os.WriteFile("observed.json", []byte(observed), 0o600))
			judged, err := runForOutput(t, "judge", "observed.json")
			require.NoError(t, err, judged)
			assert.Equal(t, screen, judged)
		}
	})
}
