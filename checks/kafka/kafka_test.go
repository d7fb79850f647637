package kafka

import (
	"bytes"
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
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/goleak"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/pipe"
	"carbonio-check/platform"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type brokerTarget = checks.Target[brokerParams]

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCases(t, Module) }

// threeBrokerScope returns the scope of a platform with three brokers, as seen from the first.
func threeBrokerScope() checks.Scope {
	var nodes []platform.Node
	group := platform.InventoryGroup{Name: string(platform.ComponentKafka)}
	for i := range 3 {
		name := fmt.Sprintf("svc%d.example.com", i+1)
		nodes = append(nodes, checkstest.Node(name, fmt.Sprintf("10.0.0.%d", 11+i), platform.ComponentKafka))
		group.Hosts = append(group.Hosts, platform.InventoryHost{Name: name, Vars: []platform.InventoryVar{{Key: "broker_id", Value: fmt.Sprint(i)}}})
	}
	s := checkstest.Scope(nodes...)
	s.Topology.Inventory = &platform.Inventory{Groups: []platform.InventoryGroup{group}}
	return s
}

func TestTargets(t *testing.T) {
	s := threeBrokerScope()
	s.Topology.Nodes[2].Address = netip.Addr{}
	s.Topology.Nodes = append(s.Topology.Nodes, checkstest.Node("mbox1.example.com", "10.0.0.20", platform.ComponentMailstore))
	got, err := brokerTargets(s, checks.Host{})
	require.NoError(t, err)
	require.Len(t, got, 3)
	require.Equal(t, brokerTarget{Name: "svc1.example.com", Node: "svc1.example.com", Address: "10.0.0.11:9092", Ask: brokerParams{"0"}}, got[0])
	require.Empty(t, got[2].Address)
	s.Topology.Inventory = nil
	got, err = brokerTargets(s, checks.Host{})
	require.NoError(t, err)
	require.Empty(t, got[0].Ask.ID)
}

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
	always := func(key int16, answer func(kmsg.Request) kmsg.Response) {
		cluster.ControlKey(key, func(r kmsg.Request) (kmsg.Response, error, bool) {
			cluster.KeepControl()
			return answer(r), nil, true
		})
	}

	always(int16(kmsg.Metadata), func(r kmsg.Request) kmsg.Response { return metadataResponse(r.(*kmsg.MetadataRequest)) })
	always(int16(kmsg.DescribeConfigs), func(r kmsg.Request) kmsg.Response {
		return configsResponse(r.(*kmsg.DescribeConfigsRequest), fmt.Sprint(cluster.CurrentNode()), roles)
	})

	return cluster, newRedirectingHost(func(address string) string {
		i := int(netip.MustParseAddrPort(address).Addr().As4()[3]) - 11
		return addresses[i]
	})
}

// metadataResponse returns the description of a healthy cluster. It names no controller.
func metadataResponse(r *kmsg.MetadataRequest) kmsg.Response {
	answer := r.ResponseKind().(*kmsg.MetadataResponse)
	answer.ClusterID = new("double")
	for i := range int32(3) {
		b := kmsg.NewMetadataResponseBroker()
		b.NodeID, b.Host, b.Port = 2-i, fmt.Sprintf("svc%d.example.com", 3-i), 9092
		answer.Brokers = append(answer.Brokers, b)
	}

	topic := kmsg.NewMetadataResponseTopic()
	topic.Topic = new("mail")
	for i := range int32(3) {
		p := kmsg.NewMetadataResponseTopicPartition()
		p.Partition, p.Leader = 2-i, i
		p.Replicas, p.ISR = []int32{i, (i + 1) % 3}, []int32{i, (i + 1) % 3}
		topic.Partitions = append(topic.Partitions, p)
	}

	answer.Topics = append(answer.Topics, topic)
	return answer
}

// configsResponse returns the requested configuration of topics and of the broker self. Like a real broker, it
// rejects requests for the configuration of other brokers.
func configsResponse(r *kmsg.DescribeConfigsRequest, self, roles string) kmsg.Response {
	answer := r.ResponseKind().(*kmsg.DescribeConfigsResponse)
	values := map[string]string{
		"min.insync.replicas": "1", "process.roles": roles, "default.replication.factor": "2",
		"transaction.state.log.replication.factor": "2", "transaction.state.log.min.isr": "2",
	}

	for _, asked := range r.Resources {
		if asked.ResourceType == kmsg.ConfigResourceTypeTopic && roles == "" {
			panic("this would block a thread of a broker without ZooKeeper")
		}
		given := kmsg.NewDescribeConfigsResponseResource()
		given.ResourceType, given.ResourceName = asked.ResourceType, asked.ResourceName
		if asked.ResourceType == kmsg.ConfigResourceTypeBroker && asked.ResourceName != self {
			given.ErrorCode = kerr.InvalidRequest.Code
		} else {
			for _, name := range asked.ConfigNames {
				c := kmsg.NewDescribeConfigsResponseResourceConfig()
				c.Name, c.Value = name, new(values[name])
				given.Configs = append(given.Configs, c)
			}
		}
		answer.Resources = append(answer.Resources, given)
	}

	return answer
}

