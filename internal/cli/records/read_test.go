package records

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/buildinfo"
	"carbonio-check/runner"
	"carbonio-check/subjects"
)

// Observations of the first release get the verdicts that it gave them, except for the known corrections.
func TestJudgeReleased(t *testing.T) {
	const recorded = "../../../runner/testdata/released-v1"
	suite, err := subjects.Assemble()
	require.NoError(t, err)

	// This is the configuration with which the observations were recorded.
	configPath := filepath.Join(t.TempDir(), "config.yaml")
	require.NoError(t, os.WriteFile(configPath, []byte("policy: {resolver_time: 1m}"), 0o600))

	record, err := Read(app.Env{Suite: suite, Version: buildinfo.Version("")}, []string{recorded + ".json"}, ReadOptions{ConfigPaths: []string{configPath}})
	require.NoError(t, err)
	for _, o := range record.Observations {
		require.NoError(t, suite.ValidateData(o), "%s.%s", o.Subject, o.Kind)
	}

	currentStatus := map[string]string{}
	for _, f := range runner.Judge(suite, record).Findings {
		currentStatus[fmt.Sprintf("%s %s %s", f.Check.ID, f.Target, f.Vantage)] = string(f.Status)
	}

	corrected := map[string]string{
		"directory.entries directory":   "unknown", // Release 0.1.0 did not observe entries that only some servers have.
		"directory.tolerance directory": "skip",    // Release 0.1.0 counted a master whose replication was down as a spare.
		"dns.mx example.com":            "skip",    // Release 0.1.0 did not ask where the MX records lead.
		"postgres.paused postgres":      "fail",    // In release 0.1.0 this was a warning.
	}
	text, err := os.ReadFile(recorded + ".findings.txt")
	require.NoError(t, err)
	for line := range strings.Lines(string(text)) {
		releasedStatus, finding, _ := strings.Cut(strings.TrimSpace(line), " ")
		assert.Equal(t, cmp.Or(corrected[finding], releasedStatus), currentStatus[finding+" svc1.example.com"], finding)
	}
}

// Reading many files concurrently loses none of them and keeps their order.
func TestManyFilesKeepTheirOrder(t *testing.T) {
	var files, want, missing []string
	dir := t.TempDir()
	for i := range 2*minFilesPerGoroutine + 1 {
		name := fmt.Sprintf("node%d.example.com", i)
		files = append(files, filepath.Join(dir, name))
		if i%minFilesPerGoroutine == 1 {
			missing = append(missing, files[i])
			continue
		}

		var text bytes.Buffer
		require.NoError(t, runner.WriteObservations(&text, runner.Node{Scope: checks.Scope{Vantages: []checks.Vantage{{Node: name, Phase: checks.Health}}}}))
		require.NoError(t, os.WriteFile(files[i], text.Bytes(), 0o600))
		want = append(want, name)
	}

	nodes, errs := readFilesConcurrently(nil, files)
	var got []string
	for _, n := range nodes {
		got = append(got, n.Name())
	}
	assert.Equal(t, want, got)

	require.Len(t, errs, len(missing))
	for i, file := range missing {
		assert.ErrorContains(t, errs[i], file)
	}
}
