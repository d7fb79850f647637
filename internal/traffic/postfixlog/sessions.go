package postfixlog

// This file follows the SMTP sessions in the mail log, and records the messages that did not get into the queue.
//
// Postfix logs most refusals with their reply. For the rest, it logs only a warning with the queue ID, or nothing but
// the count of failed commands at the end of the session.

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/recent"
)

// These are the values of syslog_name in Carbonio's master.cf (postfix_master.cf.in in carbonio-mta).
var (
	submissionListeners  = []string{"submission", "smtps"}
	reinjectionListeners = []string{"amavisd", "dkimmilter", "reinject", "archive"}
)

// noQueueID stands in the place of the queue ID for a message that has none.
const noQueueID = "NOQUEUE"

// smtpSession is the connection that one smtpd process serves.
type smtpSession struct {
	address  netip.Addr
	messages []*tracedMessage
	// failedMilter is the milter that Postfix could not consult in this session.
	failedMilter string
}

// sessionOf returns the session that a line with the client's address belongs to.
func (t *mailTrace) sessionOf(line logLine) *smtpSession {
	address := delivery.FindHop(line.text).Address

	session, isOpen := t.sessions.Get(line.pid)
	if !isOpen || session.address != address || strings.HasPrefix(line.text, "connect from ") {
		session = &smtpSession{address: address}
		t.sessions.Put(line.pid, session)
	}
	return session
}

// beginMessage returns a new message of the line's session.
func (t *mailTrace) beginMessage(line logLine) *tracedMessage {
	session := t.sessionOf(line)
	message := &tracedMessage{
		client:   t.classifyClient(session.address),
		address:  session.address,
		listener: strings.Clone(line.listener), // The name must not keep its whole line in memory.
		arrival:  line.at,
	}
	session.messages = recent.Append(session.messages, message, lookahead)
	return message
}

func (t *mailTrace) addSessionLine(line logLine) {
	switch {
	case strings.HasPrefix(line.text, "connect from "):
		t.sessionOf(line)
		t.remarks.Delete(line.pid)
	case strings.HasPrefix(line.text, "disconnect from "):
		t.endSession(line)
	case strings.HasPrefix(line.text, "client=") && line.queueID != "":
		message := t.beginMessage(line)
		if strings.Contains(line.text, ", sasl_") {
			message.client = loggedInClient

			// The account stands for the sender, whom only the line of the queue manager names.
			_, account, _ := strings.Cut(line.text, ", sasl_username=")
			account, _, _ = strings.Cut(account, ",")
			message.login = strings.Clone(strings.ToLower(account))
			message.sender = message.login
		}
		if line.queueID != noQueueID {
			message.queueID = line.queueID
			t.open.Put(line.queueID, message)
		}
	case strings.HasPrefix(line.text, "proxy-accept: "):
		// With smtpd_proxy_filter, a filter takes the message before it gets a queue ID.
		if session, isOpen := t.sessions.Get(line.pid); isOpen && len(session.messages) > 0 {
			t.addAttempt(line, deliveryAttempt{status: statusQueued}, session.messages[len(session.messages)-1])
		}
	default:
		t.addRefusal(line)
	}
}

// addRefusal records a line of smtpd or cleanup, if it is about a message that was not let through.
func (t *mailTrace) addRefusal(line logLine) {
	refusal, ok := line.refusal()
	if !ok || line.queueID == "" {
		return
	}

	message, isOpen := t.open.Get(line.queueID)
	if !isOpen {
		if line.service != "smtpd" {
			return
		}
		message = t.beginMessage(line)
	}

	message.sender = cmp.Or(message.sender, strings.ToLower(refusal.sender))
	t.addUnqueued(line, message, deliveryAttempt{recipient: refusal.recipient, status: refusal.status, reason: refusal.reply})
}

// DeniedByPostscreen is the reason for a refusal whose line has no reply.
const DeniedByPostscreen = "the client is in postscreen's access list"

// addDeniedClient records a client that postscreen keeps from smtpd. Its other refusals are for bots and for new clients.
func (t *mailTrace) addDeniedClient(line logLine) {
	address := delivery.FindHop(line.text).Address
	message := &tracedMessage{client: t.classifyClient(address), address: address}
	t.addUnqueued(line, message, deliveryAttempt{status: statusRefused, reason: DeniedByPostscreen})
}

