package mail

// This file reads this host's Postfix lines from the mail log.

import (
	"bufio"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
)

// mailLogPaths lists the files that may hold the mail log, in the order in which they are tried.
// Carbonio's zmsyslogsetup makes rsyslog write to the first one on Ubuntu and RHEL, even if there is a central log
// host. Until that command has run, mail is logged to the operating system's own file.
var mailLogPaths = []string{mailLogPath, "/var/log/mail.log", "/var/log/maillog"}

const (
	// maxMailLogBytes limits how much is read from the end of a log file.
	maxMailLogBytes = 16 << 20
	// maxMailLogLineBytes is the length beyond which a line is ignored.
	maxMailLogLineBytes = 16 << 10
	// longestRetryInterval is the time within which Postfix retries, and therefore logs, every deferred message.
	// It is the default of maximal_backoff_time, 4000 seconds, with room for a slow queue run.
	longestRetryInterval = 2 * time.Hour
)

// logLine is one line that Postfix has logged.
type logLine struct {
	at      time.Time
	service string // service is the Postfix program, such as "smtpd" or "lmtp".
	queueID string // queueID is "NOQUEUE" for a refused message, and empty if the line is not about a message.
	text    string // text is the rest of the line, after the queue ID.
}

// logCoverage says which part of the mail log was read. The zero value means that there is no current log.
type logCoverage struct {
	Path string `json:"path"`
	// Start is the time of the first line that was read.
	Start time.Time `json:"start"`
}

// readMailLog calls visit for each recent Postfix line of this host, from the oldest to the newest.
//
// A file without a Postfix line in the last longestRetryInterval is ignored. Logging may have stopped, so such a file
// does not show that nothing was delivered.
func readMailLog(ctx context.Context, host checks.Host, now time.Time, visit func(logLine)) (logCoverage, error) {
	var firstErr error
	for _, path := range mailLogPaths {
		lines, err := readLogWithPredecessor(ctx, host, path, now)
		if err != nil && firstErr == nil && !errors.Is(err, fs.ErrNotExist) {
			firstErr = err
		}
		if err != nil || len(lines) == 0 || now.Sub(lines[len(lines)-1].at) > longestRetryInterval {
			continue
		}

		for _, line := range lines {
			visit(line)
		}
		return logCoverage{Path: path, Start: lines[0].at.UTC()}, nil
	}
	return logCoverage{}, firstErr
}

