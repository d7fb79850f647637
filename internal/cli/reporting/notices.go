package reporting

// This file sends the messages about carbonio-check itself: a run that has failed, and a channel that is dead.

import (
	"cmp"
	"context"
	"os"
	"slices"
	"time"

	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/notify"
	"carbonio-check/internal/cli/statefile"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/x/xslices"
)

const (
	noticesFileName = "notices.json"
	// deadChannelInterval is how often the other channels hear of one that stays dead.
	deadChannelInterval = 7 * 24 * time.Hour
)

// A notice is a message that a channel has received.
type notice struct {
	// Receiver and DeadChannel are the IDs of channels. DeadChannel is empty if the notice is about a failed run.
	Receiver    string `json:"Receiver"`
	DeadChannel string `json:"DeadChannel,omitempty"`
	// Timer is that of the failed run.
	Timer notify.Timer `json:"Timer,omitempty"`
	Sent  time.Time    `json:"Sent"`
}

func (n notice) isRecent() bool {
	interval := Daily
	if n.DeadChannel != "" {
		interval = deadChannelInterval
	}

	now := time.Now()
	return !n.Sent.After(now) && !news.IsDue(n.Sent, now, interval)
}

// noticesDir returns the directory of the notices. If there is a spare one, they stay there, where a full disk cannot
// make them repeat. A reboot repeats them once.
func (n notifier) noticesDir() string { return cmp.Or(os.Getenv(spareStateVariable), n.opts.StateDir) }

// readNotices returns the recent notices. Without a readable file, a notice is merely repeated.
func (n notifier) readNotices() []notice {
	notices, _ := statefile.Read[[]notice](n.noticesDir(), noticesFileName)
	return xslices.Filter(notices, notice.isRecent)
}

func (n notifier) writeNotices(notices []notice) {
	if err := statefile.Write(n.noticesDir(), noticesFileName, notices); err != nil {
		n.env.Warn(noticesFileName + " cannot be written: " + err.Error())
	}
}

// sendFailure reports the error of a run, because silence would mean that nothing has changed. It returns that error.
// The five-minute timer does so once a day, and then also speaks for the daily run.
func (n notifier) sendFailure(ctx context.Context, failure error) error {
	if isExitStatus(failure) || len(n.config.Channels) == 0 {
		return failure
	}

	_, configErr := config.Load(n.env.Suite, n.job.ConfigPaths...)
	message := notify.FailureMessage(failure, configErr != nil)
	notices := n.readNotices()

	var deliveries []*notify.Delivery
	for _, channel := range n.config.Channels {
		isRepetition := slices.ContainsFunc(notices, func(sent notice) bool {
			isSameFailure := n.opts.isOutagesRun() || sent.Timer == notify.OutagesTimer && configErr != nil
			return sent.Receiver == channel.ID && sent.DeadChannel == "" && isSameFailure
		})
		if !isRepetition {
			deliveries = append(deliveries, &notify.Delivery{Channel: channel, Message: message})
		}
	}
	if len(deliveries) == 0 {
		return failure
	}

	n.deliver(ctx, deliveries)
	for _, delivery := range deliveries {
		if delivery.Err == nil {
			notices = append(notices, notice{Receiver: delivery.Channel.ID, Timer: n.opts.timer(), Sent: time.Now()})
		}
	}
	n.writeNotices(notices)
	return failure
}

// tellOfDeadChannels tells the other channels of the deliveries that have failed, unless they know. The run has finished,
// so it also forgets the failures of earlier ones. Only the five-minute timer can show that its own have ended.
func (n notifier) tellOfDeadChannels(ctx context.Context, attempted []*notify.Delivery) {
	if len(n.config.Channels) == 0 {
		return
	}

	hasFailed := map[string]bool{}
	for _, delivery := range attempted {
		hasFailed[delivery.Channel.ID] = delivery.Err != nil
	}

	stored := n.readNotices()
	notices := xslices.Filter(stored, func(sent notice) bool {
		if sent.DeadChannel == "" {
			return sent.Timer == notify.OutagesTimer && !n.opts.isOutagesRun()
		}
		isDead, wasTried := hasFailed[sent.DeadChannel]
		return isDead || !wasTried
	})

	failed := failedDeliveries(attempted)
	var deliveries []*notify.Delivery
	for _, channel := range n.config.Channels {
		knowsOf := func(dead *notify.Delivery) bool {
			return slices.ContainsFunc(notices, func(sent notice) bool { return sent.Receiver == channel.ID && sent.DeadChannel == dead.Channel.ID })
		}
		if !hasFailed[channel.ID] && !xslices.All(failed, knowsOf) {
			deliveries = append(deliveries, &notify.Delivery{Channel: channel, Message: notify.DeadChannelsMessage(failed)})
		}
	}

	n.deliver(ctx, deliveries)
	for _, delivery := range deliveries {
		for _, dead := range failed {
			if delivery.Err == nil {
				notices = append(notices, notice{Receiver: delivery.Channel.ID, DeadChannel: dead.Channel.ID, Sent: time.Now()})
			}
		}
	}

	if !slices.Equal(notices, stored) {
		n.writeNotices(notices)
	}
}
