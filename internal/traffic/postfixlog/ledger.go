package postfixlog

// This file records, during the pass over the log, when each route has worked, and the newest failures. It looks nothing
// up, and leaves most wordings unread, so that a flood costs little.

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/recent"
)

const (
	// minRetryDelay is the time after which Postfix first retries a message (minimal_backoff_time).
	minRetryDelay = 5 * time.Minute

	// maxNewDestinations is the number of new routes and domains after which the idle ones are forgotten.
	maxNewDestinations = 20_000
	// maxIdleAttempts is the number of attempts after its last success from which a provider or a domain is idle.
	maxIdleAttempts = 5000
)

// A ledger is what is kept of the attempts. It does not change after the pass.
type ledger struct {
	site Site
	now  time.Time
	// relayHost is the value of the Postfix parameter relayhost.
	relayHost      string
	classifyClient func(netip.Addr) clientKind

	routes map[route]*routeHistory
	known  acquaintances
	// users holds whose mail has got through on each kind of route that only the users' own mail takes.
	users    map[RouteKind]nameSet
	failures map[failureClass][]*tracedAttempt
	inbound  inbound
	// hasDroppedRefusals is set if older refusals had to make room for newer ones.
	hasDroppedRefusals bool

	// These are the last final deliveries, and the last message that Postfix has accepted from outside.
	lastStored, lastOutgoing, lastArrival moment
	// lastStoredFor holds the position of the last delivery to each mailbox, by the hash of its address.
	lastStoredFor map[uint64]int
	// lastSentTo holds the last delivery to another machine, by the hash of the recipient's domain.
	lastSentTo map[uint64]moment
	// keptDestinations is the number of routes and domains that were left when the idle ones were last forgotten.
	keptDestinations int
}

// A routeHistory holds the successes of one route.
type routeHistory struct {
	lastSuccess moment
	// newest holds the positions of the last [streak.ShareWindow] messages that got through at their first attempt, and messages
	// counts all of them.
	newest   []int
	messages int
	// firstFailure is when a delivery first failed after the last success. It outlasts the kept failures.
	firstFailure time.Time
	services     []userservice.Service
}

// A failureClass groups similar failures. Each has its own limit, so that a flood of one kind displaces no other.
type failureClass struct {
	status string
	client clientKind
	route  RouteKind
	// subject is that of the reply's enhanced status code.
	subject                        string
	hasKnownSource, hasKnownSender bool
	isRetry, isFromMemory          bool
}

func newLedger(site Site, now time.Time, relayHost string, classifyClient func(netip.Addr) clientKind) *ledger {
	return &ledger{
		site:           site,
		now:            now,
		relayHost:      relayHost,
		classifyClient: classifyClient,
		routes:         map[route]*routeHistory{},
		known:          newAcquaintances(),
		users:          map[RouteKind]nameSet{RouteOwnMail: {}, RouteSubmission: {}, RouteStoppedOut: {}, RouteInternet: {}},
		failures:       map[failureClass][]*tracedAttempt{},
		lastStoredFor:  map[uint64]int{},
		lastSentTo:     map[uint64]moment{},
	}
}

func (l *ledger) add(attempt *tracedAttempt) {
	if message := attempt.message; message.client == unknownClient && attempt.delay > attempt.at.Sub(message.arrival)+minRetryDelay {
		message.firstFailure = beforeTheLog
	}

	switch {
	case l.now.Sub(attempt.at) > streak.Window, l.isTest(attempt), attempt.status == statusUnqueued && attempt.message.isQueued:
	case attempt.status == statusQueued:
		l.addArrival(attempt)
	case attempt.wasTurnedAway(), attempt.wasStopped():
		l.inbound.addStopped(attempt, l.known)
		l.keep(attempt, failureClass{subject: delivery.ParseReplyCode(attempt.reason).Subject()})
	case attempt.status == statusSent:
		l.addDelivery(attempt)
		attempt.message.lastDelivery = attempt.position
	default:
		l.addFailedDelivery(attempt)
	}
}

// isTest reports whether an attempt concerns a message of carbonio-check itself, or the bounce of one. Webmail chooses the
// Message-ID, and a refused message has none, so those are known by the account.
func (l *ledger) isTest(attempt *tracedAttempt) bool {
	message := attempt.message
	return message.hasTestID || l.site.testAccounts.Has(cmp.Or(message.sender, attempt.recipient))
}

func (l *ledger) historyOf(key route) *routeHistory {
	history := l.routes[key]
	if history == nil {
		history = &routeHistory{}
		l.routes[route{key.kind, strings.Clone(key.name)}] = history
	}
	return history
}

