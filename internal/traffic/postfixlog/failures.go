package postfixlog

// This file assigns each kept failure to its route, and leaves out the harmless ones.

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/secrets"
	"carbonio-check/internal/traffic/delivery"
)

// MaxGreylistingDelay is how long a greylisting server defers a message.
const MaxGreylistingDelay = 15 * time.Minute

// An outcomeSorter holds the failures of a ledger by route.
type outcomeSorter struct {
	*ledger
	Lookups
	coverage Coverage
	trace    *mailTrace
	isHosted func(domain string) bool
	// redact removes the secrets from a reason. A relay host may repeat the login that it refuses.
	redact func(reason string) string

	// failed includes the failures before a route's last success.
	failed map[route][]failedAttempt
	// replaced holds the routes whose mail now goes another way, each with such a delivery.
	replaced map[route]moment
	// refusedByDomain is kept beside the providers, because one provider may refuse mail for only one of its domains.
	refusedByDomain map[string][]failedAttempt
	// liftedUpTo maps a reason to a position in the log. Providers' refusals for that reason up to there no longer count.
	liftedUpTo map[string]int
	// postponed holds the messages since lastOutgoing whose deferral may be greylisting.
	postponed map[*tracedMessage]bool
}

func (l Log) sortFailures(ctx context.Context, lookups Lookups) *outcomeSorter {
	attempts := slices.Concat(slices.Collect(maps.Values(l.ledger.failures))...)
	slices.SortFunc(attempts, func(a, b *tracedAttempt) int { return a.position - b.position })

	s := &outcomeSorter{
		ledger:          l.ledger,
		Lookups:         lookups,
		trace:           l.trace,
		coverage:        l.Coverage,
		redact:          func(reason string) string { return secrets.RedactLogLine(ctx, reason) },
		failed:          map[route][]failedAttempt{},
		replaced:        map[route]moment{},
		refusedByDomain: map[string][]failedAttempt{},
		postponed:       map[*tracedMessage]bool{},
	}
	s.isHosted = s.newHostedDomainCache(attempts)

	// A reason that Postfix repeats may lack the port on which the server last failed.
	portsByName := map[string]int{}
	for _, attempt := range attempts {
		switch {
		case attempt.status == statusHeld && s.HasLeftHoldQueue(attempt.message.queueID):
		case attempt.wasTurnedAway():
			s.addRefusal(failedAttempt{tracedAttempt: attempt})
		case attempt.wasStopped():
			s.addStoppedMessage(failedAttempt{tracedAttempt: attempt, failure: delivery.Failure{Hop: attempt.hop}})
		default:
			failed := parseFailure(attempt)
			if hop := &failed.failure.Hop; hop.Address.IsValid() {
				hop.Port = cmp.Or(hop.Port, portsByName[hop.Name])
				portsByName[hop.Name] = hop.Port
			}
			s.addFailure(failed)
		}
	}

	s.liftedUpTo = s.findLiftedRefusals()
	return s
}

// newHostedDomainCache takes the domains for which a mailstore has accepted mail as hosted. Of the rest, it looks up
// those with the most failures.
func (s *outcomeSorter) newHostedDomainCache(attempts []*tracedAttempt) func(domain string) bool {
	known := map[string]bool{}
	failures := map[string]int{}
	for _, attempt := range attempts {
		switch {
		case attempt.status == statusRefused && attempt.message.isFromNode():
			failures[delivery.DomainOf(attempt.message.sender)]++
		case attempt.status != statusDeferred && attempt.status != statusBounced:
		case delivery.IsLoop(attempt.reason), attempt.service != "smtp" && !delivery.ParseFailure(attempt.reason).Hop.Address.IsValid():
			failures[delivery.DomainOf(attempt.recipient)]++
		}
	}

	leaders := slices.SortedFunc(maps.Keys(failures), func(a, b string) int { return cmp.Or(failures[b]-failures[a], cmp.Compare(a, b)) })
	leaders = leaders[:min(len(leaders), MaxQueriedDomains)]

	return func(domain string) bool {
		if _, isKnown := known[domain]; !isKnown {
			known[domain] = s.routes[route{RouteHosted, domain}] != nil ||
				shell.IsPlain(domain) && slices.Contains(leaders, domain) && s.IsHosted(domain)
		}
		return known[domain]
	}
}

// history returns the successes of a route, or the zero value.
func (s *outcomeSorter) history(key route) routeHistory {
	if history := s.routes[key]; history != nil {
		return *history
	}
	return routeHistory{}
}

func (s *outcomeSorter) fail(key route, attempt failedAttempt) {
	attempt.route = key
	s.failed[key] = append(s.failed[key], attempt)
}

// wasOvertaken reports whether a route has taken other mail since it first failed for the attempt's message. Then the
// message is at fault.
func (s *outcomeSorter) wasOvertaken(key route, attempt failedAttempt) bool {
	success := s.history(key).lastSuccess.position
	return max(attempt.message.firstFailure, 0) < success && success < attempt.position
}

func (s *outcomeSorter) addFailure(attempt failedAttempt) {
	failure := attempt.failure
	unlessSeveralKnown := attempt.unless(MinWitnesses, attempt.recipient, s.known.recipients.has(attempt.recipient))

	switch {
	case !failure.Hop.Address.IsValid(), delivery.IsLoop(attempt.reason):
		s.addUnrouted(attempt)
	case attempt.isForClosedMailbox() && routeTo(failure.Hop, attempt.service, s.relayHost).kind == RouteMailstore:
		s.addServerFailure(unlessSeveralKnown)
	case delivery.ConcernsOneRecipientOrMessage(failure, attempt.reason):
	case delivery.MayBeUnknownRecipient(failure, attempt.reason):
		s.addServerFailure(unlessSeveralKnown)
	default:
		s.addServerFailure(attempt)
	}
}

