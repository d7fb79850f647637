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
	scope checks.Scope, observations checks.Observations, statesByMTA map[string]currentState, webmail webmailPaths,
) []checks.Finding {
	var findings []checks.Finding
	for result := range mynetworksProbe.Results(observations) {
		findings = append(findings, judgeMynetworks(scope, result, webmail.through(result.Target.Name)))
	}

	for result := range openRelayProbe.Results(observations) {
		findings = append(findings, judgeOpenRelayAttempt(result, statesByMTA[result.Target.Name].mynetworks))
	}
	return findings
}

// judgeMynetworks returns a failure if Postfix's mynetworks is invalid, lets outsiders relay mail, or keeps webmail out.
// It never returns a pass, because other Postfix parameters can open the relay too.
func judgeMynetworks(scope checks.Scope, result checks.ProbeResult[postfixlog.Site, mynetworksData], webmail webmailPaths) checks.Finding {
	mta := result.Target.Name
	data, ok := result.Data()
	if !ok {
		return openRelayCheck.UnknownFromProbe(result, mta)
	}

	// An earlier problem ends with a skip, so the findings record that the setting itself was read.
	reading := mark.Attempts{mynetworksReading: result.At}

	listed := strings.Join(data.Networks, " ")
	if invalid := xslices.Filter(data.Networks, mynetworks.HasHostBits); len(invalid) > 0 {
		advice := checks.Fixf("Replace %s in mynetworks with single addresses. If "+
			"every machine in that network should be allowed to relay mail, you can use the network address instead.", invalid)
		finding := openRelayCheck.Fail(result, mta,
			"%s is deferring all external mail because mynetworks has an entry with host bits set (%s)",
			mta, strings.Join(invalid, ", ")).
			Got("%s", listed).
			Want("network addresses whose host bits are zero").
			WithRemedy(correctMynetworksRemedy(advice, scope, mta, data.Networks).Or(advice)).
			Shows(incomingMail.brokenAt(mta, "mynetworks is invalid")...)
		finding.Marks.AddFailures(reading)
		return headline.Mark(finding, "Postfix defers all incoming mail", "Postfix accepts incoming mail again")
	}
	if !slices.ContainsFunc(data.Networks, networkIncludesOutsiders) {
		finding := judgeTrustedClients(scope, result, data, webmail)
		if finding.Status == checks.Fail {
			finding.Marks.AddFailures(reading)
		} else {
			finding.Marks.AddSuccesses(reading)
		}
		return finding
	}

	advice := checks.Fixf("Limit mynetworks to the platform's nodes. Add other machines only if they need to relay mail.")
	finding := openRelayCheck.Fail(result, mta, "%s is an open relay because mynetworks includes outside addresses", mta).
		Got("%s", listed).
		Want("only the platform's own networks").
		WithRemedy(correctMynetworksRemedy(advice, scope, mta, data.Networks))
	finding.Marks.AddFailures(reading)
	return headline.Mark(finding, "Postfix is an open relay", "mynetworks excludes outsiders again")
}

// correctMynetworksRemedy returns the advice with a command that replaces each faulty entry of mynetworks by the
// addresses of the known nodes in it, so that these nodes can still send mail.
// It returns nil if mynetworks has a file, a table or an exclusion, whose meaning depends on the order of the entries.
func correctMynetworksRemedy(advice checks.Remedy, scope checks.Scope, mta string, entries []string) checks.Remedy {
	if !xslices.All(entries, isAddressOrCIDR) {
		return nil
	}

	faulty := mynetworksData{Networks: xslices.Filter(entries, func(entry string) bool {
		return networkIncludesOutsiders(entry) || mynetworks.HasHostBits(entry)
	})}
	corrected := mynetworksData{Networks: xslices.Filter(entries, func(entry string) bool {
		return !slices.Contains(faulty.Networks, entry)
	})}

	clients := slices.Clone(loopbackAddresses)
	for _, entry := range xslices.Filter(entries, mynetworks.HasHostBits) {
		network, _ := mynetworks.ParseEntry(entry)
		clients = append(clients, network.Addr())
	}
	for _, node := range scope.Topology.Nodes {
		clients = append(clients, node.Address)
	}
	for _, client := range clients {
		if faulty.Networks.Includes(client) == cluster.Yes && corrected.Networks.Includes(client) != cluster.Yes {
			corrected.Networks = append(corrected.Networks, formatSingleAddress(client))
		}
	}

	return advice.RunOn(mta, "%s", setMynetworksCommand(mta, corrected.Networks))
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
	result checks.ProbeResult[checks.NoParams, openRelayAttempt], trusted mynetworksData,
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
		remedy := checks.Fixf("Add reject_unauth_destination to smtpd_relay_restrictions. This command shows the current value.").
			InspectOn(mta, "%s", fix.AsZextras("%s smtpd_relay_restrictions", carbonio.PostconfPath))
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
