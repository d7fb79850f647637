package reporting

// This file sends the messages about carbonio-check itself: a run that has failed, and a channel that is dead. Like any
// problem, each has one alert, reminders, and one OK.

import (
	"context"
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/cli/notify"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/x/xslices"
)

const (
	noticesFileName = "notices.json"
	// deadChannelInterval is how often the other channels hear of one that stays dead.
	deadChannelInterval = 7 * 24 * time.Hour
)

// A notice is an alert that a channel has received, and whose OK it has not.
type notice struct {
	// Receiver and DeadChannel are the IDs of channels. DeadChannel is empty if the notice is about a failed run.
	Receiver    string `json:"Receiver"`
	DeadChannel string `json:"DeadChannel,omitempty"`
	// Job says which runs can end the trouble: all with one configuration, or only those of one command.
	Job string `json:"Job,omitempty"`
	// Timer takes the place of Job in the files of releases up to 0.9.0.
	Timer notify.Timer `json:"Timer,omitempty"`
	Sent  time.Time    `json:"Sent"`
}

// isRecent reports whether it is too early for a reminder.
func (n notice) isRecent() bool {
	interval := Daily
	if n.DeadChannel != "" {
		interval = deadChannelInterval
	}

	now := time.Now()
	return !n.Sent.After(now) && !news.IsDue(n.Sent, now, interval)
}

func (n notice) hasSameTroubleAs(other notice) bool {
	return n.Receiver == other.Receiver && n.DeadChannel == other.DeadChannel && (n.Job == other.Job || n.DeadChannel != "")
}

// notices are the content of their file.
type notices []notice

// hasRecent reports whether the receiver of wanted has lately heard of its trouble.
func (all notices) hasRecent(wanted notice) bool {
	return slices.ContainsFunc(all, func(sent notice) bool { return sent.hasSameTroubleAs(wanted) && sent.isRecent() })
}

// with returns the notices with one that has just been sent.
func (all notices) with(sent notice) notices {
	sent.Sent = time.Now()
	return append(all.without(sent.hasSameTroubleAs), sent)
}

func (all notices) without(isDropped func(notice) bool) notices {
	return slices.DeleteFunc(slices.Clone(all), isDropped)
}

// configJob stands for all runs with this configuration. An error in it stops them all, and is one trouble.
func (n notifier) configJob() string { return "-c " + identifyConfig(n.job.ConfigPaths) }

// commandJob stands for the runs of this command, which may fail while others work.
func (n notifier) commandJob() string {
	command := n.job.Names
	switch n.opts.timer() {
	case notify.OutagesTimer:
		command = []string{"outages"}
	case notify.FleetTimer:
		command = slices.Concat([]string{"fleet"}, command)
	}
	return strings.Join(command, " ") + " " + n.configJob()
}

// failedJob returns the job that a failure of this run concerns.
func (n notifier) failedJob() string {
	if n.configErr != nil {
		return n.configJob()
	}
	return n.commandJob()
}

// readNotices returns the stored notices. Without a readable file, an alert is merely repeated.
func (n notifier) readNotices() notices {
	stored := readStateFile[notices](n.state, noticesFileName)

	// Releases up to 0.9.0 stored no job, and left notices in the file after their trouble had ended.
	stored = stored.without(func(sent notice) bool { return sent.Job == "" && !sent.isRecent() })
	for sent := range xslices.Pointers(stored) {
		if sent.Job == "" && sent.DeadChannel == "" && (sent.Timer == n.opts.timer() || n.configErr != nil) {
			sent.Job, sent.Timer = n.failedJob(), 0
		}
	}
	return stored
}

func (n notifier) updateNotices(current notices) {
	if err := updateStateFile(n.state, noticesFileName, current); err != nil {
		n.env.Warn(err.Error())
	}
}

// sendFailure reports the error of a run, because silence would mean that nothing has changed. It returns that error.
func (n notifier) sendFailure(ctx context.Context, failure error) error {
	if !isFailure(failure) || len(n.config.Channels) == 0 {
		return failure
	}

	current := n.readNotices()
	noticeFor := func(channel notify.Channel) notice { return notice{Receiver: channel.ID, Job: n.failedJob()} }
	uninformed := xslices.Filter(n.config.Channels, func(channel notify.Channel) bool { return !current.hasRecent(noticeFor(channel)) })

	for _, channel := range n.sendToAll(ctx, uninformed, notify.FailureMessage(failure, n.configErr != nil)) {
		current = current.with(noticeFor(channel))
	}
	n.updateNotices(current)
	return failure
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
