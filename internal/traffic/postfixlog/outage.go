package postfixlog

// This file has the rule that needs no wording: many messages of several users have failed, and none has got through since.
// The probe uses it to find the outages that have ended, and the judge to find those that last.

import (
	"fmt"
	"slices"

	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/xslices"
)

const (
	// MinOutageMessages different messages of MinOutageUsers users are an outage, whatever the reason.
	MinOutageMessages = streak.LongRun
	MinOutageUsers    = 3
	// MinBlockedMessages are enough if several providers bounce them, and object to this server.
	MinBlockedMessages = 10
)

// A Toll counts the different messages that have failed, and the platform's users whose mail they were.
// It leaves out what a full mailbox, a rule about one sender or recipient, or the mail of strangers would explain.
type Toll struct{ Messages, Users int }

// IsTotalFailure reports whether the failures show that no mail gets through a route that a whole service needs.
func (f Failures) IsTotalFailure() bool {
	switch {
	case f.OutOf > 0, f.Route == RouteProvider, f.Route == RouteOtherRelay:
		return false
	case f.Route != RouteInternet:
	case f.Providers < MinProviders:
		return false
	case f.Providers >= MinDomains && (f.HasHitEverybody() || f.isServerBlocked()):
		return true
	}
	return f.Toll.Messages >= MinOutageMessages && f.Toll.Users >= MinOutageUsers
}

// isServerBlocked reports whether enough messages have bounced for this MTA's address or name, whoever has sent them.
func (f Failures) isServerBlocked() bool {
	return f.IsBounce && delivery.BlamesServer(f.Typical()) && f.Toll.Messages >= MinBlockedMessages && f.Toll.Users >= MinUserWitnesses
}

// countToll returns the toll of a route's failures, given the count of their refusals.
func countToll(failures []failedAttempt, refused streak.Refusals) Toll {
	// The counts of a relay host have no refusals if those are general.
	areGeneral := refused.Attempts == 0 || refused.AreGeneral()

	witnessed := xslices.Filter(failures, func(attempt failedAttempt) bool { return attempt.witness != "" })
	hasKnownSources := countDistinct(witnessed, failedAttempt.source) >= MinWitnesses
	hasKnownRecipient := slices.ContainsFunc(witnessed, failedAttempt.isForForgottenDomain)

	counted := xslices.Filter(failures, func(attempt failedAttempt) bool {
		switch kind := attempt.route.kind; {
		case !attempt.isRefusal:
			return true
		case kind == RouteMailstore && attempt.isForClosedMailbox():
			return false
		case kind == RouteFromOutside, kind == RouteStoppedIn:
			return areGeneral && (hasKnownSources || hasKnownRecipient && attempt.isForForgottenDomain())
		}
		return areGeneral
	})
	return Toll{Messages: countMessages(counted), Users: countDistinct(counted, failedAttempt.owner)}
}

// countMessages returns the number of different messages. Another server does not retry after a permanent refusal, so the same
// envelope is then a new message.
func countMessages(failures []failedAttempt) int {
	return countDistinct(failures, func(attempt failedAttempt) string {
		if attempt.status == statusRefused && attempt.isLost() {
			return fmt.Sprintf("%p", attempt.message)
		}
		return attempt.subject()
	})
}

// findEndedOutages returns the outages of all outgoing mail that a success has ended, by the position of the delivery before each.
// Their refusals were no single provider's matter.
func (s *outcomeSorter) findEndedOutages() map[int]bool {
	runs := map[int][]failedAttempt{}
	for _, attempt := range s.beforeSuccess(route{kind: RouteInternet}) {
		if attempt.isRefusal {
			runs[attempt.lastOutgoing] = append(runs[attempt.lastOutgoing], attempt)
		}
	}

	isOver := map[int]bool{}
	for start, run := range runs {
		isOver[start] = s.measure(RouteInternet, run).IsTotalFailure()
	}
	return isOver
}
