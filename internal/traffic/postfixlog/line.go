package postfixlog

// This file parses the lines of the mail log.
//
// Strangers choose the addresses, the HELO names and the remote replies in a line. So no field is searched for: each is
// read at the place where Postfix writes it.

import (
	"strings"
	"time"

	"carbonio-check/internal/read/maillog"
	"carbonio-check/internal/traffic/delivery"
)

// logLine is one line that Postfix has logged.
type logLine struct {
	at      time.Time
	service string // service is the Postfix program, such as "smtpd" or "lmtp".
	// listener is the name under which master.cf makes the program log, such as "submission". It is often empty.
	listener string
	pid      string
	queueID  string // queueID is "NOQUEUE" for a refused message, and empty if the line is not about a message.
	text     string // text is the rest of the line, after the queue ID.
}

// parsePostfixLine splits the program and the message of a line such as "postfix/lmtp[7]: 4F2C1A: to=<…>, …".
func parsePostfixLine(logged maillog.Line) logLine {
	service := logged.Program[strings.LastIndexByte(logged.Program, '/')+1:]
	listener := strings.Trim(strings.TrimSuffix(strings.TrimPrefix(logged.Program, "postfix"), service), "/")

	line := logLine{at: logged.At, service: service, listener: listener, pid: logged.PID, text: logged.Message}
	if word, rest, found := strings.Cut(logged.Message, ": "); found && isQueueID(word) {
		line.queueID = strings.Clone(word) // Maps keep the ID, and must not keep the whole line with it.
		line.text = rest
	}
	return line
}

// isQueueID reports whether the first word of a log message is a queue ID, and not a word such as "warning".
func isQueueID(word string) bool {
	return !strings.Contains(word, " ") && !strings.Contains(word, "-") && strings.ContainsFunc(word, func(r rune) bool { return r < 'a' })
}

// cutAddressField returns the address in a field such as `to=<"a>b"@example.com>` at the start of the text, and the
// text after it. Postfix quotes a local part that has special characters, and escapes the quotes and backslashes in it
// (info_log_address_format in postconf(5)). With the value "internal", which is not the default, it does not, so a
// recipient's address can imitate the fields of a line.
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

// pipeService hands messages to a command, such as a script that adds a disclaimer.
const pipeService = "pipe"

// These are the results of a delivery attempt, as Postfix logs them.
const (
	statusSent     = "sent"
	statusDeferred = "deferred"
	statusBounced  = "bounced"
)

// These are the results of an attempt to hand a message to Postfix.
const (
	statusQueued    = "queued"
	statusRefused   = "refused"
	statusUnqueued  = "unqueued" // Postfix has accepted the recipient, and then failed to queue the message
	statusDiscarded = "discarded"
	statusHeld      = "held"
)

// deliveryAttempt is a log line about an attempt to deliver a message to one recipient.
type deliveryAttempt struct {
	recipient string
	// originalRecipient is the address that the sender gave, if an alias or a list has replaced it.
	originalRecipient string
	hop               delivery.Hop // hop is the zero value if Postfix reached no server.
	status            string
	reason            string
	delay             time.Duration // delay is the age of the message.
}

// deliveryAttempt parses a line such as "to=<…>, relay=mbox1[10.0.0.11]:7025, …, status=sent (250 2.1.5 OK)".
func (l logLine) deliveryAttempt() (deliveryAttempt, bool) {
	recipient, text, isAttempt := cutAddressField(l.text, "to")
	if !isAttempt {
		return deliveryAttempt{}, false
	}
	originalRecipient, text, _ := cutAddressField(text, ", orig_to")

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
		recipient:         recipient,
		originalRecipient: originalRecipient,
		hop:               delivery.FindHop(relay),
		status:            status,
		reason:            strings.TrimSuffix(reason, ")"),
		delay:             parseDelay(fields),
	}
	return attempt, attempt.isDelivery()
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
