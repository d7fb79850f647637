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

func TestKafkaBrokersOnOneHost(t *testing.T) {
	at := func(host string, ids ...int32) []fakekafka.Broker {
		return xslices.Map(ids, func(id int32) fakekafka.Broker { return fakekafka.Broker{ID: id, Host: host, Port: 9090 + id} })
	}
	const onOneHost = "1@svc1.example.com:9191,2@svc1.example.com:9192,3@svc1.example.com:9193"
	all := []string{"1 svc1.example.com:9091", "2 svc1.example.com:9092", "3 svc1.example.com:9093"}

	for name, test := range map[string]struct {
		typed, voters string
		live, fenced  []fakekafka.Broker
		want          []string
	}{
		"one is typed":          {typed: "svc1.example.com", live: at("svc1.example.com", 1, 2, 3), want: all},
		"all are typed":         {typed: "10.0.0.1:9091,10.0.0.1,10.0.0.1:9093", live: at("svc1.example.com", 1, 2, 3), want: all},
		"a controller is typed": {typed: "10.0.0.1:9191,10.0.0.1", voters: onOneHost, live: at("svc1.example.com", 1, 2, 3), want: all},
		"a fenced voter": {
			typed: "svc1.example.com", voters: onOneHost,
			live: at("svc1.example.com", 2, 3), fenced: at("svc1.example.com", 1),
			want: all,
		},
		"a stopped voter that is not listed does not take a living broker's place": {
			typed: "svc1.example.com", voters: onOneHost,
			live: at("svc1.example.com", 2, 3),
			want: all[1:],
		},
		"a fenced broker without replicas is no member": {
			typed: "svc1.example.com",
			live:  at("svc1.example.com", 2), fenced: at("svc1.example.com", 1),
			want: all[1:2],
		},
		"a fenced broker that is typed": {
			typed: "svc1.example.com,svc1.example.com:9091",
			live:  at("svc1.example.com", 2), fenced: at("svc1.example.com", 1),
			want: all[:2],
		},
		"two names of one address": {
			typed: "svc1.example.com",
			live:  append(at("svc1.example.com", 2), at("alias.example.com", 3)...),
			want:  []string{"3 alias.example.com", "2 svc1.example.com"},
		},
		"a typed port that is not advertised": {typed: "svc1.example.com", live: at("svc1.example.com", 1), want: []string{"1 svc1.example.com"}},
		"localhost on another machine":        {typed: "10.0.0.1", live: at("127.0.0.1", 1, 2, 3), want: []string{" 10.0.0.1"}},
	} {
		t.Run(name, func(t *testing.T) {
			p := newFakePlatform(t, "")
			p.dns["svc1.example.com"], p.dns["alias.example.com"] = "10.0.0.1", "10.0.0.1"
			p.servers["10.0.0.1:9092"] = fakekafka.BrokerHandler(2, fakekafka.Cluster{
				ID:      "cluster",
				Brokers: test.live,
				Fenced:  test.fenced,
				Config:  map[string]string{"process.roles": "broker,controller", "controller.quorum.voters": test.voters},
				Quorum:  &fakekafka.Quorum{},
			})
			servers, err := remote.ParseServers(remote.Kafka, test.typed)
			require.NoError(t, err)

			topology, err := discovery.FromServers(t.Context(), p.host().Network, servers)
			require.NoError(t, err)
			assert.Equal(t, test.want, xslices.Map(topology.Nodes, func(node platform.Node) string {
				return topology.BrokerIDs()[node.Name] + " " + node.Name
			}))
		})
	}
}
