package kafka

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"syscall"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxResponseBytes limits the size of a broker's response. It is enough for some ten thousand topics.
const maxResponseBytes = 4 << 20

// A brokerClient sends Kafka requests over one connection.
//
// It uses franz-go's message types but not franz-go's client. That client dials, retries and waits by its own rules,
// for up to three times ten seconds, and adds 4 MB to the binary. A probe needs only one connection and no retries.
type brokerClient struct {
	conn              net.Conn
	lastCorrelationID int32
	// formats holds, for each API key, the best version that both sides support.
	formats map[int16]responseFormat
	// isController is set if the port is a KRaft controller's listener, which serves no metadata.
	isController bool
}

// A responseFormat describes the structure of a response in one version of the protocol.
//
// The decoder in kmsg trusts the lengths that a response announces. It can allocate 700 MiB for a response of 4 MiB,
// and spend minutes on billions of tags. Each response is therefore validated against its layout before it is decoded.
type responseFormat struct {
	version int16
	// layout describes the fields of the response, with one character for each field. A digit is a field of that many
	// bytes, "s" is a string, and "[" and "]" enclose the fields of an array element. Newer ("flexible") versions of
	// Kafka's protocol use other encodings: "S" is a string, "{" and "}" enclose an array element, and "t" is a list of
	// tagged fields.
	layout string
}

// responseFormats holds the supported formats for each API key, best version first. Kafka has supported them since
// 2.6. The exceptions are DescribeQuorum with timestamps, which came with 3.3, the first production release of KRaft,
// and DescribeCluster with fenced brokers, which came with 4.0.
// The client can send no other requests. All of these only read: none creates a topic or joins a group.
var responseFormats = map[int16][]responseFormat{
	int16(kmsg.ApiVersions):     {{0, "2[222]"}},
	int16(kmsg.Metadata):        {{8, "4[4s4s]s4[2s1[2444[4][4][4]]4]4"}},
	int16(kmsg.DescribeConfigs): {{3, "4[2s1s[ss111[ss1]1s]]"}},
	int16(kmsg.DescribeLogDirs): {{4, "42{2S{S{4881t}t}88t}t"}, {3, "42{2S{S{4881t}t}t}t"}, {1, "4[2s[s[4881]]]"}},
	int16(kmsg.SASLHandshake):   {{1, "2[s]"}},
	int16(kmsg.DescribeQuorum):  {{2, "2S{S{42S448{488888t}{488888t}t}t}{4{SS2t}t}t"}, {1, "2{S{42448{4888t}{4888t}t}t}t"}},
	int16(kmsg.DescribeCluster): {{2, "42S1S4{4S4S1t}4t"}},

	int16(kmsg.ListPartitionReassignments): {{0, "42S{S{4{4}{4}{4}t}t}t"}},
}

var (
	errWrongProtocol     = errors.New("it does not use the Kafka protocol")
	errMalformedResponse = fmt.Errorf("its response is malformed, so %w", errWrongProtocol)

	errTooLarge = unusableResponseError("its response is too large for carbonio-check")
)

// An unusableResponseError means that the broker speaks the Kafka protocol, but the probe cannot use its response.
type unusableResponseError string

func (e unusableResponseError) Error() string { return string(e) }

func newUnsupportedError(key kmsg.Key) unusableResponseError {
	return unusableResponseError("the broker and carbonio-check have no version of the " + key.Name() + " request in common")
}

// newBrokerClient negotiates protocol versions with the broker and returns a client for conn. The caller must close
// conn. The client has no timeout of its own, so the caller also closes conn when the deadline passes.
func newBrokerClient(conn net.Conn) (*brokerClient, error) {
	// Every broker supports version 0 of ApiVersions (KIP-511).
	apiVersionsKey := int16(kmsg.ApiVersions)
	client := &brokerClient{
		conn:    conn,
		formats: map[int16]responseFormat{apiVersionsKey: responseFormats[apiVersionsKey][0]},
	}

	response := kmsg.NewPtrApiVersionsResponse()
	if err := client.roundTrip(kmsg.NewPtrApiVersionsRequest(), response); err != nil {
		return nil, err
	}

	for _, api := range response.ApiKeys {
		for _, format := range slices.Backward(responseFormats[api.ApiKey]) {
			if api.MinVersion <= format.version && format.version <= api.MaxVersion {
				client.formats[api.ApiKey] = format
			}
		}
	}

	offersMetadata := slices.ContainsFunc(response.ApiKeys, func(api kmsg.ApiVersionsResponseApiKey) bool {
		return api.ApiKey == int16(kmsg.Metadata)
	})
	client.isController = !offersMetadata && client.supports(kmsg.DescribeQuorum)
	return client, kerr.ErrorForCode(response.ErrorCode)
}

