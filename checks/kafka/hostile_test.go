package kafka

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"io"
	"net"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/pipe"
)

// newPipeHost returns a host whose connections are served by f in memory, so that it works with testing/synctest.
func newPipeHost(serve func(net.Conn)) checks.Host {
	host := newRedirectingHost(nil)
	network := host.Network.(checkstest.FakeNetwork)
	network.DialFunc = pipe.Dialer(serve)
	host.Network = network
	return host
}

// observeFakeBroker returns the data that the probe records of a broker whose connections f serves.
func observeFakeBroker(t *testing.T, serve func(net.Conn)) (data map[string]any) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { data = observeFirstBroker(t, newPipeHost(serve)) })
	return data
}

// drain reads from the connection until the other side closes it.
func drain(c net.Conn) { _, _ = io.Copy(io.Discard, c) }

// replyInOrder returns a broker that sends the answers one by one and then repeats the last. A nil answer closes the
// connection.
func replyInOrder(responses ...[]byte) func(net.Conn) {
	return func(conn net.Conn) {
		for number := uint32(1); ; number++ {
			var size uint32
			if binary.Read(conn, binary.BigEndian, &size) != nil {
				return
			}

			if _, err := io.CopyN(io.Discard, conn, int64(size)); err != nil {
				return
			}

			response := responses[min(int(number), len(responses))-1]
			if response == nil {
				return
			}

			message := binary.BigEndian.AppendUint32(nil, uint32(len(response)+4))
			message = binary.BigEndian.AppendUint32(message, number)
			conn.Write(append(message, response...))
		}
	}
}

// apiVersionsResponse returns the encoded response of a broker that supports versions first to last of each request.
func apiVersionsResponse(first, last int16) []byte {
	response := kmsg.NewPtrApiVersionsResponse()
	for _, key := range []kmsg.Key{kmsg.Metadata, kmsg.DescribeConfigs, kmsg.DescribeQuorum} {
		k := kmsg.NewApiVersionsResponseApiKey()
		k.ApiKey = int16(key)
		k.MinVersion = first
		k.MaxVersion = last
		response.ApiKeys = append(response.ApiKeys, k)
	}

	return response.AppendTo(nil)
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
		r.Resources = []kmsg.DescribeConfigsRequestResource{
			{ResourceType: kind, ResourceName: name, ConfigNames: []string{setting}},
		}
		return configsResponse(r, "0", kraftRoles)
	}

	return [][]byte{
		apiVersionsResponse(0, 20),
		write(8, metadataResponse(kmsg.NewPtrMetadataRequest())),
		write(3, configs(kmsg.ConfigResourceTypeBroker, "0", "process.roles")),
		write(3, configs(kmsg.ConfigResourceTypeTopic, "mail", "min.insync.replicas")),
	}
}

