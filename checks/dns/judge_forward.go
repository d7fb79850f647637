package dns

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// judgeForwardLookup judges the A record of a node from the replies of all resolvers.
func (v probingNode) judgeForwardLookup(
	node platform.Node, replies []resolverReply, basis checks.Provenance,
) checks.Finding {
	switch {
	case isAddress(node.Name):
		return forwardLookupCheck.Skip(basis, node.Name, "%s is an address, not a name", node.Name)
	// A node name without a domain is left to the check system.hostname.
	case !strings.Contains(node.Name, "."):
		return forwardLookupCheck.Skip(basis, node.Name, "%s has no domain, so it cannot be in DNS", node.Name)
	case len(replies) == 0:
		return v.unansweredFinding(forwardLookupCheck, node.Name, dnsQuestion{"A", node.Name}, node.Name)
	}

	configured := v.configuredAddress(node)
	actual := v.interfaceAddressesOf(node)
	var wrong []resolverReply
	serversByProblem := map[string][]string{}
	for _, reply := range replies {
		problem := reply.aRecordProblem(configured, actual)
		if problem == foreignAddressProblem && v.setup.isServer(node.Name) {
			problem = v.describeForeignAddress(reply.dnsAnswer)
		}
		if problem != "" {
			wrong = append(wrong, reply)
			serversByProblem[problem] = append(serversByProblem[problem], reply.server)
		}
	}

	var finding checks.Finding
	differing := firstDifferingReply(replies)
	brokenRoute, isRouteBroken := v.findBrokenRoute(node)
	mayHaveTwoAddresses := xslices.All(replies, resolverReply.hasValues) && v.mayHaveTwoOwnAddresses(node)
	switch {
	case isRouteBroken && (mayHaveTwoAddresses || v.hasTwoOwnAddresses(node)):
		return judgeBrokenRoute(node, brokenRoute)
	case len(wrong) > 0 && mayHaveTwoAddresses:
		return v.warnOfUnseenAddresses(node, replies, basis)
	case len(wrong) > 0 && v.looksTranslated(node, wrong):
		if finding = v.judgeTranslatedNode(node, wrong, basis); finding.Status != checks.Warn {
			return finding
		}
	case len(wrong) > 0 && len(serversByProblem[foreignAddressProblem]) == len(replies) && v.isOnlyInHostsFile(node):
		return v.failDisputedAddress(node, replies, basis)
	case len(wrong) > 0:
		finding = v.judgeWrongReplies(node, basis, wrong, serversByProblem, len(replies))
	case configured == "" && differing > 0:
		finding = forwardLookupCheck.Fail(basis, node.Name, "the resolvers return different addresses for %s", node.Name).
			WithRemedy(aRecordRemedy(node, configured, replies[differing]))
		finding = headline.Mark(finding, "DNS answers for the node differ", "DNS answers for the node match again")
	default:
		return forwardLookupCheck.Pass(basis, node.Name, "%s resolves to %s", node.Name, replies[0].describe())
	}

	want := cmp.Or(configured, strings.Join(actual, " or "), "the same address")
	if v.setup.isServer(node.Name) && len(wrong) > 0 && !v.looksTranslated(node, wrong) {
		want = cmp.Or(v.wantedServerAddress(node.Name), "this server's address")
	}
	return finding.Got("%s", formatReplies(replies)).Want("%s from every resolver", want)
}

// isOnlyInHostsFile reports whether nothing confirms the address that /etc/hosts gives another node, before the installation.
func (v probingNode) isOnlyInHostsFile(node platform.Node) bool {
	return node.AddressFrom == hostsPath && node.Name != v.Vantage && len(v.interfaceAddressesOf(node)) == 0 &&
		!v.isInstalled[strings.ToLower(v.Vantage)]
}

