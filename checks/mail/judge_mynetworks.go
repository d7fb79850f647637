package mail

// This file judges a valid mynetworks that does not trust everybody: whether it trusts strangers, or lacks the node.

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/read/mynetworks"
	"carbonio-check/internal/traffic/postfixlog"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xnetip"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	// ipv6SiteBits is the length of the smallest IPv6 network that providers assign. It belongs to one customer, like a
	// single IPv4 address (RFC 6177).
	ipv6SiteBits = 64
	// globalUnicastBits is the length of 2000::/3. A shorter prefix may hold the Internet between two reserved ends.
	globalUnicastBits = 3
)

// gatewayExclusion is the name in [mark.Attempts] for keeping the default gateway from relaying.
const gatewayExclusion = "gateway excluded"

// judgeTrustedClients returns a failure if mynetworks lacks the address from which webmail sends, a warning if it trusts
// strangers or lacks the MTA itself, and otherwise a skip.
func judgeTrustedClients(basis checks.ProbeResult[postfixlog.Site, mynetworksData], trust mynetworksFix) checks.Finding {
	scope, mta, data := trust.scope, trust.mta, trust.mynetworksData
	shared, foreign := data.classifyPublicEntries(data.listPlatformAddresses(scope))

	var problems []checks.Text
	newFinding := openRelayCheck.Warn
	refused := data.findRefusedPaths(trust.webmail)
	if len(refused) > 0 {
		newFinding = openRelayCheck.Fail
		problems = append(problems, checks.Textf("Postfix on %s refuses mail from webmail because mynetworks does not include %s",
			mta, refused[0].client))
	}
	if len(shared) > 0 {
		problems = append(problems, checks.Textf(
			"%s relays mail for every machine in the public %s %s, not just for the Carbonio nodes",
			mta, english.ByCount(len(shared), "network", "networks"), english.List(shared)))
	}
	if data.GatewaySenders >= minGatewaySenders {
		problems = append(problems, checks.Textf(
			"%s may be an open relay because mail from %s arrived from the default gateway %s, which is in mynetworks",
			mta, "at least "+checks.CountOf(data.GatewaySenders, "external sender"), data.Gateway))
	}
	address, isMissing := data.findUntrustedOwnAddress(scope.Node(mta))
	if isMissing && !slices.Contains(refused.clients(), address) {
		problems = append(problems, checks.Textf(
			"mynetworks does not include %s (%s), so programs connecting from that address cannot send mail to other domains",
			address, mta))
	}

	finding := openRelayCheck.Skip(basis, mta, "the open relay test for %s must run on a machine outside mynetworks", mta)
	if len(problems) > 0 {
		finding = withOtherProblems(newFinding(basis, mta, "%s", problems[0]), problems[1:]).
			Want("only the platform's own nodes").
			WithRemedy(trust.remedy())
	}
	if len(refused) > 0 {
		finding = asRefusalOfWebmail(finding).Shows(outgoingMail.notSeenAt(mta, "webmail cannot send")...)
		finding = headline.Mark(finding, "webmail cannot send mail", "webmail can send mail again")
	} else if isMissing && len(problems) == 1 {
		finding = finding.CausedBy(fault.DistrustsOwnNode.On(mta).Ref())
		finding.MayBeConsequence = true
	}

	if isMissing || len(data.Networks) > 0 && data.Networks.Includes(ipv4Loopback) == cluster.No {
		// That check finds the address from which webmail sends.
		finding.Marks.SetDecidingChecks(mailstoreCheck.ID)
	}

	switch now := (mark.Attempts{gatewayExclusion: basis.At}); {
	case data.GatewaySenders >= minGatewaySenders:
		finding.Marks.AddFailures(now)
	case !data.Gateway.IsValid():
		finding.Marks.AddSuccesses(now)
	}

	finding = finding.Got("%s", strings.Join(data.Networks, " "))
	if len(foreign) > 0 {
		finding = finding.WithEvidence("not nodes", "%s", strings.Join(foreign, " "))
	}
	return finding
}

// findRefusedPaths returns the paths whose client mynetworks certainly lacks. Another node may connect from an address that the
// topology does not have, so only the log can show that.
func (d mynetworksData) findRefusedPaths(webmail webmailPaths) webmailPaths {
	return xslices.Filter(webmail, func(path webmailPath) bool {
		isKnown := path.client.IsLoopback() || slices.Contains(d.OwnAddresses, path.client)
		return isKnown && len(d.Networks) > 0 && d.Networks.Includes(path.client) == cluster.No
	})
}

