package postfixlog

// This file follows messages through the mail log. A content filter hands a message back to Postfix under a new queue
// ID, so only the first of its IDs shows who sent it.

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/internal/x/recent"
)

const (
	// maxReinjectionDelay is how far apart a filter's reply and the arrival of the filtered message may be logged.
	maxReinjectionDelay = time.Minute
	// lookahead is the number of attempts for which one is held back, because only later lines show its message's origin.
	lookahead = 2000
	// maxOpenMessages limits the messages in the queue that are followed. The one that was tried longest ago is forgotten.
	maxOpenMessages = 30_000
)

// A mailTrace turns lines into attempts, each with its message.
type mailTrace struct {
	classifyClient func(netip.Addr) clientKind
	// visit gets the attempts in the order of the log.
	visit func(*tracedAttempt)

	// A message moves from open to removed, where a filter's reply can still find it. Postfix reuses its queue ID.
	open, removed recent.Map[string, *tracedMessage]
	// sessions holds the open session of each smtpd process.
	sessions recent.Map[string, *smtpSession]
	// remarks holds the last remark of each process that has made no attempt since.
	remarks  recent.Map[string, remark]
	heldBack []*tracedAttempt
	attempts int

	failedTable      string
	lastTableFailure time.Time

	reloads    int
	lastReload time.Time

	// lastRelease is when the administrator last released or requeued messages.
	lastRelease time.Time
}

func newMailTrace(classifyClient func(netip.Addr) clientKind, visit func(*tracedAttempt)) *mailTrace {
	trace := &mailTrace{classifyClient: classifyClient, visit: visit}
	trace.open.Limit = maxOpenMessages
	trace.removed.Limit = lookahead
	trace.sessions.Limit = lookahead
	trace.remarks.Limit = lookahead
	return trace
}

// release passes on the attempts that are held back, except for the newest ones.
func (t *mailTrace) release(except int) {
	t.linkByEnvelope()

	count := len(t.heldBack) - except
	for _, attempt := range t.heldBack[:count] {
		t.visit(attempt)
	}
	t.heldBack = slices.Delete(t.heldBack, 0, count)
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
		t.addRemark(line)
	case line.service == "cleanup" && strings.HasPrefix(line.text, "message-id=<"+roundtrip.MessageIDPrefix):
		t.messageOf(line).hasTestID = true
	case line.service == "cleanup":
		t.addRefusal(line)
	case line.service == "pickup":
		t.open.Put(line.queueID, &tracedMessage{client: localProgram, arrival: line.at})
	case line.service == "qmgr" && line.text == "removed":
		t.removed.Put(line.queueID, t.messageOf(line))
		t.open.Delete(line.queueID)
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

// messageOf returns the message that a line is about.
func (t *mailTrace) messageOf(line logLine) *tracedMessage {
	message, isOpen := t.open.Get(line.queueID)
	if !isOpen {
		message = &tracedMessage{arrival: line.at}
	}
	t.open.Put(line.queueID, message)
	return message
}

func (t *mailTrace) addAttempt(line logLine, attempt deliveryAttempt, message *tracedMessage) *tracedAttempt {
	if len(t.heldBack) == 2*lookahead {
		t.release(lookahead)
	}

	t.attempts++
	attempt.recipient = strings.ToLower(attempt.recipient)
	added := &tracedAttempt{
		deliveryAttempt: attempt,
		position:        t.attempts,
		at:              line.at,
		reloads:         t.reloads,
		service:         line.service,
		queueID:         line.queueID,
		message:         message,
		loggedBefore:    t.takeRemark(line),
	}
	t.heldBack = append(t.heldBack, added)

	if attempt.status == statusSent && attempt.hop.MayBeFilter() {
		t.linkByQueueID(added)
	}
	return added
}

// queuedAs precedes the new queue ID, which a filter copies from Postfix's reply into its own.
const queuedAs = "queued as "

// linkByQueueID finds the message that a filter has handed back. Postfix logs its client before the filter can reply.
func (t *mailTrace) linkByQueueID(handover *tracedAttempt) {
	start := strings.LastIndex(handover.reason, queuedAs)
	if start < 0 {
		return
	}
	queueID := handover.reason[start+len(queuedAs):]

	child, found := t.open.Get(queueID)
	if !found {
		child, found = t.removed.Get(queueID)
	}
	if found && child != handover.message {
		handover.message.adopt(child)
	}
}

// linkByEnvelope finds the parents of the messages whose filter does not quote the new queue ID. Such a message comes
// back over loopback at once, with the same sender and recipient.
func (t *mailTrace) linkByEnvelope() {
	type envelope struct{ sender, recipient string }

	handovers := map[envelope]*tracedAttempt{}
	for _, attempt := range t.heldBack {
		if attempt.status == statusSent && attempt.hop.MayBeFilter() && attempt.message.isQueued &&
			!strings.Contains(attempt.reason, queuedAs) {
			handovers[envelope{attempt.message.sender, attempt.recipient}] = attempt
		}
	}

	for _, attempt := range t.heldBack {
		message := attempt.message
		handover := handovers[envelope{message.sender, attempt.recipient}]
		if handover != nil && handover.message != message && message.client == loopbackClient && message.parent == nil &&
			handover.at.Sub(message.arrival).Abs() <= maxReinjectionDelay {
			handover.message.adopt(message)
		}
	}
}
