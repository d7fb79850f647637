package mail

// This file parses the lines of the mail log.
//
// Strangers choose the addresses, the HELO names and the remote replies in a line. So no field is searched for: each is
// read at the place where Postfix writes it.

import (
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/read/logtail"
	"carbonio-check/internal/x/lazyregexp"
)

// syslogEntry is a line of any host and program.
type syslogEntry struct {
	stamp   logtail.Stamp
	host    string // host is the short host name.
	service string // service is the Postfix program, and empty in the lines of other programs.
	pid     string
	message string
}

// parseSyslogEntry parses a line such as "Jan  1 12:00:00 mta1 postfix/lmtp[7]: 4F2C1A: to=<…>, …".
func parseSyslogEntry(text string, now time.Time) (syslogEntry, bool) {
	stamp, text, ok := logtail.CutSyslogStamp(text, now)
	if !ok {
		return syslogEntry{}, false
	}

	host, text, _ := strings.Cut(text, " ")
	tag, message, _ := strings.Cut(text, ": ")
	entry := syslogEntry{stamp: stamp, host: shortHostName(host), message: message}

	if program, pid, _ := strings.Cut(tag, "["); strings.HasPrefix(program, "postfix/") {
		entry.service = program[strings.LastIndexByte(program, '/')+1:]
		entry.pid = strings.TrimSuffix(pid, "]")
	}
	return entry, true
}

func (e syslogEntry) isPostfixOn(hosts []string) bool {
	return e.service != "" && slices.Contains(hosts, e.host)
}

// logLine is one line that Postfix has logged.
type logLine struct {
	at      time.Time
	service string // service is the Postfix program, such as "smtpd" or "lmtp".
	queueID string // queueID is "NOQUEUE" for a refused message, and empty if the line is not about a message.
	text    string // text is the rest of the line, after the queue ID.
}

// postfixLine returns the entry as a line that Postfix wrote at the given time.
func (e syslogEntry) postfixLine(at time.Time) logLine {
	line := logLine{at: at, service: e.service, text: e.message}
	if word, rest, found := strings.Cut(e.message, ": "); found && isQueueID(word) {
		line.queueID = strings.Clone(word) // Maps keep the ID, and must not keep the whole line with it.
		line.text = rest
	}
	return line
}

// isQueueID reports whether the first word of a log message is a queue ID, and not a word such as "warning".
func isQueueID(word string) bool {
	return !strings.Contains(word, " ") && strings.ContainsFunc(word, func(r rune) bool { return r < 'a' })
}

// cutAddressField returns the address in a field such as `to=<"a>b"@example.com>` at the start of the text, and the
// text after it. Postfix quotes a local part that has special characters, and escapes the quotes and backslashes in it
// (info_log_address_format in postconf(5)).
func cutAddressField(text, name string) (address, rest string, ok bool) {
	value, ok := strings.CutPrefix(text, name+"=<")
	if !ok {
		return "", text, false
	}

	isQuoted := false
	for i := 0; i < len(value); i++ {
		switch {
		case value[i] == '\\' && isQuoted:
			i++
		case value[i] == '"':
			isQuoted = !isQuoted
		case value[i] == '>' && !isQuoted:
			return value[:i], value[i+1:], true
		}
	}
	return "", text, false
}

// These are the results of a delivery attempt, as Postfix logs them.
const (
	statusSent     = "sent"
	statusDeferred = "deferred"
	statusBounced  = "bounced"
	// statusRefused is not logged. It marks a recipient that Postfix's own SMTP server has refused.
	statusRefused = "refused"
)

// deliveryAttempt is a log line about an attempt to deliver a message to one recipient.
type deliveryAttempt struct {
	recipient string
	hop       nextHop // hop is the zero value if Postfix reached no server.
	status    string
	reason    string
	delay     time.Duration // delay is the age of the message.
}

