package mail

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/read/mynetworks"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/errortext"
)

// judgeAcceptance returns a finding on whether an MTA accepts mail from its own address.
// The causes are the other mail findings that would explain a refusal. If mail.lookups reports the outage of this
// MTA, the finding is not marked as a second outage, so that it is shown as a consequence.
// The refusals of outside clients may show which table is at fault.
func judgeAcceptance(
	scope checks.Scope, result checks.LocalResult[acceptanceData], causes []checks.FindingRef, lookupsFail bool, refusals failureStreak,
) checks.Finding {
	mta := result.Target.Name
	data, ok := result.Data()
	endpoint := netip.AddrPortFrom(data.Address, smtpPort)

	var finding checks.Finding
	stopped := allMail
	switch {
	case !ok || result.ProbeError() != checks.ProbeError{}:
		return acceptanceCheck.UnknownFromProbe(result, mta)
	case data.ProxyProtocol:
		return acceptanceCheck.Skip(result, mta, "port 25 expects the PROXY protocol, so it cannot be tested directly")
	case !data.Address.IsValid():
		return acceptanceCheck.Skip(result, mta, "the node has only loopback addresses")
	case data.Starting:
		finding = acceptanceCheck.Unknown(result, mta, "Postfix is still starting")
		finding.Units = []string{programs.Postfix.Unit}
		return finding
	case data.Command == "":
		return acceptanceCheck.Pass(result, mta, "Postfix on %s accepts mail from this node", endpoint)

	case data.IsKnownAccount && isUnknownRecipient(data.Refusal):
		finding = acceptanceCheck.Fail(result, mta, "Postfix on %s is refusing mail for an existing account (%s)",
			endpoint, errortext.Quote(data.Refusal)).
			Got("%s in reply to %s", data.Refusal, data.Command).
			Want("250 Ok")
		stopped = incomingMail
	case data.Refusal != "" && !isServerFault(data.Refusal):
		return acceptanceCheck.Skip(result, mta,
			"the test is inconclusive because a Postfix restriction applies to this node: %s", data.Refusal)
	case data.Refusal != "":
		finding = acceptanceCheck.Fail(result, mta,
			"Postfix on %s is refusing mail (%s)", endpoint, errortext.Quote(data.Refusal)).
			Got("%s in reply to %s", data.Refusal, data.Command).
			Want("250 Ok").
			AsOutage()
		if refusals.FailedTable != "" && refusals.Reloaded.IsZero() && delivery.ParseReplyCode(refusals.Reason) == delivery.ParseReplyCode(data.Refusal) {
			finding = finding.WithEvidence("unreadable table", "%s", refusals.FailedTable).
				WithRemedy(refusals.refusalRemedy(scope, mta, programs.MailLog))
		}
	case data.Command == commandConnect:
		finding = acceptanceCheck.Fail(result, mta, "the MTA on %s %s", endpoint, data.Contact).
			Want("an SMTP greeting").
			CausedBy(address.Port(mta, smtpPort))
		finding.Units = []string{programs.Postfix.Unit}
	case data.State == peer.AcceptsButSilent:
		finding = acceptanceCheck.Fail(result, mta, "Postfix on %s is not accepting mail (no reply to %s within %s)",
			endpoint, data.Command, amount.Period(acceptanceTimeout)).
			Want("250 Ok").
			AsOutage()
	default:
		finding = acceptanceCheck.Fail(result, mta, "Postfix on %s is not accepting mail (the session was interrupted at %s)",
			endpoint, data.Command).
			Want("250 Ok")
	}

	// The ports for submission have restrictions of their own, and services.ports tests whether they respond.
	if data.Command != commandConnect && len(stopped) == len(allMail) {
		finding = finding.Shows(mailServices{userservice.MailClients}.notSeenAt(mta, "Postfix may refuse their mail too")...)
	}

	finding.Stopped = finding.Stopped && !lookupsFail
	return finding.CausedBy(postfixUnitRef(mta)).CausedBy(causes...).Shows(stopped.brokenAt(mta, "Postfix accepts no mail")...)
}

// isUnknownRecipient reports whether Postfix's reply means that its tables lack the recipient, or the recipient's domain.
func isUnknownRecipient(reply string) bool {
	return strings.Contains(reply, "User unknown") || strings.Contains(reply, "Relay access denied") ||
		delivery.ParseReplyCode(reply).Status == "5.1.1"
}

// isServerFault reports whether an SMTP reply means that the server cannot take mail from anybody.
// Refusals by policy, rate limits, greylisting and a full mailbox do not. Neither does the "450 4.3.2" with which
// postscreen sends a new client away once.
func isServerFault(reply string) bool {
	code := delivery.ParseReplyCode(reply)
	if code.HasSubject(delivery.SubjectPolicy) || code.HasSubject(delivery.SubjectMailbox) || delivery.IsGreylisting(reply) {
		return false
	}
	return code.Code == delivery.ReplyServiceUnavailable || code.Code == delivery.ReplyInsufficientStorage ||
		code.Code == delivery.ReplyLocalError && code.HasSubject(delivery.SubjectMailSystem)
}

// findRefusalCauses returns, for each MTA, the findings that would explain why it turns mail away.
func findRefusalCauses(observations checks.Observations) func(mta string) []checks.FindingRef {
	causesByMTA := map[string][]checks.FindingRef{}

	// These checks also fail for problems that do not keep mail out, so they count only for the right problem.
	for result := range queueProbe.Results(observations) {
		if data, _ := result.Data(); data.isSpoolBroken() {
			causesByMTA[result.Target.Name] = append(causesByMTA[result.Target.Name], queueCheck.Ref(result.Target.Name))
		}
	}
	for result := range mynetworksProbe.Results(observations) {
		if data, _ := result.Data(); slices.ContainsFunc(data.Networks, mynetworks.HasHostBits) {
			causesByMTA[result.Target.Name] = append(causesByMTA[result.Target.Name], openRelayCheck.Ref(result.Target.Name))
		}
	}
	for result := range policyServicesProbe.Results(observations) {
		mta := result.Target.Name
		services, _ := result.Data()
		for _, service := range services {
			causesByMTA[mta] = append(causesByMTA[mta], policyServicesCheck.Ref(checks.ServiceTarget(service.Endpoint, mta)))
		}
	}

	return func(mta string) []checks.FindingRef {
		return append(slices.Clone(causesByMTA[mta]), ldapLookupsCheck.Ref(mta), checks.DataDiskRef(checks.MailQueueData, mta))
	}
}

// nodeUnitsRef returns a reference to the failure that none of Carbonio's services runs on a node.
func nodeUnitsRef(node string) checks.FindingRef { return fault.Ref(checks.ServicesUnitsID, node) }

// postfixUnitRef returns a reference to the finding that Postfix runs on a node.
func postfixUnitRef(node string) checks.FindingRef { return programs.Postfix.Ref(node) }
