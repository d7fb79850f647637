package mail

// This file reduces the attempts in the mail log to the failures of each route since its last success.

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/secrets"
	"carbonio-check/internal/x/xslices"
)

const (
	// maxGreylistingDelay is how long a greylisting server defers a message.
	maxGreylistingDelay = 15 * time.Minute
	// maxReportedStreaks limits the failing routes of the platform in an observation.
	maxReportedStreaks = 50
)

// latestOutcomes says what has last happened on each route that mail takes. A time is zero if the log does not show it.
type latestOutcomes struct {
	// LastIncoming is when a message from outside, or from a gateway, last reached a mailstore.
	LastIncoming time.Time `json:"last_incoming,omitzero"`
	// ArrivalsSince is the number of messages from outside that Postfix has queued after that.
	ArrivalsSince int `json:"arrivals_since,omitempty"`
	// LastOutgoing is when a machine outside the platform last accepted a message.
	LastOutgoing time.Time `json:"last_outgoing,omitzero"`
	// PostponedSince is the number of messages after that which other servers have deferred as if by greylisting.
	PostponedSince int             `json:"postponed_since,omitempty"`
	Streaks        []failureStreak `json:"streaks,omitempty"`
}

// A routeKind says where failed mail was going. Observations store the values, so they must not change.
type routeKind string

const (
	routeMailstore   routeKind = "mailstore"
	routeFilter      routeKind = "filter"
	routeRelay       routeKind = "relay"       // the server in relayhost
	routeOtherRelay  routeKind = "other-relay" // a relay for some senders or domains
	routeHosted      routeKind = "hosted"      // mail for the platform's domains that Postfix passes to no server
	routeTransport   routeKind = "transport"   // other mail for which Postfix starts no delivery
	routeOwnMail     routeKind = "own-mail"    // the mail that the platform's nodes submit
	routeSubmission  routeKind = "submission"  // the mail that clients submit after a login
	routeFromOutside routeKind = "outside"     // the mail that outside clients and gateways submit
	routeStoppedIn   routeKind = "stopped-in"  // mail from outside that a filter or a rule has stopped
	routeStoppedOut  routeKind = "stopped-out" // the same for the users' own mail
	routeInternet    routeKind = "internet"    // all other mail servers together
	routeProvider    routeKind = "provider"
)

// failureStreak counts the attempts on one route that have failed since its last success. It holds no email address.
type failureStreak struct {
	Route routeKind `json:"route"`
	// Streak.Last leaves out the failures that Postfix repeats without trying the server again.
	streak.Streak
	// deliveryFailure and IsBounce describe the last failure. For routeOwnMail, the hop is the refused client.
	deliveryFailure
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
	// Services lists whose mail the log shows passing through a filter.
	Services []userservice.Service `json:"services,omitempty"`
	// FailedTable is the lookup table that Postfix could not read, and TableParameter the parameter that names it.
	FailedTable    string `json:"failed_table,omitempty"`
	TableParameter string `json:"table_parameter,omitempty"`

	// Reloaded is when Postfix was last reloaded or started, or that table was built, if that was after the last failure.
	Reloaded time.Time `json:"reloaded,omitzero"`
	// IsReleased is set if the administrator has released or requeued mail after the last failure, as one does after a repair.
	IsReleased bool `json:"is_released,omitempty"`
	// Restarted is when the hop's own service last started, if it runs on this node.
	Restarted time.Time `json:"restarted,omitzero"`
	// Store is set for a mailstore on this node that replies with an error.
	Store storeChange `json:"store,omitzero"`
	// Retest is the outcome of a new connection to a hop that gave Postfix no greeting, or to a large provider.
	Retest peer.Contact `json:"retest,omitzero"`
}

// failedAttempt is an attempt with its parsed reason.
type failedAttempt struct {
	*tracedAttempt
	failure deliveryFailure
	// position is the index of the attempt in the trace.
	position int
	doubt
}

// user returns the platform's user whose mail has failed.
func (a failedAttempt) user() string {
	if original := a.message.original(); original.isFromUser() {
		return original.user()
	}
	return cmp.Or(a.recipient, a.message.user())
}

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
		return a.message.isIncoming() && parseReplyCode(a.reason).Code >= replyPermanent
	}
	return a.status == statusBounced || a.status == statusDiscarded || a.status == statusSent
}

// provider returns the organization that the attempt was meant for.
func (a failedAttempt) provider() string {
	if a.failure.Hop.Name == "" {
		return nextHop{Name: domainOf(a.recipient)}.provider()
	}
	return a.failure.Hop.provider()
}

