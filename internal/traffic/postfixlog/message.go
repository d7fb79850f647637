package postfixlog

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/traffic/delivery"
)

// maxFilterPasses limits the queue IDs through which a message is followed. Carbonio gives it up to four.
const maxFilterPasses = 8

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
	isQueued bool
	// isExplained is set if the log says why the message was not let through.
	isExplained bool
	// sentData is set if the client's session has ended, and came as far as the content of a message.
	sentData bool
	// hasTestID is set for a Message-ID of carbonio-check.
	hasTestID bool
	// parent is the message that a filter has turned into this one.
	parent   *tracedMessage
	hasChild bool
	// These are the positions of the first delivery that has failed, and of the last one that has succeeded, or 0.
	firstFailure, lastDelivery int
}

// beforeTheLog is the position of an attempt that is older than all lines that were read.
const beforeTheLog = -1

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

// A moment is the place of an attempt in the log. The zero value comes before all others.
type moment struct {
	// position counts the attempts, from 1.
	position int
	at       time.Time
	// reloads is the number of times that Postfix was reloaded or started before.
	reloads int
}

// tracedAttempt is an attempt to deliver a message, or to submit one.
type tracedAttempt struct {
	deliveryAttempt
	moment
	service, queueID string
	message          *tracedMessage
	// These are the lookup table and the milter that had failed just before Postfix refused the message.
	table, milter string
	// loggedBefore is the remark that the same process has logged just before.
	loggedBefore string
	// These are the positions of the last deliveries to a mailstore and to another machine before a failed one.
	lastStored, lastOutgoing int
}

// isDelivery reports whether Postfix has tried to pass the message on.
func (a deliveryAttempt) isDelivery() bool {
	return a.status == statusSent || a.status == statusDeferred || a.status == statusBounced
}

// wasTurnedAway reports whether Postfix has not accepted the message.
func (a *tracedAttempt) wasTurnedAway() bool {
	return a.status == statusRefused || a.status == statusUnqueued
}

// wasStopped reports whether a filter or a rule has discarded the message, or put it on hold.
func (a *tracedAttempt) wasStopped() bool {
	return a.status == statusDiscarded || a.status == statusHeld || a.wasSwallowed()
}

// isRepeatedFromMemory reports whether Postfix only repeated an earlier failure of the same server, without trying it.
func (a *tracedAttempt) isRepeatedFromMemory() bool {
	return strings.HasPrefix(a.reason, delivery.SuspendedPrefix)
}

// wasSwallowed reports whether Postfix has logged a delivery, although the message has gone nowhere.
// A filter marks that with the status 2.7.x, and amavis otherwise quotes the queue ID under which it hands the message back.
func (a *tracedAttempt) wasSwallowed() bool {
	if a.status != statusSent || !a.hop.MayBeFilter() {
		return a.status == statusSent && a.service == "discard"
	}

	isAmavis := delivery.FilterOnPort(a.hop.Port) == programs.Amavis && a.hop.Address.IsLoopback()
	hasVanished := !a.message.hasChild && !strings.Contains(a.reason, queuedAs)
	return delivery.ParseReplyCode(a.reason).HasSubject(delivery.SubjectPolicy) || isAmavis && hasVanished
}

// isRetry reports whether an earlier delivery of the message has failed.
func (a *tracedAttempt) isRetry() bool {
	return a.message.firstFailure != 0 && a.message.firstFailure < a.position
}
