package dns

import (
	"slices"
	"strings"

	"carbonio-check/checks"

	"carbonio-check/internal/xnetip"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// allowedPTRNames returns the names of the mail exchangers, the webmail and all nodes. The PTR record of a public
// address may hold any of them, because several machines may share that address.
func (v probingNode) allowedPTRNames() []string {
	webmail, _ := v.topology.WebmailHostname()
	names := append(v.exchangerNames(), webmail)
	for _, node := range v.topology.Nodes {
		names = append(names, node.Name)
	}
	return names
}

// judgeExchangerPTRs judges the PTR records for the public addresses of the mail exchangers. It skips an exchanger
// whose name is outside the mail domain, as with an outside provider. It also skips an exchanger that is a platform
// node, because judgeNodePTR covers the nodes.
func (v probingNode) judgeExchangerPTRs() []checks.Finding {
	domain, _ := mailDomain(v.topology)

	var findings []checks.Finding
	for _, name := range v.exchangerNames() {
		_, isNode := v.topology.Node(name)
		inMailDomain := strings.HasSuffix(strings.ToLower(name), "."+strings.ToLower(domain))
		if addresses := v.publicAddresses(name); !isNode && inMailDomain && len(addresses) > 0 {
			findings = append(findings, v.judgePTRs(name, addresses, v.allowedPTRNames()))
		}
	}
	return findings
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

// judgeNodePTR judges the PTR record of a node's address. It is skipped if the address does not belong to the node,
// because no PTR record would be right for it.
func (v probingNode) judgeNodePTR(node platform.Node, platformNames []string) checks.Finding {
	unobserved := checks.Unobserved(v.Vantage)
	switch {
	case !node.Address.IsValid():
		return reverseLookupCheck.Skip(unobserved, node.Name, "the address of %s is unknown", node.Name)
	case node.AddressFrom == platform.AddressFromConfiguration:
		return reverseLookupCheck.Skip(unobserved, node.Name, "%s is an address, not a name", node.Name)
	case node.AddressFrom == hostsPath && v.interfacesContradictAddress(node):
		return reverseLookupCheck.Skip(unobserved, node.Name,
			"/etc/hosts maps %s to %s, but the node does not have that address", node.Name, node.Address)
	}

	allowedNames := []string{node.Name}
	if xnetip.IsPublic(node.Address) {
		allowedNames = platformNames
	}

	finding := v.judgePTRs(node.Name, []string{node.Address.String()}, allowedNames)
	switch {
	case finding.Status == checks.Pass:
		return finding
	case finding.Status == checks.Warn && v.isInstalledBehindNAT(node):
		return reverseLookupCheck.Skip(unobserved, node.Name,
			"%s is behind NAT without split DNS, so its private address needs no PTR record", node.Name)
	case node.AddressFrom == hostsPath && len(v.interfaceAddressesOf(node)) == 0 && v.resolvesToOtherAddress(node):
		remedy := checks.Fixf("First find out which address %s has, because /etc/hosts and DNS disagree. "+
			"Only that address needs a PTR record.", node.Name)
		return finding.WithRemedy(remedy).CausedBy(forwardLookupCheck.Ref(node.Name))
	case node.AddressFrom == hostsPath:
		return finding.CausedBy(forwardLookupCheck.Ref(node.Name))
	case node.HasGuessedAddress() && v.resolvesToOtherAddress(node):
		return reverseLookupCheck.Skip(unobserved, node.Name,
			"the ansible_host value of %s (%s) differs from the node's address in DNS", node.Name, node.Address)
	}
	return finding
}

// resolvesToOtherAddress reports whether every resolver returns a usable address for the node that differs from the
// address in the topology.
func (v probingNode) resolvesToOtherAddress(node platform.Node) bool {
	replies, _ := v.repliesTo("A", node.Name)
	return len(replies) > 0 && xslices.All(replies, func(reply resolverReply) bool {
		return reply.addressProblem() == "" && !slices.Contains(reply.Values, node.Address.String())
	})
}

// judgePTRs judges whether each address of name has a PTR record with one of allowedNames on every resolver.
func (v probingNode) judgePTRs(name string, addresses, allowedNames []string) checks.Finding {
	isAllowed := func(ptr string) bool { return containsName(allowedNames, ptr) }

	var bases []checks.Provenance
	for _, address := range addresses {
		replies, basis := v.repliesTo("PTR", address)
		if len(replies) == 0 {
			return v.unansweredFinding(reverseLookupCheck, name, dnsQuestion{"PTR", address}, "the PTR record of "+address)
		}
		for _, reply := range replies {
			if !slices.ContainsFunc(reply.Values, isAllowed) {
				return judgeWrongPTR(basis, name, address, reply).Got("%s", formatReplies(replies)).Want("%s", name)
			}
		}
		// One resolver's reply is enough evidence, even if other resolvers did not reply.
		bases = append(bases, basis.AcceptPartial())
	}

	return reverseLookupCheck.Pass(checks.Combine(bases...), name,
		"the PTR record of %s is correct", strings.Join(addresses, ", "))
}

// judgeWrongPTR returns the finding for a reply that lacks the expected PTR record.
// Only a public address without any record is a failure, because the Carbonio manual requires a PTR record for it.
// For a private address, a PTR record is only our recommendation.
func judgeWrongPTR(basis checks.Provenance, name, address string, reply resolverReply) checks.Finding {
	if !reply.isConclusive() {
		remedy := checks.Fixf("Find out why %s gets no answer from the reverse zone's authoritative server.", reply.server).
			RunHere("%s", lookupCommand("PTR", address))
		return reverseLookupCheck.Warn(basis, name,
			"the PTR record of %s (%s) cannot be looked up: %s", address, name, reply.describe()).
			WithRemedy(remedy.Repeatable())
	}

	where := "On the DNS server,"
	if isPublicAddress(address) {
		where = "Ask the provider of the address to"
	}
	remedy := checks.Fixf("%s set the PTR record of %s to %s.", where, address, name).
		Then(verifyHereRemedy("PTR", address))

	if len(reply.Values) > 0 {
		return reverseLookupCheck.Warn(basis, name,
			"the PTR record of %s is %s, but %s is expected", address, reply.Values[0], name).
			WithRemedy(remedy)
	}
	return chooseFailOrWarn(reverseLookupCheck, isPublicAddress(address))(basis, name,
		"%s (%s) has no PTR record", address, name).
		WithRemedy(remedy)
}
