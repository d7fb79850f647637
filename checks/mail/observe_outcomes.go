package mail

// This file completes the latest outcomes with what the log cannot show: which recipients exist, whether the Internet
// can be reached, and whether a failed server has come back.

import (
	"context"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/peer"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	// maxQueriedRecipients limits the bounced recipients that are looked up, because each lookup starts a program.
	maxQueriedRecipients = 15
	// minProvidersForOutage is the lowest value of policy.mail_failed_providers.
	minProvidersForOutage = 2
	// dkimPort is the port on which Carbonio's Postfix hands mail to itself, to have OpenDKIM sign it.
	dkimPort = 10030
)

const ldapUnit = "carbonio-openldap"

var mailstoreUnits = []string{mailboxDaemon.unit, "carbonio-appserver-db"}

// findLatestOutcomes returns the last successes in a trace, and the failures since then.
func findLatestOutcomes(ctx context.Context, host checks.Host, trace *mailTrace) *latestOutcomes {
	trace.linkByEnvelope()

	// An error from reading main.cf is ignored, because postconf has just read the same file.
	parameter, relayHost, _ := carbonio.RelayHost(host)
	if parameter != "relayhost" {
		relayHost = ""
	}

	domains := newHostedDomainCache(ctx, host, trace)
	sorter := sortOutcomes(ctx, trace, relayHost, domains.isHosted)

	servers := sorter.serverStreaks()
	var tests sync.WaitGroup
	for i := range servers {
		tests.Go(func() { servers[i].findSignsOfRepair(ctx, host) })
	}

	others := slices.Concat(
		sorter.summarize(routeHosted, dropUnconfirmedBounces(ctx, host, sorter.failuresOf(routeHosted))),
		sorter.summarize(routeTransport, sorter.failuresOf(routeTransport)),
		sorter.summarize(routeOwnMail, sorter.failuresOf(routeOwnMail)),
		sorter.summarize(routeInternet, dropUnconfirmedConnections(ctx, host.Network, sorter.failuresOf(routeInternet), relayHost)),
		sorter.providerStreaks())
	tests.Wait()

	outcomes := &latestOutcomes{
		LastIncoming: findLastIncoming(ctx, host, sorter.incoming),
		Streaks:      slices.Concat(servers, others),
	}
	outcomes.ArrivalsSince = trace.countOutsideArrivals(outcomes.LastIncoming)
	if sorter.lastOutgoing >= 0 {
		outcomes.LastOutgoing = trace.attempts[sorter.lastOutgoing].at.UTC()
	}
	return outcomes
}

// hostedDomainCache knows which of the domains in a trace are the platform's own.
type hostedDomainCache struct {
	known map[string]bool
	query func(domain string) bool
}

// newHostedDomainCache takes the domains for which a mailstore has accepted mail as hosted. Of the rest, it looks up
// those with the most failures.
func newHostedDomainCache(ctx context.Context, host checks.Host, trace *mailTrace) hostedDomainCache {
	known := map[string]bool{}
	failing := newTextRanking(maxQueriedDomains)

	for _, attempt := range trace.attempts {
		switch {
		case attempt.status == statusSent && attempt.hop.Port == lmtpPort:
			known[domainOf(attempt.recipient)] = true
		case attempt.status == statusRefused:
			failing.add(domainOf(attempt.message.sender), attempt.at)
		case isLoop(attempt.reason),
			attempt.status != statusSent && attempt.service != "smtp" && !parseDeliveryFailure(attempt.reason).Hop.Address.IsValid():
			failing.add(domainOf(attempt.recipient), attempt.at)
		}
	}

	return hostedDomainCache{known: known, query: func(domain string) bool {
		if !isPlainKey(domain) || !slices.ContainsFunc(failing.leaders, func(leader rankedText) bool { return leader.text == domain }) {
			return false
		}
		// The error is ignored, because mail.lookups reports a table that cannot be queried.
		found, _ := queryParameters(ctx, host, domain, "virtual_mailbox_domains", "virtual_alias_domains")
		return found
	}}
}

func (c hostedDomainCache) isHosted(domain string) bool {
	if _, isKnown := c.known[domain]; !isKnown {
		c.known[domain] = c.query(domain)
	}
	return c.known[domain]
}

// findLastIncoming returns the time of the last delivery of a message from outside, or zero.
// A trusted machine counts as a gateway if it has passed on the mail of another organization's sender.
func findLastIncoming(ctx context.Context, host checks.Host, deliveries []*tracedAttempt) time.Time {
	var queried []string
	for _, delivery := range slices.Backward(deliveries) {
		original := delivery.message.original()
		if original.client == outsideClient {
			return delivery.at.UTC()
		}

		domain := domainOf(original.sender)
		if !mayBeOtherOrganization(domain, domainOf(delivery.recipient)) ||
			slices.Contains(queried, domain) || len(queried) == maxQueriedDomains {
			continue
		}
		queried = append(queried, domain)

		if isHosted, err := isHostedDomain(ctx, host, domain); err == nil && !isHosted {
			return delivery.at.UTC()
		}
	}
	return time.Time{}
}

