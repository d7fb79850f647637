package journal

// This file divides the journal of a unit into the unit's runs, by the messages that systemd logs about it. Their
// wording is that of systemd 239 to 255 (src/core/job.c, service.c and unit.c).

import (
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/x/lazyregexp"
)

// A Run is the part of a unit's journal from one start to the next. The last words of a program may reach the journal
// after systemd's report of its end, so they belong to the run too.
type Run struct {
	Entries []Entry
	// Began is when systemd began to start the unit. It is zero if the excerpt does not reach back that far.
	Began time.Time
	// Ready is when the unit became active. It is zero if it never did, or if the excerpt does not show it.
	Ready time.Time
	// Ended is zero if the unit is still running.
	Ended     time.Time
	HasFailed bool
	// IsRetried is set if systemd has restarted the unit by itself after this run.
	IsRetried bool
}

// Uptime returns for how long a run that has ended was active.
func (r Run) Uptime() time.Duration {
	if r.Ready.IsZero() {
		return 0
	}
	return r.Ended.Sub(r.Ready)
}

var (
	// entryPrefixPattern matches the time, the host and the program with which an entry starts.
	entryPrefixPattern = lazyregexp.New(`^\S+ \S+ ([^\s:]+): ?`)

	failurePattern = lazyregexp.New(`^\S+: (?:Failed with result |(?:Main|Control) process exited, code=\w+,? status=[1-9])`)
	endPattern     = lazyregexp.New(`^(?:Stopped |\S+: (?:Deactivated successfully|Succeeded))`)
)

// Message returns the entry without its time, host and program.
func (e Entry) Message() string {
	return strings.TrimSpace(e.Text[len(entryPrefixPattern.FindString(e.Text)):])
}

// IsFromSystemd reports whether the service manager logged the entry about a unit.
func (e Entry) IsFromSystemd() bool {
	prefix := entryPrefixPattern.FindStringSubmatch(e.Text)
	return prefix != nil && prefix[1] == "systemd[1]"
}

// Runs returns the runs in the excerpt of a unit's journal, from the oldest to the newest.
// A start that systemd refused because of the unit's start limit is no run.
func (e Excerpt) Runs() []Run {
	var runs []Run
	for _, entry := range e.Entries {
		var event string
		if entry.IsFromSystemd() {
			event = entry.Message()
		}

		// A unit of the type "simple" is "Started" without "Starting".
		isStarting, isReady := strings.HasPrefix(event, "Starting "), strings.HasPrefix(event, "Started ")
		switch {
		case isStarting, isReady && (len(runs) == 0 || !runs[len(runs)-1].isStarting()):
			runs = beginRun(runs, entry.At)
		case len(runs) == 0:
			runs = append(runs, Run{})
		}

		run := &runs[len(runs)-1]
		run.Entries = append(run.Entries, entry)
		switch {
		case isReady:
			run.Ready = entry.At
		case strings.Contains(event, ": Scheduled restart job"):
			run.IsRetried = true
		case !run.Ended.IsZero():
		case failurePattern.MatchString(event):
			run.Ended, run.HasFailed = entry.At, true
		case endPattern.MatchString(event):
			run.Ended = entry.At
		}
	}
	return runs
}

// beginRun appends a run that systemd reported to begin at the given time. The first words of its program may have
// reached the journal just before that report.
func beginRun(runs []Run, at time.Time) []Run {
	run := Run{Began: at}
	if len(runs) == 0 {
		return []Run{run}
	}

	previous := &runs[len(runs)-1]
	first := len(previous.Entries)
	for i, entry := range slices.Backward(previous.Entries) {
		if entry.IsFromSystemd() || !entry.At.After(previous.Ended) || at.Sub(entry.At) > time.Second {
			break
		}
		first, run.Began = i, entry.At
	}

	run.Entries = slices.Clone(previous.Entries[first:])
	previous.Entries = previous.Entries[:first]
	return append(runs, run)
}

func (r Run) isStarting() bool { return !r.Began.IsZero() && r.Ready.IsZero() && r.Ended.IsZero() }
