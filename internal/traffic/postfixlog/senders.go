package postfixlog

// This file finds the hours in which an account has written to the most outside recipients.

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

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

// A contact is a message to one address. A flood has millions, so it is small, and has no pointer.
type contact struct {
	// arrival is the Unix time in nanoseconds.
	arrival int64
	// address is a number that stands for the address.
	address uint64
}

func (c contact) arrivalTime() time.Time { return time.Unix(0, c.arrival).UTC() }

// An addressee is one recipient of a message.
type addressee struct {
	contact
	domain domainHash
}

// A domainHash stands for a domain. It can be short, because it is compared only with those of the hosted domains.
type domainHash uint32

// hashDomain accepts an address or a domain.
func hashDomain(address string) domainHash { return domainHash(hash(delivery.DomainOf(address))) }

// An author is the login of a mail client, or else the sender of webmail.
type author struct {
	name        string
	hasLoggedIn bool
}

// addresseeList holds the recipients of the users' messages under their first queue ID.
type addresseeList struct {
	byAuthor map[author][]addressee
	// hosted holds the domains for which the log shows a mailstore.
	hosted map[domainHash]bool
}

func newAddresseeList() addresseeList {
	return addresseeList{byAuthor: map[author][]addressee{}, hosted: map[domainHash]bool{}}
}

func (a addresseeList) add(attempt *tracedAttempt) {
	if attempt.hop.Port == delivery.LMTPPort {
		a.hosted[hashDomain(attempt.recipient)] = true
	}

	message := attempt.message
	if attempt.isDelivery() && message.isFromUser() && message.parent == nil {
		// The members of a list, and the address to which a colleague forwards, are not the account's choice.
		address := strings.ToLower(cmp.Or(attempt.originalRecipient, attempt.recipient))
		writer := author{cmp.Or(message.login, message.sender), message.login != ""}
		a.byAuthor[writer] = append(a.byAuthor[writer], addressee{contact{message.arrival.UnixNano(), hash(address)}, hashDomain(address)})
	}
}

// BusiestHours returns the busiest hour of each account on each day, with the most recipients first. Besides the given
// domains, those count as hosted for which the log shows a mailstore.
func (l Log) BusiestHours(hostedDomains []string, defaultDomain string) []BusyHour {
	hosted := maps.Clone(l.addressees.hosted)
	for _, domain := range hostedDomains {
		hosted[hashDomain(domain)] = true
	}

	byAccount := map[string][]contact{}
	for writer, recipients := range l.addressees.byAuthor {
		account := writer.name
		if !strings.Contains(account, "@") {
			account += "@" + cmp.Or(defaultDomain, unknownDomain)
		}

		// The mailbox may keep the sender of a message that it redirects.
		if !writer.hasLoggedIn && !hosted[hashDomain(writer.name)] {
			continue
		}

		contacts := slices.Grow(byAccount[account], len(recipients))
		for _, recipient := range recipients {
			if !hosted[recipient.domain] {
				contacts = append(contacts, recipient.contact)
			}
		}
		byAccount[account] = contacts
	}

	var hours []BusyHour
	for account, contacts := range byAccount {
		hours = append(hours, findBusiestHours(account, contacts)...)
	}
	slices.SortFunc(hours, func(a, b BusyHour) int {
		return cmp.Or(b.Recipients-a.Recipients, cmp.Compare(a.Account, b.Account), a.First.Compare(b.First))
	})
	return hours[:min(len(hours), MaxStoredHours)]
}

// findBusiestHours returns the hour with the most recipients for each day, if it has at least MinBusyRecipients.
// A message counts at its arrival, however often it is retried.
func findBusiestHours(account string, contacts []contact) []BusyHour {
	inHour := make([]int32, renumberAddresses(contacts))
	slices.SortFunc(contacts, func(a, b contact) int { return cmp.Compare(a.arrival, b.arrival) })

	byDay := map[time.Time]BusyHour{}
	recipients, end := 0, 0
	for _, first := range contacts {
		for ; end < len(contacts) && time.Duration(contacts[end].arrival-first.arrival) < time.Hour; end++ {
			if inHour[contacts[end].address]++; inHour[contacts[end].address] == 1 {
				recipients++
			}
		}

		start := first.arrivalTime()
		if day := start.Truncate(24 * time.Hour); recipients > byDay[day].Recipients {
			byDay[day] = BusyHour{Account: account, Recipients: recipients, First: start, Last: contacts[end-1].arrivalTime()}
		}

		if inHour[first.address]--; inHour[first.address] == 0 {
			recipients--
		}
	}
	return xslices.Filter(slices.Collect(maps.Values(byDay)), func(hour BusyHour) bool { return hour.Recipients >= MinBusyRecipients })
}

// renumberAddresses numbers the different addresses from 0, and returns how many there are. A slice can then count them,
// in a fraction of a map's memory. It reorders the contacts.
func renumberAddresses(contacts []contact) (count uint64) {
	slices.SortFunc(contacts, func(a, b contact) int { return cmp.Compare(a.address, b.address) })

	var previous uint64
	for i, current := range contacts {
		if i == 0 || current.address != previous {
			count++
		}
		previous = current.address
		contacts[i].address = count - 1
	}
	return count
}
