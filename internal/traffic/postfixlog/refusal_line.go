package postfixlog

// This file parses the lines in which Postfix refuses, discards or holds a message.

import (
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

// loggedRefusal is a log line about a message that Postfix has not let through.
type loggedRefusal struct {
	status string
	// reply holds neither an address nor a part of the message.
	reply string
	// sender and recipient are empty if the client had not named them yet.
	sender, recipient string
}

// statusesByAction maps the words with which Postfix logs the actions of its rules.
var statusesByAction = map[string]string{"reject": statusRefused, "discard": statusDiscarded, "hold": statusHeld}

// Some of Postfix's replies repeat the address of the client, or its login.
var clientAddressPattern = lazyregexp.New(`\[(?:[\d.]+|[\da-f.]*:[\da-f:.]+)\]`)

const beforeLogin = "not owned by user "

// refusal parses a line such as "reject: RCPT from name[192.0.2.7]: 451 4.3.0 …; from=<…> to=<…> proto=ESMTP".
func (l logLine) refusal() (loggedRefusal, bool) {
	action, text, _ := strings.Cut(strings.TrimPrefix(l.text, "milter-"), ": ")
	status, ok := statusesByAction[action]
	if !ok {
		return loggedRefusal{}, false
	}

	stage, _, _ := strings.Cut(text, " ")
	_, text, _ = strings.Cut(text, "]")
	reply, envelope := splitRefusal(text)
	_, reply, _ = strings.Cut(reply, ": ")
	reply, _, hasLogin := strings.Cut(clientAddressPattern.ReplaceAllString(reply, "…"), beforeLogin)
	if hasLogin {
		reply += beforeLogin + "…"
	}

	// Such a line quotes the message where others have the reply.
	if stage == "header" || stage == "body" {
		reply = "a rule in " + stage + "_checks matched"
	}

	sender, envelope, _ := cutAddressField(envelope, "; from")
	recipient, _, _ := cutAddressField(envelope, " to")
	return loggedRefusal{status: status, reply: reply, sender: sender, recipient: recipient}, true
}

// loggedAddressSyntax matches an address in angle brackets, as cutAddressField reads it.
const loggedAddressSyntax = `<(?:"(?:[^"\\]|\\.)*")?[^"<>]*>`

// envelopePattern matches the fields with which Postfix ends the line about a refusal. It replaces the quotes and
// angle brackets in a HELO name. The login, or the text of a header rule, may follow.
var envelopePattern = lazyregexp.New(`^; from=` + loggedAddressSyntax + `(?: to=` + loggedAddressSyntax +
	`)?(?: proto=\w+)?(?: helo=<[^"<>]*>)?(?:(?: sasl_|: )[^"<>]*)?$`)

// splitRefusal splits the end of a line about a refusal into Postfix's reply, without the address or name that it
// repeats, and the envelope. That address is not quoted, so the reply ends at the last place from which the rest is an
// envelope.
func splitRefusal(text string) (reply, envelope string) {
	reply = text
	for {
		end := strings.LastIndex(reply, "; from=<")
		if end < 0 {
			// There is no envelope before MAIL FROM, or in a truncated line.
			reply, _, _ = strings.Cut(text, "; from=<")
			reply, _, _ = strings.Cut(reply, "; proto=")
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
	return reply, envelope
}
