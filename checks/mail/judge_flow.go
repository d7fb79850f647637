package mail

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/imapclient"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/platform"
)

// judgeMailFlow returns a finding on whether the test message through one MTA arrived in the inbox and was removed.
func judgeMailFlow(result checks.ProbeResult[testaccount.Account, testDeliveryData]) checks.Finding {
	mta := result.Target.Name
	delivery, ok := result.Data()
	messageID := checks.Amount(delivery.ID)
	transitTime := delivery.ArrivedAfter.Round(100 * time.Millisecond)
	cleanupFailed := delivery.CleanupErr != checks.ProbeError{}
	arrived := userservice.IncomingMail.Works(result.At, "a test message arrived").Through(platform.ComponentMTA, mta)

	switch {
	case !ok && result.ProbeError().Code == checks.CodeNoAddress:
		return mailFlowCheck.UnknownAddress(result, mta, mta)
	case !ok:
		return mailFlowCheck.UnknownFromProbe(result, mta)
	case delivery.OpenErr != checks.ProbeError{}:
		return mailFlowCheck.Unknown(result, mta,
			"no test message was sent through %s because the test mailbox could not be opened (%s)", mta, delivery.OpenErr)

	case delivery.Refusal != "":
		finding := mailFlowCheck.Fail(result, mta, "%s refused a message for the test mailbox", mta).
			Got("%s", delivery.Refusal).
			Want("250 Ok")
		if isServerFault(delivery.Refusal) {
			return finding.Shows(incomingMail.brokenAt(mta, "the test message was refused")...)
		}
		return finding
	case delivery.ID != "" && delivery.ArrivedAfter > 0 && cleanupFailed:
		remedy := checks.Fixf(`Delete the message with the subject "%s" from the test mailbox.`, testMessageSubject)
		finding := mailFlowCheck.Warn(result, mta,
			"a test message sent through %s arrived, but could not be removed because %s",
			mta, errortext.Clause(delivery.CleanupErr.String())).
			WithEvidence("message", "%s", messageID).
			WithRemedy(remedy).
			Shows(arrived)
		return headline.Mark(finding, "test mail cannot be removed", "test mail is removed again")
	case result.ProbeError() != checks.ProbeError{}:
		return mailFlowCheck.UnknownFromProbe(result, mta).WithEvidence("message", "%s", messageID)
	case delivery.ID == "":
		return mailFlowCheck.Fail(result, mta, "the test message was not sent because %s %s", mta, delivery.Contact).
			CausedBy(address.Port(mta, smtpPort)).
			Shows(incomingMail.brokenAt(mta, "the test message could not be sent")...)

	case cleanupFailed:
		return mailFlowCheck.Unknown(result, mta,
			"delivery of a test message sent through %s could not be confirmed because %s", mta, delivery.CleanupErr).
			WithEvidence("message", "%s", messageID)
	case delivery.ArrivedAfter == 0:
		return mailFlowCheck.Fail(result, mta, "a test message sent through %s to %s did not arrive within %s",
			mta, result.Target.Ask.User, amount.Period(delivery.Waited.Round(time.Second))).
			WithEvidence("message", "%s", messageID).
			Want("delivery within seconds").
			CausedBy(queueCheck.Ref(mta), trafficCheck.Ref(mta)).
			// One message does not show an outage, because the test mailbox may be full.
			Shows(incomingMail.notSeenAt(mta, "the test message did not arrive")...).
			WithRemedy(traceMessageRemedy(mta, delivery.ID))
	case delivery.Folder != imapclient.Inbox:
		remedy := checks.Fixf("Check the log to see why amavis classified the message as spam.").
			InspectOn(mta, "grep amavis %s | tail", programs.MailLog)
		finding := mailFlowCheck.Warn(result, mta,
			"a test message sent through %s arrived after %s but went to the %s folder", mta, transitTime, delivery.Folder).
			WithRemedy(remedy).
			Shows(arrived)
		return headline.Mark(finding, "test mail misses the inbox", "test mail reaches the inbox again")
	}
	return mailFlowCheck.Pass(result, mta, "a test message sent through %s arrived after %s and was removed", mta, transitTime).
		Shows(arrived)
}

// traceMessageRemedy returns a command that finds the message with the given Message-ID in the MTA's log.
func traceMessageRemedy(mta, messageID string) checks.Remedy {
	return checks.Fixf("Find the message in the log. The other lines with its queue ID show where it went.").
		InspectOn(mta, "grep -F -A 10 %s %s", messageID, programs.MailLog)
}