// failDisputedAddress returns the failure for a node about which either /etc/hosts or DNS is wrong.
func (v probingNode) failDisputedAddress(node platform.Node, replies []resolverReply, basis checks.Provenance) checks.Finding {
	finding := forwardLookupCheck.Fail(basis, node.Name, "/etc/hosts gives %s the address %s, but DNS has %s",
		node.Name, node.Address, replies[0].describe()).
		Got("%s", formatReplies(replies)).
		Want("the same address in /etc/hosts and in DNS").
		WithRemedy(v.compareWithHostsRemedy(node)).
		CausedBy(checks.HostsSelfRef(node.Name), checks.HostsEntryRef(node.Name))
	finding = headline.Mark(finding, "the hosts file and DNS disagree", "the hosts file and DNS agree again")

	// If the node is only a guess, this becomes unknown, and still explains why the node does not respond.
	finding.Marks.Add(mark.HeadsItsEffects)
	return fault.DisputedAddress.On(node.Name).Mark(finding)
}

// findSwappedNode returns the node that has this node's address in DNS, while this node has that node's.
func (v probingNode) findSwappedNode(node platform.Node) (platform.Node, bool) {
	inDNS := v.onlyAddressInDNS(node.Name)
	if node.AddressFrom != hostsPath || inDNS == node.Address {
		return platform.Node{}, false
	}

	for _, other := range v.topology.Nodes {
		if other.AddressFrom == hostsPath && other.Address == inDNS {
			return other, v.onlyAddressInDNS(other.Name) == node.Address
		}
	}
	return platform.Node{}, false
}

// onlyAddressInDNS returns the name's address in DNS, or the zero address if it has none or several.
func (v probingNode) onlyAddressInDNS(name string) netip.Addr {
	if addresses := xslices.SortedUnique(v.addressesInDNS(name)); len(addresses) == 1 {
		return parseAddress(addresses[0])
	}
	return netip.Addr{}
}

// judgeWrongReplies returns the finding for a node that some resolvers resolve wrongly or not at all.
// The finding is only a warning if the record is merely missing and the name resolves anyway.
func (v probingNode) judgeWrongReplies(
	node platform.Node, basis checks.Provenance,
	wrong []resolverReply, serversByProblem map[string][]string, replyCount int,
) checks.Finding {
	first := wrong[0]
	onlyMissing := xslices.All(wrong, resolverReply.hasNoRecord)
	problems := v.describeARecordProblems(node, serversByProblem, replyCount, first.hasNoRecord())

	var finding checks.Finding
	switch {
	case onlyMissing && v.resolvesFromHostsFile("A", node.Name):
		finding = forwardLookupCheck.Warn(basis, node.Name,
			"%s is not in DNS and resolves only locally (through /etc/hosts or the system hostname)", node.Name)
	case onlyMissing && len(wrong) < replyCount && slices.ContainsFunc(v.conf.Servers, isSystemdResolvedStub):
		finding = forwardLookupCheck.Warn(basis, node.Name, "%s %s, which systemd-resolved also queries", node.Name, problems)
	default:
		finding = forwardLookupCheck.Fail(basis, node.Name, "%s %s", node.Name, problems)
	}

	// A renamed machine must get its old name back, and not a record for the new one.
	if onlyMissing && node.Name == finding.Vantage {
		finding = finding.CausedBy(checks.ServerNameRef(node.Name))
	}

	if v.setup.isServer(node.Name) && first.isConclusive() && len(v.serverInterfaces()) > 0 {
		// The interfaces show which addresses are the server's, so the mistake is in DNS.
		finding = finding.WithRemedy(v.hostnameRecordRemedy())
		if finding.Status == checks.Warn {
			return v.withExchangerCause(finding, node.Name)
		}
		return finding
	}
	finding = finding.WithRemedy(aRecordRemedy(node, v.configuredAddress(node), first))

	// A node without any known address may have been removed from the platform, which the check hosts.nodes reports.
	if onlyMissing && !node.Address.IsValid() {
		finding = finding.CausedBy(checks.HostsEntryRef(node.Name))
	}
	// A discovered node that does not respond either may be retired, which the check network.ping reports.
	if onlyMissing && node.Address.IsValid() && len(node.ListedIn) > 0 {
		finding = finding.CausedBy(fault.Silent.On(node.Name).Ref())
	}
	// If the expected address comes from /etc/hosts, the mistake may be there and not in DNS.
	if !onlyMissing && node.AddressFrom == hostsPath {
		finding = finding.CausedBy(checks.HostsSelfRef(node.Name), checks.HostsEntryRef(node.Name)).
			WithRemedy(v.disagreementRemedy(node, first))
	}
	return finding
}

