package postfixlog

// This file assigns each attempt in the mail log to its route, and leaves out the harmless failures.

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/secrets"
	"carbonio-check/internal/traffic/delivery"
)

// MaxGreylistingDelay is how long a greylisting server defers a message.
const MaxGreylistingDelay = 15 * time.Minute

// A route is a kind of route with the name of one server, domain or provider.
type route struct {
	kind RouteKind
	name string
}

// key returns the route's name in [mark.Attempts]. A provider is given by a short hash, because an observation must not
// list whom the users write to.
func (r route) key() string {
	if r.kind == RouteProvider {
		return fmt.Sprintf("%s %.3x", r.kind, sha256.Sum256([]byte(r.name)))
	}
	return strings.TrimSpace(string(r.kind) + " " + r.name)
}

// routeHistory is what has happened on one route.
type routeHistory struct {
	route route
	// lastSuccess is the position of the last successful attempt, or -1.
	lastSuccess int
	failures    []failedAttempt
	services    []userservice.Service
}

// outcomeSorter assigns the attempts of a trace to their routes.
type outcomeSorter struct {
	Lookups
	trace *mailTrace
	// relayHost is the value of the Postfix parameter relayhost.
	relayHost string
	isHosted  func(domain string) bool
	// redact removes the secrets from a reason. A relay host may repeat the login that it refuses.
	redact func(reason string) string

	routes map[route]*routeHistory
	// replaced holds the routes whose mail now goes another way, each with the position of such a delivery.
	replaced map[route]int
	known    acquaintances
	// refusedByDomain is kept beside the providers, because one provider may refuse mail for only one of its domains.
	refusedByDomain map[string][]failedAttempt
	// firstFailures holds the position of each message's first failure.
	firstFailures map[*tracedMessage]int
	// portsByName holds the port on which each server last failed. A reason that Postfix repeats may lack it.
	portsByName map[string]int

	// These are the positions of the last final deliveries, or -1.
	lastStored, lastOutgoing int
	// stored holds all deliveries to a mailstore.
	stored []*tracedAttempt
	// lastStoredFor holds the position of the last of them for each recipient.
	lastStoredFor map[string]int
	// postponed holds the messages since lastOutgoing whose deferral may be greylisting.
	postponed map[*tracedMessage]bool
	// reloadsAtLastArrival counts the reloads of Postfix before it last accepted a message from outside.
	reloadsAtLastArrival int
}

// sortOutcomes returns the attempts of the trace by route. Our own test messages are left out.
func sortOutcomes(ctx context.Context, lookups Lookups, trace *mailTrace, relayHost string) *outcomeSorter {
	sorter := &outcomeSorter{
		trace:           trace,
		relayHost:       relayHost,
		isHosted:        newHostedDomainCache(trace.attempts, lookups.IsHosted),
		Lookups:         lookups,
		redact:          func(reason string) string { return secrets.RedactLogLine(ctx, reason) },
		routes:          map[route]*routeHistory{},
		replaced:        map[route]int{},
		known:           newAcquaintances(),
		refusedByDomain: map[string][]failedAttempt{},
		firstFailures:   map[*tracedMessage]int{},
		portsByName:     map[string]int{},
		lastStoredFor:   map[string]int{},
		postponed:       map[*tracedMessage]bool{},
		lastStored:      -1,
		lastOutgoing:    -1,
	}

	for position, attempt := range trace.attempts {
		switch {
		case trace.isTest(attempt), attempt.status == statusHeld && lookups.HasLeftHoldQueue(attempt.message.queueID):
		case attempt.status == statusQueued:
			sorter.addArrival(position, attempt)
		case attempt.status == statusRefused, attempt.status == statusUnqueued && !attempt.message.isQueued:
			sorter.addRefusal(failedAttempt{tracedAttempt: attempt, position: position})
		case attempt.status == statusDiscarded, attempt.status == statusHeld, attempt.wasSwallowed():
			sorter.addStoppedMessage(failedAttempt{tracedAttempt: attempt, position: position, failure: delivery.Failure{Hop: attempt.hop}})
		case attempt.status == statusSent:
			sorter.addSuccess(position, attempt)
		case attempt.status == statusDeferred, attempt.status == statusBounced:
			sorter.addFailure(sorter.parseFailure(position, attempt))
		}
	}
	return sorter
}

