package reporting

// This file keeps a passing fault from waking anybody. A run with --notify observes everything a second time before it
// sends anybody a new failure or unknown result.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/internal/x/xtime"
	"carbonio-check/report"
	"carbonio-check/runner"
)

const (
	// maxStartWait is how long a unit may take to start before that is reported.
	maxStartWait = 5 * time.Minute
	// maxVanishedProblems limits what a run records, because a fault of the network can show on every node.
	maxVanishedProblems = 10
)

// An Outcome is a report with the observations that it was made from.
type Outcome struct {
	Report report.Report
	Nodes  []runner.Node
	// updates holds what the report means for each channel.
	updates []*channelUpdate
}

// A LookFunc observes and judges once, within timeLimit unless that is zero.
type LookFunc func(ctx context.Context, timeLimit time.Duration) (Outcome, error)

// observe returns the outcome of the last look that has finished.
func (n notifier) observe(ctx context.Context, publisher *Publisher) (Outcome, error) {
	started := time.Now()
	outcome, err := n.look(ctx, n.timeLeft())
	if err != nil || n.config.RecheckAfter == 0 || outcome.Report.Run.Interrupted {
		return outcome, err
	}
	firstEnded := time.Now()

	first := unconfirmedChanges(n.pendingUpdates(publisher, outcome))
	pause := n.config.RecheckAfter
	for needsLook := len(first) > 0; needsLook; {
		later, isFinished := n.lookAgain(ctx, pause, firstEnded.Sub(started))
		if !isFinished {
			// Whoever stops the run may be about to stop Carbonio, and expects no message.
			outcome.Report.Run.Interrupted = ctx.Err() != nil && !n.deliversDespiteStop(ctx)
			break
		}
		outcome = later

		pause = min(pause, maxStartWait-time.Since(firstEnded))
		needsLook = pause > 0 && mayWaitForStart(unconfirmedChanges(n.pendingUpdates(publisher, outcome)))
	}

	publisher.vanished = describeVanished(first, outcome.Report)
	return outcome, nil
}

// deliversDespiteStop reports whether the run was stopped, and must still deliver a look that has finished. A cron line
// under a timeout(1) that is shorter than the pause would otherwise never send anything. "outages" is stopped on purpose,
// such as by a backup, and runs again soon.
func (n notifier) deliversDespiteStop(ctx context.Context) bool {
	return errors.Is(context.Cause(ctx), app.ErrTerminated) && !n.opts.isOutagesRun()
}

// look observes and judges, and compares the report with what each channel knows.
func (n notifier) look(ctx context.Context, timeLimit time.Duration) (Outcome, error) {
	outcome, err := n.lookWithLogins(ctx, timeLimit)
	if err == nil && !outcome.Report.Run.Interrupted {
		outcome.updates = n.compareWithChannels(outcome.Report)
	}
	return outcome, err
}

// mayWaitForStart reports whether a unit is starting, and nothing else does harm. That news must not wait for it.
func mayWaitForStart(changes []report.Change) bool {
	isStarting := func(change report.Change) bool { return change.News.IsInTransition }
	isUrgent := func(change report.Change) bool {
		return change.News.Harm != news.Harmless && !change.News.IsSecondary && !isStarting(change)
	}
	return slices.ContainsFunc(changes, isStarting) && !slices.ContainsFunc(changes, isUrgent)
}

// timeLeft returns the time until the deadline, or zero if there is none.
func (n notifier) timeLeft() time.Duration {
	if n.deadline.IsZero() || !n.opts.Notify {
		return n.job.Deadline
	}
	return max(time.Until(n.deadline).Round(time.Second), min(n.job.Deadline, time.Second))
}

// lookAgain looks after the pause, which it shortens to leave twice the usual duration of a look before the deadline.
func (n notifier) lookAgain(ctx context.Context, pause, usual time.Duration) (later Outcome, isFinished bool) {
	if !n.deadline.IsZero() {
		pause = min(pause, time.Until(n.deadline)-2*usual-time.Second)
	}
	if pause <= 0 {
		return Outcome{}, false
	}

	if screen, isLive := n.env.LiveTerminal(); isLive {
		fmt.Fprintf(screen, "checking again in %v, before anybody is notified\n", pause.Round(time.Second))
	}
	if !xtime.Sleep(ctx, pause) {
		return Outcome{}, false
	}

	started, limit := time.Now(), n.timeLeft()
	later, err := n.look(ctx, limit)

	// A node of a fleet that has not replied in time leaves no observation.
	isOverdue := limit > 0 && time.Since(started) >= limit
	return later, err == nil && !isOverdue && !slices.ContainsFunc(later.Nodes, hasReachedDeadline) && !later.Report.Run.Interrupted
}

// hasReachedDeadline reports whether the deadline has ended one of the node's probes. That can happen well before the
// deadline, because a probe keeps some time for cleaning up.
func hasReachedDeadline(node runner.Node) bool {
	return slices.ContainsFunc(node.Observations, func(observation checks.Observation) bool {
		return observation.Unseen != nil && observation.Unseen.Code == checks.CodeRunDeadline
	})
}

// pendingUpdates returns what the outcome means for each channel. Without a channel, the news goes to the output.
func (n notifier) pendingUpdates(publisher *Publisher, outcome Outcome) []*channelUpdate {
	if len(n.config.Channels) > 0 {
		return outcome.updates
	}

	previous := publisher.lastRun(outcome.Report)
	_, changes := previous.Advance(outcome.Report, n.opts.rules(outcome.Report))
	return []*channelUpdate{{previous: previous, changes: changes}}
}

// unconfirmedChanges returns the failures and unknown results that would be news to anybody, and that no earlier run has
// found.
func unconfirmedChanges(updates []*channelUpdate) []report.Change {
	var unconfirmed []report.Change
	isListed := map[string]bool{}
	for _, update := range updates {
		wasConfirmed := map[string]bool{}
		for _, problem := range update.previous.Problems {
			wasConfirmed[problem.Key()] = problem.Course.IsUntold
		}

		for _, change := range update.changes {
			if needsConfirmation(change) && !wasConfirmed[change.Key()] && !isListed[change.Key()] {
				isListed[change.Key()] = true
				unconfirmed = append(unconfirmed, change)
			}
		}
	}
	return unconfirmed
}

func needsConfirmation(change report.Change) bool {
	switch change.Kind {
	case report.ChangeNew, report.ChangeFlapping:
		return change.Status == checks.Fail || change.Status == checks.Unknown || change.News.HarmsUsers()
	case report.ChangeModified:
		return change.Status == checks.Unknown
	default:
		return false
	}
}

// describeVanished returns the problems of the first look that the last one has not found.
func describeVanished(first []report.Change, last report.Report) []string {
	isPresent := map[string]bool{}
	for _, result := range last.Findings {
		isPresent[result.Key()] = result.IsProblem() || result.BlockedBy != nil
	}

	vanished := xslices.Filter(first, func(change report.Change) bool { return !isPresent[change.Key()] && !change.News.IsSecondary })
	texts := xslices.Map(vanished, func(change report.Change) string { return change.Check + ": " + change.Message })
	return english.Truncate(texts, maxVanishedProblems)
}
