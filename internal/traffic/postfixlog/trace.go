package postfixlog

// This file follows messages through the mail log. A content filter hands a message back to Postfix under a new queue
// ID, so only the first of its IDs shows who sent it.

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

const (
	// maxFilterPasses limits the queue IDs through which a message is followed. Carbonio gives it up to four.
	maxFilterPasses = 8
	// maxReinjectionDelay is how far apart a filter's reply and the arrival of the filtered message may be logged.
	maxReinjectionDelay = time.Minute
)

// tracedMessage is what the log shows about one queue ID, or about a message that was refused before it had one.
type tracedMessage struct {
	// queueID is set only for a message that came by SMTP.
	queueID string
	client  clientKind
	address netip.Addr
	// listener is the syslog name of the SMTP server that the client has used.
	listener string
	arrival  time.Time
	sender   string
	// login is the name under which the client has logged in, if it has.
	login string
	// isQueued is set once the queue manager has the message. A client may leave before it sends one.
	isQueued  bool
	isRemoved bool
	// isExplained is set if the log says why the message was not let through.
	isExplained bool
	// sentData is set if the client's session has ended, and came as far as the content of a message.
	sentData bool
	// hasTestID is set for a Message-ID of carbonio-check.
	hasTestID bool
	// parent is the message that a filter has turned into this one.
	parent   *tracedMessage
	hasChild bool
}

func (m *tracedMessage) isIncoming() bool {
	return m.client == outsideClient || m.client == trustedClient
}

func (m *tracedMessage) isFromNode() bool {
	return m.client == nodeClient || m.client == loopbackClient
}

// isFromUser reports whether the message comes from a mail client or from webmail. A filter's notices do not.
func (m *tracedMessage) isFromUser() bool {
	return m.client == loggedInClient || m.isFromNode() && m.sender != "" && !slices.Contains(reinjectionListeners, m.listener)
}

// user returns the sender, or the client's address if the log names none.
func (m *tracedMessage) user() string { return cmp.Or(m.sender, m.address.String()) }

// source returns what tells the origins of incoming mail apart. All mail from a gateway has the gateway's address.
func (m *tracedMessage) source() string {
	if m.client == trustedClient {
		return m.user()
	}
	return m.address.String()
}

// senderAtSource returns the sender together with its source, because anybody can forge the sender alone.
func (m *tracedMessage) senderAtSource() string { return m.source() + " " + m.sender }

func (m *tracedMessage) adopt(child *tracedMessage) {
	child.parent = m
	m.hasChild = true
}

// original returns the message as it first reached Postfix.
func (m *tracedMessage) original() *tracedMessage {
	for range maxFilterPasses {
		if m.parent == nil {
			break
		}
		m = m.parent
	}
	return m
}

// isBounce reports whether the message has the empty sender of bounces and automatic replies.
func (m *tracedMessage) isBounce() bool { return m.isQueued && m.sender == "" }

// tracedAttempt is an attempt to deliver a message, or to submit one.
type tracedAttempt struct {
	deliveryAttempt
	at      time.Time
	service string
	message *tracedMessage
	// reloads is the number of times that Postfix was reloaded or started before the attempt.
	reloads int
	// table is the lookup table that Postfix could not read just before it refused the message.
	table string
}

// isRepeatedFromMemory reports whether Postfix only repeated an earlier failure of the same server, without trying it.
func (a *tracedAttempt) isRepeatedFromMemory() bool {
	return strings.HasPrefix(a.reason, delivery.SuspendedPrefix)
}

// mailTrace holds the delivery attempts in the log, each with its message.
type mailTrace struct {
	classifyClient func(netip.Addr) clientKind
	testAccounts   testaccount.Names

	messages map[string]*tracedMessage
	attempts []*tracedAttempt
	// sessions holds the open session of each smtpd process.
	sessions map[string]*smtpSession

	failedTable      string
	lastTableFailure time.Time

	reloads    int
	lastReload time.Time

	// lastRelease is when the administrator last released or requeued messages.
	lastRelease time.Time
}

func newMailTrace(classifyClient func(netip.Addr) clientKind, testAccounts testaccount.Names) *mailTrace {
	return &mailTrace{
		classifyClient: classifyClient,
		testAccounts:   testAccounts,
		messages:       map[string]*tracedMessage{},
		sessions:       map[string]*smtpSession{},
	}
}

