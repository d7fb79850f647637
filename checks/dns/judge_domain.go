package dns

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/lazyregexp"
	"carbonio-check/internal/userservice"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// judgeMailDomain judges the MX, SPF and DMARC records of each mail domain.
func (v probingNode) judgeMailDomain() []checks.Finding {
	domainChecks := []*checks.Check{mxCheck, spfCheck, dmarcCheck}
	if reason := explainUnevaluatedInventoryVariable(v.topology, platform.ComponentDirectory, "default_domain"); reason != "" {
		return xslices.Map(domainChecks, func(check *checks.Check) checks.Finding {
			return check.Unknown(checks.Unobserved(v.Vantage), "mail domain", "%s", reason)
		})
	}

	if _, problem := mailDomain(v.topology); problem != "" {
		var remedy checks.Remedy
		if v.topology.Inventory != nil {
			remedy = checks.Fixf("Set default_domain in the [masterDirectoryServers:vars] section of the inventory.")
		}
		return xslices.Map(domainChecks, func(check *checks.Check) checks.Finding {
			return check.Skip(checks.Unobserved(v.Vantage), "mail domain", "%s", problem).WithRemedy(remedy)
		})
	}

	var findings []checks.Finding
	for _, domain := range publicMailDomains(v.topology) {
		for _, finding := range v.judgeDomainRecords(domain) {
			// LDAP may also hold a domain that is parked, or whose mail has not been moved here yet.
			if finding.Status == checks.Fail && domain != v.topology.MailDomain() {
				finding.Status = checks.Warn
				finding.Effects = nil
			}
			findings = append(findings, finding)
		}
	}
	return findings
}

// judgeDomainRecords judges the MX, SPF and DMARC records of one domain.
func (v probingNode) judgeDomainRecords(domain string) []checks.Finding {
	wantDMARC := "v=DMARC1; p=… in a TXT record of _dmarc." + domain
	return []checks.Finding{
		withRemedyIfProblem(v.judgeMX(domain), mxRemedy(domain)),
		withRemedyIfProblem(v.judgePolicyRecord(spfRecordKind, domain, "v=spf1 …", domain), spfRemedy(domain)),
		withRemedyIfProblem(v.judgePolicyRecord(dmarcRecordKind, domain, wantDMARC, dmarcRecordNames(domain)...),
			dmarcRemedy(domain)),
	}
}

// withRemedyIfProblem returns the finding, with the remedy if it is a failure or a warning.
func withRemedyIfProblem(finding checks.Finding, remedy checks.Remedy) checks.Finding {
	if finding.Status == checks.Fail || finding.Status == checks.Warn {
		return finding.WithRemedy(remedy)
	}
	return finding
}

// unanimousAnswer returns the DNS answer on which the resolvers agree. Resolvers whose lookup failed are ignored. If no
// resolver answered, the resolvers disagree, or the answer has more records than were stored, it instead returns a
// finding of the given check that says so.
func (v probingNode) unanimousAnswer(
	check *checks.Check, target, recordType, name string,
) (dnsAnswer, checks.Provenance, *checks.Finding) {
	replies, basis := v.repliesTo(recordType, name)
	basis = basis.AcceptPartial() // One resolver's reply is enough evidence.
	conclusive := xslices.Filter(replies, resolverReply.isConclusive)

	var finding checks.Finding
	switch {
	case len(conclusive) == 0:
		finding = v.unansweredFinding(check, target, dnsQuestion{recordType, name}, "the "+recordType+" record of "+name)
		if len(replies) > 0 {
			finding = finding.Got("%s", formatReplies(replies))
		}
	case conclusive[0].OmittedValues > 0:
		finding = check.Unknown(basis, target,
			"%s has too many %s records, so %d of them could not be checked", name, recordType, conclusive[0].OmittedValues)
	case firstDifferingReply(conclusive) > 0:
		finding = check.Warn(basis, target, "the resolvers disagree about the %s record of %s", recordType, name).
			Got("%s", formatReplies(conclusive)).
			Want("the same answer from every resolver")
	default:
		return conclusive[0].dnsAnswer, basis, nil
	}
	return dnsAnswer{}, basis, &finding
}

