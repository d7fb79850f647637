package dns

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xnetip"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// An expectedPTR describes the PTR records that one finding judges.
type expectedPTR struct {
	target    string
	addresses []string
	// name is the name that a fix puts into the records. It is empty if the platform has no name that is fit for that.
	name string
	// hostname is the name of the machine that has the addresses. It explains an empty name.
	hostname string
	// allowedNames are the names that pass.
	allowedNames []string
	// ifMissing and ifWrong make the findings for an address without a record, and with a record for another name.
	ifMissing, ifWrong findingConstructor
}

// allowedPTRNames returns the names of the mail exchangers, the public names and all nodes. The PTR record of a public
// address may hold any of them, because several machines may share that address.
func (v probingNode) allowedPTRNames() []string {
	webmail, _ := v.topology.WebmailHostname()
	return slices.Concat(
		v.exchangerNames(v.setup.publicDomain()),
		[]string{webmail, v.setup.publicName.Value},
		platform.NodeNames(v.topology.Nodes))
}

// judgePublicPTRs judges the public addresses that judgeNodePTR does not cover: those of the mail exchangers, and
// those from which a single server sends. It leaves out an exchanger whose name is outside the mail domain, as with
// an outside provider.
func (v probingNode) judgePublicPTRs() []checks.Finding {
	var findings []checks.Finding
	var covered []string
	if server := v.setup.server; server != nil && v.explainIrrelevantPTR(server.Node) == "" {
		covered = append(covered, server.Address.String())
	}

	domain := v.setup.publicDomain()
	for _, name := range v.exchangerNames(domain) {
		_, isNode := v.topology.Node(name)
		addresses := v.publicAddresses(name)
		if isNode || !isInDomain(name, domain) || strings.EqualFold(name, domain) || len(addresses) == 0 {
			continue
		}

		findings = append(findings, v.judgeExchangerPTR(name, addresses, covered))
		covered = append(covered, addresses...)
	}

	if v.setup.server == nil || v.relayHost() != "" {
		return findings
	}
	for _, address := range v.sendingAddresses() {
		if !slices.Contains(covered, address) && v.shouldJudgeSender(address) {
			findings = append(findings, v.withHowToNameRoles(v.judgeServerPTR(address, address)))
		}
	}
	return findings
}

// shouldJudgeSender reports whether a sending address of the single server gets a finding of its own.
func (v probingNode) shouldJudgeSender(address string) bool {
	// After the installation, dns.outgoing judges the stated addresses and those of the interfaces.
	if v.setup.server.isInstalled && (!v.setup.publicAddress.IsInferred || v.serverHas(address)) {
		return false
	}
	// Releases up to 0.4.0 did not always query the record.
	return address == v.setup.stated.PublicAddress || v.wasQueried(dnsQuestion{"PTR", address})
}

// judgeExchangerPTR judges the PTR records of a mail exchanger. Other findings judge the covered addresses.
func (v probingNode) judgeExchangerPTR(name string, addresses, covered []string) checks.Finding {
	unobserved := checks.Unobserved(v.Vantage)
	switch server := v.setup.server; {
	case v.relayHost() != "":
		return reverseLookupCheck.Skip(unobserved, name, relaySkipReason, v.relayHost())
	case server != nil && len(addresses) == 1 && slices.Contains(covered, addresses[0]):
		return reverseLookupCheck.Skip(unobserved, name, "another result covers the PTR record of %s", addresses[0])
	case server != nil && len(addresses) == 1 && slices.Contains(v.sendingAddresses(), addresses[0]):
		return v.judgeServerPTR(name, addresses[0])
	case v.isBeforeServerInstallation() && server.isCertain && len(v.sendingAddresses()) > 0:
		return reverseLookupCheck.Skip(unobserved, name, "this server sends no mail from the address of %s", name)
	}

	finding := v.judgePTRs(expectedPTR{
		target:       name,
		addresses:    addresses,
		name:         name,
		allowedNames: v.allowedPTRNames(),
		ifMissing:    reverseLookupCheck.Fail,
		ifWrong:      reverseLookupCheck.Warn,
	})
	if v.setup.domain.IsInferred {
		return v.dependingOnHostname(finding)
	}
	return finding
}

