package mail

// This file reduces the listing of the Postfix queues to counts.

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/lazyregexp"
)

const (
	// These limit what an observation keeps. The most frequent values are kept.
	maxReportedDeferralReasons = 3
	maxReportedDeferralGroups  = 50
	maxReportedHeldSenders     = 3

	// maxTrackedValues is how many different reasons, groups or senders are held in memory while counting.
	maxTrackedValues = 5000
	// maxCountedDomains is the number at which a group stops counting the domains of its recipients.
	maxCountedDomains = 10

	maxDeferralReasonBytes = 300
	maxQueueNames          = 10
)

// suspendedPrefix is what Postfix puts before a reason when it reuses an earlier failure instead of trying again.
const suspendedPrefix = "delivery temporarily suspended: "

// queuedMessage is one line of "postqueue -j".
type queuedMessage struct {
	Queue      string `json:"queue_name"`
	ID         string `json:"queue_id"`
	Arrival    int64  `json:"arrival_time"`
	Sender     string `json:"sender"`
	Recipients []struct {
		Address string `json:"address"`
		Reason  string `json:"delay_reason"`
	} `json:"recipients"`
}

func (m queuedMessage) arrivalTime() time.Time { return time.Unix(m.Arrival, 0).UTC() }

// queueCounter counts queued messages in several ways at once.
type queueCounter struct {
	history       deliveryHistory
	hostedDomains []string

	queues  map[string]messageTally
	untried map[string]waitingMail
	reasons map[string]messageTally
	groups  map[deliveryFailure]*deferralGroup
	domains map[deliveryFailure][]string

	heldBySender    map[string]int
	waitingBySender map[string]int // waitingBySender counts deferred and held messages.
}

// parseQueueListing returns the counts in the output of "postqueue -j", which has one JSON object on each line.
// At a line that it cannot parse, it returns the counts so far together with an error.
// Mail for hostedDomains that is deferred without a next hop counts as waiting for the mailstore.
func parseQueueListing(listing string, history deliveryHistory, hostedDomains ...string) (queueData, error) {
	counter := queueCounter{
		history:         history,
		hostedDomains:   hostedDomains,
		queues:          map[string]messageTally{},
		untried:         map[string]waitingMail{},
		reasons:         map[string]messageTally{},
		groups:          map[deliveryFailure]*deferralGroup{},
		domains:         map[deliveryFailure][]string{},
		heldBySender:    map[string]int{},
		waitingBySender: map[string]int{},
	}

	for line := range strings.Lines(listing) {
		var message queuedMessage
		err := json.Unmarshal([]byte(line), &message)
		if err != nil || message.Queue == "" || len(counter.queues) > maxQueueNames {
			return counter.summary(), fmt.Errorf("postqueue printed a line that cannot be read: %s",
				checks.TruncateErrorDetail(removeAddresses(strings.TrimSpace(line))))
		}

		counter.add(message)
		counter.forgetRareValues()
	}
	return counter.summary(), nil
}

func (c *queueCounter) add(message queuedMessage) {
	arrival := message.arrivalTime()
	sender := checks.TruncateErrorDetail(strings.ToLower(message.Sender))
	c.queues[message.Queue] = c.queues[message.Queue].withMessage(arrival)

	switch message.Queue {
	case holdQueueName:
		c.heldBySender[sender]++
		c.waitingBySender[sender]++
	case deferredQueueName:
		c.waitingBySender[sender]++
		c.addDeferred(message)
	default:
		// A deferred message returns to the active queue for each retry, and has no reason while it is there.
		if _, isRetry := c.history.hopByDeferredID[message.ID]; !isRetry {
			c.untried[message.Queue] = c.untried[message.Queue].withMessage(arrival, c.history.lastDeliveryAnywhere)
		}
	}
}

// addDeferred counts the message once in the group of each different failure among its recipients.
func (c *queueCounter) addDeferred(message queuedMessage) {
	arrival := message.arrivalTime()

	var counted []deliveryFailure
	for _, recipient := range message.Recipients {
		if recipient.Reason == "" {
			continue
		}
		if len(counted) == 0 {
			reason := normalizeDeferralReason(recipient.Reason)
			c.reasons[reason] = c.reasons[reason].withMessage(arrival)
		}

		domain := domainOf(recipient.Address)
		failure := c.history.withLoggedHop(parseDeliveryFailure(recipient.Reason), message.ID)
		failure.IsForMailstore = failure.Hop.Name == "" && slices.Contains(c.hostedDomains, domain)

		group := c.groups[failure]
		if group == nil {
			group = &deferralGroup{
				deliveryFailure: failure,
				hopActivity:     c.history.activityFor(failure),
				Example:         normalizeDeferralReason(recipient.Reason),
			}
			c.groups[failure] = group
		}

		if group.Domains < maxCountedDomains && !slices.Contains(c.domains[failure], domain) {
			c.domains[failure] = append(c.domains[failure], domain)
			group.Domains++
		}
		if !slices.Contains(counted, failure) {
			counted = append(counted, failure)
			group.waitingMail = group.withMessage(arrival, group.LastDelivery)
		}
	}
}

