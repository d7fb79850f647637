package roundtrip

// This file sends the test messages, finds them, and removes them. Webmail lets a client choose no header but the subject,
// so that is what identifies a message.

import (
	"context"
	"crypto/rand"
	"net/mail"
	"slices"
	"strings"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/imapclient"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/internal/x/xtime"
)

const (
	// SubjectPrefix is followed by the message's tag.
	SubjectPrefix = "carbonio-check: round trip "
	body          = "carbonio-check has sent this message to test the platform. It may be deleted."

	// MessageIDPrefix shows any MTA that a message is ours, even without the setting.
	MessageIDPrefix = "carbonio-check-"

	// MinStaleAge is the age from which no other run can be waiting for a message.
	MinStaleAge = 15 * time.Minute
	// MaxListedMessages is how many of the newest messages in a folder are searched.
	MaxListedMessages = 1000
	// MaxFolders limits the folders that are searched by IMAP.
	MaxFolders = 20

	// firstQueueLook is longer than most messages need.
	firstQueueLook  = 3 * time.Second
	minPollInterval = 100 * time.Millisecond
	maxPollInterval = 2 * time.Second
)

// spamTag matches what a filter puts before a subject, such as "[SPAM 7.1] " or amavis's "***UNCHECKED*** ".
const spamTag = `[[:punct:]]+ ?(?i:spam|junk|unchecked)[[:punct:]\d ]+`

var (
	tagPattern = lazyregexp.New(SubjectPrefix + `([a-z2-7]{26})`)
	// ownSubjectPattern matches the subject of a message that may be removed. Any other text may be a person's, such as "Re:".
	ownSubjectPattern = lazyregexp.New(`^(?:` + spamTag + `)*` + SubjectPrefix + `[a-z2-7]{26}$`)
)

// A mailbox shows the messages in the account's folders.
type mailbox interface {
	// list may leave out the messages that it has returned before.
	list() ([]storedMessage, error)
	remove([]storedMessage) error
}

type storedMessage struct {
	// folder has its name in IMAP.
	folder, id    string
	from, subject string
	received      time.Time
}

// exchangeMessages sends the messages, waits for them, and removes them. It returns the mailbox's error.
func (t *trip) exchangeMessages(ctx context.Context, mailbox mailbox) error {
	// This shows, before anything is sent, that the mailbox can be read.
	if err := t.collect(mailbox, nil); err != nil {
		return err
	}
	due := t.listDueLegs(ctx)
	if t.data.IsFull || len(due) == 0 || ctx.Err() != nil {
		return nil
	}

	began := time.Now()
	tags, missing := t.send(due)
	sentAt, nextQueueLook := time.Now(), firstQueueLook

	var fate Message
	for isOver := false; ; {
		if err := t.collect(mailbox, tags); err != nil {
			return err
		}
		if missing = slices.DeleteFunc(missing, func(leg *leg) bool { return leg.Message.Folder != "" }); len(missing) == 0 {
			return nil
		}

		if isOver {
			for _, leg := range missing {
				fate.Tag = leg.Message.Tag
				leg.Message = fate
			}
			return nil
		}

		if !t.pause(time.Since(sentAt)) {
			return nil
		}

		// The queue is read before the mailbox, so that a message which moves between them is not taken for lost.
		if waited := time.Since(sentAt); waited >= min(nextQueueLook, MaxTransitTime) {
			fate = t.findFate(ctx, began, len(missing))
			fate.Waited = waited
			isOver = fate.Deferral != "" || waited >= MaxTransitTime
			nextQueueLook *= 3
		}
	}
}

// pause reports whether the mailbox may be read again, which an interrupted run does for its grace period. The mailbox logs
// each look, so they become rarer.
func (t *trip) pause(waited time.Duration) bool {
	return xtime.Sleep(t.lifetime, min(max(waited/4, minPollInterval), maxPollInterval, MaxTransitTime-waited))
}

// findFate returns what the queue shows about so many messages that were sent since a time. If Postfix has deferred them all,
// it tries again only after minutes, so there is no point in waiting.
func (t *trip) findFate(ctx context.Context, since time.Time, count int) Message {
	queued, isKnown := t.listQueue(ctx)
	deferred := xslices.Filter(queued, func(message QueuedMessage) bool {
		return message.Deferral != "" && !message.Arrival.Before(since.Truncate(time.Second))
	})

	if len(deferred) >= count {
		return Message{Deferral: checks.TruncateErrorDetail(deferred[0].Deferral)}
	}
	return Message{IsLost: isKnown && len(queued) == 0 && !t.HasSeveralMTAs}
}

// listQueue returns the account's messages in this node's queue, and whether those are all. Other checks report an error.
func (t *trip) listQueue(ctx context.Context) (_ []QueuedMessage, isKnown bool) {
	if t.ListQueue == nil {
		return nil, false
	}

	ctx, cancel := context.WithTimeout(ctx, ReplyTimeout)
	defer cancel()
	queued, err := t.ListQueue(ctx)
	return queued, err == nil
}

// send sends a message on each leg that can. It returns the tags of all of them, because even a message that was refused
// may have left a copy, and the legs whose message was accepted.
func (t *trip) send(legs []*leg) (tags []string, accepted []*leg) {
	var sending sync.WaitGroup
	var tried []*leg
	for _, leg := range legs {
		sender, canSend := leg.session.(sender)
		if leg.Way == Port25 {
			sender, canSend = port25{t, server{Endpoint: leg.route.Endpoints[0], node: leg.Node}}, true
			leg.Port = int(leg.route.Endpoints[0].Address.Port())
		}
		if !canSend {
			continue
		}

		tag := strings.ToLower(rand.Text()[:26])
		tags = append(tags, tag)
		tried = append(tried, leg)
		leg.Message = Message{Tag: tag}
		sending.Go(func() { leg.Send = t.describe(leg.Node, sender.send(SubjectPrefix+tag)) })
	}
	sending.Wait()

	for _, leg := range tried {
		if leg.Send.mayHaveDelivered() {
			t.data.SentAt = leg.Send.At
		}

		if leg.Send.Outcome == Succeeded {
			accepted = append(accepted, leg)
		} else {
			leg.Message = Message{}
		}
	}
	return tags, accepted
}

// collect notes the messages that have arrived. It removes those with the tags, and the stale ones of other runs.
func (t *trip) collect(mailbox mailbox, tags []string) error {
	messages, err := mailbox.list()
	if err != nil {
		return err
	}

	var removable []storedMessage
	for _, message := range messages {
		match := tagPattern.FindStringSubmatch(message.subject)
		if match == nil {
			continue
		}

		for _, leg := range t.legs {
			if leg.Message.Tag == match[1] && message.folder != imapclient.Sent {
				leg.Message = Message{Tag: match[1], Folder: message.folder}
			}
		}
		if ownSubjectPattern.MatchString(message.subject) && (slices.Contains(tags, match[1]) || t.isStale(message)) {
			removable = append(removable, message)
		}
	}

	if len(removable) == 0 {
		return nil
	}
	return mailbox.remove(removable)
}

// isStale reports whether a test message is from the account itself, and no run is waiting for it.
func (t *trip) isStale(message storedMessage) bool {
	from, err := mail.ParseAddress(message.from)
	return err == nil && strings.EqualFold(from.Address, t.User) &&
		!message.received.IsZero() && time.Since(message.received) >= MinStaleAge
}
