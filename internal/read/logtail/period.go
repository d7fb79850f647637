package logtail

// This file reads the lines of a period, whichever of a log's files they are in.

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/words/amount"
)

// EndBytes is the size of a log's end that usually shows its writer and its zone.
const EndBytes = 1 << 20

// maxLineLead is how far in the future a line may be and still count. A log grows while a probe runs.
const maxLineLead = 2 * time.Minute

// ErrUnknownZone is the error for a log whose stamps have no zone, and fit none.
var ErrUnknownZone = errors.New("its last line is later than its modification time")

// A Query selects the lines that were written to a log in the Period before Now.
type Query struct {
	// Path is the log's current file. Its rotated files are found beside it.
	// A path that ends in a slash is a directory, whose files follow each other in the order of their modification.
	Path string
	// Now is in the node's zone.
	Now time.Time
	// Period is zero to read no rotated file.
	Period time.Duration
	// MaxBytes limits the text of all files together. The newest lines count first.
	MaxBytes int64
	CutStamp StampCutter
}

func (q Query) since() time.Time { return q.Now.Add(-q.Period) }

// A Line is a line of a log, with the time at which it was written.
type Line struct {
	At time.Time
	// Text is the whole line, and Rest the part after its stamp.
	Text, Rest string
	// IsContinuation is set for a line without a stamp, as in a stack trace. It has the time of the line before it.
	IsContinuation bool
}

// Coverage is the part of a period for which all lines were read.
type Coverage struct {
	// Start is the start of the period, or a later time if the log begins later or is cut.
	Start time.Time `json:"start"`
	// IsCut is set if earlier lines of the period were not read, because of a limit or an unreadable rotated file.
	IsCut bool `json:"is_cut,omitempty"`
	// Omission is set if the log is cut at a rotated file. Releases up to 0.7.0 lack it.
	Omission Omission `json:",omitempty"`
}

// FormatPeriod returns the covered part of the period before now, as the words that follow "in the last".
// Examples are "hour", "9 minutes" and "24 hours".
func (c Coverage) FormatPeriod(now time.Time, period time.Duration) string {
	switch covered := min(now.Sub(c.Start).Round(time.Minute), period); {
	case covered <= time.Minute:
		return "minute"
	case covered == time.Hour:
		return "hour"
	default:
		return amount.Age(covered).String()
	}
}

// Read calls visit for each line of the period, from the oldest to the newest.
// If the log has no file, the error matches fs.ErrNotExist.
func Read(ctx context.Context, files fs.FS, query Query, visit func(Line)) (Coverage, error) {
	log, err := OpenEnd(ctx, files, query, EndBytes)
	if err != nil {
		return Coverage{}, err
	}
	defer log.Close()

	if _, err := log.Date(ctx, func(string) bool { return true }); err != nil {
		return Coverage{}, err
	}
	return log.Scan(ctx, visit)
}

// A Text is the end of a log.
type Text struct {
	Content string
	// Modified is when the last line was written, or zero if there is none.
	Modified time.Time
	IsCut    bool
	Omission Omission
}

// ReadText returns the current file, and the rotated files that were written in the period. It serves logs whose lines
// cannot all be dated, and ignores [Query.CutStamp].
func ReadText(ctx context.Context, files fs.FS, query Query) (Text, error) {
	log, err := OpenEnd(ctx, files, query, query.MaxBytes)
	if err != nil {
		return Text{}, err
	}
	defer log.Close()

	text := Text{IsCut: log.isCut, Omission: log.omission}
	for _, tail := range log.tails {
		content, err := tail.Text()
		if err != nil {
			return Text{}, err
		}
		if content != "" {
			text.Content += strings.TrimSuffix(content, "\n") + "\n"
			text.Modified = tail.Modified
		}
	}
	return text, nil
}

