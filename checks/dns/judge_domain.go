package dns

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// judgeMailDomain judges the MX, SPF and DMARC records of each mail domain.
func (v probingNode) judgeMailDomain() []checks.Finding {
	domainChecks := []*checks.Check{mxCheck, spfCheck, dmarcCheck}
	reportAll := func(target string, report func(*checks.Check, checks.Basis, string, string, ...any) checks.Finding, reason string) []checks.Finding {
		return xslices.Map(domainChecks, func(check *checks.Check) checks.Finding {
			return report(check, checks.Unobserved(v.Vantage), target, "%s", reason)
		})
	}

	if reason := v.setup.explainUnevaluatedDomain(); reason != "" {
		return reportAll(unknownDomainTarget, (*checks.Check).Unknown, reason)
	}

	// A domain from the hostname keeps its results even if it is not the mail domain, because a waiver may name it.
	ofHostname := v.topology.MailDomain()
	if v.setup.publicDomain() == "" {
		target := unknownDomainTarget
		if v.setup.domain.Value == "" && canBePublicName(ofHostname) {
			target = ofHostname
		}

		findings := reportAll(target, (*checks.Check).Skip, v.setup.explainMissingDomain())
		if v.topology.Inventory != nil {
			remedy := checks.Fixf("Set default_domain in the [masterDirectoryServers:vars] section of the inventory.")
			findings = xslices.Map(findings, func(f checks.Finding) checks.Finding { return f.WithRemedy(remedy) })
		}
		return findings
	}

	var findings []checks.Finding
	if v.setup.domain.Origin == fromDNS {
		findings = reportAll(ofHostname, (*checks.Check).Skip, "the mail domain is "+v.setup.domain.Value)
	}
	for _, domain := range v.setup.publicDomains() {
		for _, finding := range v.judgeDomainRecords(domain) {
			// LDAP may also hold a domain that is parked, or whose mail has not been moved here yet.
			if finding.Status == checks.Fail && domain != v.setup.domain.Value && domain != v.topology.MailDomain() {
				finding.Status = checks.Warn
				finding.Effects = nil
			}
			findings = append(findings, finding)
		}
	}
	return findings
}

// unknownDomainTarget is the target of a finding about a mail domain that is not known or cannot be looked up.
const unknownDomainTarget = "mail domain"

// judgeDomainRecords judges the MX, SPF and DMARC records of one domain.
func (v probingNode) judgeDomainRecords(domain string) []checks.Finding {
	mx := withDefaultRemedy(v.judgeMX(domain), v.mxRemedy(domain))
	spf, dmarc := v.withoutInternalResolvers().judgePolicyRecords(domain)

	// Before the installation, there is no service that could have stopped.
	if v.isBeforeServerInstallation() {
		mx.Effects = nil
	}
	// aboutGuessedDomain makes the other two consequences of a missing MX record, so its fix must include theirs.
	if v.setup.domain.IsInferred && mx.Status == checks.Fail && v.hasNoRecord("MX", domain) {
		for _, policy := range xslices.Filter([]checks.Finding{spf, dmarc}, isProblem) {
			mx = mx.WithRemedy(mx.Remedy.Then(policy.Remedy[:min(1, len(policy.Remedy))]))
		}
	}
	// The fix of an MX record names the host.
	if !v.setup.domain.IsInferred && v.setup.stated.PublicName == "" && !v.doesNotExist(domain) {
		mx = v.dependingOnHostname(mx)
	}

	findings := []checks.Finding{mx, spf, dmarc}
	for i := range findings {
		if v.seesInternalZone(domain) {
			findings[i] = withNote(findings[i], internalZoneNote(domain))
		}
		if v.setup.domain.IsInferred {
			findings[i] = v.dependingOnHostname(v.aboutGuessedDomain(findings[i], domain))
		}
	}
	return findings
}

// judgePolicyRecords judges the SPF and DMARC records of one domain.
func (v probingNode) judgePolicyRecords(domain string) (spf, dmarc checks.Finding) {
	spf = withDefaultRemedy(v.judgePolicyRecord(spfRecordKind, domain, "v=spf1 …", domain), v.spfRemedy(domain))
	if spf.Status == checks.Pass && v.isBeforeServerInstallation() {
		spf = v.judgeSPFCoverage(domain, spf)
	}

	wantDMARC := "v=DMARC1; p=… in a TXT record of _dmarc." + domain
	dmarc = v.judgePolicyRecord(dmarcRecordKind, domain, wantDMARC, dmarcRecordNames(domain)...)
	return spf, withDefaultRemedy(dmarc, dmarcRemedy(domain))
}