func (l *ledger) succeed(key route, attempt *tracedAttempt) {
	history := l.historyOf(key)
	history.firstFailure = time.Time{}

	// A message counts once, however many recipients it has.
	message := attempt.message
	isCounted := attempt.isDelivery() && len(history.newest) > 0 && message.lastDelivery == history.lastSuccess.position
	if message.firstFailure == 0 && !isCounted {
		history.newest = recent.Append(history.newest, attempt.position, streak.ShareWindow)
		history.messages++
	}
	history.lastSuccess = attempt.moment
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

// addArrival counts a message that Postfix has queued.
func (l *ledger) addArrival(attempt *tracedAttempt) {
	if attempt.message.isIncoming() {
		if attempt.message.client == outsideClient {
			l.succeed(route{RouteFromOutside, originOutside}, attempt)
		}
		l.succeed(route{RouteFromOutside, originGateway}, attempt)
		l.lastArrival = attempt.moment
		l.inbound.addArrival(attempt.message)
	}
}

func (l *ledger) addDelivery(attempt *tracedAttempt) {
	if attempt.service == pipeService {
		// The log does not show what becomes of the message, and no other success would end the refusals.
		l.endRefusals(attempt, directionLocal, directionOut)
		l.endScriptFailures(attempt)
	}
	if !attempt.hop.Address.IsValid() {
		return
	}
	domain := delivery.DomainOf(attempt.recipient)

	taken := routeTo(attempt.hop, attempt.service, l.relayHost)
	if taken.kind != RouteInternet {
		l.succeed(taken, attempt)
	}

	switch server := l.classifyClient(attempt.hop.Address); {
	case taken.kind == RouteFilter:
		l.historyOf(taken).noteUser(attempt.message)

	case taken.kind == RouteMailstore:
		l.lastStored = attempt.moment
		l.lastStoredFor[hash(attempt.recipient)] = attempt.position
		l.inbound.addDelivery(attempt, l.now)
		l.succeed(route{RouteHosted, domain}, attempt)
		l.addFinalDelivery(attempt, directionLocal)

	case server != loopbackClient && server != nodeClient: // Another MTA of the platform does not show that mail can leave.
		l.lastOutgoing = attempt.moment
		l.lastSentTo[hash(domain)] = attempt.moment
		l.succeed(route{kind: RouteInternet}, attempt)
		l.succeed(route{kind: RouteTransport}, attempt)
		l.endScriptFailures(attempt)
		l.succeed(route{RouteProvider, attempt.hop.Provider()}, attempt)
		l.addFinalDelivery(attempt, directionLocal, directionOut)

		if l.countDestinations() >= l.keptDestinations+maxNewDestinations {
			l.forgetIdleDestinations()
		}
	}
}

func (l *ledger) endScriptFailures(attempt *tracedAttempt) {
	if attempt.message.original().isFromUser() {
		l.succeed(scriptRoute, attempt)
	}
}

func (l *ledger) countDestinations() int { return len(l.routes) + len(l.lastSentTo) }

// forgetIdleDestinations limits what a flood to ever new domains leaves behind. A provider or a domain with a kept failure
// stays, because its last success may be what has ended that failure.
func (l *ledger) forgetIdleDestinations() {
	failedProviders, failedDomains := map[string]bool{}, map[uint64]bool{}
	for _, attempts := range l.failures {
		for _, attempt := range attempts {
			failedProviders[parseFailure(attempt).provider()] = true
			failedDomains[hash(delivery.DomainOf(attempt.recipient))] = true
		}
	}

	isIdle := func(success moment) bool { return l.lastOutgoing.position-success.position >= maxIdleAttempts }
	maps.DeleteFunc(l.routes, func(key route, history *routeHistory) bool {
		return key.kind == RouteProvider && isIdle(history.lastSuccess) && !failedProviders[key.name]
	})
	maps.DeleteFunc(l.lastSentTo, func(domain uint64, success moment) bool { return isIdle(success) && !failedDomains[domain] })
	l.keptDestinations = l.countDestinations()
}

func (l *ledger) addFinalDelivery(attempt *tracedAttempt, directions ...string) {
	if !slices.Contains(directions, directionOut) || !l.known.isFull() {
		l.known.addDelivery(attempt)
	}
	l.endRefusals(attempt, directions...)
}

// endRefusals ends the refusals and the discards of the mail that comes the same way as a delivered message.
func (l *ledger) endRefusals(attempt *tracedAttempt, directions ...string) {
	original := attempt.message.original()
	switch {
	case attempt.isRetry(): // It has passed the rules and the filters long ago.
	case original.isIncoming():
		l.succeed(route{kind: RouteStoppedIn}, attempt)
	case original.isFromUser():
		l.succeed(route{kind: RouteStoppedOut}, attempt)

		kind := RouteOwnMail
		if original.client == loggedInClient {
			kind = RouteSubmission
		}
		for _, direction := range directions {
			l.succeed(route{kind, direction}, attempt)
		}

		l.users[kind].add(original.user())
		l.users[RouteStoppedOut].add(original.user())
		if slices.Contains(directions, directionOut) {
			l.users[RouteInternet].add(original.user())
		}
	}
}

func (l *ledger) addFailedDelivery(attempt *tracedAttempt) {
	message := attempt.message
	message.firstFailure = cmp.Or(message.firstFailure, attempt.position)
	attempt.lastStored = l.lastStored.position
	attempt.lastOutgoing = l.lastOutgoing.position

	failed := parseFailure(attempt)
	taken := routeTo(failed.failure.Hop, attempt.service, l.relayHost)
	switch {
	case taken.kind == RouteFilter && failed.isVerdictOnContent():
		l.succeed(taken, attempt) // A filter that rejects spam or a malformed message works.
		l.inbound.addStopped(attempt, l.known)
	case taken.kind.IsToOneServer():
		history := l.historyOf(taken)
		history.firstFailure = cmp.Or(history.firstFailure, attempt.at)
		history.noteUser(message)
	}

	l.keep(attempt, failureClass{
		route:        taken.kind,
		subject:      failed.failure.Reply.Subject(),
		isRetry:      attempt.isRetry(),
		isFromMemory: attempt.isRepeatedFromMemory(),
	})
}

func (l *ledger) keep(attempt *tracedAttempt, class failureClass) {
	original := attempt.message.original()
	class.status = attempt.status
	class.client = original.client
	if original.isIncoming() && attempt.status != statusDeferred {
		class.hasKnownSource = l.known.sources.has(original.source())
		class.hasKnownSender = l.known.hasSenderOf(original)
	}

	limit := max(streak.KeptFailures, l.site.keptFailures)
	if attempt.wasTurnedAway() && len(l.failures[class]) == limit {
		l.hasDroppedRefusals = true
	}
	l.failures[class] = recent.Append(l.failures[class], attempt, limit)
}
