package mail

// This file completes the latest outcomes with what the log cannot show: which recipients exist, whether the Internet
// can be reached, and whether a failed server has come back.

import (
	"context"
	"io/fs"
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
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/confine"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	// maxQueriedRecipients limits the recipients that are looked up, because each lookup starts a program.
	maxQueriedRecipients = 15
	// minProvidersForOutage is the lowest value of policy.mail_failed_providers.
	minProvidersForOutage = 2
	// dkimPort is the port on which Carbonio's Postfix hands mail to itself, to have OpenDKIM sign it.
	dkimPort = 10030
)

var mailstoreUnits = []string{programs.Mailbox.Unit, programs.MariaDB.Unit}

// summarizeTrace returns the last successes in a trace, the failures since then, and the counts of the last hour.
func summarizeTrace(ctx context.Context, host checks.Host, trace *mailTrace, now time.Time) trafficData {
	trace.linkByEnvelope()

	// An error from reading main.cf is ignored, because postconf has just read the same file.
	parameter, relayHost, _ := carbonio.RelayHost(host)
	if parameter != "relayhost" {
		relayHost = ""
	}
	sorter := sortOutcomes(ctx, host, trace, relayHost)

	servers := sorter.serverStreaks()
	var tests sync.WaitGroup
	for i := range servers {
		tests.Go(func() { servers[i].examineServer(ctx, host) })
	}

	exists := newRecipientLookup(ctx, host)
	refusals := sorter.confirmRefusalsOfOutsiders(exists)
	stoppedIn, stoppedOut := sorter.confirmStoppedMail()
	others := slices.Concat(
		sorter.summarize(routeFromOutside, refusals),
		sorter.summarize(routeHosted, dropUnconfirmedBounces(sorter.failuresOf(routeHosted), exists)),
		sorter.summarize(routeTransport, keepConfirmed(sorter.failuresOf(routeTransport))),
		sorter.summarize(routeOwnMail, keepConfirmed(sorter.failuresOf(routeOwnMail))),
		sorter.summarize(routeSubmission, keepConfirmed(sorter.failuresOf(routeSubmission))),
		sorter.summarize(routeStoppedOut, stoppedOut),
		sorter.summarize(routeStoppedIn, stoppedIn),
		sorter.internetStreak(ctx, host),
		sorter.providerStreaks())
	for i := range others {
		others[i].examineFailedTable(ctx, host)
		others[i].findFilterRestart(ctx, host)
		others[i].examineUnknownMailstore(ctx, host)
	}
	tests.Wait()

	outcomes := &latestOutcomes{
		LastIncoming:   findLastIncoming(ctx, host, sorter.stored),
		PostponedSince: len(sorter.postponed),
		Streaks:        slices.Concat(servers, others),
		Successes:      sorter.listSuccesses(),
	}
	outcomes.ArrivalsSince = trace.countOutsideArrivals(outcomes.LastIncoming)
	if sorter.lastOutgoing >= 0 {
		outcomes.LastOutgoing = trace.attempts[sorter.lastOutgoing].at.UTC()
	}

	start := now.Add(-trafficWindow)
	ownErrors := xslices.Filter(refusals, func(attempt failedAttempt) bool { return attempt.quorum == 0 && attempt.at.After(start) })
	return trafficData{
		Latest:    outcomes,
		Delivered: len(xslices.Filter(sorter.stored, func(attempt *tracedAttempt) bool { return attempt.at.After(start) })),
		Inbound: inboundTraffic{
			AcceptedMessages: trace.countOutsideArrivals(start),
			RefusedClients:   countDistinct(ownErrors, func(attempt failedAttempt) netip.Addr { return attempt.message.address }),
		},
	}
}

func isActiveDomain(ctx context.Context, host checks.Host, name string) bool {
	settings, err := provisioning.Read(ctx, host)
	if err != nil {
		return false
	}
	domain, exists := settings.Domain(name)
	return exists && domain.Status() == provisioning.Active
}

// minUsualSizeLimit is lower than any limit that is meant. A limit below it was typed in kilobytes or megabytes.
const minUsualSizeLimit = 1_000_000

