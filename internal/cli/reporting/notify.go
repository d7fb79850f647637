package reporting

import (
	"context"
	"errors"
	"path/filepath"
	"strings"

	"carbonio-check/history"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/notify"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
)

// channelStateDir is the directory, below the state directory, that has a store for each channel. The store holds the
// last run that the channel is up to date with. So a channel that is new, or that has failed for days, gets what it has
// missed, and neither another channel nor a run by hand can use up its news.
const channelStateDir = "notified"

// PublishAndNotify calls run, which makes a report and publishes it. With --notify, it then sends each configured
// channel its changes, and the error if there was one. A failed delivery overrides the exit status of the verdict.
func PublishAndNotify(
	ctx context.Context, env app.Env, opts Options, configPaths []string, run func(*Publisher) error,
) error {
	var channels []notify.Channel
	if opts.Notify {
		var err error
		if channels, err = config.LoadChannels(env.Suite, configPaths); err != nil {
			return err
		}
	}

	isDelivered := true
	publisher, err := NewPublisher(env, opts)
	if err == nil {
		defer publisher.Close()
		err = run(publisher)
		isDelivered = publisher.notifyOfChanges(ctx, channels)
	}

	if _, isVerdict := errors.AsType[app.ExitStatus](err); err != nil && !isVerdict {
		notifyOfFailure(ctx, env, channels, err)
		return err
	}
	if !isDelivered {
		return app.ExitCannotRun
	}
	return err
}

// notifyOfFailure reports the error of a run, because silence would mean that nothing has changed.
func notifyOfFailure(ctx context.Context, env app.Env, channels []notify.Channel, failure error) {
	for _, channel := range channels {
		if err := channel.Send(ctx, notify.NewFailureMessage(failure)); err != nil {
			env.Warn(err.Error())
		}
	}
}

// notifyOfChanges reports whether every delivery succeeded. An interrupted run leaves its changes to the next one.
func (p *Publisher) notifyOfChanges(ctx context.Context, channels []notify.Channel) bool {
	if p.published == nil || p.published.Run.Interrupted {
		return true
	}

	isDelivered := true
	for _, channel := range channels {
		if err := p.updateChannel(ctx, channel, *p.published); err != nil {
			p.env.Warn(err.Error())
			isDelivered = false
		}
	}
	return isDelivered
}

// updateChannel sends the changes that the channel has not received, and then records them as delivered.
// If the channel's state is unusable, every problem counts as new.
func (p *Publisher) updateChannel(ctx context.Context, channel notify.Channel, result report.Report) error {
	var previous history.Run
	store, stateErr := history.Open(filepath.Join(p.opts.StateDir, channelStateDir, channel.ID))
	if stateErr == nil {
		defer store.Close()
		previous, _, stateErr = store.LastComparableRun(result, p.opts.Invocation.Machine.Fingerprint)
	}

	var details strings.Builder
	if stateErr != nil {
		warning := "all problems count as new for " + channel.Name + ": " + stateErr.Error()
		p.env.Warn(warning)
		details.WriteString("Note: " + warning + "\n\n")
	}

	current, changes := previous.Advance(result, p.opts.RemindAfter)
	if len(changes) > 0 {
		page := terminal.Terminal{Width: terminal.DefaultWidth, Verbose: p.opts.Verbose}
		if err := report.WriteChanges(&details, result, previous.Told, changes, page); err != nil {
			return err
		}
		if err := channel.Send(ctx, notify.NewChangesMessage(p.env.Suite, result, changes, details.String())); err != nil {
			return err
		}
	}

	if store != nil {
		current.Machine = p.opts.Invocation.Machine.Fingerprint
		current.Measured = nil
		if err := store.Replace(current); err != nil {
			p.env.Warn(channel.Name + ": " + err.Error())
		}
	}
	return nil
}