// newRedirectingHost returns a host that dials at(address) instead of each platform address.
func newRedirectingHost(at func(address string) string) checks.Host {
	return checks.Host{Network: checkstest.FakeNetwork{
		DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, network, at(address))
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
	seen := checkstest.Observe(t, Module, threeBrokerScope(), host)
	require.Len(t, seen, 3)

	for _, o := range seen {
		require.Nil(t, o.Unseen)
	}

	// The fake cluster does not support DescribeQuorum, which must not count as a lost quorum.
	require.JSONEq(t, `{"cluster": "double", "id": 1, "roles": "broker,controller", "controller": -1,
		"brokers": [{"id": 0, "host": "svc1.example.com", "port": 9092}, {"id": 1, "host": "svc2.example.com", "port": 9092}, {"id": 2, "host": "svc3.example.com", "port": 9092}],
		"topics": [{"name": "mail", "partitions": [
			{"id": 0, "leader": 2, "replicas": [2, 0], "isr": [2, 0]}, {"id": 1, "leader": 1, "replicas": [1, 2], "isr": [1, 2]}, {"id": 2, "leader": 0, "replicas": [0, 1], "isr": [0, 1]}]}],
		"defaults": {"min.insync.replicas": "1", "default.replication.factor": "2", "transaction.state.log.replication.factor": "2", "transaction.state.log.min.isr": "2"},
		"quorum_unseen": {"code": "error", "words": "it supports no version of DescribeQuorum that carbonio-check knows"},
		"unresolved": {"code": "error", "words": "no such host"}}`, string(seen[1].Data))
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
func serveQuorum(cluster *kfake.Cluster, answer func(*kmsg.DescribeQuorumRequest) (kmsg.Response, error)) {
	cluster.ControlKey(int16(kmsg.ApiVersions), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		known := r.ResponseKind().(*kmsg.ApiVersionsResponse)
		for key, last := range map[kmsg.Key]int16{kmsg.Metadata: 12, kmsg.ApiVersions: 3, kmsg.DescribeConfigs: 4, kmsg.DescribeQuorum: 2} {
			k := kmsg.NewApiVersionsResponseApiKey()
			k.ApiKey, k.MaxVersion = int16(key), last
			known.ApiKeys = append(known.ApiKeys, k)
		}
		return known, nil, true
	})

	cluster.ControlKey(int16(kmsg.DescribeQuorum), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		given, err := answer(r.(*kmsg.DescribeQuorumRequest))
		return given, err, true
	})
}

// quorumResponse returns the active controller's description of a healthy quorum, with the given error code.
func quorumResponse(r *kmsg.DescribeQuorumRequest, code int16) *kmsg.DescribeQuorumResponse {
	answer := r.ResponseKind().(*kmsg.DescribeQuorumResponse)
	p := kmsg.NewDescribeQuorumResponseTopicPartition()
	p.ErrorCode, p.LeaderID, p.LeaderEpoch = code, 1, 7
	for i := range int32(3) {
		v := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
		v.ReplicaID, v.LogEndOffset, v.LastFetchTimestamp, v.LastCaughtUpTimestamp = 2-i, 100, 5000, 4900
		p.CurrentVoters = append(p.CurrentVoters, v)
	}
	topic := kmsg.NewDescribeQuorumResponseTopic()
	topic.Topic = r.Topics[0].Topic
	topic.Partitions = append(topic.Partitions, p)
	answer.Topics = append(answer.Topics, topic)
	return answer
}

// observeFirstBroker probes the first broker and returns the recorded data as decoded JSON.
func observeFirstBroker(t *testing.T, host checks.Host) map[string]any {
	t.Helper()
	s := threeBrokerScope()
	s.Topology.Nodes = s.Topology.Nodes[:1]
	seen := checkstest.Observe(t, Module, s, host)
	require.Nil(t, seen[0].Unseen)
	var data map[string]any
	require.NoError(t, json.Unmarshal(seen[0].Data, &data))
	return data
}

