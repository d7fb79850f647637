package checkstest

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
)

// writeCaseFromObservations converts an observations file into a case and a scope file of the same name.
// It keeps only the module's own observations, and never overwrites a file.
func writeCaseFromObservations(t *testing.T, module *checks.Module, file string) {
	t.Helper()
	content, err := os.ReadFile(file)
	require.NoError(t, err)

	name := strings.TrimSuffix(filepath.Base(file), filepath.Ext(file))
	archive := &txtar.Archive{Comment: []byte("scope: " + name + "\n")}
	var scope map[string]json.RawMessage
	for encodedLine := range bytes.Lines(content) {
		var line struct {
			checks.Observation
			Scope    map[string]json.RawMessage `json:"scope"`
			Topology json.RawMessage            `json:"topology"` // in the file, the line after the header
		}
		require.NoError(t, json.Unmarshal(encodedLine, &line))

		if line.Scope != nil {
			scope = line.Scope
		}
		if line.Topology != nil && scope != nil {
			scope["topology"] = line.Topology
		}
		if line.Subject == module.Name {
			archive.Files = append(archive.Files, formatObservation(t, line.Observation))
		}
	}
	require.NotEmpty(t, scope, "%s is no observations file", file)
	require.NotEmpty(t, archive.Files, "%s holds nothing of %s", file, module.Name)

	createFile(t, filepath.Join("testdata", name+".txtar"), txtar.Format(archive))
	createFile(t, filepath.Join("testdata", "scopes", name+".json"), marshalIndented(t, scope))
}

// formatObservation returns an observation as a section of a case.
func formatObservation(t *testing.T, observation checks.Observation) txtar.File {
	t.Helper()
	return txtar.File{
		Name: observation.Vantage + " " + observation.Kind + " " + observation.Target.Name,
		Data: marshalIndented(t, observationSection{
			Node:    observation.Target.Node,
			Address: observation.Target.Address,
			Params:  observation.Target.Ask,
			Data:    observation.Data,
			Error:   observation.Unseen,
			At:      observation.At,
			Took:    observation.Took,
		}),
	}
}

func marshalIndented(t *testing.T, value any) []byte {
	t.Helper()
	encoded, err := json.MarshalIndent(value, "", "  ")
	require.NoError(t, err)
	return append(encoded, '\n')
}

// createFile writes a new file, and fails the test if it exists already.
func createFile(t *testing.T, file string, content []byte) {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
	require.NoFileExists(t, file)
	require.NoError(t, os.WriteFile(file, content, 0o644))
}
