package postfixlog

// This file decides about the failures that a healthy server has too, such as a refused client or a discarded message.
//
// A stranger, or one user, can cause any number of those. They count only if they also hit several witnesses: clients,
// senders, recipients or domains whose mail has got through before, or the platform's own users.

import (
	"slices"

	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/xslices"
)

const (
	// MinWitnesses is the number of witnesses that rules out chance.
	MinWitnesses = 3
	// MinUserWitnesses is lower, because a stranger cannot become one of them.
	MinUserWitnesses = 2
)

// A doubt says what it takes for a failure to count. Without a quorum, it always counts.
type doubt struct {
	// witness is empty if the failure has hit a stranger.
	witness string
	quorum  int
	// isRefusal is set if a rule has caused the failure, and no error.
	isRefusal bool
}

// unless returns the failure as a refusal that takes so many witnesses. The name is one of them if it is known.
func (a failedAttempt) unless(quorum int, name string, isKnown bool) failedAttempt {
	a.doubt = doubt{quorum: quorum, isRefusal: true}
	if isKnown {
		a.witness = name
	}
	return a
}

func (a failedAttempt) gist() string { return streak.Gist(delivery.NormalizeReason(a.reason)) }

// keepConfirmed returns the failures without those that lack their witnesses. Once those are found, strangers who have
// failed for the same reason count too.
func keepConfirmed(failures []failedAttempt) []failedAttempt {
	witnesses, reasons := map[string]bool{}, map[string]bool{}
	for _, attempt := range failures {
		if attempt.witness != "" {
			witnesses[attempt.witness] = true
			reasons[attempt.gist()] = true
		}
	}

	return xslices.Filter(failures, func(attempt failedAttempt) bool {
		return attempt.quorum == 0 || len(witnesses) >= attempt.quorum && reasons[attempt.gist()]
	})
}

// dropFewClosedMailboxes returns a mailstore's failures without those for full or locked mailboxes, unless there are many
// of them. A tenant may be locked on purpose, which access.domains judges.
func (s *outcomeSorter) dropFewClosedMailboxes(failures []failedAttempt) []failedAttempt {
	isClosed := failedAttempt.isForClosedMailbox
	areMany := func() bool {
		return countDistinct(xslices.Filter(failures, isClosed), func(a failedAttempt) string { return a.recipient }) >= streak.MinClosedAccounts
	}

	if areMany() {
		failures = xslices.Filter(failures, func(a failedAttempt) bool {
			return !delivery.IsLockedMailbox(a.failure) || s.IsActive(delivery.DomainOf(a.recipient))
		})
	}
	if areMany() {
		return failures
	}
	return slices.DeleteFunc(slices.Clone(failures), isClosed)
}
