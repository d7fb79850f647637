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
	"carbonio-check/subjects"
)

func TestAGateForNewFailuresNeedsANodeThatIsReached(t *testing.T) {
	suite, err := subjects.Assemble()
	require.NoError(t, err)

	visit := func(node string, status checks.Status) checks.Finding {
		return checks.Finding{Check: suite.Check(checks.ControlNodesID), Vantage: "control", Target: node, Status: status}
	}
	run := report.RunInfo{Started: time.Now(), Vantages: []checks.Vantage{{Node: "control"}}}

	for otherNode, want := range map[checks.Status]error{checks.Pass: nil, checks.Unknown: app.ExitUndetermined} {
		findings := []checks.Finding{visit("svc1", checks.Unknown), visit("svc2", otherNode)}
		judgement := handmade.WithIncidents(runner.Judgement{Findings: findings, Verdict: runner.VerdictUndetermined})
		opts := Options{Outputs: []string{"junit"}, FailOn: FailOnNew, StateDir: t.TempDir(), RemindAfter: time.Hour}

		for _, want := range []error{app.ExitUndetermined, want} {
			var junit strings.Builder
			publisher, err := NewPublisher(app.Env{Suite: suite, Stdout: &junit, Stderr: io.Discard}, opts)
			require.NoError(t, err)

			assert.Equal(t, want, publisher.Publish(report.New(run, nil, judgement, report.Options{}), nil), otherNode)
			assert.Equal(t, want != nil, strings.Contains(junit.String(), "<error"), otherNode)
			publisher.Close()
		}
	}
}
