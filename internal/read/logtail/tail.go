// Package logtail reads the lines of a period from a log and its rotated files, or the end of one file.
package logtail

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"time"

	"carbonio-check/internal/x/safepath"
)

const (
	// MaxLineBytes is the length at which [Tail.Scan] truncates a line.
	MaxLineBytes = 16 << 10
	// maxSkippedBytes limits how much of a compressed file is unpacked to reach its end.
	maxSkippedBytes = 512 << 20
)

// ErrNotRegular is the error for a log that is a directory, a pipe or a device.
var ErrNotRegular = errors.New("not a regular file")

// A Tail is the end of a log file, as it was when the file was opened. It starts at the beginning of a line.
type Tail struct {
	// Modified is the file's modification time.
	Modified time.Time
	// IsCut is set if the file has earlier lines that the tail lacks.
	IsCut bool

	content *io.SectionReader
	// before is the rest of the file.
	before span
}

// Open returns the lines in the last maxBytes of a file, which the caller must close.
// A file whose name ends in ".gz" is unpacked. Logs are quoted, so another user's link is followed only to a file that
// this user can read.
func Open(ctx context.Context, files fs.FS, path string, maxBytes int64) (*Tail, error) {
	file, info, err := openRegular(files, path)
	if err != nil {
		return nil, err
	}
	return newTail(ctx, file, info, maxBytes)
}

// newTail closes the file after an error.
func newTail(ctx context.Context, file fs.File, info fs.FileInfo, maxBytes int64) (_ *Tail, err error) {
	tail := &Tail{Modified: info.ModTime(), before: span{file: file, info: info}}

	// One more byte shows whether the limit falls at the beginning of a line.
	var total int64
	tail.content, total, err = lastBytes(ctx, file, info, maxBytes+1)
	if err == nil && tail.content.Size() > maxBytes {
		tail.IsCut = true
		tail.content, err = withoutFirstLine(tail.content)
	}
	if err != nil {
		file.Close()
		return nil, err
	}
	tail.before.end = total - tail.Size()
	return tail, nil
}

func openRegular(files fs.FS, path string) (fs.File, fs.FileInfo, error) {
	// The type is tested first, because opening a pipe would block.
	name := strings.TrimPrefix(path, "/")
	info, err := fs.Stat(files, name)
	if err != nil {
		return nil, nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, nil, fmt.Errorf("/%s is %w", name, ErrNotRegular)
	}

	file, err := safepath.Open(files, name)
	return file, info, err
}

// Close closes the file.
func (t *Tail) Close() { t.before.file.Close() }

// Size returns the length of the tail in bytes.
func (t *Tail) Size() int64 { return t.content.Size() }

// Text returns the whole tail.
func (t *Tail) Text() (string, error) {
	text, err := io.ReadAll(io.NewSectionReader(t.content, 0, t.Size()))
	return string(text), err
}

// Scan calls visit for each line, from the oldest to the newest. It holds only one line in memory, and may be repeated.
func (t *Tail) Scan(ctx context.Context, visit func(line string)) error {
	return scanLines(ctx, io.NewSectionReader(t.content, 0, t.Size()), false, visit)
}

// scanLines calls visit for each line. isContinuation is set if the text starts within a line.
func scanLines(ctx context.Context, text io.Reader, isContinuation bool, visit func(line string)) error {
	reader := bufio.NewReaderSize(text, MaxLineBytes)

	for ctx.Err() == nil {
		line, isTooLong, err := reader.ReadLine()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}

		if !isContinuation {
			visit(string(line))
		}
		isContinuation = isTooLong
	}
	return ctx.Err()
}

// lastBytes returns up to size bytes from the end of a file's content, and the length of all of it.
func lastBytes(ctx context.Context, file fs.File, info fs.FileInfo, size int64) (*io.SectionReader, int64, error) {
	if isPacked(info) {
		unpacked, err := gzip.NewReader(file)
		if err != nil {
			return nil, 0, err
		}
		return readLastBytes(ctx, unpacked, int(size))
	}

	readerAt, ok := file.(io.ReaderAt)
	if !ok {
		return readLastBytes(ctx, file, int(size))
	}
	size = min(size, info.Size())
	return io.NewSectionReader(readerAt, info.Size()-size, size), info.Size(), nil
}

// readLastBytes reads a stream to its end, and returns up to size of its last bytes, and its length.
func readLastBytes(ctx context.Context, stream io.Reader, size int) (*io.SectionReader, int64, error) {
	const chunkBytes = 1 << 20

	// The chunks before the last size bytes are dropped as a whole, so that no byte is copied more than once.
	var chunks [][]byte
	var spare []byte
	for read := 0; read < maxSkippedBytes; {
		if ctx.Err() != nil {
			return nil, 0, ctx.Err()
		}

		chunk := bytes.NewBuffer(spare[:0])
		length, err := io.CopyN(chunk, stream, chunkBytes)
		chunks = append(chunks, chunk.Bytes())
		read += int(length)

		switch {
		case errors.Is(err, io.EOF):
			kept := bytes.Join(chunks, nil)
			kept = kept[max(0, len(kept)-size):]
			return io.NewSectionReader(bytes.NewReader(kept), 0, int64(len(kept))), int64(read), nil
		case err != nil:
			return nil, 0, err
		case (len(chunks)-1)*chunkBytes >= size:
			spare, chunks = chunks[0], chunks[1:]
		default:
			spare = nil
		}
	}
	return nil, 0, errTooLarge
}

// withoutFirstLine returns the content after its first newline. The rest of a line must not pass for a line, because
// it may start with any text that a stranger has sent.
func withoutFirstLine(content *io.SectionReader) (*io.SectionReader, error) {
	reader := bufio.NewReader(content)

	var start int64
	for {
		chunk, err := reader.ReadSlice('\n')
		start += int64(len(chunk))

		switch {
		case err == nil, errors.Is(err, io.EOF):
			return io.NewSectionReader(content, start, content.Size()-start), nil
		case !errors.Is(err, bufio.ErrBufferFull):
			return nil, err
		}
	}
}
