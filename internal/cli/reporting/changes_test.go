package reporting

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/report"
)

// An interrupted run shows its new problems but is not stored, so the next complete run reports them again.
func TestChangesOfAnInterruptedRun(t *testing.T) {
	newResult := func(check string, status checks.Status) report.Result {
		return report.Result{Check: check, Target: "svc1", Vantage: "svc1", Status: status, Message: "as it is"}
	}
	opts := Options{Outputs: []string{"tty"}, ChangesOnly: true, StateDir: t.TempDir(), RemindAfter: time.Hour}

	for _, run := range []struct {
		interrupted   bool
		clockStatus   checks.Status
		wantFirstLine string
	}{
		{true, checks.Unknown, "svc1: 1 new  (first run), interrupted before all checks had run"},
		{false, checks.Warn, "svc1: 2 new (1 problem, 1 warning)  (first run)"},
		{true, checks.Unknown, ""},
	} {
		var stdout strings.Builder
		publisher, err := NewPublisher(app.Env{Stdout: &stdout, Stderr: io.Discard}, opts)
		require.NoError(t, err)

		require.NoError(t, publisher.write(report.Report{
			Run:      report.RunInfo{Started: time.Now(), Interrupted: run.interrupted, Vantages: []checks.Vantage{{Node: "svc1"}}},
			Findings: []report.Result{newResult("dns.mx", checks.Fail), newResult("clock.offset", run.clockStatus)},
		}))
		publisher.Close()

		firstLine, _, _ := strings.Cut(stdout.String(), "\n")
		assert.Equal(t, run.wantFirstLine, firstLine)
	}
}
