package reporting

import (
	"compress/gzip"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/handmade"
	"carbonio-check/internal/cli/app"
	"carbonio-check/report"
	"carbonio-check/runner"
)

const loggedError = "wombat is missing"

// publishFailedUnit returns what a run prints, followed by the JSON file that it writes.
func publishFailedUnit(t *testing.T, opts Options) string {
	t.Helper()
	jsonFile := filepath.Join(t.TempDir(), "report.json")
	opts.Outputs = []string{"tty", "json=" + jsonFile}

	finding := checks.Finding{
		Check:      &checks.Check{ID: "services.units"},
		Vantage:    "svc1",
		Status:     checks.Fail,
		Message:    checks.Textf("the unit has failed"),
		ErrorLines: []string{loggedError},
	}
	result := report.New(report.RunInfo{Vantages: []checks.Vantage{{Node: "svc1"}}}, nil,
		handmade.WithIncidents(runner.Judgement{Findings: []checks.Finding{finding}}), opts.reportOptions())

	var stdout strings.Builder
	publisher, err := NewPublisher(app.Env{Stdout: &stdout, Stderr: io.Discard}, opts)
	require.NoError(t, err)
	require.NoError(t, publisher.write(result))
	publisher.Close()
	require.Contains(t, stdout.String(), "the unit has failed")

	document, err := os.ReadFile(jsonFile)
	require.NoError(t, err)
	return stdout.String() + string(document)
}

func TestErrorLinesAreHiddenFromScheduledAndPseudonymisedRuns(t *testing.T) {
	assert.Equal(t, 2, strings.Count(publishFailedUnit(t, Options{}), loggedError))
	assert.NotContains(t, publishFailedUnit(t, Options{Pseudonymise: true}), loggedError)

	// Without a usable state directory, --changes prints the whole report.
	assert.NotContains(t, publishFailedUnit(t, Options{ChangesOnly: true, StateDir: os.DevNull}), loggedError)

	stateDir := t.TempDir()
	assert.NotContains(t, publishFailedUnit(t, Options{ChangesOnly: true, StateDir: stateDir}), loggedError)

	file, err := os.Open(filepath.Join(stateDir, "run-00000001.json.gz"))
	require.NoError(t, err)
	defer file.Close()
	decompressed, err := gzip.NewReader(file)
	require.NoError(t, err)
	state, err := io.ReadAll(decompressed)
	require.NoError(t, err)

	assert.Contains(t, string(state), "the unit has failed")
	assert.NotContains(t, string(state), loggedError)
}

func TestAVariableHidesErrorLines(t *testing.T) {
	t.Setenv(hideErrorLinesVariable, "1")
	assert.NotContains(t, publishFailedUnit(t, Options{}), loggedError)
}

func TestErrorLinesStayOnTheScreenButNotInTheBundle(t *testing.T) {
	bundlePath := filepath.Join(t.TempDir(), "bundle.tar.gz")
	assert.Equal(t, 2, strings.Count(publishFailedUnit(t, Options{BundlePath: bundlePath}), loggedError))

	file, err := os.Open(bundlePath)
	require.NoError(t, err)
	defer file.Close()
	decompressed, err := gzip.NewReader(file)
	require.NoError(t, err)
	bundle, err := io.ReadAll(decompressed)
	require.NoError(t, err)

	assert.Contains(t, string(bundle), "the unit has failed")
	assert.NotContains(t, string(bundle), loggedError)
}
