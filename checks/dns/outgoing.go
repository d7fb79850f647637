package dns

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/x/xslices"
)

// outgoingMailParams describes the mail that an MTA sends, as far as that is known before the probe runs.
type outgoingMailParams struct {
	Domain string `json:"domain"`
	// Addresses is the value of the setting mail_addresses, or a single server's public_address. If it is empty, the MTA's
	// public addresses are used.
	Addresses []string `json:"addresses,omitempty"`
}

// outgoingMailData holds an MTA's HELO name and source addresses, and the DNS records that a receiver checks for them.
type outgoingMailData struct {
	// Relay is Postfix's relayhost. If it is set, receivers see the relay's address and not the MTA's.
	Relay     string   `json:"relay,omitempty"`
	Helo      string   `json:"helo,omitempty"`
	Addresses []string `json:"addresses,omitempty"`
	// Server is the name server that was queried for the records in Answers.
	Server  string      `json:"server,omitempty"`
	Answers []dnsAnswer `json:"answers,omitempty"`
}

func outgoingMailTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[outgoingMailParams], error) {
	domain, ok := mailDomainIfMTA(scope)
	if !ok {
		return nil, nil
	}

	node := scope.Self().Node
	params := outgoingMailParams{Domain: domain, Addresses: senderIPsSetting.Value(scope)}
	if setup := plannedMailSetup(scope); len(params.Addresses) == 0 && setup.isOnlyServer(node) && setup.stated.PublicAddress != "" {
		params.Addresses = []string{setup.stated.PublicAddress}
	}
	return []checks.Target[outgoingMailParams]{{Name: node, Node: node, Ask: params}}, nil
}

// observeOutgoingMail reads the HELO name from Postfix, and records how the first working name server answers the
// queries that a receiving mail server would make.
func observeOutgoingMail(
	ctx context.Context, host checks.Host, target checks.Target[outgoingMailParams],
) (outgoingMailData, error) {
	postfix, err := carbonio.PostfixParameters(ctx, host, "relayhost", "smtp_helo_name")
	if err != nil {
		return outgoingMailData{}, err
	}
	data := outgoingMailData{Relay: postfix["relayhost"], Helo: postfix["smtp_helo_name"], Addresses: target.Ask.Addresses}

	conf, err := readResolvConf(host)
	if err != nil {
		return data, err
	}
	if len(data.Addresses) == 0 {
		data.Addresses = xslices.Filter(listInterfaceAddresses(host), isPublicAddress)
	}
	if data.Relay != "" || len(data.Addresses) == 0 {
		return data, nil
	}

	questions := []dnsQuestion{{"TXT", target.Ask.Domain}}
	for _, address := range data.Addresses {
		questions = append(questions, dnsQuestion{"PTR", address})
	}
	addresses := data.Addresses
	newFollowUps := func() followUpFunc { return mailReceiverFollowUps(addresses) }

	for result := range queryEachServer(ctx, host.Network, conf.serversBehindStub(), questions, newFollowUps) {
		data.Server, data.Answers = result.server, result.answers
		if result.err != nil || slices.ContainsFunc(data.Answers, dnsAnswer.isConclusive) {
			return data, result.err
		}
	}
	return data, nil
}

// mailReceiverFollowUps returns a function that yields the follow-up queries that a receiving mail server makes for mail
// from the given addresses: the forward lookup of each PTR name, and the records that SPF refers to.
func mailReceiverFollowUps(addresses []string) followUpFunc {
	planner := newFollowUpPlanner(nil)
	sendsOverIPv6 := slices.ContainsFunc(addresses, func(address string) bool { return parseAddress(address).Is6() })

	return func(answer dnsAnswer) []dnsQuestion {
		var questions []dnsQuestion
		if answer.Type == "PTR" {
			for _, name := range answer.valuesForFollowUps() {
				questions = append(questions, dnsQuestion{addressRecordType(parseAddress(answer.Name)), name})
			}
			return questions
		}

		for _, question := range planner.followUps(answer) {
			questions = append(questions, question)
			if sendsOverIPv6 && question.Type == "A" {
				questions = append(questions, dnsQuestion{"AAAA", question.Name})
			}
		}
		return questions
	}
}