// A Log holds the end of a log, which is examined first, because it shows the writer and the zone. The lines before it are
// read only once, by [Log.Scan]. Most callers need only [Read].
type Log struct {
	query Query
	files fs.FS
	// older holds the rotated files before the tails, from the newest to the oldest.
	older  []rotatedFile
	opened int
	// tails is sorted from the oldest file to the newest.
	tails []*Tail
	// isWhole is set if the tails are known to reach back to the start of the period, and isCut if some text is left out.
	isWhole, isCut bool
	omission       Omission

	isOwn func(rest string) bool
	// times holds the time of each of the writer's lines that has a stamp.
	times []time.Time
	// first is the first of those lines that is not from the future.
	first datedStamp
}

// Close closes the files.
func (l *Log) Close() {
	for _, tail := range l.tails {
		tail.Close()
	}
}

// Modified returns the modification time of the newest file.
func (l *Log) Modified() time.Time { return l.tails[len(l.tails)-1].Modified }

// ScanUndated calls visit for the text after each stamp, whoever wrote the line and however old it is.
func (l *Log) ScanUndated(ctx context.Context, visit func(rest string)) error {
	return l.scanStamps(ctx, func(_ *Tail, _ Stamp, rest string) { visit(rest) })
}

func (l *Log) scanStamps(ctx context.Context, visit func(tail *Tail, stamp Stamp, rest string)) error {
	for _, tail := range l.tails {
		err := tail.Scan(ctx, func(text string) {
			if stamp, rest, ok := l.query.CutStamp(text, l.query.Now); ok {
				visit(tail, stamp, rest)
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Date finds out when the lines of one writer were written. isOwn recognizes them by the text after the stamp.
func (l *Log) Date(ctx context.Context, isOwn func(rest string) bool) (Coverage, error) {
	clock := Clock{Local: l.query.Now.Location()}
	var stamps []Stamp

	err := l.scanStamps(ctx, func(tail *Tail, stamp Stamp, rest string) {
		clock.LastLine = stamp
		clock.Modified = tail.Modified
		if isOwn(rest) {
			stamps = append(stamps, stamp)
		}
	})
	if err != nil {
		return Coverage{}, err
	}

	l.isOwn = isOwn
	l.times = clock.Date(stamps)
	if len(l.times) > 0 && latest(l.times).IsZero() {
		return Coverage{}, fmt.Errorf("the time zone of %s is unknown because %w", l.query.Path, ErrUnknownZone)
	}
	if i := slices.IndexFunc(l.times, l.isPast); i >= 0 {
		l.first = datedStamp{stamps[i], l.times[i]}
	}
	return l.findCoverage(l.first.at), nil
}

func (l *Log) findCoverage(firstLine time.Time) Coverage {
	start := l.query.Now
	if !firstLine.IsZero() {
		start = firstLine
	} else if !l.isCut && l.Modified().Before(start) {
		start = l.Modified()
	}

	if l.isWhole || !start.After(l.query.since()) {
		return Coverage{Start: l.query.since().UTC()}
	}
	return Coverage{Start: start.UTC(), IsCut: l.isCut, Omission: l.omission}
}

func (l *Log) isPast(at time.Time) bool { return !at.IsZero() && at.Sub(l.query.Now) <= maxLineLead }

// Scan calls visit for each of the writer's lines in the period, from the oldest to the newest. It follows [Log.Date], and may
// be called once.
func (l *Log) Scan(ctx context.Context, visit func(Line)) (Coverage, error) {
	coverage := l.findCoverage(l.first.at)
	if coverage.IsCut && !l.first.at.IsZero() {
		coverage = l.findCoverage(l.scanEarlier(ctx, visit))
	}
	return coverage, l.ScanEnd(ctx, visit)
}

// ScanEnd is like [Log.Scan] for only the end of the log, and may be repeated.
func (l *Log) ScanEnd(ctx context.Context, visit func(Line)) error {
	times, since := l.times, l.query.since()
	var at time.Time

	for _, tail := range l.tails {
		err := tail.Scan(ctx, func(text string) {
			_, rest, hasStamp := l.query.CutStamp(text, l.query.Now)
			switch {
			case !hasStamp:
				rest = text
			case l.isOwn(rest) && len(times) > 0:
				at, times = times[0], times[1:]
			default:
				at = time.Time{}
			}

			if l.isPast(at) && !at.Before(since) {
				visit(Line{At: at, Text: text, Rest: rest, IsContinuation: !hasStamp})
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}
