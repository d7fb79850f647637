package dns

// This file judges whether the MX records lead to a single server, and whether SPF allows its address.

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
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

// judgeDestination takes the finding that the MX records of domain are valid. It returns a warning in its place if they
// do not lead to the single server or its gateway.
func (v probingNode) judgeDestination(domain string, answer dnsAnswer, basis checks.Provenance, valid checks.Finding) checks.Finding {
	preferred := preferredExchangers(answer.valuesForFollowUps())
	isGateway := func(name string) bool { return isInDomain(name, v.setup.stated.Gateway) }
	mayBeBehindNAT := func(name string) bool {
		return v.incomingAddress() == "" && isInDomain(name, domain) && !v.resolvesOnlyPrivately(name)
	}

	const maxListed = 2
	listed := english.ListUpTo(preferred, maxListed)
	switch {
	case v.usesPublicResolvers() && xslices.All(preferred, v.resolvesOnlyPrivately):
		return mxCheck.Warn(basis, domain, "mail for %s goes to %s, which has only a private address in public DNS", domain, listed).
			Got("%s", v.describeExchangers(preferred)).
			WithRemedy(checks.Fixf("On the DNS server, put the public address into the A record of %s.", preferred[0]).
				Then(verifyRemedy("A", preferred[0])))

	case slices.ContainsFunc(preferred, v.resolvesToServer), slices.ContainsFunc(preferred, isGateway):
		return valid

	case slices.ContainsFunc(preferred, mayBeBehindNAT):
		// In these cases, another note or dns.forward describes what is not known.
		if v.seesInternalZone(domain) || slices.ContainsFunc(preferred, v.setup.isServer) {
			return valid
		}
		return withNote(valid, fmt.Sprintf("whether %s leads to this server was not checked, because public_address is not set", listed))
	}

	finding := mxCheck.Warn(basis, domain, "mail for %s goes to %s, not to this server", domain, listed).
		Got("%s", v.describeExchangers(preferred)).
		WithRemedy(v.redirectMailRemedy(domain, preferred[0]))
	if slices.ContainsFunc(preferred, v.setup.isServer) {
		finding = asConsequenceOf(finding, forwardLookupCheck.Ref(v.setup.server.Name))
	}
	return v.withHowToNameRoles(finding)
}

func (v probingNode) describeExchangers(names []string) multiline.Text {
	describe := func(name string) string { return name + ": " + strings.Join(v.addressesInDNS(name), ", ") }
	return multiline.Join(xslices.Map(names, describe))
}

// redirectMailRemedy returns the remedy for MX records that lead to another host, with the usual reasons for that.
func (v probingNode) redirectMailRemedy(domain, exchanger string) checks.Remedy {
	if strings.EqualFold(exchanger, v.setup.mailHostname()) {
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
