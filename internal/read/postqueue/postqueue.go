// Package postqueue lists Postfix's queues as a stream, because a large one does not fit into memory.
package postqueue

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"strings"
	"time"

	"carbonio-check/checks"
)

// Path is where Carbonio installs the program.
const Path = "/opt/zextras/common/sbin/postqueue"

const (
	// maxLineBytes is far more than the line of a message with one recipient needs.
	maxLineBytes = 16 << 10
	maxMessages  = 10_000
)

// List writes a line of JSON for each queued message.
func List(ctx context.Context, host checks.Host, stdout io.Writer) error {
	if host.StreamZextras != nil {
		return host.StreamZextras(ctx, stdout, Path, "-j")
	}

	output, commandErr := host.Zextras(ctx, Path, "-j")
	_, writeErr := io.WriteString(stdout, output)
	return cmp.Or(commandErr, writeErr)
}

// A Message is a queued message with one recipient.
type Message struct {
	Arrival time.Time
	// Deferral is the reason why the last attempt has failed. It is empty unless the message is in the deferred queue.
	Deferral string
}

// ListFor returns the queued messages that are only for the address. After an error, they may be only some.
func ListFor(ctx context.Context, host checks.Host, address string) ([]Message, error) {
	filter := recipientFilter{address: address}
	err := List(ctx, host, &filter)
	return filter.messages, err
}

// A recipientFilter reads a listing as it is written.
type recipientFilter struct {
	address  string
	line     []byte
	messages []Message
}

func (f *recipientFilter) Write(data []byte) (int, error) {
	for part := range bytes.Lines(data) {
		f.line = append(f.line, part[:min(len(part), maxLineBytes-len(f.line))]...)
		if bytes.HasSuffix(part, []byte("\n")) {
			f.addLine()
			f.line = f.line[:0]
		}
	}
	return len(data), nil
}

func (f *recipientFilter) addLine() {
	var listed struct {
		Queue      string `json:"queue_name"`
		Arrival    int64  `json:"arrival_time"`
		Recipients []struct {
			Address string
			Reason  string `json:"delay_reason"`
		}
	}
	if len(f.messages) == maxMessages || !bytes.Contains(bytes.ToLower(f.line), []byte(strings.ToLower(f.address))) ||
		json.Unmarshal(f.line, &listed) != nil || len(listed.Recipients) != 1 || !strings.EqualFold(listed.Recipients[0].Address, f.address) {
		return
	}

	message := Message{Arrival: time.Unix(listed.Arrival, 0)}
	if listed.Queue == "deferred" {
		message.Deferral = listed.Recipients[0].Reason
	}
	f.messages = append(f.messages, message)
}
