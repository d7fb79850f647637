package postfixlog

// This file reduces the attempts in the mail log to the failures of each route since its last success.

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"carbonio-check/checks/peer"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/xslices"
)

const (
	// MaxReportedStreaks limits the failing routes of the platform in an observation.
	MaxReportedStreaks = 50
	// maxSuccessesOfKind limits the working routes of each kind in an observation. The latest ones are kept.
	maxSuccessesOfKind = 100
	// MaxListedProviders limits the providers that an observation or a finding names.
	MaxListedProviders = 3
)

// Failures counts the attempts on one route that have failed since its last success, or between its successes. It holds no email address.
type Failures struct {
	Route RouteKind `json:"route"`
	// RouteKey names the route of the last failure in [Traffic.Successes].
	RouteKey string `json:"route_key,omitempty"`
	// Streak.Last leaves out the failures that Postfix repeats without trying the server again.
	streak.Streak
	// Releases up to 0.8.0 lack the Toll.
	Toll Toll `json:",omitzero"`
	// Failure and IsBounce describe the last failure. For RouteOwnMail, the hop is the refused client.
	delivery.Failure
	// IsBounce is set if the mail does not wait in the queue for another attempt.
	IsBounce bool `json:"is_bounce,omitempty"`
	// IsHeld is set if a rule has put it on hold.
	IsHeld bool `json:"is_held,omitempty"`

	Domains   int `json:"domains"`
	Providers int `json:"providers"`
	Clients   int `json:"clients,omitempty"`
	// Domain is the domain of the recipients, if they have only one.
	Domain string `json:"domain,omitempty"`
	// SinceAnyDelivery counts the attempts after the last success of any route in the same direction.
	SinceAnyDelivery int `json:"since_any_delivery"`
	// IsOneOfSeveral is set if the failures are those of one mailstore or hosted domain, and the log shows others that work.
	IsOneOfSeveral bool `json:",omitempty"`
	// Services lists whose mail the log shows passing through a filter.
	Services []userservice.Service `json:"services,omitempty"`
	// FailedTable is the lookup table that Postfix could not read.
	FailedTable string `json:"failed_table,omitempty"`
	// FailedMilter is the address of the milter that Postfix could not consult, such as "inet:127.0.0.1:7026".
	FailedMilter string `json:",omitempty"`
	// LoggedBefore is what the same process of Postfix has logged just before a failure. It may hold addresses, so it is not stored.
	LoggedBefore string `json:"-"`

	// Reloaded is when Postfix was last reloaded or started, or that table was built, if that was after the last failure.
	Reloaded time.Time `json:"reloaded,omitzero"`
	// IsReleased is set if the administrator has released or requeued mail after the last failure, as one does after a repair.
	IsReleased bool `json:"is_released,omitempty"`
	// LastSuccess is when the hop last accepted a message, or zero if the log does not show it.
	LastSuccess time.Time `json:"last_success,omitzero"`
	// Retest is the outcome of a new connection to a hop that gave Postfix no greeting, or to a large provider.
	Retest peer.Contact `json:"retest,omitzero"`
	// IsRetestLeftOut is set if only a host outside the site could confirm the failures, and the run may contact none.
	IsRetestLeftOut bool `json:",omitempty"`
}

// sinceSuccess returns the failures of a route after its last success.
func (s *outcomeSorter) sinceSuccess(key route) []failedAttempt {
	success := s.history(key).lastSuccess
	return xslices.Filter(s.failed[key], func(attempt failedAttempt) bool { return attempt.position > success.position })
}

func (s *outcomeSorter) beforeSuccess(key route) []failedAttempt {
	return s.failed[key][:len(s.failed[key])-len(s.sinceSuccess(key))]
}

// failuresOf returns the failures of all routes of a kind since their last successes, in the order of the log.
func (s *outcomeSorter) failuresOf(kind RouteKind) []failedAttempt {
	var failures []failedAttempt
	for key := range s.failed {
		if key.kind == kind {
			failures = append(failures, s.sinceSuccess(key)...)
		}
	}

	sortByPosition(failures)
	return failures
}

func sortByPosition(failures []failedAttempt) {
	slices.SortFunc(failures, func(a, b failedAttempt) int { return a.position - b.position })
}

// serverStreaks returns a streak for each failing mailstore, filter and relay, with the longest first.
func (s *outcomeSorter) serverStreaks() []Failures {
	var streaks []Failures
	for key := range s.failed {
		if !key.kind.IsToOneServer() {
			continue
		}

		// An account that was moved, or whose transport was corrected, gets its mail from another mailstore.
		failures := s.sinceSuccess(key)
		open := xslices.Filter(failures, func(attempt failedAttempt) bool {
			return key.kind != RouteMailstore || s.lastStoredFor[hash(attempt.recipient)] <= attempt.position
		})
		if len(open) == 0 && len(failures) > 0 {
			s.replaced[key] = s.lastStored
		}

		streaks = append(streaks, s.summarize(key.kind, keepConfirmed(s.dropFewClosedMailboxes(open)))...)
	}
	return longestStreaks(streaks, MaxReportedStreaks)
}

