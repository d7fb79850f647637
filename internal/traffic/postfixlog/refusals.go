package postfixlog

// This file counts the messages that Postfix has refused, and those that a filter or a rule has stopped.

import (
	"slices"
	"strings"

	"carbonio-check/internal/traffic/delivery"
)

// RelayTestRecipient is the recipient with which mail.relay tests an MTA. Its domain is reserved (RFC 2606), so no platform hosts it.
const RelayTestRecipient = "postmaster@example.net"

// addRefusal counts a message that Postfix has not accepted.
func (s *outcomeSorter) addRefusal(attempt failedAttempt) {
	message := attempt.message
	isFault := s.isOwnError(attempt)

	// A filter passes the refusal of a message on, so that it counts for the filter.
	if s.isProbe(attempt) || attempt.isEarlyMilterFailure() || !isFault && delivery.IsHarmlessForAnyone(attempt.reason) ||
		slices.Contains(reinjectionListeners, message.listener) {
		return
	}

	var taken route
	switch {
	case message.client == loggedInClient:
		taken = route{RouteSubmission, s.direction(attempt.recipient)}
		attempt = attempt.unless(MinUserWitnesses, message.user(), true)
	case slices.Contains(submissionListeners, message.listener):
		// Everybody is refused there before a login.
		return
	case message.isIncoming() && delivery.IsRelayDenial(attempt.reason) && s.isOwnAddress(attempt.recipient):
		taken = route{RouteFromOutside, originOf(message)}
		attempt = attempt.unless(1, attempt.recipient, s.lastStoredFor[hash(attempt.recipient)] > 0)
	case message.isIncoming() && (isFault || !delivery.IsHarmlessForStrangers(attempt.reason)):
		taken = route{RouteFromOutside, originOf(message)}
		isKnown := s.known.sources.has(message.source()) && (!delivery.IsContentVerdict(attempt.reason) || s.known.recipients.has(message.sender))
		attempt = attempt.unless(MinWitnesses, message.source(), isKnown)
	case message.isFromNode() && (isFault || s.isHosted(delivery.DomainOf(message.sender))):
		// Behind a proxy, strangers who try to relay have the address of a node too.
		taken = route{RouteOwnMail, s.direction(attempt.recipient)}
		attempt = attempt.unless(MinUserWitnesses, message.user(), true)
		isFault = isFault || delivery.IsRefusedAsStranger(attempt.reason)
	default:
		return
	}

	switch {
	case taken.kind == RouteFromOutside && delivery.IsMilterFailure(attempt.reason) && attempt.milter == "":
		// A milter that verifies signatures gives that reply to one sender too, whose DNS does not respond.
		attempt.doubt = doubt{witness: message.user(), quorum: MinUserWitnesses}
	case isFault:
		attempt.doubt = doubt{witness: attempt.witness}
	}
	s.fail(taken, attempt)
}

// isOwnAddress reports whether a recipient is in one of the platform's domains, even if Postfix's tables lack that. Strangers try to
// relay all day, and LDAP may hang, so it is queried only if the log shows no delivery to a mailstore.
func (s *outcomeSorter) isOwnAddress(recipient string) bool {
	switch domain := delivery.DomainOf(recipient); {
	case strings.ContainsAny(recipient, `%!"`): // Postfix takes such an address for a route to another domain.
		return false
	case s.lastStored.position == 0:
		return s.IsActive(domain)
	default:
		return s.routes[route{RouteHosted, domain}] != nil
	}
}

// isOwnError reports whether Postfix has refused a message for an error of its own.
func (s *outcomeSorter) isOwnError(attempt failedAttempt) bool {
	if delivery.IsTooBig(attempt.reason) {
		return s.IsSizeLimitTiny()
	}

	// An address that LDAP cannot take as a key makes a lookup fail on a healthy server too.
	isOdd := strings.ContainsFunc(attempt.message.sender+attempt.recipient, func(r rune) bool { return r > '~' || r == '?' })
	isError := delivery.IsLocalError(attempt.reason) || delivery.IsBlocklistError(attempt.reason) || delivery.IsMilterFailure(attempt.reason) ||
		attempt.status == statusUnqueued && strings.Contains(attempt.reason, " map lookup problem ")
	return isError && !isOdd && !delivery.IsGreylisting(attempt.reason)
}

// isEarlyMilterFailure reports whether the refusal is that of a connection or a greeting, for a failed milter. Postfix goes on
// with the session, and logs the same reply for each message.
func (a failedAttempt) isEarlyMilterFailure() bool {
	return delivery.IsMilterFailure(a.reason) && a.message.sender == "" && a.recipient == ""
}

// isProbe reports whether a refusal may be that of one of our own tests. None of them sends DATA. That of mail.accepts
// is addressed to its sender, and those of mail.relay and the round trip have the empty sender.
func (s *outcomeSorter) isProbe(a failedAttempt) bool {
	sender := a.message.sender
	switch {
	case sender == "" && a.recipient == RelayTestRecipient:
		return true
	case a.message.client == outsideClient, a.message.client == loggedInClient, delivery.IsTooBig(a.reason):
		return false
	case a.recipient == "":
		return !a.message.sentData && (sender == "" || s.IsTestSender(sender))
	}
	return sender == a.recipient || sender == "" && a.message.isFromNode()
}

func (s *outcomeSorter) direction(recipient string) string {
	if recipient == "" || s.isHosted(delivery.DomainOf(recipient)) {
		return directionLocal
	}
	return directionOut
}

// addStoppedMessage counts a message that a filter or a rule has discarded, rejected or put on hold.
func (s *outcomeSorter) addStoppedMessage(attempt failedAttempt) {
	original := attempt.message.original()

	switch {
	case original.isIncoming():
		// The first wave of a spam campaign often gets through, so its sender is a witness only if a user has written to it.
		isKnown := s.known.hasSenderOf(original) && (!delivery.IsSpamVerdict(attempt.reason) || s.known.recipients.has(original.sender))
		s.fail(route{kind: RouteStoppedIn}, attempt.unless(MinWitnesses, original.source()+" "+original.sender, isKnown))
	case original.isFromUser():
		// One user may really send such mail, and a rule of Postfix may be meant for one sender or recipient.
		if delivery.IsContentVerdict(attempt.reason) || attempt.failure.Reply.HasSubject(delivery.SubjectContent) || attempt.hop.Port == 0 {
			attempt = attempt.unless(MinUserWitnesses, original.user(), true)
		}
		s.fail(route{kind: RouteStoppedOut}, attempt)
	}
}