// aboutGuessedDomain returns the finding with a remedy that names the guess: first if nothing confirms it, otherwise last.
// If the domain has no MX record, it is probably not the mail domain, so its other records are no problems of their own.
func (v probingNode) aboutGuessedDomain(finding checks.Finding, domain string) checks.Finding {
	if !isProblem(finding) {
		return finding
	}

	if finding.Check != mxCheck && v.hasNoRecord("MX", domain) {
		finding = asConsequenceOf(finding, mxCheck.Ref(domain))
	}
	if v.isConfirmedByMX(domain) {
		return finding.WithRemedy(finding.Remedy.Then(checks.Fixf("The mail domain %s is a guess from the hostname; --domain names another.", domain)))
	}
	return finding.WithRemedy(v.confirmGuessRemedy(domain).Then(finding.Remedy))
}

// isConfirmedByMX reports whether an MX record of domain has the single server's name or address.
func (v probingNode) isConfirmedByMX(domain string) bool {
	return v.setup.server != nil && (v.ownExchanger(domain) != "" || slices.ContainsFunc(v.exchangerNames(domain), v.setup.isServer))
}

// withDefaultRemedy returns the finding, with the remedy if it is a failure or a warning that has none.
func withDefaultRemedy(finding checks.Finding, remedy checks.Remedy) checks.Finding {
	if isProblem(finding) && len(finding.Remedy) == 0 {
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
			Want("the same answer from every resolver").
			WithRemedy(checks.Fixf("If the record has just changed, wait until the old one has expired. Otherwise use %s to "+
				"configure only resolvers that have the same zone, for example only the internal ones.", networkTool).
				InspectHere("%s", showResolvers))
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
		finding := mxCheck.Fail(basis, domain, "the mail domain %s does not exist in DNS (NXDOMAIN)", domain).
			Want("an MX record").
			WithRemedy(checks.Fixf("Check the spelling of %s. If it is right, register or renew the domain, and create its DNS zone.", domain).
				Inspect("%s", lookupCommand("SOA", domain))).
			Shows(userservice.IncomingMail.Broken("%s does not exist in DNS", domain))
		return headline.Mark(finding, "a mail domain does not exist in DNS", "the mail domain is now in DNS")
	case len(answer.Values) == 0 && v.seesInternalZone(domain):
		return mxCheck.Skip(basis, domain, notInInternalZoneReason, domain, "MX")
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

	valid := mxCheck.Pass(basis, domain, "mail for %s goes to %s", domain, checks.JoinTexts(messages, ", ")).Got("%s", records)
	return v.judgeDestination(domain, answer, basis, valid)
}

const notInInternalZoneReason = "the internal zone of %s has no %s record, and public DNS was not seen"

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
		return mxCheck.Fail(basis, domain, "the MX record for %s points to the address %s instead of a hostname", domain, name)
	case noAnswer != nil:
		return *noAnswer
	}

	evidence := name + ": " + answer.describe()
	switch {
	case answer.addressProblem() != "":
		return mxCheck.Fail(basis, domain, "the MX host for %s, %s, %s", domain, name, answer.addressProblem()).
			Got("%s", evidence).
			Want("an A record").
			WithRemedy(v.unresolvedExchangerRemedy(domain, name)).
			CausedBy(v.forwardLookupCauses(name)...)
	case len(answer.Aliases) > 0:
		finding := mxCheck.Warn(basis, domain,
			"the MX host for %s, %s, is an alias, which some mail servers reject", domain, name).
			Got("%s", evidence).
			Want("an A record instead of a CNAME").
			WithRemedy(v.aliasedExchangerRemedy(domain, name, answer))
		// If the alias of a node leads to a wrong address, that address must not go into the A record.
		return asConsequenceOf(finding, v.forwardLookupCauses(name)...)
	case !slices.ContainsFunc(answer.Values, isPublicAddress):
		return mxCheck.Pass(basis, domain, "%s (%s in internal DNS)", name, answer.describe())
	}
	return mxCheck.Pass(basis, domain, "%s (%s)", name, answer.describe())
}

