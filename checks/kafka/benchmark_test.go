package kafka

import (
	"encoding/binary"
	"encoding/json"
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// BenchmarkObserve measures the probe of one fake broker.
func BenchmarkObserve(b *testing.B) {
	cluster, host := newFakeCluster(b, kraftRoles)
	serveQuorum(cluster, func(r *kmsg.DescribeQuorumRequest) (kmsg.Response, error) {
		return quorumResponse(r, 0), nil
	})

	var observations any
	for b.Loop() {
		var err error
		observations, err = observeBroker(b.Context(), host,
			brokerTarget{Address: "10.0.0.11:9092", Ask: brokerParams{ID: "0"}})
		require.NoError(b, err)
	}

	text, err := json.Marshal(observations)
	require.NoError(b, err)
	require.Contains(b, string(text), `"voters"`, "nothing was left out")
}

// BenchmarkObserveFloor measures the cost of the protocol alone, for comparison with BenchmarkObserve. It sends the
// same requests over one connection and discards the responses.
func BenchmarkObserveFloor(b *testing.B) {
	cluster, _ := newFakeCluster(b, kraftRoles)
	serveQuorum(cluster, func(r *kmsg.DescribeQuorumRequest) (kmsg.Response, error) {
		return quorumResponse(r, 0), nil
	})

	rounds := probeRequests()
	buffer := make([]byte, 64<<10)

	for b.Loop() {
		conn, err := net.Dial("tcp", cluster.ListenAddrs()[0])
		require.NoError(b, err)

		for _, round := range rounds {
			for _, r := range round {
				conn.Write(r)
			}

			for range round {
				_, err := io.ReadFull(conn, buffer[:4])
				require.NoError(b, err)
				_, err = io.ReadFull(conn, buffer[:binary.BigEndian.Uint32(buffer)])
				require.NoError(b, err)
			}
		}
		conn.Close()
	}
}

// probeRequests returns the encoded requests of one probe, grouped by round trip.
func probeRequests() [][][]byte {
	config := func(kind kmsg.ConfigResourceType, keys []string, names ...string) kmsg.Request {
		request := kmsg.NewPtrDescribeConfigsRequest()
		for _, name := range names {
			request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{
				ResourceType: kind,
				ResourceName: name,
				ConfigNames:  keys,
			})
		}

		return request
	}

	quorum := kmsg.NewPtrDescribeQuorumRequest()
	quorum.Topics = []kmsg.DescribeQuorumRequestTopic{
		{Topic: "__cluster_metadata", Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)},
	}

	brokerSettings := []string{
		"default.replication.factor",
		"min.insync.replicas",
		"transaction.state.log.replication.factor",
		"transaction.state.log.min.isr",
		"process.roles",
	}

	last := map[kmsg.Key]int16{kmsg.Metadata: 8, kmsg.DescribeConfigs: 3, kmsg.DescribeQuorum: 1}
	var out [][][]byte

	rounds := [][]kmsg.Request{
		{kmsg.NewPtrApiVersionsRequest()},
		{kmsg.NewPtrMetadataRequest()},
		{config(kmsg.ConfigResourceTypeBroker, brokerSettings, "0", "1", "2")},
		{config(kmsg.ConfigResourceTypeTopic, brokerSettings[1:2], "mail"), quorum},
	}

	for _, round := range rounds {
		var bytes [][]byte
		for _, r := range round {
			r.SetVersion(last[kmsg.Key(r.Key())])
			bytes = append(bytes, kmsg.NewRequestFormatter().AppendRequest(nil, r, 1))
		}
		out = append(out, bytes)
	}

	return out
}
