package postfixlog

// This file finds the hours in which an account has written to the most outside recipients.

import (
	"cmp"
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
	// MaxStoredHours limits the result of [Log.BusiestHours].
	MaxStoredHours = 100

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
	arrival time.Time
	hash    uint64
	domain  unique.Handle[string]
}

// An author is the login of a mail client, or else the sender of webmail.
type author struct {
	name        string
	hasLoggedIn bool
}

// addresseeList holds the recipients of the users' messages under their first queue ID.
type addresseeList struct {
	byAuthor map[author][]addressee
	// hosted holds the domains for which the log shows a mailstore.
	hosted nameSet
}

func (a addresseeList) add(attempt *tracedAttempt) {
	if attempt.hop.Port == delivery.LMTPPort {
		a.hosted.add(delivery.DomainOf(attempt.recipient))
	}

	message := attempt.message
	if attempt.isDelivery() && message.isFromUser() && message.parent == nil {
		// The members of a list, and the address to which a colleague forwards, are not the account's choice.
		address := strings.ToLower(cmp.Or(attempt.originalRecipient, attempt.recipient))
		writer := author{cmp.Or(message.login, message.sender), message.login != ""}
		a.byAuthor[writer] = append(a.byAuthor[writer], addressee{message.arrival, hash(address), unique.Make(delivery.DomainOf(address))})
	}
}

// BusiestHours returns the busiest hour of each account on each day, with the most recipients first. Besides the given
// domains, those count as hosted for which the log shows a mailstore.
func (l Log) BusiestHours(hostedDomains []string, defaultDomain string) []BusyHour {
	hosted := maps.Clone(l.addressees.hosted)
	for _, domain := range hostedDomains {
		hosted.add(domain)
	}

	byAccount := map[string][]addressee{}
	for writer, recipients := range l.addressees.byAuthor {
		account := writer.name
		if !strings.Contains(account, "@") {
			account += "@" + cmp.Or(defaultDomain, unknownDomain)
		}

		// The mailbox may keep the sender of a message that it redirects.
		if writer.hasLoggedIn || hosted.has(delivery.DomainOf(writer.name)) {
			outside := xslices.Filter(recipients, func(recipient addressee) bool { return !hosted.has(recipient.domain.Value()) })
			byAccount[account] = append(byAccount[account], outside...)
		}
	}

	var hours []BusyHour
	for account, recipients := range byAccount {
		hours = append(hours, findBusiestHours(account, recipients)...)
	}
	slices.SortFunc(hours, func(a, b BusyHour) int {
		return cmp.Or(b.Recipients-a.Recipients, cmp.Compare(a.Account, b.Account), a.First.Compare(b.First))
	})
	return hours[:min(len(hours), MaxStoredHours)]
}

// findBusiestHours returns the hour with the most recipients for each day, if it has at least MinBusyRecipients.
// A message counts at its arrival, however often it is retried.
func findBusiestHours(account string, addressees []addressee) []BusyHour {
	slices.SortStableFunc(addressees, func(a, b addressee) int { return a.arrival.Compare(b.arrival) })

	byDay := map[string]BusyHour{}
	inHour := map[uint64]int{}
	end := 0
	for _, first := range addressees {
		start := first.arrival
		for ; end < len(addressees) && addressees[end].arrival.Sub(start) < time.Hour; end++ {
			inHour[addressees[end].hash]++
		}

		hour := BusyHour{Account: account, Recipients: len(inHour), First: start.UTC(), Last: addressees[end-1].arrival.UTC()}
		if day := hour.Day(); hour.Recipients > byDay[day].Recipients {
			byDay[day] = hour
		}

		if inHour[first.hash]--; inHour[first.hash] == 0 {
			delete(inHour, first.hash)
		}
	}
	return xslices.Filter(slices.Collect(maps.Values(byDay)), func(hour BusyHour) bool { return hour.Recipients >= MinBusyRecipients })
}