// A route is a kind of route with the name of one server, domain or provider.
type route struct {
	kind routeKind
	name string
}

// routeHistory is what has happened on one route.
type routeHistory struct {
	// lastSuccess is the position of the last successful attempt, or -1.
	lastSuccess int
	failures    []failedAttempt
	services    []userservice.Service
}

// outcomeSorter assigns the attempts of a trace to their routes.
type outcomeSorter struct {
	trace *mailTrace
	// relayHost is the value of the Postfix parameter relayhost.
	relayHost string
	isHosted  func(domain string) bool
	// isSizeLimitTiny reports whether message_size_limit is too low for ordinary mail.
	isSizeLimitTiny func() bool
	// redact removes the secrets from a reason. A relay host may repeat the login that it refuses.
	redact func(reason string) string

	routes map[route]*routeHistory
	known  acquaintances
	// refusedByDomain is kept beside the providers, because one provider may refuse mail for only one of its domains.
	refusedByDomain map[string][]failedAttempt
	// firstFailures holds the position of each message's first failure.
	firstFailures map[*tracedMessage]int
	// portsByName holds the port on which each server last failed. A reason that Postfix repeats may lack it.
	portsByName map[string]int

	// These are the positions of the last final deliveries, or -1.
	lastStored, lastOutgoing int
	// incoming holds the deliveries to a mailstore of mail from outside and from trusted machines.
	incoming []*tracedAttempt
	// stored holds all deliveries to a mailstore.
	stored []*tracedAttempt
	// postponed holds the messages since lastOutgoing whose deferral may be greylisting.
	postponed map[*tracedMessage]bool
	// reloadsAtLastArrival counts the reloads of Postfix before it last accepted a message from outside.
	reloadsAtLastArrival int
}