func TestObserveQuorum(t *testing.T) {
	t.Run("healthy", func(t *testing.T) {
		cluster, host := newFakeCluster(t, kraftRoles)
		serveQuorum(cluster, func(r *kmsg.DescribeQuorumRequest) (kmsg.Response, error) { return quorumResponse(r, 0), nil })
		data := observeFirstBroker(t, host)
		require.Equal(t, map[string]any{"leader": 1.0, "epoch": 7.0, "voters": []any{
			map[string]any{"id": 0.0, "end": 100.0, "fetched": 5000.0, "caught_up": 4900.0},
			map[string]any{"id": 1.0, "end": 100.0, "fetched": 5000.0, "caught_up": 4900.0},
			map[string]any{"id": 2.0, "end": 100.0, "fetched": 5000.0, "caught_up": 4900.0},
		}}, data["quorum"])
		require.Equal(t, 1.0, data["topics"].([]any)[0].(map[string]any)["min_isr"], "its own")
	})

	for name, c := range map[string]struct {
		answer func(*kmsg.DescribeQuorumRequest) (kmsg.Response, error)
		lost   any
		code   checks.ErrorCode
		why    string
	}{
		"refused": {func(r *kmsg.DescribeQuorumRequest) (kmsg.Response, error) {
			return quorumResponse(r, kerr.ClusterAuthorizationFailed.Code), nil
		}, nil, checks.CodePermissionDenied, "CLUSTER_AUTHORIZATION_FAILED"},
		"no leader": {func(r *kmsg.DescribeQuorumRequest) (kmsg.Response, error) {
			return quorumResponse(r, kerr.NotLeaderForPartition.Code), nil
		}, true, checks.CodeOther, "NOT_LEADER"},
		"hung up":     {func(*kmsg.DescribeQuorumRequest) (kmsg.Response, error) { return nil, io.EOF }, nil, checks.CodeOther, "closes the connection"},
		"no answer":   {func(*kmsg.DescribeQuorumRequest) (kmsg.Response, error) { return nil, nil }, true, checks.CodeTimeout, ""},
		"not a topic": {func(r *kmsg.DescribeQuorumRequest) (kmsg.Response, error) { return r.ResponseKind(), nil }, nil, checks.CodeOther, "the response is empty"},
	} {
		t.Run(name, func(t *testing.T) {
			cluster, host := newFakeCluster(t, kraftRoles)
			serveQuorum(cluster, c.answer)
			data := observeFirstBroker(t, host)
			require.Nil(t, data["quorum"])
			require.Equal(t, c.lost, data["lost"])
			why := data["quorum_unseen"].(map[string]any)
			require.Equal(t, string(c.code), why["code"])
			if c.why != "" {
				require.Contains(t, why["words"], c.why)
			}
			require.Equal(t, kraftRoles, data["roles"], "what was seen before stays")
			require.NotNil(t, data["resolved"], "time is left for what comes after")
		})
	}
}

// After a broker restarts, the probe retries until the replicas are in sync and a leader is elected.
func TestObserveRetriesWhileClusterSettles(t *testing.T) {
	healthy := healthyResponses()
	cluster := metadataResponse(kmsg.NewPtrMetadataRequest()).(*kmsg.MetadataResponse)
	cluster.SetVersion(8)
	all := cluster.Brokers
	cluster.Brokers = all[:2] // The list omits the broker under test.
	unlisted := cluster.AppendTo(nil)
	cluster.Brokers = all
	p := &cluster.Topics[0].Partitions[0]
	p.ISR = p.ISR[:1]
	catchesUp := cluster.AppendTo(nil)
	p.Leader = -1
	elects := cluster.AppendTo(nil)
	moving := replyInOrder(slices.Concat([][]byte{healthy[0], unlisted, catchesUp, elects}, healthy[1:], [][]byte{nil})...)
	require.Len(t, observeFakeBroker(t, moving)["brokers"], 3)
	for _, p := range observeFakeBroker(t, moving)["topics"].([]any)[0].(map[string]any)["partitions"].([]any) {
		require.Len(t, p.(map[string]any)["isr"], 2)
		require.NotEqual(t, -1.0, p.(map[string]any)["leader"])
	}

	fake, host := newFakeCluster(t, kraftRoles)
	elections := 0
	serveQuorum(fake, func(r *kmsg.DescribeQuorumRequest) (kmsg.Response, error) {
		elections++
		answer := quorumResponse(r, 0)
		switch elections {
		case 1:
			answer = quorumResponse(r, kerr.NotLeaderForPartition.Code)
		case 2:
			answer.Topics[0].Partitions[0].CurrentVoters[0].LogEndOffset = -1
		}
		return answer, nil
	})
	data := observeFirstBroker(t, host)
	require.Equal(t, 3, elections)
	require.Nil(t, data["lost"])
	require.NotNil(t, data["quorum"])
}

// The probe does not wait for a replica whose broker is down.
func TestPartitionsInTransition(t *testing.T) {
	alive := []brokerEndpoint{{ID: 1}, {ID: 2}}
	for name, c := range map[string]struct {
		p    partitionMetadata
		want bool
	}{
		"in sync":              {partitionMetadata{Leader: 1, Replicas: []int32{1, 2}, ISR: []int32{1, 2}}, false},
		"catches up":           {partitionMetadata{Leader: 1, Replicas: []int32{1, 2}, ISR: []int32{1}}, true},
		"gone":                 {partitionMetadata{Leader: 1, Replicas: []int32{1, 3}, ISR: []int32{1}}, false},
		"elects":               {partitionMetadata{Leader: -1, Replicas: []int32{1, 3}, ISR: []int32{1}}, true},
		"the last one is gone": {partitionMetadata{Leader: -1, Replicas: []int32{1, 3}, ISR: []int32{3}}, false},
	} {
		require.Equal(t, c.want, brokerData{LiveBrokers: alive, Topics: []topicMetadata{{Partitions: []partitionMetadata{c.p}}}}.hasRecoveringPartitions(), name)
	}
}

