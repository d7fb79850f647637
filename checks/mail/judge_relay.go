package mail

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/read/mynetworks"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/traffic/postfixlog"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/x/xslices"
)

// rfc5737ExampleAddresses are reserved by RFC 5737 and belong to no real network.
// If Postfix's mynetworks includes one of them, it is so wide that it lets outsiders relay mail.
var rfc5737ExampleAddresses = []netip.Addr{
	netip.MustParseAddr("192.0.2.1"),
	netip.MustParseAddr("198.51.100.1"),
	netip.MustParseAddr("203.0.113.1"),
}

// mynetworksReading names the test of mynetworks among the attempts that end a problem; see [mark.Attempts].
const mynetworksReading = "mynetworks"

// judgeOpenRelays returns findings on whether each MTA lets outsiders relay mail. It judges Postfix's list of trusted
// networks (mynetworks), and the tests in which other nodes tried to relay through the MTA.
// A test is conclusive only if it came from outside mynetworks, because an MTA relays for those networks by design.
func judgeOpenRelays(
	scope checks.Scope, observations checks.Observations, statesByMTA map[string]currentState, trafficByMTA map[string]trafficJudge,
	webmail webmailPaths,
) []checks.Finding {
	var findings []checks.Finding
	for result := range mynetworksProbe.Results(observations) {
		mta := result.Target.Name
		trust := mynetworksFix{statesByMTA[mta].mynetworks, scope, mta, webmail.through(mta), trafficByMTA[mta].findRefusedNodes()}
		findings = append(findings, judgeMynetworks(result, trust))
	}

	for result := range openRelayProbe.Results(observations) {
		findings = append(findings, judgeOpenRelayAttempt(scope, result, statesByMTA[result.Target.Name].mynetworks))
	}
	return findings
}

// judgeMynetworks returns a failure if Postfix's mynetworks is invalid, lets outsiders relay mail, or keeps webmail out.
// It never returns a pass, because other Postfix parameters can open the relay too.
func judgeMynetworks(result checks.ProbeResult[postfixlog.Site, mynetworksData], trust mynetworksFix) checks.Finding {
	mta := result.Target.Name
	data, ok := result.Data()
	if !ok {
		return openRelayCheck.UnknownFromProbe(result, mta)
	}

	// An earlier problem ends with a skip, so the findings record that the setting itself was read.
	reading := mark.Attempts{mynetworksReading: result.At}

	listed := strings.Join(data.Networks, " ")
	if invalid := xslices.Filter(data.Networks, mynetworks.HasHostBits); len(invalid) > 0 {
		finding := openRelayCheck.Fail(result, mta,
			"%s is deferring all external mail because mynetworks has an entry with host bits set (%s)",
			mta, strings.Join(invalid, ", ")).
			Got("%s", listed).
			Want("network addresses whose host bits are zero").
			WithRemedy(trust.remedy()).
			Shows(incomingMail.brokenAt(mta, "mynetworks is invalid")...)
		finding.Marks.AddFailures(reading)
		return headline.Mark(finding, "Postfix defers all incoming mail", "Postfix accepts incoming mail again")
	}
	if !slices.ContainsFunc(data.Networks, networkIncludesOutsiders) {
		finding := judgeTrustedClients(result, trust)
		if finding.Status == checks.Fail {
			finding.Marks.AddFailures(reading)
		} else {
			finding.Marks.AddSuccesses(reading)
		}
		return finding
	}

	finding := openRelayCheck.Fail(result, mta, "%s is an open relay because mynetworks includes external addresses", mta).
		Got("%s", listed).
		Want("only the platform's own networks").
		WithRemedy(trust.remedy())
	finding.Marks.AddFailures(reading)
	return headline.Mark(finding, "Postfix is an open relay", "mynetworks excludes outsiders again")
}

// formatMynetworksEntry returns a network as Postfix spells it, with an IPv6 address in brackets.
func formatMynetworksEntry(network netip.Prefix) string {
	if network.Addr().Is6() {
		return fmt.Sprintf("[%s]/%d", network.Addr(), network.Bits())
	}
	return network.String()
}

// networkIncludesOutsiders reports whether a network in Postfix's mynetworks is too wide.
// It is too wide if it contains one of the example addresses of RFC 5737, which belong to no real network.
func networkIncludesOutsiders(entry string) bool {
	network, ok := mynetworks.ParseEntry(entry)
	return ok && slices.ContainsFunc(rfc5737ExampleAddresses, network.Contains)
}

// isAddressOrCIDR reports whether a mynetworks entry is an address or network, and not a file, table or exclusion.
func isAddressOrCIDR(entry string) bool {
	_, ok := mynetworks.ParseEntry(entry)
	return ok
}

// judgeOpenRelayAttempt returns a finding on how an MTA replied to a recipient in a foreign domain.
func judgeOpenRelayAttempt(
	scope checks.Scope, result checks.ProbeResult[checks.NoParams, openRelayAttempt], trusted mynetworksData,
) checks.Finding {
	mta := result.Target.Name
	attempt, ok := result.Data()

	switch {
	case !ok && result.ProbeError().Code == checks.CodeNoAddress:
		return openRelayCheck.UnknownAddress(result, mta, mta)
	case !ok:
		return openRelayCheck.UnknownFromProbe(result, mta)
	case attempt.State != peer.Open:
		return openRelayCheck.Unknown(result, mta, "%s %s", mta, attempt.Contact).CausedBy(address.Port(mta, smtpPort))

	case attempt.Accepted && trusted.Networks.Includes(attempt.Source) == cluster.No && len(trusted.Networks) > 0:
		remedy := checks.Fixf("Make sure that smtpd_relay_restrictions has reject_unauth_destination. It comes from the file "+
			"conf/zmconfigd/smtpd_relay_restrictions.cf. This command shows the current value.").
			InspectOn(mta, "%s", fix.AsZextras("%s smtpd_relay_restrictions", carbonio.PostconfPath)).
			Then(apply.On(scope, mta).Load(apply.PostfixParameters("smtpd_relay_restrictions")...).OnNode(mta))
		finding := openRelayCheck.Fail(result, mta,
			"%s is an open relay that lets %s send mail to other domains", mta, attempt.Source).
			Got("mynetworks: %s", strings.Join(trusted.Networks, " ")).
			Want("Relay access denied").
			WithRemedy(remedy)
		return headline.Mark(finding, "Postfix is an open relay", "Postfix is no longer an open relay")
	case attempt.Accepted:
		return openRelayCheck.Skip(result, mta,
			"%s relays mail for this node, so the open relay test must run on a machine outside mynetworks",
			mta)
	case strings.Contains(attempt.Refusal, "Relay access denied"):
		return openRelayCheck.Pass(result, mta,
			"%s does not relay mail for %s, which is not in its mynetworks", mta, attempt.Source)
	case slices.ContainsFunc(trusted.Networks, mynetworks.HasHostBits):
		return openRelayCheck.Skip(result, mta, "%s cannot be tested while its mynetworks setting is invalid", mta)
	}
	return openRelayCheck.Unknown(result, mta, "%s refused the relay test for an unrelated reason (%s)",
		mta, errortext.Quote(attempt.Refusal)).
		CausedBy(acceptanceCheck.Ref(mta))
}
