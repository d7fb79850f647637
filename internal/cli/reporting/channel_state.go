package reporting

// This file keeps track of what each channel has received.

import (
	"carbonio-check/history"
	"carbonio-check/internal/cli/notify"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
)

// channelStateDir is the directory, below the state directory, that has a store for each channel. The store holds the
// last run that the channel is up to date with. So a channel that is new, or that has failed for days, gets what it has
// missed, and neither another channel nor a run by hand can use up its news.
const channelStateDir = "notified"

// lockChannels keeps two timers from telling the recipients the same. The store that it returns stays empty.
func (n notifier) lockChannels() (*runStore, error) {
	return n.state.subdir(channelStateDir).openStore()
}

// readChannelState returns the last run that the channel knows of. It returns the zero Run with an error.
func (n notifier) readChannelState(channel notify.Channel, result report.Report) (history.Run, error) {
	store, err := n.state.subdir(channelStateDir).subdir(channel.ID).openStore()
	if err != nil {
		return history.Run{}, err
	}
	defer store.close()

	run, _, err := store.lastComparableRun(result, n.opts.Invocation.Machine.Fingerprint)
	return run, err
}

func (n notifier) writeChannelState(channel notify.Channel, run history.Run) error {
	run.Machine = n.opts.Invocation.Machine.Fingerprint
	run.Measured = nil

	store, err := n.state.subdir(channelStateDir).subdir(channel.ID).openStore()
	if err != nil {
		return err
	}
	defer store.close()
	return store.write((*history.Store).Replace, run)
}

// A channelUpdate takes one channel from the last run that it knows of to the current one.
type channelUpdate struct {
	channel           notify.Channel
	previous, current history.Run
	changes           []report.Change
	// readErr is set if the channel's state is unusable. Every problem then counts as new.
	readErr error
	// delivery is nil if there is no news for the channel.
	delivery *notify.Delivery
}

// compareWithChannels compares the report with the state of each channel.
func (n notifier) compareWithChannels(result report.Report) []*channelUpdate {
	return xslices.Map(n.config.Channels, func(channel notify.Channel) *channelUpdate {
		previous, err := n.readChannelState(channel, result)
		current, changes := previous.Advance(result, n.rules(result))
		return &channelUpdate{channel: channel, previous: previous, current: current, changes: changes, readErr: err}
	})
}

// composeDelivery returns the message with the update's news, or nil if there is none.
func (n notifier) composeDelivery(update *channelUpdate, result report.Report) *notify.Delivery {
	var note string
	if update.readErr != nil {
		warning := "all problems count as new for " + update.channel.Name + ": " + update.readErr.Error()
		n.env.Warn(warning)
		note = "Note: " + warning
	}

	message, hasNews := notify.Compose(notify.Update{Report: result, Changes: update.changes, Open: update.current.OpenIncidents(), Note: note})
	if !hasNews {
		return nil
	}
	return &notify.Delivery{Channel: update.channel, Message: message}
}

func (n notifier) recordUpdate(update *channelUpdate) {
	run := update.current
	if update.delivery != nil && update.delivery.Err != nil {
		run = run.WithChangesUndelivered(update.previous)
	}

	if err := n.writeChannelState(update.channel, run); err != nil {
		n.env.Warn(update.channel.Name + ": " + err.Error())
	}
}
