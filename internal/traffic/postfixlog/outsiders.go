package postfixlog

// This file tells a rule that stops all mail from outside from the rules that keep spam out.

import (
	"slices"
	"strings"

	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/xslices"
)

// minUnwitnessedSources is the number of clients whose refusal counts although none of them is known.
const minUnwitnessedSources = 10

// confirmRefusalsOfOutsiders returns those refusals on port 25 that count.
func (s *outcomeSorter) confirmRefusalsOfOutsiders() []failedAttempt {
	candidates := s.dropAimedRules(s.failuresOf(RouteFromOutside))

	// No stranger can reload Postfix. So if a new rule refuses several clients, one known client among them is enough,
	// unless the rule is an access table, with which administrators block those who have just sent spam.
	var failures []failedAttempt
	for _, alike := range groupByReason(candidates) {
		areSeveral := countDistinct(alike, failedAttempt.source) >= MinWitnesses
		for _, attempt := range alike {
			if areSeveral && attempt.reloads > s.lastArrival.reloads && !delivery.IsByAccessTable(attempt.reason) {
				attempt.quorum = min(attempt.quorum, 1)
			}
			failures = append(failures, attempt)
		}
	}
	sortByPosition(failures)

	// The lookups are limited, so the recipients of the witnesses come first.
	isReal := func(attempt failedAttempt) bool { return attempt.quorum == 0 || s.mayBeForMailbox(attempt) }
	failures = xslices.Filter(keepConfirmed(failures), func(attempt failedAttempt) bool { return attempt.witness == "" || isReal(attempt) })
	if failures = keepConfirmed(xslices.Filter(failures, isReal)); len(failures) > 0 {
		return failures
	}
	return s.keepUnwitnessed(candidates, s.lastArrival)
}

func (s *outcomeSorter) mayBeForMailbox(attempt failedAttempt) bool {
	return attempt.recipient == "" || s.hasMailbox(attempt.recipient)
}

func (s *outcomeSorter) hasMailbox(recipient string) bool {
	return s.known.recipients.has(recipient) || s.HasMailbox(recipient)
}

func groupByReason(failures []failedAttempt) map[string][]failedAttempt {
	groups := map[string][]failedAttempt{}
	for _, attempt := range failures {
		gist := attempt.gist()
		groups[gist] = append(groups[gist], attempt)
	}
	return groups
}

// dropAimedRules returns the failures without the refusals of those rules that aim at a few, or at spam. A rule that has let
// other mail through is taken for the latter, and its victims are no witnesses until they include several known senders.
func (s *outcomeSorter) dropAimedRules(failures []failedAttempt) []failedAttempt {
	if len(failures) == 0 {
		return nil
	}
	earlier := groupByReason(s.beforeSuccess(failures[0].route))

	var kept []failedAttempt
	for reason, alike := range groupByReason(failures) {
		ofKnown := xslices.Filter(alike, func(attempt failedAttempt) bool { return s.knownVictim(attempt) != "" })
		isRoutine := countDistinct(ofKnown, s.knownVictim) < s.countNeededSenders(reason, earlier[reason])
		isAimed := isAimedRule(alike)

		for _, attempt := range alike {
			if isRoutine && attempt.isRefusal {
				attempt.witness = ""
			}
			if !isAimed || !attempt.isRefusal {
				kept = append(kept, attempt)
			}
		}
	}
	sortByPosition(kept)
	return kept
}

// countNeededSenders returns how many known senders a rule must have hit, given its refusals before the last success. Known sources
// are not always enough, because the large providers pass on spam too.
func (s *outcomeSorter) countNeededSenders(reason string, earlier []failedAttempt) int {
	switch {
	case len(earlier) > 0:
		return streak.MinRefused
	case s.hasDroppedRefusals && !delivery.IsRelayDenial(reason), delivery.IsBySenderRule(reason):
		return MinWitnesses
	}
	return 0
}

// isAimedRule reports whether refusals with the same reason are all about one recipient, one domain or a few listed senders.
func isAimedRule(alike []failedAttempt) bool {
	reason := alike[0].reason
	isAboutSender := delivery.IsBySenderRule(reason)
	domains := countDistinct(alike, func(attempt failedAttempt) string { return delivery.DomainOf(attempt.message.sender) })

	switch {
	case delivery.IsBySenderTable(reason), delivery.IsByContentRule(reason):
		return countDistinct(alike, failedAttempt.sender) < streak.MinRefused || isAboutSender && domains == 1
	case len(alike) == 1:
		// One refusal does not show at whom a rule aims, so only Postfix's own wordings are taken for such rules.
		return delivery.IsByAccessTable(reason) || delivery.IsByDNSRule(reason)
	case strings.Contains(reason, "Recipient address rejected"):
		return countDistinct(alike, func(attempt failedAttempt) string { return attempt.recipient }) == 1
	}
	return isAboutSender && domains == 1
}

// keepUnwitnessed returns the refusals of mail for existing users, if nothing has got through for so long that no sender is known.
func (s *outcomeSorter) keepUnwitnessed(failures []failedAttempt, lastSuccess moment) []failedAttempt {
	if !streak.HasLostWitnesses(len(failures), s.coverage.Start, lastSuccess.at, s.now) {
		return nil
	}

	// The lookups are limited, so the recipients with the most mail come first.
	counts := map[string]int{}
	for _, attempt := range failures {
		counts[attempt.recipient]++
	}
	slices.SortStableFunc(failures, func(a, b failedAttempt) int { return counts[b.recipient] - counts[a.recipient] })

	// Scanners break off their sessions on a server that nobody uses, too.
	failures = xslices.Filter(failures, func(attempt failedAttempt) bool {
		return !strings.HasPrefix(attempt.reason, UnloggedFailure) && s.mayBeForMailbox(attempt)
	})
	if countDistinct(failures, failedAttempt.source) < minUnwitnessedSources {
		return nil
	}
	sortByPosition(failures)
	return failures
}

// confirmStoppedMail returns the stopped messages that count. What stops the users' own mail is no spam wave, so the
// mail from outside that was stopped for the same reason then counts too.
func (s *outcomeSorter) confirmStoppedMail() (incoming, outgoing []failedAttempt) {
	outgoing = keepConfirmed(s.failuresOf(RouteStoppedOut))
	incoming = s.dropAimedRules(s.failuresOf(RouteStoppedIn))

	if countDistinct(outgoing, failedAttempt.user) >= MinUserWitnesses {
		reason := outgoing[len(outgoing)-1].gist()
		for i, attempt := range incoming {
			if attempt.gist() == reason {
				incoming[i].quorum = 0
			}
		}
	}

	if confirmed := keepConfirmed(incoming); len(confirmed) > 0 {
		return confirmed, outgoing
	}

	return s.keepUnwitnessed(incoming, s.history(route{kind: RouteStoppedIn}).lastSuccess), outgoing
}
