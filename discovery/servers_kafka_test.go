package discovery_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/discovery"
	"carbonio-check/fixtures/fakekafka"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

func TestKafkaFromServers(t *testing.T) {
	for name, test := range map[string]struct {
		typed, voters string
		second        fakekafka.Broker
		want          []string
		wantErr       string
	}{
		"a voter that is down": {
			typed:  "10.0.0.1",
			voters: voters,
			second: fakekafka.Broker{ID: 2, Host: "old.example.com", Port: 9092},
			want:   []string{"1 10.0.0.1:9092 with logins", "2 svc2.example.com:9092", "3 svc3.example.com:9092"},
		},
		"voters in a network of their own": {
			typed:  "svc1.example.com",
			voters: "1@10.9.0.1:9093,2@10.9.0.2:9093",
			second: fakekafka.Broker{ID: 2, Host: "svc2.example.com", Port: 9094},
			want:   []string{"1 svc1.example.com:9092 with logins", "2 svc2.example.com:9094"},
		},
		"a broker that leads to this machine": {
			typed:  "10.0.0.1",
			second: fakekafka.Broker{ID: 2, Host: "127.0.0.1", Port: 9092},
			want:   []string{"1 10.0.0.1:9092 with logins"},
		},
		"an invalid host": {
			typed:  "10.0.0.1",
			second: fakekafka.Broker{ID: 2, Host: "$(reboot)", Port: 9092},
			want:   []string{"1 10.0.0.1:9092 with logins"},
		},
		"two brokers on one host": {
			typed:   "10.0.0.1",
			second:  fakekafka.Broker{ID: 2, Host: "svc1.example.com", Port: 9094},
			wantErr: "several members on one host",
		},
		"two names of one server": {
			typed:  "10.0.0.1,svc1.example.com",
			second: fakekafka.Broker{ID: 2, Host: "svc2.example.com", Port: 9092},
			want:   []string{"1 10.0.0.1:9092 with logins", "2 svc2.example.com:9092"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newFakePlatform(t, "")
			p.dns["svc1.example.com"] = "10.0.0.1"
			p.servers["10.0.0.1:9092"] = fakekafka.BrokerHandler(1, fakekafka.Cluster{
				ID:      "cluster",
				Brokers: []fakekafka.Broker{{ID: 1, Host: "svc1.example.com", Port: 9092}, test.second},
				Config:  map[string]string{"process.roles": "broker,controller", "controller.quorum.voters": test.voters},
			})
			servers, err := remote.ParseServers(remote.Kafka, test.typed)
			require.NoError(t, err)

			topology, err := discovery.FromServers(t.Context(), p.host().Network, servers)
			if test.wantErr != "" {
				require.ErrorContains(t, err, test.wantErr)
				return
			}

			require.NoError(t, err)
			assert.Equal(t, test.want, xslices.Map(topology.Nodes, func(node platform.Node) string {
				text := fmt.Sprintf("%s %s:%d", topology.BrokerIDs()[node.Name], node.Name, node.Port)
				if node.MayReceiveLogins() {
					text += " with logins"
				}
				return text
			}))
		})
	}
}
