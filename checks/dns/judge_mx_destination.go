package dns

// This file judges whether the MX records lead to the platform, and whether SPF allows a single server's address.

import (
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// isBeforeServerInstallation reports whether the platform is a single server, or may be one, that is not installed yet.
func (v probingNode) isBeforeServerInstallation() bool {
	return v.setup.server != nil && !v.setup.server.isInstalled
}

// preferredExchangers returns the hosts that senders try first, which are those with the lowest preference number.
func preferredExchangers(mxValues []string) []string {
	preference := func(value string) int {
		text, _, _ := strings.Cut(value, " ")
		number, _ := strconv.Atoi(text)
		return number
	}

	lowest := slices.Min(xslices.Map(mxValues, preference))
	return xslices.Map(xslices.Filter(mxValues, func(value string) bool { return preference(value) == lowest }), hostnameOfMXValue)
}

// judgeDestination takes the finding that the MX records of domain are valid, and returns it only if they lead to the
// platform or its gateway. Otherwise it returns a warning, or a skip if the platform may be behind any address.
func (v probingNode) judgeDestination(domain string, answer dnsAnswer, basis checks.Provenance, valid checks.Finding) checks.Finding {
	const maxListed = 2
	preferred := preferredExchangers(answer.valuesForFollowUps())
	listed := english.ListUpTo(preferred, maxListed)

	here := "this platform"
	if v.setup.server != nil {
		here = "this server"
	}

	switch {
	case v.usesPublicResolvers() && xslices.All(preferred, v.resolvesOnlyPrivately):
		return mxCheck.Warn(basis, domain, "mail for %s goes to %s, which has only a private address in public DNS", domain, listed).
			Got("%s", v.describeExchangers(preferred)).
			WithRemedy(checks.Fixf("On the DNS server, put the public address into the A record of %s.", preferred[0]).
				Then(verifyRemedy("A", preferred[0])))

	case slices.ContainsFunc(preferred, v.leadsToPlatform):
		return v.withMailEntrance(valid, domain, answer)

	case v.incomingAddress() == "" && !v.isMigration(preferred, domain):
		skip := mxCheck.Skip(basis, domain, "whether %s leads to %s is unknown, because public_address is not set", listed, here)
		if v.isProbingNodeInstalled() { // Before the installation, the report names every skipped essential.
			skip.Marks.SetReminder(mark.Reminder{Name: "whether the MX records lead here", Reason: "needs public_address or mail_gateway"})
		}
		return skip
	}

	finding := mxCheck.Warn(basis, domain, "mail for %s goes to %s, not to %s", domain, listed, here).
		Got("%s", v.describeExchangers(preferred)).
		WithRemedy(v.redirectMailRemedy(domain, preferred[0]))
	if slices.ContainsFunc(preferred, v.setup.isServer) {
		finding = asConsequenceOf(finding, forwardLookupCheck.Ref(v.setup.server.Name))
	}
	return v.withHowToNameRoles(finding)
}

// leadsToPlatform reports whether a mail exchanger is the gateway, the load balancer or a node, or has an address of the
// platform.
func (v probingNode) leadsToPlatform(exchanger string) bool {
	_, isNode := v.topology.Node(exchanger)

	switch {
	case isInDomain(exchanger, v.setup.stated.Gateway), strings.EqualFold(exchanger, v.setup.balancer.MTA):
		return true
	case v.setup.server != nil:
		return v.resolvesToServer(exchanger) || v.setup.isServer(exchanger) && v.incomingAddress() == ""
	}
	return isNode || slices.ContainsFunc(v.addressesInDNS(exchanger), v.isPlatformAddress)
}

// isPlatformAddress reports whether the address leads to a platform of several nodes. That of the public name does, once
// the platform is in use, unless the user has stated another. Before, it may still be the old provider's.
func (v probingNode) isPlatformAddress(address string) bool {
	if address == v.incomingAddress() || slices.Contains(v.setup.senders, address) || v.nodesAt([]string{address}) != nil {
		return true
	}

	isContradicted := v.incomingAddress() != "" && isPublicAddress(address)
	return v.isProbingNodeInstalled() && !isContradicted && slices.Contains(v.addressesInDNS(v.setup.publicName.Value), address)
}

func (v probingNode) isProbingNodeInstalled() bool { return v.isInstalled[strings.ToLower(v.Vantage)] }

// isMigration reports whether the mail of a server that is not installed yet goes to hosts that NAT cannot explain: those
// of another domain, or of the local network.
func (v probingNode) isMigration(exchangers []string, domain string) bool {
	isOtherHost := func(name string) bool { return !isInDomain(name, domain) || v.resolvesOnlyPrivately(name) }
	return v.isBeforeServerInstallation() && xslices.All(exchangers, isOtherHost)
}

func (v probingNode) describeExchangers(names []string) multiline.Text {
	describe := func(name string) string { return name + ": " + strings.Join(v.addressesInDNS(name), ", ") }
	return multiline.Join(xslices.Map(names, describe))
}

// redirectMailRemedy returns the remedy for MX records that lead to another host, with the usual reasons for that.
func (v probingNode) redirectMailRemedy(domain, exchanger string) checks.Remedy {
	if v.setup.server != nil && strings.EqualFold(exchanger, v.setup.mailHostname()) {
		return v.serverRecordRemedy(exchanger)
	}

	remedy := checks.Fixf("During a migration, leave the MX records as they are until the mailboxes have moved.")
	if v.setup.stated.Gateway == "" {
		remedy = remedy.Then(checks.Fixf(`If %s is a gateway that passes mail on, set "mail_gateway: %[1]s" in the configuration (-c).`, exchanger))
	}
	return remedy.Then(
		v.withMXRecord(checks.Fixf("If the records are left over from the registrar or a former provider, replace them on the DNS server."), domain))
}

// judgeSPFCoverage takes the finding that the SPF record of domain is valid. It returns a warning in its place if the
// record does not allow an address from which the single server will send. After the installation, dns.outgoing does that.
func (v probingNode) judgeSPFCoverage(domain string, valid checks.Finding) checks.Finding {
	// In an internal zone, the terms "a" and "mx" stand for other addresses than receivers see.
	if v.setup.stated.RelayHost != "" || v.seesInternalZone(domain) || v.resolvesOnlyPrivately(v.setup.mailHostname()) {
		return valid
	}

	answers := v.answersFromDNS()
	texts, _ := answers.values("TXT", domain)
	i := slices.IndexFunc(texts, spfVersionPattern.MatchString)
	if i < 0 || v.waitsForMX(domain, texts[i]) {
		return valid
	}

	for _, address := range v.sendingAddresses() {
		matcher := spfMatcher{answers: answers}
		qualifier, err := matcher.matchRecord(domain, texts[i], parseAddress(address))
		if qualifier == "+" || err != nil {
			continue
		}

		remedy := allowInSPFRemedy(domain, address).
			Then(checks.Fixf("If all mail will leave through a relay, set relay_host in the configuration (-c) instead."))
		finding := spfCheck.Warn(checks.Combine(v.Members...), domain,
			"the SPF record of %s does not allow this server's address %s", domain, address).
			Got("%s", texts[i]).
			Want("%s in the record", spfTermFor(address)).
			WithRemedy(remedy)
		finding = headline.Mark(finding, "SPF does not allow this server", "SPF now allows this server")
		return v.withHowToNameRoles(asConsequenceOf(finding, forwardLookupCheck.Ref(v.setup.server.Name), mxCheck.Ref(domain)))
	}
	return valid
}

// waitsForMX reports whether the SPF record will allow the single server once the MX records lead to it, as dns.mx demands.
func (v probingNode) waitsForMX(domain, record string) bool {
	allowsExchangers := slices.ContainsFunc(strings.Fields(strings.ToLower(record)), func(term string) bool { return term == "mx" || term == "+mx" })
	return allowsExchangers && v.setup.stated.Gateway == "" && v.ownExchanger(domain) == ""
}

// answersFromDNS returns for each question the conclusive answer of the first resolver that has one from DNS.
func (v probingNode) answersFromDNS() answersByQuestion {
	answers := answersByQuestion{}
	for _, resolver := range slices.Backward(v.Members) {
		for _, answer := range resolver.answers {
			if answer.isConclusive() && !resolver.answeredWithoutDNS(*answer) {
				answers[answer.normalized()] = *answer
			}
		}
	}
	return answers
}
