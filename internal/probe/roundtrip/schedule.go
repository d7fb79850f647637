package roundtrip

// This file holds what scheduled runs know of each other. They may run every minute, and nobody watches them.

import (
	"context"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// ProbeKind names the probe's observations, which belong to the subject access.
const ProbeKind = "round-trip"

const (
	// SendInterval is the least time between the messages of two scheduled runs.
	SendInterval = time.Hour
	// RetryInterval is the least time between two logins of scheduled runs, while the account is refused.
	RetryInterval = 24 * time.Hour
	// MaxEarlyRetries is how often the end of a fault may shorten that time within one such interval.
	MaxEarlyRetries = 3
	// MaxUnseenQueueTime is how long a late message is taken to be queued, if it may be on another MTA.
	MaxUnseenQueueTime = 24 * time.Hour
)

// Schedule is set for a scheduled run. It holds a record for each account that an earlier one has used.
var Schedule = checks.Input[Records]{Name: "round trips of earlier scheduled runs"}

// InFleet is set on the nodes of a fleet run, of which only one makes the round trip.
var InFleet = checks.Input[bool]{Name: "round trip in a fleet run"}

// Records maps the name of an account to its record.
type Records map[string]Record

// A Record is what scheduled runs know about one account.
type Record struct {
	Last Data `json:"Last,omitzero"`
	// RefusedAt is set if the last login was denied.
	RefusedAt time.Time `json:"RefusedAt,omitzero"`
	// EarlyRetries holds when the end of a fault has allowed another login, since the last one that succeeded.
	EarlyRetries []time.Time `json:"EarlyRetries,omitempty"`
	// UnfinishedAt is the start of a run that did not come to its end, and may have sent messages.
	UnfinishedAt time.Time `json:"UnfinishedAt,omitzero"`
}

// isWithin reports whether a time is less than the period away. It may be in the future, if the clock was set back, and must
// not hold the runs back for longer then.
func isWithin(period time.Duration, since time.Time) bool {
	return !since.IsZero() && time.Since(since).Abs() < period
}

// mayLogIn reports whether a scheduled run may try the password.
func (r Record) mayLogIn() bool { return !isWithin(RetryInterval, r.RefusedAt) }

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

// IsSendingDue reports whether enough time has passed since messages were sent.
func (r Record) IsSendingDue() bool {
	return !isWithin(SendInterval, r.Last.SentAt) && !isWithin(SendInterval, r.UnfinishedAt)
}

// maySendOnSchedule reports whether the time has come, and no earlier message is queued. Only this node's queue can be read,
// so a late message is taken to be in another, if there is one.
func (t *trip) maySendOnSchedule(ctx context.Context) bool {
	if !t.Schedule.IsSendingDue() {
		return false
	}

	queued, isKnown := t.listQueue(ctx)
	mayBeQueued := func(leg *leg) bool { return leg.IsLate() && isWithin(MaxUnseenQueueTime, leg.Send.At) }
	return len(queued) == 0 && (isKnown && !t.HasSeveralMTAs || !slices.ContainsFunc(t.legs, mayBeQueued))
}

// carryOver returns a new attempt, which has the last message that was sent on its route.
func (d Data) carryOver(route Route) Attempt {
	attempt := Attempt{Way: route.Way, Node: route.Node}
	if i := slices.IndexFunc(d.Attempts, func(a Attempt) bool { return a.Way == route.Way && a.Node == route.Node }); i >= 0 {
		attempt.Port, attempt.Send, attempt.Message = d.Attempts[i].Port, d.Attempts[i].Send, d.Attempts[i].Message
	}
	return attempt
}
