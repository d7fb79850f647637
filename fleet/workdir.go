package fleet

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	"carbonio-check/ansible"
)

// These files and directories are created in the work directory on the control node.
const (
	variablesFileName = "vars.json"
	collectionDir     = "collections/ansible_collections/carbonio/check"
)

// populateWorkDir writes the collection to dir, and creates the directory for the hosts' results.
func (p Play) populateWorkDir(dir string) error {
	return errors.Join(
		os.Mkdir(filepath.Join(dir, p.ID), 0o700),
		os.CopyFS(filepath.Join(dir, collectionDir), ansible.Collection),
	)
}

// writeVariables writes the playbook's variables to dir.
func (p Play) writeVariables(dir string) error {
	// The hostname lets the nodes recognise files left by this control node's earlier runs.
	// If it cannot be read, such files are removed only once they have expired.
	controlHostname, _ := os.Hostname()

	variables, err := json.Marshal(map[string]any{
		"carbonio_check_brief":    p.Brief,
		"carbonio_check_program":  p.Program,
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
