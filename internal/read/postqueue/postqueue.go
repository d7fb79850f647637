// Package postqueue lists Postfix's queues as a stream, because a large one does not fit into memory.
package postqueue

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"strings"

	"carbonio-check/checks"
)

// Path is where Carbonio installs the program.
const Path = "/opt/zextras/common/sbin/postqueue"

const (
	// MaxLineBytes limits the line of one message. It holds about 10,000 recipients with their reasons.
	// Of a longer line, only the first recipients are examined.
	MaxLineBytes  = 4 << 20
	maxQueueNames = 10
)

// A LineError holds a line that does not describe a message. Its text leaves the line out, which may have email addresses.
type LineError struct{ Line string }

func (e *LineError) Error() string { return "postqueue printed a line that cannot be read" }

// List calls visit for each queued message. After an error, the messages so far are only a part of the queue.
func List(ctx context.Context, host checks.Host, visit func(Message)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	listing, stdout := io.Pipe()
	defer listing.Close()

	go func() { stdout.CloseWithError(writeListing(ctx, host, stdout)) }()
	return parseListing(listing, visit)
}

// writeListing writes a line of JSON for each queued message.
func writeListing(ctx context.Context, host checks.Host, stdout io.Writer) error {
	if host.StreamZextras != nil {
		return host.StreamZextras(ctx, stdout, Path, "-j")
	}

	output, commandErr := host.Zextras(ctx, Path, "-j")
	_, writeErr := io.WriteString(stdout, output)
	return cmp.Or(commandErr, writeErr)
}

// parseListing calls visit for each line, up to the first one that is not the JSON object of a message.
func parseListing(listing io.Reader, visit func(Message)) error {
	reader := bufio.NewReaderSize(listing, 64<<10)
	queueNames := map[string]bool{}
	var line []byte

	for {
		var readErr error
		line, readErr = readLine(reader, line[:0])
		if readErr != nil && !errors.Is(readErr, io.EOF) {
			return readErr
		}
		if len(line) == 0 {
			return nil
		}

		message, err := decodeMessage(line)
		queueNames[message.Queue] = true
		if err != nil || message.Queue == "" || len(queueNames) > maxQueueNames {
			return &LineError{Line: strings.TrimSpace(string(line))}
		}
		visit(message)
	}
}

// readLine appends the next line to an empty buffer. From a line beyond MaxLineBytes it drops the last
// recipients, so that the message is still counted.
func readLine(reader *bufio.Reader, line []byte) ([]byte, error) {
	isTooLong := false
	for {
		chunk, err := reader.ReadSlice('\n')
		isTooLong = isTooLong || len(line)+len(chunk) > MaxLineBytes
		if !isTooLong {
			line = append(line, chunk...)
		}
		if errors.Is(err, bufio.ErrBufferFull) {
			continue
		}

		if isTooLong && err == nil {
			if end := bytes.LastIndex(line, []byte(`"}, {"`)); end >= 0 {
				line = append(line[:end], `"}]}`...)
			}
		}
		return line, err
	}
}
