package reporting

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/handmade"
	"carbonio-check/internal/cli/app"
	"carbonio-check/report"
	"carbonio-check/runner"
)

func findingOfSvc1(check string, status checks.Status) checks.Finding {
	return checks.Finding{Check: &checks.Check{ID: check}, Target: "svc1", Vantage: "svc1", Status: status, Message: checks.Textf("as it is")}
}

func reportOfSvc1(findings ...checks.Finding) report.Report {
	run := report.RunInfo{Started: time.Now(), Vantages: []checks.Vantage{{Node: "svc1"}}}
	return report.New(run, nil, handmade.WithIncidents(runner.Judgement{Findings: findings}), report.Options{})
}

// An interrupted run shows its new problems but is not stored, so the next complete run reports them again.
func TestChangesOfAnInterruptedRun(t *testing.T) {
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

		result := reportOfSvc1(findingOfSvc1("dns.mx", checks.Fail), findingOfSvc1("clock.offset", run.clockStatus))
		result.Run.Interrupted = run.interrupted
		require.NoError(t, publisher.write(result))
		publisher.Close()

		firstLine, _, _ := strings.Cut(stdout.String(), "\n")
		assert.Equal(t, run.wantFirstLine, firstLine)
	}
}
