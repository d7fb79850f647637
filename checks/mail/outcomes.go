package mail

// This file reduces the attempts in the mail log to the failures of each route since its last success.

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/secrets"
	"carbonio-check/internal/x/xslices"
)

const (
	// outcomeWindow is the period of the mail log in which the latest outcomes are searched. A small office needs hours
	// to collect a few attempts.
	outcomeWindow = day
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
	LastOutgoing time.Time       `json:"last_outgoing,omitzero"`
	Streaks      []failureStreak `json:"streaks,omitempty"`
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
	routeFromOutside routeKind = "outside"     // the mail that outside clients submit
	routeInternet    routeKind = "internet"    // all other mail servers together
	routeProvider    routeKind = "provider"
)

// failureStreak counts the attempts on one route that have failed since its last success. It holds no email address.
type failureStreak struct {
	Route routeKind `json:"route"`
	// deliveryFailure, Reason and IsBounce describe the last failure. For routeOwnMail, the hop is the refused client.
	deliveryFailure
	Reason   string `json:"reason"`
	IsBounce bool   `json:"is_bounce,omitempty"`

	First time.Time `json:"first"`
	// Last leaves out the failures that Postfix repeats without trying the server again.
	Last time.Time `json:"last"`

	Attempts   int `json:"attempts"`
	Messages   int `json:"messages"`
	Recipients int `json:"recipients"`
	Domains    int `json:"domains"`
	Providers  int `json:"providers"`
	// Domain is the domain of the recipients, if they have only one.
	Domain string `json:"domain,omitempty"`
	// SinceAnyDelivery counts the attempts after the last success of any route in the same direction.
	SinceAnyDelivery int `json:"since_any_delivery"`
	// Services lists whose mail the log shows passing through a filter.
	Services []userservice.Service `json:"services,omitempty"`

	// Reloaded is when Postfix was last reloaded or started, if that was after the last failure.
	Reloaded time.Time `json:"reloaded,omitzero"`
	// IsReleased is set if the administrator has released or requeued mail after the last failure, as one does after a repair.
	IsReleased bool `json:"is_released,omitempty"`
	// Restarted is when the hop's own service last started, if it runs on this node.
	Restarted time.Time `json:"restarted,omitzero"`
	// Store is set for a mailstore on this node that replies with an error.
	Store storeChange `json:"store,omitzero"`
	// Retest is the outcome of a new connection to a hop that gave Postfix no greeting.
	Retest peer.Contact `json:"retest,omitzero"`
}

// failedAttempt is an attempt with its parsed reason.
type failedAttempt struct {
	*tracedAttempt
	failure deliveryFailure
	// position is the index of the attempt in the trace.
	position int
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
	// redact removes the secrets from a reason. A relay host may repeat the login that it refuses.
	redact func(reason string) string

	routes map[route]*routeHistory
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
}

// sortOutcomes returns the attempts of the trace by route.
func sortOutcomes(ctx context.Context, trace *mailTrace, relayHost string, isHosted func(domain string) bool) *outcomeSorter {
	sorter := &outcomeSorter{
		trace:           trace,
		relayHost:       relayHost,
		isHosted:        isHosted,
		redact:          func(reason string) string { return secrets.RedactLogLine(ctx, reason) },
		routes:          map[route]*routeHistory{},
		refusedByDomain: map[string][]failedAttempt{},
		firstFailures:   map[*tracedMessage]int{},
		portsByName:     map[string]int{},
		lastStored:      -1,
		lastOutgoing:    -1,
	}

	for position, attempt := range trace.attempts {
		if attempt.status == statusSent {
			sorter.addSuccess(position, attempt)
		} else {
			sorter.addFailure(sorter.parseFailure(position, attempt))
		}
	}
	return sorter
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
	client := attempt.message.original().client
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
		if client == outsideClient || client == trustedClient {
			s.incoming = append(s.incoming, attempt)
		}
	case isOtherMachine:
		s.lastOutgoing = position
		s.historyOf(routeInternet, "").succeed(position)
		s.historyOf(routeTransport, "").succeed(position)
		s.historyOf(routeProvider, attempt.hop.provider()).succeed(position)
		delete(s.refusedByDomain, domain)

		// Mail for a hosted domain may be meant for another server, during a migration for example.
		delete(s.routes, route{routeHosted, domain})
		if client == nodeClient || client == loopbackClient {
			s.historyOf(routeOwnMail, strconv.Itoa(int(client))).succeed(position)
		}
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
	switch {
	case attempt.status == statusRefused:
		// Behind a proxy, strangers who try to relay have the address of a node too.
		if s.isHosted(domainOf(attempt.message.sender)) {
			s.historyOf(routeOwnMail, strconv.Itoa(int(attempt.message.client))).fail(attempt)
		}
	case !attempt.failure.Hop.Address.IsValid(), isLoop(attempt.reason):
		s.addUnrouted(attempt)
	case !concernsOneRecipientOrMessage(attempt.failure, attempt.reason):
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
	case isLoop(attempt.reason), failure.Step == stepLookup && attempt.status == statusDeferred:
		s.addOutsideFailure(attempt)
	case isTransportFailure(attempt.reason):
		s.historyOf(routeTransport, "").fail(attempt)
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
	case isRelay && failure.Reply.Code != 0 && (attempt.isNotOurMail() || isGreylisting(attempt.reason)):
	case !failure.affectsWholeHop() && s.firstFailures[attempt.message] < history.lastSuccess:
		// The server has accepted other mail since it first deferred this message, so the message is at fault.
	default:
		history.fail(attempt)
		history.noteUser(attempt.message)
	}
}