// configuredAddress returns the node's address from the inventory (ansible_host) or from /etc/hosts, or "" if there is
// none. It never returns an address that came from DNS, because the result is used to verify DNS. It also ignores an
// address from /etc/hosts that is on none of the node's interfaces.
func (v probingNode) configuredAddress(node platform.Node) string {
	if !node.Address.IsValid() {
		return ""
	}
	if node.AddressFrom == "ansible_host" || node.AddressFrom == hostsPath && !v.interfacesContradictAddress(node) {
		return node.Address.String()
	}
	return ""
}

// interfaceAddressesOf returns the addresses of the node's interfaces, or nil if the node was not probed.
// It also returns nil if the node's address came from DNS, because that may be a NAT address that no interface has.
func (v probingNode) interfaceAddressesOf(node platform.Node) []string {
	if node.AddressFrom == "DNS" {
		return nil
	}
	return v.interfaceAddresses[strings.ToLower(node.Name)]
}

// interfacesContradictAddress reports whether the node's interfaces are known and none of them has the address that the
// topology lists for the node.
func (v probingNode) interfacesContradictAddress(node platform.Node) bool {
	actual := v.interfaceAddressesOf(node)
	return len(actual) > 0 && !slices.Contains(actual, node.Address.String())
}

// aRecordProblem returns the problem with a resolver's reply for a node's A record, or "" if there is none. A correct
// reply holds only the node's configured address and addresses of the node's interfaces. Both are accepted
// because the configured address may be on a management network.
func (r resolverReply) aRecordProblem(configured string, actual []string) string {
	switch {
	case r.timedOut():
		return "does not resolve because the query times out, although other queries succeed"
	case r.Rcode == "":
		return "does not resolve because " + r.describe()
	case !r.isConclusive():
		return "does not resolve because the resolver returns " + r.Rcode
	}
	if problem := r.addressProblem(); problem != "" {
		return problem
	}

	belongsToNode := func(address string) bool { return address == configured || slices.Contains(actual, address) }
	switch {
	case configured == "" && len(actual) == 0, xslices.All(r.Values, belongsToNode):
		return ""
	case !slices.ContainsFunc(r.Values, belongsToNode):
		return foreignAddressProblem
	}
	return "resolves to other addresses in addition to its own"
}

const foreignAddressProblem = "resolves to an unexpected address"

// describeARecordProblems returns the problems of a node's A record as one text.
// It names the affected servers unless all resolvers that replied have the problem.
func (v probingNode) describeARecordProblems(
	node platform.Node, serversByProblem map[string][]string, replyCount int, recordIsMissing bool,
) string {
	_, inHostsFile := v.hostsFileAddresses(node)

	problems := slices.Sorted(maps.Keys(serversByProblem))
	for i, problem := range problems {
		if servers := serversByProblem[problem]; len(servers) < replyCount {
			problems[i] += " according to " + english.List(servers)
		} else if recordIsMissing && inHostsFile {
			problems[i] += ", although it is in /etc/hosts"
		}
	}
	return strings.Join(problems, ", and ")
}

// hostsFileAddresses returns the node's IPv4 addresses in the probing node's /etc/hosts, and whether it is listed at
// all.
func (v probingNode) hostsFileAddresses(node platform.Node) ([]string, bool) {
	data, _ := v.hostsFile.Data()
	addresses, listed := data[strings.ToLower(node.Name)]
	return addresses, listed
}

// looksTranslated reports whether the node seems to be behind NAT: its IPv4 addresses are all private, and each reply
// has one public address. If a single server's public address is stated, it must be that one.
func (v probingNode) looksTranslated(node platform.Node, replies []resolverReply) bool {
	if v.setup.isServer(node.Name) {
		if isBehindNAT := v.isServerBehindNAT(replies); isBehindNAT || isIPv4Address(v.setup.stated.PublicAddress) {
			return isBehindNAT
		}
	}

	actual := v.interfaceAddressesOf(node)
	if v.topology.Inventory == nil && v.isOnlyInHostsFile(node) {
		actual = []string{node.Address.String()}
	}
	return slices.Contains(actual, node.Address.String()) && !slices.ContainsFunc(actual, isPublicAddress) &&
		xslices.All(replies, func(r resolverReply) bool { return len(r.Values) == 1 && isPublicAddress(r.Values[0]) })
}

