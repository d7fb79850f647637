package mail

// This file reduces the listing of the Postfix queues to counts.

import (
	"cmp"
	"hash/maphash"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/read/postqueue"
	"carbonio-check/internal/traffic/delivery"
)

const (
	// These limit what an observation keeps. The most frequent values are kept.
	maxReportedDeferralReasons = 3
	maxReportedDeferralGroups  = 50
	maxReportedHeldSenders     = 3

	// maxCountedGroups is the number of groups of one kind up to which their counts are exact.
	maxCountedGroups = 5000
	// maxCountedDomains is the number at which a group stops counting the domains of its recipients.
	maxCountedDomains = 10
)

// A hopKind says how likely a next hop is to be one of the platform's own. The groups of each kind are counted apart and
// reported in this order, so that the many servers on the Internet cannot displace those of the platform.
type hopKind int

const (
	platformHop hopKind = iota // any hop that is not of the other kinds
	unclearHop                 // a public address on an unknown port
	internetHop                // port 25, or a name that does not resolve
	hopKindCount
)

func hopKindOf(f delivery.Failure) hopKind {
	switch {
	case f.Hop.Port == smtpPort, f.Step == delivery.StepLookup:
		return internetHop
	case f.Hop.Port == 0 && f.Hop.Address.IsGlobalUnicast() && !f.Hop.Address.IsPrivate():
		return unclearHop
	}
	return platformHop
}

// groupCounter builds a deferralGroup.
type groupCounter struct {
	deferralGroup
	// domainHashes holds up to maxCountedDomains recipient domains.
	domainHashes []uint64
	// lastMessage is the number of the last message that was counted, which may have further recipients in the group.
	lastMessage   int
	mainRecipient string
}

func newGroupCounter(failure delivery.Failure, example string, history deliveryHistory) *groupCounter {
	// The failure's texts are parts of a reason, which may be long.
	failure.Hop.Name = strings.Clone(failure.Hop.Name)
	failure.Reply.Status = strings.Clone(failure.Reply.Status)

	group := deferralGroup{Failure: failure, HopActivity: history.ActivityFor(failure), Example: example}
	return &groupCounter{deferralGroup: group}
}

var domainHashSeed = maphash.MakeSeed()

// addRecipient finds the recipient who has most of the messages, if one has, by the majority vote of Boyer and Moore.
func (g *groupCounter) addRecipient(address, domain string) {
	switch {
	case g.ForOneRecipient == 0:
		g.mainRecipient = strings.Clone(address)
		g.ForOneRecipient++
	case address == g.mainRecipient:
		g.ForOneRecipient++
	default:
		g.ForOneRecipient--
	}
	g.addDomain(domain)
}

func (g *groupCounter) addDomain(domain string) {
	hash := maphash.String(domainHashSeed, domain)
	if g.Domains < maxCountedDomains && !slices.Contains(g.domainHashes, hash) {
		g.domainHashes = append(g.domainHashes, hash)
		g.Domains++
	}
}

// queueCounter counts queued messages by queue, reason, next hop and sender, in one pass over the listing.
type queueCounter struct {
	history deliveryHistory

	queues   map[string]messageTally
	untried  map[string]waitingMail
	reasons  *textRanking
	groups   [hopKindCount]*frequentMap[delivery.Failure, *groupCounter]
	unrouted *unroutedMail

	heldSenders    *textRanking
	waitingSenders *textRanking // waitingSenders counts deferred and held messages.
}

func newQueueCounter(history deliveryHistory) *queueCounter {
	counter := &queueCounter{
		history:        history,
		queues:         map[string]messageTally{},
		untried:        map[string]waitingMail{},
		reasons:        newTextRanking(maxReportedDeferralReasons),
		unrouted:       newUnroutedMail(history),
		heldSenders:    newTextRanking(maxReportedHeldSenders),
		waitingSenders: newTextRanking(1),
	}
	for kind := range counter.groups {
		counter.groups[kind] = newFrequentMap[delivery.Failure, *groupCounter](maxCountedGroups)
	}
	return counter
}

func (c *queueCounter) add(message postqueue.Message) {
	arrival := message.ArrivalTime()
	c.queues[message.Queue] = c.queues[message.Queue].withMessage(arrival)

	switch message.Queue {
	case holdQueueName:
		addSender(message, c.heldSenders, c.waitingSenders)
	case deferredQueueName:
		addSender(message, c.waitingSenders)
		c.addDeferred(message)
	default:
		// A deferred message returns to the active queue for each retry, and has no reason while it is there.
		if !c.history.WasDeferred(message.ID) {
			c.untried[message.Queue] = c.untried[message.Queue].withMessage(arrival, c.history.LastDeliveryAnywhere)
		}
	}
}

