package errorlines

// This file reads the recent lines of a log file.

import (
	"context"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/read/logtail"
	"carbonio-check/internal/x/lazyregexp"
)

const (
	maxFileBytes    = 1 << 20
	modificationLag = 100 * time.Millisecond
	// maxUndatedLines limits the lines that are taken from a file without times, such as the output of a JVM.
	maxUndatedLines = 100
)

// A File is the error log of a program.
type File struct {
	Path string
	// Program is the start of the program's syslog tag, if other programs write to the file too.
	Program string
}

var (
	isoTimePattern    = lazyregexp.New(`^\[?(\d{4})[-/](\d\d)[-/](\d\d)[T ]+(\d\d?:\d\d:\d\d)`)
	syslogTimePattern = lazyregexp.New(`^(?:[A-Z][a-z]{2} )?([A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d)`)
	// syslogPrefixPattern matches the time, the host and the tag with which rsyslog starts a line.
	syslogPrefixPattern = lazyregexp.New(`^(?:\d\S+|\w{3} [ \d]\d \S+) \S+ ([^\s:]+): ?`)
	// postfixToolPattern matches the tags of the commands that people and checks run. They fail because Postfix is down.
	postfixToolPattern = lazyregexp.New(`/(?:postqueue|postdrop|sendmail|postmap|postcat|postconf)\[`)
)

// readLines returns the program's lines that were written at or after since.
func (f File) readLines(ctx context.Context, host checks.Host, since time.Time) []string {
	tail, err := logtail.Open(ctx, host.Files, strings.TrimPrefix(f.Path, "/"), maxFileBytes)
	if err != nil {
		return nil
	}
	defer tail.Close()

	// The kernel dates a file by a coarse clock, which lags a little.
	period := tail.Modified.Add(modificationLag).Sub(since)
	if period < 0 {
		return nil
	}
	text, err := tail.Text()
	if err != nil {
		return nil
	}

	lines := keepLastPeriod(strings.Split(text, "\n"), period)
	if f.Program == "" {
		return lines
	}

	var own []string
	for _, line := range lines {
		prefix := syslogPrefixPattern.FindStringSubmatch(line)
		if prefix != nil && strings.HasPrefix(prefix[1], f.Program) && !postfixToolPattern.MatchString(prefix[1]) {
			own = append(own, line[len(prefix[0]):])
		}
	}
	return own
}

// keepLastPeriod returns the lines that are at most period older than the last one. The log's time zone does not matter.
func keepLastPeriod(lines []string, period time.Duration) []string {
	var last time.Time
	first := max(0, len(lines)-maxUndatedLines)
	for i, line := range slices.Backward(lines) {
		at, isDated := parseWallTime(line)
		switch {
		case !isDated:
			continue
		case last.IsZero():
			last = at
		case last.Sub(at).Abs() > period:
			return lines[first:]
		}
		first = i
	}
	return lines[first:]
}

// parseWallTime returns the time at the start of a line, to the second and without its zone.
func parseWallTime(line string) (time.Time, bool) {
	if match := isoTimePattern.FindStringSubmatch(line); match != nil {
		at, err := time.Parse("2006 01 02 15:04:05", strings.Join(match[1:], " "))
		return at, err == nil
	}
	if match := syslogTimePattern.FindStringSubmatch(line); match != nil {
		at, err := time.Parse(time.Stamp, match[1])
		return at, err == nil
	}
	return time.Time{}, false
}
