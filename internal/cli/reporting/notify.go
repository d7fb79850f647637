package reporting

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"carbonio-check/history"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/notify"
	"carbonio-check/internal/cli/tripstate"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/internal/x/xtime"
	"carbonio-check/report"
)

const (
	// maxLockWait is how long a run with --notify waits for another one. Two timers share the recipients, and a run may itself
	// wait for a starting unit, and then for a mail server.
	maxLockWait = 15 * time.Minute
	// briefLockWait is how long any other run waits. A run of "outages" locks the history only to add itself.
	briefLockWait    = 5 * time.Second
	lockPollInterval = time.Second
)

// A Job is what a command does to get its report.
type Job struct {
	// Command is the command line without its flags, such as "fleet dns".
	Command     string
	ConfigPaths []string
	// ConfigErr is set if the configuration is already known to be unusable.
	ConfigErr error
	// Deadline limits all looks together. Zero means no limit.
	Deadline time.Duration
	Look     LookFunc
	// RoundTrips is the state that Look uses for the test accounts.
	RoundTrips *tripstate.State
}

// A notifier sends the news of one run.
type notifier struct {
	env    app.Env
	opts   Options
	job    Job
	state  StateDir
	config config.Notify
	// configErr is set if the configuration is unusable. config then has only the channels to tell of that.
	configErr error
	// deadline is zero if the job has none.
	deadline time.Time
}

// PublishAndNotify does the job and publishes its report. With --notify, it looks again before it believes a new failure.
// It then sends each configured channel its news, and the error if there was one. If all has been delivered, it requests
// the heartbeat. A failed delivery overrides the exit status of the verdict.
func PublishAndNotify(ctx context.Context, env app.Env, opts Options, job Job) error {
	n := notifier{env: env, opts: opts, job: job, state: NewStateDir(opts.StateDir), configErr: job.ConfigErr}
	if job.Deadline > 0 {
		n.deadline = time.Now().Add(job.Deadline)
	}
	if opts.Notify {
		n.config, n.configErr = n.loadConfig()
	}

	giveUp := time.Now().Add(n.lockWait())
	if len(n.config.Channels) > 0 {
		lock, err := awaitLock(ctx, giveUp, n.lockChannels)
		if err != nil {
			return n.sendFailure(ctx, cmp.Or(n.configErr, err))
		}
		defer lock.close()
	}
	if n.configErr != nil {
		return n.sendFailure(ctx, n.configErr)
	}
	if opts.Notify {
		n.storeRecipients()
	}

	publisher, err := awaitLock(ctx, giveUp, func() (*Publisher, error) { return NewPublisher(env, opts) })
	if err != nil {
		return n.sendFailure(ctx, err)
	}
	defer publisher.Close()

	outcome, err := n.observe(ctx, publisher)
	if err != nil {
		return n.sendFailure(ctx, err)
	}
	err = publisher.Publish(outcome.Report, outcome.Nodes)

	// An interrupted run leaves its changes to the next one.
	if !opts.Notify || outcome.Report.Run.Interrupted {
		return n.sendFailure(ctx, err)
	}
	return n.sendOutcome(ctx, outcome, err)
}

// sendOutcome sends all that follows from a complete run, whose report was published with publishErr.
func (n notifier) sendOutcome(ctx context.Context, outcome Outcome, publishErr error) error {
	if n.deliversDespiteStop(ctx) {
		ctx = context.WithoutCancel(ctx)
		n.deadline = time.Now() // Each channel gets one attempt.
	}

	if isFailure(publishErr) {
		n.sendNews(ctx, outcome)
		return n.sendFailure(ctx, publishErr)
	}

	isEndDelivered := n.sendEndOfFailure(ctx, outcome.updates)
	if !n.sendNews(ctx, outcome) || !isEndDelivered || !n.sendHeartbeat(ctx) {
		return app.ExitCannotRun
	}
	return publishErr
}

// isFailure reports whether err is an error, as opposed to none or a mere exit status.
func isFailure(err error) bool {
	_, isStatus := errors.AsType[app.ExitStatus](err)
	return err != nil && !isStatus
}

// lockWait returns how long the run waits for another one.
func (n notifier) lockWait() time.Duration {
	wait := briefLockWait
	if n.opts.Notify {
		wait = maxLockWait
	}

	if n.job.Deadline > 0 {
		return min(wait, n.job.Deadline/2) // The rest is for the checks.
	}
	return wait
}

// awaitLock calls open until no other run has the lock that it needs.
func awaitLock[T any](ctx context.Context, giveUp time.Time, open func() (*T, error)) (*T, error) {
	for {
		opened, err := open()
		if !errors.Is(err, history.ErrBusy) || time.Now().After(giveUp) {
			return opened, err
		}
		if !xtime.Sleep(ctx, lockPollInterval) {
			return nil, app.ExitInterrupted
		}
	}
}

func (n notifier) rules(result report.Report) news.Rules {
	rules := n.opts.rules(result)
	rules.ByIncident = true
	return rules
}

// sendNews sends each channel what it has not received, and records that. It reports whether every delivery succeeded.
func (n notifier) sendNews(ctx context.Context, outcome Outcome) bool {
	if len(n.config.Channels) == 0 {
		return !n.warnOfUnsentNews(outcome.Report)
	}

	var deliveries []*notify.Delivery
	for _, update := range outcome.updates {
		if update.delivery = n.composeDelivery(update, outcome.Report); update.delivery != nil {
			deliveries = append(deliveries, update.delivery)
		}
	}
	isDelivered := n.deliver(ctx, deliveries)

	for _, update := range outcome.updates {
		n.recordUpdate(update)
	}
	n.tellOfDeadChannels(ctx, deliveries)
	return isDelivered
}

// warnOfUnsentNews reports whether a recipient would get a message, if there were one.
func (n notifier) warnOfUnsentNews(result report.Report) bool {
	_, changes := history.Run{}.Advance(result, n.rules(result))
	message, hasNews := notify.Compose(notify.Update{Report: result, Changes: changes})
	if hasNews {
		files := cmp.Or(strings.Join(n.job.ConfigPaths, ", "), "a configuration, and name it with -c")
		n.env.Warn(fmt.Sprintf("the alert %q has no recipient; remove --notify, or set notify.mail or notify.webhook in %s", message.Subject(), files))
	}
	return hasNews
}

func (n notifier) sendHeartbeat(ctx context.Context) bool {
	channels := n.config.Heartbeat.Of(n.opts.timer()).Channels(n.config.ReadSecret)
	return n.deliver(ctx, xslices.Map(channels, func(channel notify.Channel) *notify.Delivery { return &notify.Delivery{Channel: channel} }))
}

// deliver reports whether all deliveries succeeded, and warns of the others.
func (n notifier) deliver(ctx context.Context, deliveries []*notify.Delivery) bool {
	notify.Deliver(ctx, deliveries, n.deadline)

	failed := failedDeliveries(deliveries)
	for _, delivery := range failed {
		n.env.Warn(delivery.Err.Error())
	}
	return len(failed) == 0
}

func failedDeliveries(deliveries []*notify.Delivery) []*notify.Delivery {
	return xslices.Filter(deliveries, func(delivery *notify.Delivery) bool { return delivery.Err != nil })
}