// wasSwallowed reports whether Postfix has logged a delivery, although the message has gone nowhere.
// A filter marks that with the status 2.7.x, and amavis otherwise quotes the queue ID under which it hands the message back.
func (a *tracedAttempt) wasSwallowed() bool {
	if a.status != statusSent || !a.hop.MayBeFilter() {
		return a.status == statusSent && a.service == "discard"
	}

	isAmavis := delivery.FilterOnPort(a.hop.Port) == programs.Amavis && a.hop.Address.IsLoopback()
	hasVanished := !a.message.hasChild && !strings.Contains(a.reason, "queued as ")
	return delivery.ParseReplyCode(a.reason).HasSubject(delivery.SubjectPolicy) || isAmavis && hasVanished
}

// These tell apart the refusals of outside clients and of gateways. Mail from a gateway does not show that others get in.
const (
	originOutside = "outside"
	originGateway = "gateway"
)

func originOf(message *tracedMessage) string {
	if message.client == trustedClient {
		return originGateway
	}
	return originOutside
}

// addArrival counts a message that Postfix has queued.
func (s *outcomeSorter) addArrival(position int, attempt *tracedAttempt) {
	if attempt.message.isIncoming() {
		s.historyOf(RouteFromOutside, originOf(attempt.message)).succeed(position)
		s.historyOf(RouteFromOutside, originGateway).succeed(position)
		s.reloadsAtLastArrival = attempt.reloads
	}
}

// addFinalDelivery ends the refusals and the discards of the mail that comes the same way as a delivered message.
func (s *outcomeSorter) addFinalDelivery(position int, attempt *tracedAttempt, directions ...string) {
	s.known.addDelivery(attempt)

	original := attempt.message.original()
	switch {
	case original.isIncoming():
		s.historyOf(RouteStoppedIn, "").succeed(position)
	case original.isFromUser():
		s.historyOf(RouteStoppedOut, "").succeed(position)

		kind := RouteOwnMail
		if original.client == loggedInClient {
			kind = RouteSubmission
		}
		for _, direction := range directions {
			s.historyOf(kind, direction).succeed(position)
		}
	}
}

func (s *outcomeSorter) historyOf(kind RouteKind, name string) *routeHistory {
	key := route{kind, name}
	if s.routes[key] == nil {
		s.routes[key] = &routeHistory{route: key, lastSuccess: -1}
	}
	return s.routes[key]
}

func (h *routeHistory) succeed(position int) {
	h.lastSuccess = position
	h.failures = nil
}

// noteUser records that the service to which a message belongs uses the route.
func (h *routeHistory) noteUser(message *tracedMessage) {
	var service userservice.Service
	switch message.original().client {
	case outsideClient:
		service = userservice.IncomingMail
	case nodeClient, loggedInClient:
		service = userservice.OutgoingMail
	case unknownClient, localProgram, loopbackClient, trustedClient:
		return
	}

	if !slices.Contains(h.services, service) {
		h.services = append(h.services, service)
	}
}

// routeTo returns the route to a server, which the given Postfix service has contacted.
func (s *outcomeSorter) routeTo(hop delivery.Hop, service string) route {
	isFilterPort := delivery.FilterOnPort(hop.Port) != nil

	switch {
	case hop.Port == delivery.LMTPPort, service == "lmtp" && !hop.Address.IsLoopback() && !isFilterPort:
		return route{RouteMailstore, hop.Endpoint()}
	case hop.IsRelayHost(s.relayHost) && !isFilterPort:
		return route{RouteRelay, ""}
	case hop.Port == delivery.SMTPPort, hop.Port == 0:
		return route{RouteInternet, ""}
	case hop.MayBeFilter():
		return route{RouteFilter, hop.Endpoint()}
	}
	return route{RouteOtherRelay, hop.Endpoint()}
}

