package maillog

// This file reads the mail log from the journal, which gets each line before the syslog daemon does.

import (
	"context"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/read/journal"
)

const (
	// MaxJournalEntries limits how much is read from the journal.
	MaxJournalEntries = 30_000
	// comparedEntries is the number of the journal's newest entries that are compared with a file.
	comparedEntries = 200
	// maxJournalTime limits each query, so that a slow journal leaves time to read the file.
	maxJournalTime = 5 * time.Second
)

// journalMatches selects the facility "mail", and the mail programs that use another.
var journalMatches = []string{"SYSLOG_FACILITY=2", "+", "SYSLOG_IDENTIFIER=saslauthd", "SYSLOG_IDENTIFIER=amavis"}

// readJournalAfter returns the journal's lines of the period, if Postfix went on after the last line of a file.
func readJournalAfter(ctx context.Context, host checks.Host, last Line, now time.Time, period time.Duration) ([]Line, Coverage) {
	newest, _ := readJournal(ctx, host, period, comparedEntries)
	isMissing := func(line Line) bool {
		isDue := last.At.IsZero() || now.Sub(line.At) > maxWriteDelay
		return line.IsFromPostfix() && line.At.Sub(last.At) > maxWriteDelay && isDue
	}
	if !slices.ContainsFunc(newest, isMissing) {
		return nil, Coverage{}
	}

	lines, isCut := readJournal(ctx, host, period, MaxJournalEntries)
	if len(lines) == 0 {
		lines, isCut = newest, true
	}

	coverage := Coverage{IsFromJournal: true}
	coverage.Start = lines[0].At.UTC()
	coverage.IsCut = isCut
	return lines, coverage
}

// readJournal returns the newest lines of the period. It returns none if the journal cannot be read.
func readJournal(ctx context.Context, host checks.Host, period time.Duration, maxEntries int) (lines []Line, isCut bool) {
	ctx, cancel := context.WithTimeout(ctx, maxJournalTime)
	defer cancel()

	excerpt, _ := journal.Read(ctx, host, journal.Query{Matches: journalMatches, Period: period, MaxEntries: maxEntries})
	for _, entry := range excerpt.Entries {
		text, _, _ := strings.Cut(entry.Text, "\n")
		if _, rest, _ := strings.Cut(text, " "); !entry.At.IsZero() {
			lines = append(lines, parseLine(entry.At, rest))
		}
	}
	return lines, excerpt.IsCut
}
