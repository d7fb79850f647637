package mail

// This file parses the lines in which Postfix refuses or discards a message.

import (
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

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
