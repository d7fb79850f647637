package mail

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/amount"
)

// judgeTraffic returns a finding on whether the mail log of the last hour shows that mail gets through.
// The causes are the other mail findings that would explain why clients are refused.
func judgeTraffic(scope checks.Scope, result checks.LocalResult[trafficData], causes []checks.FindingRef) checks.Finding {
	mta := result.Target.Name
	data, ok := result.Data()
	if !ok {
		return trafficCheck.UnknownFromProbe(result, mta)
	}
	if data.Log.Path == "" && data.Log.IsCut {
		return trafficCheck.Skip(result, mta, "the last %s of the mail log have no recent Postfix lines from this host",
			amount.BinarySize(maxMailLogBytes))
	}
	if data.Log.Path == "" {
		return trafficCheck.Skip(result, mta, "%s is missing or has no recent Postfix lines from this host", mailLogPath)
	}

	onlyBounces := func(counts deliveryCounts) bool {
		return counts.Sent == 0 && counts.BouncedRecipients >= bouncedRecipientsSetting.Value(scope)
	}
	period := data.Log.formatPeriod(result.At)
	inbound := data.Inbound
	refusesClients := inbound.RefusedClients >= refusedClientsSetting.Value(scope)
	bouncingStore := slices.IndexFunc(data.Mailstores, onlyBounces)

	switch {
	case refusesClients && inbound.AcceptedMessages == 0 && !inbound.Reloaded:
		return trafficCheck.Fail(result, mta, "Postfix refused %s in the last %s and accepted none: %s",
			checks.CountOf(inbound.RefusedClients, "outside client"), period, checks.Amount(inbound.Refusal)).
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
		return trafficCheck.Warn(result, mta, "other mail servers rejected mail for %s in the last %s and accepted none: %s",
			checks.CountOf(data.Outbound.BouncedRecipients, "recipient"), period, checks.Amount(data.Outbound.Reason)).
			WithRemedy(checks.Fixf("Read the other servers' replies in the mail log. They may mention a blocklist that contains this server's address.").
				RunOn(mta, "grep status=bounced %s | tail", data.Log.Path).
				Repeatable())
	}

	delivered := 0
	for _, mailstore := range data.Mailstores {
		delivered += mailstore.Sent
	}
	if inbound.AcceptedMessages == 0 && delivered == 0 {
		return trafficCheck.Skip(result, mta, "the mail log shows too little traffic in the last %s to draw a conclusion", period)
	}
	return trafficCheck.Pass(result, mta, "in the last %s, Postfix accepted %s from outside and delivered %s to mailstores",
		period, checks.CountOf(inbound.AcceptedMessages, "message"), checks.CountOf(delivered, "message"))
}

// formatPeriod returns the part of trafficWindow that the lines cover, such as "hour" or "9 minutes".
func (c logCoverage) formatPeriod(now time.Time) checks.Amount {
	switch period := now.Sub(c.Start).Round(time.Minute); {
	case period >= trafficWindow:
		return "hour"
	case period > time.Minute:
		return checks.Amount(amount.Age(period).String())
	}
	return "minute"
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
		"mail to the mailstore %s bounced for %s in the last %s, and none was delivered: %s",
		mailstore.Name, checks.CountOf(mailstore.BouncedRecipients, "recipient"), log.formatPeriod(result.At),
		checks.Amount(mailstore.Reason)).
		WithRemedy(checks.Fixf("Find the cause of the bounces in the mail log and in the mailstore's mailbox.log, and fix it. "+
			"Postfix does not retry bounced mail.").
			RunOn(mta, "grep status=bounced %s | tail", log.Path).
			Repeatable())

	if node := findNode(scope, nextHop{Name: mailstore.Name}).Name; node != "" {
		finding = finding.CausedBy(checks.DataDiskRef(checks.MailboxData, node), checks.DataDiskRef(checks.MariaDBData, node))
	}
	return finding
}
