package postfixlog

import (
	"slices"
	"strings"
	"time"

	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/recent"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// inbound counts the mail that comes from outside, and the mail that reaches a mailstore.
type inbound struct {
	// arrivals holds when each message from an outside client has come.
	arrivals []time.Time
	// junk holds those of the strangers' messages that a filter has then stopped as spam or malware.
	junk []time.Time
	// storedLastHour counts all deliveries to mailstores.
	storedLastHour int

	lastFromOutside time.Time
	// fromTrusted holds the last deliveries of the mail of trusted machines, one for each sender's domain.
	fromTrusted []senderDomain
}

type senderDomain struct {
	name         string
	lastDelivery time.Time
}

func (in *inbound) addArrival(message *tracedMessage) {
	if message.client == outsideClient {
		in.arrivals = append(in.arrivals, message.arrival)
	}
}

func (in *inbound) addStopped(attempt *tracedAttempt, known acquaintances) {
	message := attempt.message
	if attempt.isDelivery() && message.client == outsideClient && !known.hasSenderOf(message) && delivery.IsContentVerdict(attempt.reason) {
		in.junk = append(in.junk, message.arrival)
	}
}

func (in *inbound) addDelivery(stored *tracedAttempt, now time.Time) {
	if now.Sub(stored.at) < streak.MaxSuccessAge {
		in.storedLastHour++
	}

	original := stored.message.original()
	domain := delivery.DomainOf(original.sender)
	switch {
	case original.client == outsideClient:
		in.lastFromOutside = stored.at
		in.fromTrusted = nil
	case original.client == trustedClient && mayBeOtherOrganization(domain, delivery.DomainOf(stored.recipient)):
		others := slices.DeleteFunc(in.fromTrusted, func(earlier senderDomain) bool { return earlier.name == domain })
		in.fromTrusted = recent.Append(others, senderDomain{domain, stored.at}, MaxQueriedDomains)
	}
}

// findLast returns the time of the last delivery of a message from outside, or zero.
// A trusted machine counts as a gateway if it has passed on the mail of another organization's sender.
func (in *inbound) findLast(isForeign func(domain string) bool) time.Time {
	for _, domain := range slices.Backward(in.fromTrusted) {
		if isForeign(domain.name) {
			return domain.lastDelivery.UTC()
		}
	}
	return in.lastFromOutside.UTC()
}

func countAfter(times []time.Time, start time.Time) int {
	return len(xslices.Filter(times, start.Before))
}

// mayBeOtherOrganization reports whether a sender's domain is neither the recipient's nor the name of a local machine,
// such as a printer.
func mayBeOtherOrganization(domain, recipientDomain string) bool {
	if !shell.IsPlain(domain) || platform.ShortHostname(domain) == domain || strings.HasSuffix("."+domain, "."+recipientDomain) {
		return false
	}
	topLevel := domain[strings.LastIndexByte(domain, '.')+1:]
	return !slices.Contains([]string{"local", "localdomain", "lan", "internal", "home", "arpa"}, topLevel)
}