// addressRecordType returns "A" or "AAAA", whichever a receiver compares with the sender's address (RFC 7208 §5).
func addressRecordType(address netip.Addr) string {
	if address.Is6() {
		return "AAAA"
	}
	return "A"
}

// answersByQuestion holds the answers of one server by their normalized question.
type answersByQuestion map[dnsQuestion]dnsAnswer

// values returns the values for a question, and whether it got a conclusive answer.
func (a answersByQuestion) values(recordType, name string) ([]string, bool) {
	answer := a[dnsQuestion{recordType, name}.normalized()]
	return answer.Values, answer.isConclusive()
}

// findPrivatePTRName returns a name in the PTR records of address that has only private addresses, or "".
func (a answersByQuestion) findPrivatePTRName(address string) string {
	names, _ := a.values("PTR", address)
	for _, name := range names {
		if addresses, _ := a.values("A", name); len(addresses) > 0 && xslices.All(addresses, isPrivateAddress) {
			return name
		}
	}
	return ""
}

// An outgoingMailContext is what the judge knows about an MTA apart from its probe of outgoing mail.
type outgoingMailContext struct {
	// statedRelay is the value of the setting relay_host.
	statedRelay    string
	isSingleServer bool
	// seesInternalZone is set if the MTA's resolvers have other records for the mail domain than receivers see.
	seesInternalZone bool
}

// judgeOutgoingMail returns a finding for each address that an MTA sends from, judged as a receiving mail server would
// judge it.
func judgeOutgoingMail(scope checks.Scope, result outgoingMailResult, known outgoingMailContext) []checks.Finding {
	data, ok := result.Data()
	mta := result.Target.Name
	switch {
	case !ok || result.ProbeError() != checks.ProbeError{}:
		return []checks.Finding{outgoingMailCheck.UnknownFromProbe(result, mta)}
	case data.Relay != "" || known.statedRelay != "":
		return []checks.Finding{outgoingMailCheck.Skip(result, mta,
			"%s sends mail through the relay %s, so receivers see the relay's address",
			mta, checks.TruncateErrorDetail(cmp.Or(data.Relay, known.statedRelay)))}
	case len(data.Addresses) == 0:
		return []checks.Finding{outgoingMailCheck.Skip(result, mta,
			"%s has no public address, and mail_addresses is not set", mta)}
	}

	answers := answersByQuestion{}
	hasLocalAnswer := false
	for _, answer := range data.Answers {
		if answer.IsLocal && isLoopbackAddress(data.Server) {
			hasLocalAnswer = true
		} else {
			answers[answer.normalized()] = answer
		}
	}

	var findings []checks.Finding
	for _, address := range data.Addresses {
		finding := judgeSenderName(scope, result, answers, data.Helo, address)
		switch internalName := answers.findPrivatePTRName(address); {
		case internalName != "" && !slices.Contains(publicResolvers, data.Server):
			finding = withNote(outgoingMailCheck.Skip(result, address,
				"the PTR record of %s is %s, whose public records are hidden by an internal zone", address, internalName),
				internalZoneNote(parentOf(internalName)))
		case finding.Status == checks.Pass && known.seesInternalZone && judgeSenderSPF(result, answers, address).Status != checks.Pass:
			domain := result.Target.Ask.Domain
			finding = withNote(outgoingMailCheck.Skip(result, address,
				"the PTR record of %s is correct, but an internal zone hides the public SPF record", address), internalZoneNote(domain))
		case finding.Status == checks.Pass || finding.Status == checks.Warn && !known.seesInternalZone:
			if spfFinding := judgeSenderSPF(result, answers, address); spfFinding.Status != checks.Pass {
				finding = spfFinding
			}
		}
		if finding.Status == checks.Unknown && hasLocalAnswer && known.isSingleServer {
			finding = outgoingMailCheck.Skip(result, address, localAnswerSkipReason, "the records of "+address)
		}
		findings = append(findings, finding)
	}
	return findings
}

