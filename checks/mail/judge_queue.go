package mail

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/postqueue"
	"carbonio-check/internal/traffic/postfixlog"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

const (
	// releaseGracePeriod is the time that Postfix gets to work off messages that were released from hold or requeued.
	// It covers three runs through the deferred queue.
	releaseGracePeriod = 15 * time.Minute
	// minMessagesWithoutDetails is the number of old messages from which a fault is inferred if the data lacks the
	// details that would rule out a harmless cause.
	minMessagesWithoutDetails = 100
)

// queueJudge finds the problems in the queues of one MTA.
type queueJudge struct {
	queueData
	scope checks.Scope
	mta   string
	now   time.Time
	// progress is the observed progress, or an estimate if the observation is too old to have one.
	progress queueProgress
	// isPartial is set if the counts of messages are lower bounds.
	isPartial bool
	// logged holds the problems that mail.traffic finds in the log.
	logged []mailProblem
	// lastOutgoing is when another organization's server last accepted a message, or zero if that is unknown.
	lastOutgoing time.Time
	// judgesByCounts is set if the observation is too old for mail.traffic to see deferrals.
	judgesByCounts bool
}

// judgeQueue returns one finding that lists every problem with the queues of an MTA.
func judgeQueue(scope checks.Scope, result checks.ProbeResult[postfixlog.Site, queueData], traffic trafficJudge) (checks.Finding, queueVerdict) {
	mta := result.Target.Name
	data, ok := result.Data()
	if !ok {
		return queueCheck.UnknownFromProbe(result, mta).CausedBy(postfixUnitRef(mta), nodeUnitsRef(mta)), queueVerdict{}
	}
	if data.isSpoolBroken() {
		finding := judgeBrokenSpool(result, scope.Vantage(mta).OS, mta, data)
		finding.Units = []string{programs.Postfix.Unit}
		finding.ExplainsUnits = !data.ListingCrashed
		return finding.Shows(allSessions.refusedAt(mta, "Postfix cannot use its queue")...), queueVerdict{}
	}

	queue := queueJudge{
		queueData:      data,
		scope:          scope,
		mta:            mta,
		now:            result.At,
		isPartial:      !result.Proof().IsComplete(),
		judgesByCounts: traffic.isOld(),
	}
	if scope.IsSelected(trafficCheck.ID) {
		queue.logged = traffic.findProblems()
	}
	if traffic.Latest != nil {
		queue.lastOutgoing = traffic.Latest.LastOutgoing
	}
	if data.Progress != nil {
		queue.progress = *data.Progress
	} else {
		queue.progress = data.estimateProgress()
	}

	problems := slices.Concat(queue.findDeferralProblems(), queue.findUntriedMail(), queue.findSetAsideMail())
	for problem := range xslices.Pointers(problems) {
		// The queue also becomes empty when its mail expires or is deleted.
		problem.failures = problem.failures.With(findProblem(queue.logged, problem.key).failures)
	}
	finding := summary.With(markWaitingMail(queue.report(result, problems), problems), queue.length())
	if !queue.isPartial {
		finding = finding.WithMeasurement(deferredMessagesMetric, float64(data.deferredCount()))
	}
	if slices.ContainsFunc(queue.progress.Groups, queue.isDeferredAfterLastOutgoing) {
		finding.Marks.Add(mark.DeferredOutgoingMail)
	}
	if slices.ContainsFunc(queue.progress.Groups, queue.waitsForRepair) {
		finding.Marks.Add(mark.HasWaitingMail)
		finding.Marks.SetDecidingChecks(trafficCheck.ID)
	}

	isForOwnHop := func(group deferralGroup) bool { return queue.roleOf(group) != roleOutside }
	return finding, queueVerdict{queue: queue, problems: problems, holdsMailForOwnHops: slices.ContainsFunc(queue.progress.Groups, isForOwnHop)}
}

