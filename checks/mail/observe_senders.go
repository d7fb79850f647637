package mail

// This file finds the hours in which an account has written to the most outside recipients.

import (
	"cmp"
	"context"
	"hash/maphash"
	"maps"
	"slices"
	"strings"
	"time"
	"unique"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/xslices"
)

const (
	// sendersWindow covers the time since the last daily run, which starts after a random delay, and the hour before it.
	sendersWindow = 26 * time.Hour
	// maxSendersLogBytes is more than the other probes read, because they need only the latest lines.
	maxSendersLogBytes = 64 << 20

	// minStoredRecipients keeps the accounts of ordinary users out of an observation.
	minStoredRecipients = 50
	maxStoredHours      = 100

	// unknownDomain completes a login without a domain if LDAP cannot be read. Only an address gets a pseudonym.
	unknownDomain = "domain.invalid"
)

// sendersData holds no recipient's address.
type sendersData struct {
	Log logCoverage `json:",omitzero"`
	// Hours holds the busiest hour of each account on each day, with the most recipients first.
	Hours []busyHour `json:",omitempty"`
}

// A busyHour counts the distinct outside recipients of the messages that an account has handed in within an hour.
type busyHour struct {
	Account     string
	Recipients  int
	First, Last time.Time
}

// day returns the day in UTC on which the hour begins.
func (h busyHour) day() string { return h.First.UTC().Format(time.DateOnly) }

// An addressee is one recipient of a message.
type addressee struct {
	message *tracedMessage
	hash    uint64
	domain  unique.Handle[string]
}

// addresseeList collects the recipients of the users' messages under their first queue ID.
type addresseeList struct {
	trace      *mailTrace
	seed       maphash.Seed
	addressees []addressee
	// hosted holds the platform's own domains.
	hosted map[string]bool
}

func observeSenders(ctx context.Context, host checks.Host, target checks.Target[trafficParams]) (sendersData, error) {
	mynetworks, err := readMynetworks(ctx, host)
	if err != nil {
		return sendersData{}, err
	}

	list := addresseeList{
		trace:  newMailTrace(newClientClassifier(mynetworks, target.Ask.Nodes), nil),
		seed:   maphash.MakeSeed(),
		hosted: map[string]bool{},
	}
	coverage, err := readMailLogPeriod(ctx, host, time.Now(), sendersWindow, maxSendersLogBytes, list.add)
	if err != nil {
		return sendersData{}, err
	}

	// Without LDAP, the domains for which the log shows a mailstore must do.
	var defaultDomain string
	if settings, err := provisioning.Read(ctx, host); err == nil {
		defaultDomain = strings.ToLower(settings.Global.Value(provisioning.DefaultDomainName))
		for _, domain := range settings.Domains {
			list.hosted[strings.ToLower(domain.Name)] = true
		}
	}

	var hours []busyHour
	for account, addressees := range list.groupByAccount(cmp.Or(defaultDomain, unknownDomain)) {
		hours = append(hours, findBusiestHours(account, addressees)...)
	}
	slices.SortFunc(hours, func(a, b busyHour) int {
		return cmp.Or(b.Recipients-a.Recipients, cmp.Compare(a.Account, b.Account), a.First.Compare(b.First))
	})
	return sendersData{Log: coverage, Hours: hours[:min(len(hours), maxStoredHours)]}, nil
}

func (l *addresseeList) add(line logLine) {
	l.trace.add(line)

	for _, attempt := range l.trace.attempts {
		if attempt.hop.Port == lmtpPort {
			l.hosted[delivery.DomainOf(attempt.recipient)] = true
		}

		isDelivery := attempt.status == statusSent || attempt.status == statusDeferred || attempt.status == statusBounced
		if isDelivery && attempt.message.isFromUser() {
			// The members of a list, and the address to which a colleague forwards, are not the account's choice.
			address := strings.ToLower(cmp.Or(attempt.originalRecipient, attempt.recipient))
			l.addressees = append(l.addressees, addressee{attempt.message, maphash.String(l.seed, address), unique.Make(delivery.DomainOf(address))})
		}
	}

	// Each attempt would keep its line in memory.
	l.trace.attempts = l.trace.attempts[:0]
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

// findBusiestHours returns the hour with the most recipients for each day, if it has at least minStoredRecipients.
// A message counts at its arrival, however often it is retried.
func findBusiestHours(account string, addressees []addressee) []busyHour {
	slices.SortStableFunc(addressees, func(a, b addressee) int { return a.message.arrival.Compare(b.message.arrival) })

	byDay := map[string]busyHour{}
	inHour := map[uint64]int{}
	end := 0
	for _, first := range addressees {
		start := first.message.arrival
		for ; end < len(addressees) && addressees[end].message.arrival.Sub(start) < time.Hour; end++ {
			inHour[addressees[end].hash]++
		}

		hour := busyHour{Account: account, Recipients: len(inHour), First: start.UTC(), Last: addressees[end-1].message.arrival.UTC()}
		if day := hour.day(); hour.Recipients > byDay[day].Recipients {
			byDay[day] = hour
		}

		if inHour[first.hash]--; inHour[first.hash] == 0 {
			delete(inHour, first.hash)
		}
	}
	return xslices.Filter(slices.Collect(maps.Values(byDay)), func(hour busyHour) bool { return hour.Recipients >= minStoredRecipients })
}
