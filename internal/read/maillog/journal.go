package maillog

// This file reads the mail log from the journal, which gets each line before the syslog daemon does.

import (
	"context"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/read/journal"
	"carbonio-check/internal/x/xslices"
)

const (
	// maxJournalEntries is more than fits into the output of a command, which is the real limit.
	maxJournalEntries = 20_000
	// comparedEntries is the number of the journal's newest entries that are compared with a file.
	comparedEntries = 200
	// maxJournalTime limits each query, so that a slow journal leaves time to read the file.
	maxJournalTime = 5 * time.Second
)

// journalMatches selects the facility "mail", and the mail programs that use another.
var journalMatches = []string{"SYSLOG_FACILITY=2", "+", "SYSLOG_IDENTIFIER=saslauthd", "SYSLOG_IDENTIFIER=amavis"}

// readJournalSince returns the lines of the period that are later than last. isCut is set if the first ones are missing.
func readJournalSince(ctx context.Context, host checks.Host, last Line, now time.Time, period time.Duration) (lines []Line, isCut bool) {
	missed := min(now.Sub(last.At), period-time.Minute).Round(time.Second) + time.Minute
	all, isCut := readJournal(ctx, host, missed, maxJournalEntries)

	lines = linesAfter(all, last)
	return lines, isCut && len(lines) == len(all)
}

// linesAfter returns the journal's lines that follow a line of a file. The two stamp a line a moment apart, so it is
// recognized by its text.
func linesAfter(lines []Line, last Line) []Line {
	latest := last.At.Add(usualWriteDelay)
	if last.At.Nanosecond() == 0 {
		latest = latest.Add(time.Second) // The file has only whole seconds.
	}

	for i, line := range slices.Backward(lines) {
		if line.PID == last.PID && line.Message == last.Message && line.At.Before(latest) {
			return lines[i+1:]
		}
	}
	return xslices.Filter(lines, func(line Line) bool { return line.At.Sub(last.At) > maxWriteDelay })
}

// readJournal returns the newest lines of the period. It returns none if the journal cannot be read.
func readJournal(ctx context.Context, host checks.Host, period time.Duration, maxEntries int) (lines []Line, isCut bool) {
	if host.Run == nil {
		return nil, false
	}

	ctx, cancel := context.WithTimeout(ctx, maxJournalTime)
	defer cancel()

	excerpt, _ := journal.Read(ctx, host, journal.Query{Matches: journalMatches, Period: period, MaxEntries: maxEntries, IsPrecise: true})
	for _, entry := range excerpt.Entries {
		text, _, _ := strings.Cut(entry.Text, "\n")
		if _, rest, _ := strings.Cut(text, " "); !entry.At.IsZero() {
			lines = append(lines, parseLine(entry.At, rest))
		}
	}
	return lines, excerpt.IsCut
}
