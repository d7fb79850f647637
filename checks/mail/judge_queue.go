package mail

import (
	"fmt"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/xslices"
)

// judgeQueue returns one finding that lists every problem with the queues of an MTA.
func judgeQueue(scope checks.Scope, result checks.LocalResult[queueData]) checks.Finding {
	mta := result.Target.Name
	data, ok := result.Data()
	if !ok {
		return queueCheck.UnknownFromProbe(result, mta)
	}

	var problems checks.TextLines
	var remedy checks.Remedy
	addProblem := func(problem checks.Text, problemRemedy checks.Remedy) {
		problems = append(problems, problem)
		remedy = remedy.Then(problemRemedy)
	}

	deferredStatus, deferredProblem := data.assessDeferredQueue(scope, result.Origin)
	if deferredStatus != checks.Pass {
		addProblem(deferredProblem, data.deferredMailRemedy())
	}
	if wait, overdue := data.Queues[incomingQueueName].longestWait(scope, result.At); overdue {
		addProblem(checks.Textf("new messages have waited for %s, and Postfix has not tried to deliver them", wait),
			checks.Fixf("Read the log of Postfix's queue manager.").RunHere("grep postfix/qmgr %s | tail", mailLogPath))
	}
	if wait, overdue := data.Queues[maildropQueueName].longestWait(scope, result.At); overdue {
		problem := checks.Textf(
			"messages of this node's own programs have waited in maildrop for %s: Postfix does not pick them up", wait)
		addProblem(problem, checks.Fixf("Read the log of Postfix's pickup service.").
			RunHere("grep -E 'postfix/(pickup|cleanup)' %s | tail", mailLogPath))
	}
	if held := data.Queues[holdQueueName].Messages; held > heldWarnSetting.Value(scope) {
		addProblem(checks.Textf("on hold: %d, which Postfix does not deliver until they are released", held), heldMailRemedy)
	}
	if data.Corrupt > 0 {
		addProblem(checks.Textf("corrupt: %d, which Postfix cannot read and will never deliver", data.Corrupt),
			checks.Fixf("Inspect the corrupt files, and move them out of the queue.").RunHere("ls -l %s/corrupt", spoolDir))
	}

	if len(problems) == 0 {
		if data.CorruptErr != (checks.ProbeError{}) {
			return queueCheck.Unknown(result, mta, "could not check for corrupt messages: %s", data.CorruptErr)
		}
		return queueCheck.Pass(result, mta, "%d messages are deferred, and none is stuck", data.deferredCount())
	}

	newFinding := queueCheck.Warn
	if deferredStatus == checks.Fail {
		newFinding = queueCheck.Fail
	}
	finding := newFinding(result, mta, "%s", checks.JoinTexts(problems, "; ")).
		Got("%s", data.formatQueues()).
		WithRemedy(remedy.OnNode(mta).Repeatable()).
		CausedBy(data.deferralCauses(scope, mta)...)
	if len(data.HeldSenders) > 0 {
		finding = finding.WithEvidence("held from", "%s", data.formatHeldSenders())
	}
	return finding
}

// heldMailRemedy neither releases nor deletes anything. Putting mail on hold is the usual first step after an account
// was hijacked, so the messages may be spam, or a mix of spam and wanted mail.
var heldMailRemedy = checks.Fixf("Find out who put the messages on hold, and why, before you release or delete any. "+
	"They may be spam from a hijacked account. This command lists them with their senders.").
	RunHere("%s | grep -F '!'", fix.AsZextras(postqueuePath+" -p"))

// deferredMailRemedy does not flush the queue. While the cause remains, a flush only adds load, and makes a provider
// that throttles the MTA do so for longer.
func (q queueData) deferredMailRemedy() checks.Remedy {
	if q.isPort25Blocked() {
		return checks.Fixf("Have outgoing port 25 opened in the firewall and by the provider, " +
			"or send through a relay (zimbraMtaRelayHost). Postfix then retries by itself.")
	}
	return checks.Fixf("Remove the cause of the deferrals, which the log shows. Postfix then retries by itself.").
		RunHere("grep status=deferred %s | tail", mailLogPath)
}

// formatHeldSenders returns a line for each sender with many held messages. The lines may change between runs.
func (q queueData) formatHeldSenders() checks.Amount {
	lines := xslices.Map(q.HeldSenders, func(sender heldSender) string {
		return fmt.Sprintf("%d× %s", sender.Messages, sender.Address)
	})
	return checks.Amount(strings.Join(lines, "\n"))
}

// longestWait returns how long the oldest message has waited, and whether that exceeds the setting
// policy.mail_incoming.
func (t messageTally) longestWait(scope checks.Scope, now time.Time) (formatted checks.Amount, overdue bool) {
	wait := now.Sub(t.Oldest).Round(time.Minute)
	overdue = t.Messages > 0 && wait > time.Duration(incomingAgeWarnSetting.Value(scope))
	return checks.Amount(strings.TrimSuffix(wait.String(), "0s")), overdue
}

// formatQueues returns a line for each queue that holds messages, and a line for each deferral reason.
func (q queueData) formatQueues() checks.TextLines {
	var lines checks.TextLines
	for _, name := range []string{maildropQueueName, incomingQueueName, activeQueueName, deferredQueueName, holdQueueName} {
		if tally := q.Queues[name]; tally.Messages > 0 {
			oldest := checks.Amount(tally.Oldest.Format("2006-01-02 15:04"))
			lines = append(lines, checks.Textf("%s: %d, the oldest of %s UTC", name, tally.Messages, oldest))
		}
	}

	for _, reason := range q.Reasons {
		lines = append(lines, checks.Textf("%d× %s", reason.Messages, reason.Text))
	}
	return lines
}