// waitsForRepair reports whether a group waits for one of the platform's own hops, and not for room in a mailbox.
func (q queueJudge) waitsForRepair(group deferralGroup) bool {
	return q.roleOf(group) != roleOutside && !group.IsAboutMailbox() && !q.mayBeThrottling(group)
}

func (q queueJudge) isDeferredAfterLastOutgoing(group deferralGroup) bool {
	return q.roleOf(group) == roleOutside && !q.lastOutgoing.IsZero() && group.LastDeferral.After(q.lastOutgoing)
}

func judgeBrokenSpool(basis checks.Basis, system checks.OS, mta string, data queueData) checks.Finding {
	remedy := spoolOwnersRemedy(system).OnNode(mta)

	if data.ListingCrashed {
		finding := queueCheck.Fail(basis, mta, "Postfix cannot read its own queue").
			Got("postqueue: malformed showq server response").
			WithRemedy(remedy).
			CausedBy(checks.DataDiskRef(checks.MailQueueData, mta))
		return headline.Mark(finding, "Postfix cannot read its queue", "Postfix can use its queue again")
	}
	finding := queueCheck.Fail(basis, mta,
		"Postfix cannot write to its queue because the owner or mode of the %s %s is wrong",
		english.ByCount(len(data.UnwritableDirs), "directory", "directories"), english.List(data.UnwritableDirs)).
		Want("directories in %s that the user postfix can read and write", spoolDir).
		WithRemedy(remedy)
	return headline.Mark(finding, "Postfix cannot write to its queue", "Postfix can use its queue again")
}

// report returns the finding for the problems, of which there may be none.
func (q queueJudge) report(result checks.ProbeResult[postfixlog.Site, queueData], problems []mailProblem) checks.Finding {
	if len(problems) == 0 {
		if q.isPartial && len(q.Queues) > 0 {
			return queueCheck.CouldNotCheck(result, q.mta, "%s", q.describeCut(result.ProbeError()))
		}
		if q.CorruptErr != (checks.ProbeError{}) {
			return queueCheck.Unknown(result, q.mta, "could not check for corrupt messages because %s", q.CorruptErr)
		}
		return queueCheck.Pass(result, q.mta, "the mail queue contains %s", checks.CountOf(q.deferredCount(), "deferred message"))
	}

	finding := reportProblems(queueCheck, result, q.mta, problems).Got("%s", q.formatQueues())
	for _, problem := range problems {
		finding = finding.CausedBy(problem.causes...)
	}
	finding.MayBeConsequence = finding.Status == checks.Warn && finding.IsSymptom

	if q.isPartial {
		finding = finding.WithEvidence("listing", "%s", q.describeCut(result.ProbeError()))
	}
	if len(q.HeldSenders) > 0 {
		finding = finding.WithEvidence("held from", "%s", formatSenders(q.HeldSenders...))
	}
	if q.hasDominantSender() {
		finding = finding.WithEvidence("sender", "%s", formatSenders(q.DominantSender))
	}
	return finding
}

// describeCut returns how far an incomplete listing got, and why it ended.
func (q queueData) describeCut(cause checks.ProbeError) checks.Text {
	listed := 0
	for _, tally := range q.Queues {
		listed += tally.Messages
	}
	return checks.Textf("the queue listing was cut short after %s (%s)", checks.CountOf(listed, "message"), cause)
}

// untriedQueues describes the queues in which mail waits for its first delivery attempt.
var untriedQueues = []struct {
	name   string
	reason string
	remedy checks.Remedy
}{
	{
		name:   maildropQueueName,
		reason: "Postfix is not picking up mail from local programs",
		remedy: checks.Fixf("Read the log of the Postfix pickup service.").
			InspectHere("grep -E 'postfix/(pickup|cleanup)' %s | tail", programs.MailLog),
	},
	{
		name:   incomingQueueName,
		reason: "Postfix is not starting new deliveries",
		remedy: checks.Fixf("Read the log of the Postfix queue manager.").InspectHere("grep postfix/qmgr %s | tail", programs.MailLog),
	},
	{
		name:   activeQueueName,
		reason: "the mail filter or another destination server is slow or not responding",
		remedy: checks.Fixf("Find the slow server in the mail log. The log shows the destination server and the delay for each delivery.").
			InspectHere("grep -E 'amavis|status=' %s | tail", programs.MailLog),
	},
}

