package observe

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/records"
	"carbonio-check/internal/cli/tripstate"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/internal/x/xtime"
	"carbonio-check/runner"
)

// DefaultRetryPause is the time to wait before failed checks are probed again.
const DefaultRetryPause = 10 * time.Second

// RetryOptions are the flags --retry and --wait. If both limits are zero, nothing is retried.
type RetryOptions struct {
	// MaxRetries limits the number of retries. Zero leaves the limit to MaxWait.
	MaxRetries int
	// MaxWait limits the time from the start of the run to the last retry. Zero leaves the limit to MaxRetries.
	MaxWait time.Duration
	// Pause is the time to wait before each retry.
	Pause time.Duration
	// RoundTrips learns from each attempt why a test account was refused. It may be nil.
	RoundTrips *tripstate.State
}

// IsEnabled reports whether failed checks are retried.
func (o RetryOptions) IsEnabled() bool { return o.MaxRetries != 0 || o.MaxWait != 0 }

// An ObserveFunc runs the probes of the selected checks, as [Observer.Observe] does.
type ObserveFunc func(context.Context, runner.Selection) runner.Node

// Retry runs the probes of the node's failed checks again, until the checks pass or a limit in opts is reached. It
// returns the final observations. A check that passes on a retry does not count as failed, but the result gets a note
// that quotes the first failure.
func Retry(
	ctx context.Context, env app.Env, opts RetryOptions, merger records.Merger, node runner.Node, observe ObserveFunc,
) (runner.MergedRun, error) {
	record, err := mergedRunForNode(merger, node)
	if err != nil || !opts.IsEnabled() {
		return record, err
	}

	first := runner.Judge(env.Suite, record)
	latest := first
	for retries := 0; opts.MaxRetries == 0 || retries < opts.MaxRetries; retries++ {
		failing := latest.ChecksToRetry()
		pause, hasTimeLeft := opts.nextPause(node.Run.Started)
		if failing == nil || !hasTimeLeft {
			break
		}
		if reviewRefusals(ctx, opts.RoundTrips, latest) {
			failing = xslices.AppendMissing(failing, checkid.AccessRoundTrip)
		}

		if screen, isLive := env.LiveTerminal(); isLive {
			fmt.Fprintf(screen, "retrying in %v: %s\n", pause.Round(time.Second), strings.Join(failing, ", "))
		}
		if !xtime.Sleep(ctx, pause) {
			break
		}

		retried := observe(ctx, node.Asked.ForRetry(failing))
		if ctx.Err() != nil {
			// An interrupted retry is incomplete, so the earlier observations are kept.
			break
		}

		node.ApplyRetry(retried)
		if record, err = mergedRunForNode(merger, node); err != nil {
			return record, err
		}
		latest = runner.Judge(env.Suite, record)
	}

	record.Run.Took = time.Since(node.Run.Started)
	record.Run.Interrupted = errors.Is(ctx.Err(), context.Canceled)
	record.Notes = append(record.Notes, passedOnRetryNotes(first.Findings, latest.Findings)...)
	return record, nil
}

// nextPause returns the pause before the next retry, shortened so that the retry starts within MaxWait.
func (o RetryOptions) nextPause(runStarted time.Time) (pause time.Duration, hasTimeLeft bool) {
	if o.MaxWait <= 0 {
		return o.Pause, true
	}

	pause = min(o.Pause, o.MaxWait-time.Since(runStarted))
	return pause, pause > 0
}

// mergedRunForNode returns one node's observations as a run that can be judged.
// The run keeps the configuration with which the node was probed.
func mergedRunForNode(merger records.Merger, node runner.Node) (runner.MergedRun, error) {
	record, err := merger.Merge([]runner.Node{node})
	record.Scope.Settings = node.Scope.Settings
	record.Scope.Notes = node.Scope.Notes
	return record, err
}

// passedOnRetryNotes returns a note for each finding that failed in the first attempt and is no problem in the latest.
func passedOnRetryNotes(first, latest []checks.Finding) []string {
	type findingKey struct {
		check           *checks.Check
		target, vantage string
	}
	keyFor := func(finding checks.Finding) findingKey {
		return findingKey{finding.Check, finding.Target, finding.Vantage}
	}

	isStillProblem := map[findingKey]bool{}
	for _, finding := range latest {
		isStillProblem[keyFor(finding)] = finding.Status != checks.Pass
	}

	var notes []string
	for _, finding := range first {
		if finding.Status == checks.Fail && !isStillProblem[keyFor(finding)] {
			notes = append(notes, fmt.Sprintf("%s failed, then passed: %s", finding.Check.ID, finding.Message))
		}
	}
	return notes
}