// judgeMX judges the MX records of domain. With several exchangers, it reports the one with the worst status.
func (v probingNode) judgeMX(domain string) checks.Finding {
	answer, basis, noAnswer := v.unanimousAnswer(mxCheck, domain, "MX", domain)
	switch {
	case noAnswer != nil:
		return *noAnswer
	case answer.Rcode == "NXDOMAIN":
		return mxCheck.Fail(basis, domain, "the mail domain %s does not exist in DNS (NXDOMAIN)", domain).
			Want("an MX record").
			Shows(userservice.IncomingMail.Broken("%s does not exist in DNS", domain))
	case len(answer.Values) == 0:
		return mxCheck.Fail(basis, domain, "%s has no MX record", domain).
			Got("%s", answer.describe()).
			Want("an MX record").
			Shows(userservice.IncomingMail.MayBeAffectedBy("%s has no MX record", domain))
	}

	var worst checks.Finding
	var messages []checks.Text
	failures := 0
	for _, value := range answer.valuesForFollowUps() {
		finding := v.judgeExchanger(domain, hostnameOfMXValue(value), len(answer.Values) == 1)
		messages = append(messages, finding.Message)
		if finding.Status == checks.Fail {
			failures++
		}
		if slices.Index(checks.Statuses, finding.Status) > slices.Index(checks.Statuses, worst.Status) {
			worst = finding
		}
	}

	switch {
	case failures == len(answer.Values):
		worst = worst.Shows(userservice.IncomingMail.Broken("no MX record of %s leads to a server", domain))
	case failures > 0:
		worst = worst.Shows(userservice.IncomingMail.Degraded("an MX record of %s leads to no server", domain))
	}

	records := strings.Join(answer.Values, ", ")
	if worst.Status != checks.Pass {
		return worst.WithEvidence("MX", "%s", records)
	}
	return mxCheck.Pass(basis, domain, "mail for %s goes to %s", domain, checks.JoinTexts(messages, ", ")).
		Got("%s", records)
}

// judgeExchanger judges one mail exchanger that the domain's MX records name. An exchanger with a private address
// passes for two reasons: the setup program carbonio-bootstrap expects the exchanger to be a platform node, and the
// public DNS may return a different address.
func (v probingNode) judgeExchanger(domain, name string, isOnlyRecord bool) checks.Finding {
	answer, basis, noAnswer := v.unanimousAnswer(mxCheck, domain, "A", name)
	switch {
	case name == "." && !isOnlyRecord:
		return mxCheck.Fail(basis, domain,
			"%s has both a null MX (RFC 7505) and other MX records, so some senders will not deliver mail", domain)
	case name == ".":
		return mxCheck.Fail(basis, domain, "the MX record of %s declares that the domain accepts no mail (RFC 7505)", domain)
	case isAddress(name):
		return mxCheck.Fail(basis, domain, "the MX record of %s is the address %s, but it must be a hostname", domain, name)
	case noAnswer != nil:
		return *noAnswer
	}

	evidence := name + ": " + answer.describe()
	switch {
	case answer.addressProblem() != "":
		return mxCheck.Fail(basis, domain, "the mail exchanger %s of %s %s", name, domain, answer.addressProblem()).
			Got("%s", evidence).
			Want("an A record")
	case len(answer.Aliases) > 0:
		return mxCheck.Warn(basis, domain,
			"the mail exchanger %s of %s is an alias, which some mail servers reject", name, domain).
			Got("%s", evidence).
			Want("an A record instead of a CNAME")
	case !slices.ContainsFunc(answer.Values, isPublicAddress):
		return mxCheck.Pass(basis, domain, "%s (%s in internal DNS)", name, answer.describe())
	}
	return mxCheck.Pass(basis, domain, "%s (%s)", name, answer.describe())
}

// exchangerNames returns the sorted host names in the mail domain's MX records, from all resolvers.
func (v probingNode) exchangerNames() []string {
	domain, _ := mailDomain(v.topology)
	replies, _ := v.repliesTo("MX", domain)

	var names []string
	for _, reply := range replies {
		names = append(names, xslices.Map(reply.valuesForFollowUps(), hostnameOfMXValue)...)
	}
	return xslices.SortedUnique(names)
}

