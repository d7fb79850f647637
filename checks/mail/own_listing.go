package mail

// This file asks the MTA's own blocklists about the MTA's address.

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/read/mynetworks"
	"carbonio-check/internal/x/xnetip"
	"carbonio-check/internal/x/xslices"
)

const maxSendingAddresses = 4

// findSendingAddresses returns the public IPv4 addresses from which the MTA probably sends mail to the Internet.
// It returns none if the MTA uses a relay host, or if the addresses cannot be determined.
func findSendingAddresses(ctx context.Context, host checks.Host) []netip.Addr {
	parameters, err := carbonio.PostfixParameters(ctx, host, "relayhost", "smtp_bind_address", "smtp_helo_name")
	if err != nil || parameters["relayhost"] != "" {
		return nil
	}

	isPublicIPv4 := func(address netip.Addr) bool { return address.Is4() && xnetip.IsPublic(address) }
	if bound, err := netip.ParseAddr(parameters["smtp_bind_address"]); err == nil && isPublicIPv4(bound) {
		return []netip.Addr{bound}
	}

	// Errors are ignored, because they leave no address to ask about.
	addresses, _ := mynetworks.ListOwnAddresses(host)
	if !slices.ContainsFunc(addresses, isPublicIPv4) {
		// Behind NAT, the name with which the MTA greets other servers should have its public address.
		lookupCtx, cancel := context.WithTimeout(ctx, blocklistQueryTimeout)
		defer cancel()
		addresses, _ = host.Network.Lookup(lookupCtx, parameters["smtp_helo_name"])
	}

	addresses = xslices.Filter(addresses, isPublicIPv4)
	return addresses[:min(len(addresses), maxSendingAddresses)]
}

// blocksAddresses reports whether Postfix uses the list against IP addresses. A list with a negative weight is an
// allowlist.
func (b blocklist) blocksAddresses() bool {
	_, _, weight := b.parseEntry()
	return weight > 0 && !strings.HasPrefix(b.Restriction, "reject_rhsbl_")
}

// These hold the replies with which a blocklist reports a listing (RFC 5782), and those with which it reports an error.
var (
	listingReplies = netip.MustParsePrefix("127.0.0.0/8")
	errorReplies   = netip.MustParsePrefix("127.255.255.0/24")
)

// findListed returns the addresses that the blocklist lists with a reply that Postfix would act on.
func (b blocklist) findListed(ctx context.Context, network checks.Network, addresses []netip.Addr) []netip.Addr {
	zone, filter, _ := b.parseEntry()

	return xslices.Filter(addresses, func(address netip.Addr) bool {
		octets := address.As4()
		name := fmt.Sprintf("%d.%d.%d.%d.%s.", octets[3], octets[2], octets[1], octets[0], zone)
		replies, _ := network.Lookup(ctx, name) // An error shows no listing, and the pass claims none.

		return slices.ContainsFunc(replies, func(reply netip.Addr) bool {
			return listingReplies.Contains(reply) && !errorReplies.Contains(reply) && matchesReplyFilter(filter, reply)
		})
	})
}

// warnOfOwnListing returns the warning that blocklists list the MTA's own address.
func warnOfOwnListing(basis checks.Basis, mta string, lists []blocklist) checks.Finding {
	var addresses []string
	for _, list := range lists {
		addresses = append(addresses, xslices.Map(list.OwnListed, netip.Addr.String)...)
	}

	finding := blocklistsCheck.Warn(basis, mta, "the MTA's address %s is listed by %s, so other servers may reject its mail",
		strings.Join(xslices.SortedUnique(addresses), ", "), joinBlocklistZones(lists)).
		WithRemedy(checks.Fixf("Look up the reason for the listing on the blocklist's website. Fix the cause, then request removal from the list."))
	return headline.Mark(finding, "the server is on a spam blocklist", "the server is off the spam blocklist")
}
