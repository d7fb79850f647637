package postfixlog

// This file sets the failures against the traffic of their route.

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/xslices"
)

// count returns the counts of the failures, with the time and the reason of the last one that Postfix has really tried.
func (s *outcomeSorter) count(kind RouteKind, failures []failedAttempt, last failedAttempt) streak.Streak {
	counts := streak.Count(xslices.Map(failures, s.describe))
	counts.Last = last.at.UTC()
	counts.Reason = delivery.NormalizeReason(last.reason)

	switch {
	case counts.Refused.Attempts == 0:
	case (kind == RouteRelay || kind == RouteOtherRelay) && counts.Refused.AreGeneral():
		counts.Refused = streak.Refusals{} // The platform's own relay has no reason to refuse several users.
	default:
		counts.OfKnown = s.countKnown(kind)
	}
	return counts
}

func (s *outcomeSorter) describe(attempt failedAttempt) streak.Failure {
	failure := streak.Failure{
		At:             attempt.at,
		Subject:        attempt.subject(),
		Person:         cmp.Or(attempt.recipient, attempt.message.user()),
		Reason:         delivery.NormalizeReason(attempt.reason),
		IsRefusal:      attempt.isRefusal,
		KnownAs:        s.knownVictim(attempt),
		LaterSuccesses: s.countLaterSuccesses(attempt),
	}
	if attempt.isLost() {
		failure.LostBy = attempt.user()
	}

	// A mailstore refuses mail for the state of a mailbox, whoever has sent it.
	if attempt.isRefusal && attempt.route.kind != RouteMailstore && !delivery.BlamesServer(attempt.reason) {
		failure.Sender = attempt.sender()
	}
	return failure
}

func (s *outcomeSorter) countLaterSuccesses(attempt failedAttempt) int {
	newest := s.history(attempt.route).newest
	earlier, _ := slices.BinarySearch(newest, attempt.position)
	return len(newest) - earlier
}

// knownVictim returns whom a refusal has hit, if their mail has got through the same way before.
func (s *outcomeSorter) knownVictim(attempt failedAttempt) string {
	original := attempt.message.original()

	switch kind := attempt.route.kind; {
	case !attempt.isRefusal:
	case kind == RouteMailstore:
		return attempt.witness
	case original.isIncoming() && (kind == RouteFromOutside || kind == RouteStoppedIn):
		// The first wave of a spam campaign makes its senders known, but they are no witnesses.
		if (attempt.witness != "" || attempt.quorum == 0) && s.known.hasSenderOf(original) {
			return original.user()
		}
	case s.usersOf(kind).has(original.user()):
		return original.user()
	}
	return ""
}

func (s *outcomeSorter) usersOf(kind RouteKind) nameSet {
	if kind == RouteTransport {
		return s.users[RouteInternet]
	}
	return s.users[kind]
}

// countKnown returns how many could be a [outcomeSorter.knownVictim] on a kind of route.
func (s *outcomeSorter) countKnown(kind RouteKind) int {
	if kind == RouteMailstore {
		return len(s.lastStoredFor)
	}
	if kind == RouteFromOutside || kind == RouteStoppedIn {
		return len(s.known.senders)
	}
	return len(s.usersOf(kind))
}

// isOneOfSeveral reports whether one mailstore or hosted domain fails beside others that do not. Those must have taken mail since
// the failures began. For domains, a fifth of all mail will do; a mailstore that worked earlier may be the same one under its old name.
func (s *outcomeSorter) isOneOfSeveral(kind RouteKind, failures []failedAttempt) bool {
	if kind != RouteMailstore && kind != RouteHosted {
		return false
	}

	all, working := 0, 0
	for key, history := range s.routes {
		if key.kind != kind {
			continue
		}
		all += history.messages

		errors := xslices.Filter(s.sinceSuccess(key), func(attempt failedAttempt) bool { return !attempt.isRefusal })
		if key == failures[0].route || len(errors) > 0 {
			continue
		}
		if history.lastSuccess.position > failures[0].position && history.lastSuccess == s.lastStored {
			return true
		}
		working += history.messages
	}

	isOneDomain := kind == RouteHosted && countDistinct(failures, func(attempt failedAttempt) route { return attempt.route }) == 1
	return isOneDomain && working > 0 && 5*working >= all
}