// natRemedy is the advice for a node whose A record may be the public side of a NAT router. It names no node, so that all
// nodes behind one router share an entry.
var natRemedy = checks.Fixf("If the node is behind NAT, keep its private address in /etc/hosts. Some programs query only DNS, so " +
	"either configure the resolvers to return the private address (split DNS), or make sure that the nodes can " +
	"reach the public address. Without NAT, correct the A record.")

// disagreementRemedy returns the remedy for a reply that differs from /etc/hosts. It names the A record to set only if the
// node's own machine confirms the address in /etc/hosts.
func (v probingNode) disagreementRemedy(node platform.Node, reply resolverReply) checks.Remedy {
	address := v.identities[strings.ToLower(node.Name)].Address.String()
	listed, _ := v.hostsFileAddresses(node)

	isConfirmed := slices.Contains(v.interfaceAddressesOf(node), address) && (len(listed) == 0 || slices.Equal(listed, []string{address}))
	if !isConfirmed {
		return v.compareWithHostsRemedy(node)
	}
	return aRecordRemedy(node, address, reply)
}

// compareWithHostsRemedy returns commands that show the node's address in /etc/hosts and in DNS.
// The commands change nothing, because either source may be wrong.
func (v probingNode) compareWithHostsRemedy(node platform.Node) checks.Remedy {
	// Both nodes of a pair get the same remedy, so that they share an entry.
	if other, isSwapped := v.findSwappedNode(node); isSwapped {
		first, second := min(node.Name, other.Name), max(node.Name, other.Name)
		return checks.Fixf("The addresses of %s and %s are swapped, in /etc/hosts or in DNS. Find out which address each "+
			"machine has, and correct the wrong source.", first, second).
			InspectOn(first, "ip -br addr")
	}
	return checks.Fixf("Compare the node's address in /etc/hosts and in DNS, and correct the one that is wrong.").
		InspectHere("grep -nw %s /etc/hosts\n%s", node.Name, lookupCommand("A", node.Name))
}

// aRecordRemedy returns the remedy for a wrong reply about a node.
// The address argument is the node's correct address, or "" if it is not known.
func aRecordRemedy(node platform.Node, address string, reply resolverReply) checks.Remedy {
	if !reply.isConclusive() {
		return checks.Fixf("Find out why %s gets no answer from the zone's authoritative server.", reply.server).
			InspectHere("%s", lookupCommand("A", node.Name))
	}

	advice := checks.Fixf("On the DNS server, create a single A record for %s with its address in your own network.", node.Name)
	if address != "" {
		advice = addARecordRemedy(node.Name, address)
	}
	return advice.Then(verifyHereRemedy("A", node.Name))
}

