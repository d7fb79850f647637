package delivery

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

// IsHarmlessForAnyone reports whether Postfix has refused one recipient or one message, which says nothing about the next.
func IsHarmlessForAnyone(reply string) bool {
	code := ParseReplyCode(reply)
	return IsTooBig(reply) || IsGreylisting(reply) || strings.HasSuffix(code.Status, ".1.1") || code.HasSubject(SubjectMailbox) ||
		unknownRecipientPattern.MatchString(reply) || routinePattern.MatchString(reply)
}

// IsHarmlessForStrangers reports whether a reply is one with which Postfix is meant to keep strangers out.
func IsHarmlessForStrangers(reply string) bool { return strangerPattern.MatchString(reply) }

// IsRelayDenial reports whether Postfix has refused a recipient because it does not host the domain.
func IsRelayDenial(reply string) bool { return strings.HasSuffix(reply, "Relay access denied") }

// IsLocalError reports whether Postfix's reply blames its own mail system.
func IsLocalError(reply string) bool { return strings.HasPrefix(ParseReplyCode(reply).Status, "4.3.") }

// milterFailure is Postfix's reply if a milter is down, or reports an error without words of its own (milter8.c). The log has it
// without the first code if the milter had read the whole message.
const milterFailure = "4.7.1 Service unavailable - try again later"

// IsMilterFailure reports whether Postfix has given its reply for a milter that has failed.
func IsMilterFailure(reply string) bool { return strings.Contains(reply, milterFailure) }

// blocklistErrorPattern matches what a DNS blocklist returns for every client if it does not serve the resolver. The sources are
// Spamhaus's return codes 127.255.255.252 to 255, and uribl.com/refused.shtml.
var blocklistErrorPattern = lazyregexp.New(`blocked using \S+; .*(?:Error: |/returnc/|127\.255\.255\.25|Query Refused)`)

// IsBlocklistError reports whether Postfix has taken a blocklist's own error for a listing.
func IsBlocklistError(reply string) bool { return blocklistErrorPattern.MatchString(reply) }

var serverFaultPattern = lazyregexp.New(`(?i)\b(?:PTR|rDNS|reverse|HELO|EHLO|your (?:IP|host)|client host|blocked (?:using|by))\b`)

// BlamesServer reports whether another server objects to this one's address or name, whoever has sent the message.
func BlamesServer(reason string) bool {
	return strings.Contains(reason, " refused to talk to me: ") || serverFaultPattern.MatchString(WordsOfReply(reason))
}

// WantsLogin reports whether a relay host wants a login, or another one.
func WantsLogin(reason string) bool { return loginRequiredPattern.MatchString(reason) }

// IsByDNSRule reports whether a reply is that of a rule which refuses every client while the resolver fails.
func IsByDNSRule(reply string) bool {
	return slices.ContainsFunc([]string{
		"cannot find your reverse hostname", "cannot find your hostname",
		"Helo command rejected: Host not found", "Sender address rejected: Domain not found",
	}, func(words string) bool { return strings.Contains(reply, words) })
}

// IsByContentRule reports whether a rule in header_checks or body_checks has matched.
func IsByContentRule(reason string) bool { return strings.HasSuffix(reason, "_checks matched") }

// IsByAccessTable reports whether a reply is that of an access table, or of the restriction "reject".
func IsByAccessTable(reply string) bool { return strings.HasSuffix(reply, "rejected: Access denied") }

// IsBySenderRule reports whether Postfix has refused the sender's address.
func IsBySenderRule(reply string) bool { return strings.Contains(reply, "Sender address rejected") }

// IsBySenderTable is like [IsByAccessTable] for a table of senders.
func IsBySenderTable(reply string) bool {
	return strings.HasSuffix(reply, "Sender address rejected: Access denied")
}

// IsSpamVerdict reports whether a filter has stopped a message as spam.
func IsSpamVerdict(reason string) bool { return spamPattern.MatchString(reason) }

// IsContentVerdict reports whether a filter has stopped a message as spam, for a virus, or for a banned attachment.
func IsContentVerdict(reason string) bool {
	return IsSpamVerdict(reason) || malwarePattern.MatchString(reason)
}

// IsVirusScanFailure reports whether amavis has deferred a message because its virus scanner gave no result.
func IsVirusScanFailure(reason string) bool { return strings.Contains(reason, "virus_scan") }

// IsOfClosedConnection reports whether amavis has handed a message back over a connection that Postfix had closed. Each of its
// processes does that once after a restart of Postfix.
func IsOfClosedConnection(reason string) bool {
	return strings.Contains(reason, " during fwd-mail") && strings.Contains(reason, "(No response to MAIL")
}

// IsTooBig reports whether Postfix has refused a message for its size, at MAIL FROM or while it wrote the queue file.
func IsTooBig(reason string) bool {
	return strings.HasSuffix(ParseReplyCode(reason).Status, ".3.4") || reason == "queue file size limit exceeded"
}

