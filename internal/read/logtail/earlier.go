package logtail

// This file reads the lines before the end of a log, in one pass and without holding them.

import (
	"cmp"
	"compress/gzip"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"
)

// maxCompressionRatio is the most that gzip can achieve.
const maxCompressionRatio = 1032

var (
	errTooLarge  = errors.New("the log is too large to be read from its end")
	errWrongSize = errors.New("the compressed file does not have the size that it states")
)

// A span is a range of a file's text.
type span struct {
	file       fs.File
	info       fs.FileInfo
	start, end int64
	// endsFile is set if no text may follow.
	endsFile bool
}

func isPacked(info fs.FileInfo) bool { return strings.HasSuffix(info.Name(), ".gz") }

// openSpan returns all the text of a file, which the caller must close.
func openSpan(files fs.FS, path string, maxUnpackedBytes int64) (span, error) {
	file, info, err := openRegular(files, path)
	if err != nil {
		return span{}, err
	}

	whole := span{file: file, info: info, end: info.Size()}
	if content, ok := file.(io.ReaderAt); ok && isPacked(info) {
		// The last bytes of the file state its size, modulo 4 GiB (RFC 1952).
		var size [4]byte
		_, err = content.ReadAt(size[:], info.Size()-int64(len(size)))
		whole.end = int64(binary.LittleEndian.Uint32(size[:]))
		whole.endsFile = true

		switch {
		case err != nil, whole.end > max(maxUnpackedBytes, maxCompressionRatio*info.Size()):
			// A truncated file ends in arbitrary bytes.
			file.Close()
			return span{}, errWrongSize
		case max(whole.end, info.Size()) > maxUnpackedBytes:
			file.Close()
			return span{}, errTooLarge
		}
	}
	return whole, nil
}

// scan calls visit for each line that starts within the span.
func (s span) scan(ctx context.Context, visit func(line string)) error {
	content, ok := s.file.(io.ReaderAt)
	if !ok {
		return errors.ErrUnsupported
	}

	// One more byte shows whether the span starts at the beginning of a line.
	skipped := max(s.start-1, 0)
	if !isPacked(s.info) {
		return scanLines(ctx, io.NewSectionReader(content, skipped, s.end-skipped), s.start > 0, visit)
	}

	unpacked, err := gzip.NewReader(io.NewSectionReader(content, 0, s.info.Size()))
	if err != nil {
		return err
	}
	if _, err := io.CopyN(io.Discard, unpacked, skipped); err != nil {
		return err
	}
	if err := scanLines(ctx, io.LimitReader(unpacked, s.end-skipped), s.start > 0, visit); err != nil {
		return err
	}
	if _, err := io.CopyN(io.Discard, unpacked, 1); s.endsFile && !errors.Is(err, io.EOF) {
		return errWrongSize
	}
	return nil
}

// scanEarlier calls visit for the lines before the end. It returns the time of the first line after which none is missing.
func (l *Log) scanEarlier(ctx context.Context, visit func(Line)) time.Time {
	spans := l.openEarlier()
	since := l.query.since()

	var firstLine, at time.Time
	for i, part := range slices.Backward(spans) {
		err := part.scan(ctx, func(text string) {
			stamp, rest, hasStamp := l.query.CutStamp(text, l.query.Now)
			switch {
			case !hasStamp:
				rest = text
			case l.isOwn(rest):
				at = l.first.dateEarlier(stamp, l.query.Now.Location())
			default:
				at = time.Time{}
			}

			if !l.isPast(at) {
				return
			}
			if firstLine.IsZero() {
				firstLine = at
			}
			if !at.Before(since) {
				visit(Line{At: at, Text: text, Rest: rest, IsContinuation: !hasStamp})
			}
		})
		if err != nil {
			firstLine = time.Time{}
			l.isCut, l.isWhole = true, false
		}
		if i > 0 { // The newest span shares its file with a tail.
			part.file.Close()
		}
	}
	return cmp.Or(firstLine, l.first.at)
}

// openEarlier returns the text before the end, from the newest to the oldest, as far as the period and the limit go.
func (l *Log) openEarlier() []span {
	left := l.query.MaxBytes - l.endSize()
	if !l.tails[0].IsCut || left < MaxLineBytes {
		return nil
	}

	var spans []span
	for part, found := l.tails[0].before, true; found; part, found = l.openOlder() {
		part.start = max(part.end-left, 0)
		left -= part.end
		spans = append(spans, part)

		if l.isCut = part.start > 0; l.isCut {
			break
		}
	}
	return spans
}
