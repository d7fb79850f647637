// Package roundtrip does what a user does, with a test account. It logs in to webmail, IMAP and submission. It sends the
// account a message from webmail, one through submission and one to port 25, sees them arrive, and removes them.
//
// It is safe to repeat. It writes only to the account itself, and only if it can remove the messages again (messages.go).
// The password goes only to a server that proves its identity (connection.go), and if the first login is denied, no other
// is tried. The runs limit their messages and refused logins (schedule.go).
package roundtrip

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/webpage"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/probe/provisioning"
)

const (
	// ReplyTimeout limits each reply. nginx delays a refused login by 10 s, and Postfix waits 9 s for a dead table.
	ReplyTimeout = 20 * time.Second
	// failoverTimeout leaves nginx the 25 s after which it gives up on a dead mailstore, and tries the next.
	failoverTimeout = 35 * time.Second
	// MaxTransitTime is how long a message may take before it is late.
	MaxTransitTime = time.Minute
	// Grace is the time in which an interrupted round trip still removes its messages, and ends its sessions.
	Grace = 5 * time.Second
)

// A Plan describes the round trip of one account.
type Plan struct {
	User, Password string
	// Self is the node that makes the round trip.
	Self string
	// PublicName is the name under which users know the platform. It may be empty.
	PublicName string
	Edition    checks.Edition
	// FirstRequests are those that a browser makes before it shows a page.
	FirstRequests []webpage.Request
	// With several mailstores or MTAs, nginx or the mailbox may have to fail over.
	HasSeveralMailstores, HasSeveralMTAs bool
	// Mailstores has the addresses of all of them. If all are frozen, webmail does not get its full time.
	Mailstores []netip.Addr
	// IsIMAPOffByDefault applies unless webmail shows the account's own setting.
	IsIMAPOffByDefault bool

	// Routes are tried in their order.
	Routes []Route
	// OnlyLogsIn is set if no message is sent, searched or removed.
	OnlyLogsIn bool
	// Schedule is nil if a person wants a test now, whatever earlier runs have done.
	Schedule *Record
	// ListQueue returns the account's messages in this node's queue. It is nil if the node is no MTA.
	ListQueue func(context.Context) ([]QueuedMessage, error)
}

// A Route is a way through one node.
type Route struct {
	Way  Way
	Node string
	// Endpoints are tried until one offers a login. There are none if the way is switched off on the node.
	Endpoints []dial.Endpoint
	// Switch is the setting because of which there are no endpoints, if it is known.
	Switch Switch
	// IsSpare is set if the route is only tried after the others of its way have failed. It tells the fault of a node from
	// that of the account's mailstore.
	IsSpare bool
}

// A QueuedMessage is a message for the account that Postfix holds.
type QueuedMessage struct {
	Arrival time.Time
	// Deferral is the reason why Postfix has deferred it, or empty.
	Deferral string
}

// A session is a login that has succeeded. It may also be a sender or a mailbox.
type session interface{ close() }

type sender interface {
	send(subject string) error
}

// A leg is an attempt in progress.
type leg struct {
	Attempt
	route   Route
	session session
}

type trip struct {
	Plan
	host checks.Host
	// lifetime ends all connections. It outlasts the caller's context by the grace period.
	lifetime context.Context // Sessions live longer than the calls that open them.

	// earlier is the last round trip, whose results stand until this one has newer ones.
	earlier Data
	legs    []*leg
	data    Data

	isPasswordAccepted, hasSecondFactor bool
	// imapOffFor is set if the account may not use IMAP.
	imapOffFor Owner
	// areMailboxesFrozen is set by any webmail session, and those send their messages at the same time.
	areMailboxesFrozen atomic.Bool

	// ownErr is the first error whose cause was on our side.
	ownErr     error
	ownErrOnce sync.Once
}

// Run makes the round trip. It returns an error only if the cause was on our side.
func Run(ctx context.Context, host checks.Host, plan Plan) (Data, error) {
	lifetime, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(Grace, cancel) })()

	t := &trip{Plan: plan, host: host, lifetime: lifetime}
	if plan.IsIMAPOffByDefault {
		t.imapOffFor = OfDefaultCOS
	}
	if plan.Schedule != nil {
		t.earlier = plan.Schedule.Last
		if !plan.Schedule.MayLogIn() {
			return t.earlier, nil
		}
	}
	t.data.SentAt = t.earlier.SentAt

	t.logIn(ctx)
	if mailbox := t.chooseMailbox(); mailbox != nil && !plan.OnlyLogsIn {
		t.data.Mailbox = t.describe(t.Self, t.exchangeMessages(ctx, mailbox))
	}

	for _, leg := range t.legs {
		if leg.session != nil {
			leg.session.close()
		}
		t.data.Attempts = append(t.data.Attempts, leg.Attempt)
	}
	return t.data, cmp.Or(ctx.Err(), t.ownErr)
}

