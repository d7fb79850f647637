package postfixlog

// This file finds the hours in which an account has written to the most outside recipients.

import (
	"cmp"
	"hash/maphash"
	"maps"
	"slices"
	"strings"
	"time"
	"unique"

	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/xslices"
)

const (
	// MinBusyRecipients keeps the accounts of ordinary users out of an observation.
	MinBusyRecipients = 50
	MaxStoredHours    = 100

	// unknownDomain completes a login without a domain if LDAP cannot be read. Only an address gets a pseudonym.
	unknownDomain = "domain.invalid"
)

// A BusyHour counts the distinct outside recipients of the messages that an account has handed in within an hour.
type BusyHour struct {
	Account     string
	Recipients  int
	First, Last time.Time
}

// Day returns the day in UTC on which the hour begins.
func (h BusyHour) Day() string { return h.First.UTC().Format(time.DateOnly) }

// An addressee is one recipient of a message.
type addressee struct {
	message *tracedMessage
	hash    uint64
	domain  unique.Handle[string]
}

// addresseeList collects the recipients of the users' messages under their first queue ID.
type addresseeList struct {
	seed       maphash.Seed
	addressees []addressee
	// hosted holds the platform's own domains.
	hosted map[string]bool
}

// BusiestHours returns the busiest hour of each account on each day, with the most recipients first. Besides the given
// domains, those count as hosted for which the log shows a mailstore.
func (l Log) BusiestHours(hostedDomains []string, defaultDomain string) []BusyHour {
	list := addresseeList{seed: maphash.MakeSeed(), hosted: map[string]bool{}}
	for _, attempt := range l.trace.attempts {
		list.add(attempt)
	}
	for _, domain := range hostedDomains {
		list.hosted[domain] = true
	}

	var hours []BusyHour
	for account, addressees := range list.groupByAccount(cmp.Or(defaultDomain, unknownDomain)) {
		hours = append(hours, findBusiestHours(account, addressees)...)
	}
	slices.SortFunc(hours, func(a, b BusyHour) int {
		return cmp.Or(b.Recipients-a.Recipients, cmp.Compare(a.Account, b.Account), a.First.Compare(b.First))
	})
	return hours[:min(len(hours), MaxStoredHours)]
}

func (l *addresseeList) add(attempt *tracedAttempt) {
	if attempt.hop.Port == delivery.LMTPPort {
		l.hosted[delivery.DomainOf(attempt.recipient)] = true
	}

	isDelivery := attempt.status == statusSent || attempt.status == statusDeferred || attempt.status == statusBounced
	if isDelivery && attempt.message.isFromUser() {
		// The members of a list, and the address to which a colleague forwards, are not the account's choice.
		address := strings.ToLower(cmp.Or(attempt.originalRecipient, attempt.recipient))
		l.addressees = append(l.addressees, addressee{attempt.message, maphash.String(l.seed, address), unique.Make(delivery.DomainOf(address))})
	}
}

// groupByAccount returns the outside recipients of each account.
func (l *addresseeList) groupByAccount(defaultDomain string) map[string][]addressee {
	byAccount := map[string][]addressee{}
	for _, recipient := range l.addressees {
		message := recipient.message
		account := cmp.Or(message.login, message.sender)
		if !strings.Contains(account, "@") {
			account += "@" + defaultDomain
		}

		// The mailbox may keep the sender of a message that it redirects.
		isOwnWriting := message.parent == nil && (message.login != "" || l.hosted[delivery.DomainOf(message.sender)])
		if isOwnWriting && !l.hosted[recipient.domain.Value()] {
			byAccount[account] = append(byAccount[account], recipient)
		}
	}
	return byAccount
}

// findBusiestHours returns the hour with the most recipients for each day, if it has at least MinBusyRecipients.
// A message counts at its arrival, however often it is retried.
func findBusiestHours(account string, addressees []addressee) []BusyHour {
	slices.SortStableFunc(addressees, func(a, b addressee) int { return a.message.arrival.Compare(b.message.arrival) })

	byDay := map[string]BusyHour{}
	inHour := map[uint64]int{}
	end := 0
	for _, first := range addressees {
		start := first.message.arrival
		for ; end < len(addressees) && addressees[end].message.arrival.Sub(start) < time.Hour; end++ {
			inHour[addressees[end].hash]++
		}

		hour := BusyHour{Account: account, Recipients: len(inHour), First: start.UTC(), Last: addressees[end-1].message.arrival.UTC()}
		if day := hour.Day(); hour.Recipients > byDay[day].Recipients {
			byDay[day] = hour
		}

		if inHour[first.hash]--; inHour[first.hash] == 0 {
			delete(inHour, first.hash)
		}
	}
	return xslices.Filter(slices.Collect(maps.Values(byDay)), func(hour BusyHour) bool { return hour.Recipients >= MinBusyRecipients })
}
