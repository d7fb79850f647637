package mail

// This file holds the fixes for mail that is refused, by Postfix or by other organizations.

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/postqueue"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/traffic/postfixlog"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

var (
	confirmRepairRemedy = checks.Fixf("Make Postfix retry the waiting mail now, or send a new message. Then run the check again.").
				RunHere("%s", fix.AsZextras(postqueue.Path+" -f"))

	loopRemedy = checks.Fixf("Correct the route that leads back to this MTA. An account's zimbraMailTransport must be lmtp:, "+
		"its mailstore and port 7025, and the relay host must be another server. Postfix does not retry bounced mail.").
		InspectHere("%s\ngrep 'loops back to myself' %s | tail",
			showParameters("relayhost", "transport_maps", "virtual_transport"), programs.MailLog)

	relayRestrictionsRemedy = checks.Fixf("Make sure that mynetworks has the platform's nodes, and that the restrictions "+
		"start with permit_mynetworks.").
		InspectHere("%s", showParameters("mynetworks", "smtpd_relay_restrictions", "smtpd_recipient_restrictions"))

	blockedPort25Remedy = checks.Fixf("Open outgoing port 25 in your firewall and at your provider, " +
		"or send mail through a relay host (zimbraMtaRelayHost). Postfix then retries automatically.")

	brokenResolverRemedy = checks.Fixf("Fix the DNS servers that this node uses. Postfix then retries automatically.").
				InspectHere("cat /etc/resolv.conf\ngetent hosts %s", platform.PublicMailExchanger)
)

// brokenResolverCauses returns the findings that would explain why no outside name resolves.
func brokenResolverCauses(mta string) []checks.FindingRef {
	return []checks.FindingRef{checks.ResolversRef(mta), checks.DefaultRouteRef(mta)}
}

// trustAddressRemedy returns the command that adds the address of a node to mynetworks.
func trustAddressRemedy(mta platform.Node, address netip.Addr, current mynetworksData) checks.Remedy {
	advice := checks.Fixf("Add the node's address to mynetworks. If the address has changed, remove the old one.")
	corrected := slices.Concat(current.listMissingEntries(mta, address), current.Networks)
	return advice.RunOn(mta.Name, "%s", setMynetworksCommand(mta.Name, corrected)).Or(advice)
}

// setMynetworksCommand returns the commands that replace an MTA's list of trusted networks in LDAP. They first append
// the old list to a file, because the new one derives from Postfix's copy, and LDAP may have had other entries.
func setMynetworksCommand(mta string, networks []string) shell.Command {
	return safecmd.Chain(
		shell.Commandf("%s >> ~/mynetworks.before-fix.bak", fix.AsZextras("carbonio prov gs %s zimbraMtaMyNetworks", mta)),
		fix.AsZextras("carbonio prov ms %s zimbraMtaMyNetworks %s", mta, strings.Join(networks, " ")),
	)
}

// afterFixRemedy returns how to get a new attempt into the log.
func (s failureStreak) afterFixRemedy() checks.Remedy {
	if s.IsHeld {
		return heldMailRemedy.Then(checks.Fixf("After the fix, release the wanted ones with \"postsuper -H\"."))
	}
	if s.IsBounce || s.Route == postfixlog.RouteInternet && s.Reply.Code != 0 {
		// Flushing the queue makes a provider that throttles the MTA do so for longer.
		return checks.Fixf("After the fix, send a message, so that the log shows a new attempt.")
	}
	return checks.Fixf("After the fix, make Postfix retry the waiting mail.").RunHere("%s", fix.AsZextras(postqueue.Path+" -f"))
}

var (
	heloPattern       = lazyregexp.New(`(?i)\b(?:HELO|EHLO)\b.* (?:rejected|invalid|name|argument)`)
	reverseDNSPattern = lazyregexp.New(`(?i)\b(?:PTR|rDNS|reverse|[45]\.7\.25)\b|find your host`)
	senderAuthPattern = lazyregexp.New(`(?i)\b(?:SPF|DKIM|DMARC|[45]\.7\.2[0-7])\b`)
	blocklistPattern  = lazyregexp.New(`(?i)block|black-?list|listed|banned|reputation|spamhaus|\bRBL\b`)
)

// refusedByProviderRemedy returns the fix that fits the reply with which another organization has refused mail.
func refusedByProviderRemedy(mta, logPath, reason string) checks.Remedy {
	advice := checks.Fixf("Follow the advice in the other server's reply, and check that no account is sending spam.")
	switch words := delivery.WordsOfReply(reason); {
	case heloPattern.MatchString(words):
		advice = checks.Fixf("Set zimbraMtaSmtpHeloName (smtp_helo_name) to this MTA's full name in public DNS.")
	case reverseDNSPattern.MatchString(words):
		advice = checks.Fixf("Ask the provider of this MTA's public address for a PTR record, whose name must resolve to that address.")
	case senderAuthPattern.MatchString(words):
		advice = checks.Fixf("Correct the SPF, DKIM or DMARC record that the reply names. \"carbonio-check dns\" tests them.")
	case blocklistPattern.MatchString(words):
		advice = checks.Fixf("Check that no account is sending spam. Then ask the blocklist or the provider in the reply " +
			"to remove this MTA's address.")
	case delivery.WantsLogin(words):
		advice = checks.Fixf("If this server is your relay host, make Postfix log in to it. Otherwise, report the reply to its operator.")
	}
	return advice.InspectOn(mta, "grep -E 'status=(bounced|deferred)' %s | tail", logArgument(logPath))
}
