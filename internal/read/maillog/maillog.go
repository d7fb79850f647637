// Package maillog reads this host's lines of the mail log, from the syslog daemon's files or from the journal.
package maillog

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/logtail"
)

const (
	// Path is the file to which Carbonio's zmsyslogsetup makes rsyslog write, on Ubuntu and RHEL, even if there is a
	// central log host.
	Path = programs.MailLog
	// MaxBytes is the size of the log's end, with its rotated files, in which this host's last Postfix line must be.
	MaxBytes = 16 << 20
	// maxWriteDelay is the time within which a syslog daemon writes a line.
	maxWriteDelay = 2 * time.Second
)

// Paths lists the files that may hold the mail log. Until zmsyslogsetup has run, mail is logged to the operating
// system's own file.
var Paths = []string{Path, "/var/log/mail.log", "/var/log/maillog"}

// Coverage says which part of the mail log was read.
type Coverage struct {
	logtail.Coverage
	// Path is the file that was read. It is empty if the latest lines are from the journal, or if the log is no evidence.
	Path          string
	IsFromJournal bool
}

// HasLines reports whether the log is evidence. It is none if it has no Postfix line of the period, or has stopped.
func (c Coverage) HasLines() bool { return c.Path != "" || c.IsFromJournal }

// Read calls visit for this host's lines of the period before now, from the oldest to the newest.
// It reads the file in which Postfix's lines go on longest, and then the journal if they go on there.
func Read(ctx context.Context, host checks.Host, now time.Time, period time.Duration, maxBytes int64, visit func(Line)) (Coverage, error) {
	file, err := openLatestFile(ctx, host, Paths, logtail.Query{Now: now, Period: period, MaxBytes: maxBytes})
	defer file.close()

	gap := file.findGap(ctx, host, now, min(period, gapPeriod))
	if gap.isOverdue && gap.IsInJournal {
		if lines, isCut := readJournalSince(ctx, host, file.last, now, period); len(lines) > 0 {
			return file.scanWithJournal(ctx, lines, isCut, visit)
		}
	}

	switch {
	case !file.coverage.HasLines():
		return file.coverage, err
	case gap.isOverdue:
		return Coverage{}, nil
	}

	file.coverage.Coverage, err = file.log.Scan(ctx, parsing(visit))
	return file.coverage, err
}

// scanWithJournal calls visit for the file's lines, and then for the later ones from the journal. If those are cut, it
// leaves out the file, because the period must have no gap.
func (f logFile) scanWithJournal(ctx context.Context, later []Line, isCut bool, visit func(Line)) (Coverage, error) {
	covered := logtail.Coverage{Start: later[0].At.UTC(), IsCut: isCut}
	if f.coverage.HasLines() && !isCut {
		var err error
		if covered, err = f.log.Scan(ctx, parsing(visit)); err != nil {
			return Coverage{}, err
		}
	}

	for _, line := range later {
		line.expand(visit)
	}
	return Coverage{Coverage: covered, IsFromJournal: true}, nil
}

// A logFile is one of Paths, with its rotated files.
type logFile struct {
	log      *logtail.Log
	coverage Coverage
	// last is this host's last Postfix line in the period.
	last Line
	// end is the time after which a missing line shows that the log has stopped. It is later than last if the file was
	// rotated, emptied or edited since.
	end time.Time
}

// openLatestFile returns the file with the latest Postfix line. Of those that end alike, it returns the first.
// The error is that of the first file that cannot be read, and matters only if no other has lines.
func openLatestFile(ctx context.Context, host checks.Host, paths []string, query logtail.Query) (logFile, error) {
	var latest logFile
	var firstErr error
	query.CutStamp = logtail.CutSyslogStamp

	for _, path := range paths {
		after := latest.end.Add(maxWriteDelay)
		info, err := fs.Stat(host.Files, strings.TrimPrefix(path, "/"))
		if latest.coverage.HasLines() && (err != nil || info.ModTime().Before(after)) {
			continue
		}

		query.Path = path
		file, err := openFile(ctx, host, query)
		if firstErr == nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, logtail.ErrNotRegular) {
			firstErr = err
		}

		if err == nil && !file.last.At.IsZero() && (!latest.coverage.HasLines() || file.last.At.After(after)) {
			latest, file = file, latest
		} else if !latest.coverage.HasLines() {
			if file.coverage.Omission != "" {
				latest.coverage.Coverage = file.coverage.Coverage
			}
			latest.coverage.IsCut = latest.coverage.IsCut || file.coverage.IsCut
			latest.end = slices.MaxFunc([]time.Time{latest.end, file.end}, time.Time.Compare)
		}
		file.close()
	}
	return latest, firstErr
}

// openFile returns a file that the caller must close, also after an error.
func openFile(ctx context.Context, host checks.Host, query logtail.Query) (logFile, error) {
	file, err := openEnd(ctx, host, query, logtail.EndBytes)
	if err != nil || !file.last.At.IsZero() || !file.coverage.IsCut {
		return file, err
	}

	// Other programs, or other hosts, have written all the last lines.
	file.close()
	return openEnd(ctx, host, query, MaxBytes)
}

func openEnd(ctx context.Context, host checks.Host, query logtail.Query, endBytes int64) (logFile, error) {
	log, err := logtail.OpenEnd(ctx, host.Files, query, endBytes)
	if err != nil {
		return logFile{}, err
	}
	file := logFile{log: log, coverage: Coverage{Path: query.Path}}

	ownNames, err := findOwnNames(ctx, host, log)
	if err != nil {
		return file, err
	}
	file.coverage.Coverage, err = log.Date(ctx, func(rest string) bool {
		name, _, _ := strings.Cut(rest, " ")
		return slices.Contains(ownNames, shortHostName(name))
	})
	if err != nil {
		return file, err
	}

	var lastOfAny time.Time
	err = log.ScanEnd(ctx, parsing(func(line Line) {
		lastOfAny = line.At
		if line.IsFromPostfix() && !line.At.Before(file.last.At) {
			file.last = line
		}
	}))

	switch {
	case IsDiskFull(ctx, host):
		// A write that fails still changes the modification time.
		file.end = file.last.At
	case log.Modified().Sub(lastOfAny) > maxWriteDelay:
		file.end = log.Modified()
	default:
		file.end = cmp.Or(file.last.At, file.coverage.Start)
	}
	return file, err
}

// IsDiskFull reports whether the log's file system has no space or no inodes left.
func IsDiskFull(ctx context.Context, host checks.Host) bool {
	const minFreeBytes = 1 << 20

	usage, err := host.Machine.Usage(ctx, "/var/log")
	return err == nil && usage.Total > 0 && (usage.Free < minFreeBytes || usage.Inodes > 0 && usage.InodesFree == 0)
}

// parsing returns a function that parses a line of a file, and passes it to visit.
func parsing(visit func(Line)) func(logtail.Line) {
	return func(line logtail.Line) {
		if !line.IsContinuation {
			parseLine(line.At, line.Rest).expand(visit)
		}
	}
}

func (f logFile) close() {
	if f.log != nil {
		f.log.Close()
	}
}
