package mail

// This file tells from a reason who is at fault: one recipient, one message, this MTA or its own configuration.

import (
	"slices"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

var (
	// unknownRecipientPattern matches the replies of providers that give an unknown recipient an unspecific status.
	unknownRecipientPattern = lazyregexp.New(`(?i)user unknown|unknown (?:user|recipient)|no such (?:user|recipient|mailbox)|` +
		`(?:mailbox|user|recipient) (?:is )?(?:unavailable|not found|disabled|does not exist)|user doesn't have|invalid recipient|` +
		`over ?quota|mailbox (?:is )?full`)
	// senderFaultPattern matches the replies that blame the sending server, its address or its login.
	senderFaultPattern = lazyregexp.New(`(?i)\b(?:block(?:ed|list)|black-?list|listed|banned|spam|reputation|PTR|rDNS|reverse|` +
		`your (?:IP|host)|HELO|EHLO|rate.?limit|SPF|DKIM|DMARC|relay(?:ing)? (?:access |is )?(?:denied|not)|authenticat|sender address)`)
	// loginRequiredPattern matches the reasons for which a relay host wants a login, or another one.
	loginRequiredPattern = lazyregexp.New(`(?i)authenticat|relay(?:ing)? (?:access |is )?(?:denied|not)|said: 53[0458]`)
)

// These match the reasons for which a healthy Postfix refuses or discards mail all day.
var (
	routinePattern = lazyregexp.New(`(?i)Recipient address rejected: (?:Domain|need fully|unverified|undeliverable)|` +
		`too many (?:recipients|errors)|verification in progress|4\.7\.1 Try again later$`)
	strangerPattern = lazyregexp.New(`(?i)relay access denied|blocked using|block-?list|black-?list|\b(?:SPF|DMARC)\b|not logged in`)
	malwarePattern  = lazyregexp.New(`(?i)\b(?:virus|infected|malware)\b| - BANNED`)
	spamPattern     = lazyregexp.New(`(?i)\b(?:spam|UBE)\b`)
)

// isHarmlessForAnyone reports whether Postfix has refused one recipient or one message, which says nothing about the next.
func isHarmlessForAnyone(reply string) bool {
	code := parseReplyCode(reply)
	return isTooBig(reply) || isGreylisting(reply) || strings.HasSuffix(code.Status, ".1.1") || code.hasSubject(subjectMailbox) ||
		unknownRecipientPattern.MatchString(reply) || routinePattern.MatchString(reply)
}

// isHarmlessForStrangers reports whether a reply is one with which Postfix is meant to keep strangers out.
func isHarmlessForStrangers(reply string) bool { return strangerPattern.MatchString(reply) }

// isLocalError reports whether Postfix's reply blames its own mail system.
func isLocalError(reply string) bool { return strings.HasPrefix(parseReplyCode(reply).Status, "4.3.") }

func isByAccessTable(reply string) bool { return strings.HasSuffix(reply, "rejected: Access denied") }

func isSpamVerdict(reason string) bool { return spamPattern.MatchString(reason) }

// isContentVerdict reports whether a filter has stopped a message as spam, for a virus, or for a banned attachment.
func isContentVerdict(reason string) bool {
	return isSpamVerdict(reason) || malwarePattern.MatchString(reason)
}

// isTooBig reports whether Postfix has refused a message for its size, at MAIL FROM or while it wrote the queue file.
func isTooBig(reason string) bool {
	return strings.HasSuffix(parseReplyCode(reason).Status, ".3.4") || reason == "queue file size limit exceeded"
}

func isLockedMailbox(failure deliveryFailure) bool {
	return strings.HasSuffix(failure.Reply.Status, ".2.1")
}

func isFullMailbox(failure deliveryFailure) bool {
	return strings.HasSuffix(failure.Reply.Status, ".2.2")
}

// wordsOfReply returns the other server's part of a reason without email addresses, or "" if there is none.
func wordsOfReply(reason string) string {
	_, reply, found := strings.Cut(reason, " said: ")
	if !found {
		_, reply, _ = strings.Cut(reason, " refused to talk to me: ")
	}
	return removeAddresses(reply)
}

// concernsOneRecipientOrMessage reports whether a failure shows nothing about other mail to the same server.
func concernsOneRecipientOrMessage(failure deliveryFailure, reason string) bool {
	status := failure.Reply.Status
	switch {
	case strings.HasSuffix(status, ".3.4"), strings.HasPrefix(reason, "message size "), strings.HasPrefix(reason, "SMTPUTF8 "):
		// The message is too big, or has an address that the server cannot take.
		return true
	case reason == "bad address syntax", strings.HasSuffix(reason, " does not accept mail (nullMX)"):
		return true
	case failure.affectsWholeHop(), strings.HasSuffix(status, ".1.7"), strings.HasSuffix(status, ".1.8"):
		// These two statuses are about the sender's address.
		return false
	case failure.isAboutMailbox():
		return true
	}

	words := wordsOfReply(reason)
	return !senderFaultPattern.MatchString(words) && unknownRecipientPattern.MatchString(words)
}

// mayBeUnknownRecipient reports whether a recipient was rejected without a clear reason.
// Microsoft 365 gives an unknown recipient the status 5.4.1, and Exim gives it none.
func mayBeUnknownRecipient(failure deliveryFailure, reason string) bool {
	status := failure.Reply.Status
	return failure.Step == stepRecipient && (status == "5.4.1" || status == "" && failure.Reply.Code >= replyRejected) &&
		!senderFaultPattern.MatchString(wordsOfReply(reason))
}

// mayBeGreylisting reports whether a reply asks for another attempt, and gives no reason that would last.
// Many servers greylist without using that word.
func mayBeGreylisting(failure deliveryFailure, reason string) bool {
	isTemporary := failure.Reply.Code == replyMailboxUnavailable || failure.Reply.Code == replyLocalError
	return isTemporary && !senderFaultPattern.MatchString(wordsOfReply(reason))
}

// isLoop reports whether Postfix has found that it is its own next hop.
func isLoop(reason string) bool {
	reason = strings.TrimPrefix(reason, suspendedPrefix)
	return strings.HasPrefix(reason, "mail for ") && strings.HasSuffix(reason, " loops back to myself")
}

// isRefusedAsStranger reports whether Postfix's own reply means that it does not trust the client.
// With Carbonio's restrictions, a user's address as the sender is refused before the recipient is.
func isRefusedAsStranger(reply string) bool {
	return slices.ContainsFunc([]string{"Relay access denied", "Sender address rejected: not logged in", "Client host rejected: Access denied"},
		func(words string) bool { return strings.HasSuffix(reply, words) })
}

// isTransportFailure reports whether Postfix has started no delivery, because the transport is paused or broken.
func isTransportFailure(reason string) bool {
	return slices.Contains([]string{"mail transport unavailable", "deferred transport", "unknown mail transport error"},
		strings.TrimPrefix(reason, suspendedPrefix))
}

// cutUnresolvedName returns the name in the reason that Postfix gives if a lookup through the C library fails.
func cutUnresolvedName(reason string) (name string, found bool) {
	rest, found := strings.CutPrefix(strings.TrimPrefix(reason, suspendedPrefix), "unable to look up host ")
	name, _, _ = strings.Cut(rest, ":")
	return strings.ToLower(name), found
}

// lacksGreeting reports whether the server could not be reached, or did not greet Postfix.
func (f deliveryFailure) lacksGreeting(reason string) bool {
	return f.Step == stepConnect || f.Step == stepSession &&
		(strings.HasSuffix(reason, "the initial server greeting") || strings.Contains(reason, " refused to talk to me: "))
}

// mayBeRestart reports whether a server fails in this way while it is being restarted.
func (f deliveryFailure) mayBeRestart(reason string) bool {
	if f.Step == stepConnect {
		return strings.HasSuffix(reason, "Connection refused")
	}
	return f.Reply.Code == replyServiceUnavailable || f.Reply.Code == 0 && f.lacksGreeting(reason) ||
		strings.HasPrefix(reason, "lost connection with ")
}