// IsLockedMailbox reports whether the recipient's mailbox is disabled.
func IsLockedMailbox(failure Failure) bool {
	return strings.HasSuffix(failure.Reply.Status, ".2.1")
}

// IsFullMailbox reports whether the recipient's mailbox is over its quota.
func IsFullMailbox(failure Failure) bool {
	return strings.HasSuffix(failure.Reply.Status, ".2.2")
}

// WordsOfReply returns the other server's part of a reason without email addresses, or "" if there is none.
func WordsOfReply(reason string) string {
	_, reply, found := strings.Cut(reason, " said: ")
	if !found {
		_, reply, _ = strings.Cut(reason, " refused to talk to me: ")
	}
	return RemoveAddresses(reply)
}

// ConcernsOneRecipientOrMessage reports whether a failure shows nothing about other mail to the same server.
func ConcernsOneRecipientOrMessage(failure Failure, reason string) bool {
	status := failure.Reply.Status
	switch {
	case strings.HasSuffix(status, ".3.4"), strings.HasPrefix(reason, "message size "), strings.HasPrefix(reason, "SMTPUTF8 "):
		// The message is too big, or has an address that the server cannot take.
		return true
	case reason == "bad address syntax", strings.HasSuffix(reason, " does not accept mail (nullMX)"):
		return true
	case failure.AffectsWholeHop(), strings.HasSuffix(status, ".1.7"), strings.HasSuffix(status, ".1.8"):
		// These two statuses are about the sender's address.
		return false
	case failure.IsAboutMailbox():
		return true
	}

	words := WordsOfReply(reason)
	return !senderFaultPattern.MatchString(words) && unknownRecipientPattern.MatchString(words)
}

// MayBeUnknownRecipient reports whether a recipient was rejected without a clear reason.
// Microsoft 365 gives an unknown recipient the status 5.4.1, and Exim gives it none.
func MayBeUnknownRecipient(failure Failure, reason string) bool {
	status := failure.Reply.Status
	return failure.Step == StepRecipient && (status == "5.4.1" || status == "" && failure.Reply.Code >= ReplyRejected) &&
		!senderFaultPattern.MatchString(WordsOfReply(reason))
}

// MayBeGreylisting reports whether a reply asks for another attempt, and gives no reason that would last.
// Many servers greylist without using that word.
func MayBeGreylisting(failure Failure, reason string) bool {
	isTemporary := failure.Reply.Code == ReplyMailboxUnavailable || failure.Reply.Code == ReplyLocalError
	return isTemporary && !senderFaultPattern.MatchString(WordsOfReply(reason))
}

// IsLoop reports whether Postfix has found that it is its own next hop.
func IsLoop(reason string) bool {
	reason = strings.TrimPrefix(reason, SuspendedPrefix)
	return strings.HasPrefix(reason, "mail for ") && strings.HasSuffix(reason, " loops back to myself")
}

// IsRefusedAsStranger reports whether Postfix's own reply means that it does not trust the client.
// With Carbonio's restrictions, a user's address as the sender is refused before the recipient is.
func IsRefusedAsStranger(reply string) bool {
	return slices.ContainsFunc([]string{"Relay access denied", "Sender address rejected: not logged in", "Client host rejected: Access denied"},
		func(words string) bool { return strings.HasSuffix(reply, words) })
}

// IsTransportFailure reports whether Postfix has started no delivery, because the transport is paused or broken.
func IsTransportFailure(reason string) bool {
	return slices.Contains([]string{"mail transport unavailable", PausedTransport, "unknown mail transport error"},
		strings.TrimPrefix(reason, SuspendedPrefix))
}

// LacksTransport reports whether a reason is only a domain. Carbonio's virtual_transport is "error", which gives that reason
// if transport_maps does not name a mailstore for the recipient.
func LacksTransport(reason string) bool { return !strings.Contains(reason, " ") }

// CutUnresolvedName returns the name in the reason that Postfix gives if a lookup through the C library fails.
func CutUnresolvedName(reason string) (name string, found bool) {
	rest, found := strings.CutPrefix(strings.TrimPrefix(reason, SuspendedPrefix), "unable to look up host ")
	name, _, _ = strings.Cut(rest, ":")
	return strings.ToLower(name), found
}

// LacksGreeting reports whether the server could not be reached, or did not greet Postfix.
func (f Failure) LacksGreeting(reason string) bool {
	return f.Step == StepConnect || f.Step == StepSession &&
		(strings.HasSuffix(reason, "the initial server greeting") || strings.Contains(reason, " refused to talk to me: "))
}

// MayBeRestart reports whether a server fails in this way while it is being restarted.
func (f Failure) MayBeRestart(reason string) bool {
	if f.Step == StepConnect {
		return strings.HasSuffix(reason, "Connection refused")
	}
	return f.Reply.Code == ReplyServiceUnavailable || f.Reply.Code == 0 && f.LacksGreeting(reason) ||
		strings.HasPrefix(reason, "lost connection with ")
}