// domainStreak returns the streak of the hosted domain with the most errors at a mailstore that keeps taking other domains' mail.
func (s *outcomeSorter) domainStreak() []Failures {
	byDomain := map[route][]failedAttempt{}
	for key := range s.failed {
		if key.kind != RouteMailstore {
			continue
		}
		for _, attempt := range s.beforeSuccess(key) {
			attempt.route = route{RouteHosted, delivery.DomainOf(attempt.recipient)}
			isOpen := attempt.position > s.history(attempt.route).lastSuccess.position
			if isOpen && !attempt.isRefusal && !attempt.isRetry() && !attempt.failure.AffectsWholeHop() {
				byDomain[attempt.route] = append(byDomain[attempt.route], attempt)
			}
		}
	}

	var streaks []Failures
	for _, failures := range byDomain {
		// Failures without a delivery between them were an outage of the mailstore.
		if countDistinct(failures, func(attempt failedAttempt) int { return attempt.lastStored }) >= MinWitnesses {
			sortByPosition(failures)
			streaks = append(streaks, s.summarize(RouteHosted, failures)...)
		}
	}
	return longestStreaks(streaks, 1)
}

// providerStreaks returns a streak for each provider that has refused all mail, or all mail for one of its domains.
func (s *outcomeSorter) providerStreaks() []Failures {
	longest := map[string][]failedAttempt{}
	for key := range s.failed {
		if key.kind == RouteProvider {
			longest[key.name] = s.sinceSuccess(key)
		}
	}
	for _, domain := range slices.Sorted(maps.Keys(s.refusedByDomain)) {
		failures := s.refusedByDomain[domain]
		if provider := failures[0].provider(); len(failures) > len(longest[provider]) {
			longest[provider] = failures
		}
	}

	var streaks []Failures
	isOver := s.findEndedOutages()
	for _, failures := range longest {
		failures = xslices.Filter(failures, func(attempt failedAttempt) bool {
			return !isOver[attempt.lastOutgoing] && !s.wasLifted(attempt)
		})
		streaks = append(streaks, s.summarize(RouteProvider, keepConfirmed(failures))...)
	}
	return longestStreaks(streaks, MaxListedProviders)
}

// findLiftedRefusals finds the reasons for which several providers refused mail before they accepted it again. For each, it returns
// the last position at which several still refused. Such a fault was ours, so it has also ended for a provider that has had no mail since.
func (s *outcomeSorter) findLiftedRefusals() map[string]int {
	var last []failedAttempt
	for key := range s.failed {
		if earlier := s.beforeSuccess(key); key.kind == RouteProvider && len(earlier) > 0 {
			last = append(last, earlier[len(earlier)-1])
		}
	}
	sortByPosition(last)

	lifted := map[string]int{}
	for reason, alike := range groupByReason(last) {
		if len(alike) >= MinDomains {
			lifted[reason] = alike[len(alike)-MinDomains].position
		}
	}
	return lifted
}

func (s *outcomeSorter) wasLifted(attempt failedAttempt) bool {
	return attempt.route.kind == RouteProvider && attempt.position <= s.liftedUpTo[attempt.gist()]
}

func longestStreaks(streaks []Failures, limit int) []Failures {
	slices.SortFunc(streaks, func(a, b Failures) int {
		return cmp.Or(b.Refused.Cases-a.Refused.Cases, b.Subjects-a.Subjects, cmp.Compare(a.Hop.Endpoint(), b.Hop.Endpoint()),
			cmp.Compare(a.RouteKey, b.RouteKey))
	})
	return streaks[:min(len(streaks), limit)]
}

// lastDeliveryBeside returns the last final delivery that may have taken another way in place of the
// failed attempt's route.
func (s *outcomeSorter) lastDeliveryBeside(kind RouteKind, failed failedAttempt) moment {
	switch kind {
	case RouteMailstore, RouteHosted:
		return s.lastStored
	case RouteFilter:
		// Bounces and Postfix's own notices pass no filter.
		if failed.message.original().isIncoming() {
			return s.history(route{kind: RouteStoppedIn}).lastSuccess
		}
		return s.history(route{kind: RouteStoppedOut}).lastSuccess
	case RouteRelay, RouteOtherRelay, RouteTransport, RouteInternet, RouteProvider:
		return s.lastOutgoing
	case RouteOwnMail, RouteSubmission, RouteFromOutside, RouteStoppedIn, RouteStoppedOut:
	}
	return moment{}
}

