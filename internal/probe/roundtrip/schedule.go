package roundtrip

// This file holds what the runs know of each other. They may start every minute, and nobody watches them.

import (
	"context"
	"errors"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// ProbeKind names the probe's observations, which belong to the subject access.
const ProbeKind = "round-trip"

const (
	// SendInterval is the least time between two messages on a route that works.
	SendInterval = time.Hour
	// RetryInterval is the least time between two logins, while the account is refused.
	RetryInterval = 24 * time.Hour
	// MaxEarlyRetries is how often the end of a fault may shorten that time within one such interval.
	MaxEarlyRetries = 3
	// MaxUnseenQueueTime is how long a late message is taken to be queued, if it may be on another MTA.
	MaxUnseenQueueTime = 24 * time.Hour
)

// Schedule keeps the limits of the test accounts. Each command that probes sets it.
var Schedule = checks.Input[Scheduler]{Name: "round trips of earlier runs"}

// InFleet is set on the nodes of a fleet run, of which only one makes the round trip.
var InFleet = checks.Input[bool]{Name: "round trip in a fleet run"}

// A Scheduler lets the runs take turns with the test accounts, and remembers what they have done.
type Scheduler interface {
	// Begin returns the account's record, or nil if a person wants a test now. After an error, the account must not be used.
	Begin(ctx context.Context, turn Turn) (*Record, error)
	// End follows each Begin that has succeeded. The data is incomplete if the round trip was cut short.
	End(turn Turn, data Data, isComplete bool)
}

// A Turn is one run's use of an account.
type Turn struct {
	User, Password string
	OnlyLogsIn     bool
}

// ErrBusy is the error of a [Scheduler] that has waited in vain for another run.
var ErrBusy = errors.New("another run is using the test account")

// Records is the [Scheduler] on the nodes of a fleet run. It holds the turns that the control node has begun, by account.
type Records map[string]*Record

// Begin implements [Scheduler].
func (r Records) Begin(_ context.Context, turn Turn) (*Record, error) {
	record, isBegun := r[turn.User]
	if !isBegun {
		return nil, errors.New("the control node has held the test account back")
	}
	return record, nil
}

// End implements [Scheduler]. The control node takes the data from the observations.
func (Records) End(Turn, Data, bool) {}

// A Record is what the runs know about one account.
type Record struct {
	Last Data `json:"Last,omitzero"`
	// RefusedAt is set if the last login was denied.
	RefusedAt time.Time `json:"RefusedAt,omitzero"`
	// EarlyRetries holds when the end of a fault has allowed another login, since the last one that succeeded.
	EarlyRetries []time.Time `json:"EarlyRetries,omitempty"`
	// UnfinishedAt is the start of a round trip that did not come to its end, and may have sent messages.
	UnfinishedAt time.Time `json:"UnfinishedAt,omitzero"`
}

// isWithin reports whether a time is less than the period away. It may be in the future, if the clock was set back, and must
// not hold the runs back for longer then.
func isWithin(period time.Duration, since time.Time) bool {
	return !since.IsZero() && time.Since(since).Abs() < period
}

// MayLogIn reports whether a run may try the password.
func (r Record) MayLogIn() bool { return !isWithin(RetryInterval, r.RefusedAt) }

// AllowEarlyRetry ends the pause after a refusal, and reports whether it has. A wrong password must not lock the account while a
// fault comes and goes.
func (r *Record) AllowEarlyRetry() bool {
	recent := xslices.Filter(r.EarlyRetries, func(at time.Time) bool { return isWithin(RetryInterval, at) })
	if len(recent) >= MaxEarlyRetries {
		return false
	}

	r.EarlyRetries = slices.Concat(recent, []time.Time{time.Now().UTC()})
	r.RefusedAt = time.Time{}
	return true
}

// WasKilled reports whether a recent round trip has left no record of what it did.
func (r Record) WasKilled() bool { return isWithin(SendInterval, r.UnfinishedAt) }

// isDue reports whether the attempt's route may take a new message. A route that has failed is tried by each run, so that a
// repair shows at once, while the others stay quiet.
func (r Record) isDue(attempt Attempt) bool {
	hasFailed := attempt.Send.Outcome == Failed && !attempt.Send.mayHaveDelivered() || attempt.isAwaited()

	// The record has only the routes of the last run. Any other may have taken the last message.
	sentAt := r.Last.SentAt
	if r.Last.indexOf(attempt.Way, attempt.Node) >= 0 {
		sentAt = attempt.Send.At
	}
	return !r.WasKilled() && (hasFailed || !isWithin(SendInterval, sentAt))
}

// listDueLegs returns the legs that may send now. There are none while an earlier message is queued. Only this node's queue can
// be read, so a missing message is taken to be in another, if there is one.
func (t *trip) listDueLegs(ctx context.Context) []*leg {
	if t.Schedule == nil {
		return t.legs
	}

	due := xslices.Filter(t.legs, func(leg *leg) bool { return leg.Way != IMAP && t.Schedule.isDue(leg.Attempt) })
	if len(due) == 0 {
		return nil
	}

	queued, isKnown := t.listQueue(ctx)
	mayBeQueued := func(leg *leg) bool { return leg.isAwaited() && isWithin(MaxUnseenQueueTime, leg.Send.At) }
	if len(queued) > 0 || (!isKnown || t.HasSeveralMTAs) && slices.ContainsFunc(t.legs, mayBeQueued) {
		return nil
	}
	return due
}

// carryOver returns a new attempt, which has the last message that was sent on its route.
func (d Data) carryOver(route Route) Attempt {
	attempt := Attempt{Way: route.Way, Node: route.Node}
	if i := d.indexOf(route.Way, route.Node); i >= 0 {
		attempt.Port, attempt.Send, attempt.Message = d.Attempts[i].Port, d.Attempts[i].Send, d.Attempts[i].Message
	}

	// The run that sent it may have ended before the wait did.
	if waited := time.Since(attempt.Send.At); attempt.isAwaited() && !attempt.IsLate() && waited >= MaxTransitTime {
		attempt.Message.Waited = waited
	}
	return attempt
}

// WithMessagesOf returns the data with the messages that a round trip may have sent before it was cut short. Its other steps
// must not replace a failure.
func (d Data) WithMessagesOf(cutShort Data) Data {
	d.Attempts = slices.Clone(d.Attempts)
	for _, attempt := range xslices.Filter(cutShort.Attempts, func(a Attempt) bool { return a.Send.mayHaveDelivered() }) {
		if i := d.indexOf(attempt.Way, attempt.Node); i >= 0 {
			d.Attempts[i].Send, d.Attempts[i].Message = attempt.Send, attempt.Message
		} else {
			d.Attempts = append(d.Attempts, attempt)
		}
	}
	return d
}

func (d Data) indexOf(way Way, node string) int {
	return slices.IndexFunc(d.Attempts, func(a Attempt) bool { return a.Way == way && a.Node == node })
}
