package kafka

import (
	"bytes"
	"io"
	"maps"
	"net"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"carbonio-check/internal/x/xslices"
)

// The client refuses to send a request that has no format, so this list holds every request of the probe and the
// discovery. Think twice before adding one: FindCoordinator, for example, creates the topic __consumer_offsets.
func TestOnlyReadingRequestsCanBeSent(t *testing.T) {
	names := xslices.Map(slices.Collect(maps.Keys(responseFormats)), kmsg.NameForKey)
	require.ElementsMatch(t, []string{
		"ApiVersions", "Metadata", "DescribeConfigs", "DescribeLogDirs", "DescribeQuorum", "DescribeCluster",
		"ListPartitionReassignments", "SASLHandshake",
	}, names)

	err := new(brokerClient).roundTrip(kmsg.NewPtrJoinGroupRequest(), kmsg.NewPtrJoinGroupResponse())
	require.ErrorContains(t, err, "JoinGroup")
}

// A Metadata request can create the topics that it names, so the probe names none. It also does not wait for a replica
// that a reassignment is creating: a second Metadata request would get the wrong response here.
func TestObserveReassignment(t *testing.T) {
	versions := kmsg.NewPtrApiVersionsResponse()
	versions.ApiKeys = []kmsg.ApiVersionsResponseApiKey{
		{ApiKey: int16(kmsg.Metadata), MaxVersion: 8},
		{ApiKey: int16(kmsg.ListPartitionReassignments)},
	}

	metadata := metadataResponse(kmsg.NewPtrMetadataRequest()).(*kmsg.MetadataResponse)
	metadata.SetVersion(8)
	moved := &metadata.Topics[0].Partitions[2]
	moved.Replicas = append(moved.Replicas, 1)

	reassignments := kmsg.NewPtrListPartitionReassignmentsResponse()
	reassignments.Topics = []kmsg.ListPartitionReassignmentsResponseTopic{{
		Topic:      "mail",
		Partitions: []kmsg.ListPartitionReassignmentsResponseTopicPartition{{AddingReplicas: []int32{1}}},
	}}

	var sent bytes.Buffer
	var connections atomic.Int32
	data := observeFakeBroker(t, func(conn net.Conn) {
		if connections.Add(1) == 1 {
			replyInOrder(versions.AppendTo(nil), metadata.AppendTo(nil), nil)(recordingConn{conn, &sent})
		} else {
			replyInOrder(versions.AppendTo(nil), reassignments.AppendTo([]byte{0}), nil)(conn)
		}
	})

	partitions := data["topics"].([]any)[0].(map[string]any)["partitions"].([]any)
	require.Equal(t, []any{1.0}, partitions[0].(map[string]any)["adding"])
	require.Equal(t, true, data["reassignments_listed"])

	// The last request ends with a null list of topics, and with false for auto-creation and two other options.
	require.True(t, bytes.HasSuffix(sent.Bytes(), []byte("carbonio-check\xff\xff\xff\xff\x00\x00\x00")), "%q", sent.Bytes())
}

// A recordingConn copies everything that is read from it to a buffer.
type recordingConn struct {
	net.Conn
	record *bytes.Buffer
}

func (c recordingConn) Read(p []byte) (int, error) { return io.TeeReader(c.Conn, c.record).Read(p) }