// readLogWithPredecessor returns this host's Postfix lines from a log file. If the file was rotated recently, they
// follow the lines of the rotated file.
func readLogWithPredecessor(ctx context.Context, host checks.Host, path string, now time.Time) ([]logLine, error) {
	lines, isWhole, err := readLogFile(ctx, host, path, now)
	if err != nil || !isWhole || len(lines) > 0 && now.Sub(lines[0].at) > longestRetryInterval {
		return lines, err
	}

	rotated := findRecentlyRotatedLog(host, path, now)
	if rotated == "" {
		return lines, nil
	}

	// The current file is useful alone, so an error from the rotated one is ignored.
	earlier, _, _ := readLogFile(ctx, host, rotated, now)
	return append(earlier, lines...), ctx.Err()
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

// readLogFile returns this host's Postfix lines from the last maxMailLogBytes of a file, and whether that was the
// whole file.
func readLogFile(
	ctx context.Context, host checks.Host, path string, now time.Time,
) (lines []logLine, isWhole bool, err error) {
	path = strings.TrimPrefix(path, "/")
	info, err := fs.Stat(host.Files, path)
	if err != nil {
		return nil, false, err
	}
	if !info.Mode().IsRegular() {
		return nil, false, fs.ErrNotExist
	}

	hostname, err := host.Machine.Hostname()
	if err != nil {
		return nil, false, err
	}
	file, err := host.Files.Open(path)
	if err != nil {
		return nil, false, err
	}
	defer file.Close()

	isWhole = info.Size() <= maxMailLogBytes
	content := &io.LimitedReader{R: file, N: maxMailLogBytes}
	isCompressed := strings.HasSuffix(path, ".gz")
	if isCompressed {
		content.R, err = gzip.NewReader(file)
	} else if seeker, ok := file.(io.Seeker); ok && !isWhole {
		_, err = seeker.Seek(-maxMailLogBytes, io.SeekEnd)
	}
	if err != nil {
		return nil, false, err
	}

	lines, err = scanPostfixLines(ctx, content, hostname, now)
	if isCompressed && content.N == 0 {
		// A compressed file cannot be read from its end, and its beginning alone would leave a gap.
		return nil, false, err
	}
	return lines, isWhole, err
}

// scanPostfixLines returns the lines of a log that Postfix has written on the given host.
func scanPostfixLines(ctx context.Context, log io.Reader, hostname string, now time.Time) ([]logLine, error) {
	var lines []logLine
	reader := bufio.NewReaderSize(log, maxMailLogLineBytes)
	isContinuation := false

	for ctx.Err() == nil {
		text, isTooLong, err := reader.ReadLine()
		if errors.Is(err, io.EOF) {
			return lines, nil
		}
		if err != nil {
			return nil, err
		}

		if !isTooLong && !isContinuation {
			if line, ok := parseLogLine(string(text), hostname, now); ok {
				lines = append(lines, line)
			}
		}
		isContinuation = isTooLong
	}
	return nil, ctx.Err()
}

// parseLogLine parses a line such as "Jan  1 12:00:00 mta1 postfix/lmtp[7]: 4F2C1A: to=<…>, …".
// It reports false for the lines of other programs, and for those of other hosts, which a central log host has.
func parseLogLine(text, hostname string, now time.Time) (logLine, bool) {
	if !strings.Contains(text, " postfix/") {
		return logLine{}, false
	}

	at, text, ok := cutTimestamp(text, now)
	lineHost, text, _ := strings.Cut(text, " ")
	tag, text, _ := strings.Cut(text, ": ")
	if !ok || !strings.EqualFold(firstLabel(lineHost), firstLabel(hostname)) || !strings.HasPrefix(tag, "postfix/") {
		return logLine{}, false
	}

	program, _, _ := strings.Cut(tag, "[")
	line := logLine{at: at, service: program[strings.LastIndexByte(program, '/')+1:], text: text}
	if word, rest, found := strings.Cut(text, ": "); found && isQueueID(word) {
		line.queueID = word
		line.text = rest
	}
	return line, true
}

// cutTimestamp splits a log line into its time and the rest. The rsyslog of Ubuntu 24.04 writes times as in RFC 3339.
// Older versions of Ubuntu, and RHEL, write the local time without a year.
func cutTimestamp(text string, now time.Time) (at time.Time, rest string, ok bool) {
	if text[0] >= '0' && text[0] <= '9' {
		stamp, rest, _ := strings.Cut(text, " ")
		at, err := time.Parse(time.RFC3339, stamp)
		return at, rest, err == nil
	}

	if len(text) <= len(time.Stamp) {
		return time.Time{}, "", false
	}
	stamp, err := time.Parse(time.Stamp, text[:len(time.Stamp)])
	at = time.Date(now.Year(), stamp.Month(), stamp.Day(), stamp.Hour(), stamp.Minute(), stamp.Second(), 0, now.Location())
	if at.Sub(now) > day {
		at = at.AddDate(-1, 0, 0)
	}
	return at, text[len(time.Stamp)+1:], err == nil
}

func firstLabel(name string) string {
	label, _, _ := strings.Cut(name, ".")
	return label
}

// isQueueID reports whether the first word of a log message is a queue ID, and not a word such as "warning".
func isQueueID(word string) bool {
	return !strings.Contains(word, " ") && strings.ContainsFunc(word, func(r rune) bool { return r < 'a' })
}

// These are the results of a delivery attempt, as Postfix logs them.
const (
	statusSent     = "sent"
	statusDeferred = "deferred"
	statusBounced  = "bounced"
)

// deliveryAttempt is a log line about an attempt to deliver a message to one recipient.
type deliveryAttempt struct {
	recipient string
	hop       nextHop // hop is the zero value if Postfix reached no server.
	status    string
	reason    string
}

// deliveryAttempt parses a line such as "to=<…>, relay=mbox1[10.0.0.11]:7025, …, status=sent (250 2.1.5 OK)".
func (l logLine) deliveryAttempt() (deliveryAttempt, bool) {
	text, isAttempt := strings.CutPrefix(l.text, "to=<")
	if !isAttempt {
		return deliveryAttempt{}, false
	}

	recipient, text, _ := strings.Cut(text, ">, ")
	_, text, _ = strings.Cut(text, "relay=")
	relay, text, _ := strings.Cut(text, ", ")
	_, text, _ = strings.Cut(text, ", status=")
	status, reason, _ := strings.Cut(text, " (")

	attempt := deliveryAttempt{
		recipient: recipient,
		hop:       findHop(relay),
		status:    status,
		reason:    strings.TrimSuffix(reason, ")"),
	}
	return attempt, slices.Contains([]string{statusSent, statusDeferred, statusBounced}, status)
}
