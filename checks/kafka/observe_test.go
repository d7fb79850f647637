package kafka

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http/httptest"
	"net/netip"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/x/xslices"
)

// kraftRoles is the value of process.roles on Carbonio's brokers.
const kraftRoles = "broker,controller"

// newFakeCluster starts three fake brokers on loopback that advertise the platform's node names. It returns them
// with a host that reaches them.
func newFakeCluster(t testing.TB, roles string) (*kfake.Cluster, checks.Host) {
	t.Helper()

	cluster, err := kfake.NewCluster(kfake.NumBrokers(3), kfake.ClusterID("double"), kfake.SeedTopics(3, "mail"))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	addresses := cluster.ListenAddrs()

	handleAlways := func(key int16, respond func(kmsg.Request) kmsg.Response) {
		cluster.ControlKey(key, func(r kmsg.Request) (kmsg.Response, error, bool) {
			cluster.KeepControl()
			return respond(r), nil, true
		})
	}

	handleAlways(int16(kmsg.Metadata), func(r kmsg.Request) kmsg.Response {
		return metadataResponse(r.(*kmsg.MetadataRequest))
	})

	handleAlways(int16(kmsg.DescribeConfigs), func(r kmsg.Request) kmsg.Response {
		return configsResponse(r.(*kmsg.DescribeConfigsRequest), fmt.Sprint(cluster.CurrentNode()), roles)
	})

	return cluster, newRedirectingHost(func(address string) string {
		i := int(netip.MustParseAddrPort(address).Addr().As4()[3]) - 11
		return addresses[i]
	})
}

// metadataResponse returns the description of a healthy cluster. It names no controller.
func metadataResponse(r *kmsg.MetadataRequest) kmsg.Response {
	response := r.ResponseKind().(*kmsg.MetadataResponse)
	response.ClusterID = new("double")

	for i := range int32(3) {
		broker := kmsg.NewMetadataResponseBroker()
		broker.NodeID = 2 - i
		broker.Host = fmt.Sprintf("svc%d.example.com", 3-i)
		broker.Port = 9092
		response.Brokers = append(response.Brokers, broker)
	}

	topic := kmsg.NewMetadataResponseTopic()
	topic.Topic = new("mail")

	for i := range int32(3) {
		partition := kmsg.NewMetadataResponseTopicPartition()
		partition.Partition = 2 - i
		partition.Leader = i
		partition.Replicas = []int32{i, (i + 1) % 3}
		partition.ISR = []int32{i, (i + 1) % 3}
		topic.Partitions = append(topic.Partitions, partition)
	}

	response.Topics = append(response.Topics, topic)
	return response
}

// configsResponse returns the requested configuration of topics and of the broker self. Like a real broker, it
// rejects requests for the configuration of other brokers.
func configsResponse(request *kmsg.DescribeConfigsRequest, self, roles string) kmsg.Response {
	response := request.ResponseKind().(*kmsg.DescribeConfigsResponse)

	values := map[string]string{
		"min.insync.replicas":                      "1",
		"process.roles":                            roles,
		"default.replication.factor":               "2",
		"transaction.state.log.replication.factor": "2",
		"transaction.state.log.min.isr":            "2",
	}

	for _, resource := range request.Resources {
		if resource.ResourceType == kmsg.ConfigResourceTypeTopic && roles == "" {
			panic("this would block a thread of a broker without ZooKeeper")
		}

		result := kmsg.NewDescribeConfigsResponseResource()
		result.ResourceType = resource.ResourceType
		result.ResourceName = resource.ResourceName

		if resource.ResourceType == kmsg.ConfigResourceTypeBroker && resource.ResourceName != self {
			result.ErrorCode = kerr.InvalidRequest.Code
		} else {
			for _, name := range resource.ConfigNames {
				config := kmsg.NewDescribeConfigsResponseResourceConfig()
				config.Name = name
				config.Value = new(values[name])
				result.Configs = append(result.Configs, config)
			}
		}

		response.Resources = append(response.Resources, result)
	}

	return response
}

// newRedirectingHost returns a host that dials at(address) instead of each platform address.
func newRedirectingHost(redirect func(address string) string) checks.Host {
	return checks.Host{Network: checkstest.FakeNetwork{
		DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, network, redirect(address))
		},
		LookupFunc: func(ctx context.Context, name string) ([]netip.Addr, error) {
			if ctx.Err() != nil {
				return nil, ctx.Err()
			}

			if name == "svc2.example.com" {
				return nil, errors.New("no such host")
			}

			return []netip.Addr{netip.MustParseAddr("10.0.0.99")}, nil
		},
	}}
}