func (s *outcomeSorter) addSuccess(position int, attempt *tracedAttempt) {
	if !attempt.hop.Address.IsValid() {
		return
	}
	taken := s.routeTo(attempt.hop, attempt.service)
	domain := delivery.DomainOf(attempt.recipient)

	// Another MTA of the platform does not show that mail can leave.
	server := s.trace.classifyClient(attempt.hop.Address)
	isOtherMachine := server != loopbackClient && server != nodeClient
	if taken.kind != RouteInternet {
		s.historyOf(taken.kind, taken.name).succeed(position)
	}

	switch {
	case taken.kind == RouteFilter:
		s.historyOf(taken.kind, taken.name).noteUser(attempt.message)
	case taken.kind == RouteMailstore:
		s.lastStored = position
		s.historyOf(RouteHosted, domain).succeed(position)
		s.lastStoredFor[attempt.recipient] = position
		s.stored = append(s.stored, attempt)
		s.addFinalDelivery(position, attempt, directionLocal)
	case isOtherMachine:
		s.lastOutgoing = position
		clear(s.postponed)
		s.historyOf(RouteInternet, "").succeed(position)
		s.historyOf(RouteTransport, "").succeed(position)
		s.historyOf(RouteProvider, attempt.hop.Provider()).succeed(position)
		delete(s.refusedByDomain, domain)

		// Mail for a hosted domain may be meant for another server, during a migration for example.
		if hosted := (route{RouteHosted, domain}); s.routes[hosted] != nil {
			delete(s.routes, hosted)
			s.replaced[hosted] = position
		}
		s.addFinalDelivery(position, attempt, directionLocal, directionOut)
	}
}

func (s *outcomeSorter) parseFailure(position int, attempt *tracedAttempt) failedAttempt {
	failure := delivery.ParseFailure(attempt.reason)
	if name, found := delivery.CutUnresolvedName(attempt.reason); found {
		failure = delivery.Failure{Hop: delivery.Hop{Name: name}, Step: delivery.StepLookup}
	}
	if attempt.hop.Name != "" {
		failure.Hop = attempt.hop
	}

	if failure.Hop.Port != 0 {
		s.portsByName[failure.Hop.Name] = failure.Hop.Port
	} else if failure.Hop.Address.IsValid() {
		failure.Hop.Port = s.portsByName[failure.Hop.Name]
	}
	if _, isKnown := s.firstFailures[attempt.message]; !isKnown {
		s.firstFailures[attempt.message] = position
	}
	return failedAttempt{tracedAttempt: attempt, failure: failure, position: position}
}

func (s *outcomeSorter) addFailure(attempt failedAttempt) {
	failure := attempt.failure
	unlessSeveralKnown := attempt.unless(MinWitnesses, attempt.recipient, s.known.recipients[attempt.recipient])

	switch {
	case !failure.Hop.Address.IsValid(), delivery.IsLoop(attempt.reason):
		s.addUnrouted(attempt)
	case (delivery.IsFullMailbox(failure) || delivery.IsLockedMailbox(failure)) && s.routeTo(failure.Hop, attempt.service).kind == RouteMailstore:
		s.addServerFailure(unlessSeveralKnown)
	case delivery.ConcernsOneRecipientOrMessage(failure, attempt.reason):
	case delivery.MayBeUnknownRecipient(failure, attempt.reason):
		s.addServerFailure(unlessSeveralKnown)
	default:
		s.addServerFailure(attempt)
	}
}

func (h *routeHistory) fail(attempt failedAttempt) {
	attempt.route = h.route
	h.failures = append(h.failures, attempt)
}

