package mail

// This file lets the queue overrule the log, because the queue is the newer evidence.

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/traffic/postfixlog"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// maxFirstAttemptDelay is the time within which a healthy MTA passes a new message to its first hop.
const maxFirstAttemptDelay = 30 * time.Second

// hasWaitingMail reports whether mail of a service has arrived after a success, and waits for a reason that is not harmless.
func (q queueJudge) hasWaitingMail(service userservice.Service, success time.Time) bool {
	for _, name := range []string{incomingQueueName, activeQueueName} {
		if oldest := q.progress.Untried[name].SinceDelivery.Oldest; oldest.After(success) && q.now.Sub(oldest) > maxFirstAttemptDelay {
			return true
		}
	}

	var providers []string
	for _, group := range q.progress.Groups {
		isOfService := func(effect userservice.Effect) bool { return effect.Service == service }

		switch {
		case !group.SinceDelivery.Oldest.After(success), group.IsAboutMailbox(), delivery.IsGreylisting(group.Example):
		case q.roleOf(group) == roleOutside:
			providers = append(providers, group.Hop.Provider())
		case q.blamesOwnHop(group) && slices.ContainsFunc(q.failingHop(group).effects(q.scope, q.mta, 1), isOfService):
			return true
		}
	}

	// Some foreign domains are always dead.
	return service == userservice.OutgoingMail && len(xslices.SortedUnique(providers)) >= postfixlog.MinDomains
}

// withdrawSuccesses returns the finding on an MTA's log without the successes after which mail waits in its queue.
func (v queueVerdict) withdrawSuccesses(traffic checks.Finding) checks.Finding {
	traffic.Effects = xslices.Map(traffic.Effects, func(effect userservice.Effect) userservice.Effect {
		if effect.State != userservice.Works || !v.queue.hasWaitingMail(effect.Service, effect.At) {
			return effect
		}
		return effect.Service.NotSeen("newer mail waits in the queue; use \"postqueue -p\"").Through(platform.ComponentMTA, v.queue.mta)
	})
	return traffic
}
