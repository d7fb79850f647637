// Package delivery parses the reasons that Postfix gives, in its log and in its queue, for mail that has not got through.
// It tells the server, the step and the reply, and who is at fault.
package delivery

import (
	"slices"
	"strconv"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

// A Step is the step at which a delivery failed. Observations store the values, so they must not change.
type Step string

// These are the steps, in their order.
const (
	StepTransport Step = "transport" // Postfix could not start its own delivery program
	StepLookup    Step = "lookup"    // the name of the next hop could not be resolved
	StepConnect   Step = "connect"
	StepSession   Step = "session"   // the greeting, TLS, the login or MAIL FROM
	StepRecipient Step = "recipient" // RCPT TO
	StepMessage   Step = "message"   // DATA, or the end of the message
	StepUnknown   Step = ""
)

// Failure is what a reason says about a failed delivery, without the wording.
type Failure struct {
	Hop   Hop       `json:"hop,omitzero"`
	Step  Step      `json:"step,omitempty"`
	Reply ReplyCode `json:"reply,omitzero"`
	// IsForMailstore is set if the reason names no server, and the recipient is in one of the platform's domains.
	IsForMailstore bool `json:"for_mailstore,omitempty"`
}

// PausedTransport is the reason that Postfix gives for a transport in defer_transports.
const PausedTransport = "deferred transport"

// ParseFailure parses a reason such as
// "host mx.example.org[203.0.113.9] said: 450 4.2.0 Greylisted (in reply to RCPT TO command)".
// It relies only on Postfix's own words around the reply of the other server.
func ParseFailure(reason string) Failure {
	reason = strings.TrimPrefix(reason, SuspendedPrefix)

	ownWords, reply, hasReply := strings.Cut(reason, " said: ")
	if before, greeting, found := strings.Cut(reason, " refused to talk to me: "); found && len(before) < len(ownWords) {
		return Failure{Hop: FindHop(before), Step: StepSession, Reply: ParseReplyCode(greeting)}
	}
	if _, rest, found := strings.Cut(ownWords, "Name service error for name="); found {
		name, _, _ := strings.Cut(rest, " ")
		return Failure{Hop: Hop{Name: strings.ToLower(name)}, Step: StepLookup}
	}
	failure := Failure{Hop: FindHop(ownWords), Reply: ParseReplyCode(reply)}

	switch {
	case reason == "mail transport unavailable", reason == "address resolver failure":
		failure.Step = StepTransport
	case strings.HasPrefix(reason, "connect to "):
		failure.Step = StepConnect
	case strings.HasPrefix(reason, "SASL "):
		// Such a reason ends with the server's words, and not with the command that it replied to.
		failure.Step = StepSession
	case strings.HasSuffix(reason, "RCPT TO command)"), strings.HasSuffix(ownWords, "sending RCPT TO"):
		failure.Step = StepRecipient
	case strings.HasSuffix(reason, "DATA command)"), strings.Contains(ownWords, "sending end of data"),
		strings.HasSuffix(ownWords, "sending message body"):
		failure.Step = StepMessage
	case hasReply, failure.Hop.Name != "", strings.Contains(ownWords, "TLS"), strings.Contains(ownWords, "certificate"):
		failure.Step = StepSession
	}
	return failure
}

// AffectsWholeHop reports whether the failure would be the same for any message and any recipient.
func (f Failure) AffectsWholeHop() bool {
	return f.Reply.Code == ReplyServiceUnavailable ||
		slices.Contains([]Step{StepTransport, StepLookup, StepConnect, StepSession}, f.Step)
}

// IsAboutMailbox reports whether the reply concerns one mailbox, which may be full, locked or unknown.
func (f Failure) IsAboutMailbox() bool {
	if f.AffectsWholeHop() {
		return false
	}

	// In reply to a recipient, the plain codes 450 and 452 mean that the mailbox is unavailable or full.
	if f.Reply.Status == "" {
		return f.Step == StepRecipient && (f.Reply.Code == ReplyMailboxUnavailable || f.Reply.Code == ReplyInsufficientStorage)
	}
	// Some servers give the unspecific status X.2.0 for their own errors once they have the message.
	if f.Reply.HasSubject(SubjectMailbox) {
		return f.Step == StepRecipient || !strings.HasSuffix(f.Reply.Status, ".0")
	}
	return f.Reply.HasSubject(SubjectAddress)
}

// These are the SMTP reply codes (RFC 5321) for temporary failures, the first permanent one, and the first one that
// rejects a mailbox.
const (
	ReplyServiceUnavailable  = 421
	ReplyMailboxUnavailable  = 450
	ReplyLocalError          = 451
	ReplyInsufficientStorage = 452
	ReplyPermanent           = 500
	ReplyRejected            = 550
)

// These are the subjects of enhanced status codes (RFC 3463). The subject is the middle number of "4.3.0".
const (
	SubjectAddress    = "1"
	SubjectMailbox    = "2"
	SubjectMailSystem = "3"
	SubjectRouting    = "4"
	SubjectContent    = "6"
	SubjectPolicy     = "7"
)

// ReplyCode holds the codes at the start of an SMTP reply.
type ReplyCode struct {
	Code   int    `json:"code"`
	Status string `json:"status,omitempty"` // Status is the enhanced status code, such as "4.7.28".
}

var replyCodePattern = lazyregexp.New(`^([2-5]\d\d)(?:[ -]([245]\.\d{1,3}\.\d{1,3}))?`)

// ParseReplyCode returns the codes of a reply, or the zero value if it starts with none.
func ParseReplyCode(reply string) ReplyCode {
	match := replyCodePattern.FindStringSubmatch(reply)
	if match == nil {
		return ReplyCode{}
	}

	code, _ := strconv.Atoi(match[1]) // The error is ignored, because the pattern captures only digits.
	return ReplyCode{Code: code, Status: match[2]}
}

// HasSubject reports whether the enhanced status code has a subject, such as [SubjectPolicy].
func (c ReplyCode) HasSubject(subject string) bool { return c.Subject() == subject }

// Subject returns the subject of the enhanced status code, or "" if it has none that is assigned.
func (c ReplyCode) Subject() string {
	if len(c.Status) < len("4.3.0") || c.Status[3] != '.' {
		return ""
	}
	return c.Status[2:3]
}

// String returns the codes as in a reply: "421 4.7.28".
func (c ReplyCode) String() string {
	return strings.TrimSpace(strconv.Itoa(c.Code) + " " + c.Status)
}

var greylistingPattern = lazyregexp.New(`(?i)gr[ae]y-? ?list`)

// IsGreylisting reports whether a reply says that it is greylisting, for which servers use many different codes.
func IsGreylisting(reply string) bool { return greylistingPattern.MatchString(reply) }