// unresolvedExchangerRemedy returns the remedy for a mail exchanger without an address. It advises an A record only for
// a name of the platform, because any other name is as likely to be a mistake in the MX record.
func (v probingNode) unresolvedExchangerRemedy(domain, name string) checks.Remedy {
	if v.setup.isServer(name) || v.setup.server != nil && strings.EqualFold(name, v.setup.publicName.Value) {
		return v.serverRecordRemedy(name)
	}
	if _, isNode := v.topology.Node(name); isNode {
		return checks.Fixf("On the DNS server, add an A record for %s.", name).Then(verifyRemedy("A", name))
	}
	return v.withMXRecord(checks.Fixf("If %s is the right name, give it an A record. Otherwise correct the MX record on the DNS server.", name), domain)
}

// aliasedExchangerRemedy returns the remedy for a mail exchanger whose name is an alias. The A records keep the addresses to
// which the alias leads.
func (v probingNode) aliasedExchangerRemedy(domain, name string, answer dnsAnswer) checks.Remedy {
	records := xslices.Map(answer.Values, func(address string) shell.Command { return shell.Commandf("# %s. IN A %s", name, address) })
	remedy := checks.Fixf("On the DNS server, replace the CNAME record of %s with the following A record.", name).
		Run("%s", shell.Lines(records...)).AsText()

	if _, isNode := v.topology.Node(name); !isNode && !isInDomain(name, domain) {
		canonical := answer.Aliases[len(answer.Aliases)-1]
		remedy = remedy.Then(checks.Fixf("If %s is not yours, point the MX record to %s instead.", name, canonical))
	}
	return remedy.Then(verifyRemedy("A", name))
}

// exchangerNames returns the sorted host names in the MX records of domain, from all resolvers.
func (v probingNode) exchangerNames(domain string) []string {
	replies, _ := v.repliesTo("MX", domain)

	var names []string
	for _, reply := range replies {
		names = append(names, xslices.Map(reply.valuesForFollowUps(), hostnameOfMXValue)...)
	}
	return xslices.SortedUnique(names)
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
	// mistake was found, the second result is any question of the record that DNS did not answer. Both results are empty
	// if the record is valid.
	evaluate func(v probingNode, domain, record string) (problem checks.Text, unresolved dnsQuestion)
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
		evaluate: func(_ probingNode, _, record string) (checks.Text, dnsQuestion) {
			return checks.Textf("%s", findDMARCProblem(record)), dnsQuestion{}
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

		evidence := multiline.Join(records)
		if len(records) > 1 {
			return check.Warn(basis, domain,
				"%s has %d %s records, so receivers ignore all of them", name, len(records), kind.label).
				Got("%s", evidence).
				Want("one record")
		}

		problem, unresolved := kind.evaluate(v, name, records[0])
		switch {
		case problem.String() != "":
			return check.Warn(basis, domain, "the %s record of %s %s", kind.label, strings.TrimPrefix(name, "_dmarc."), problem).Got("%s", evidence)
		case v.resolvesFromHostsFile(unresolved.Type, unresolved.Name):
			subject := fmt.Sprintf("the %s record's reference to %s", kind.label, unresolved.Name)
			return v.unansweredFinding(check, domain, unresolved, subject).Got("%s", evidence)
		case unresolved.Name != "":
			return check.Unknown(basis, domain,
				"the %s record of %s refers to %s, which could not be looked up", kind.label, name, unresolved.Name).
				Got("%s", evidence)
		}
		return check.Pass(basis, domain, "%s has one %s record (%s)", name, kind.label, evidence).Got("%s", evidence)
	}

	basis := checks.Combine(v.Members...)
	switch {
	case v.doesNotExist(domain):
		return check.Skip(basis, domain, "%s does not exist in DNS", domain)
	case v.seesInternalZone(domain):
		skip := check.Skip(basis, domain, notInInternalZoneReason, domain, kind.label)
		skip.Marks.SetReminder(mark.Reminder{
			Name:   kind.label,
			Reason: "split DNS",
			Hint:   shell.Commandf("dig @1.1.1.1 TXT %s", names[0]).String(),
		})
		return skip
	}
	return check.Warn(basis, domain, "%s has no %s record", domain, kind.label).Want("%s", want)
}