// judgeSenderName judges whether address has a PTR name that resolves back to it and equals the MTA's HELO name.
func judgeSenderName(scope checks.Scope, result outgoingMailResult, answers answersByQuestion, helo, address string) checks.Finding {
	ptrNames, ok := answers.values("PTR", address)
	if !ok {
		return outgoingMailCheck.Unknown(result, address, "the PTR record of %s could not be looked up", address).
			CausedBy(checks.ResolversRef(result.Vantage))
	}

	recordType := addressRecordType(parseAddress(address))
	var confirmed []string
	unresolved := ""
	for _, name := range ptrNames {
		addresses, ok := answers.values(recordType, name)
		if !ok {
			unresolved = name
		}
		if slices.Contains(addresses, parseAddress(address).String()) {
			confirmed = append(confirmed, name)
		}
	}

	mta := result.Target.Name
	setPTR := checks.Fixf("Ask the provider that assigned the address to set the PTR record of %s to %s.", address, helo).
		Then(verifyRemedy("PTR", address))
	switch {
	case len(ptrNames) == 0:
		finding := outgoingMailCheck.Fail(result, address,
			"the sending address %s has no PTR record, so many servers reject its mail", address).
			WithRemedy(setPTR)
		return headline.Mark(finding, "the sending address has no PTR record", "the sending address has a valid PTR")

	case len(confirmed) == 0 && unresolved != "":
		return outgoingMailCheck.Unknown(result, address,
			"the PTR record of %s is %s, but that name could not be looked up", address, unresolved)

	case len(confirmed) == 0:
		finding := outgoingMailCheck.Fail(result, address,
			"the PTR record of the sending address %s is %s, but that name does not resolve to the address, so "+
				"many servers reject mail from it",
			address, strings.Join(ptrNames, ", ")).
			Want("an %s record that maps the name to the sending address", recordType).
			WithRemedy(setPTR)
		return headline.Mark(finding, "the sending address has a wrong PTR", "the sending address has a valid PTR")

	case !containsName(confirmed, helo):
		return outgoingMailCheck.Warn(result, address,
			"%s uses the HELO name %s, but the PTR record of %s is %s, so some servers reject its mail",
			mta, helo, address, confirmed[0]).
			WithRemedy(checks.Fixf("Set the MTA's HELO name to the name in the PTR record.").
				Then(apply.On(scope, mta).Set(apply.HeloName, confirmed[0])))
	}
	return outgoingMailCheck.Pass(result, address,
		"the PTR record for %s matches the HELO name of %s (%s), and SPF allows the address", address, mta, helo)
}

// judgeSenderSPF judges whether the domain's SPF record allows mail from address.
// Problems of the record itself are left to the check dns.spf.
func judgeSenderSPF(result outgoingMailResult, answers answersByQuestion, address string) checks.Finding {
	domain := result.Target.Ask.Domain
	unknown := outgoingMailCheck.Unknown(result, address, "could not check whether SPF allows %s", address).
		CausedBy(spfCheck.Ref(domain))

	texts, ok := answers.values("TXT", domain)
	records := xslices.Filter(texts, spfVersionPattern.MatchString)
	if !ok || len(records) != 1 {
		return unknown
	}

	matcher := spfMatcher{answers: answers}
	qualifier, err := matcher.matchRecord(domain, records[0], parseAddress(address))
	if qualifier == "+" {
		return outgoingMailCheck.Pass(result, address, "SPF allows %s", address)
	}
	if err != nil {
		return unknown.Got("%s", err)
	}

	finding := chooseFailOrWarn(outgoingMailCheck, qualifier == "-")(result, address,
		"the SPF record of %s does not allow the sending address %s", domain, address).
		Got("%s", records[0]).
		Want("%s in the record", spfTermFor(address)).
		WithRemedy(allowInSPFRemedy(domain, address))
	return headline.Mark(finding, "SPF does not allow this server", "SPF now allows this server")
}