func TestObserve(t *testing.T) {
	_, host := newFakeCluster(t, kraftRoles)
	observations := checkstest.Observe(t, Module, threeBrokerScope(), host)
	observations = xslices.Filter(observations, func(o checks.Observation) bool { return o.Kind == brokerProbe.Kind })
	require.Len(t, observations, 3)

	for _, o := range observations {
		require.Nil(t, o.Unseen)
	}

	var data map[string]any
	require.NoError(t, json.Unmarshal(observations[1].Data, &data))
	require.NotEmpty(t, data["response_times"])
	delete(data, "response_times")
	withoutTimes, err := json.Marshal(data)
	require.NoError(t, err)

	// The fake cluster does not support DescribeQuorum, which must not count as a lost quorum.
	require.JSONEq(t, `{"cluster": "double", "id": 1, "roles": "broker,controller", "controller": -1,
		"brokers": [{"id": 0, "host": "svc1.example.com", "port": 9092}, {"id": 1, "host": "svc2.example.com", "port": 9092}, {"id": 2, "host": "svc3.example.com", "port": 9092}],
		"topics": [{"name": "mail", "partitions": [
			{"id": 0, "leader": 2, "replicas": [2, 0], "isr": [2, 0]}, {"id": 1, "leader": 1, "replicas": [1, 2], "isr": [1, 2]}, {"id": 2, "leader": 0, "replicas": [0, 1], "isr": [0, 1]}]}],
		"defaults": {"min.insync.replicas": "1", "default.replication.factor": "2", "transaction.state.log.replication.factor": "2", "transaction.state.log.min.isr": "2"},
		"quorum_unseen": {"code": "error", "words": "the broker and carbonio-check have no version of the DescribeQuorum request in common"},
		"unresolved": {"code": "error", "words": "no such host"}}`, string(withoutTimes))
}

// With ZooKeeper the probe does not request topic configuration, and uses the broker's defaults.
func TestObserveZooKeeper(t *testing.T) {
	_, host := newFakeCluster(t, "")
	data := observeFirstBroker(t, host)
	require.Nil(t, data["roles"])
	require.Nil(t, data["quorum_unseen"])
	require.Nil(t, data["id"], "0")
	require.Nil(t, data["config_unseen"])
	require.Equal(t, 1.0, data["topics"].([]any)[0].(map[string]any)["min_isr"])
}

// serveQuorum adds support for DescribeQuorum to the fake cluster, which lacks it.
func serveQuorum(cluster *kfake.Cluster, respond func(*kmsg.DescribeQuorumRequest) (kmsg.Response, error)) {
	cluster.ControlKey(int16(kmsg.ApiVersions), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		versions := r.ResponseKind().(*kmsg.ApiVersionsResponse)

		tests := map[kmsg.Key]int16{
			kmsg.Metadata:        12,
			kmsg.ApiVersions:     3,
			kmsg.DescribeConfigs: 4,
			kmsg.DescribeQuorum:  2,
		}

		for key, maxVersion := range tests {
			apiKey := kmsg.NewApiVersionsResponseApiKey()
			apiKey.ApiKey = int16(key)
			apiKey.MaxVersion = maxVersion
			versions.ApiKeys = append(versions.ApiKeys, apiKey)
		}

		return versions, nil, true
	})

	cluster.ControlKey(int16(kmsg.DescribeQuorum), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		response, err := respond(r.(*kmsg.DescribeQuorumRequest))
		return response, err, true
	})
}

// quorumResponse returns the active controller's description of a healthy quorum, with the given error code.
func quorumResponse(request *kmsg.DescribeQuorumRequest, code int16) *kmsg.DescribeQuorumResponse {
	response := request.ResponseKind().(*kmsg.DescribeQuorumResponse)
	p := kmsg.NewDescribeQuorumResponseTopicPartition()
	p.ErrorCode = code
	p.LeaderID = 1
	p.LeaderEpoch = 7

	for i := range int32(3) {
		voter := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
		voter.ReplicaID = 2 - i
		voter.LogEndOffset = 100
		voter.LastFetchTimestamp = 5000
		voter.LastCaughtUpTimestamp = 4900
		p.CurrentVoters = append(p.CurrentVoters, voter)
	}

	topic := kmsg.NewDescribeQuorumResponseTopic()
	topic.Topic = request.Topics[0].Topic
	topic.Partitions = append(topic.Partitions, p)
	response.Topics = append(response.Topics, topic)
	return response
}