// findUntriedMail returns a problem for each queue in which mail has waited too long for its first delivery attempt.
// The next hop of such mail is not known yet, so it is a failure only if nothing at all has been delivered.
func (q queueJudge) findUntriedMail() []mailProblem {
	if q.wasJustReleased() {
		return nil
	}

	var problems []mailProblem
	for _, queue := range untriedQueues {
		waiting := q.progress.Untried[queue.name]
		isStalled := q.isUntriedMailStalled(waiting)

		isLate := q.isOlderThan(waiting.All, incomingAgeWarnSetting)
		if queue.name == activeQueueName {
			// A few old messages are normal here. They may be retries that the log does not reach back to.
			isLate = q.isOverdue(waiting.All) && waiting.All.Messages >= q.minUntriedMessages()
		}
		if !isLate && !isStalled {
			continue
		}

		problem := mailProblem{
			status: checks.Warn,
			text: checks.Textf("%s in the %s queue because %s",
				q.formatWaiting(q.formatCount(waiting.All.Messages, "message"), waiting.All), queue.name, queue.reason),
			remedy: queue.remedy,
		}
		if isStalled {
			problem.status = checks.Fail
			problem.causes = []checks.FindingRef{checks.DataDiskRef(checks.MailQueueData, q.mta), postfixUnitRef(q.mta)}
		}
		if isStalled && queue.name != maildropQueueName {
			problem.effects = allMail.brokenAt(q.mta, "Postfix delivers nothing")
		}
		problems = append(problems, problem)
	}
	return problems
}

func (q queueJudge) isUntriedMailStalled(waiting waitingMail) bool {
	stalled := waiting.SinceDelivery
	return q.isOverdue(stalled) && (q.logCovers(stalled) || stalled.Messages >= q.minUntriedMessages())
}

// minUntriedMessages returns how many old messages in the active queue are too many.
// The limit is higher without a log, because retries of deferred mail can then not be recognized.
func (q queueJudge) minUntriedMessages() int {
	if q.progress.Log.Path == "" {
		return max(stalledMessagesSetting.Value(q.scope), minMessagesWithoutDetails)
	}
	return stalledMessagesSetting.Value(q.scope)
}

// heldMailRemedy neither releases nor deletes anything. Putting mail on hold is the usual first step after an account
// was hijacked, so the messages may be spam, or a mix of spam and wanted mail.
var heldMailRemedy = checks.Fixf("Before you release or delete any messages, find out who put them on hold and why. The messages "+
	"may be spam. This command lists them with their senders.").
	InspectHere("%s | grep -F '!'", fix.AsZextras(postqueue.Path+" -p"))

var dominantSenderRemedy = checks.Fixf("Check whether the sender meant to send this mail. If not, lock the account and "+
	"change its password. This command counts the queued messages of each sender.").
	InspectHere(`%s | grep -o '"sender": "[^"]*"' | sort | uniq -c | sort -rn | head`, fix.AsZextras(postqueue.Path+" -j"))

