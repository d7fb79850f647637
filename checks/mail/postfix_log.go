package mail

// This file reads this host's Postfix lines from the mail log.

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/read/logtail"
)

// mailLogPaths lists the files that may hold the mail log, in the order in which they are tried.
// Carbonio's zmsyslogsetup makes rsyslog write to the first one on Ubuntu and RHEL, even if there is a central log
// host. Until that command has run, mail is logged to the operating system's own file.
var mailLogPaths = []string{mailLogPath, "/var/log/mail.log", "/var/log/maillog"}

const (
	// maxMailLogBytes limits how much is read from the end of a log, including its rotated file.
	maxMailLogBytes = 16 << 20
	// longestRetryInterval is the time within which Postfix retries, and therefore logs, every deferred message.
	// It is the default of maximal_backoff_time, 4000 seconds, with room for a slow queue run.
	longestRetryInterval = 2 * time.Hour
	// maxLineLead is how far in the future a line may be and still count. The log grows while a probe runs.
	maxLineLead = 2 * time.Minute
)

// logCoverage says which part of the mail log was read. Path is empty if there is no current log.
type logCoverage struct {
	Path string `json:"path"`
	// Start is the time of the first Postfix line that was read.
	Start time.Time `json:"start"`
	// IsCut is set if the log has earlier lines than those that were read. Releases up to 0.4.0 do not set it.
	IsCut bool `json:"is_cut,omitempty"`
}

// readMailLog calls visit for each recent Postfix line of this host, from the oldest to the newest.
//
// A file without a Postfix line in the last longestRetryInterval is ignored. Logging may have stopped, so such a file
// does not show that nothing was delivered.
func readMailLog(ctx context.Context, host checks.Host, now time.Time, visit func(logLine)) (logCoverage, error) {
	var firstErr error
	var unused logCoverage
	for _, path := range mailLogPaths {
		coverage, err := readLogWithPredecessor(ctx, host, path, now, visit)
		if coverage.Path != "" {
			return coverage, err
		}

		unused.IsCut = unused.IsCut || coverage.IsCut
		if firstErr == nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, logtail.ErrNotRegular) {
			firstErr = err
		}
	}
	return unused, firstErr
}

// readLogWithPredecessor calls visit for this host's Postfix lines in a log file, unless none of them is recent.
// If the file was rotated recently, they follow the lines of the rotated file.
func readLogWithPredecessor(
	ctx context.Context, host checks.Host, path string, now time.Time, visit func(logLine),
) (logCoverage, error) {
	log, err := openMailLog(ctx, host, path, now)
	if err != nil {
		return logCoverage{}, err
	}
	defer log.close()

	ownNames, err := findOwnLogNames(ctx, host, log)
	if err != nil {
		return logCoverage{}, err
	}
	times, err := log.datePostfixLines(ctx, ownNames)
	if err != nil {
		return logCoverage{}, err
	}
	if len(times) > 0 && !slices.ContainsFunc(times, func(at time.Time) bool { return !at.IsZero() }) {
		return logCoverage{}, fmt.Errorf("the time zone of %s is unknown because its last line is later than its modification time", path)
	}

	coverage := logCoverage{IsCut: log.tails[0].IsCut}
	isPast := func(at time.Time) bool { return !at.IsZero() && at.Sub(now) <= maxLineLead }
	if !slices.ContainsFunc(times, func(at time.Time) bool { return isPast(at) && now.Sub(at) <= longestRetryInterval }) {
		return coverage, nil
	}
	coverage.Path = path
	coverage.Start = times[slices.IndexFunc(times, isPast)].UTC()

	return coverage, log.scan(ctx, func(entry syslogEntry, _ *logtail.Tail) {
		if !entry.isPostfixOn(ownNames) || len(times) == 0 {
			return
		}
		if isPast(times[0]) {
			visit(entry.postfixLine(times[0]))
		}
		times = times[1:]
	})
}

// mailLog is the end of a log. It is read several times, so that its lines need not be held in memory.
type mailLog struct {
	// tails holds the rotated file, if there is a recent one, and then the current file.
	tails []*logtail.Tail
	now   time.Time
}

func openMailLog(ctx context.Context, host checks.Host, path string, now time.Time) (mailLog, error) {
	current, err := logtail.Open(ctx, host.Files, path, maxMailLogBytes)
	if err != nil {
		return mailLog{}, err
	}
	log := mailLog{tails: []*logtail.Tail{current}, now: now}

	if rotated := findRecentlyRotatedLog(host, path, now); rotated != "" && !current.IsCut {
		// The current file is useful alone, so an error from the rotated one is ignored.
		if earlier, err := logtail.Open(ctx, host.Files, rotated, maxMailLogBytes-current.Size()); err == nil {
			log.tails = []*logtail.Tail{earlier, current}
		}
	}
	return log, nil
}

func (l mailLog) close() {
	for _, tail := range l.tails {
		tail.Close()
	}
}

// findRecentlyRotatedLog returns the newest file that logrotate has made of the log, or "" if there is no recent one.
// Carbonio's configuration gives names such as carbonio.log-20260101.gz, and Ubuntu's gives mail.log.1.
func findRecentlyRotatedLog(host checks.Host, path string, now time.Time) string {
	names, _ := host.Glob(path + `[\-.][0-9]*`) // The error is ignored, because the rotated file is optional.

	newest := ""
	newestTime := now.Add(-longestRetryInterval)
	for _, name := range names {
		if info, err := fs.Stat(host.Files, name); err == nil && info.ModTime().After(newestTime) {
			newest = name
			newestTime = info.ModTime()
		}
	}
	return newest
}

// scan calls visit for the entries of all hosts and programs, each with its file.
func (l mailLog) scan(ctx context.Context, visit func(syslogEntry, *logtail.Tail)) error {
	for _, tail := range l.tails {
		err := tail.Scan(ctx, func(text string) {
			if entry, ok := parseSyslogEntry(text, l.now); ok {
				visit(entry, tail)
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// datePostfixLines returns when each Postfix line with one of the host names was written, or zero if that is unknown.
func (l mailLog) datePostfixLines(ctx context.Context, names []string) ([]time.Time, error) {
	clock := logtail.Clock{Local: l.now.Location()}
	var stamps []logtail.Stamp

	err := l.scan(ctx, func(entry syslogEntry, tail *logtail.Tail) {
		clock.LastLine = entry.stamp
		clock.Modified = tail.Modified
		if entry.isPostfixOn(names) {
			stamps = append(stamps, entry.stamp)
		}
	})
	return clock.Date(stamps), err
}