// isTest reports whether an attempt concerns a message of carbonio-check itself, or the bounce of one. Webmail chooses the
// Message-ID, and a refused message has none, so those are known by the account.
func (t *mailTrace) isTest(attempt *tracedAttempt) bool {
	message := attempt.message
	return message.hasTestID || t.testAccounts.Has(cmp.Or(message.sender, attempt.recipient))
}

func (t *mailTrace) add(line logLine) {
	switch {
	case line.isReload():
		t.reloads++
		t.lastReload = line.at
	case line.isRelease():
		t.lastRelease = line.at
	case strings.HasPrefix(line.text, "warning: ") && (line.service == "smtpd" || line.service == "cleanup"):
		t.addWarning(line, strings.TrimPrefix(line.text, "warning: "))
	case line.service == "smtpd":
		t.addSessionLine(line)
	case line.service == "postscreen" && (strings.HasPrefix(line.text, "DENYLISTED [") || strings.HasPrefix(line.text, "BLACKLISTED [")):
		t.addDeniedClient(line)
	case line.queueID == "":
	case line.service == "cleanup" && strings.HasPrefix(line.text, "message-id=<"+roundtrip.MessageIDPrefix):
		t.messageOf(line).hasTestID = true
	case line.service == "cleanup":
		t.addRefusal(line)
	case line.service == "pickup":
		t.messages[line.queueID] = &tracedMessage{client: localProgram, arrival: line.at}
	case line.service == "qmgr" && line.text == "removed":
		t.messageOf(line).isRemoved = true
	case line.service == "qmgr" && strings.HasPrefix(line.text, "from="):
		sender, _, ok := cutAddressField(line.text, "from")
		message := t.messageOf(line)
		message.sender = strings.Clone(strings.ToLower(sender))
		if ok && !message.isQueued {
			message.isQueued = true
			t.addAttempt(line, deliveryAttempt{status: statusQueued}, message)
		}
	default:
		if attempt, ok := line.deliveryAttempt(); ok {
			t.addAttempt(line, attempt, t.messageOf(line))
		}
	}
}

// messageOf returns the message that a line is about. Postfix reuses the queue ID of a removed message.
func (t *mailTrace) messageOf(line logLine) *tracedMessage {
	if message := t.messages[line.queueID]; message == nil || message.isRemoved {
		t.messages[line.queueID] = &tracedMessage{arrival: line.at}
	}
	return t.messages[line.queueID]
}

// reinjectedIDPattern captures the new queue ID, which a filter copies from Postfix's reply into its own.
var reinjectedIDPattern = lazyregexp.New(`queued as (\w+)$`)

func (t *mailTrace) addAttempt(line logLine, attempt deliveryAttempt, message *tracedMessage) *tracedAttempt {
	attempt.recipient = strings.ToLower(attempt.recipient)
	added := &tracedAttempt{deliveryAttempt: attempt, at: line.at, service: line.service, message: message, reloads: t.reloads}
	t.attempts = append(t.attempts, added)

	// Postfix logs the client of the new message before the filter can reply.
	if attempt.status == statusSent && attempt.hop.MayBeFilter() {
		if match := reinjectedIDPattern.FindStringSubmatch(attempt.reason); match != nil {
			if child := t.messages[match[1]]; child != nil && child != message {
				message.adopt(child)
			}
		}
	}
	return added
}

// linkByEnvelope finds the parents of the messages whose filter does not quote the new queue ID. Such a message comes
// back over loopback at once, with the same sender and recipient.
func (t *mailTrace) linkByEnvelope() {
	type envelope struct{ sender, recipient string }

	handovers := map[envelope]*tracedAttempt{}
	for _, attempt := range t.attempts {
		if attempt.status == statusSent && attempt.hop.MayBeFilter() && attempt.message.isQueued &&
			!strings.Contains(attempt.reason, "queued as ") {
			handovers[envelope{attempt.message.sender, attempt.recipient}] = attempt
		}
	}

	for _, attempt := range t.attempts {
		message := attempt.message
		handover := handovers[envelope{message.sender, attempt.recipient}]
		if handover != nil && handover.message != message && message.client == loopbackClient && message.parent == nil &&
			handover.at.Sub(message.arrival).Abs() <= maxReinjectionDelay {
			handover.message.adopt(message)
		}
	}
}

// countOutsideArrivals returns how many messages from outside Postfix has queued after a time.
func (t *mailTrace) countOutsideArrivals(after time.Time) int {
	return len(xslices.Filter(t.attempts, func(attempt *tracedAttempt) bool {
		message := attempt.message
		return attempt.status == statusQueued && message.client == outsideClient && !t.isTest(attempt) && message.arrival.After(after)
	}))
}