// observeFirstBroker probes the first broker and returns the recorded data as decoded JSON.
func observeFirstBroker(t *testing.T, host checks.Host) map[string]any {
	t.Helper()

	s := threeBrokerScope()
	s.Topology.Nodes = s.Topology.Nodes[:1]

	observations := checkstest.Observe(t, Module, s, host)
	require.Nil(t, observations[0].Unseen)

	var data map[string]any
	require.NoError(t, json.Unmarshal(observations[0].Data, &data))

	delete(data, "response_times")
	return data
}

func TestObserveQuorum(t *testing.T) {
	t.Run("healthy", func(t *testing.T) {
		cluster, host := newFakeCluster(t, kraftRoles)
		serveQuorum(cluster, func(r *kmsg.DescribeQuorumRequest) (kmsg.Response, error) {
			return quorumResponse(r, 0), nil
		})

		data := observeFirstBroker(t, host)
		require.Equal(t, map[string]any{
			"leader": 1.0,
			"epoch":  7.0,
			"voters": []any{
				map[string]any{"id": 0.0, "end": 100.0, "fetched": 5000.0, "caught_up": 4900.0},
				map[string]any{"id": 1.0, "end": 100.0, "fetched": 5000.0, "caught_up": 4900.0},
				map[string]any{"id": 2.0, "end": 100.0, "fetched": 5000.0, "caught_up": 4900.0},
			},
		}, data["quorum"])

		require.Equal(t, 1.0, data["topics"].([]any)[0].(map[string]any)["min_isr"], "the topic overrides the default")
	})

	tests := map[string]struct {
		respond    func(*kmsg.DescribeQuorumRequest) (kmsg.Response, error)
		lost       any
		code       checks.ErrorCode
		wantReason string
	}{
		"refused": {
			respond: func(r *kmsg.DescribeQuorumRequest) (kmsg.Response, error) {
				return quorumResponse(r, kerr.ClusterAuthorizationFailed.Code), nil
			},
			lost:       nil,
			code:       checks.CodePermissionDenied,
			wantReason: "CLUSTER_AUTHORIZATION_FAILED",
		},
		"no leader": {
			respond: func(r *kmsg.DescribeQuorumRequest) (kmsg.Response, error) {
				return quorumResponse(r, kerr.NotLeaderForPartition.Code), nil
			},
			lost:       true,
			code:       checks.CodeOther,
			wantReason: "NOT_LEADER",
		},
		"hung up": {
			respond:    func(*kmsg.DescribeQuorumRequest) (kmsg.Response, error) { return nil, io.EOF },
			lost:       nil,
			code:       checks.CodeOther,
			wantReason: "closes the connection",
		},
		"no answer": {
			respond:    func(*kmsg.DescribeQuorumRequest) (kmsg.Response, error) { return nil, nil },
			lost:       true,
			code:       checks.CodeTimeout,
			wantReason: "",
		},
		"not a topic": {
			respond:    func(r *kmsg.DescribeQuorumRequest) (kmsg.Response, error) { return r.ResponseKind(), nil },
			lost:       nil,
			code:       checks.CodeOther,
			wantReason: "the response is empty",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cluster, host := newFakeCluster(t, kraftRoles)
			serveQuorum(cluster, test.respond)

			data := observeFirstBroker(t, host)
			require.Nil(t, data["quorum"])
			require.Equal(t, test.lost, data["lost"])

			probeErr := data["quorum_unseen"].(map[string]any)
			require.Equal(t, string(test.code), probeErr["code"])

			if test.wantReason != "" {
				require.Contains(t, probeErr["words"], test.wantReason)
			}

			require.Equal(t, kraftRoles, data["roles"], "what was seen before stays")
			require.NotNil(t, data["resolved"], "time must be left for the remaining requests")
		})
	}
}

