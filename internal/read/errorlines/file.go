package errorlines

// This file reads the recent lines of a log file.

import (
	"context"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/logtail"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

const (
	maxFileBytes    = 1 << 20
	modificationLag = 100 * time.Millisecond
	// maxUndatedLines limits the lines that are taken from a file without times, such as the output of a JVM.
	maxUndatedLines = 100
)

var (
	isoTimePattern    = lazyregexp.New(`^\[?(\d{4})[-/](\d\d)[-/](\d\d)[T ]+(\d\d?:\d\d:\d\d)`)
	syslogTimePattern = lazyregexp.New(`^(?:[A-Z][a-z]{2} )?([A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d)`)
	// syslogPrefixPattern matches the time, the host and the tag with which rsyslog starts a line.
	syslogPrefixPattern = lazyregexp.New(`^(?:\d\S+|\w{3} [ \d]\d \S+) \S+ ([^\s:]+): ?`)
	// postfixToolPattern matches the tags of the commands that people and checks run. They fail because Postfix is down.
	postfixToolPattern = lazyregexp.New(`/(?:postqueue|postdrop|sendmail|postmap|postcat|postconf)\[`)
	// launchPattern matches the notices that a JVM prints before it runs the program.
	launchPattern = lazyregexp.New(`^(?:(?:NOTE: )?Picked up \w+_OPTIONS|OpenJDK .* VM warning|WARNING: Using incubator modules)`)
)

// readLines returns the program's lines that were written at or after since.
func readLines(ctx context.Context, host checks.Host, file programs.Log, since time.Time) []string {
	return xslices.Map(readDatedLines(ctx, host, file, since), func(line datedLine) string { return line.text })
}

// readDatedLines is like readLines. In a file without times, each line continues an entry of an unknown time.
func readDatedLines(ctx context.Context, host checks.Host, file programs.Log, since time.Time) []datedLine {
	now := time.Now()
	log, err := logtail.ReadText(ctx, host.Files, logtail.Query{Path: file.Path, Now: now, Period: now.Sub(since), MaxBytes: maxFileBytes})

	// The kernel dates a file by a coarse clock, which lags a little.
	period := log.Modified.Add(modificationLag).Sub(since)
	if err != nil || period < 0 {
		return nil
	}

	lines := dateLines(keepLastLaunch(keepLastPeriod(strings.Split(log.Content, "\n"), period)), log.Modified)
	if file.Tag == "" {
		return lines
	}

	var own []datedLine
	for _, line := range lines {
		prefix := syslogPrefixPattern.FindStringSubmatch(line.text)
		if prefix != nil && strings.HasPrefix(prefix[1], file.Tag) && !postfixToolPattern.MatchString(prefix[1]) {
			own = append(own, datedLine{text: line.text[len(prefix[0]):], at: line.at})
		}
	}
	return own
}

// dateLines returns the lines with their times. The last entry was written when the file was modified, so the log's time
// zone does not matter.
func dateLines(lines []string, modified time.Time) []datedLine {
	dated := make([]datedLine, len(lines))
	var latest time.Time
	for i, line := range lines {
		at, isDated := parseWallTime(line)
		if isDated {
			latest = at
		}
		dated[i] = datedLine{text: line, at: latest, continuesEntry: !isDated}
	}

	for i := range dated {
		dated[i].at = modified.Add(-latest.Sub(dated[i].at))
	}
	return dated
}

// keepLastLaunch returns the lines that the latest JVM has printed. Its output has no times, and each launch appends to it.
func keepLastLaunch(lines []string) []string {
	first, hasEnded := 0, false
	for i, line := range lines {
		// The main thread ends only once, so its second exception is that of another JVM.
		isEnd := strings.HasPrefix(line, `Exception in thread "main" `)
		switch {
		case isEnd && hasEnded:
			first = i
		case isEnd:
			hasEnded = true
		case launchPattern.MatchString(line), treePattern.MatchString(line):
			first, hasEnded = i+1, false
		}
	}
	return lines[first:]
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
