package fleetproto

import (
	"bufio"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"io"

	"carbonio-check/runner"
)

const (
	// MaxDecompressedBytes limits the size of one node's observations after decompression.
	MaxDecompressedBytes = 512 << 20
	// base64GzipPrefix is the start of every gzip stream when it is encoded in base64.
	base64GzipPrefix = "H4sI"
)

// WriteObservations writes a node's observations compressed and in base64, which Ansible passes on unchanged.
func WriteObservations(w io.Writer, node runner.Node) error {
	encoder := base64.NewEncoder(base64.StdEncoding, w)
	compressor := gzip.NewWriter(encoder)
	return errors.Join(runner.WriteObservations(compressor, node), compressor.Close(), encoder.Close())
}

// DecompressObservations returns a reader of the plain observations that [WriteObservations] encoded.
// Input in any other form is passed through unchanged.
func DecompressObservations(r io.Reader) (io.Reader, error) {
	buffered := bufio.NewReader(r)
	if prefix, _ := buffered.Peek(len(base64GzipPrefix)); string(prefix) != base64GzipPrefix {
		return buffered, nil
	}

	decompressed, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, buffered))
	return io.LimitReader(decompressed, MaxDecompressedBytes), err
}