// supports reports whether the client and the broker have a version of the request in common.
func (c *brokerClient) supports(key kmsg.Key) bool {
	_, ok := c.formats[int16(key)]
	return ok
}

// roundTrip sends a request and reads its response. No other request may be pending.
func (c *brokerClient) roundTrip(request kmsg.Request, response kmsg.Response) error {
	wait := c.send(request, response)
	return wait()
}

// send writes a request and returns a function that reads its response. Several requests may be pending.
// The broker responds in order, so the returned functions must be called in the same order.
func (c *brokerClient) send(request kmsg.Request, response kmsg.Response) (wait func() error) {
	format, ok := c.formats[request.Key()]
	if !ok {
		return func() error { return newUnsupportedError(kmsg.Key(request.Key())) }
	}
	request.SetVersion(format.version)
	response.SetVersion(format.version)

	c.lastCorrelationID++
	correlationID := c.lastCorrelationID
	formatter := kmsg.NewRequestFormatter(kmsg.FormatterClientID("carbonio-check"))
	if _, err := c.conn.Write(formatter.AppendRequest(nil, request, correlationID)); err != nil {
		return func() error { return stripAddressesFromError(err) }
	}

	return func() error {
		message, err := readResponse(c.conn, correlationID)
		if err != nil {
			return stripAddressesFromError(err)
		}
		return format.decode(message, response)
	}
}

// readResponse reads the next response and returns the bytes after its correlation ID, which must match.
func readResponse(r io.Reader, correlationID int32) ([]byte, error) {
	var size uint32
	if err := binary.Read(r, binary.BigEndian, &size); err != nil {
		return nil, err
	}

	// A server that has answered an earlier request is known to be Kafka.
	if size > maxResponseBytes && correlationID > 1 {
		return nil, fmt.Errorf("%w: it claims to have %d bytes, but the limit is %d", errTooLarge, size, maxResponseBytes)
	}
	if size < 4 || size > maxResponseBytes {
		return nil, fmt.Errorf("its response claims to have %d bytes, so %w", size, errWrongProtocol)
	}

	message := make([]byte, size)
	if _, err := io.ReadFull(r, message); err != nil {
		return nil, err
	}
	if got := int32(binary.BigEndian.Uint32(message)); got != correlationID {
		return nil, fmt.Errorf("it responded to request %d instead of %d, so %w", got, correlationID, errWrongProtocol)
	}
	return message[4:], nil
}

// stripAddressesFromError returns a network error without the connection's addresses, which differ from run to run.
func stripAddressesFromError(err error) error {
	if opErr, ok := errors.AsType[*net.OpError](err); ok {
		err = opErr.Err
	}

	switch {
	case errors.Is(err, net.ErrClosed):
		// The probe closes the connection itself when its time is up.
		return context.DeadlineExceeded
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF),
		errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
		return fmt.Errorf("it closes the connection without a response: %w", err)
	}
	return err
}

// decode validates message against the layout and then decodes it into response.
func (f responseFormat) decode(message []byte, response kmsg.Response) error {
	reader := &kbin.Reader{Src: message}
	if response.IsFlexible() {
		skipFields(reader, "t") // The header of a flexible response ends with tags.
	}
	body := reader.Src

	skipFields(reader, f.layout)
	if !reader.Ok() || len(reader.Src) > 0 {
		return errMalformedResponse
	}
	return response.ReadFrom(body)
}

// skipFields advances the reader over the message fields that the string layout describes, one character for each
// field. It stops at the first unmatched closing bracket in the layout, and returns the rest of the layout. A negative
// length in the message stands for null.
func skipFields(reader *kbin.Reader, layout string) (rest string) {
	for layout != "" {
		field := layout[0]
		layout = layout[1:]

		switch field {
		case 's':
			reader.Span(max(int(reader.Int16()), 0))
		case 'S':
			reader.Span(max(int(reader.Uvarint())-1, 0))
		case '[':
			layout = skipArray(reader, reader.ArrayLen(), layout)
		case '{':
			layout = skipArray(reader, reader.CompactArrayLen(), layout)
		case ']', '}':
			return layout
		case 't':
			for tags := reader.Uvarint(); tags > 0 && reader.Ok(); tags-- {
				reader.Uvarint() // Each tag has a key, then a length, then a value.
				reader.Span(int(reader.Uvarint()))
			}
		default:
			reader.Span(int(field - '0'))
		}
	}
	return ""
}

// skipArray advances the reader over count array elements, and returns the layout that follows the array.
func skipArray(reader *kbin.Reader, count int32, elementLayout string) (rest string) {
	for ; count > 0 && reader.Ok(); count-- {
		skipFields(reader, elementLayout)
	}
	// The caller needs the part of the layout string that follows this array. Walking over the element's layout with an
	// empty reader finds that part, even if the array has no elements.
	return skipFields(&kbin.Reader{}, elementLayout)
}
