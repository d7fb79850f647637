package report

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"time"

	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// WriteBundle writes a support bundle as a compressed tar archive. Its one directory holds the report as text and
// as JSON, each node's observations in the format that "carbonio-check judge" reads, and their checksums.
func WriteBundle(w io.Writer, report Report, runs []runner.Node) error {
	compressor := gzip.NewWriter(w)
	bundle := bundleWriter{
		archive: tar.NewWriter(compressor),
		dir:     "carbonio-check-" + report.Run.Started.UTC().Format("20060102-150405"),
		modTime: report.Run.Started,
	}

	bundle.addFile("report.txt", func(w io.Writer) error {
		return WriteTerminal(w, report, terminal.Terminal{Width: maxPageWidth, Verbose: true})
	})
	bundle.addFile("report.json", func(w io.Writer) error { return WriteJSON(w, report) })
	for _, run := range runs {
		bundle.addFile("observations-"+run.Name()+".json", func(w io.Writer) error {
			return runner.WriteObservations(w, run)
		})
	}
	bundle.addFile("SHA256SUMS", func(w io.Writer) error {
		_, err := w.Write(bundle.checksums.Bytes())
		return err
	})

	return errors.Join(bundle.firstErr, bundle.archive.Close(), compressor.Close())
}

// A bundleWriter adds files to the archive of a support bundle. After an error it adds no more.
type bundleWriter struct {
	archive   *tar.Writer
	dir       string
	modTime   time.Time
	checksums bytes.Buffer // a line for each file added so far, in the format of sha256sum
	firstErr  error
}

// addFile adds a file with the output of writeContent. It buffers the output, because tar needs the size first.
func (b *bundleWriter) addFile(name string, writeContent func(io.Writer) error) {
	if b.firstErr != nil {
		return
	}

	var content bytes.Buffer
	if b.firstErr = writeContent(&content); b.firstErr != nil {
		return
	}
	fmt.Fprintf(&b.checksums, "%x  %s\n", sha256.Sum256(content.Bytes()), name)

	header := &tar.Header{Name: b.dir + "/" + name, Mode: 0o600, Size: int64(content.Len()), ModTime: b.modTime}
	if b.firstErr = b.archive.WriteHeader(header); b.firstErr != nil {
		return
	}
	_, b.firstErr = b.archive.Write(content.Bytes())
}
