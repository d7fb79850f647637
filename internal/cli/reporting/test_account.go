package reporting

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"carbonio-check/internal/diagnosis/availability"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/runner"
)

// dropNeedForTestAccount keeps the report from suggesting a test account if a node has observed with the round trip
// switched on. The scope cannot tell, because stored observations are judged without their configuration.
func dropNeedForTestAccount(record runner.MergedRun, services []availability.Status) {
	hasRoundTrip := func(node runner.Node) bool {
		var setting testaccount.Mailbox
		return json.Unmarshal(node.Settings[testaccount.Setting.Key], &setting) == nil && setting.RoundTrip
	}
	if !slices.ContainsFunc(record.Nodes(), hasRoundTrip) {
		return
	}

	for i := range services {
		services[i].NeedsTestAccount = false
	}
}

// lookWithLogins observes and judges. Only the report shows that the fault is over for which a test account has paused, so it
// then looks once more. Without time for that, the next run logs in.
func (n notifier) lookWithLogins(ctx context.Context, timeLimit time.Duration) (Outcome, error) {
	started := time.Now()
	outcome, err := n.job.Look(ctx, timeLimit)
	if err != nil || !n.job.RoundTrips.Review(ctx, outcome.Report) || outcome.Report.Run.Interrupted {
		return outcome, err
	}

	if took := time.Since(started); timeLimit > 0 {
		if timeLimit -= took; timeLimit < 2*took {
			return outcome, nil
		}
	}

	outcome, err = n.job.Look(ctx, timeLimit)
	if err == nil {
		n.job.RoundTrips.Review(ctx, outcome.Report)
	}
	return outcome, err
}