// findIntermittent returns the routes that keep failing between their successes.
func (s *outcomeSorter) findIntermittent() []Failures {
	byKind := map[RouteKind][]Failures{}
	for key := range s.failed {
		newest, outOf := streak.FindIntermittent(s.listNewestFailures(key), s.history(key).messages, s.describe)
		if s.isEndOfLookupOutage(key, newest) {
			continue
		}

		for _, failures := range s.summarize(key.kind, newest) {
			failures.OutOf = outOf
			byKind[key.kind] = append(byKind[key.kind], failures)
		}
	}

	var routes []Failures
	for _, kind := range slices.Sorted(maps.Keys(byKind)) {
		limit := 1
		if kind.IsToOneServer() {
			limit = MaxReportedStreaks
		}
		routes = append(routes, longestStreaks(byKind[kind], limit)...)
	}
	return routes
}

// lookupRecoveryTime is how long some of Postfix's processes may go on failing once LDAP is back. Drills have shown 80 seconds.
const lookupRecoveryTime = 3 * time.Minute

// isEndOfLookupOutage reports whether a route's newest failures are lookups that have alternated with successes only for that
// time. On a busy server they span less than that, so the start is taken from all failures. It is unknown once too many
// successes have followed.
func (s *outcomeSorter) isEndOfLookupOutage(key route, newest []failedAttempt) bool {
	isLookup := func(attempt failedAttempt) bool { return strings.HasSuffix(attempt.reason, "Temporary lookup failure") }
	if len(newest) == 0 || !xslices.All(newest, isLookup) {
		return false
	}

	lookups := xslices.Filter(s.failed[key], isLookup)
	successes := s.countLaterSuccesses(lookups[0])
	first := slices.IndexFunc(lookups, func(attempt failedAttempt) bool { return s.countLaterSuccesses(attempt) < successes })
	return first >= 0 && successes < streak.ShareWindow && lookups[len(lookups)-1].at.Sub(lookups[first].at) < lookupRecoveryTime
}

// listNewestFailures returns a route's first attempts that count towards its share. Postfix and its filters are meant to
// refuse a share of the mail, but not of webmail's, and other servers are not.
func (s *outcomeSorter) listNewestFailures(key route) []failedAttempt {
	countsRefusals := slices.Contains([]RouteKind{RouteInternet, RouteProvider, RouteRelay, RouteOtherRelay, RouteOwnMail}, key.kind)

	failures := xslices.Filter(s.failed[key], func(attempt failedAttempt) bool {
		isOfStranger := attempt.quorum > 0 && attempt.witness == ""
		// amavis defers a message after each restart of Postfix, and those must not add up during a repair.
		isOutdated := key.kind == RouteFilter && attempt.reloads < s.trace.reloads || s.countLaterSuccesses(attempt) >= streak.ShareWindow
		return !attempt.isRetry() && !isOfStranger && !isOutdated && !s.wasLifted(attempt) && (countsRefusals || !attempt.isRefusal)
	})
	failures = slices.CompactFunc(failures, func(a, b failedAttempt) bool { return a.message == b.message })

	if key.kind == RouteHosted {
		return dropUnconfirmedBounces(failures, s.hasMailbox)
	}
	return keepConfirmed(failures)
}

// needsEarlierLines reports whether the successes before the lines that were read could change the grade of a route.
func (s *outcomeSorter) needsEarlierLines(streaks []Failures) bool {
	if !s.coverage.IsCut || s.site.needsDay {
		return false
	}

	// Failures may have pushed out the successes of a route that has none in the newer half.
	middle := s.now.Add(-s.now.Sub(s.coverage.Start) / 2)
	for key := range s.failed {
		compared := key
		switch {
		case key.kind == RouteFromOutside:
			compared = route{kind: RouteStoppedIn} // Behind a gateway, all other clients are refused for good.
		case !key.kind.IsToOneServer() && key.kind != RouteInternet && key.kind != RouteStoppedIn:
			continue // It may well be quiet for that long.
		}

		if s.history(compared).lastSuccess.at.Before(middle) && len(s.sinceSuccess(key)) > 0 {
			return true
		}
	}
	return slices.ContainsFunc(streaks, func(failures Failures) bool { return failures.Route != RouteProvider && failures.Refused.AreGeneral() })
}