// addUnrouted counts a failure for which Postfix has contacted no server.
func (s *outcomeSorter) addUnrouted(attempt failedAttempt) {
	failure := attempt.failure
	domain := delivery.DomainOf(attempt.recipient)
	isOutsideLookup := failure.Step == delivery.StepLookup && attempt.service == "smtp"

	switch {
	case failure.Step == delivery.StepLookup && failure.Hop.IsRelayHost(s.relayHost) && attempt.service != "lmtp":
		s.fail(route{kind: RouteRelay}, attempt)
	case !isOutsideLookup && s.isHosted(domain):
		// Mail for a hosted domain may be meant for another server, during a migration for example.
		if sent := s.lastSentTo[hash(domain)]; sent.position > attempt.position {
			s.replaced[route{RouteHosted, domain}] = sent
			return
		}
		s.addHostedFailure(attempt)
	case delivery.IsLoop(attempt.reason) && s.relayHost != "" && strings.Contains(attempt.reason, s.relayHost):
		s.fail(route{kind: RouteRelay}, attempt)
	case delivery.IsLoop(attempt.reason), failure.Step == delivery.StepLookup:
		s.addOutsideFailure(attempt)
	case delivery.IsTransportFailure(attempt.reason):
		s.fail(route{kind: RouteTransport}, attempt)
	case !attempt.message.original().isFromUser(), delivery.ConcernsOneRecipientOrMessage(failure, attempt.reason):
	case attempt.service != pipeService:
		// A domain may be blocked on purpose.
		s.fail(route{kind: RouteTransport}, attempt.unless(MinWitnesses, domain, true))
	case !s.wasOvertaken(scriptRoute, attempt):
		// A script has failed. It may serve only a domain of its own, as a fax gateway does.
		if !s.known.domains.has(domain) {
			attempt.doubt = doubt{witness: domain, quorum: MinWitnesses}
		}
		s.fail(scriptRoute, attempt)
	}
}

// addHostedFailure counts a failure for a hosted domain. If other mail for the domain gets through, a name that does not resolve
// is the mailstore of single accounts, and the deliveries to others must not end its failures.
func (s *outcomeSorter) addHostedFailure(attempt failedAttempt) {
	taken := route{RouteHosted, delivery.DomainOf(attempt.recipient)}

	if attempt.failure.Step == delivery.StepLookup {
		hop := delivery.Hop{Name: attempt.failure.Hop.Name, Port: delivery.LMTPPort}
		mailstore := route{RouteMailstore, hop.Endpoint()}

		earlier := s.failed[mailstore]
		isFailing := len(earlier) > 0 && earlier[len(earlier)-1].position > s.history(mailstore).lastSuccess.position
		if isFailing || s.history(taken).lastSuccess.position > attempt.position {
			taken, attempt.failure.Hop = mailstore, hop
		}
	}
	s.fail(taken, attempt)
}

// addServerFailure counts a failure of a server that Postfix has contacted, or tried to.
func (s *outcomeSorter) addServerFailure(attempt failedAttempt) {
	failure := attempt.failure
	taken := routeTo(failure.Hop, attempt.service, s.relayHost)
	if taken.kind == RouteInternet {
		s.addOutsideFailure(attempt)
		return
	}

	isRelay := taken.kind == RouteRelay || taken.kind == RouteOtherRelay
	switch {
	case taken.kind == RouteFilter && attempt.isVerdictOnContent():
		s.addStoppedMessage(attempt)
	case isRelay && failure.Reply.Code != 0 && (attempt.isNotOurMail() || delivery.IsGreylisting(attempt.reason)):
	case !failure.AffectsWholeHop() && s.wasOvertaken(taken, attempt):
	case isRelay:
		attempt.isRefusal = attempt.mayBeRuleOfRelay()
		s.fail(taken, attempt)
	default:
		s.fail(taken, attempt)
	}
}

// addOutsideFailure counts a failure on the way to another organization, if the message is new and the platform's own.
func (s *outcomeSorter) addOutsideFailure(attempt failedAttempt) {
	if attempt.isNotOurMail() || attempt.delay > streak.MaxSuccessAge || delivery.IsGreylisting(attempt.reason) {
		return
	}
	if attempt.delay < MaxGreylistingDelay && delivery.MayBeGreylisting(attempt.failure, attempt.reason) {
		if attempt.position > s.lastOutgoing.position {
			s.postponed[attempt.message] = true
		}
		return
	}

	domain := delivery.DomainOf(attempt.recipient)
	if isLoop := delivery.IsLoop(attempt.reason); isLoop || attempt.reachedNoServer() {
		// Every MTA has such failures for dead and mistyped domains, and for the mail of cron.
		attempt = attempt.unless(MinWitnesses, domain, isLoop || s.known.domains.has(domain))
	}

	attempt.isRefusal = attempt.failure.Reply.Code != 0

	if internet := (route{kind: RouteInternet}); !s.wasOvertaken(internet, attempt) {
		s.fail(internet, attempt)
	}
	if attempt.failure.Reply.Code != 0 {
		attempt.route = route{RouteProvider, attempt.provider()}
		s.fail(attempt.route, attempt)
		if attempt.position > s.lastSentTo[hash(domain)].position {
			s.refusedByDomain[domain] = append(s.refusedByDomain[domain], attempt)
		}
	}
}
