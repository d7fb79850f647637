package dns

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// judgePublicNames judges the name in the setting public_name, and the webmail's name in the inventory or LDAP.
func (v probingNode) judgePublicNames() []checks.Finding {
	unobserved := checks.Unobserved(v.Vantage)
	stated := v.setup.stated.PublicName
	webmail, problem := v.topology.WebmailHostname()
	unevaluated := explainUnevaluatedInventoryVariable(v.topology, platform.ComponentProxy, "webmailHostname")

	var findings []checks.Finding
	if stated != "" {
		findings = append(findings, v.judgePublicName(stated))
	}

	switch {
	case stated != "" && (problem != "" || strings.EqualFold(webmail, stated)):
		return findings
	case unevaluated != "":
		return append(findings, webmailNameCheck.Unknown(unobserved, "webmailHostname", "%s", unevaluated))
	case problem != "":
		return append(findings, webmailNameCheck.Skip(unobserved, "webmailHostname", "%s", problem))
	case v.topology.Discovery != nil && isInPrivateDomain(webmail):
		return append(findings, webmailNameCheck.Skip(unobserved, webmail, "%s is for internal use only", webmail))
	}
	return append(findings, v.withWebEntrance(v.judgePublicName(webmail), webmail))
}

// judgePublicName judges whether a name for users resolves to public addresses.
func (v probingNode) judgePublicName(name string) checks.Finding {
	const want = "a public address"
	addRecord := checks.Fixf("On the DNS server, add an A record for %s with the proxy's public address.", name).
		Then(verifyRemedy("A", name))
	if v.setup.server != nil {
		addRecord = v.serverRecordRemedy(name)
	}

	answer, basis, noAnswer := v.unanimousAnswer(webmailNameCheck, name, "A", name)
	switch {
	case noAnswer != nil:
		return *noAnswer

	case answer.addressProblem() != "":
		finding := webmailNameCheck.Fail(basis, name, "%s %s", name, answer.addressProblem()).
			Got("%s", answer.describe()).
			Want("%s", want).
			WithRemedy(addRecord).
			CausedBy(v.forwardLookupCauses(name)...).
			Shows(userservice.Webmail.MayBeAffectedBy("%s has no usable address in DNS", name))
		return v.withExchangerCause(finding, name)

	case v.setup.server != nil && v.resolvesOnlyPrivately(name) && v.resolvesToServer(name) && !v.usesPublicResolvers():
		finding := webmailNameCheck.Skip(basis, name, "%s resolves to this server in an internal zone", name)
		return withNote(finding, internalZoneNote(parentOf(name)))

	case !xslices.All(answer.Values, isPublicAddress):
		queryPublicDNS := checks.Fixf("Look up the name on a machine outside your network. If it resolves to a public "+
			"address there, nothing needs to change.").
			Inspect("getent ahostsv4 %s", name)
		return webmailNameCheck.Warn(basis, name, "%s resolves to an address that is not public", name).
			Got("%s", answer.describe()).
			Want("%s", want).
			WithRemedy(queryPublicDNS)

	// A webmail name may lead to a web proxy, but the stated name is also the one for other mail servers.
	case v.setup.server != nil && name == v.setup.stated.PublicName && !slices.ContainsFunc(answer.Values, v.isServerAddress):
		finding := webmailNameCheck.Warn(basis, name, "%s %s", name, v.describeForeignAddress(answer)).WithRemedy(addRecord)
		return asConsequenceOf(finding, v.forwardLookupCauses(name)...)
	}
	return webmailNameCheck.Pass(basis, name, "%s resolves to %s", name, answer.describe())
}

// withExchangerCause takes a finding about a name without an address. If a single server's MX record points to that
// name, the failure of dns.mx has the same fix, and becomes a possible cause.
func (v probingNode) withExchangerCause(finding checks.Finding, name string) checks.Finding {
	domain := v.setup.publicDomain()
	if v.setup.server == nil || !containsName(v.exchangerNames(domain), name) {
		return finding
	}
	return asConsequenceOf(finding, mxCheck.Ref(domain))
}
