package postfixlog

import (
	"cmp"
	"fmt"

	"carbonio-check/internal/traffic/delivery"
)

// failedAttempt is an attempt with its parsed reason.
type failedAttempt struct {
	*tracedAttempt
	failure delivery.Failure
	route   route
	doubt
}

func parseFailure(attempt *tracedAttempt) failedAttempt {
	failure := delivery.ParseFailure(attempt.reason)
	if name, found := delivery.CutUnresolvedName(attempt.reason); found {
		failure = delivery.Failure{Hop: delivery.Hop{Name: name}, Step: delivery.StepLookup}
	}
	if attempt.hop.Name != "" {
		failure.Hop = attempt.hop
	}
	return failedAttempt{tracedAttempt: attempt, failure: failure}
}

// isVerdictOnContent reports whether a server has read the message, and rejected it by a rule.
func (a failedAttempt) isVerdictOnContent() bool {
	reply := a.failure.Reply
	return a.status == statusBounced && a.failure.Step == delivery.StepMessage &&
		(reply.HasSubject(delivery.SubjectPolicy) || reply.HasSubject(delivery.SubjectContent))
}

// user returns the platform's user whose mail has failed.
func (a failedAttempt) user() string {
	if original := a.message.original(); original.isFromUser() {
		return original.user()
	}
	return cmp.Or(a.recipient, a.message.user())
}

// owner is like user, but prefers the recipient on the way to a mailbox, and the sender on the way out. The log does not always
// show that those are users, as after a filter that hands mail back with sendmail.
func (a failedAttempt) owner() string {
	switch a.route.kind {
	case RouteMailstore, RouteHosted:
		return a.recipient
	case RouteRelay, RouteOtherRelay, RouteTransport, RouteInternet, RouteProvider:
		return a.sender()
	case RouteFilter, RouteOwnMail, RouteSubmission, RouteFromOutside, RouteStoppedIn, RouteStoppedOut:
	}
	return a.user()
}

func (a failedAttempt) sender() string { return a.message.original().sender }

func (a failedAttempt) source() string { return a.message.original().source() }

// subject returns what the attempts for one message have in common. A refused client retries with the same envelope.
func (a failedAttempt) subject() string {
	if a.message.isQueued || a.recipient == "" || a.status == statusDiscarded || a.status == statusHeld || a.hop.Port != 0 {
		return fmt.Sprintf("%p", a.message)
	}

	envelope := a.message.sender + " " + a.recipient
	if a.quorum == 0 {
		// Each client that meets an error of Postfix shows it anew.
		return envelope + " " + a.message.address.String()
	}
	return envelope
}

// isLost reports whether the message will not be tried again. A user who is refused still has it.
func (a failedAttempt) isLost() bool {
	if a.status == statusRefused {
		return a.message.isIncoming() && delivery.ParseReplyCode(a.reason).Code >= delivery.ReplyPermanent
	}
	return a.status == statusBounced || a.status == statusDiscarded || a.status == statusSent
}

// provider returns the organization that the attempt was meant for.
func (a failedAttempt) provider() string {
	if a.failure.Hop.Name == "" {
		return delivery.Hop{Name: delivery.DomainOf(a.recipient)}.Provider()
	}
	return a.failure.Hop.Provider()
}

func (a failedAttempt) reachedNoServer() bool {
	return a.failure.Step == delivery.StepLookup || a.failure.Reply.Code == 0 && a.failure.LacksGreeting(a.reason)
}

func (a failedAttempt) isForClosedMailbox() bool {
	return delivery.IsFullMailbox(a.failure) || delivery.IsLockedMailbox(a.failure)
}

// isForForgottenDomain reports whether Postfix has taken one of the platform's domains for another's. The same refusal for any
// other domain is on no route.
func (a failedAttempt) isForForgottenDomain() bool {
	return a.route.kind == RouteFromOutside && delivery.IsRelayDenial(a.reason)
}

// isNotOurMail reports whether the message is a bounce, or forwarded from outside. Other servers refuse much of that
// as spam, and spam has forged senders whose servers are dead.
func (a failedAttempt) isNotOurMail() bool {
	return a.message.isBounce() || a.message.original().client == outsideClient
}

// mayBeRuleOfRelay reports whether a relay host may have refused only this message, sender or recipient.
func (a failedAttempt) mayBeRuleOfRelay() bool {
	reply := a.failure.Reply
	isRule := reply.Code >= delivery.ReplyPermanent || reply.HasSubject(delivery.SubjectPolicy) || reply.HasSubject(delivery.SubjectAddress)
	return isRule && !a.failure.LacksGreeting(a.reason) && !delivery.WantsLogin(a.reason)
}