func hasTinySizeLimit(ctx context.Context, host checks.Host) bool {
	// Without the value, a refused message is taken to be too big.
	parameters, _ := carbonio.PostfixParameters(ctx, host, "message_size_limit")
	limit, _ := strconv.Atoi(parameters["message_size_limit"])
	return 0 < limit && limit < minUsualSizeLimit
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
			known[delivery.DomainOf(attempt.recipient)] = true
		case attempt.status == statusRefused && attempt.message.isFromNode():
			failing.add(delivery.DomainOf(attempt.message.sender), attempt.at)
		case attempt.status != statusDeferred && attempt.status != statusBounced:
		case delivery.IsLoop(attempt.reason),
			attempt.service != "smtp" && !delivery.ParseFailure(attempt.reason).Hop.Address.IsValid():
			failing.add(delivery.DomainOf(attempt.recipient), attempt.at)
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
	for _, stored := range slices.Backward(deliveries) {
		original := stored.message.original()
		if original.client == outsideClient {
			return stored.at.UTC()
		}

		domain := delivery.DomainOf(original.sender)
		if original.client != trustedClient || !mayBeOtherOrganization(domain, delivery.DomainOf(stored.recipient)) ||
			slices.Contains(queried, domain) || len(queried) == maxQueriedDomains {
			continue
		}
		queried = append(queried, domain)

		if isHosted, err := isHostedDomain(ctx, host, domain); err == nil && !isHosted {
			return stored.at.UTC()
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

// newRecipientLookup returns a function that reports whether LDAP has a mailbox. It denies those beyond the limit.
func newRecipientLookup(ctx context.Context, host checks.Host) func(recipient string) bool {
	exists := map[string]bool{}

	return func(recipient string) bool {
		if _, isKnown := exists[recipient]; !isKnown && isPlainKey(recipient) && len(exists) < maxQueriedRecipients {
			// The error is ignored, because mail.lookups reports a table that cannot be queried.
			exists[recipient], _ = queryParameters(ctx, host, recipient, mailboxesParameter)
		}
		return exists[recipient]
	}
}

// dropUnconfirmedBounces returns the failures without the bounces for recipients that LDAP does not confirm, such as
// the former members of a list. It keeps every loop.
func dropUnconfirmedBounces(failures []failedAttempt, exists func(recipient string) bool) []failedAttempt {
	var kept []failedAttempt
	for _, attempt := range slices.Backward(failures) {
		if attempt.status != statusBounced || delivery.IsLoop(attempt.reason) || exists(attempt.recipient) {
			kept = append(kept, attempt)
		}
	}
	slices.Reverse(kept)
	return kept
}

// internetStreak returns the failures on the way to other organizations. A failed lookup or connection counts if a test
// of a large provider fails in the same way, or if it has its witnesses.
func (s *outcomeSorter) internetStreak(ctx context.Context, host checks.Host) []failureStreak {
	failures := s.failuresOf(routeInternet)
	isWorthTesting := s.relayHost == "" && (countDistinct(failures, failedAttempt.provider) >= minProvidersForOutage ||
		countDistinct(failures, func(a failedAttempt) string { return delivery.DomainOf(a.recipient) }) >= minDomainsForGeneralFault)

	isResolverBroken := sync.OnceValue(func() bool { return isWorthTesting && failsToResolveMailProvider(ctx, host.Network) })
	dialProvider := sync.OnceValue(func() peer.Contact {
		if !isWorthTesting {
			return peer.Contact{}
		}
		return dialMailProvider(ctx, host.Network)
	})

	for i, attempt := range failures {
		switch {
		case !attempt.reachedNoServer():
		case attempt.failure.Step == delivery.StepLookup:
			if attempt.status == statusDeferred && isResolverBroken() {
				failures[i].doubt = doubt{}
			}
		case dialProvider().State != "" && dialProvider().State != peer.Open:
			failures[i].doubt = doubt{}
		}
	}

	confirmed := keepConfirmed(failures)
	if len(confirmed) == 0 && isWorthTesting && confine.IsConfined(host) {
		return s.untestedStreak(failures)
	}

	failures = confirmed
	streaks := s.summarize(routeInternet, failures)
	if len(streaks) > 0 && failures[len(failures)-1].quorum > 0 && !streaks[0].IsBounce {
		streaks[0].Retest = dialProvider()
	}
	return streaks
}

// untestedStreak returns the deferrals that a test of a large provider could have confirmed.
func (s *outcomeSorter) untestedStreak(failures []failedAttempt) []failureStreak {
	streaks := s.summarize(routeInternet, xslices.Filter(failures, func(attempt failedAttempt) bool {
		return attempt.reachedNoServer() && attempt.status == statusDeferred
	}))
	for i := range streaks {
		streaks[i].IsRetestLeftOut = true
	}
	return streaks
}

// examineFailedTable records which parameter names the table, and whether the table was built since.
// Postfix needs no reload to use it then.
func (s *failureStreak) examineFailedTable(ctx context.Context, host checks.Host) {
	if s.FailedTable == "" {
		return
	}

	settings, _ := host.Zextras(ctx, carbonio.PostconfPath, "-nx") // The name only improves the fix.
	for line := range strings.Lines(settings) {
		if name, value, _ := strings.Cut(line, " = "); strings.Contains(value, s.FailedTable) && name != "proxy_read_maps" {
			s.TableParameter = name
			break
		}
	}

	if path, isIndexed := indexFileOf(s.FailedTable); isIndexed {
		index, err := fs.Stat(host.Files, strings.TrimPrefix(path, "/"))
		if err == nil && index.ModTime().Sub(s.Last) > time.Second && index.ModTime().After(s.Reloaded) {
			s.Reloaded = index.ModTime().UTC()
		}
	}
}

// findFilterRestart records when the filter that has stopped the mail, or its virus scanner, was restarted.
func (s *failureStreak) findFilterRestart(ctx context.Context, host checks.Host) {
	if s.isOfStoppedMail() && s.Hop.Address.IsLoopback() && s.Hop.Port != 0 {
		s.Restarted = findLastStart(ctx, host, []string{programs.Amavis.Unit, programs.ClamAV.Unit})
	}
}

func (s failureStreak) isOfStoppedMail() bool {
	return s.Route == routeStoppedIn || s.Route == routeStoppedOut
}

// examineServer records when the failed server was restarted, whether it sends a greeting again, when its
// store was changed, and what it has logged.
func (s *failureStreak) examineServer(ctx context.Context, host checks.Host) {
	s.retest(ctx, host)

	ownAddresses, _ := listOwnAddresses(host) // The probe has listed them before.
	if s.Hop.Address.IsLoopback() || slices.Contains(ownAddresses, s.Hop.Address) {
		s.Restarted = findLastStart(ctx, host, s.units())
		s.ErrorLines = s.readOwnErrors(ctx, host)
		if s.Route == routeMailstore && s.Step == delivery.StepMessage && s.Reply.Code != 0 {
			s.Store = findStoreChange(host)
		}
	}
}

var (
	openDKIMErrorPattern = lazyregexp.New(`(?i)error|can't|unable|denied`)
	// amavisErrorPattern matches the lines that amavis marks as most severe.
	amavisErrorPattern  = lazyregexp.New(`^\([\d-]+\) \(!!\)`)
	mailboxErrorPattern = lazyregexp.New(`^\S+ \S+ (?:ERROR|FATAL) +\[Lmtp|^(?:Caused by: )?java\.(?:io|nio|sql)\.\S+Exception`)
)

// readOwnErrors returns the errors of the program behind a local hop. Its reply to Postfix rarely has the reason.
func (s failureStreak) readOwnErrors(ctx context.Context, host checks.Host) errorlines.Lines {
	// Postfix logs a failure when the attempt has ended.
	since := s.First.Add(-maxReinjectionDelay)

	switch {
	case s.Reply.Code == 0:
	case s.Route == routeMailstore:
		return errorlines.Matching(ctx, host, programs.Log{Path: programs.MailboxLog}, since, mailboxErrorPattern)
	case s.failingHop().isOpenDKIM():
		return errorlines.Matching(ctx, host, programs.OpenDKIM.Logs[0], since, openDKIMErrorPattern)
	case s.Route == routeFilter:
		return errorlines.Matching(ctx, host, programs.Amavis.Logs[0], since, amavisErrorPattern)
	}
	return nil
}

// units returns the systemd units that the route's server needs. One that replies with an error may lack another service.
func (s failureStreak) units() []string {
	var own, needed []string
	switch {
	case s.Route == routeMailstore:
		own, needed = mailstoreUnits, []string{programs.LDAP.Unit}
	case s.Route != routeFilter:
	case s.Hop.Port == dkimPort:
		needed = []string{programs.OpenDKIM.Unit, programs.LDAP.Unit}
	case filterOnPort(s.Hop.Port) == programs.Amavis:
		own, needed = []string{programs.Amavis.Unit}, []string{programs.ClamAV.Unit, programs.OpenDKIM.Unit, programs.LDAP.Unit}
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
		isRestarting := runstate.OfUnit(unit) == runstate.Starting
		if started := time.Now().Add(-unit.For).UTC(); (unit.For > 0 || isRestarting) && started.After(last) {
			last = started
		}
	}
	return last
}