// Partitions that a broker stores but does not list count as hidden, and unusable log directories as offline. An
// unauthorized client receives either an error or an empty list.
func TestObserveDirs(t *testing.T) {
	dir := func(code int16, topics ...string) kmsg.DescribeLogDirsResponseDir {
		d := kmsg.NewDescribeLogDirsResponseDir()
		d.ErrorCode, d.Dir = code, "/logs"
		for _, name := range topics {
			at := kmsg.NewDescribeLogDirsResponseDirTopic()
			at.Topic, at.Partitions = name, make([]kmsg.DescribeLogDirsResponseDirTopicPartition, 2)
			d.Topics = append(d.Topics, at)
		}
		return d
	}

	denied := map[string]any{"code": "denied", "words": "CLUSTER_AUTHORIZATION_FAILED: Cluster authorization failed."}

	for name, c := range map[string]struct {
		dirs []kmsg.DescribeLogDirsResponseDir
		code int16
		want map[string]any
	}{
		"all is listed": {dirs: []kmsg.DescribeLogDirsResponseDir{dir(0, "mail")}},
		"hidden":        {dirs: []kmsg.DescribeLogDirsResponseDir{dir(0, "mail", "secret", "more")}, want: map[string]any{"hidden": 4.0}},
		"offline":       {dirs: []kmsg.DescribeLogDirsResponseDir{dir(kerr.KafkaStorageError.Code), dir(0)}, want: map[string]any{"offline": []any{"/logs"}}},
		"nothing":       {want: map[string]any{"dirs_unseen": denied}},
		"refused":       {code: kerr.ClusterAuthorizationFailed.Code, want: map[string]any{"dirs_unseen": denied}},
	} {
		t.Run(name, func(t *testing.T) {
			cluster, host := newFakeCluster(t, kraftRoles)
			cluster.ControlKey(int16(kmsg.DescribeLogDirs), func(r kmsg.Request) (kmsg.Response, error, bool) {
				answer := r.ResponseKind().(*kmsg.DescribeLogDirsResponse)
				answer.Dirs, answer.ErrorCode = c.dirs, c.code
				return answer, nil, true
			})
			data := observeFirstBroker(t, host)
			for _, field := range []string{"hidden", "offline", "dirs_unseen"} {
				require.Equal(t, c.want[field], data[field], field)
			}
		})
	}
}

// The probe records whether the broker has an authorizer, which can hide topics.
func TestObserveAuthorizer(t *testing.T) {
	healthy := healthyResponses()
	for _, class := range []string{"", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"} {
		r := kmsg.NewPtrDescribeConfigsRequest()
		r.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "0", ConfigNames: []string{authorizerConfigKey}}}
		answer := configsResponse(r, "0", kraftRoles).(*kmsg.DescribeConfigsResponse)
		answer.Resources[0].Configs[0].Value = &class
		answer.SetVersion(3)
		data := observeFakeBroker(t, replyInOrder(healthy[0], healthy[1], answer.AppendTo(nil), nil))
		require.Equal(t, class != "", data["authorizer"] == true)
		require.Nil(t, data["defaults"])
	}
}

// The probe recognizes a port that requires TLS or a SASL login.
func TestPortRequires(t *testing.T) {
	secure := httptest.NewTLSServer(nil)
	t.Cleanup(secure.Close)
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.TLS(&tls.Config{Certificates: secure.TLS.Certificates}))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	require.Equal(t, []any{"TLS"}, observeFirstBroker(t, newRedirectingHost(func(string) string { return cluster.ListenAddrs()[0] }))["requires"])

	for code, want := range map[int16]any{kerr.UnsupportedSaslMechanism.Code: []any{"SASL", "PLAIN"}, kerr.IllegalSaslState.Code: nil} {
		versions := kmsg.NewPtrApiVersionsResponse()
		for _, key := range []kmsg.Key{kmsg.Metadata, kmsg.SASLHandshake} {
			k := kmsg.NewApiVersionsResponseApiKey()
			k.ApiKey, k.MaxVersion = int16(key), 20
			versions.ApiKeys = append(versions.ApiKeys, k)
		}
		handshake := kmsg.NewPtrSASLHandshakeResponse()
		handshake.ErrorCode, handshake.SupportedMechanisms = code, []string{"PLAIN"}
		knows := map[kmsg.Key][]byte{kmsg.ApiVersions: versions.AppendTo(nil), kmsg.SASLHandshake: handshake.AppendTo(nil)}
		data := observeFakeBroker(t, func(c net.Conn) {
			for number := uint32(1); ; number++ {
				request := make([]byte, 1<<10) // The client writes each request in one piece.
				if _, err := c.Read(request); err != nil {
					return
				}
				answer := knows[kmsg.Key(binary.BigEndian.Uint16(request[4:]))]
				if answer == nil {
					return
				}
				message := binary.BigEndian.AppendUint32(nil, uint32(len(answer)+4))
				c.Write(append(binary.BigEndian.AppendUint32(message, number), answer...))
			}
		})
		require.Equal(t, want, data["requires"])
		require.Contains(t, []any{"hung-up", "broken"}, data["contact"].(map[string]any)["state"])
	}
}