// logIn adds a leg for each route that is needed, and logs in to one after the other.
func (t *trip) logIn(ctx context.Context) {
	isOver := false
	for _, route := range t.Routes {
		if route.IsSpare && (isOver || !t.needsSpare(route.Way)) {
			continue
		}

		leg := &leg{Attempt: t.earlier.carryOver(route), route: route}
		t.legs = append(t.legs, leg)
		if isOver || ctx.Err() != nil || route.Way == Port25 {
			continue
		}

		t.openSession(leg)
		t.data.IsRefused = leg.Login.Outcome == Denied && !t.isPasswordAccepted

		// Each further login would wait as long for a mailbox that hangs, and add to its load.
		hangs := leg.Way == Webmail && leg.Login.Contact.State == peer.AcceptsButSilent && leg.Login.Request == authRequest
		isOver = t.data.IsRefused || t.areMailboxesFrozen.Load() || hangs && !t.isPasswordAccepted
	}
}

func (t *trip) needsSpare(way Way) bool {
	return !slices.ContainsFunc(t.legs, func(leg *leg) bool { return leg.Way == way && leg.Login.Outcome == Succeeded })
}

// openSession logs in at the first of the leg's endpoints that gets as far as the password.
func (t *trip) openSession(leg *leg) {
	leg.Login = t.describe(leg.Node, SwitchedOff)
	leg.Switch = leg.route.Switch
	if leg.Way == IMAP && t.imapOffFor != "" {
		leg.Switch = Switch{Owner: t.imapOffFor, Attributes: string(provisioning.ImapEnabled)}
		return
	}

	open := map[Way]func(server) (session, error){Webmail: t.openWebmail, IMAP: t.openIMAP, Submission: t.openSubmission}[leg.Way]
	for i, endpoint := range leg.route.Endpoints {
		session, err := open(server{Endpoint: endpoint, node: leg.Node})
		step := t.describe(leg.Node, err)
		if step.Outcome == Denied && t.hasSecondFactor {
			step.Outcome, step.Obstacle = Untested, SecondFactor
		}

		// Of two ports that are closed or withhold their login, the usual one is reported.
		isUnavailable := step.Contact.State == peer.Refused || step.Obstacle == NoSafeLogin || step.Obstacle == NoPath
		if i == 0 || !isUnavailable {
			leg.Login, leg.Port = step, int(endpoint.Address.Port())
		}
		if err == nil {
			leg.session = session
			t.isPasswordAccepted = true
		}
		if web, isWeb := session.(*webSession); isWeb {
			leg.FailedPath = web.failedPath
		}
		if !isUnavailable {
			return
		}
	}
}

// chooseMailbox returns the session through which the messages are found and removed, or nil if there is none.
func (t *trip) chooseMailbox() mailbox {
	for _, way := range []Way{IMAP, Webmail} {
		for _, leg := range t.legs {
			if mailbox, ok := leg.session.(mailbox); ok && leg.Way == way {
				return mailbox
			}
		}
	}
	return nil
}

// A requestError is the failure of one request.
type requestError struct {
	request string
	err     error
}

func (e requestError) Error() string { return e.request + ": " + e.err.Error() }

func (e requestError) Unwrap() error { return e.err }

// during returns err as the failure of a request, or nil if err is nil.
func during(request string, err error) error {
	if err == nil {
		return nil
	}
	return requestError{request, err}
}

// A refusal is a server's negative reply, or our reason not to go on.
type refusal struct {
	reply    string
	outcome  Outcome
	obstacle Obstacle
}

func (r refusal) Error() string { return r.reply }

// describe returns the step at a node that has just ended with err, which may be nil.
func (t *trip) describe(node string, err error) Step {
	step := Step{At: time.Now().UTC(), Outcome: Failed}
	if failed, ok := errors.AsType[requestError](err); ok {
		step.Request = failed.request
	}

	obstacle, isObstacle := errors.AsType[Obstacle](err)
	refused, isRefusal := errors.AsType[refusal](err)
	switch {
	case err == nil:
		step.Outcome = Succeeded
	case isObstacle:
		step.Outcome, step.Obstacle = Untested, obstacle
	case isRefusal:
		step.Outcome, step.Obstacle, step.Reply = refused.outcome, refused.obstacle, checks.TruncateErrorDetail(refused.reply)
	default:
		return t.describeLostConnection(step, node, err)
	}
	return step
}

func (t *trip) describeLostConnection(step Step, node string, err error) Step {
	outcome, ownErr := dial.ClassifyDialogueError(t.lifetime, err)
	opening, isOpening := errors.AsType[openingError](err)
	if isOpening && !opening.isConnected {
		outcome.Contact, ownErr = peer.ClassifyDialError(t.lifetime, opening.error)
	}
	if ownErr != nil {
		t.ownErrOnce.Do(func() { t.ownErr = ownErr })
		return Step{}
	}

	step.Contact = outcome.Contact
	if isOpening {
		step.Request = ""
	}

	// Between nodes, a firewall may drop what it admits from users, and a proxy may expect a load balancer's header.
	switch {
	case outcome.RefusesOurTLS:
		step.Outcome, step.Obstacle = Untested, NoSafeLogin
	case isOpening && node != t.Self && outcome.State != peer.Refused:
		step.Outcome, step.Obstacle = Untested, NoPath
	}
	return step
}