// listPlatformAddresses returns the MTA's own addresses, and one of each node.
func (d mynetworksData) listPlatformAddresses(scope checks.Scope) []netip.Addr {
	return slices.Concat(d.OwnAddresses, xslices.Map(scope.Topology.Nodes, func(node platform.Node) netip.Addr { return node.Address }))
}

// classifyPublicEntries returns the public entries of mynetworks that trust more than the platform's addresses.
// The shared ones are ranges. The foreign ones are single machines or sites, which somebody has added on purpose.
func (d mynetworksData) classifyPublicEntries(platformAddresses []netip.Addr) (shared, foreign []string) {
	for i, entry := range d.Networks {
		network, ok := mynetworks.ParseEntry(entry)
		if !ok || !hasPublicAddresses(network) || isExcluded(network, d.Networks[:i]) {
			continue
		}

		var members []netip.Addr
		for _, address := range platformAddresses {
			if network.Contains(address) && !slices.Contains(members, address) {
				members = append(members, address)
			}
		}

		switch isSingle := network.IsSingleIP() || network.Addr().Is6() && network.Bits() >= ipv6SiteBits; {
		case isSingle && len(members) == 0:
			foreign = append(foreign, entry)
		case !isSingle && hasRoomForStrangers(network, len(members)):
			shared = append(shared, entry)
		}
	}
	return shared, foreign
}

// hasPublicAddresses reports whether a part of the network can be reached from the Internet.
func hasPublicAddresses(network netip.Prefix) bool {
	last := network.Addr().AsSlice()
	for bit := network.Bits(); bit < network.Addr().BitLen(); bit++ {
		last[bit/8] |= 0x80 >> (bit % 8)
	}
	lastAddress, _ := netip.AddrFromSlice(last)

	return xnetip.IsPublic(network.Addr()) || xnetip.IsPublic(lastAddress) || network.Bits() < globalUnicastBits
}

// isExcluded reports whether one of the entries is an exclusion that covers the whole network.
func isExcluded(network netip.Prefix, entries []string) bool {
	return slices.ContainsFunc(entries, func(entry string) bool {
		pattern, isExclusion := strings.CutPrefix(entry, "!")
		excluded, ok := mynetworks.ParseEntry(pattern)
		return isExclusion && ok && excluded.Bits() <= network.Bits() && excluded.Contains(network.Addr())
	})
}

// hasRoomForStrangers reports whether a range has more addresses than its nodes and their router need.
func hasRoomForStrangers(network netip.Prefix, nodeCount int) bool {
	if network.Addr().Is6() || nodeCount == 0 {
		return true
	}

	// The network address, the broadcast address and the router take three addresses.
	const reserved = 3
	return int64(1)<<(network.Addr().BitLen()-network.Bits()) > int64(nodeCount+reserved)
}

var ipv4Loopback = netip.MustParseAddr("127.0.0.1")

// loopbackAddresses are the addresses from which amavis and the node's own programs submit mail.
var loopbackAddresses = []netip.Addr{ipv4Loopback, netip.IPv6Loopback()}

// findUntrustedOwnAddress returns the node's address if mynetworks certainly lacks it.
//
// Local programs connect to the node's name, so the address in /etc/hosts counts. An address from DNS or from the
// inventory may belong to a NAT router or to a management network. Then any of the node's addresses is enough.
func (d mynetworksData) findUntrustedOwnAddress(node platform.Node) (address netip.Addr, isMissing bool) {
	candidates := d.OwnAddresses
	mayBeOwn := len(d.OwnAddresses) == 0 || slices.Contains(d.OwnAddresses, node.Address)
	if node.AddressFrom == "/etc/hosts" && node.Address.IsGlobalUnicast() && mayBeOwn {
		candidates = []netip.Addr{node.Address}
	}

	isUntrusted := func(address netip.Addr) bool { return d.Networks.Includes(address) == cluster.No }
	if len(candidates) == 0 || !xslices.All(candidates, isUntrusted) {
		return netip.Addr{}, false
	}
	if slices.Contains(candidates, node.Address) {
		return node.Address, true
	}
	return candidates[0], true
}

// formatSingleAddress returns the entry of mynetworks for one address.
func formatSingleAddress(address netip.Addr) string {
	return formatMynetworksEntry(netip.PrefixFrom(address, address.BitLen()))
}
