package postfixlog

// This file finds the hours in which an account, or a client without a login, has written to the most outside recipients.

import (
	"cmp"
	"maps"
	"net/netip"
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

// A Sender is an account or a client. Only one field is set.
type Sender struct {
	Account string `json:",omitempty"`
	// Client has handed in mail without a login, with senders in domains that are not hosted. Releases up to 0.7.0 do not set it.
	Client netip.Addr `json:",omitzero"`
}

// Name returns the account, or the client's address.
func (s Sender) Name() string {
	if s.Client.IsValid() {
		return s.Client.String()
	}
	return s.Account
}

// A BusyHour counts the distinct outside recipients of the messages that a sender has handed in within an hour.
type BusyHour struct {
	Sender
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
	domain, senderDomain domainHash
}

// addresseeBlocks is a list in parts. One slice would be in memory twice whenever it grows.
type addresseeBlocks [][]addressee

// minFullBlock is the length from which a block is not made larger.
const minFullBlock = 4096

func (b addresseeBlocks) with(added addressee) addresseeBlocks {
	last := len(b) - 1
	if last < 0 || len(b[last]) == cap(b[last]) && len(b[last]) >= minFullBlock {
		return append(b, []addressee{added})
	}
	b[last] = append(b[last], added)
	return b
}

func (b addresseeBlocks) count() (count int) {
	for _, block := range b {
		count += len(block)
	}
	return count
}

// A domainHash stands for a domain. It can be short, because it is compared only with those of the hosted domains.
type domainHash uint32

// hashDomain accepts an address or a domain.
func hashDomain(address string) domainHash { return domainHash(hash(delivery.DomainOf(address))) }

// An author is the login of a mail client, the sender of webmail, or else the address of a client.
type author struct {
	name        string
	hasLoggedIn bool
	client      netip.Addr
}

// addresseeList holds the recipients of messages under their first queue ID. Which of them count is decided after the pass,
// when the hosted domains are known.
type addresseeList struct {
	byAuthor map[author]addresseeBlocks
	// hosted holds the domains for which the log shows a mailstore.
	hosted map[domainHash]bool
	// ownServers holds the mailstores and filters in the log. The run's list of nodes may lack them.
	ownServers map[netip.Addr]bool
}

func newAddresseeList() addresseeList {
	return addresseeList{byAuthor: map[author]addresseeBlocks{}, hosted: map[domainHash]bool{}, ownServers: map[netip.Addr]bool{}}
}

func (a addresseeList) add(attempt *tracedAttempt) {
	isForMailstore := attempt.hop.Port == delivery.LMTPPort
	if isForMailstore {
		a.hosted[hashDomain(attempt.recipient)] = true
	}
	if isForMailstore || attempt.hop.MayBeFilter() {
		a.ownServers[attempt.hop.Address] = true
	}

	writer, isCounted := a.findAuthor(attempt)
	if !isCounted {
		return
	}

	// The members of a list, and the address to which a colleague forwards, are not the account's choice.
	address := strings.ToLower(cmp.Or(attempt.originalRecipient, attempt.recipient))
	a.byAuthor[writer] = a.byAuthor[writer].with(addressee{
		contact:      contact{attempt.message.arrival.UnixNano(), hash(address)},
		domain:       hashDomain(address),
		senderDomain: hashDomain(attempt.message.sender),
	})
}

// findAuthor returns for whom the recipient of an attempt may count.
func (a addresseeList) findAuthor(attempt *tracedAttempt) (_ author, isCounted bool) {
	message := attempt.message
	switch {
	case !attempt.isDelivery() || message.parent != nil:
		return author{}, false
	case message.isFromUser():
		return author{name: cmp.Or(message.login, message.sender), hasLoggedIn: message.login != ""}, true
	}

	// An address that Postfix has replaced is one of its aliases or lists, whatever its domain.
	isForPlatform := attempt.originalRecipient != "" || a.hosted[hashDomain(attempt.recipient)]
	return author{client: message.address}, message.isIncoming() && !message.isBounce() && !isForPlatform
}

// findSender returns the sender for whom an author's mail counts.
func (a addresseeList) findSender(writer author, defaultDomain string) (_ Sender, isCounted bool) {
	if writer.client.IsValid() {
		// Without any hosted domain, incoming mail would look like mail to the outside.
		return Sender{Client: writer.client}, len(a.hosted) > 0 && !a.ownServers[writer.client]
	}

	account := writer.name
	if !strings.Contains(account, "@") {
		account += "@" + cmp.Or(defaultDomain, unknownDomain)
	}
	// The mailbox may keep the sender of a message that it redirects.
	return Sender{Account: account}, writer.hasLoggedIn || a.hosted[hashDomain(writer.name)]
}

// groupBySender returns each sender's messages to outside recipients.
func (a addresseeList) groupBySender(defaultDomain string) map[Sender][]contact {
	bySender := map[Sender][]contact{}
	for writer, blocks := range a.byAuthor {
		sender, isCounted := a.findSender(writer, defaultDomain)
		if !isCounted {
			continue
		}

		contacts := slices.Grow(bySender[sender], blocks.count())
		for _, block := range blocks {
			for _, recipient := range block {
				// The site's own applications send their invoices and newsletters without a login.
				isFromApplication := sender.Client.IsValid() && a.hosted[recipient.senderDomain]
				if !a.hosted[recipient.domain] && !isFromApplication {
					contacts = append(contacts, recipient.contact)
				}
			}
		}
		bySender[sender] = contacts
	}
	return bySender
}

// BusiestHours returns the busiest hour of each sender on each day, with the most recipients first. Besides the given
// domains, those count as hosted for which the log shows a mailstore.
func (l Log) BusiestHours(hostedDomains []string, defaultDomain string) []BusyHour {
	list := l.addressees
	list.hosted = maps.Clone(list.hosted)
	for _, domain := range hostedDomains {
		list.hosted[hashDomain(domain)] = true
	}

	var hours []BusyHour
	for sender, contacts := range list.groupBySender(defaultDomain) {
		hours = append(hours, findBusiestHours(sender, contacts)...)
	}
	slices.SortFunc(hours, func(a, b BusyHour) int {
		return cmp.Or(b.Recipients-a.Recipients, cmp.Compare(a.Name(), b.Name()), a.First.Compare(b.First))
	})
	return hours[:min(len(hours), MaxStoredHours)]
}

// findBusiestHours returns the hour with the most recipients for each day, if it has at least MinBusyRecipients.
// A message counts at its arrival, however often it is retried.
func findBusiestHours(sender Sender, contacts []contact) []BusyHour {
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
			byDay[day] = BusyHour{Sender: sender, Recipients: recipients, First: start, Last: contacts[end-1].arrivalTime()}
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