// mayBeReplaced reports whether a new configuration can send the mail of a failed attempt another way.
func (s *outcomeSorter) mayBeReplaced(kind RouteKind, failed failedAttempt) bool {
	if kind == RouteProvider {
		return s.relayHost != ""
	}
	isNode := s.classifyClient(failed.failure.Hop.Address) == nodeClient
	return kind != RouteHosted && (kind != RouteMailstore || !isNode)
}

// summarize returns the streak of the failures, or nothing if they are over.
//
// A reload may have replaced a route, which then never succeeds again. So a reload, and a later delivery in the same
// direction, end the streak of such a route too.
func (s *outcomeSorter) summarize(kind RouteKind, failures []failedAttempt) []Failures {
	if len(failures) == 0 {
		return nil
	}
	last := findLastTried(failures)

	beside := s.lastDeliveryBeside(kind, last)
	if beside.reloads > failures[len(failures)-1].reloads && s.mayBeReplaced(kind, last) {
		s.replaced[last.route] = beside
		return nil
	}

	summary := s.measure(kind, failures)
	summary.Reason = delivery.NormalizeReason(s.redact(last.reason))
	summary.CommonReason = s.redact(summary.CommonReason)
	summary.SinceAnyDelivery = len(xslices.Filter(failures, func(a failedAttempt) bool { return a.position > beside.position }))
	summary.IsOneOfSeveral = s.isOneOfSeveral(kind, failures)
	summary.IsReleased = !s.trace.lastRelease.Before(last.at)
	summary.LoggedBefore = findLoggedBefore(failures, summary.Typical())

	isAboutDomain := kind == RouteProvider || kind == RouteHosted || last.isForForgottenDomain()
	if domain := delivery.DomainOf(last.recipient); summary.Domains == 1 && shell.IsPlain(domain) && isAboutDomain {
		summary.Domain = domain
	}
	if kind == RouteOwnMail {
		summary.Hop.Address = last.message.address
	}
	if s.trace.reloads > last.reloads {
		summary.Reloaded = s.trace.lastReload.UTC()
	}

	history := s.history(last.route)
	if kind == RouteFilter {
		summary.Services = xslices.SortedUnique(history.services)
	}
	if kind.IsToOneServer() {
		summary.LastSuccess = history.lastSuccess.at.UTC()
	}
	if len(failures) >= streak.KeptFailures && !history.firstFailure.IsZero() {
		summary.First = history.firstFailure.UTC()
	}
	return []Failures{summary}
}

// measure returns the part of a streak that does not depend on what has happened since. Its reasons may still hold secrets.
func (s *outcomeSorter) measure(kind RouteKind, failures []failedAttempt) Failures {
	last := findLastTried(failures)
	counts := s.count(kind, failures, last)

	return Failures{
		Route:        kind,
		RouteKey:     last.route.key(),
		Streak:       counts,
		Toll:         countToll(failures, counts.Refused),
		Failure:      last.failure,
		IsBounce:     last.status != statusDeferred,
		IsHeld:       last.status == statusHeld,
		Domains:      countDistinct(failures, func(a failedAttempt) string { return delivery.DomainOf(a.recipient) }),
		Providers:    countDistinct(failures, failedAttempt.provider),
		Clients:      countDistinct(failures, func(a failedAttempt) netip.Addr { return a.message.original().address }),
		FailedTable:  last.table,
		FailedMilter: last.milter,
	}
}

// findLastTried returns the last failure that Postfix has not only repeated from memory, or else the first.
func findLastTried(failures []failedAttempt) failedAttempt {
	for _, attempt := range slices.Backward(failures) {
		if !attempt.isRepeatedFromMemory() {
			return attempt
		}
	}
	return failures[0]
}

// listSuccesses returns when each route last worked. It knows a replaced route only after that was summarized.
func (s *outcomeSorter) listSuccesses() mark.Attempts {
	latest := maps.Clone(s.replaced)
	for key, history := range s.routes {
		if history.lastSuccess.position > latest[key].position {
			latest[key] = history.lastSuccess
		}
	}

	// Once relayhost is removed, its failures in the log look like those of any other server.
	if direct, hasWorked := latest[route{kind: RouteInternet}]; hasWorked && s.relayHost == "" {
		latest[route{kind: RouteRelay}] = direct
	}

	successes := mark.Attempts{}
	counts := map[RouteKind]int{}
	for _, key := range slices.SortedFunc(maps.Keys(latest), func(a, b route) int { return latest[b].position - latest[a].position }) {
		if counts[key.kind]++; counts[key.kind] <= maxSuccessesOfKind {
			successes[key.key()] = latest[key].at.UTC()
		}
	}
	return successes
}

func countDistinct[T any, K comparable](elements []T, keyOf func(T) K) int {
	keys := map[K]bool{}
	for _, element := range elements {
		keys[keyOf(element)] = true
	}
	return len(keys)
}