// After a broker restarts, the probe retries until the replicas are in sync and a leader is elected.
func TestObserveRetriesWhileClusterSettles(t *testing.T) {
	healthy := healthyResponses()
	cluster := metadataResponse(kmsg.NewPtrMetadataRequest()).(*kmsg.MetadataResponse)
	cluster.SetVersion(8)
	brokers := cluster.Brokers
	cluster.Brokers = brokers[:2] // The list omits the broker under test.
	unlisted := cluster.AppendTo(nil)
	cluster.Brokers = brokers
	partition := &cluster.Topics[0].Partitions[0]
	partition.ISR = partition.ISR[:1]
	catchesUp := cluster.AppendTo(nil)
	partition.Leader = -1
	electing := cluster.AppendTo(nil)

	moving := replyInOrder(
		slices.Concat([][]byte{healthy[0], unlisted, catchesUp, electing}, healthy[1:], [][]byte{nil})...,
	)

	require.Len(t, observeFakeBroker(t, moving)["brokers"], 3)

	for _, partition := range observeFakeBroker(t, moving)["topics"].([]any)[0].(map[string]any)["partitions"].([]any) {
		require.Len(t, partition.(map[string]any)["isr"], 2)
		require.NotEqual(t, -1.0, partition.(map[string]any)["leader"])
	}

	fake, host := newFakeCluster(t, kraftRoles)
	elections := 0

	serveQuorum(fake, func(request *kmsg.DescribeQuorumRequest) (kmsg.Response, error) {
		elections++
		response := quorumResponse(request, 0)

		switch elections {
		case 1:
			response = quorumResponse(request, kerr.NotLeaderForPartition.Code)
		case 2:
			response.Topics[0].Partitions[0].CurrentVoters[0].LogEndOffset = -1
		}

		return response, nil
	})

	data := observeFirstBroker(t, host)
	require.Equal(t, 3, elections)
	require.Nil(t, data["lost"])
	require.NotNil(t, data["quorum"])
}

// The probe does not wait for a replica whose broker is down.
func TestPartitionsInTransition(t *testing.T) {
	alive := []brokerEndpoint{{ID: 1}, {ID: 2}}

	tests := map[string]struct {
		p    partitionMetadata
		want bool
	}{
		"in sync":              {partitionMetadata{Leader: 1, Replicas: []int32{1, 2}, ISR: []int32{1, 2}}, false},
		"catches up":           {partitionMetadata{Leader: 1, Replicas: []int32{1, 2}, ISR: []int32{1}}, true},
		"gone":                 {partitionMetadata{Leader: 1, Replicas: []int32{1, 3}, ISR: []int32{1}}, false},
		"elects":               {partitionMetadata{Leader: -1, Replicas: []int32{1, 3}, ISR: []int32{1}}, true},
		"the last one is gone": {partitionMetadata{Leader: -1, Replicas: []int32{1, 3}, ISR: []int32{3}}, false},
	}

	for name, test := range tests {
		require.Equal(t, test.want,
			brokerData{
				LiveBrokers: alive,
				Topics:      []topicMetadata{{Partitions: []partitionMetadata{test.p}}},
			}.hasRecoveringPartitions(), name)
	}
}

// Partitions that a broker stores but does not list count as hidden, and unusable log directories as offline. An
// unauthorized client receives either an error or an empty list.
func TestObserveDirs(t *testing.T) {
	dir := func(code int16, topics ...string) kmsg.DescribeLogDirsResponseDir {
		dir := kmsg.NewDescribeLogDirsResponseDir()
		dir.ErrorCode = code
		dir.Dir = "/logs"

		for _, name := range topics {
			at := kmsg.NewDescribeLogDirsResponseDirTopic()
			at.Topic = name
			at.Partitions = make([]kmsg.DescribeLogDirsResponseDirTopicPartition, 2)
			dir.Topics = append(dir.Topics, at)
		}

		return dir
	}

	denied := map[string]any{"code": "denied", "words": "CLUSTER_AUTHORIZATION_FAILED: Cluster authorization failed."}

	tests := map[string]struct {
		dirs []kmsg.DescribeLogDirsResponseDir
		code int16
		want map[string]any
	}{
		"all is listed": {dirs: []kmsg.DescribeLogDirsResponseDir{dir(0, "mail")}},
		"hidden": {
			dirs: []kmsg.DescribeLogDirsResponseDir{dir(0, "mail", "secret", "more")},
			want: map[string]any{"hidden": 4.0},
		},
		"offline": {
			dirs: []kmsg.DescribeLogDirsResponseDir{dir(kerr.KafkaStorageError.Code), dir(0)},
			want: map[string]any{"offline": []any{"/logs"}},
		},
		"nothing": {want: map[string]any{"dirs_unseen": denied}},
		"refused": {code: kerr.ClusterAuthorizationFailed.Code, want: map[string]any{"dirs_unseen": denied}},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cluster, host := newFakeCluster(t, kraftRoles)

			cluster.ControlKey(int16(kmsg.DescribeLogDirs), func(r kmsg.Request) (kmsg.Response, error, bool) {
				response := r.ResponseKind().(*kmsg.DescribeLogDirsResponse)
				response.Dirs = test.dirs
				response.ErrorCode = test.code
				return response, nil, true
			})

			data := observeFirstBroker(t, host)
			for _, field := range []string{"hidden", "offline", "dirs_unseen"} {
				require.Equal(t, test.want[field], data[field], field)
			}
		})
	}
}

