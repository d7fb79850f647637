package mail

// This file holds the fixes for mail that is refused, by Postfix or by other organizations.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/traffic/postfixlog"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

var (
	confirmRepairRemedy = checks.Fixf("Send a new message, and run the check again. If mail fails again, the fault is still there.")

	brokenResolverRemedy = checks.Fixf("Fix the DNS servers that this node uses. Postfix then retries automatically.").
				InspectHere("cat /etc/resolv.conf\ngetent hosts %s", platform.PublicMailExchanger)
)

func loopRemedy(mta apply.Node) checks.Remedy {
	parameters := []string{"relayhost", "transport_maps", "virtual_transport"}
	return checks.Fixf("Correct the route that leads back to this MTA. An account's zimbraMailTransport must be lmtp:, "+
		"its mailstore and port 7025, and the relay host must be another server. Postfix does not retry bounced mail.").
		InspectHere("%s\ngrep 'loops back to myself' %s | tail", showParameters(parameters...), programs.MailLog).
		Then(mta.Load(apply.PostfixParameters(parameters...)...))
}

func relayRestrictionsRemedy(mta apply.Node) checks.Remedy {
	parameters := []string{"mynetworks", "smtpd_relay_restrictions", "smtpd_recipient_restrictions"}
	return checks.Fixf("Make sure that mynetworks has the platform's nodes, and that the restrictions start with permit_mynetworks.").
		InspectHere("%s", showParameters(parameters...)).
		Then(mta.Load(apply.PostfixParameters(parameters...)...))
}

func blockedPort25Remedy(mta apply.Node) checks.Remedy {
	return checks.Fixf("Open outgoing port 25 in your firewall and at your provider, after which Postfix retries automatically. " +
		"Otherwise send mail through a relay host (zimbraMtaRelayHost), with the following steps.").
		Then(mta.Edit(apply.RelayHost))
}

// brokenResolverCauses returns the findings that would explain why no outside name resolves.
func brokenResolverCauses(mta string) []checks.FindingRef {
	return []checks.FindingRef{checks.ResolversRef(mta), checks.DefaultRouteRef(mta)}
}

// afterFixRemedy returns how to get a new attempt into the log. Deferred mail makes one by itself.
func (s failureStreak) afterFixRemedy() checks.Remedy {
	switch {
	case s.IsHeld:
		return heldMailRemedy.Then(checks.Fixf("Held mail stays in the queue after the fix, until a person releases it."))
	case s.leavesMailWaiting():
		return nil
	}
	return checks.Fixf("After the fix, send a message, so that the log shows a new attempt.")
}

// leavesMailWaiting reports whether the failures have deferred mail that a repair of the platform would let through.
func (s failureStreak) leavesMailWaiting() bool {
	return !s.IsBounce && !s.IsHeld && !s.mayBeThrottling() && s.Route != postfixlog.RouteProvider && !s.isRefusedByPostfix()
}

// mayBeThrottling reports whether another organization's server has asked the MTA to come back later.
func (s failureStreak) mayBeThrottling() bool {
	outside := []postfixlog.RouteKind{postfixlog.RouteInternet, postfixlog.RouteProvider, postfixlog.RouteRelay, postfixlog.RouteOtherRelay}
	return slices.Contains(outside, s.Route) && s.Reply.Code/100 == 4
}

var (
	heloPattern       = lazyregexp.New(`(?i)\b(?:HELO|EHLO)\b.* (?:rejected|invalid|name|argument)`)
	reverseDNSPattern = lazyregexp.New(`(?i)\b(?:PTR|rDNS|reverse|[45]\.7\.25)\b|find your host`)
	senderAuthPattern = lazyregexp.New(`(?i)\b(?:SPF|DKIM|DMARC|[45]\.7\.2[0-7])\b`)
	blocklistPattern  = lazyregexp.New(`(?i)block|black-?list|listed|banned|reputation|spamhaus|\bRBL\b`)
)

// refusedByProviderRemedy returns the fix that fits the reply with which another organization has refused mail.
func refusedByProviderRemedy(scope checks.Scope, mta, logPath, reason string) checks.Remedy {
	advice := checks.Fixf("Follow the advice in the other server's reply, and check that no account is sending spam.")
	switch words := delivery.WordsOfReply(reason); {
	case heloPattern.MatchString(words):
		return checks.Fixf("Set zimbraMtaSmtpHeloName (smtp_helo_name) to this MTA's full name in public DNS.").
			Then(apply.On(scope, mta).Edit(apply.HeloName).OnNode(mta))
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
