package mail

import (
	"fmt"

	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/words/english"
)

// A queueLength counts the messages that postqueue lists.
type queueLength struct {
	messages, deferred int
	// isPartial is set if the listing was cut short.
	isPartial bool
}

func (q queueJudge) length() queueLength {
	length := queueLength{deferred: q.deferredCount(), isPartial: q.isPartial}
	for _, tally := range q.Queues {
		length.messages += tally.Messages
	}
	return length
}

// summarize returns a line such as "5 messages (3 deferred) in the queue".
func summarize(subject summary.Subject) string {
	return summary.Read[queueLength](subject, queueCheck).
		Only(func(length queueLength) bool { return length.messages > 0 || !length.isPartial }).
		Worst(func(length queueLength) float64 { return float64(length.messages) }, queueLength.String)
}

func (l queueLength) String() string {
	switch {
	case l.isPartial:
		return "at least " + english.Count(l.messages, "message") + " in the queue"
	case l.messages == 0:
		return "no messages in the queue"
	}
	return fmt.Sprintf("%s (%d deferred) in the queue", english.Count(l.messages, "message"), l.deferred)
}