// addSender counts the message's sender, unless it is the empty sender of bounces.
func addSender(message postqueue.Message, rankings ...*textRanking) {
	if !strings.Contains(message.Sender, "@") {
		return
	}
	for _, ranking := range rankings {
		ranking.add(checks.TruncateErrorDetail(strings.ToLower(message.Sender)), message.ArrivalTime())
	}
}

// addDeferred counts the message once in the group of each different failure among its recipients.
func (c *queueCounter) addDeferred(message postqueue.Message) {
	var reason string
	var failure delivery.Failure
	unrouted := map[delivery.Failure]unroutedRecipients{}

	for _, recipient := range message.Recipients {
		if recipient.Reason == "" {
			continue
		}
		if reason == "" {
			c.reasons.add(delivery.NormalizeReason(recipient.Reason), message.ArrivalTime())
		}
		// Postfix repeats a reason for each recipient of one delivery.
		if recipient.Reason != reason {
			reason = recipient.Reason
			failure = c.history.WithLoggedHop(delivery.ParseFailure(reason), message.ID)
		}

		domain := delivery.DomainOf(recipient.Address)
		if failure.Hop.Name == "" {
			earlier := unrouted[failure]
			unrouted[failure] = unroutedRecipients{domains: append(earlier.domains, domain), reason: cmp.Or(earlier.reason, reason)}
		} else {
			c.addToGroup(message, failure, reason).addRecipient(recipient.Address, domain)
		}
	}

	for failure, recipients := range unrouted {
		c.unrouted.add(message, failure, recipients)
	}
}

// addToGroup counts the message in the group of a failure, unless it is there already, and returns the group.
func (c *queueCounter) addToGroup(message postqueue.Message, failure delivery.Failure, reason string) *groupCounter {
	groups := c.groups[hopKindOf(failure)]
	group := groups.get(failure)
	if group == nil {
		group = newGroupCounter(failure, delivery.NormalizeReason(reason), c.history)
	}

	if number := c.queues[deferredQueueName].Messages; group.lastMessage != number {
		group.lastMessage = number
		group.waitingMail = group.withMessage(message.ArrivalTime(), group.LastDelivery)
		groups.put(group.Failure, group)
	}
	return group
}

// summary returns the counts. Mail for hostedDomains that is deferred without a next hop counts as waiting for the
// mailstore.
func (c *queueCounter) summary(hostedDomains []string) queueData {
	groups := c.sortedGroups(hostedDomains)
	data := queueData{
		Queues: c.queues,
		Progress: &queueProgress{
			Untried:       c.untried,
			Groups:        groups[:min(len(groups), maxReportedDeferralGroups)],
			HasMoreGroups: len(groups) > maxReportedDeferralGroups,
			Log:           c.history.coverage,
			Released:      c.history.LastRelease,
		},
	}
	for _, reason := range c.reasons.leaders {
		data.Reasons = append(data.Reasons, deferralReason{Text: reason.text, Messages: reason.Messages, Oldest: reason.Oldest})
	}
	for _, sender := range c.heldSenders.leaders {
		data.HeldSenders = append(data.HeldSenders, senderCount{Address: sender.text, Messages: sender.Messages})
	}

	waiting := data.deferredOrHeldCount()
	top := c.waitingSenders.leaders
	if waiting >= minMessagesForDominantSender && len(top) > 0 && top[0].Messages > waiting/2 {
		data.DominantSender = senderCount{Address: top[0].text, Messages: top[0].Messages}
	}
	return data
}

// sortedGroups returns the groups by kind, by descending size and then alphabetically.
func (c *queueCounter) sortedGroups(hostedDomains []string) []deferralGroup {
	groups := c.unrouted.finish(hostedDomains)
	for _, ofKind := range c.groups {
		for _, entry := range ofKind.entries {
			groups = append(groups, entry.value.deferralGroup)
		}
	}

	slices.SortFunc(groups, func(a, b deferralGroup) int {
		return cmp.Or(
			cmp.Compare(hopKindOf(a.Failure), hopKindOf(b.Failure)),
			b.All.Messages-a.All.Messages,
			cmp.Compare(a.Example, b.Example),
			cmp.Compare(a.hopKey(), b.hopKey()))
	})
	return groups
}