// maxTableFailureLead is how long before a refusal the warning about a table may be logged.
const maxTableFailureLead = 2 * time.Second

// addUnqueued records why a message did not get into the queue, with the table or the milter that has failed just before.
func (t *mailTrace) addUnqueued(line logLine, message *tracedMessage, attempt deliveryAttempt) {
	message.isExplained = true

	added := t.addAttempt(line, attempt, message)
	if line.at.Sub(t.lastTableFailure) <= maxTableFailureLead {
		added.table = t.failedTable
	}
	if session, isOpen := t.sessions.Get(line.pid); isOpen {
		added.milter = session.failedMilter
	}
}

// tableFailurePattern captures the type and the name of a table that Postfix cannot read. A name that is no plain path
// or server is left out, because it may hold a password.
var tableFailurePattern = lazyregexp.New(
	`^(?:proxy:)?(\w+:)(?:(/[\w./-]+|[\w.-]+:\d{1,5})|\S+?)(?: is unavailable| lookup error|: table lookup problem)`)

// milterFailurePattern captures the address of a milter that Postfix cannot reach, or that has broken off (milter8.c).
var milterFailurePattern = lazyregexp.New(`^(?:connect to Milter service|milter) ((?:inet|unix|local):[\w./:\[\]-]+): `)

// addWarning records a warning of smtpd or cleanup, such as "4F2C1A: canonical_maps map lookup problem for ADDRESS".
func (t *mailTrace) addWarning(line logLine, text string) {
	if match := tableFailurePattern.FindStringSubmatch(text); match != nil {
		t.lastTableFailure = line.at
		t.failedTable = match[1] + cmp.Or(match[2], "…")
		return
	}
	if match := milterFailurePattern.FindStringSubmatch(text); match != nil {
		if session, isOpen := t.sessions.Get(line.pid); isOpen {
			session.failedMilter = strings.Clone(match[1])
		}
	}

	queueID, text, _ := strings.Cut(text, ": ")
	message, isOpen := t.open.Get(queueID)
	if !isOpen || message.isQueued || message.isExplained {
		t.addRemark(line)
		return
	}

	_, address, _ := strings.Cut(text, " problem for ")
	address, _, _ = strings.Cut(address, " -- ")
	message.sender = cmp.Or(message.sender, strings.ToLower(address))
	t.addUnqueued(line, message, deliveryAttempt{status: statusUnqueued, reason: text})
}

// UnloggedFailure starts the reason for a session in which a command has failed, although Postfix has logged no error.
const UnloggedFailure = "the SMTP session failed at "

// endSession handles a line such as "disconnect from name[192.0.2.7] ehlo=1 auth=1 mail=1 rcpt=1 data=0/1 commands=4/5".
// For a client that was refused, only that line shows whether it had logged in.
func (t *mailTrace) endSession(line logLine) {
	session := t.sessionOf(line)
	_, counts, _ := strings.Cut(line.text, "]")

	isExplained := slices.ContainsFunc(session.messages, func(message *tracedMessage) bool { return message.isExplained })
	if command := findFailedCommand(counts); command != "" && !isExplained {
		message := t.beginMessage(line)
		message.sender = session.messages[0].sender
		t.addUnqueued(line, message, deliveryAttempt{status: statusRefused, reason: UnloggedFailure + command})
	}

	hasLoggedIn := strings.Contains(counts, " auth=") && !strings.Contains(counts, " auth=0")
	for _, message := range session.messages {
		message.sentData = strings.Contains(counts, " data=") || strings.Contains(counts, " bdat=")
		if hasLoggedIn {
			message.client = loggedInClient
		}
	}
	t.sessions.Delete(line.pid)
}

// findFailedCommand returns a command that has failed, from counts such as "mail=1 rcpt=1 data=0/1", or "".
func findFailedCommand(counts string) string {
	for field := range strings.SplitSeq(counts, " ") {
		command, count, _ := strings.Cut(field, "=")
		if strings.Contains(count, "/") && slices.Contains([]string{"starttls", "mail", "data", "bdat"}, command) {
			return strings.ToUpper(command)
		}
	}
	return ""
}