// A response with very many small entries is rejected, and does not expand to gigabytes in memory.
func TestSlowObserveMany(t *testing.T) {
	answer := kmsg.NewPtrMetadataResponse()
	answer.SetVersion(8)
	answer.ClusterID = new("double")
	answer.Topics = make([]kmsg.MetadataResponseTopic, 300_000)
	for i := range answer.Topics {
		answer.Topics[i].Topic = new("")
	}

	many := answer.AppendTo(nil)
	require.Less(t, len(many), maxResponseBytes)

	host := newPipeHost(replyInOrder(apiVersionsResponse(0, 20), many))
	var seen brokerData
	used := allocatedBytes(func() {
		var err error
		seen, err = observeBroker(t.Context(), host, brokerTarget{Node: "svc1.example.com", Address: "10.0.0.11:9092"})
		require.NoError(t, err)
	})

	require.Less(t, used, uint64(128<<20))
	require.Contains(t, seen.Contact.Words, "it lists 300000 brokers, partitions and replicas, more than 100000")
}

// newPipeHost returns a host whose connections are served by f in memory, so that it works with testing/synctest.
func newPipeHost(f func(net.Conn)) checks.Host {
	host := newRedirectingHost(nil)
	network := host.Network.(checkstest.FakeNetwork)
	network.DialFunc = pipe.Dialer(f)
	host.Network = network
	return host
}

// observeFakeBroker returns the data that the probe records of a broker whose connections f serves.
func observeFakeBroker(t *testing.T, f func(net.Conn)) (data map[string]any) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { data = observeFirstBroker(t, newPipeHost(f)) })
	return data
}

// drain reads from the connection until the other side closes it.
func drain(c net.Conn) { _, _ = io.Copy(io.Discard, c) }

// replyInOrder returns a broker that sends the answers one by one and then repeats the last. A nil answer closes the
// connection.
func replyInOrder(answers ...[]byte) func(net.Conn) {
	return func(c net.Conn) {
		for number := uint32(1); ; number++ {
			var size uint32
			if binary.Read(c, binary.BigEndian, &size) != nil {
				return
			}
			if _, err := io.CopyN(io.Discard, c, int64(size)); err != nil {
				return
			}
			answer := answers[min(int(number), len(answers))-1]
			if answer == nil {
				return
			}
			message := binary.BigEndian.AppendUint32(nil, uint32(len(answer)+4))
			message = binary.BigEndian.AppendUint32(message, number)
			c.Write(append(message, answer...))
		}
	}
}

// apiVersionsResponse returns the encoded response of a broker that supports versions first to last of each request.
func apiVersionsResponse(first, last int16) []byte {
	answer := kmsg.NewPtrApiVersionsResponse()
	for _, key := range []kmsg.Key{kmsg.Metadata, kmsg.DescribeConfigs, kmsg.DescribeQuorum} {
		k := kmsg.NewApiVersionsResponseApiKey()
		k.ApiKey, k.MinVersion, k.MaxVersion = int16(key), first, last
		answer.ApiKeys = append(answer.ApiKeys, k)
	}
	return answer.AppendTo(nil)
}

// healthyResponses returns a healthy broker's encoded responses, in order: ApiVersions, Metadata, the broker's
// configuration and the topics' configuration.
func healthyResponses() [][]byte {
	write := func(version int16, r kmsg.Response) []byte {
		r.SetVersion(version)
		return r.AppendTo(nil)
	}
	configs := func(kind kmsg.ConfigResourceType, name, setting string) kmsg.Response {
		r := kmsg.NewPtrDescribeConfigsRequest()
		r.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kind, ResourceName: name, ConfigNames: []string{setting}}}
		return configsResponse(r, "0", kraftRoles)
	}
	return [][]byte{
		apiVersionsResponse(0, 20), write(8, metadataResponse(kmsg.NewPtrMetadataRequest())),
		write(3, configs(kmsg.ConfigResourceTypeBroker, "0", "process.roles")), write(3, configs(kmsg.ConfigResourceTypeTopic, "mail", "min.insync.replicas")),
	}
}

