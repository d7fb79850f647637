package postfixlog

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/xslices"
)

const (
	// MinProviders and MinDomains are the numbers from which a failure is not blamed on the providers, or on the domains.
	MinProviders = 2
	MinDomains   = 3
	// MaxQueriedDomains limits how many domains are looked up, because each lookup starts several programs.
	MaxQueriedDomains = 5
)

// Lookups answers what the log cannot show. A function is called only if its answer matters, but then for each failure.
type Lookups struct {
	// IsHosted reports whether a domain's mail is for a mailstore, and IsForeign whether it is known not to be Postfix's own.
	IsHosted, IsForeign func(domain string) bool
	// IsActive reports whether LDAP shows that a domain has the status active.
	IsActive         func(domain string) bool
	HasMailbox       func(recipient string) bool
	HasLeftHoldQueue func(queueID string) bool
	// IsTestSender reports whether mail.accepts tests Postfix with the sender.
	IsTestSender func(sender string) bool
	// IsSizeLimitTiny reports whether message_size_limit is too low for ordinary mail.
	IsSizeLimitTiny func() bool

	// IsResolverBroken and DialProvider try a large provider. IsConfined is set if the run may not do that.
	IsResolverBroken func() bool
	DialProvider     func() peer.Contact
	IsConfined       bool
}

// Traffic says what has last happened on each route. A time is zero if the log does not show it.
type Traffic struct {
	// Accepted counts the messages from outside in the last hour, and Delivered the deliveries to mailstores.
	Accepted, Delivered int
	// RefusedClients is the number of clients that met an error of Postfix in that hour, after the last accepted message.
	RefusedClients int

	// LastIncoming is when a message from outside, or from a gateway, last reached a mailstore.
	LastIncoming time.Time
	// ArrivalsSince is the number of messages from outside that Postfix has queued after that, without strangers' spam.
	ArrivalsSince int
	// LastOutgoing is when a machine outside the platform last accepted a message.
	LastOutgoing time.Time
	// PostponedSince is the number of messages after that which other servers have deferred as if by greylisting.
	PostponedSince int

	// Streaks holds the failures of each route since its last success.
	Streaks []Failures
	// Intermittent holds the newest failures of each route on which they alternate with successes.
	Intermittent []Failures
	// Successes holds when each route last worked, or was replaced by one that works.
	Successes mark.Attempts

	// NeedsEarlierLines is set if the verdict may depend on lines that were not read.
	NeedsEarlierLines bool
}

// Traffic returns the last successes in the log, the failures since then, and the counts of the last hour.
func (l Log) Traffic(ctx context.Context, lookups Lookups) Traffic {
	sorter := l.sortFailures(ctx, lookups)

	refusals := sorter.confirmRefusalsOfOutsiders()
	stoppedIn, stoppedOut := sorter.confirmStoppedMail()
	streaks := slices.Concat(
		sorter.serverStreaks(),
		sorter.summarize(RouteFromOutside, refusals),
		sorter.summarize(RouteHosted, dropUnconfirmedBounces(sorter.failuresOf(RouteHosted), lookups.HasMailbox)),
		sorter.summarize(RouteTransport, keepConfirmed(sorter.failuresOf(RouteTransport))),
		sorter.summarize(RouteOwnMail, keepConfirmed(sorter.failuresOf(RouteOwnMail))),
		sorter.summarize(RouteSubmission, keepConfirmed(sorter.failuresOf(RouteSubmission))),
		sorter.summarize(RouteStoppedOut, stoppedOut),
		sorter.summarize(RouteStoppedIn, stoppedIn),
		sorter.domainStreak(),
		sorter.internetStreak(),
		sorter.providerStreaks())

	start := sorter.now.Add(-streak.MaxSuccessAge)
	ownErrors := xslices.Filter(refusals, func(attempt failedAttempt) bool { return attempt.quorum == 0 && attempt.at.After(start) })
	lastIncoming := sorter.inbound.findLast(lookups.IsForeign)
	return Traffic{
		Accepted:          countAfter(sorter.inbound.arrivals, start),
		Delivered:         sorter.inbound.storedLastHour,
		RefusedClients:    countDistinct(ownErrors, func(attempt failedAttempt) netip.Addr { return attempt.message.address }),
		LastIncoming:      lastIncoming,
		ArrivalsSince:     max(countAfter(sorter.inbound.arrivals, lastIncoming)-countAfter(sorter.inbound.junk, lastIncoming), 0),
		LastOutgoing:      sorter.lastOutgoing.at.UTC(),
		PostponedSince:    len(sorter.postponed),
		Streaks:           streaks,
		Intermittent:      sorter.findIntermittent(),
		NeedsEarlierLines: sorter.needsEarlierLines(streaks),
		Successes:         sorter.listSuccesses(),
	}
}

// dropUnconfirmedBounces returns the failures without the bounces for recipients that LDAP does not confirm, such as
// the former members of a list. It keeps every loop.
func dropUnconfirmedBounces(failures []failedAttempt, exists func(recipient string) bool) []failedAttempt {
	var kept []failedAttempt
	for _, attempt := range slices.Backward(failures) {
		if attempt.status != statusBounced || delivery.IsLoop(attempt.reason) || exists(attempt.recipient) {
			kept = append(kept, attempt)
		}
	}
	slices.Reverse(kept)
	return kept
}

// internetStreak returns the failures on the way to other organizations. A failed lookup or connection counts if a test
// of a large provider fails in the same way, or if it has its witnesses.
func (s *outcomeSorter) internetStreak() []Failures {
	failures := s.failuresOf(RouteInternet)
	isWorthTesting := s.relayHost == "" && (countDistinct(failures, failedAttempt.provider) >= MinProviders ||
		countDistinct(failures, func(a failedAttempt) string { return delivery.DomainOf(a.recipient) }) >= MinDomains)

	dialProvider := func() peer.Contact {
		if !isWorthTesting {
			return peer.Contact{}
		}
		return s.DialProvider()
	}

	for i, attempt := range failures {
		switch {
		case !attempt.reachedNoServer():
		case attempt.failure.Step == delivery.StepLookup:
			if attempt.status == statusDeferred && isWorthTesting && s.IsResolverBroken() {
				failures[i].doubt = doubt{}
			}
		case dialProvider().State != "" && dialProvider().State != peer.Open:
			failures[i].doubt = doubt{}
		}
	}

	confirmed := keepConfirmed(failures)
	if len(confirmed) == 0 && isWorthTesting && s.IsConfined {
		return s.untestedStreak(failures)
	}

	failures = confirmed
	streaks := s.summarize(RouteInternet, failures)
	if len(streaks) > 0 && failures[len(failures)-1].quorum > 0 && !streaks[0].IsBounce {
		streaks[0].Retest = dialProvider()
	}
	return streaks
}

// untestedStreak returns the deferrals that a test of a large provider could have confirmed.
func (s *outcomeSorter) untestedStreak(failures []failedAttempt) []Failures {
	streaks := s.summarize(RouteInternet, xslices.Filter(failures, func(attempt failedAttempt) bool {
		return attempt.reachedNoServer() && attempt.status == statusDeferred
	}))
	for i := range streaks {
		streaks[i].IsRetestLeftOut = true
	}
	return streaks
}
