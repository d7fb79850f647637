package reporting

// This file keeps track of the alerts about carbonio-check itself that still await their OK.

import (
	"slices"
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
func (n notifier) configJob() string { return "-c " + n.state.identifyConfig(n.job.ConfigPaths) }

// commandJob stands for the runs of this command, which may fail while others work.
func (n notifier) commandJob() string { return n.job.Command + " " + n.configJob() }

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
