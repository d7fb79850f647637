package mail

// This file finds out whether mail from outside arrives with the address of the default gateway. That happens behind a
// router that rewrites the source address of the connections that it forwards.

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/xnetip"
)

// minGatewaySenders is the number of different outside senders from which mail is not the gateway's own.
// A router or a firewall sends its alerts with one or two addresses.
const minGatewaySenders = 5

// findDefaultGateway returns the gateway of the preferred IPv4 default route, or the zero value if there is none.
func findDefaultGateway(host checks.Host) netip.Addr {
	routes, _ := host.ReadFile("/proc/net/route")
	gateway, _ := xnetip.ParseDefaultRoute(routes)
	return gateway
}

// countOutsideSenders returns at least how many senders in other organizations' domains have sent mail from the
// client's address without logging in, according to the recent mail log.
func countOutsideSenders(ctx context.Context, host checks.Host, client netip.Addr) int {
	sendersByDomain := listSendersByDomain(ctx, host, client)

	domains := slices.Sorted(maps.Keys(sendersByDomain))
	slices.SortStableFunc(domains, func(a, b string) int { return len(sendersByDomain[b]) - len(sendersByDomain[a]) })

	count := 0
	for _, domain := range domains[:min(len(domains), minGatewaySenders+maxQueriedDomains)] {
		if isHosted, err := isHostedDomain(ctx, host, domain); err == nil && !isHosted {
			count += len(sendersByDomain[domain])
		}
	}
	return count
}

// listSendersByDomain returns the set of senders of the messages that came from the client without a login.
func listSendersByDomain(ctx context.Context, host checks.Host, client netip.Addr) map[string]map[string]bool {
	sendersByDomain := map[string]map[string]bool{}
	isFromClient := map[string]bool{}

	// The error is ignored, because mail.traffic reports a log that cannot be read.
	_, _ = readMailLog(ctx, host, time.Now(), func(line logLine) {
		if line.service == "smtpd" && strings.HasPrefix(line.text, "client=") {
			isFromClient[line.queueID] = delivery.FindHop(line.text).Address == client && !strings.Contains(line.text, ", sasl_")
		}

		sender, _, hasSender := cutAddressField(line.text, "from")
		if line.service != "qmgr" || !hasSender || !isFromClient[line.queueID] {
			return
		}
		delete(isFromClient, line.queueID)

		sender = strings.ToLower(sender)
		domain := delivery.DomainOf(sender)
		if !strings.Contains(sender, "@") || !isPlainKey(domain) {
			return
		}
		if sendersByDomain[domain] == nil {
			sendersByDomain[domain] = map[string]bool{}
		}
		sendersByDomain[domain][sender] = true
	})
	return sendersByDomain
}
