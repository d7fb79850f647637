package mail

// This file holds what mail.queue and mail.traffic share. Each lists all problems of an MTA in one finding, and a fault
// that both can see is reported by only one of them.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/x/xslices"
)

// mailProblem is one of the problems that a finding lists.
type mailProblem struct {
	// key names the failing route alike in the queue and in the log. It is empty if only one of them can show the problem.
	key     string
	status  checks.Status
	text    checks.Text
	remedy  checks.Remedy
	causes  []checks.FindingRef
	faults  []fault.Fault
	effects []userservice.Effect
	// summary names the fault in the headline of a failure. Without it, the headline says only which mail is harmed.
	summary string
	// failures are the attempts in the log that show the problem.
	failures mark.Attempts
	// errorLines is what the failing program has logged.
	errorLines []string
	// isFromLatestAttempts is set if the totals of the queue and of the log would not show the problem.
	isFromLatestAttempts bool
	// isOfOneProvider is set if only one other organization takes no mail.
	isOfOneProvider bool
	// isUrgent is set for a warning that matters more than the others, such as the sign of a hijacked account.
	isUrgent bool
	// mayBeRepaired is set if something has changed since the last failure, and no attempt has shown the result.
	mayBeRepaired bool
	// mayBeOutage is set if nothing but the number of its failures can keep the problem from being an outage.
	mayBeOutage bool
	// failingMailstore is the node that gets [fault.FailsRequests], even from a warning.
	failingMailstore string
	// discardsMail becomes [fault.DiscardsMail], even for a warning.
	discardsMail bool
	// leavesMailWaiting and forbidsFlush become [mark.HasWaitingMail] and [mark.ForbidsFlush].
	leavesMailWaiting, forbidsFlush bool
}

func (p mailProblem) isFailure() bool { return p.status == checks.Fail }

func (p mailProblem) harmsUsers() bool {
	return slices.ContainsFunc(p.effects, userservice.Effect.HarmsUsers)
}

// findProblem returns the problem with a key, or the zero value.
func findProblem(problems []mailProblem, key string) mailProblem {
	if i := slices.IndexFunc(problems, func(problem mailProblem) bool { return problem.key == key }); i >= 0 && key != "" {
		return problems[i]
	}
	return mailProblem{}
}

// quoteReason returns an error from Postfix's queue or log in quotes. It is an amount, because it differs between runs.
func quoteReason(reason string) checks.Amount { return checks.Amount(errortext.Quote(reason)) }

// quoteReply is like quoteReason, but leaves out which server replied, for a message that already names it.
func quoteReply(reason string) checks.Amount {
	if _, reply, found := strings.Cut(reason, " said: "); found {
		reason, _, _ = strings.Cut(reply, " (in reply to ")
	}
	return quoteReason(reason)
}

// withOtherProblems returns the finding with the problems that its message leaves out as evidence.
func withOtherProblems(finding checks.Finding, others checks.TextLines) checks.Finding {
	if len(others) == 0 {
		return finding
	}
	return finding.WithEvidence("also", "%s", others)
}

// reportProblems returns a finding for one or more problems, without their causes.
// Its message is the first failure, or else the first problem that harms users, or else the most urgent warning.
func reportProblems(check *checks.Check, basis checks.Basis, mta string, problems []mailProblem) checks.Finding {
	newFinding := check.Warn
	var texts checks.TextLines
	var remedy checks.Remedy
	var faults []fault.Fault
	var effects []userservice.Effect

	for _, problem := range problems {
		if problem.isFailure() {
			newFinding = check.Fail
			faults = append(faults, problem.faults...)
		}
		if !xslices.All(problem.remedy, func(step checks.Step) bool { return slices.Contains(remedy, step) }) {
			remedy = withoutChangesOf(remedy, problem.remedy).Then(problem.remedy)
		}
		texts = append(texts, problem.text)
		effects = append(effects, problem.effects...)
	}

	worst := slices.IndexFunc(problems, mailProblem.isFailure)
	if worst < 0 {
		worst = slices.IndexFunc(problems, mailProblem.harmsUsers)
	}
	if worst < 0 {
		worst = max(slices.IndexFunc(problems, func(problem mailProblem) bool { return problem.isUrgent }), 0)
	}
	others := slices.Concat(texts[:worst], texts[worst+1:])

	finding := withOtherProblems(newFinding(basis, mta, "%s", texts[worst]), others).
		WithRemedy(remedy.OnNode(mta)).
		Shows(effects...)
	finding = problems[worst].withHeadline(finding)
	if problems[worst].discardsMail {
		finding = fault.DiscardsMail.On(mta).Mark(finding)
		finding.Marks.Add(mark.HeadsItsEffects)
	}
	finding.ErrorLines = problems[worst].errorLines
	for _, problem := range problems {
		finding.Marks.AddFailures(problem.failures)
		if problem.failingMailstore != "" {
			faults = append(faults, fault.FailsRequests.On(problem.failingMailstore))
		}
	}
	for _, shown := range faults {
		finding = shown.Mark(finding)
	}

	decisive := xslices.Filter(problems, func(problem mailProblem) bool { return problem.status == finding.Status })
	finding.IsSymptom = xslices.All(decisive, func(problem mailProblem) bool { return problem.isFromLatestAttempts })
	return finding
}

// withoutChangesOf returns a remedy without the changes that a later one repeats, such as a reload.
func withoutChangesOf(remedy, later checks.Remedy) checks.Remedy {
	return xslices.Filter(remedy, func(step checks.Step) bool {
		return step.Run == "" || step.ReadOnly || !slices.ContainsFunc(later, func(other checks.Step) bool { return other.Run == step.Run })
	})
}

// markWaitingMail returns the finding with what the problems say about a flush of the queue.
func markWaitingMail(finding checks.Finding, problems []mailProblem) checks.Finding {
	for _, problem := range problems {
		if problem.leavesMailWaiting {
			finding.Marks.Add(mark.HasWaitingMail)
		}
		if problem.forbidsFlush {
			finding.Marks.Add(mark.ForbidsFlush)
		}
	}
	return finding
}

// queueVerdict is what mail.traffic needs to know about the finding on the same MTA's queue.
type queueVerdict struct {
	queue    queueJudge
	problems []mailProblem
	// holdsMailForOwnHops is set if mail waits for a mailstore or a filter, whatever the reason.
	holdsMailForOwnHops bool
}

// covers reports whether the finding on the queue reports the same fault, and at least as gravely.
func (v queueVerdict) covers(problem mailProblem) bool {
	inQueue := findProblem(v.problems, problem.key)
	return inQueue.isFailure() || inQueue.status == checks.Warn && !problem.isFailure()
}
