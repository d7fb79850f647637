package fleet

import (
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"carbonio-check/ansible"
)

// These files and directories are created in the work directory on the control node.
const (
	variablesFileName = "vars.json"
	programFileName   = "program"
	collectionDir     = "collections/ansible_collections/carbonio/check"
)

// selfExtractorHeader is the shell script that precedes the compressed program. On its first run, the script replaces
// itself with the unpacked program and starts it, so no task of the playbook needs to know about the compression. The
// collection's remove.sh recognises an interrupted copy by the run ID in the script's second line.
const selfExtractorHeader = `#!/bin/sh
# run %s
tail -n +5 "$0" | gzip -d > "$0.new" && chmod 0700 "$0.new" && mv "$0.new" "$0" && exec "$0" "$@"
exit 1
`

// populateWorkDir writes the collection and the program to dir, and creates the directory for the hosts' results.
func (p Play) populateWorkDir(dir string) error {
	return errors.Join(
		os.Mkdir(filepath.Join(dir, p.ID), 0o700),
		writeSelfExtractor(p.Program, filepath.Join(dir, programFileName), p.ID),
		os.CopyFS(filepath.Join(dir, collectionDir), ansible.Collection),
	)
}

// writeSelfExtractor writes the program to scriptPath as a self-extracting script, which is a third as large as the
// program. The size matters because all nodes copy the file from one control node at the same time.
func writeSelfExtractor(programPath, scriptPath, runID string) error {
	program, err := os.Open(programPath)
	if err != nil {
		return err
	}
	defer program.Close()

	script, err := os.OpenFile(scriptPath, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}

	_, headerErr := fmt.Fprintf(script, selfExtractorHeader, runID)
	// NewWriterLevel fails only for an invalid compression level.
	compressor, _ := gzip.NewWriterLevel(script, gzip.BestSpeed)
	_, copyErr := io.Copy(compressor, program)
	return errors.Join(headerErr, copyErr, compressor.Close(), script.Close())
}

// writeVariables writes the playbook's variables to dir.
func (p Play) writeVariables(dir string) error {
	// The hostname lets the nodes recognise files left by this control node's earlier runs.
	// If it cannot be read, such files are removed only once they have expired.
	controlHostname, _ := os.Hostname()

	variables, err := json.Marshal(map[string]any{
		"carbonio_check_brief":    p.Brief,
		"carbonio_check_program":  filepath.Join(dir, programFileName),
		"carbonio_check_control":  controlHostname,
		"carbonio_check_longest":  int(p.maxDuration().Seconds()),
		"carbonio_check_results":  dir,
		"carbonio_check_hosts":    emptyIfNil(p.Hosts),
		"carbonio_check_options":  emptyIfNil(p.Options),
		"carbonio_check_subjects": emptyIfNil(p.Subjects),
		"carbonio_check_time":     int(p.Time.Seconds()),
		"carbonio_check_keep":     p.Keep,
		"carbonio_check_listen":   p.Listen,
	})
	return errors.Join(err, os.WriteFile(filepath.Join(dir, variablesFileName), variables, 0o600))
}

// emptyIfNil returns a non-nil copy of list, so that JSON encodes an empty list as [] and not as null.
func emptyIfNil(list []string) []string { return append([]string{}, list...) }
