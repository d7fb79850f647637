package records

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"path"

	"carbonio-check/internal/words/amount"
	"carbonio-check/platform/text"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

const (
	gzipMagic = "\x1f\x8b"
	// tarMagicOffset is the position of the magic in the header of a tar archive.
	tarMagicOffset = 257
	tarHeaderBytes = 512
)

var errBundleTooLarge = errors.New("the bundle is too large")

// IsArchive reports whether [Read] takes the regular file at path for a bundle.
func IsArchive(path string) bool {
	file, err := text.OpenRegularFile(path)
	if err != nil {
		return false
	}
	defer file.Close()
	return startsArchive(bufio.NewReader(file))
}

// startsArchive reports whether input starts a tar archive, which may be compressed. It consumes nothing.
// Compressed data that is too damaged to tell counts as an archive, so that the error names the damage.
func startsArchive(input *bufio.Reader) bool {
	start, _ := input.Peek(input.Size())
	plain, err := decompress(bufio.NewReader(bytes.NewReader(start)))
	if err != nil {
		return false
	}

	header, err := io.ReadAll(io.LimitReader(plain, tarHeaderBytes))
	if len(header) < tarHeaderBytes {
		return err != nil
	}
	// The magic of POSIX and that of GNU tar both end with a zero byte, which no name in a JSON file can imitate.
	magic := header[tarMagicOffset:]
	return bytes.HasPrefix(magic, []byte("ustar\x00")) || bytes.HasPrefix(magic, []byte("ustar  \x00"))
}

// decompress returns the content of a gzip stream. It passes any other input through, because browsers may
// decompress a download.
func decompress(input *bufio.Reader) (io.Reader, error) {
	if magic, _ := input.Peek(len(gzipMagic)); string(magic) != gzipMagic {
		return input, nil
	}
	return gzip.NewReader(input)
}

// readBundle returns the nodes in an archive that --bundle wrote, which may unpack to maxBytes. It refuses a damaged
// archive as a whole, because it cannot tell which nodes are missing.
func readBundle(reader *runner.Reader, name string, input *bufio.Reader, maxBytes int64) ([]runner.Node, error) {
	bundle := bundleReader{reader: reader, name: name}

	switch err := bundle.readArchive(input, maxBytes); {
	case errors.Is(err, errBundleTooLarge):
		return nil, fmt.Errorf("%s: the archive holds more than %s or %d nodes; unpack it with tar, and name its observations files",
			name, amount.BinarySize(maxBytes), runner.MaxNodes)
	case errors.Is(err, io.ErrUnexpectedEOF):
		return nil, fmt.Errorf("%s: the archive is truncated; copy it again", name)
	case err != nil:
		return nil, fmt.Errorf("%s: the archive is damaged: %w", name, err)
	case len(bundle.nodes) == 0 && len(bundle.fileErrs) == 0:
		return nil, fmt.Errorf("%s: the archive has no file observations-NODE.json, so it was not written by --bundle", name)
	}
	return bundle.nodes, errors.Join(bundle.fileErrs...)
}

// A bundleReader collects the observations of a bundle. It writes nothing to disk.
type bundleReader struct {
	reader *runner.Reader
	name   string
	nodes  []runner.Node
	// fileErrs holds an error for each unreadable observations file.
	fileErrs []error
}

func (b *bundleReader) readArchive(input *bufio.Reader, maxBytes int64) error {
	plain, err := decompress(input)
	if err != nil {
		return err
	}

	limited := &io.LimitedReader{R: plain, N: maxBytes + 1}
	if err = b.readFiles(tar.NewReader(limited), maxBytes); err == nil {
		_, err = io.Copy(io.Discard, limited) // gzip verifies its checksum only at the end.
	}
	if limited.N == 0 {
		return errBundleTooLarge
	}
	return err
}

func (b *bundleReader) readFiles(archive *tar.Reader, bytesLeft int64) error {
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}

		file := path.Base(header.Name)
		if isObservations, _ := path.Match("observations-*.json", file); !isObservations || header.Typeflag != tar.TypeReg {
			continue
		}
		// A sparse file is larger than its part of the archive.
		if bytesLeft -= header.Size; bytesLeft < 0 {
			return errBundleTooLarge
		}

		nodes, err := b.reader.Read(b.name+"/"+terminal.SanitizeLine(file), archive)
		b.nodes = append(b.nodes, nodes...)
		if err != nil {
			b.fileErrs = append(b.fileErrs, err)
		}
		if len(b.nodes)+len(b.fileErrs) > runner.MaxNodes {
			return errBundleTooLarge
		}
	}
}
