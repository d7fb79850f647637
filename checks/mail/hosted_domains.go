package mail

// This file finds the mail for the platform's own domains that Postfix defers without trying any server.
// The reason, such as "deferred transport", does not show where such mail was going, but its recipients do.

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/read/postqueue"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/traffic/postfixlog"
	"carbonio-check/internal/x/xslices"
)

const (
	// maxDomainListBytes limits the list of domains in an unroutedKey.
	maxDomainListBytes = 2 << 10
)

// unroutedMail counts the messages that are deferred for a reason that names no server.
//
// Which of their domains are hosted is known only after the listing, when the most frequent ones have been looked up.
// Until then, the messages are counted by the set of their domains.
type unroutedMail struct {
	history deliveryHistory
	domains *textRanking
	groups  *frequentMap[unroutedKey, *deferralGroup]
	// forgotten holds the messages of rare sets of domains, which count as not hosted.
	forgotten map[delivery.Failure]*groupCounter
}

type unroutedKey struct {
	failure delivery.Failure
	domains string // domains is a sorted list, separated by spaces.
}

// unroutedRecipients describes those recipients of one message who have the same failure.
type unroutedRecipients struct {
	domains []string
	reason  string
}

func newUnroutedMail(history deliveryHistory) *unroutedMail {
	mail := &unroutedMail{
		history:   history,
		domains:   newTextRanking(postfixlog.MaxQueriedDomains),
		groups:    newFrequentMap[unroutedKey, *deferralGroup](maxCountedGroups),
		forgotten: map[delivery.Failure]*groupCounter{},
	}
	mail.groups.onForget = func(key unroutedKey, group *deferralGroup) { mail.addByRoute(mail.forgotten, key, group, nil) }
	return mail
}

// add counts a message for those of its recipients who have the failure.
func (u *unroutedMail) add(message postqueue.Message, failure delivery.Failure, recipients unroutedRecipients) {
	for _, domain := range recipients.domains {
		u.domains.add(domain, message.ArrivalTime())
	}

	domains := strings.Join(xslices.SortedUnique(recipients.domains), " ")
	key := unroutedKey{failure: failure, domains: strings.Clone(domains[:min(len(domains), maxDomainListBytes)])}

	group := u.groups.get(key)
	if group == nil {
		group = &deferralGroup{Example: delivery.NormalizeReason(recipients.reason)}
	}
	group.waitingMail = group.withMessage(message.ArrivalTime(), u.history.MailstoreRoute.LastDelivery)
	u.groups.put(key, group)
}

// findHostedDomains returns the hosted domains among those with the most recipients.
// The domains in mydestination do not count, because their mail is not for a mailstore.
func (u *unroutedMail) findHostedDomains(ctx context.Context, host checks.Host) []string {
	domains := xslices.Map(u.domains.leaders, func(domain rankedText) string { return domain.text })

	return xslices.Filter(domains, func(domain string) bool {
		// The error is ignored, because mail.lookups reports a table that cannot be queried.
		found, _ := queryParameters(ctx, host, domain, "virtual_mailbox_domains", "virtual_alias_domains")
		return found
	})
}

// finish returns up to two groups for each failure: the mail for hostedDomains, and the rest. It may be called once.
func (u *unroutedMail) finish(hostedDomains []string) []deferralGroup {
	// The largest set comes first, and gives the example.
	keys := slices.SortedFunc(maps.Keys(u.groups.entries), func(a, b unroutedKey) int {
		return cmp.Or(u.groups.get(b).All.Messages-u.groups.get(a).All.Messages, cmp.Compare(a.domains, b.domains))
	})

	counters := u.forgotten
	for _, key := range keys {
		u.addByRoute(counters, key, u.groups.get(key), hostedDomains)
	}
	return xslices.Map(slices.Collect(maps.Values(counters)), func(counter *groupCounter) deferralGroup { return counter.deferralGroup })
}

// addByRoute adds the messages for a set of domains to the counter of hosted mail, to that of other mail, or to both.
func (u *unroutedMail) addByRoute(
	counters map[delivery.Failure]*groupCounter, key unroutedKey, group *deferralGroup, hostedDomains []string,
) {
	domainsByRoute := map[delivery.Failure][]string{}
	for domain := range strings.SplitSeq(key.domains, " ") {
		failure := key.failure
		failure.IsForMailstore = slices.Contains(hostedDomains, domain)
		domainsByRoute[failure] = append(domainsByRoute[failure], domain)
	}

	for failure, domains := range domainsByRoute {
		if counters[failure] == nil {
			counters[failure] = newGroupCounter(failure, group.Example, u.history)
		}
		counter := counters[failure]

		// Only the mail for a mailstore has a known last delivery.
		sinceDelivery := group.All
		if failure.IsForMailstore {
			sinceDelivery = group.SinceDelivery
		}
		counter.All = counter.All.plus(group.All)
		counter.SinceDelivery = counter.SinceDelivery.plus(sinceDelivery)

		for _, domain := range domains {
			counter.addDomain(domain)
		}
	}
}