func TestHostileBrokers(t *testing.T) {
	claim := func(size int32) func(net.Conn) {
		return func(c net.Conn) {
			c.Read(make([]byte, 1<<10))
			binary.Write(c, binary.BigEndian, size)
			drain(c)
		}
	}

	healthy := healthyResponses()

	// These bytes announce billions of tags.
	endless := append(bytes.Repeat([]byte{0xff, 0xff, 0xff, 0xff, 0x0f}, 4), 0)

	tests := map[string]struct {
		serve func(net.Conn)
		want  string
	}{
		"silent":   {drain, `"state":"mute"`},
		"hangs up": {func(net.Conn) {}, `"state":"hung-up"`},
		"half": {func(c net.Conn) {
			c.Read(make([]byte, 1<<10))
			c.Write([]byte{0, 0, 1})
		}, `"state":"hung-up"`},
		"HTTP": {func(c net.Conn) {
			c.Read(make([]byte, 1<<10))
			io.WriteString(c, "HTTP/1.1 400 Bad Request\r\n\r\n")
		}, "its response claims to have"},
		"TLS": {func(c net.Conn) {
			c.Read(make([]byte, 1<<10))
			c.Write([]byte{0x15, 3, 3, 0, 2, 2, 10})
		}, `"requires":["TLS"]`},
		"90 MiB":         {claim(90 << 20), "its response claims to have"},
		"2 GiB":          {claim(1<<31 - 1), "its response claims to have"},
		"less than none": {claim(-1), "its response claims to have"},
		"drip-feed":      {dripFeed, `"state":"mute"`},
		"another question": {func(c net.Conn) {
			c.Read(make([]byte, 1<<10))
			c.Write([]byte{0, 0, 0, 4, 0, 0, 0, 9})
			drain(c)
		}, "it responded to request 9"},
		"too large":     {replyInOrder(healthy[0], make([]byte, maxResponseBytes)), `"is_too_large":true`},
		"garbled":       {replyInOrder([]byte("SSH-2.0-OpenSSH_9.6")), "malformed"},
		"garbled later": {replyInOrder(healthy[0], endless), "malformed"},
		"nothing in it": {replyInOrder(healthy[0], nil), `"state":"hung-up"`},
		"too old":       {replyInOrder(apiVersionsResponse(0, 7)), "no version of the Metadata request"},
		"too new":       {replyInOrder(apiVersionsResponse(9, 20)), "no version of the Metadata request"},
		"knows nothing": {replyInOrder([]byte{0, 0, 0, 0, 0, 0}), "no version of the Metadata request"},
		"no settings": {
			replyInOrder(healthy[0], healthy[1], endless),
			`"config_unseen":{"code":"error","words":"its response is malformed`,
		},
		"gone by then": {
			replyInOrder(healthy[0], healthy[1], nil),
			`"config_unseen":{"code":"error","words":"it closes the connection`,
		},
		"no quorum": {
			replyInOrder(append(healthy, endless)...),
			`"quorum_unseen":{"code":"error","words":"its response is malformed`,
		},
		"gone at the end": {replyInOrder(append(healthy, nil)...), `"min_isr":1`},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { requireBoundedProbe(t, test.serve, test.want) })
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

	data, err := observeBroker(ctx, newPipeHost(broker),
		brokerTarget{Node: "svc1.example.com", Address: "10.0.0.11:9092"})
	require.NoError(t, err)
	require.NoError(t, ctx.Err(), "the probe must return in time to report its result")

	runtime.ReadMemStats(&after)
	require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(16<<20))

	text, err := json.Marshal(data)
	require.NoError(t, err)
	require.Contains(t, string(text), want)
	require.NotContains(t, string(text), ":40000", "nor the port it came from")

	time.Sleep(time.Second) // Let dripFeed notice the closed connection and return.
}

// dripFeed announces a response of one megabyte and then sends it very slowly.
func dripFeed(conn net.Conn) {
	conn.Read(make([]byte, 1<<10))
	binary.Write(conn, binary.BigEndian, int32(1<<20))

	for {
		if _, err := conn.Write([]byte{0}); err != nil {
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

	serveQuorum(cluster, func(*kmsg.DescribeQuorumRequest) (kmsg.Response, error) {
		cancel()
		return nil, nil
	})

	data, err := observeBroker(ctx, host, brokerTarget{Address: "10.0.0.11:9092", Ask: brokerParams{ID: "0"}})
	require.ErrorIs(t, err, context.Canceled)

	text, err := json.Marshal(data)
	require.NoError(t, err)
	require.Contains(t, string(text), `"cluster":"double"`)
	require.NotContains(t, string(text), `"lost"`)
}

// An interrupted probe returns an error, so that the broker is not blamed.
func TestInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	host := newPipeHost(func(c net.Conn) {
		cancel()
		drain(c)
	})

	_, err := observeBroker(ctx, host, brokerTarget{Address: "10.0.0.11:9092"})
	require.Error(t, err)

	_, err = observeBroker(t.Context(), host, brokerTarget{})
	require.ErrorIs(t, err, checks.ErrNoAddress)
}