// publicAddresses returns the sorted public addresses of name, whose PTR records were queried.
// It returns none for an alias, because the addresses then belong to another name.
func (v probingNode) publicAddresses(name string) []string {
	replies, _ := v.repliesTo("A", name)

	var addresses []string
	for _, reply := range replies {
		if len(reply.Aliases) == 0 {
			addresses = append(addresses, xslices.Filter(reply.valuesForFollowUps(), isPublicAddress)...)
		}
	}
	return xslices.SortedUnique(addresses)
}

const relaySkipReason = "mail is sent through the relay host %s"

// relayHost returns the host through which all mail is sent, or "" if none is known.
func (v probingNode) relayHost() string {
	if v.setup.server == nil {
		return v.setup.stated.RelayHost
	}
	return cmp.Or(v.setup.stated.RelayHost, checks.TruncateErrorDetail(v.postfixRelay))
}

// explainIrrelevantPTR returns the reason why the PTR record of a node's address does not matter, or "" if it does.
func (v probingNode) explainIrrelevantPTR(node platform.Node) string {
	isPublic := xnetip.IsPublic(node.Address)
	isOnlyServer := v.setup.isOnlyServer(node.Name)

	switch {
	case v.relayHost() != "" && (isPublic || isOnlyServer):
		return fmt.Sprintf(relaySkipReason, v.relayHost())
	case v.setup.isServer(node.Name) && len(v.sendingAddresses()) == 0 && (isOnlyServer && !isPublic || !node.Address.IsValid()):
		return v.explainUnknownPublicAddress()
	case !node.Address.IsValid():
		return "the address of " + node.Name + " is unknown"
	case node.AddressFrom == platform.AddressFromConfiguration:
		return node.Name + " is an address, not a name"
	case node.AddressFrom == hostsPath && v.interfacesContradictAddress(node):
		return "/etc/hosts maps " + node.Name + " to " + node.Address.String() + ", but the node does not have that address"
	case !isPublic && v.mayHaveTwoOwnAddresses(node):
		return fmt.Sprintf(unseenInterfacesSkipReason, node.Name)
	case isOnlyServer && !isPublic:
		return "the private address of a single server needs no PTR record"
	case v.publicAddressBesidePrivate(node).IsValid():
		return "the private address of " + node.Name + " needs no PTR record, because the node has a public one"
	case isOnlyServer && v.isReplacedByStatedAddress(node):
		return "the stated public address is not " + node.Address.String()
	case !isPublic && !strings.Contains(node.Name, "."):
		return node.Name + " has no domain, so it cannot be in DNS"
	}
	return ""
}

// explainUnknownPublicAddress returns why the single server's public address is not known, and what would show it.
func (v probingNode) explainUnknownPublicAddress() string {
	switch name := v.setup.mailHostname(); {
	case name == "" && !strings.Contains(v.setup.server.Name, "."):
		return shortHostnameReason
	case v.hasNoRecord("A", name):
		return "the public address is not known until " + name + " has an A record"
	}
	return "the public address is not known; set public_address in the configuration"
}

// isReplacedByStatedAddress reports whether the setting public_address names another IPv4 address than the node's, and
// mail is not stated to leave from the node's.
func (v probingNode) isReplacedByStatedAddress(node platform.Node) bool {
	return isIPv4Address(v.setup.stated.PublicAddress) && !slices.Contains(v.sendingAddresses(), node.Address.String())
}

