package mail

// This file reads the output of "postqueue -j" as a stream, because a large queue does not fit into memory.

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/read/postqueue"
)

const (
	// maxListingLineBytes limits the line of one message. It holds about 10,000 recipients with their reasons.
	maxListingLineBytes = 4 << 20
	maxQueueNames       = 10
)

// listQueue calls visit for each queued message. After an error, the messages so far are only a part of the queue.
func listQueue(ctx context.Context, host checks.Host, visit func(queuedMessage)) error {
	// The rest of the time is left for the caller. The runner discards the counts of a probe that returns late.
	ctx, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()

	listing, stdout := io.Pipe()
	defer listing.Close()

	go func() { stdout.CloseWithError(postqueue.List(ctx, host, stdout)) }()
	return parseQueueListing(listing, visit)
}

// parseQueueListing calls visit for each line, up to the first one that is not the JSON object of a message.
func parseQueueListing(listing io.Reader, visit func(queuedMessage)) error {
	reader := bufio.NewReaderSize(listing, 64<<10)
	queueNames := map[string]bool{}
	var line []byte

	for {
		var readErr error
		line, readErr = readListingLine(reader, line[:0])
		if readErr != nil && !errors.Is(readErr, io.EOF) {
			return readErr
		}
		if len(line) == 0 {
			return nil
		}

		message, err := decodeQueuedMessage(line)
		queueNames[message.Queue] = true
		if err != nil || message.Queue == "" || len(queueNames) > maxQueueNames {
			return fmt.Errorf("postqueue printed a line that cannot be read: %s",
				checks.TruncateErrorDetail(removeAddresses(strings.TrimSpace(string(line)))))
		}
		visit(message)
	}
}

// readListingLine appends the next line to an empty buffer. From a line beyond maxListingLineBytes it drops the last
// recipients, so that the message is still counted.
func readListingLine(reader *bufio.Reader, line []byte) ([]byte, error) {
	isTooLong := false
	for {
		chunk, err := reader.ReadSlice('\n')
		isTooLong = isTooLong || len(line)+len(chunk) > maxListingLineBytes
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