// judgeHostsAgreement judges whether /etc/hosts and DNS give a node the same addresses.
func (v probingNode) judgeHostsAgreement(node platform.Node) checks.Finding {
	replies, basis := v.repliesTo("A", node.Name)
	withAddress := xslices.Filter(replies, resolverReply.hasValues)
	_, hostsFileRead := v.hostsFile.Data()
	listed, _ := v.hostsFileAddresses(node)

	switch {
	case isAddress(node.Name):
		return hostsFileAgreementCheck.Skip(basis, node.Name, "%s is an address, not a name", node.Name)
	case !hostsFileRead:
		reason := errortext.Clause(cmp.Or(v.hostsFile.ProbeError().String(), "the file was not collected"))
		return hostsFileAgreementCheck.Unknown(basis, node.Name, "could not compare /etc/hosts with DNS because %s", reason)
	case len(listed) == 0:
		return hostsFileAgreementCheck.Skip(basis, node.Name, "%s has no IPv4 address in /etc/hosts", node.Name)
	case len(replies) == 0:
		return v.unansweredFinding(hostsFileAgreementCheck, node.Name, dnsQuestion{"A", node.Name}, node.Name)
	case len(withAddress) == 0:
		return hostsFileAgreementCheck.Skip(basis, node.Name, "no DNS server returns an address for %s", node.Name)
	}

	// One resolver's reply is enough evidence, even if other resolvers did not reply.
	basis = checks.Combine(basis.AcceptPartial(), v.hostsFile.Proof())
	differing := slices.IndexFunc(withAddress, func(r resolverReply) bool { return !slices.Equal(r.Values, listed) })
	if differing < 0 {
		return hostsFileAgreementCheck.Pass(basis, node.Name, "/etc/hosts and DNS both map %s to %s", node.Name, english.List(listed))
	}

	switch {
	case v.hasTwoOwnAddresses(node):
		return hostsFileAgreementCheck.Skip(basis, node.Name, "/etc/hosts and DNS both have addresses of %s", node.Name)
	case v.mayHaveTwoOwnAddresses(node):
		return hostsFileAgreementCheck.Skip(basis, node.Name, unseenInterfacesSkipReason, node.Name)
	case v.isInstalledBehindNAT(node):
		return hostsFileAgreementCheck.Skip(basis, node.Name, behindNATSkipReason, node.Name)
	}

	isOnInterface := func(address string) bool { return slices.Contains(v.interfaceAddressesOf(node), address) }
	others := xslices.Filter(withAddress, func(r resolverReply) bool { return !slices.Equal(r.Values, listed) })
	if v.setup.isOnlyServer(node.Name) && xslices.All(listed, isOnInterface) && v.looksTranslated(node, others) {
		return v.skipBehindNAT(hostsFileAgreementCheck, basis, node)
	}

	if (xslices.All(listed, isOnInterface) || v.isOnlyInHostsFile(node)) && v.looksTranslated(node, withAddress) {
		finding := hostsFileAgreementCheck.Warn(basis, node.Name, "/etc/hosts and DNS have different addresses for %s", node.Name).
			Got("%s in /etc/hosts\n%s", strings.Join(listed, ", "), formatReplies(withAddress)).
			Want("the same address in /etc/hosts and in DNS").
			WithRemedy(natRemedy).
			CausedBy(forwardLookupCheck.Ref(node.Name))
		if v.setup.isServer(node.Name) {
			return v.withHowToNameRoles(finding)
		}
		return finding
	}

	return hostsFileAgreementCheck.Fail(basis, node.Name, "/etc/hosts and DNS have different addresses for %s", node.Name).
		Got("%s in /etc/hosts\n%s", strings.Join(listed, ", "), formatReplies(withAddress)).
		Want("the same address in /etc/hosts and in DNS").
		WithRemedy(v.disagreementRemedy(node, withAddress[differing])).
		CausedBy(checks.HostsSelfRef(node.Name), checks.HostsEntryRef(node.Name), checks.HostsDuplicateRef(node.Name),
			fault.DisputedAddress.On(node.Name).Ref())
}

// judgeForwardLookupConsistency returns a failure for each node whose name resolves to different addresses depending on
// which node looks it up, although the check dns.forward passes everywhere.
func judgeForwardLookupConsistency(topology platform.Topology, vantages []probingNode) []checks.Finding {
	var findings []checks.Finding
	for _, node := range topology.Nodes {
		// Skip a node that has a configured address, because every DNS answer has already been compared with that
		// address.
		if len(vantages) == 0 || vantages[0].configuredAddress(node) != "" {
			continue
		}

		var evidence []string
		var bases []checks.Provenance
		distinctAnswers := map[string]bool{}
		for _, v := range vantages {
			replies, basis := v.repliesTo("A", node.Name)
			if len(replies) > 0 && v.judgeForwardLookup(node, replies, basis).Status == checks.Pass {
				distinctAnswers[strings.Join(replies[0].Values, ", ")] = true
				evidence = append(evidence, replies[0].describe()+" on "+v.Vantage)
				bases = append(bases, basis)
			}
		}
		if len(distinctAnswers) <= 1 {
			continue
		}

		remedy := checks.Fixf("Set the same A record on all resolvers. Run these commands on each node to see "+
			"which address it gets and which resolvers it uses.").
			Inspect("%s\n%s", lookupCommand("A", node.Name), showResolvers)
		finding := forwardLookupCheck.Fail(checks.Combine(bases...), node.Name,
			"%s resolves to different addresses on different nodes", node.Name).
			Got("%s", multiline.Join(evidence)).
			Want("the same address on all nodes").
			WithRemedy(remedy)
		findings = append(findings, headline.Mark(finding, "DNS answers for the node differ", "DNS answers for the node match again"))
	}
	return findings
}