// judgeNodePTR judges the PTR record of a node's address, or of the public one if it has two. It is skipped if the address
// does not belong to the node, because no PTR record would be right for it.
func (v probingNode) judgeNodePTR(node platform.Node, platformNames []string) checks.Finding {
	// judgePublicPTRs covers the public address of a single server.
	if public := v.publicAddressBesidePrivate(node); public.IsValid() && !v.setup.isServer(node.Name) {
		node.Address = public
	}

	unobserved := checks.Unobserved(v.Vantage)
	if reason := v.explainIrrelevantPTR(node); reason != "" {
		return reverseLookupCheck.Skip(unobserved, node.Name, "%s", reason)
	}

	finding := v.judgeNodeAddress(node, platformNames)
	switch {
	case finding.Status == checks.Pass, finding.Status == checks.Skip:
		return finding
	case finding.Status == checks.Warn && v.isInstalledBehindNAT(node):
		return reverseLookupCheck.Skip(unobserved, node.Name,
			"%s is behind NAT without split DNS, so its private address needs no PTR record", node.Name)
	case node.AddressFrom == hostsPath && len(v.interfaceAddressesOf(node)) == 0 && v.resolvesToOtherAddress(node):
		remedy := checks.Fixf("First find out which address %s has, because /etc/hosts and DNS disagree. "+
			"Only that address needs a PTR record.", node.Name)
		return finding.WithRemedy(remedy).CausedBy(forwardLookupCheck.Ref(node.Name))
	case v.setup.isServer(node.Name) && slices.Contains(v.serverInterfaces(), node.Address.String()):
		// The address is certain, so a wrong A record does not explain its PTR record.
		return finding
	case node.AddressFrom == hostsPath:
		return finding.CausedBy(forwardLookupCheck.Ref(node.Name))
	case node.HasGuessedAddress() && v.resolvesToOtherAddress(node):
		return reverseLookupCheck.Skip(unobserved, node.Name,
			"the ansible_host value of %s (%s) differs from the node's address in DNS", node.Name, node.Address)
	}
	return finding
}

// publicAddressBesidePrivate returns the public address that DNS has for a node with two addresses of its own, if the node
// is known by a private one. Otherwise it returns the zero address.
func (v probingNode) publicAddressBesidePrivate(node platform.Node) netip.Addr {
	public := xslices.Filter(v.addressesInDNS(node.Name), isPublicAddress)
	if len(public) == 0 || xnetip.IsPublic(node.Address) || !v.hasTwoOwnAddresses(node) {
		return netip.Addr{}
	}
	return parseAddress(public[0])
}

// judgeNodeAddress judges the PTR record of an address that is taken to be the node's.
// Only a public address without any record is a failure, because the Carbonio manual requires a PTR record for it.
// For a private address, a PTR record is only our recommendation.
func (v probingNode) judgeNodeAddress(node platform.Node, platformNames []string) checks.Finding {
	expected := expectedPTR{
		target:       node.Name,
		addresses:    []string{node.Address.String()},
		name:         node.Name,
		hostname:     node.Name,
		allowedNames: []string{node.Name},
		ifMissing:    reverseLookupCheck.Warn,
		ifWrong:      reverseLookupCheck.Warn,
	}

	switch isPublic := xnetip.IsPublic(node.Address); {
	case v.setup.isServer(node.Name) && isPublic:
		return v.judgeServerPTR(node.Name, node.Address.String())
	case v.setup.isServer(node.Name):
		finding := v.withServerNameCauses(v.withHowToNameRoles(v.judgePTRs(expected)))
		if len(v.sendingAddresses()) == 0 && v.relayHost() == "" {
			return withNote(finding, "the PTR record of the public address was not checked, because public_address is not set")
		}
		return finding
	case isPublic:
		expected.allowedNames = platformNames
		expected.ifMissing = reverseLookupCheck.Fail
		if !canBePublicName(node.Name) {
			expected.name = v.setup.stated.PublicName
		}
	}
	return v.judgePTRs(expected)
}

// judgeServerPTR judges the PTR record of a public address of the single server. An address that no interface has
// causes a failure only if it was stated, because mail may leave a NAT router from another address than DNS has.
func (v probingNode) judgeServerPTR(target, address string) checks.Finding {
	isOwn := v.serverHas(address)
	isStated := address == v.setup.stated.PublicAddress || slices.Contains(v.setup.senders, address)

	finding := v.judgePTRs(expectedPTR{
		target:       target,
		addresses:    []string{address},
		name:         v.setup.mailHostname(),
		hostname:     v.setup.server.Name,
		allowedNames: v.allowedPTRNames(),
		ifMissing:    chooseFailOrWarn(reverseLookupCheck, isOwn || isStated),
		ifWrong:      chooseFailOrWarn(reverseLookupCheck, isStated && !isOwn && !v.setup.server.isInstalled),
	})

	if isProblem(finding) && !isOwn && !isStated {
		finding = finding.WithRemedy(finding.Remedy.Then(checks.Fixf("The address is inferred from the A record of %s. "+
			"If mail leaves from another one, set mail_addresses in the configuration (-c).", v.setup.mailHostname())))
	}
	if v.setup.stated.PublicName != "" {
		return finding
	}
	return v.withServerNameCauses(finding)
}