func TestHostileBrokers(t *testing.T) {
	claim := func(size int32) func(net.Conn) {
		return func(c net.Conn) { c.Read(make([]byte, 1<<10)); binary.Write(c, binary.BigEndian, size); drain(c) }
	}

	healthy := healthyResponses()
	endless := append(bytes.Repeat([]byte{0xff, 0xff, 0xff, 0xff, 0x0f}, 4), 0) // These bytes announce billions of tags.

	for name, c := range map[string]struct {
		serve func(net.Conn)
		want  string
	}{
		"silent":           {drain, `"state":"mute"`},
		"hangs up":         {func(net.Conn) {}, `"state":"hung-up"`},
		"half":             {func(c net.Conn) { c.Read(make([]byte, 1<<10)); c.Write([]byte{0, 0, 1}) }, `"state":"hung-up"`},
		"HTTP":             {func(c net.Conn) { c.Read(make([]byte, 1<<10)); io.WriteString(c, "HTTP/1.1 400 Bad Request\r\n\r\n") }, "its response claims to have"},
		"TLS":              {func(c net.Conn) { c.Read(make([]byte, 1<<10)); c.Write([]byte{0x15, 3, 3, 0, 2, 2, 10}) }, `"requires":["TLS"]`},
		"90 MiB":           {claim(90 << 20), "its response claims to have"},
		"2 GiB":            {claim(1<<31 - 1), "its response claims to have"},
		"less than none":   {claim(-1), "its response claims to have"},
		"drip-feed":        {dripFeed, `"state":"mute"`},
		"another question": {func(c net.Conn) { c.Read(make([]byte, 1<<10)); c.Write([]byte{0, 0, 0, 4, 0, 0, 0, 9}); drain(c) }, "it responds to request 9"},
		"garbled":          {replyInOrder([]byte("SSH-2.0-OpenSSH_9.6")), "malformed"},
		"garbled later":    {replyInOrder(healthy[0], endless), "malformed"},
		"nothing in it":    {replyInOrder(healthy[0], nil), `"state":"hung-up"`},
		"too old":          {replyInOrder(apiVersionsResponse(0, 7)), "it supports no version of Metadata"},
		"too new":          {replyInOrder(apiVersionsResponse(9, 20)), "it supports no version of Metadata"},
		"knows nothing":    {replyInOrder([]byte{0, 0, 0, 0, 0, 0}), "it supports no version of Metadata"},
		"no settings":      {replyInOrder(healthy[0], healthy[1], endless), `"config_unseen":{"code":"error","words":"its response is malformed`},
		"gone by then":     {replyInOrder(healthy[0], healthy[1], nil), `"config_unseen":{"code":"error","words":"it closes the connection`},
		"no quorum":        {replyInOrder(append(healthy, endless)...), `"quorum_unseen":{"code":"error","words":"its response is malformed`},
		"gone at the end":  {replyInOrder(append(healthy, nil)...), `"min_isr":1`},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { requireBoundedProbe(t, c.serve, c.want) })
		})
	}
}

// requireBoundedProbe probes a misbehaving broker. The probe must end in time, use little memory and record want.
func requireBoundedProbe(t *testing.T, broker func(net.Conn), want string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
	defer cancel()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	data, err := observeBroker(ctx, newPipeHost(broker), brokerTarget{Node: "svc1.example.com", Address: "10.0.0.11:9092"})
	require.NoError(t, err)
	require.NoError(t, ctx.Err(), "in time to tell")

	runtime.ReadMemStats(&after)
	require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(16<<20))

	text, err := json.Marshal(data)
	require.NoError(t, err)
	require.Contains(t, string(text), want)
	require.NotContains(t, string(text), ":40000", "nor the port it came from")

	time.Sleep(time.Second) // Let dripFeed notice the closed connection and return.
}

