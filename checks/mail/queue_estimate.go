package mail

// This file lets the judge work on the observations of 0.3.0 and earlier. They have only the size and age of each
// queue, and the three most frequent deferral reasons.

import (
	"fmt"

	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/xslices"
)

// estimateProgress returns what the old fields show. The result has no log, and no group knows its domains.
func (q queueData) estimateProgress() queueProgress {
	progress := queueProgress{Untried: map[string]waitingMail{}}
	for _, queue := range untriedQueues {
		tally := q.Queues[queue.name]
		progress.Untried[queue.name] = waitingMail{All: tally, SinceDelivery: tally}
	}

	groups := xslices.Map(q.Reasons, func(reason deferralReason) deferralGroup {
		tally := messageTally{Messages: reason.Messages, Oldest: reason.Oldest}
		return deferralGroup{
			Failure:       delivery.ParseFailure(reason.Text),
			All:           tally,
			SinceDelivery: tally,
			Example:       reason.Text,
		}
	})
	progress.Groups = mergeGroups(groups, func(group deferralGroup) string { return fmt.Sprint(group.Failure) })
	return progress
}

// estimatedCount returns how many deferred messages a tally stands for.
//
// If a server puts an ID into each reply, the three reasons of an old observation cover only three messages.
// When all three fall into one group and the queue is long, they are taken as a sample of the whole queue.
func (q queueJudge) estimatedCount(tally messageTally) int {
	isSample := q.Progress == nil && len(q.Reasons) == maxReportedDeferralReasons && len(q.progress.Groups) == 1
	if isSample && q.deferredCount() >= minMessagesWithoutDetails {
		return q.deferredCount()
	}
	return tally.Messages
}