// resolvesToOtherAddress reports whether every resolver returns a usable address for the node that differs from the
// address in the topology.
func (v probingNode) resolvesToOtherAddress(node platform.Node) bool {
	replies, _ := v.repliesTo("A", node.Name)
	return len(replies) > 0 && xslices.All(replies, func(reply resolverReply) bool {
		return reply.addressProblem() == "" && !slices.Contains(reply.Values, node.Address.String())
	})
}

// judgePTRs judges whether each address has a PTR record with an allowed name on every resolver.
func (v probingNode) judgePTRs(expected expectedPTR) checks.Finding {
	isAllowed := func(ptr string) bool { return containsName(expected.allowedNames, ptr) }

	var bases []checks.Provenance
	var names []string
	for _, address := range expected.addresses {
		replies, basis := v.repliesTo("PTR", address)
		if len(replies) == 0 {
			return v.unansweredFinding(reverseLookupCheck, expected.target, dnsQuestion{"PTR", address}, "the PTR record of "+address).
				CausedBy(checks.HostsAgreementRef(expected.target))
		}
		for _, reply := range replies {
			if !slices.ContainsFunc(reply.Values, isAllowed) {
				return expected.judgeWrongReply(basis, address, reply).
					Got("%s", formatReplies(replies)).
					Want("%s", cmp.Or(expected.name, "the server's public name"))
			}
		}
		names = xslices.AppendMissing(names, xslices.Filter(replies[0].Values, isAllowed)...)

		// One resolver's reply is enough evidence, even if other resolvers did not reply.
		bases = append(bases, basis.AcceptPartial())
	}

	return reverseLookupCheck.Pass(checks.Combine(bases...), expected.target,
		"the PTR record for %s points to %s", english.List(expected.addresses), english.List(names))
}

// judgeWrongReply returns the finding for a reply that lacks the expected PTR record.
func (e expectedPTR) judgeWrongReply(basis checks.Provenance, address string, reply resolverReply) checks.Finding {
	owner := e.target
	if isAddress(owner) {
		owner = cmp.Or(e.name, "this server")
	}

	switch {
	case !reply.isConclusive():
		remedy := checks.Fixf("Find out why %s gets no answer from the reverse zone's authoritative server.", reply.server).
			InspectHere("%s", lookupCommand("PTR", address))
		return reverseLookupCheck.Warn(basis, e.target,
			"the PTR lookup for %s (%s) failed with the error %q", address, owner, reply.describe()).
			WithRemedy(remedy)

	case len(reply.Values) == 0:
		return e.ifMissing(basis, e.target, "%s (%s) has no PTR record", address, owner).WithRemedy(e.remedy(address))

	case e.name == "" && !strings.Contains(e.hostname, "."):
		return reverseLookupCheck.Skip(basis, e.target, shortHostnameReason)

	case e.name == "":
		return reverseLookupCheck.Skip(basis, e.target, "the hostname is no public name; set public_name in the configuration")
	}
	return e.ifWrong(basis, e.target, "the PTR record for %s points to %s instead of %s", address, reply.Values[0], e.name).
		WithRemedy(e.remedy(address))
}

func (e expectedPTR) remedy(address string) checks.Remedy {
	remedy := checks.Fixf("On the DNS server, set the PTR record of %s to %s.", address, e.name)
	switch {
	case e.name == "":
		remedy = checks.Fixf("Ask your hosting or Internet provider to set the PTR record of %s to the server's full public name.", address)
	case isPublicAddress(address):
		remedy = checks.Fixf("Ask your hosting or Internet provider to set the PTR record of %s to %s.", address, e.name)
	}
	return remedy.Then(verifyHereRemedy("PTR", address))
}