// dripFeed announces a response of one megabyte and then sends it very slowly.
func dripFeed(c net.Conn) {
	c.Read(make([]byte, 1<<10))
	binary.Write(c, binary.BigEndian, int32(1<<20))
	for {
		if _, err := c.Write([]byte{0}); err != nil {
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// A server that speaks the protocol but reports no cluster ID is recorded as unusable.
func TestNoCluster(t *testing.T) {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	cluster.ControlKey(int16(kmsg.Metadata), func(r kmsg.Request) (kmsg.Response, error, bool) {
		return r.ResponseKind(), nil, true
	})
	data := observeFirstBroker(t, newRedirectingHost(func(string) string { return cluster.ListenAddrs()[0] }))
	require.Equal(t, map[string]any{"state": "open", "words": "it does not report a cluster ID"}, data["contact"])
}

func TestRefusedConnectionIsRecorded(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, l.Close())
	data := observeFirstBroker(t, newRedirectingHost(func(string) string { return l.Addr().String() }))
	require.Equal(t, map[string]any{"state": "refused"}, data["contact"])
}

// An interrupted probe does not record the quorum as lost.
func TestInterruptedQuorum(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cluster, host := newFakeCluster(t, kraftRoles)
	serveQuorum(cluster, func(*kmsg.DescribeQuorumRequest) (kmsg.Response, error) { cancel(); return nil, nil })
	data, err := observeBroker(ctx, host, brokerTarget{Address: "10.0.0.11:9092", Ask: brokerParams{"0"}})
	require.ErrorIs(t, err, context.Canceled)
	text, err := json.Marshal(data)
	require.NoError(t, err)
	require.Contains(t, string(text), `"cluster":"double"`)
	require.NotContains(t, string(text), `"lost"`)
}

// An interrupted probe returns an error, so that the broker is not blamed.
func TestInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	host := newPipeHost(func(c net.Conn) { cancel(); drain(c) })
	_, err := observeBroker(ctx, host, brokerTarget{Address: "10.0.0.11:9092"})
	require.Error(t, err)
	_, err = observeBroker(t.Context(), host, brokerTarget{})
	require.ErrorIs(t, err, checks.ErrNoAddress)
}

// KRaft needs a majority, each partition needs one in-sync replica, and transactions need two. Brokers that could
// not be checked count neither as working nor as failed.
func TestClusters(t *testing.T) {
	nodes := []string{"svc1.example.com", "svc2.example.com", "svc3.example.com"}
	pairs := [][]string{{nodes[0], nodes[1]}, {nodes[1], nodes[2]}, {nodes[0], nodes[2]}}
	left := [][]string{nodes[:2], {nodes[1]}, {nodes[0]}}
	kafka := func(needs int, able, unseen []string, together [][]string, rests ...string) checks.Cluster {
		return checks.Cluster{Service: "Kafka", Able: able, Unseen: unseen, Needs: needs, Together: together, Least: 1, Rests: rests}
	}

	log := func(able, unseen []string, together [][]string, least int) checks.Cluster {
		return checks.Cluster{Service: "Kafka transactions", Able: able, Unseen: unseen, Needs: 1, Together: together, Least: least, Rests: []string{"Kafka"}}
	}

	leaders := map[string]string{"broker_down": nodes[1], "no_topics": nodes[1]}
	for _, name := range []string{"healthy", "zookeeper_25.6", "min_isr", "stranger"} {
		leaders[name] = nodes[0]
	}

	for name, want := range map[string][]checks.Cluster{
		"healthy":        {kafka(2, nodes, nil, pairs), log(nodes, nil, pairs, 2)},
		"broker_down":    {kafka(2, nodes[:2], nil, left), log(nodes[:2], nil, left, 2)},
		"zookeeper_25.6": {kafka(1, nodes, nil, pairs, "ZooKeeper"), log(nodes, nil, pairs, 2)},
		"no_topics":      {kafka(2, nodes, nil, nil)},
		"no_address":     {kafka(2, nil, nodes, nil), log(nil, nodes, nil, 1)},
		"all_down":       {kafka(2, nil, nil, nil), log(nil, nil, nil, 1)},
		"quorum_unseen":  {kafka(2, nil, nodes, pairs), log(nil, nodes, pairs, 2)},
		"hidden_topics":  {kafka(2, nil, nodes, nil), log(nil, nodes, nil, 1)},
		"stranger":       {kafka(2, append(nodes[:2:2], "old.example.com"), nodes[2:], pairs), log(append(nodes[:2:2], "old.example.com"), nodes[2:], pairs, 2)},
		"min_isr":        {kafka(2, nodes, nil, nil), {Service: "Kafka topics with min.insync.replicas=2", Able: nodes, Needs: 1, Together: pairs, Least: 2, Rests: []string{"Kafka"}}},
	} {
		t.Run(name, func(t *testing.T) {
			c := checkstest.ReadCase(t, Module, name)
			_, got := judgeKafka(c.Scope, checks.NewObservations(c.Seen))
			require.Len(t, got, len(want))
			for i, w := range want {
				require.ElementsMatch(t, w.Together, got[i].Together)
				require.ElementsMatch(t, w.Able, got[i].Able)
				require.ElementsMatch(t, w.Unseen, got[i].Unseen)
				w.Together, w.Able, w.Unseen = got[i].Together, got[i].Able, got[i].Unseen
				w.Check, w.Vantage, w.Members, w.Leader = failureToleranceCheck, "svc1.example.com", nodes, leaders[name]
				if name == "stranger" { // The extra broker is a member, but not a voter.
					w.Members = append(nodes[:3:3], "old.example.com")
					w.Voters = map[string][]string{"Kafka": nodes}[w.Service]
				}
				require.Equal(t, w, got[i])
			}
		})
	}
}

// A cluster holds the in-sync replicas as the brokers reported them. A broker that is unreachable from here may
// still be the replica that keeps a partition alive.
func TestInSyncAsReported(t *testing.T) {
	c := checkstest.ReadCase(t, Module, "quorum_unseen")
	_, well := judgeKafka(c.Scope, checks.NewObservations(c.Seen))
	c.Seen[2].Data = json.RawMessage(`{"contact": {"state": "silent"}}`)
	_, got := judgeKafka(c.Scope, checks.NewObservations(c.Seen))
	require.Equal(t, well[0].Together, got[0].Together)
	require.Contains(t, got[0].Unseen, "svc3.example.com")
}

// The failure tolerance is unknown if no broker reports how many replicas must be in sync.
func TestMinISRUnseen(t *testing.T) {
	c := checkstest.ReadCase(t, Module, "healthy")
	var clusters []checks.Cluster
	for i, o := range c.Seen { // The check passes as long as one broker reports min_isr.
		c.Seen[i].Data = bytes.ReplaceAll(o.Data, []byte(`"min_isr"`), []byte(`"not_reported"`))
		var findings []checks.Finding
		findings, clusters = judgeKafka(c.Scope, checks.NewObservations(c.Seen))
		at := slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Check == failureToleranceCheck })
		want := checks.Pass
		if i == len(c.Seen)-1 {
			want = checks.Unknown
		}
		require.Equal(t, want, findings[at].Status)
	}

	for _, got := range clusters {
		require.Empty(t, got.Able)
	}
}

