package maillog

// This file finds out whether Postfix has gone on after the end of the log's files.

import (
	"context"
	"io/fs"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/read/journal"
	"carbonio-check/internal/read/logtail"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/internal/x/xtime"
)

const (
	// activeQueueDir changes whenever Postfix starts or ends a delivery, which it always logs.
	activeQueueDir = "opt/zextras/data/postfix/spool/active"
	// usualWriteDelay is the time within which a syslog daemon writes a line, unless it is busy.
	usualWriteDelay = 250 * time.Millisecond
	// gapPeriod is how far back [FindGap] looks.
	gapPeriod = 24 * time.Hour
)

// A Gap is activity of Postfix that the log's files lack. The zero value means that there is no sign of any.
type Gap struct {
	// LastLine is the time of the last Postfix line in the files, or zero if they have no recent one.
	LastLine time.Time
	// LastActivity is the time of the latest activity that they lack.
	LastActivity time.Time
	// IsInJournal is set if the journal has the missing lines.
	IsInJournal bool
	// HasOnlySessions is set if those lines show only that clients came and went.
	HasOnlySessions bool

	// isOverdue is set unless the missing lines may be on their way to the file.
	isOverdue bool
}

// FindGap returns what the files lack. It gives the syslog daemon time to catch up.
// If rsyslog is told to write one of the files, another is no substitute, because Carbonio's tools read only that one.
func FindGap(ctx context.Context, host checks.Host) (Gap, error) {
	ctx = journal.Fresh(ctx) // The run's own connections may be the only lines that are missing.

	paths := Paths
	hasOtherDaemon, _ := host.Exists(SyslogNGPath)
	if wanted := ReadRsyslogRules(host).File; wanted != "" && !hasOtherDaemon {
		paths = []string{wanted}
	}

	gap, err := findCurrentGap(ctx, host, paths, time.Now())
	if err != nil || gap.LastActivity.IsZero() {
		return gap, err
	}

	if !xtime.Sleep(ctx, maxWriteDelay) {
		return Gap{}, ctx.Err()
	}
	later, err := findCurrentGap(ctx, host, paths, time.Now())
	if later.LastLine.After(gap.LastLine) {
		return Gap{}, err
	}
	return later, err
}

func findCurrentGap(ctx context.Context, host checks.Host, paths []string, now time.Time) (Gap, error) {
	file, err := openLatestFile(ctx, host, paths, logtail.Query{Now: now, Period: gapPeriod, MaxBytes: MaxBytes})
	defer file.close()
	if err != nil && !file.coverage.HasLines() {
		return Gap{}, err
	}

	return file.findGap(ctx, host, now, gapPeriod), nil
}

// findGap returns what the file lacks. The queue is the witness if the journal lacks the lines too.
func (f logFile) findGap(ctx context.Context, host checks.Host, now time.Time, period time.Duration) Gap {
	newest, isCut := readJournal(ctx, host, period, comparedEntries)
	logged := xslices.Filter(newest, Line.IsFromPostfix)

	// rsyslog may hold back a line that repeats the last one.
	missing := xslices.Filter(linesAfter(logged, f.last), func(line Line) bool {
		return line.At.After(f.end) && line.Message != f.last.Message
	})
	if len(missing) > 0 {
		return Gap{
			LastLine:        f.last.At,
			LastActivity:    missing[len(missing)-1].At,
			IsInJournal:     true,
			HasOnlySessions: xslices.All(missing, Line.isAboutSession),
			isOverdue:       now.Sub(missing[0].At) > usualWriteDelay || f.end.IsZero() || isCut && len(missing) == len(logged),
		}
	}

	queue, err := fs.Stat(host.Files, activeQueueDir)
	if err != nil {
		return Gap{}
	}

	changed := queue.ModTime()
	if changed.Sub(f.end) <= maxWriteDelay || now.Sub(changed) > period || !isPostfixRunning(ctx, host) {
		return Gap{}
	}
	return Gap{LastLine: f.last.At, LastActivity: changed, isOverdue: now.Sub(changed) > maxWriteDelay}
}

// isAboutSession reports whether the line is from one of the programs that serve clients, and is about no message.
func (l Line) isAboutSession() bool {
	isServer := func(name string) bool { return strings.HasSuffix(l.Program, "/"+name) }
	return slices.ContainsFunc([]string{"smtpd", "postscreen", "anvil"}, isServer) && !strings.Contains(l.Message, ": client=")
}

// isPostfixRunning reports whether the queue manager runs. Otherwise an installation or a restore has changed the queue.
func isPostfixRunning(ctx context.Context, host checks.Host) bool {
	processes, _ := host.Machine.Processes(ctx)
	return slices.ContainsFunc(processes, func(process checks.Process) bool { return process.Name == "qmgr" })
}
