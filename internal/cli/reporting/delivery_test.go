package reporting

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/report/terminal"
)

// publishOneFailure writes a report with one failed check, which is the same in every call.
func publishOneFailure(t *testing.T, stdout io.Writer, opts Options) {
	t.Helper()
	publisher, err := NewPublisher(app.Env{Stdout: stdout, Stderr: io.Discard}, opts)
	require.NoError(t, err)
	defer publisher.Close()

	require.NoError(t, publisher.write(reportOfSvc1(findingOfSvc1("dns.mx", checks.Fail))))
}

func TestDiscardedChangeStaysNew(t *testing.T) {
	// The Go runtime opens the null device like this in place of a closed standard output.
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	require.NoError(t, err)
	defer null.Close()

	file := filepath.Join(t.TempDir(), "report")
	for name, test := range map[string]struct {
		opts    Options
		wantNew bool
	}{
		"closed standard output":     {Options{Outputs: []string{"tty"}}, true},
		"the null device as a file":  {Options{Outputs: []string{"tty=" + os.DevNull}}, true},
		"another format is kept":     {Options{Outputs: []string{"tty", "json=" + file}}, true},
		"a copy goes to a file":      {Options{Outputs: []string{"tty", "tty=" + file}}, false},
		"the exit status reports it": {Options{Outputs: []string{"tty"}, FailOn: FailOnNew}, false},
	} {
		opts := test.opts
		opts.ChangesOnly = true
		opts.StateDir = t.TempDir()
		opts.RemindAfter = time.Hour
		publishOneFailure(t, &terminal.ErrorTrackingFile{File: null}, opts)

		var stdout strings.Builder
		opts.Outputs = []string{"tty"}
		publishOneFailure(t, &stdout, opts)

		assert.Equal(t, test.wantNew, strings.Contains(stdout.String(), "1 new"), name)
	}
}
