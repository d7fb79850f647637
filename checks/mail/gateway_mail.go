package mail

// This file finds out whether mail from outside arrives with the address of the default gateway. That happens behind a
// router that rewrites the source address of the connections that it forwards.

import (
	"context"
	"maps"
	"net/netip"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/traffic/postfixlog"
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
func countOutsideSenders(ctx context.Context, host checks.Host, site postfixlog.Site, client netip.Addr) int {
	log, err := postfixlog.Read(ctx, host, site)
	if err != nil {
		return 0 // mail.traffic reports a log that cannot be read.
	}
	sendersByDomain := log.CountSendersByDomain(client)

	domains := slices.Sorted(maps.Keys(sendersByDomain))
	slices.SortStableFunc(domains, func(a, b string) int { return sendersByDomain[b] - sendersByDomain[a] })

	count := 0
	for _, domain := range domains[:min(len(domains), minGatewaySenders+postfixlog.MaxQueriedDomains)] {
		if isHosted, err := isHostedDomain(ctx, host, domain); err == nil && !isHosted {
			count += sendersByDomain[domain]
		}
	}
	return count
}
