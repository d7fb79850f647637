// Package journal reads a bounded part of systemd's journal, and reports what that part covers.
package journal

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xtime"
)

// A Query selects the newest entries of the journal.
type Query struct {
	// Unit limits the entries to those of a systemd unit, if it is set.
	Unit string
	// Matches are further conditions, such as "_TRANSPORT=kernel".
	Matches []string
	// Period limits the age of the entries, unless it is 0.
	Period time.Duration
	// ThisBoot limits the entries to those since the last boot.
	ThisBoot bool
	// MaxEntries is required.
	MaxEntries int
	// IsPrecise gives the times in microseconds.
	IsPrecise bool
}

// An Entry is one message of the journal.
type Entry struct {
	// At is zero if the time cannot be parsed.
	At time.Time
	// Text is the entry as "journalctl -o short-iso" prints it. Each of its lines ends with a newline.
	Text string
}

// An Excerpt holds the newest entries that match a query.
type Excerpt struct {
	// Entries are sorted from the oldest to the newest.
	Entries []Entry
	// IsCut is set if a limit on the number or the size of the entries was reached, so that older ones may be missing.
	IsCut bool
}

// Program is the command that reads the journal.
const Program = "journalctl"

type freshKey struct{}

// Fresh returns a context under which a query is run again, although the run has its answer.
func Fresh(ctx context.Context) context.Context { return context.WithValue(ctx, freshKey{}, true) }

// NeedsFresh reports whether the context is from [Fresh].
func NeedsFresh(ctx context.Context) bool { return ctx.Value(freshKey{}) != nil }

// Read returns the entries that match the query. journalctl reports no error to a user who may read only a part of the
// journal, so only root can conclude anything from a missing entry.
func Read(ctx context.Context, host checks.Host, query Query) (Excerpt, error) {
	output, err := host.Run(ctx, Program, query.args()...)

	// A command that exceeds the size limit returns an error, together with the start of its output.
	_, hasFailed := errors.AsType[*checks.ExitError](err)
	isTooLarge := err != nil && !hasFailed && ctx.Err() == nil && strings.Contains(output, "\n")
	switch {
	case isTooLarge:
		output = output[:strings.LastIndex(output, "\n")+1]
	case err != nil:
		return Excerpt{}, err
	}

	entries := parseEntries(output)
	slices.Reverse(entries)
	return Excerpt{Entries: entries, IsCut: isTooLarge || len(entries) >= query.MaxEntries}, nil
}

// args returns the arguments of journalctl. The newest entry comes first, so that a limit drops the oldest ones.
// Without -r, systemd 252 combines --since and -n to the oldest entries of the period.
func (q Query) args() []string {
	var args []string
	if q.Unit != "" {
		args = append(args, "-u", q.Unit)
	}
	if q.Period != 0 {
		args = append(args, "--since", "-"+xtime.Format(q.Period))
	}
	if q.ThisBoot {
		args = append(args, "-b")
	}

	format := "short-iso"
	if q.IsPrecise {
		format += "-precise"
	}
	args = append(args, "-r", "-n", strconv.Itoa(q.MaxEntries), "-o", format, "-q", "--no-pager")
	return append(args, q.Matches...)
}

// parseEntries splits the output of journalctl, which indents all lines of a message but the first.
func parseEntries(output string) []Entry {
	var entries []Entry
	var text strings.Builder
	for line := range strings.Lines(output) {
		if len(entries) == 0 || !strings.HasPrefix(line, " ") {
			entries = append(entries, Entry{At: parseTime(line)})
			text.Reset()
		}

		text.WriteString(strings.TrimSuffix(line, "\n") + "\n")
		entries[len(entries)-1].Text = text.String()
	}
	return entries
}

// parseTime returns the time that starts a line, or the zero time. Newer versions of systemd write a colon in the offset.
func parseTime(line string) time.Time {
	timestamp, _, _ := strings.Cut(line, " ")
	at, err := time.Parse("2006-01-02T15:04:05-0700", timestamp)
	if err != nil {
		at, _ = time.Parse(time.RFC3339, timestamp)
	}
	return at
}

// Text returns all entries, from the oldest to the newest.
func (e Excerpt) Text() string {
	var text strings.Builder
	for _, entry := range e.Entries {
		text.WriteString(entry.Text)
	}
	return text.String()
}

// Covered returns how long before now the oldest entry was logged. An excerpt that is cut covers only that period.
func (e Excerpt) Covered(now time.Time) time.Duration {
	for _, entry := range e.Entries {
		if !entry.At.IsZero() {
			return max(0, now.Sub(entry.At))
		}
	}
	return 0
}