// deliveryAttempt parses a line such as "to=<…>, relay=mbox1[10.0.0.11]:7025, …, status=sent (250 2.1.5 OK)".
func (l logLine) deliveryAttempt() (deliveryAttempt, bool) {
	recipient, text, isAttempt := cutAddressField(l.text, "to")
	if !isAttempt {
		return deliveryAttempt{}, false
	}
	_, text, _ = cutAddressField(text, ", orig_to")

	text, hasRelay := strings.CutPrefix(text, ", relay=")
	relay, _, _ := strings.Cut(text, ", ")
	fields, text, _ := strings.Cut(text, ", status=")
	status, reason, _ := strings.Cut(text, " (")

	// Postfix does not quote a domain. It hands an address with an invalid one to the service "error", which never
	// delivers anything.
	isForged := l.service == "error" && (relay != "none" || status == statusSent)
	if !hasRelay || isForged {
		return deliveryAttempt{}, false
	}

	attempt := deliveryAttempt{
		recipient: recipient,
		hop:       findHop(relay),
		status:    status,
		reason:    strings.TrimSuffix(reason, ")"),
		delay:     parseDelay(fields),
	}
	return attempt, slices.Contains([]string{statusSent, statusDeferred, statusBounced}, status)
}

// parseDelay returns the duration in a field such as ", delay=0.25", or zero.
func parseDelay(fields string) time.Duration {
	_, seconds, _ := strings.Cut(fields, ", delay=")
	seconds, _, _ = strings.Cut(seconds, ",")
	delay, _ := time.ParseDuration(seconds + "s")
	return delay
}

// isReload reports whether Postfix has read its configuration again, or was started.
func (l logLine) isReload() bool {
	return l.service == "master" && (strings.HasPrefix(l.text, "reload") || strings.HasPrefix(l.text, "daemon started"))
}

// isRelease reports whether the administrator has released messages from hold, or requeued them.
func (l logLine) isRelease() bool {
	return l.service == "postsuper" && (strings.HasPrefix(l.text, "Released from hold") || strings.HasPrefix(l.text, "Requeued"))
}

// loggedRefusal is a log line about a client that Postfix has turned away.
type loggedRefusal struct {
	command string // command is the SMTP command that was refused, such as "RCPT".
	reply   string
	// sender and recipient are empty if the client had not named them yet.
	sender, recipient string
}

// refusal parses a line such as "reject: RCPT from name[192.0.2.7]: 451 4.3.0 …; from=<…> to=<…> proto=ESMTP".
func (l logLine) refusal() (loggedRefusal, bool) {
	text, ok := strings.CutPrefix(strings.TrimPrefix(l.text, "milter-"), "reject: ")
	if !ok {
		return loggedRefusal{}, false
	}

	command, _, _ := strings.Cut(text, " ")
	_, text, _ = strings.Cut(text, "]")
	_, text, _ = strings.Cut(text, ": ")
	reply, envelope := splitRefusal(text)

	sender, envelope, _ := cutAddressField(envelope, "; from")
	recipient, _, _ := cutAddressField(envelope, " to")
	return loggedRefusal{command: command, reply: reply, sender: sender, recipient: recipient}, true
}

// loggedAddressSyntax matches an address in angle brackets, as cutAddressField reads it.
const loggedAddressSyntax = `<(?:"(?:[^"\\]|\\.)*")?[^"<>]*>`

// envelopePattern matches the fields with which Postfix ends the line about a refusal. It replaces the quotes and
// angle brackets in a HELO name.
var envelopePattern = lazyregexp.New(
	`^; from=` + loggedAddressSyntax + `(?: to=` + loggedAddressSyntax + `)?(?: proto=\w+)?(?: helo=<[^"<>]*>)?$`)

// splitRefusal splits the end of a line about a refusal into Postfix's reply, without the address or name that it
// repeats, and the envelope. That address is not quoted, so the reply ends at the last place from which the rest is an
// envelope.
func splitRefusal(text string) (reply, envelope string) {
	reply = text
	for {
		end := strings.LastIndex(reply, "; from=<")
		if end < 0 {
			// There is no envelope before MAIL FROM, or in a truncated line.
			reply, _, _ = strings.Cut(text, "; ")
			break
		}

		reply = reply[:end]
		if envelopePattern.MatchString(text[end:]) {
			envelope = text[end:]
			break
		}
	}

	if before, subject, found := strings.Cut(reply, "<"); found {
		_, after, _ := strings.Cut(subject[max(strings.LastIndexByte(subject, '>'), 0):], ">")
		reply = before + "<…>" + after
	}
	reply, _, _ = strings.Cut(reply, "; ")
	return reply, envelope
}