// findSetAsideMail returns the warnings about held and corrupt messages, and about one sender who fills the queue.
func (q queueJudge) findSetAsideMail() []mailProblem {
	var problems []mailProblem
	addWarning := func(remedy checks.Remedy, text checks.Text) {
		problems = append(problems, mailProblem{status: checks.Warn, text: text, remedy: remedy})
	}

	// If a rule of Postfix holds all mail, mail.traffic reports that.
	isExplained := findProblem(q.logged, holdQueueName).key != ""
	if held := q.Queues[holdQueueName].Messages; held > heldWarnSetting.Value(q.scope) && !isExplained {
		addWarning(heldMailRemedy,
			checks.Textf("the hold queue has %s, which Postfix will not deliver automatically", q.formatCount(held, "message")))
	}
	if q.hasDominantSender() {
		total := checks.Amount(strconv.Itoa(q.deferredOrHeldCount()))
		if q.isPartial {
			total = "first " + total
		}
		problems = append(problems, mailProblem{
			status:       checks.Warn,
			text:         checks.Textf("one local sender has sent %d of the %s deferred or held messages", q.DominantSender.Messages, total),
			remedy:       dominantSenderRemedy,
			isUrgent:     true,
			forbidsFlush: true,
		})
	}
	if q.Corrupt > 0 {
		count := checks.CountOf(q.Corrupt, "corrupt message")
		if q.Corrupt >= maxCorruptMessages {
			count = "at least " + count
		}
		addWarning(checks.Fixf("Inspect the corrupt files, and move them out of the queue.").InspectHere("ls -l %s/corrupt", spoolDir),
			checks.Textf("the queue has %s, which Postfix cannot read or deliver", count))
	}
	return problems
}

func (q queueJudge) hasDominantSender() bool {
	return q.DominantSender.Messages > 0 && q.deferredOrHeldCount() >= dominantSenderSetting.Value(q.scope)
}

func (q queueJudge) wasJustReleased() bool {
	return q.now.Sub(q.progress.Released) < releaseGracePeriod
}

// isOverdue reports whether the oldest message has waited longer than policy.mail_stalled allows.
func (q queueJudge) isOverdue(tally messageTally) bool {
	return q.isOlderThan(tally, stalledAgeSetting)
}

func (q queueJudge) isOlderThan(tally messageTally, limit *ageSetting) bool {
	return !tally.Oldest.IsZero() && q.now.Sub(tally.Oldest) > time.Duration(limit.Value(q.scope))
}

// logCovers reports whether the log reaches back to the arrival of the oldest message.
func (q queueJudge) logCovers(tally messageTally) bool {
	// Arrival times are rounded down to seconds, and the first line of the log may be about that very message.
	return q.progress.Log.Path != "" && q.progress.Log.Start.Sub(tally.Oldest) < time.Minute
}

// formatWaiting returns a phrase such as "120 messages have been waiting up to 6 hours".
func (q queueJudge) formatWaiting(count checks.Amount, tally messageTally) checks.Text {
	verb := checks.Amount("have been waiting up to")
	if tally.Messages == 1 {
		verb = "has been waiting"
	}
	return checks.Textf("%s %s %s", count, verb, amount.Age(q.now.Sub(tally.Oldest)))
}

// formatSenders returns a line for each sender with its number of messages. The lines may change between runs.
func formatSenders(senders ...senderCount) multiline.Amount {
	lines := xslices.Map(senders, func(sender senderCount) string {
		return fmt.Sprintf("%d× %s", sender.Messages, sender.Address)
	})
	return multiline.Amount(multiline.Join(lines))
}

// formatQueues returns a line for each queue that holds messages, and a line for each deferral reason.
func (q queueData) formatQueues() checks.TextLines {
	var lines checks.TextLines
	for _, name := range []string{maildropQueueName, incomingQueueName, activeQueueName, deferredQueueName, holdQueueName} {
		if tally := q.Queues[name]; tally.Messages > 0 {
			oldest := checks.Amount(tally.Oldest.Format("2006-01-02 15:04"))
			lines = append(lines, checks.Textf("%s in the %s queue, dating back to %s UTC", checks.CountOf(tally.Messages, "message"), name, oldest))
		}
	}

	// A reason may contain an ID that differs for each message, so it counts as an amount.
	for _, reason := range q.Reasons {
		lines = append(lines, checks.Textf("%d× %s", reason.Messages, checks.Amount(reason.Text)))
	}
	return lines
}