// isNotOurMail reports whether the message is a bounce, or forwarded from outside. Other servers refuse much of that
// as spam, and spam has forged senders whose servers are dead.
func (a failedAttempt) isNotOurMail() bool {
	return a.message.isBounce() || a.message.original().client == outsideClient
}

// addOutsideFailure counts a failure on the way to another organization, if the message is new and the platform's own.
func (s *outcomeSorter) addOutsideFailure(attempt failedAttempt) {
	mayBeGreylisted := attempt.delay < maxGreylistingDelay && mayBeGreylisting(attempt.failure, attempt.reason)
	if attempt.isNotOurMail() || attempt.delay > trafficWindow || isGreylisting(attempt.reason) || mayBeGreylisted {
		return
	}

	if internet := s.historyOf(routeInternet, ""); s.firstFailures[attempt.message] > internet.lastSuccess {
		internet.fail(attempt)
	}
	if attempt.failure.Reply.Code != 0 {
		domain := domainOf(attempt.recipient)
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

	slices.SortFunc(failures, func(a, b failedAttempt) int { return a.position - b.position })
	return failures
}

// serverStreaks returns a streak for each failing mailstore, filter and relay, with the longest first.
func (s *outcomeSorter) serverStreaks() []failureStreak {
	var streaks []failureStreak
	for key, history := range s.routes {
		if !slices.Contains([]routeKind{routeMailstore, routeFilter, routeRelay, routeOtherRelay}, key.kind) {
			continue
		}

		for _, streak := range s.summarize(key.kind, history.failures) {
			if key.kind == routeFilter {
				streak.Services = xslices.SortedUnique(history.services)
			}
			streaks = append(streaks, streak)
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
		streaks = append(streaks, s.summarize(routeProvider, failures)...)
	}
	return longestStreaks(streaks, maxListedProviders)
}

func longestStreaks(streaks []failureStreak, limit int) []failureStreak {
	slices.SortFunc(streaks, func(a, b failureStreak) int {
		return cmp.Or(b.Messages-a.Messages, cmp.Compare(a.Hop.endpoint(), b.Hop.endpoint()))
	})
	return streaks[:min(len(streaks), limit)]
}

// lastDeliveryBeside returns the position of the last final delivery in the direction of a route, or -1.
func (s *outcomeSorter) lastDeliveryBeside(kind routeKind) int {
	if kind == routeFilter {
		return max(s.lastStored, s.lastOutgoing)
	}
	if kind == routeMailstore || kind == routeHosted {
		return s.lastStored
	}
	return s.lastOutgoing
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

	delivery := s.lastDeliveryBeside(kind)
	if delivery >= 0 && s.trace.attempts[delivery].reloads > failures[len(failures)-1].reloads {
		return nil
	}

	streak := failureStreak{
		Route:            kind,
		deliveryFailure:  last.failure,
		Reason:           normalizeDeferralReason(s.redact(last.reason)),
		IsBounce:         last.status != statusDeferred,
		IsReleased:       !s.trace.lastRelease.Before(last.at),
		First:            failures[0].at.UTC(),
		Last:             last.at.UTC(),
		Attempts:         len(failures),
		Messages:         countDistinct(failures, func(a failedAttempt) *tracedMessage { return a.message }),
		Recipients:       countDistinct(failures, func(a failedAttempt) string { return a.recipient }),
		Domains:          countDistinct(failures, func(a failedAttempt) string { return domainOf(a.recipient) }),
		Providers:        countDistinct(failures, failedAttempt.provider),
		SinceAnyDelivery: len(xslices.Filter(failures, func(a failedAttempt) bool { return a.position > delivery })),
	}
	if domain := domainOf(last.recipient); streak.Domains == 1 && isPlainKey(domain) && (kind == routeProvider || kind == routeHosted) {
		streak.Domain = domain
	}
	if s.trace.reloads > last.reloads {
		streak.Reloaded = s.trace.lastReload.UTC()
	}
	return []failureStreak{streak}
}

func countDistinct[T any, K comparable](elements []T, keyOf func(T) K) int {
	keys := map[K]bool{}
	for _, element := range elements {
		keys[keyOf(element)] = true
	}
	return len(keys)
}
