package kafka

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"os"
	"reflect"
	"runtime"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// newResponseByKey holds a constructor for the response to each request that the probe sends.
var newResponseByKey = map[int16]func() kmsg.Response{
	int16(kmsg.ApiVersions):     func() kmsg.Response { return kmsg.NewPtrApiVersionsResponse() },
	int16(kmsg.Metadata):        func() kmsg.Response { return kmsg.NewPtrMetadataResponse() },
	int16(kmsg.DescribeConfigs): func() kmsg.Response { return kmsg.NewPtrDescribeConfigsResponse() },
	int16(kmsg.DescribeLogDirs): func() kmsg.Response { return kmsg.NewPtrDescribeLogDirsResponse() },
	int16(kmsg.SASLHandshake):   func() kmsg.Response { return kmsg.NewPtrSASLHandshakeResponse() },
	int16(kmsg.DescribeCluster): func() kmsg.Response { return kmsg.NewPtrDescribeClusterResponse() },
	int16(kmsg.DescribeQuorum):  func() kmsg.Response { return kmsg.NewPtrDescribeQuorumResponse() },

	int16(kmsg.ListPartitionReassignments): func() kmsg.Response { return kmsg.NewPtrListPartitionReassignmentsResponse() },
}

// filledResponse returns a response with a value in every field, and its encoding.
func filledResponse(f responseFormat, key int16) (kmsg.Response, []byte) {
	response := newResponseByKey[key]()
	fillFields(reflect.ValueOf(response).Elem())
	response.SetVersion(f.version)

	if response.IsFlexible() {
		return response, response.AppendTo([]byte{1, 9, 2, 'h', 'i'}) // The header has one tag.
	}

	return response, response.AppendTo(nil)
}

func fillFields(v reflect.Value) {
	if tags, ok := reflect.TypeAssert[*kmsg.Tags](v.Addr()); ok {
		tags.Set(200, []byte("tag"))
		return
	}

	switch v.Kind() {
	case reflect.Struct:
		for _, field := range v.Fields() {
			fillFields(field)
		}

	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		for i := range v.Len() {
			fillFields(v.Index(i))
		}

	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fillFields(v.Elem())

	case reflect.String:
		v.SetString("text")
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		v.SetInt(0x70)
	}
}

// forEachFormat runs a subtest for every response format.
func forEachFormat(t *testing.T, run func(*testing.T, int16, responseFormat)) {
	t.Helper()
	for key, formats := range responseFormats {
		for _, f := range formats {
			t.Run(fmt.Sprintf("%s %d", kmsg.NameForKey(key), f.version), func(t *testing.T) { run(t, key, f) })
		}
	}
}

// Each layout accepts exactly the bytes that kmsg encodes, and rejects a shorter or longer message.
func TestLayoutsMatchProtocol(t *testing.T) {
	forEachFormat(t, func(t *testing.T, key int16, format responseFormat) {
		want, message := filledResponse(format, key)
		got := newResponseByKey[key]()
		got.SetVersion(format.version)

		require.NoError(t, format.decode(message, got))
		require.Equal(t, want.AppendTo(nil), got.AppendTo(nil))

		for n := range message {
			require.ErrorIs(t, format.decode(message[:n], got), errMalformedResponse)
		}

		require.ErrorIs(t, format.decode(append(message, 0), got), errMalformedResponse)

		empty := newResponseByKey[key]() // All arrays and strings are empty.
		empty.SetVersion(format.version)
		message = empty.AppendTo(nil)

		if empty.IsFlexible() {
			message = append([]byte{0}, message...)
		}

		require.NoError(t, format.decode(message, got))
	})
}

