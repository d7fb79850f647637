package mail

import (
	"strings"
	"time"

	"carbonio-check/checks"
)

// judgeQueue returns one finding that lists every problem with the queues of an MTA.
func judgeQueue(scope checks.Scope, result checks.LocalResult[queueData]) checks.Finding {
	mta := result.Target.Name
	data, ok := result.Data()
	if !ok {
		return queueCheck.UnknownFromProbe(result, mta)
	}

	var problems checks.TextLines
	var commands []string
	addProblem := func(problem checks.Text, fixes ...string) {
		problems = append(problems, problem)
		commands = append(commands, fixes...)
	}

	deferredStatus, deferredProblem := data.assessDeferredQueue(scope, result.Origin)
	if deferredStatus != checks.Pass {
		addProblem(deferredProblem,
			wrapCommandAsZextras(postqueuePath+" -f")+"     # tries all again at once, when the cause is removed")
	}
	if wait, overdue := data.Queues[incomingQueueName].longestWait(scope, result.At); overdue {
		addProblem(checks.Textf("new messages have waited for %s, and Postfix has not tried to deliver them", wait),
			"grep 'postfix/qmgr' /var/log/carbonio.log | tail")
	}
	if wait, overdue := data.Queues[maildropQueueName].longestWait(scope, result.At); overdue {
		problem := checks.Textf(
			"messages of this node's own programs have waited in maildrop for %s: Postfix does not pick them up", wait)
		addProblem(problem, "grep -E 'postfix/(pickup|cleanup)' /var/log/carbonio.log | tail")
	}
	if held := data.Queues[holdQueueName].Messages; held > heldWarnSetting.Value(scope) {
		addProblem(checks.Textf("on hold: %d, which Postfix does not deliver until they are released", held),
			wrapCommandAsZextras(postqueuePath+" -p")+" | grep '!'     # those on hold",
			postsuperPath+" -H ALL     # releases them")
	}
	if data.Corrupt > 0 {
		addProblem(checks.Textf("corrupt: %d, which Postfix cannot read and will never deliver", data.Corrupt),
			"ls -l "+spoolDir+"/corrupt     # then restore them from a backup, or delete them")
	}

	if len(problems) == 0 {
		if data.CorruptErr != (checks.ProbeError{}) {
			return queueCheck.Unknown(result, mta, "could not check for corrupt messages: %s", data.CorruptErr)
		}
		return queueCheck.Pass(result, mta, "%d messages are deferred, and none is stuck", data.deferredCount())
	}

	remedy := checks.RunOn(mta, strings.Join(commands, "\n"))
	if data.isPort25Blocked() {
		remedy = checks.Advise(
			"have outgoing port 25 opened, in the firewall and by the provider, or send through a relay (zimbraMtaRelayHost)",
		).Then(remedy)
	}

	newFinding := queueCheck.Warn
	if deferredStatus == checks.Fail {
		newFinding = queueCheck.Fail
	}
	return newFinding(result, mta, "%s", checks.JoinTexts(problems, "; ")).
		Got("%s", data.formatQueues()).
		WithRemedy(remedy).
		CausedBy(data.deferralCauses(scope, mta)...)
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