// forgetRareValues bounds memory by dropping the values that occurred only once.
// Any frequent value has occurred at least twice by then.
func (c *queueCounter) forgetRareValues() {
	for _, messagesBySender := range []map[string]int{c.heldBySender, c.waitingBySender} {
		if len(messagesBySender) > maxTrackedValues {
			maps.DeleteFunc(messagesBySender, func(_ string, messages int) bool { return messages == 1 })
		}
	}
	if len(c.reasons) > maxTrackedValues {
		maps.DeleteFunc(c.reasons, func(_ string, tally messageTally) bool { return tally.Messages == 1 })
	}
	if len(c.groups) > maxTrackedValues {
		maps.DeleteFunc(c.groups, func(_ deliveryFailure, group *deferralGroup) bool { return group.All.Messages == 1 })
		maps.DeleteFunc(c.domains, func(failure deliveryFailure, _ []string) bool { return c.groups[failure] == nil })
	}
}

func (c *queueCounter) summary() queueData {
	data := queueData{
		Queues:      c.queues,
		Reasons:     mostFrequentReasons(c.reasons),
		HeldSenders: mostFrequentSenders(c.heldBySender, maxReportedHeldSenders),
	}
	if len(c.queues) == 0 {
		return data
	}

	data.Progress = &queueProgress{
		Untried:  c.untried,
		Groups:   largestGroups(c.groups),
		Log:      c.history.coverage,
		Released: c.history.lastRelease,
	}

	waiting := data.deferredOrHeldCount()
	top := mostFrequentSenders(c.waitingBySender, 1)
	if waiting >= minMessagesForDominantSender && len(top) > 0 && top[0].Messages > waiting/2 {
		data.DominantSender = top[0]
	}
	return data
}

// largestGroups returns up to maxReportedDeferralGroups groups, by descending size and then alphabetically.
// The groups of servers on the Internet come last, so that they cannot displace those of the platform.
func largestGroups(groupsByFailure map[deliveryFailure]*deferralGroup) []deferralGroup {
	var groups []deferralGroup
	for _, group := range groupsByFailure {
		groups = append(groups, *group)
	}

	rank := func(group deferralGroup) int {
		if group.Hop.Port == smtpPort || group.Step == stepLookup {
			return 1
		}
		return 0
	}
	slices.SortFunc(groups, func(a, b deferralGroup) int {
		return cmp.Or(rank(a)-rank(b), b.All.Messages-a.All.Messages, cmp.Compare(a.Example, b.Example))
	})
	return groups[:min(len(groups), maxReportedDeferralGroups)]
}

// mostFrequentSenders returns up to limit senders, by descending count and then alphabetically.
// It leaves out the empty sender of bounces.
func mostFrequentSenders(messagesBySender map[string]int, limit int) []senderCount {
	var senders []senderCount
	for _, address := range slices.Sorted(maps.Keys(messagesBySender)) {
		if strings.Contains(address, "@") {
			senders = append(senders, senderCount{Address: address, Messages: messagesBySender[address]})
		}
	}

	slices.SortStableFunc(senders, func(a, b senderCount) int { return b.Messages - a.Messages })
	return senders[:min(len(senders), limit)]
}

// mostFrequentReasons returns up to maxReportedDeferralReasons reasons, by descending count and then alphabetically.
func mostFrequentReasons(tallies map[string]messageTally) []deferralReason {
	var reasons []deferralReason
	for _, text := range slices.Sorted(maps.Keys(tallies)) {
		tally := tallies[text]
		reasons = append(reasons, deferralReason{Text: text, Messages: tally.Messages, Oldest: tally.Oldest})
	}

	slices.SortStableFunc(reasons, func(a, b deferralReason) int { return b.Messages - a.Messages })
	return reasons[:min(len(reasons), maxReportedDeferralReasons)]
}

var emailAddressPattern = lazyregexp.New(`[^\s<>()]+@[^\s<>()]+`)

// removeAddresses returns the text with an ellipsis in place of each email address.
func removeAddresses(text string) string {
	if !strings.Contains(text, "@") {
		return text
	}
	return emailAddressPattern.ReplaceAllString(text, "…")
}

// normalizeDeferralReason returns a reason without email addresses and suspendedPrefix, which differ between messages.
func normalizeDeferralReason(reason string) string {
	reason = removeAddresses(strings.TrimPrefix(reason, suspendedPrefix))
	if len(reason) > maxDeferralReasonBytes {
		reason = reason[:maxDeferralReasonBytes] + "…"
	}
	return strings.ToValidUTF8(reason, "")
}
