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
//
// A bundle is meant for strangers, so it has pseudonyms and no error lines. The report gets them as it is written, which
// keeps the verdict that the user has seen, and also covers the names in the configuration.
func WriteBundle(w io.Writer, report Report, runs []runner.Node) error {
	compressor := gzip.NewWriter(w)
	bundle := bundleWriter{
		archive: tar.NewWriter(compressor),
		dir:     "carbonio-check-" + report.Run.Started.UTC().Format("20060102-150405"),
		modTime: report.Run.Started,
	}

	pseudonyms := runner.NewPseudonyms()
	report = report.withoutErrorLines()

	var text, document bytes.Buffer
	bundle.firstErr = errors.Join(
		WriteTerminal(&text, report, terminal.Terminal{Width: maxPageWidth, Verbose: true}),
		WriteJSON(&document, report),
	)
	bundle.addFile("report.txt", []byte(pseudonyms.InText(text.String())))
	bundle.addFile("report.json", pseudonyms.InJSON(document.Bytes()))

	for _, run := range runs {
		var observations bytes.Buffer
		if err := runner.WriteObservations(&observations, pseudonyms.InNode(run)); err != nil {
			return err
		}
		bundle.addFile("observations-"+run.Name()+".json", observations.Bytes())
	}
	bundle.addFile("SHA256SUMS", bundle.checksums.Bytes())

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

func (b *bundleWriter) addFile(name string, content []byte) {
	if b.firstErr != nil {
		return
	}
	fmt.Fprintf(&b.checksums, "%x  %s\n", sha256.Sum256(content), name)

	header := &tar.Header{Name: b.dir + "/" + name, Mode: 0o600, Size: int64(len(content)), ModTime: b.modTime}
	if b.firstErr = b.archive.WriteHeader(header); b.firstErr != nil {
		return
	}
	_, b.firstErr = b.archive.Write(content)
}
