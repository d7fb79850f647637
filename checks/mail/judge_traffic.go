package mail

import (
	"slices"

	"carbonio-check/checks"
)

// judgeTraffic returns a finding on whether the mail log of the last hour shows that mail gets through.
// The causes are the other mail findings that would explain why clients are refused.
func judgeTraffic(scope checks.Scope, result checks.LocalResult[trafficData], causes []checks.FindingRef) checks.Finding {
	mta := result.Target.Name
	data, ok := result.Data()
	if !ok {
		return trafficCheck.UnknownFromProbe(result, mta)
	}
	if data.Log.Path == "" {
		return trafficCheck.Skip(result, mta, "%s is missing or has no recent Postfix lines from this host", mailLogPath)
	}

	onlyBounces := func(counts deliveryCounts) bool {
		return counts.Sent == 0 && counts.BouncedRecipients >= bouncedRecipientsSetting.Value(scope)
	}
	inbound := data.Inbound
	refusesClients := inbound.RefusedClients >= refusedClientsSetting.Value(scope)
	bouncingStore := slices.IndexFunc(data.Mailstores, onlyBounces)

	switch {
	case refusesClients && inbound.AcceptedMessages == 0 && !inbound.Reloaded:
		return trafficCheck.Fail(result, mta, "Postfix refused %s in the last hour and accepted none: %s",
			checks.CountOf(inbound.RefusedClients, "outside client"), checks.Amount(inbound.Refusal)).
			WithRemedy(refusedClientsRemedy(mta, data.Log)).
			CausedBy(causes...).
			CausedBy(acceptanceCheck.Ref(mta))
	case bouncingStore >= 0:
		return judgeBouncingMailstore(scope, result, data.Mailstores[bouncingStore], data.Log)
	case refusesClients:
		// The fault is new, or the administrator may have fixed it and no client has come since.
		return trafficCheck.Warn(result, mta, "Postfix recently refused %s and has accepted none since: %s",
			checks.CountOf(inbound.RefusedClients, "outside client"), checks.Amount(inbound.Refusal)).
			WithRemedy(refusedClientsRemedy(mta, data.Log))
	case onlyBounces(data.Outbound):
		return trafficCheck.Warn(result, mta, "other mail servers rejected mail for %s in the last hour and accepted none: %s",
			checks.CountOf(data.Outbound.BouncedRecipients, "recipient"), checks.Amount(data.Outbound.Reason)).
			WithRemedy(checks.Fixf("Read the other servers' replies in the mail log. They may mention a blocklist that contains this server's address.").
				RunOn(mta, "grep status=bounced %s | tail", data.Log.Path).
				Repeatable())
	}

	delivered := 0
	for _, mailstore := range data.Mailstores {
		delivered += mailstore.Sent
	}
	if inbound.AcceptedMessages == 0 && delivered == 0 {
		return trafficCheck.Skip(result, mta, "the mail log shows too little traffic in the last hour to draw a conclusion")
	}
	return trafficCheck.Pass(result, mta, "in the last hour, Postfix accepted %s from outside and delivered %s to mailstores",
		checks.CountOf(inbound.AcceptedMessages, "message"), checks.CountOf(delivered, "message"))
}

func refusedClientsRemedy(mta string, log logCoverage) checks.Remedy {
	return checks.Fixf("Fix the error that Postfix logs just before each refusal.").
		RunOn(mta, "grep -E 'postfix/.*(warning|fatal|reject):' %s | tail", log.Path).
		Repeatable()
}

func judgeBouncingMailstore(
	scope checks.Scope, result checks.LocalResult[trafficData], mailstore deliveryCounts, log logCoverage,
) checks.Finding {
	mta := result.Target.Name
	finding := trafficCheck.Fail(result, mta,
		"mail to the mailstore %s bounced for %s in the last hour, and none was delivered: %s",
		mailstore.Name, checks.CountOf(mailstore.BouncedRecipients, "recipient"), checks.Amount(mailstore.Reason)).
		WithRemedy(checks.Fixf("Find the cause of the bounces in the mail log and in the mailstore's mailbox.log, and fix it. "+
			"Postfix does not retry bounced mail.").
			RunOn(mta, "grep status=bounced %s | tail", log.Path).
			Repeatable())

	if node := findNode(scope, nextHop{Name: mailstore.Name}).Name; node != "" {
		finding = finding.CausedBy(checks.DataDiskRef(checks.MailboxData, node), checks.DataDiskRef(checks.MariaDBData, node))
	}
	return finding
}