// judgeWebmailName judges whether the webmail's public name resolves to public addresses.
func (v probingNode) judgeWebmailName() checks.Finding {
	if reason := explainUnevaluatedInventoryVariable(v.topology, platform.ComponentProxy, "webmailHostname"); reason != "" {
		return webmailNameCheck.Unknown(checks.Unobserved(v.Vantage), "webmailHostname", "%s", reason)
	}
	name, problem := v.topology.WebmailHostname()
	if problem != "" {
		return webmailNameCheck.Skip(checks.Unobserved(v.Vantage), "webmailHostname", "%s", problem)
	}

	if v.topology.Discovery != nil && isInPrivateDomain(name) {
		return webmailNameCheck.Skip(checks.Unobserved(v.Vantage), name, "%s is for internal use only", name)
	}

	const want = "a public address"
	addRecord := checks.Fixf("On the DNS server, add an A record for %s with the proxy's public address.", name).
		Then(verifyRemedy("A", name))

	answer, basis, noAnswer := v.unanimousAnswer(webmailNameCheck, name, "A", name)
	switch {
	case noAnswer != nil && noAnswer.Status == checks.Warn:
		return noAnswer.WithRemedy(addRecord)

	case noAnswer != nil:
		return *noAnswer

	case answer.addressProblem() != "":
		return webmailNameCheck.Fail(basis, name, "%s %s", name, answer.addressProblem()).
			Got("%s", answer.describe()).
			Want("%s", want).
			WithRemedy(addRecord).
			CausedBy(v.forwardLookupCauses(name)...).
			Shows(userservice.Webmail.MayBeAffectedBy("%s does not resolve", name))

	case !xslices.All(answer.Values, isPublicAddress):
		queryPublicDNS := checks.Fixf("Look up the name on a machine outside your network. If it resolves to a public "+
			"address there, nothing needs to change.").
			Run("getent ahostsv4 %s", name)
		return webmailNameCheck.Warn(basis, name, "on this node, %s resolves to an address that is not public", name).
			Got("%s", answer.describe()).
			Want("%s", want).
			WithRemedy(queryPublicDNS.Repeatable())
	}
	return webmailNameCheck.Pass(basis, name, "%s resolves to %s", name, answer.describe())
}

// forwardLookupCauses returns a reference to the finding on the A record of name, if that is the name of a node.
func (v probingNode) forwardLookupCauses(name string) []checks.FindingRef {
	if node, isNode := v.topology.Node(name); isNode {
		return []checks.FindingRef{forwardLookupCheck.Ref(node.Name)}
	}
	return nil
}

// A mailPolicyRecordKind describes SPF or DMARC: a TXT record of which the mail domain must have exactly one.
type mailPolicyRecordKind struct {
	check *checks.Check
	label string
	// versionPattern matches the version tag with which a record of this kind begins.
	versionPattern *lazyregexp.Regexp
	// evaluate validates a domain's SPF or DMARC record. The first result describes a mistake in the record. If no
	// mistake was found, the second result is any name in the record whose lookup failed. Both results are empty if the
	// record is valid.
	evaluate func(v probingNode, domain, record string) (problem checks.Text, unresolved string)
}

var (
	spfRecordKind = mailPolicyRecordKind{
		check:          spfCheck,
		label:          "SPF",
		versionPattern: spfVersionPattern,
		evaluate:       probingNode.evaluateSPF,
	}
	dmarcRecordKind = mailPolicyRecordKind{
		check:          dmarcCheck,
		label:          "DMARC",
		versionPattern: dmarcVersionPattern,
		evaluate: func(_ probingNode, _, record string) (checks.Text, string) {
			return checks.Textf("%s", findDMARCProblem(record)), ""
		},
	}
)

// judgePolicyRecord judges the SPF or DMARC record at the first of the given DNS names that has such a record.
// There are several names for DMARC, because its policy may be inherited from a parent domain.
func (v probingNode) judgePolicyRecord(kind mailPolicyRecordKind, domain, want string, names ...string) checks.Finding {
	check := kind.check
	for _, name := range names {
		answer, basis, noAnswer := v.unanimousAnswer(check, domain, "TXT", name)
		if noAnswer != nil {
			return *noAnswer
		}
		records := xslices.Filter(answer.Values, kind.versionPattern.MatchString)
		if len(records) == 0 {
			continue
		}

		evidence := strings.Join(records, "\n")
		if len(records) > 1 {
			return check.Warn(basis, domain,
				"%s has %d %s records, so receivers ignore all of them", name, len(records), kind.label).
				Got("%s", evidence).
				Want("one record")
		}

		problem, unresolved := kind.evaluate(v, name, records[0])
		if problem.String() != "" {
			return check.Warn(basis, domain, "the %s record of %s %s", kind.label, name, problem).Got("%s", evidence)
		}
		if unresolved != "" {
			return check.Unknown(basis, domain,
				"the %s record of %s refers to %s, which could not be looked up", kind.label, name, unresolved).
				Got("%s", evidence)
		}
		return check.Pass(basis, domain, "%s has one %s record", name, kind.label).Got("%s", evidence)
	}
	return check.Warn(checks.Combine(v.Members...), domain, "%s has no %s record", domain, kind.label).Want("%s", want)
}
