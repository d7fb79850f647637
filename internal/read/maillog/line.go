package maillog

import (
	"strconv"
	"strings"
	"time"
)

// maxRepeats limits the copies of a line that rsyslog reports as repeated.
const maxRepeats = 100

// A Line is a line that a program has logged.
type Line struct {
	At time.Time
	// Program is the tag without the process ID, such as "postfix/submission/smtpd" or "saslauthd".
	Program string
	PID     string
	Message string

	host string
}

// IsFromPostfix reports whether one of Postfix's programs has logged the line.
func (l Line) IsFromPostfix() bool { return strings.HasPrefix(l.Program, "postfix/") }

// parseLine parses the text after the stamp, such as "mta1 postfix/lmtp[7]: 4F2C1A: to=<…>, …".
func parseLine(at time.Time, text string) Line {
	host, text, _ := strings.Cut(text, " ")
	tag, message, _ := strings.Cut(text, ": ")
	program, pid, _ := strings.Cut(tag, "[")
	return Line{At: at, Program: program, PID: strings.TrimSuffix(pid, "]"), Message: message, host: host}
}

// expand calls visit for the line, or for each line that rsyslog has reduced to "message repeated 8 times: [ …]".
func (l Line) expand(visit func(Line)) {
	count := 1
	if text, isReduced := strings.CutPrefix(l.Message, "message repeated "); isReduced {
		number, message, found := strings.Cut(text, " times: [")
		if repeats, err := strconv.Atoi(number); found && err == nil {
			count = min(repeats, maxRepeats)
			l.Message = strings.TrimPrefix(strings.TrimSuffix(message, "]"), " ")
		}
	}

	for range count {
		visit(l)
	}
}