// Without an inventory the size of the cluster is unknown, so the judge returns no cluster.
func TestNoClusterWithoutInventory(t *testing.T) {
	c := checkstest.ReadCase(t, Module, "no_inventory")
	_, clusters := judgeKafka(c.Scope, checks.NewObservations(c.Seen))
	require.Empty(t, clusters)
}

// BenchmarkObserve measures the probe of one fake broker.
func BenchmarkObserve(b *testing.B) {
	cluster, host := newFakeCluster(b, kraftRoles)
	serveQuorum(cluster, func(r *kmsg.DescribeQuorumRequest) (kmsg.Response, error) { return quorumResponse(r, 0), nil })
	var seen any
	for b.Loop() {
		var err error
		seen, err = observeBroker(b.Context(), host, brokerTarget{Address: "10.0.0.11:9092", Ask: brokerParams{"0"}})
		require.NoError(b, err)
	}
	text, err := json.Marshal(seen)
	require.NoError(b, err)
	require.Contains(b, string(text), `"voters"`, "nothing was left out")
}

// BenchmarkObserveFloor measures the cost of the protocol alone, for comparison with BenchmarkObserve. It sends the
// same requests over one connection and discards the responses.
func BenchmarkObserveFloor(b *testing.B) {
	cluster, _ := newFakeCluster(b, kraftRoles)
	serveQuorum(cluster, func(r *kmsg.DescribeQuorumRequest) (kmsg.Response, error) { return quorumResponse(r, 0), nil })
	rounds := probeRequests()
	buffer := make([]byte, 64<<10)
	for b.Loop() {
		c, err := net.Dial("tcp", cluster.ListenAddrs()[0])
		require.NoError(b, err)
		for _, round := range rounds {
			for _, r := range round {
				c.Write(r)
			}
			for range round {
				_, err := io.ReadFull(c, buffer[:4])
				require.NoError(b, err)
				_, err = io.ReadFull(c, buffer[:binary.BigEndian.Uint32(buffer)])
				require.NoError(b, err)
			}
		}
		c.Close()
	}
}

// probeRequests returns the encoded requests of one probe, grouped by round trip.
func probeRequests() [][][]byte {
	config := func(kind kmsg.ConfigResourceType, keys []string, names ...string) kmsg.Request {
		r := kmsg.NewPtrDescribeConfigsRequest()
		for _, name := range names {
			r.Resources = append(r.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kind, ResourceName: name, ConfigNames: keys})
		}
		return r
	}

	quorum := kmsg.NewPtrDescribeQuorumRequest()
	quorum.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata", Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}
	own := []string{"default.replication.factor", "min.insync.replicas", "transaction.state.log.replication.factor", "transaction.state.log.min.isr", "process.roles"}
	last := map[kmsg.Key]int16{kmsg.Metadata: 8, kmsg.DescribeConfigs: 3, kmsg.DescribeQuorum: 1}
	var out [][][]byte
	for _, round := range [][]kmsg.Request{
		{kmsg.NewPtrApiVersionsRequest()},
		{kmsg.NewPtrMetadataRequest()},
		{config(kmsg.ConfigResourceTypeBroker, own, "0", "1", "2")},
		{config(kmsg.ConfigResourceTypeTopic, own[1:2], "mail"), quorum},
	} {
		var bytes [][]byte
		for _, r := range round {
			r.SetVersion(last[kmsg.Key(r.Key())])
			bytes = append(bytes, kmsg.NewRequestFormatter().AppendRequest(nil, r, 1))
		}
		out = append(out, bytes)
	}

	return out
}

// A firewall that rejects looks like a port on which nothing listens.
func TestBrokersThatRefuseOneNodeAreNotRestarted(t *testing.T) {
	c := checkstest.ReadCase(t, Module, "stopped_only_from_here")
	findings, _ := judgeKafka(c.Scope, checks.NewObservations(c.Seen))
	require.NotContains(t, checkstest.RenderFindings(findings), restartCommand)
	require.Contains(t, checkstest.RenderFindings(findings), startCommand)
}

func TestConnectivityRemedyOmitsUnsafeNodeNames(t *testing.T) {
	var state clusterState
	for _, node := range []string{"svc1.example.com", "svc2.example.com", "svc3; reboot"} {
		state.Members = append(state.Members, newBrokerState(brokerResult{Target: brokerTarget{Node: node}}))
	}

	remedy := state.controllerConnectivityRemedy(state.Members[:1]).String()
	require.Contains(t, remedy, "nc -zv svc2.example.com 9093")
	require.NotContains(t, remedy, "reboot")
}
