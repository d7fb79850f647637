package mail

import (
	"cmp"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/read/maillog"
	"carbonio-check/internal/traffic/postfixlog"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

type trafficResult = checks.ProbeResult[postfixlog.Site, trafficData]

// howToSee says how an administrator gets evidence for a service.
var howToSee = map[userservice.Service]string{
	userservice.IncomingMail: "send mail from outside",
	userservice.OutgoingMail: "send a message to another domain",
}

// trafficJudge finds the problems that the mail log of one MTA shows.
type trafficJudge struct {
	trafficData
	scope   checks.Scope
	mta     string
	now     time.Time
	streaks []failureStreak
	current currentState
	// refusalCauses are the other mail findings that would explain why clients are refused.
	refusalCauses []checks.FindingRef
	webmail       webmailPaths
}

func newTrafficJudge(
	scope checks.Scope, result trafficResult, current currentState, refusalCauses []checks.FindingRef, webmail webmailPaths,
) trafficJudge {
	data, _ := result.Data()
	judge := trafficJudge{
		trafficData:   data,
		scope:         scope,
		mta:           result.Target.Name,
		now:           result.At,
		current:       current,
		refusalCauses: refusalCauses,
		webmail:       webmail,
	}
	if data.Latest != nil {
		judge.streaks = judge.listStreaks()
	}
	judge.upgrade()
	return judge
}

// findProblems returns all problems that the log shows.
func (j trafficJudge) findProblems() []mailProblem {
	if j.isOld() {
		return append(j.findStreakProblems(), j.findBouncesInCounts()...)
	}
	return j.findStreakProblems()
}

// refusalsOfOutsiders returns the streak of the refusals on port 25, or the zero value.
func (j trafficJudge) refusalsOfOutsiders() failureStreak {
	if i := slices.IndexFunc(j.streaks, func(failures failureStreak) bool { return failures.Route == postfixlog.RouteFromOutside }); i >= 0 {
		return j.streaks[i]
	}
	return failureStreak{}
}

// judgeTraffic returns a finding on whether the mail log shows that mail gets through.
// It leaves out the problems that the finding on the queue already reports.
func judgeTraffic(result trafficResult, judge trafficJudge, queue queueVerdict) checks.Finding {
	mta := result.Target.Name
	data, ok := result.Data()
	switch {
	case !ok:
		return trafficCheck.UnknownFromProbe(result, mta)
	case data.Log.Path == "" && data.Log.Omission != "":
		return trafficCheck.Skip(result, mta, "the mail log has no Postfix lines from this host since its rotation, and %s",
			data.Log.Omission.Describe())
	case data.Log.Path == "" && data.Log.IsCut:
		return trafficCheck.Skip(result, mta, "the last %s of the mail log have no recent Postfix lines from this host",
			amount.BinarySize(maillog.MaxBytes))
	case data.Log.Path == "":
		return trafficCheck.Skip(result, mta, "%s is missing or has no recent Postfix lines from this host", programs.MailLog)
	}

	all := judge.findProblems()
	own := xslices.Filter(all, func(problem mailProblem) bool { return !queue.covers(problem) })
	reported := xslices.Filter(own, func(problem mailProblem) bool { return problem.status != checks.Skip })

	var finding checks.Finding
	switch {
	case len(reported) > 0:
		finding = reportTrafficProblems(result, mta, reported)
		finding = judge.webmail.addLoggedRefusals(finding, findProblem(reported, string(postfixlog.RouteOwnMail)))
	case len(own) > 0:
		finding = trafficCheck.Skip(result, mta, "%s", own[0].text)
	case len(all) > 0:
		finding = trafficCheck.Skip(result, mta, "the failed deliveries are reported by %s", queueCheck.ID)
	default:
		finding = judge.judgeCounts(result, queue)
	}

	// One such refusal is a failure if these checks find its cause in mynetworks.
	if slices.ContainsFunc(judge.streaks, func(failures failureStreak) bool { return failures.failingHop().mayBeRefusedBySigningPort() }) {
		finding.Marks.SetDecidingChecks(openRelayCheck.ID, mailstoreCheck.ID)
	}
	return markWaitingMail(finding, all).Shows(judge.findEvidence(all, finding.Effects)...)
}

// markSuccesses returns the finding with what the log shows about the repair of earlier problems.
func (j trafficJudge) markSuccesses(finding checks.Finding) checks.Finding {
	if j.Latest != nil {
		finding.Marks.AddSuccesses(j.Latest.Successes)
	}
	if j.Log.Path != "" && j.Log.Path != postfixlog.JournalPath {
		finding.Marks.AddSuccesses(mark.Attempts{logWriting: j.now})
	}

	lacksDirection := j.lastSuccess(userservice.IncomingMail).IsZero() || j.lastSuccess(userservice.OutgoingMail).IsZero()
	if finding.Status == checks.Skip || finding.Status == checks.Pass && lacksDirection {
		finding.Marks.Add(mark.SawNothing)
	}
	return finding
}

// reportTrafficProblems returns one finding for the problems. It names only the causes that explain all of the worst
// ones, so that a cause of one problem does not hide another.
func reportTrafficProblems(basis checks.Basis, mta string, problems []mailProblem) checks.Finding {
	worst := xslices.Filter(problems, mailProblem.isFailure)
	if len(worst) == 0 {
		worst = problems
	}

	causes := worst[0].causes
	for _, problem := range worst[1:] {
		causes = xslices.Filter(causes, func(cause checks.FindingRef) bool { return slices.Contains(problem.causes, cause) })
	}

	slices.SortStableFunc(problems, func(a, b mailProblem) int {
		return cmp.Compare(slices.Index(checks.Statuses, b.status), slices.Index(checks.Statuses, a.status))
	})
	finding := reportProblems(trafficCheck, basis, mta, problems).CausedBy(causes...)
	finding.MayBeConsequence = finding.Status == checks.Warn
	return finding
}

// judgeCounts returns the finding for a log that shows no failing route.
func (j trafficJudge) judgeCounts(basis checks.Basis, queue queueVerdict) checks.Finding {
	period := j.formatPeriod()
	accepted := checks.CountOf(j.Inbound.AcceptedMessages, "message")

	switch {
	case j.Delivered > 0:
		return trafficCheck.Pass(basis, j.mta, "in the last %s, Postfix accepted %s from external senders and delivered %s to mailstores",
			period, accepted, checks.CountOf(j.Delivered, "message"))
	case j.Inbound.AcceptedMessages == 0 && j.Latest != nil && j.now.Sub(j.Latest.LastOutgoing) <= trafficWindow:
		return trafficCheck.Skip(basis, j.mta, "the mail log shows only outgoing mail in the last %s", period)
	case j.Inbound.AcceptedMessages == 0:
		return trafficCheck.Skip(basis, j.mta, "the mail log shows too little traffic in the last %s to draw a conclusion", period)
	case j.isOld() && j.Inbound.AcceptedMessages >= streak.FailedAttempts.Value(j.scope) && !queue.holdsMailForOwnHops:
		// The counts do not tell a bounce without a next hop from spam that the filter has discarded.
		finding := trafficCheck.Warn(basis, j.mta,
			"Postfix accepted %s from external senders in the last %s, and none has reached a mailstore", accepted, period)
		finding.IsSymptom = true
		return finding
	}
	return trafficCheck.Skip(basis, j.mta,
		"Postfix accepted %s from outside in the last %s, and none has reached a mailstore yet", accepted, period)
}

// findEvidence returns what the log shows about each service, apart from the effects that the finding already has.
func (j trafficJudge) findEvidence(problems []mailProblem, shown []userservice.Effect) []userservice.Effect {
	var effects []userservice.Effect
	for _, service := range allMail {
		isAboutService := func(effect userservice.Effect) bool { return effect.Service == service }
		isInDoubt := func(effect userservice.Effect) bool {
			return isAboutService(effect) && effect.State != userservice.Degraded
		}
		last := j.findLastSuccess(service)

		switch {
		case slices.ContainsFunc(shown, isInDoubt):
		case slices.ContainsFunc(shown, isAboutService):
			// A degraded service is shown with its last success.
			effects = append(effects, slices.DeleteFunc(last, func(effect userservice.Effect) bool { return effect.State != userservice.Works })...)
		case slices.ContainsFunc(problems, func(problem mailProblem) bool { return slices.ContainsFunc(problem.effects, isInDoubt) }):
			effects = append(effects, j.notSeen(service, "the latest attempts failed"))
		default:
			effects = append(effects, last...)
		}
	}
	return effects
}

// lastSuccess returns when the log last showed the service at work, or zero.
func (j trafficJudge) lastSuccess(service userservice.Service) time.Time {
	switch {
	case j.Latest == nil:
		return time.Time{}
	case service == userservice.IncomingMail:
		return j.Latest.LastIncoming
	}
	return j.Latest.LastOutgoing
}

// findLastSuccess returns that the service works, if it did so recently and nothing that it needs has failed since.
// Without a recent success, it returns nothing.
func (j trafficJudge) findLastSuccess(service userservice.Service) []userservice.Effect {
	last, event := j.lastSuccess(service), "message sent"
	if service == userservice.IncomingMail {
		event = "delivery"
	}

	hasFailedSince := slices.ContainsFunc(j.streaks, func(failures failureStreak) bool {
		isOfFewServers := failures.Route == postfixlog.RouteInternet && min(failures.Subjects, failures.Providers) < postfixlog.MinDomains
		return !isOfFewServers && !failures.Last.Before(last) && j.wouldBreak(failures, service)
	})

	switch {
	case j.now.Sub(last) > trafficWindow:
		return nil
	case hasFailedSince:
		return []userservice.Effect{j.notSeen(service, "the latest attempt failed")}
	case service == userservice.IncomingMail && j.Latest.ArrivalsSince >= streak.FailedAttempts.Value(j.scope):
		return []userservice.Effect{j.notSeen(service, "the latest external messages have not reached a mailbox")}
	case service == userservice.OutgoingMail && j.Latest.PostponedSince >= streak.RepeatedFailures.Value(j.scope):
		return []userservice.Effect{service.NotSeen("other servers have deferred the latest messages, which may be greylisting").
			Through(platform.ComponentMTA, j.mta)}
	}

	age := amount.Age(max(j.now.Sub(last), time.Second))
	return []userservice.Effect{service.Works(last, "last %s %s ago", event, age).Through(platform.ComponentMTA, j.mta)}
}

// explainMissingEvidence adds to the findings of mail.traffic why the log shows nothing about a service.
// It adds nothing if any of all findings shows that the service works, because the reason would rule that out on a warning.
func explainMissingEvidence(traffic, all []checks.Finding, judgesByMTA map[string]trafficJudge) {
	for _, service := range allMail {
		showsSuccess := func(finding checks.Finding) bool {
			return slices.ContainsFunc(finding.Effects, func(effect userservice.Effect) bool {
				return effect.Service == service && effect.State == userservice.Works
			})
		}
		if slices.ContainsFunc(all, showsSuccess) {
			continue
		}

		for i, finding := range traffic {
			isAboutService := func(effect userservice.Effect) bool { return effect.Service == service }
			if judge := judgesByMTA[finding.Target]; !slices.ContainsFunc(finding.Effects, isAboutService) {
				traffic[i] = finding.Shows(judge.notSeen(service, judge.describeSilence(service)))
			}
		}
	}
}

// describeSilence returns why the log has no recent success of a service.
func (j trafficJudge) describeSilence(service userservice.Service) string {
	switch {
	case j.Log.Path == "" && j.Log.Omission != "":
		return "the mail log was rotated, and " + j.Log.Omission.Describe()
	case j.Log.Path == "":
		return "no recent mail log was read"
	case j.isOld():
		return "an older carbonio-check collected the data"
	case service == userservice.IncomingMail:
		return "no external mail was delivered in the last " + string(j.formatPeriod())
	}
	return "no mail went out in the last " + string(j.formatPeriod())
}

// notSeen returns the effect that the log has no evidence for a service, with the way to get some.
func (j trafficJudge) notSeen(service userservice.Service, reason string) userservice.Effect {
	return service.NotSeen("%s; %s", reason, howToSee[service]).Through(platform.ComponentMTA, j.mta)
}
