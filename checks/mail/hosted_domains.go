package mail

// This file finds the mail for the platform's own domains that Postfix defers without trying any server.
// The reason, such as "deferred transport", does not show where such mail was going, but its recipients do.

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
)

// maxQueriedDomains limits how many recipient domains are looked up, because each lookup starts several programs.
const maxQueriedDomains = 5

// hasFailuresWithoutHop reports whether any mail is deferred for a reason that names no server.
func (q queueData) hasFailuresWithoutHop() bool {
	return q.Progress != nil &&
		slices.ContainsFunc(q.Progress.Groups, func(group deferralGroup) bool { return group.Hop.Name == "" })
}

// findWaitingHostedDomains returns the hosted domains among those with the most recipients that are deferred for a
// reason that names no server. The domains in mydestination do not count, because their mail is not for a mailstore.
func findWaitingHostedDomains(ctx context.Context, host checks.Host, listing string) []string {
	recipientsByDomain := map[string]int{}
	for line := range strings.Lines(listing) {
		var message queuedMessage
		if json.Unmarshal([]byte(line), &message) != nil || message.Queue != deferredQueueName {
			continue
		}

		for _, recipient := range message.Recipients {
			if recipient.Reason != "" && parseDeliveryFailure(recipient.Reason).Hop.Name == "" {
				recipientsByDomain[domainOf(recipient.Address)]++
			}
		}
	}

	domains := slices.Sorted(maps.Keys(recipientsByDomain))
	slices.SortStableFunc(domains, func(a, b string) int { return recipientsByDomain[b] - recipientsByDomain[a] })

	return xslices.Filter(domains[:min(len(domains), maxQueriedDomains)], func(domain string) bool {
		// The error is ignored, because mail.lookups reports a table that cannot be queried.
		found, _ := queryParameters(ctx, host, domain, "virtual_mailbox_domains", "virtual_alias_domains")
		return found
	})
}

// domainOf returns the domain of an email address, in lower case.
func domainOf(address string) string {
	return strings.ToLower(address[strings.LastIndexByte(address, '@')+1:])
}