// sortOutcomes returns the attempts of the trace by route. Our own test messages are left out.
func sortOutcomes(ctx context.Context, host checks.Host, trace *mailTrace, relayHost string) *outcomeSorter {
	sorter := &outcomeSorter{
		trace:           trace,
		relayHost:       relayHost,
		isHosted:        newHostedDomainCache(ctx, host, trace).isHosted,
		isSizeLimitTiny: sync.OnceValue(func() bool { return hasTinySizeLimit(ctx, host) }),
		redact:          func(reason string) string { return secrets.RedactLogLine(ctx, reason) },
		routes:          map[route]*routeHistory{},
		known:           newAcquaintances(),
		refusedByDomain: map[string][]failedAttempt{},
		firstFailures:   map[*tracedMessage]int{},
		portsByName:     map[string]int{},
		postponed:       map[*tracedMessage]bool{},
		lastStored:      -1,
		lastOutgoing:    -1,
	}

	for position, attempt := range trace.attempts {
		switch {
		case attempt.message.isTest:
		case attempt.status == statusQueued:
			sorter.addArrival(position, attempt)
		case attempt.status == statusRefused, attempt.status == statusUnqueued && !attempt.message.isQueued:
			sorter.addRefusal(failedAttempt{tracedAttempt: attempt, position: position})
		case attempt.status == statusDiscarded, attempt.status == statusHeld, attempt.wasSwallowed():
			sorter.addStoppedMessage(failedAttempt{tracedAttempt: attempt, position: position, failure: deliveryFailure{Hop: attempt.hop}})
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
	if a.status != statusSent || !a.hop.mayBeFilter() {
		return a.status == statusSent && a.service == "discard"
	}

	isAmavis := filterDaemonsByPort[strconv.Itoa(a.hop.Port)] == amavisDaemon && a.hop.Address.IsLoopback()
	hasVanished := !a.message.hasChild && !strings.Contains(a.reason, "queued as ")
	return parseReplyCode(a.reason).hasSubject(subjectPolicy) || isAmavis && hasVanished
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
		s.historyOf(routeFromOutside, originOf(attempt.message)).succeed(position)
		s.historyOf(routeFromOutside, originGateway).succeed(position)
		s.reloadsAtLastArrival = attempt.reloads
	}
}

// addFinalDelivery ends the refusals and the discards of the mail that comes the same way as a delivered message.
func (s *outcomeSorter) addFinalDelivery(position int, attempt *tracedAttempt, directions ...string) {
	s.known.addDelivery(attempt)

	original := attempt.message.original()
	switch {
	case original.isIncoming():
		s.historyOf(routeStoppedIn, "").succeed(position)
	case original.isFromUser():
		s.historyOf(routeStoppedOut, "").succeed(position)

		kind := routeOwnMail
		if original.client == loggedInClient {
			kind = routeSubmission
		}
		for _, direction := range directions {
			s.historyOf(kind, direction).succeed(position)
		}
	}
}

func (s *outcomeSorter) historyOf(kind routeKind, name string) *routeHistory {
	key := route{kind, name}
	if s.routes[key] == nil {
		s.routes[key] = &routeHistory{lastSuccess: -1}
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
func (s *outcomeSorter) routeTo(hop nextHop, service string) route {
	_, isFilterPort := filterDaemonsByPort[strconv.Itoa(hop.Port)]

	switch {
	case hop.Port == lmtpPort, service == "lmtp" && !hop.Address.IsLoopback() && !isFilterPort:
		return route{routeMailstore, hop.endpoint()}
	case hop.isRelayHost(s.relayHost) && !isFilterPort:
		return route{routeRelay, ""}
	case hop.Port == smtpPort, hop.Port == 0:
		return route{routeInternet, ""}
	case hop.mayBeFilter():
		return route{routeFilter, hop.endpoint()}
	}
	return route{routeOtherRelay, hop.endpoint()}
}

func (s *outcomeSorter) addSuccess(position int, attempt *tracedAttempt) {
	if !attempt.hop.Address.IsValid() {
		return
	}
	taken := s.routeTo(attempt.hop, attempt.service)
	domain := domainOf(attempt.recipient)

	// Another MTA of the platform does not show that mail can leave.
	server := s.trace.classifyClient(attempt.hop.Address)
	isOtherMachine := server != loopbackClient && server != nodeClient
	if taken.kind != routeInternet {
		s.historyOf(taken.kind, taken.name).succeed(position)
	}

	switch {
	case taken.kind == routeFilter:
		s.historyOf(taken.kind, taken.name).noteUser(attempt.message)
	case taken.kind == routeMailstore:
		s.lastStored = position
		s.historyOf(routeHosted, domain).succeed(position)
		s.stored = append(s.stored, attempt)
		s.addFinalDelivery(position, attempt, directionLocal)
		if attempt.message.original().isIncoming() {
			s.incoming = append(s.incoming, attempt)
		}
	case isOtherMachine:
		s.lastOutgoing = position
		clear(s.postponed)
		s.historyOf(routeInternet, "").succeed(position)
		s.historyOf(routeTransport, "").succeed(position)
		s.historyOf(routeProvider, attempt.hop.provider()).succeed(position)
		delete(s.refusedByDomain, domain)

		// Mail for a hosted domain may be meant for another server, during a migration for example.
		delete(s.routes, route{routeHosted, domain})
		s.addFinalDelivery(position, attempt, directionLocal, directionOut)
	}
}

func (s *outcomeSorter) parseFailure(position int, attempt *tracedAttempt) failedAttempt {
	failure := parseDeliveryFailure(attempt.reason)
	if name, found := cutUnresolvedName(attempt.reason); found {
		failure = deliveryFailure{Hop: nextHop{Name: name}, Step: stepLookup}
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
	unlessSeveralKnown := attempt.unless(minWitnesses, attempt.recipient, s.known.recipients[attempt.recipient])

	switch {
	case !failure.Hop.Address.IsValid(), isLoop(attempt.reason):
		s.addUnrouted(attempt)
	case isFullMailbox(failure) && s.routeTo(failure.Hop, attempt.service).kind == routeMailstore:
		s.addServerFailure(unlessSeveralKnown)
	case concernsOneRecipientOrMessage(failure, attempt.reason):
	case mayBeUnknownRecipient(failure, attempt.reason):
		s.addServerFailure(unlessSeveralKnown)
	default:
		s.addServerFailure(attempt)
	}
}

func (h *routeHistory) fail(attempt failedAttempt) { h.failures = append(h.failures, attempt) }

// addUnrouted counts a failure for which Postfix has contacted no server.
func (s *outcomeSorter) addUnrouted(attempt failedAttempt) {
	failure := attempt.failure
	domain := domainOf(attempt.recipient)
	isOutsideLookup := failure.Step == stepLookup && attempt.service == "smtp"

	switch {
	case failure.Step == stepLookup && failure.Hop.isRelayHost(s.relayHost) && attempt.service != "lmtp":
		s.historyOf(routeRelay, "").fail(attempt)
	case !isOutsideLookup && s.isHosted(domain):
		s.historyOf(routeHosted, domain).fail(attempt)
	case isLoop(attempt.reason) && s.relayHost != "" && strings.Contains(attempt.reason, s.relayHost):
		s.historyOf(routeRelay, "").fail(attempt)
	case isLoop(attempt.reason), failure.Step == stepLookup:
		s.addOutsideFailure(attempt)
	case isTransportFailure(attempt.reason):
		s.historyOf(routeTransport, "").fail(attempt)
	case attempt.message.original().isFromUser() && !concernsOneRecipientOrMessage(failure, attempt.reason):
		// A domain may be blocked on purpose.
		s.historyOf(routeTransport, "").fail(attempt.unless(minWitnesses, domain, true))
	}
}

// addServerFailure counts a failure of a server that Postfix has contacted, or tried to.
func (s *outcomeSorter) addServerFailure(attempt failedAttempt) {
	failure := attempt.failure
	taken := s.routeTo(failure.Hop, attempt.service)
	if taken.kind == routeInternet {
		s.addOutsideFailure(attempt)
		return
	}

	history := s.historyOf(taken.kind, taken.name)
	isRelay := taken.kind == routeRelay || taken.kind == routeOtherRelay
	switch {
	case taken.kind == routeFilter && attempt.status == statusBounced && failure.Step == stepMessage &&
		failure.Reply.hasSubject(subjectPolicy):
		// A filter that rejects spam works.
		history.succeed(attempt.position)
		s.addStoppedMessage(attempt)
	case isRelay && failure.Reply.Code != 0 && (attempt.isNotOurMail() || isGreylisting(attempt.reason)):
	case !failure.affectsWholeHop() && s.firstFailures[attempt.message] < history.lastSuccess:
		// The server has accepted other mail since it first deferred this message, so the message is at fault.
	default:
		history.fail(attempt)
		history.noteUser(attempt.message)
	}
}

func (a failedAttempt) reachedNoServer() bool {
	return a.failure.Step == stepLookup || a.failure.Reply.Code == 0 && a.failure.lacksGreeting(a.reason)
}

// isNotOurMail reports whether the message is a bounce, or forwarded from outside. Other servers refuse much of that
// as spam, and spam has forged senders whose servers are dead.
func (a failedAttempt) isNotOurMail() bool {
	return a.message.isBounce() || a.message.original().client == outsideClient
}

// addOutsideFailure counts a failure on the way to another organization, if the message is new and the platform's own.
func (s *outcomeSorter) addOutsideFailure(attempt failedAttempt) {
	if attempt.isNotOurMail() || attempt.delay > trafficWindow || isGreylisting(attempt.reason) {
		return
	}
	if attempt.delay < maxGreylistingDelay && mayBeGreylisting(attempt.failure, attempt.reason) {
		s.postponed[attempt.message] = true
		return
	}

	domain := domainOf(attempt.recipient)
	if attempt.reachedNoServer() {
		// Every MTA has such failures for dead and mistyped domains.
		attempt = attempt.unless(minWitnesses, domain, s.known.domains[domain])
	}

	if internet := s.historyOf(routeInternet, ""); s.firstFailures[attempt.message] > internet.lastSuccess {
		internet.fail(attempt)
	}
	if attempt.failure.Reply.Code != 0 {
		s.historyOf(routeProvider, attempt.provider()).fail(attempt)
		s.refusedByDomain[domain] = append(s.refusedByDomain[domain], attempt)
	}
}

// failuresOf returns the failures on all routes of a kind, in the order of the log.
func (s *outcomeSorter) failuresOf(kind routeKind) []failedAttempt {
	var failures []failedAttempt
	for key, history := range s.routes {
		if key.kind == kind {
			failures = append(failures, history.failures...)
		}
	}

	sortByPosition(failures)
	return failures
}

func sortByPosition(failures []failedAttempt) {
	slices.SortFunc(failures, func(a, b failedAttempt) int { return a.position - b.position })
}

// serverStreaks returns a streak for each failing mailstore, filter and relay, with the longest first.
func (s *outcomeSorter) serverStreaks() []failureStreak {
	var streaks []failureStreak
	for key, history := range s.routes {
		if !slices.Contains([]routeKind{routeMailstore, routeFilter, routeRelay, routeOtherRelay}, key.kind) {
			continue
		}

		for _, failures := range s.summarize(key.kind, keepConfirmed(dropFewFullMailboxes(history.failures))) {
			if key.kind == routeFilter {
				failures.Services = xslices.SortedUnique(history.services)
			}
			streaks = append(streaks, failures)
		}
	}
	return longestStreaks(streaks, maxReportedStreaks)
}

// providerStreaks returns a streak for each provider that has refused all mail, or all mail for one of its domains.
func (s *outcomeSorter) providerStreaks() []failureStreak {
	longest := map[string][]failedAttempt{}
	for key, history := range s.routes {
		if key.kind == routeProvider {
			longest[key.name] = history.failures
		}
	}
	for _, domain := range slices.Sorted(maps.Keys(s.refusedByDomain)) {
		failures := s.refusedByDomain[domain]
		if provider := failures[0].provider(); len(failures) > len(longest[provider]) {
			longest[provider] = failures
		}
	}

	var streaks []failureStreak
	for _, failures := range longest {
		streaks = append(streaks, s.summarize(routeProvider, keepConfirmed(failures))...)
	}
	return longestStreaks(streaks, maxListedProviders)
}

func longestStreaks(streaks []failureStreak, limit int) []failureStreak {
	slices.SortFunc(streaks, func(a, b failureStreak) int {
		return cmp.Or(b.Subjects-a.Subjects, cmp.Compare(a.Hop.endpoint(), b.Hop.endpoint()))
	})
	return streaks[:min(len(streaks), limit)]
}

// lastDeliveryBeside returns the position of the last final delivery that may have taken another way in place of the
// failed attempt's route, or -1.
func (s *outcomeSorter) lastDeliveryBeside(kind routeKind, failed failedAttempt) int {
	switch kind {
	case routeMailstore, routeHosted:
		return s.lastStored
	case routeFilter:
		// Bounces and Postfix's own notices pass no filter.
		if failed.message.original().isIncoming() {
			return s.historyOf(routeStoppedIn, "").lastSuccess
		}
		return s.historyOf(routeStoppedOut, "").lastSuccess
	case routeRelay, routeOtherRelay, routeTransport, routeInternet, routeProvider:
		return s.lastOutgoing
	case routeOwnMail, routeSubmission, routeFromOutside, routeStoppedIn, routeStoppedOut:
	}
	return -1
}

// summarize returns the streak of the failures, or nothing if they are over.
//
// A reload may have replaced a route, which then never succeeds again. So a reload, and a later delivery in the same
// direction, end a streak too.
func (s *outcomeSorter) summarize(kind routeKind, failures []failedAttempt) []failureStreak {
	if len(failures) == 0 {
		return nil
	}
	last := failures[0]
	for _, attempt := range failures {
		if !attempt.isRepeatedFromMemory() {
			last = attempt
		}
	}

	delivery := s.lastDeliveryBeside(kind, last)
	if delivery >= 0 && s.trace.attempts[delivery].reloads > failures[len(failures)-1].reloads {
		return nil
	}

	summary := failureStreak{
		Route:            kind,
		Streak:           s.count(failures, last),
		deliveryFailure:  last.failure,
		IsBounce:         last.status != statusDeferred,
		IsHeld:           last.status == statusHeld,
		Domains:          countDistinct(failures, func(a failedAttempt) string { return domainOf(a.recipient) }),
		Providers:        countDistinct(failures, failedAttempt.provider),
		Clients:          countDistinct(failures, func(a failedAttempt) netip.Addr { return a.message.original().address }),
		SinceAnyDelivery: len(xslices.Filter(failures, func(a failedAttempt) bool { return a.position > delivery })),
		FailedTable:      last.table,
		IsReleased:       !s.trace.lastRelease.Before(last.at),
	}
	if domain := domainOf(last.recipient); summary.Domains == 1 && isPlainKey(domain) && (kind == routeProvider || kind == routeHosted) {
		summary.Domain = domain
	}
	if kind == routeOwnMail {
		summary.Hop.Address = last.message.address
	}
	if s.trace.reloads > last.reloads {
		summary.Reloaded = s.trace.lastReload.UTC()
	}
	return []failureStreak{summary}
}

// count returns the counts of the failures, with the time and the reason of the last one that Postfix has really tried.
func (s *outcomeSorter) count(failures []failedAttempt, last failedAttempt) streak.Streak {
	counts := streak.Count(xslices.Map(failures, func(attempt failedAttempt) streak.Failure {
		failure := streak.Failure{
			At:      attempt.at,
			Subject: attempt.subject(),
			Person:  cmp.Or(attempt.recipient, attempt.message.user()),
			Reason:  normalizeDeferralReason(attempt.reason),
		}
		if attempt.isLost() {
			failure.LostBy = attempt.user()
		}
		return failure
	}))

	counts.Last = last.at.UTC()
	counts.Reason = normalizeDeferralReason(s.redact(last.reason))
	counts.CommonReason = s.redact(counts.CommonReason)
	return counts
}

func countDistinct[T any, K comparable](elements []T, keyOf func(T) K) int {
	keys := map[K]bool{}
	for _, element := range elements {
		keys[keyOf(element)] = true
	}
	return len(keys)
}