// allocatedBytes returns the number of bytes that f allocates.
func allocatedBytes(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// Lengths that a response announces but does not fill cost neither memory nor time.
func TestFalseLengthsAllocateNothing(t *testing.T) {
	message := bytes.Repeat([]byte{0, 0x3f, 0xf0, 0}, maxResponseBytes/4) // Each array announces four million elements.
	endless := bytes.Repeat([]byte{0xff, 0xff, 0xff, 0xff, 0x07, 1}, 100) // These bytes announce billions of tags.

	forEachFormat(t, func(t *testing.T, key int16, format responseFormat) {
		response := newResponseByKey[key]()
		response.SetVersion(format.version)
		require.Less(t, allocatedBytes(func() {
			for shift := range 8 { // One of the offsets aligns with each length field.
				require.ErrorIs(t, format.decode(message[shift:], response), errMalformedResponse)
			}

			whole := response.AppendTo(nil)
			for n := range whole {
				require.Error(t, format.decode(append(whole[:n:n], endless...), response))
			}
		}), uint64(1<<20))
	})
}

func TestReceive(t *testing.T) {
	message := func(size uint32, number int32, text string) *bytes.Buffer {
		return bytes.NewBufferString(
			string(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, size), uint32(number))) + text,
		)
	}

	got, err := readResponse(message(8, 7, "text and more"), 7)
	require.NoError(t, err)
	require.Equal(t, "text", string(got))

	tests := map[string]struct {
		from *bytes.Buffer
		want string
	}{
		"nothing":       {&bytes.Buffer{}, "EOF"},
		"short":         {message(9, 7, "text"), "unexpected EOF"},
		"no number":     {message(3, 7, "text"), "claims to have 3 bytes"},
		"another":       {message(8, 6, "text"), "responded to request 6 instead of 7"},
		"too large":     {message(maxResponseBytes+1, 7, "text"), "claims to have 4194305 bytes"},
		"2 GiB":         {message(1<<31-1, 7, "text"), "claims to have 2147483647 bytes"},
		"less than nil": {message(1<<32-1, 7, "text"), "claims to have 4294967295 bytes"},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			require.Less(t, allocatedBytes(func() {
				_, err := readResponse(test.from, 7)
				require.ErrorContains(t, err, test.want)
			}), uint64(1<<20))
		})
	}
}

// Errors must not contain the local port, which would make every report differ from the last.
func TestWithoutAddresses(t *testing.T) {
	err := &net.OpError{
		Op:     "read",
		Net:    "tcp",
		Source: &net.TCPAddr{Port: 40123},
		Err:    os.NewSyscallError("read", syscall.ETIMEDOUT),
	}
	require.EqualError(t, stripAddressesFromError(fmt.Errorf("wrapped: %w", err)), "read: connection timed out")

	for _, closed := range []syscall.Errno{syscall.EPIPE, syscall.ECONNRESET} {
		err := stripAddressesFromError(&net.OpError{
			Op:   "write",
			Addr: &net.TCPAddr{Port: 40123},
			Err:  os.NewSyscallError("write", closed),
		})
		require.ErrorIs(t, err, closed)
		require.ErrorContains(t, err, "it closes the connection without a response: write: ")
	}

	require.Equal(t, context.DeadlineExceeded, stripAddressesFromError(&net.OpError{Op: "read", Err: net.ErrClosed}))
}

// Any message that decodes can be encoded and decoded again with the same result.
func FuzzRead(f *testing.F) {
	var formats []struct {
		responseFormat
		key int16
	}

	keys := []kmsg.Key{
		kmsg.ApiVersions, kmsg.Metadata, kmsg.DescribeConfigs, kmsg.DescribeQuorum,
		kmsg.DescribeLogDirs, kmsg.SASLHandshake, kmsg.ListPartitionReassignments,
	}

	for _, key := range keys {
		for _, known := range responseFormats[int16(key)] {
			_, message := filledResponse(known, int16(key))
			f.Add(len(formats), message)
			f.Add(len(formats), bytes.Repeat([]byte{0xff}, 100))

			formats = append(formats, struct {
				responseFormat
				key int16
			}{known, int16(key)})
		}
	}

	f.Fuzz(func(t *testing.T, i int, message []byte) {
		format := formats[uint(i)%uint(len(formats))]
		response := newResponseByKey[format.key]()
		response.SetVersion(format.version)

		if format.decode(message, response) != nil {
			return
		}

		reparsed := newResponseByKey[format.key]()
		reparsed.SetVersion(format.version)
		written := response.AppendTo(nil)

		if response.IsFlexible() {
			written = append([]byte{0}, written...)
		}

		require.NoError(t, format.decode(written, reparsed))
		require.Equal(t, response, reparsed)
	})
}