// The probe records whether the broker has an authorizer, which can hide topics.
func TestObserveAuthorizer(t *testing.T) {
	healthy := healthyResponses()
	for _, class := range []string{"", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"} {
		r := kmsg.NewPtrDescribeConfigsRequest()

		r.Resources = []kmsg.DescribeConfigsRequestResource{
			{
				ResourceType: kmsg.ConfigResourceTypeBroker,
				ResourceName: "0",
				ConfigNames:  []string{authorizerConfigKey},
			},
		}

		response := configsResponse(r, "0", kraftRoles).(*kmsg.DescribeConfigsResponse)
		response.Resources[0].Configs[0].Value = &class
		response.SetVersion(3)

		data := observeFakeBroker(t, replyInOrder(healthy[0], healthy[1], response.AppendTo(nil), nil))
		require.Equal(t, class != "", data["authorizer"] == true)
		require.Nil(t, data["defaults"])
	}
}

// The probe recognizes a port that requires TLS or a SASL login.
func TestPortRequires(t *testing.T) {
	tlsServer := httptest.NewTLSServer(nil)
	t.Cleanup(tlsServer.Close)

	cluster, err := kfake.NewCluster(kfake.NumBrokers(1),
		kfake.TLS(&tls.Config{Certificates: tlsServer.TLS.Certificates}))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)

	require.Equal(t, []any{"TLS"},
		observeFirstBroker(t, newRedirectingHost(func(string) string { return cluster.ListenAddrs()[0] }))["requires"])

	tests := map[int16]any{kerr.UnsupportedSaslMechanism.Code: []any{"SASL", "PLAIN"}, kerr.IllegalSaslState.Code: nil}

	for code, want := range tests {
		versions := kmsg.NewPtrApiVersionsResponse()
		for _, key := range []kmsg.Key{kmsg.Metadata, kmsg.SASLHandshake} {
			k := kmsg.NewApiVersionsResponseApiKey()
			k.ApiKey = int16(key)
			k.MaxVersion = 20
			versions.ApiKeys = append(versions.ApiKeys, k)
		}

		handshake := kmsg.NewPtrSASLHandshakeResponse()
		handshake.ErrorCode = code
		handshake.SupportedMechanisms = []string{"PLAIN"}

		responsesByKey := map[kmsg.Key][]byte{
			kmsg.ApiVersions:   versions.AppendTo(nil),
			kmsg.SASLHandshake: handshake.AppendTo(nil),
		}

		data := observeFakeBroker(t, func(conn net.Conn) {
			for correlationID := uint32(1); ; correlationID++ {
				request := make([]byte, 1<<10) // The client writes each request in one piece.
				if _, err := conn.Read(request); err != nil {
					return
				}

				response := responsesByKey[kmsg.Key(binary.BigEndian.Uint16(request[4:]))]
				if response == nil {
					return
				}

				message := binary.BigEndian.AppendUint32(nil, uint32(len(response)+4))
				conn.Write(append(binary.BigEndian.AppendUint32(message, correlationID), response...))
			}
		})

		require.Equal(t, want, data["requires"])
		require.Contains(t, []any{"hung-up", "broken"}, data["contact"].(map[string]any)["state"])
	}
}

// A response with very many small entries is rejected, and does not expand to gigabytes in memory.
func TestSlowObserveMany(t *testing.T) {
	response := kmsg.NewPtrMetadataResponse()
	response.SetVersion(8)
	response.ClusterID = new("double")
	response.Topics = make([]kmsg.MetadataResponseTopic, 300_000)

	for i := range response.Topics {
		response.Topics[i].Topic = new("")
	}

	largeResponse := response.AppendTo(nil)
	require.Less(t, len(largeResponse), maxResponseBytes)

	host := newPipeHost(replyInOrder(apiVersionsResponse(0, 20), largeResponse))
	var observations brokerData

	allocated := allocatedBytes(func() {
		var err error
		observations, err = observeBroker(t.Context(), host,
			brokerTarget{Node: "svc1.example.com", Address: "10.0.0.11:9092"})
		require.NoError(t, err)
	})

	require.Less(t, allocated, uint64(128<<20))
	require.True(t, observations.IsTooLarge)
	require.Contains(t, observations.Contact.Words,
		"it lists 300000 brokers, partitions and replicas, but the limit is 100000")
}