// mayBeOtherOrganization reports whether a sender's domain is neither the recipient's nor the name of a local machine,
// such as a printer.
func mayBeOtherOrganization(domain, recipientDomain string) bool {
	if !isPlainKey(domain) || platform.ShortHostname(domain) == domain || strings.HasSuffix("."+domain, "."+recipientDomain) {
		return false
	}
	topLevel := domain[strings.LastIndexByte(domain, '.')+1:]
	return !slices.Contains([]string{"local", "localdomain", "lan", "internal", "home", "arpa"}, topLevel)
}

// dropUnconfirmedBounces returns the failures without the bounces for recipients that LDAP does not confirm, such as
// the former members of a list. It keeps every loop.
func dropUnconfirmedBounces(ctx context.Context, host checks.Host, failures []failedAttempt) []failedAttempt {
	needsProof := func(attempt failedAttempt) bool { return attempt.status == statusBounced && !isLoop(attempt.reason) }

	exists := map[string]bool{}
	for _, attempt := range slices.Backward(failures) {
		_, isKnown := exists[attempt.recipient]
		if needsProof(attempt) && !isKnown && isPlainKey(attempt.recipient) && len(exists) < maxQueriedRecipients {
			// The error is ignored, because mail.lookups reports a table that cannot be queried.
			exists[attempt.recipient], _ = queryParameters(ctx, host, attempt.recipient, mailboxesParameter)
		}
	}
	return xslices.Filter(failures, func(attempt failedAttempt) bool { return !needsProof(attempt) || exists[attempt.recipient] })
}

// dropUnconfirmedConnections returns the failures without the failed lookups and connections that a test of a large
// provider does not confirm. Every MTA has such failures for dead and mistyped domains.
func dropUnconfirmedConnections(ctx context.Context, network checks.Network, failures []failedAttempt, relayHost string) []failedAttempt {
	isWorthTesting := relayHost == "" && countDistinct(failures, failedAttempt.provider) >= minProvidersForOutage
	isResolverBroken := sync.OnceValue(func() bool { return isWorthTesting && failsToResolveMailProvider(ctx, network) })
	isPort25Blocked := sync.OnceValue(func() bool {
		if !isWorthTesting {
			return false
		}
		state := dialMailProvider(ctx, network).State
		return state != "" && state != peer.Open
	})

	return xslices.Filter(failures, func(attempt failedAttempt) bool {
		switch {
		case attempt.failure.Step == stepLookup:
			return isResolverBroken()
		case attempt.failure.Step == stepConnect, attempt.failure.Reply.Code == 0 && attempt.failure.lacksGreeting(attempt.reason):
			return isPort25Blocked()
		}
		return true
	})
}

// findSignsOfRepair records when the failed server was restarted, whether it sends a greeting again, and when its
// store was changed.
func (s *failureStreak) findSignsOfRepair(ctx context.Context, host checks.Host) {
	if s.Hop.Address.IsValid() && s.Hop.Port != 0 && s.lacksGreeting(s.Reason) {
		// The error is ignored, because a test without a result shows no repair.
		address := netip.AddrPortFrom(s.Hop.Address, uint16(s.Hop.Port)) //nolint:gosec // A port has 16 bits.
		s.Retest, _ = dialAndHandshake(ctx, host.Network.Dial, "tcp", address.String(), smtpHandshake)
	}

	ownAddresses, _ := listOwnAddresses(host) // The probe has listed them before.
	if s.Hop.Address.IsLoopback() || slices.Contains(ownAddresses, s.Hop.Address) {
		s.Restarted = findLastStart(ctx, host, s.units())
		if s.Route == routeMailstore && s.Step == stepMessage && s.Reply.Code != 0 {
			s.Store = findStoreChange(host)
		}
	}
}

// units returns the systemd units that the route's server needs. One that replies with an error may lack another service.
func (s failureStreak) units() []string {
	var own, needed []string
	switch {
	case s.Route == routeMailstore:
		own, needed = mailstoreUnits, []string{ldapUnit}
	case s.Route != routeFilter:
	case s.Hop.Port == dkimPort:
		needed = []string{openDKIMDaemon.unit, ldapUnit}
	case filterDaemonsByPort[strconv.Itoa(s.Hop.Port)] == amavisDaemon:
		own, needed = []string{amavisDaemon.unit}, []string{clamdDaemon.unit, openDKIMDaemon.unit, ldapUnit}
	}

	if s.Reply.Code == 0 {
		return own
	}
	return slices.Concat(own, needed)
}

// findLastStart returns when the last of the units was started, or zero if systemd does not know.
func findLastStart(ctx context.Context, host checks.Host, names []string) time.Time {
	if len(names) == 0 {
		return time.Time{}
	}
	units, _ := systemd.ShowDetails(ctx, host, xslices.Map(names, func(name string) string { return name + ".service" })...)

	var last time.Time
	for _, unit := range units {
		isRestarting := unit.Active == "activating" && unit.Sub != "auto-restart" || unit.Active == "deactivating" && unit.Queued
		if started := time.Now().Add(-unit.For).UTC(); (unit.For > 0 || isRestarting) && started.After(last) {
			last = started
		}
	}
	return last
}
