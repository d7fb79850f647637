package reporting

import (
	"context"
	"errors"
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
	// Names are the subjects and checks on the command line.
	Names       []string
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
	config config.Notify
	// deadline is zero if the job has none.
	deadline time.Time
}

// PublishAndNotify does the job and publishes its report. With --notify, it looks again before it believes a new failure.
// It then sends each configured channel its news, and the error if there was one. If all has been delivered, it requests
// the heartbeat. A failed delivery overrides the exit status of the verdict.
func PublishAndNotify(ctx context.Context, env app.Env, opts Options, job Job) error {
	if job.ConfigErr != nil {
		return job.ConfigErr
	}

	n := notifier{env: env, opts: opts, job: job}
	if job.Deadline > 0 {
		n.deadline = time.Now().Add(job.Deadline)
	}
	if opts.Notify {
		var err error
		if n.config, err = config.LoadNotify(env.Suite, job.ConfigPaths); err != nil {
			return err
		}
	}

	giveUp := time.Now().Add(n.lockWait())
	if len(n.config.Channels) > 0 {
		// The state of each channel reports an unusable directory.
		lock, err := awaitLock(ctx, giveUp, n.lockChannels)
		if err == nil {
			defer lock.Close()
		} else if errors.Is(err, history.ErrBusy) || isExitStatus(err) {
			return n.sendFailure(ctx, err)
		}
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
	isComplete := !outcome.Report.Run.Interrupted
	if isComplete && n.deliversDespiteStop(ctx) {
		ctx = context.WithoutCancel(ctx)
		n.deadline = time.Now() // Each channel gets one attempt.
	}
	isDelivered := !isComplete || n.sendNews(ctx, outcome.updates, *publisher.published)
	if err != nil && !isExitStatus(err) {
		return n.sendFailure(ctx, err)
	}
	if !isDelivered || isComplete && !n.sendHeartbeat(ctx) {
		return app.ExitCannotRun
	}
	return err
}

func isExitStatus(err error) bool {
	_, ok := errors.AsType[app.ExitStatus](err)
	return ok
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

func (n notifier) rules() news.Rules {
	rules := n.opts.rules()
	rules.ByIncident = true
	return rules
}

// sendNews sends each channel what it has not received, and records that. It reports whether every delivery succeeded.
func (n notifier) sendNews(ctx context.Context, updates []*channelUpdate, result report.Report) bool {
	var deliveries []*notify.Delivery
	for _, update := range updates {
		if update.delivery = n.composeDelivery(update, result); update.delivery != nil {
			deliveries = append(deliveries, update.delivery)
		}
	}
	isDelivered := n.deliver(ctx, deliveries)

	for _, update := range updates {
		n.recordUpdate(update)
	}
	n.tellOfDeadChannels(ctx, deliveries)
	return isDelivered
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