// addUnrouted counts a failure for which Postfix has contacted no server.
func (s *outcomeSorter) addUnrouted(attempt failedAttempt) {
	failure := attempt.failure
	domain := delivery.DomainOf(attempt.recipient)
	isOutsideLookup := failure.Step == delivery.StepLookup && attempt.service == "smtp"

	switch {
	case failure.Step == delivery.StepLookup && failure.Hop.IsRelayHost(s.relayHost) && attempt.service != "lmtp":
		s.historyOf(RouteRelay, "").fail(attempt)
	case !isOutsideLookup && s.isHosted(domain):
		s.historyOf(RouteHosted, domain).fail(attempt)
	case delivery.IsLoop(attempt.reason) && s.relayHost != "" && strings.Contains(attempt.reason, s.relayHost):
		s.historyOf(RouteRelay, "").fail(attempt)
	case delivery.IsLoop(attempt.reason), failure.Step == delivery.StepLookup:
		s.addOutsideFailure(attempt)
	case delivery.IsTransportFailure(attempt.reason):
		s.historyOf(RouteTransport, "").fail(attempt)
	case attempt.message.original().isFromUser() && !delivery.ConcernsOneRecipientOrMessage(failure, attempt.reason):
		// A domain may be blocked on purpose.
		s.historyOf(RouteTransport, "").fail(attempt.unless(MinWitnesses, domain, true))
	}
}

// addServerFailure counts a failure of a server that Postfix has contacted, or tried to.
func (s *outcomeSorter) addServerFailure(attempt failedAttempt) {
	failure := attempt.failure
	taken := s.routeTo(failure.Hop, attempt.service)
	if taken.kind == RouteInternet {
		s.addOutsideFailure(attempt)
		return
	}

	history := s.historyOf(taken.kind, taken.name)
	isRelay := taken.kind == RouteRelay || taken.kind == RouteOtherRelay
	switch {
	case taken.kind == RouteFilter && attempt.status == statusBounced && failure.Step == delivery.StepMessage &&
		(failure.Reply.HasSubject(delivery.SubjectPolicy) || failure.Reply.HasSubject(delivery.SubjectContent)):
		// A filter that rejects spam or a malformed message works.
		history.succeed(attempt.position)
		s.addStoppedMessage(attempt)
	case isRelay && failure.Reply.Code != 0 && (attempt.isNotOurMail() || delivery.IsGreylisting(attempt.reason)):
	case !failure.AffectsWholeHop() && s.firstFailures[attempt.message] < history.lastSuccess:
		// The server has accepted other mail since it first deferred this message, so the message is at fault.
	default:
		history.fail(attempt)
		history.noteUser(attempt.message)
	}
}

func (a failedAttempt) reachedNoServer() bool {
	return a.failure.Step == delivery.StepLookup || a.failure.Reply.Code == 0 && a.failure.LacksGreeting(a.reason)
}

// isNotOurMail reports whether the message is a bounce, or forwarded from outside. Other servers refuse much of that
// as spam, and spam has forged senders whose servers are dead.
func (a failedAttempt) isNotOurMail() bool {
	return a.message.isBounce() || a.message.original().client == outsideClient
}

// addOutsideFailure counts a failure on the way to another organization, if the message is new and the platform's own.
func (s *outcomeSorter) addOutsideFailure(attempt failedAttempt) {
	if attempt.isNotOurMail() || attempt.delay > streak.MaxSuccessAge || delivery.IsGreylisting(attempt.reason) {
		return
	}
	if attempt.delay < MaxGreylistingDelay && delivery.MayBeGreylisting(attempt.failure, attempt.reason) {
		s.postponed[attempt.message] = true
		return
	}

	domain := delivery.DomainOf(attempt.recipient)
	if attempt.reachedNoServer() {
		// Every MTA has such failures for dead and mistyped domains.
		attempt = attempt.unless(MinWitnesses, domain, s.known.domains[domain])
	}

	if internet := s.historyOf(RouteInternet, ""); s.firstFailures[attempt.message] > internet.lastSuccess {
		internet.fail(attempt)
	}
	if attempt.failure.Reply.Code != 0 {
		attempt.route = route{RouteProvider, attempt.provider()}
		s.historyOf(RouteProvider, attempt.provider()).fail(attempt)
		s.refusedByDomain[domain] = append(s.refusedByDomain[domain], attempt)
	}
}
