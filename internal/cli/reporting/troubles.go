package reporting

// This file sends the messages about carbonio-check itself: a run that has failed, and a channel that is dead. Like any
// problem, each has one alert, reminders, and one OK.

import (
	"context"
	"errors"
	"slices"
	"time"

	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/notify"
	"carbonio-check/internal/x/xslices"
)

// A sentFailure is the error of a run that has done what it can to tell its recipients.
type sentFailure struct{ error }

func (f sentFailure) Unwrap() error { return f.error }

// NotifyOfFailure sends the error of a command with --notify that has not come as far as [PublishAndNotify], as after a
// mistake in a flag. The job needs no Look.
func NotifyOfFailure(ctx context.Context, env app.Env, stateDir string, job Job, failure error) {
	if _, isSent := errors.AsType[sentFailure](failure); isSent || !isFailure(failure) {
		return
	}

	job.Look = func(context.Context, time.Duration) (Outcome, error) { return Outcome{}, failure }
	_ = PublishAndNotify(ctx, env, Options{Notify: true, StateDir: stateDir}, job) // The caller reports the failure.
}

// sendFailure reports the error of a run, because silence would mean that nothing has changed. It returns that error.
func (n notifier) sendFailure(ctx context.Context, failure error) error {
	if !isFailure(failure) {
		return failure
	}
	if len(n.config.Channels) == 0 {
		return sentFailure{failure}
	}

	current := n.readNotices()
	noticeFor := func(channel notify.Channel) notice { return notice{Receiver: channel.ID, Job: n.failedJob()} }
	uninformed := xslices.Filter(n.config.Channels, func(channel notify.Channel) bool { return !current.hasRecent(noticeFor(channel)) })

	for _, channel := range n.sendToAll(ctx, uninformed, notify.FailureMessage(failure, n.configErr != nil)) {
		current = current.with(noticeFor(channel))
	}
	n.updateNotices(current)
	return sentFailure{failure}
}

// sendEndOfFailure tells the channels that know of a failed run that this one has finished. It reports whether it has reached
// them all.
func (n notifier) sendEndOfFailure(ctx context.Context, updates []*channelUpdate) bool {
	hasEnded := func(sent notice) bool {
		return sent.DeadChannel == "" && (sent.Job == n.configJob() || sent.Job == n.commandJob())
	}

	stored := n.readNotices()
	var deliveries []*notify.Delivery
	for _, update := range updates {
		if slices.ContainsFunc(stored, func(sent notice) bool { return sent.Receiver == update.channel.ID && hasEnded(sent) }) {
			deliveries = append(deliveries, &notify.Delivery{Channel: update.channel, Message: notify.RecoveryMessage(update.current.OpenIncidents())})
		}
	}
	isDelivered := n.deliver(ctx, deliveries)

	unreached := xslices.Map(failedDeliveries(deliveries), func(delivery *notify.Delivery) string { return delivery.Channel.ID })
	n.updateNotices(stored.without(func(sent notice) bool { return hasEnded(sent) && !slices.Contains(unreached, sent.Receiver) }))
	return isDelivered
}

// tellOfDeadChannels tells the other channels of the deliveries that have failed, unless they know, and of the end of that.
func (n notifier) tellOfDeadChannels(ctx context.Context, attempted []*notify.Delivery) {
	hasFailed := map[string]bool{}
	for _, delivery := range attempted {
		hasFailed[delivery.Channel.ID] = delivery.Err != nil
	}

	stored := n.readNotices()
	current := stored.without(func(sent notice) bool {
		isDead, wasTried := hasFailed[sent.DeadChannel]
		isConfigured := slices.ContainsFunc(n.config.Channels, func(channel notify.Channel) bool { return channel.ID == sent.DeadChannel })
		return wasTried && !isDead || sent.DeadChannel != "" && sent.Job == n.configJob() && !isConfigured
	})

	failed := failedDeliveries(attempted)
	noticesFor := func(channel notify.Channel) []notice {
		return xslices.Map(failed, func(dead *notify.Delivery) notice {
			return notice{Receiver: channel.ID, DeadChannel: dead.Channel.ID, Job: n.configJob()}
		})
	}

	var uninformed, relieved []notify.Channel
	for _, channel := range n.config.Channels {
		isAboutDeadChannel := func(sent notice) bool { return sent.Receiver == channel.ID && sent.DeadChannel != "" }
		switch {
		case hasFailed[channel.ID]:
		case !xslices.All(noticesFor(channel), current.hasRecent):
			uninformed = append(uninformed, channel)
		case slices.ContainsFunc(stored, isAboutDeadChannel) && !slices.ContainsFunc(current, isAboutDeadChannel):
			relieved = append(relieved, channel)
		}
	}

	for _, channel := range n.sendToAll(ctx, uninformed, notify.DeadChannelsMessage(failed)) {
		for _, sent := range noticesFor(channel) {
			current = current.with(sent)
		}
	}
	n.sendToAll(ctx, relieved, notify.ChannelsWorkMessage())
	n.updateNotices(current)
}

// sendToAll returns the channels that the message has reached.
func (n notifier) sendToAll(ctx context.Context, channels []notify.Channel, message notify.Message) (reached []notify.Channel) {
	deliveries := xslices.Map(channels, func(channel notify.Channel) *notify.Delivery {
		return &notify.Delivery{Channel: channel, Message: message}
	})
	n.deliver(ctx, deliveries)

	for _, delivery := range deliveries {
		if delivery.Err == nil {
			reached = append(reached, delivery.Channel)
		}
	}
	return reached
}
