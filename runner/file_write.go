package runner

import (
	"bufio"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"hash"
	"io"
	"maps"
	"slices"

	"carbonio-check/platform"
)

// WriteObservations writes the run of one node as an observations file. See [Schema] for the format.
func WriteObservations(w io.Writer, run Node) error {
	header := FileHeader{
		Schema:   Schema,
		Run:      run.Run,
		Node:     run.Name(),
		Asked:    run.Asked.requested,
		With:     run.Asked.dependencies,
		Skipped:  run.Asked.skipped,
		Scope:    run.Scope,
		Kind:     run.Asked.Kind(),
		Looks:    slices.Sorted(maps.Keys(run.Planned)),
		Settings: run.Settings,
	}
	header.Scope.Topology = platform.Topology{}

	lines := []any{header, topologyLine{run.Scope.Topology}, newPlannedTargetsLine(run.Planned)}
	observations := deduplicateObservations(run.Observations)
	for i := range observations {
		lines = append(lines, &observations[i])
	}

	writer := digestingWriter{bufio.NewWriter(w), sha256.New()}
	for _, line := range lines {
		if err := writer.writeLine(line); err != nil {
			return err
		}
	}

	trailer := FileTrailer{Observations: len(observations), Digest: formatDigest(writer.digest)}
	if err := writer.writeLine(map[string]FileTrailer{"trailer": trailer}); err != nil {
		return err
	}
	return writer.output.Flush()
}

// A digestingWriter writes JSON lines, and keeps a digest of everything that it has written.
type digestingWriter struct {
	output *bufio.Writer
	digest hash.Hash
}

// writeLine writes the value as one line of JSON. It returns an error for a line that a Reader would reject.
func (w digestingWriter) writeLine(value any) error {
	line, err := json.Marshal(value)
	if err != nil {
		return err
	}
	if len(line) >= maxFileLineBytes {
		return fmt.Errorf(
			"a line has %d bytes, but the limit for an observations file is %d", len(line), maxFileLineBytes)
	}

	line = append(line, '\n')
	w.digest.Write(line)
	_, err = w.output.Write(line)
	return err
}
