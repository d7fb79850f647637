package mail

// This file judges the failures on each route.

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/traffic/postfixlog"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// listStreaks returns the failures of each route. If they alternate with successes, their number in a row is a matter of chance,
// and their share stands in its place.
func (j trafficJudge) listStreaks() []failureStreak {
	shares := xslices.Filter(j.Latest.Intermittent, func(share failureStreak) bool { return !j.hasOwnThreshold(share) })

	return append(xslices.Filter(j.Latest.Streaks, func(failures failureStreak) bool {
		return !slices.ContainsFunc(shares, func(share failureStreak) bool {
			isOneOfMany := share.Route.IsToOneServer() || share.Route == postfixlog.RouteProvider
			return share.Route == failures.Route && (share.RouteKey == failures.RouteKey || !isOneOfMany)
		})
	}), shares...)
}

// hasOwnThreshold reports whether the user has changed a number for the route. Its failures are then graded by their number alone.
func (j trafficJudge) hasOwnThreshold(failures failureStreak) bool {
	own := map[postfixlog.RouteKind][]*checks.Setting[int]{
		postfixlog.RouteFromOutside: {refusedClientsSetting},
		postfixlog.RouteMailstore:   {bouncedRecipientsSetting},
		postfixlog.RouteInternet:    {failedProvidersSetting},
		postfixlog.RouteProvider:    {bouncedRecipientsSetting, throttledMessagesSetting},
	}[failures.Route]
	return streak.HasOwnThreshold(j.scope) || slices.ContainsFunc(own, func(limit *checks.Setting[int]) bool { return limit.Given(j.scope) })
}

// findStreakProblems returns a problem for each route on which attempts keep failing.
func (j trafficJudge) findStreakProblems() []mailProblem {
	states := xslices.Map(j.streaks, j.grade)

	// The failures at single providers are part of those on the Internet, so only the more telling of the two is reported.
	hidden := postfixlog.RouteProvider
	for i, failures := range j.streaks {
		if failures.Route == postfixlog.RouteProvider && states[i] == userservice.Degraded {
			hidden = postfixlog.RouteInternet
		}
	}
	for i, failures := range j.streaks {
		isWidespread := states[i] == userservice.Degraded && failures.Providers >= postfixlog.MaxListedProviders
		if failures.Route == postfixlog.RouteInternet && (states[i] == userservice.Broken || isWidespread) {
			hidden = postfixlog.RouteProvider
		}
	}

	var problems []mailProblem
	for i, failures := range j.streaks {
		if states[i] != userservice.NotSeen && failures.Route != hidden {
			problem := j.judgeStreak(failures, states[i])
			problem.errorLines = failures.ErrorLines.Shown()
			problem.discardsMail = failures.losesMailByContentRule() || failures.isDiscardedAsSpam()
			problem.leavesMailWaiting = failures.leavesMailWaiting()
			problem.forbidsFlush = failures.mayBeThrottling()
			problems = append(problems, problem)
		}
	}
	return problems
}

// grade returns the state that a streak shows by itself, or NotSeen if it is not worth a warning.
func (j trafficJudge) grade(failures failureStreak) userservice.State {
	counts := failures.Streak
	if failures.AffectsWholeHop() && failures.Route != postfixlog.RouteInternet && failures.Route != postfixlog.RouteProvider {
		// Each retry shows anew that the server takes no message at all.
		counts.Subjects = counts.Errors().Attempts + counts.Refused.Subjects
	}
	state := j.raiseForCause(counts.Grade(j.scope), failures)
	if j.hasOwnThreshold(failures) {
		state = counts.GradeByCount(j.scope)
	}

	switch {
	case failures.isAboutFewDomains():
		return userservice.NotSeen
	case failures.OutOf > 0:
		return state
	case j.isHopGone(failures), failures.IsTotalFailure() && !j.hasOwnThreshold(failures):
		return userservice.Broken
	case failures.Route == postfixlog.RouteProvider:
		return j.gradeProvider(failures)
	case failures.Route == postfixlog.RouteInternet:
		return j.gradeInternet(failures, state)
	case failures.Route == postfixlog.RouteFromOutside:
		return gradeByOwnLimit(j.scope, refusedClientsSetting, j.Inbound.RefusedClients, state)
	case failures.Route == postfixlog.RouteMailstore && failures.IsBounce && (bouncedRecipientsSetting.Given(j.scope) || j.failsByCounts(failures)):
		return gradeByOwnLimit(j.scope, bouncedRecipientsSetting, failures.People, state)
	}
	return state
}

// isHopGone reports whether this run has confirmed that the only next hop of a direction does not exist, or admits no mail.
// That needs no further victims, unless the user has set their number.
func (j trafficJudge) isHopGone(failures failureStreak) bool {
	if streak.FailedAttempts.Given(j.scope) || streak.FailedPeople.Given(j.scope) || bouncedRecipientsSetting.Given(j.scope) {
		return false
	}

	if failures.Route == postfixlog.RouteRelay {
		return failures.IsNameUnknown || failures.Retest.State == peer.Refused
	}
	if failures.Route == postfixlog.RouteFilter {
		return j.isRefusedBySigningPort(failures.failingHop())
	}
	return failures.IsOfSystemAccount && findNode(j.scope, failures.Hop).Name == "" && !j.otherRoutesWork(failures)
}

// isOnlyOfStrangers reports whether the streak may consist of dead domains, because neither a test nor a witness confirms it.
func (s failureStreak) isOnlyOfStrangers() bool {
	return s.Route == postfixlog.RouteInternet && s.IsRetestLeftOut
}

// gradeByOwnLimit returns the state of a route that has a setting of its own. If the user has set it, only it can fail.
func gradeByOwnLimit(scope checks.Scope, limit *checks.Setting[int], count int, state userservice.State) userservice.State {
	switch {
	case count >= limit.Value(scope):
		return userservice.Broken
	case state == userservice.Broken && limit.Given(scope):
		return userservice.Degraded
	}
	return state
}

// gradeInternet returns the state of the mail to all other organizations. One domain, or two, may simply be at fault.
func (j trafficJudge) gradeInternet(failures failureStreak, state userservice.State) userservice.State {
	// A provider that throttles the MTA loses no mail, and a limit that the user has set for a provider stays a warning.
	isProvidersMatter := failures.Reply.Code != 0 && (!failures.IsBounce || bouncedRecipientsSetting.Given(j.scope))
	if failures.Providers < postfixlog.MinProviders && (failures.Domains < postfixlog.MinDomains || isProvidersMatter) {
		return userservice.NotSeen
	}

	// Several providers that cannot be reached are an outage. But they may all refuse the same few messages.
	if failures.Refused.Attempts > 0 && !j.hasOwnThreshold(failures) {
		if state == userservice.Broken && failures.Providers < failedProvidersSetting.Default {
			return userservice.Degraded
		}
		return state
	}
	return gradeByOwnLimit(j.scope, failedProvidersSetting, failures.Providers, state)
}

func (j trafficJudge) gradeProvider(failures failureStreak) userservice.State {
	count, limit := failures.Subjects, streak.RepeatedFailures
	switch {
	case failures.IsBounce && bouncedRecipientsSetting.Given(j.scope):
		count, limit = failures.People, bouncedRecipientsSetting
	case !failures.IsBounce && throttledMessagesSetting.Given(j.scope):
		limit = throttledMessagesSetting
	}

	if count >= limit.Value(j.scope) && (failures.Refused.AreGeneral() || j.hasOwnThreshold(failures)) {
		return userservice.Degraded
	}
	return userservice.NotSeen
}

// wouldBreak reports whether a service is broken if the streak goes on.
func (j trafficJudge) wouldBreak(failures failureStreak, service userservice.Service) bool {
	return !failures.isAboutFewDomains() && slices.ContainsFunc(j.describeStreak(failures).effects, func(effect userservice.Effect) bool {
		return effect.Service == service && effect.State == userservice.Broken
	})
}

// isAboutFewDomains reports whether a relay host only passes on that it cannot reach the recipients' domains.
func (s failureStreak) isAboutFewDomains() bool {
	return (s.Route == postfixlog.RouteRelay || s.Route == postfixlog.RouteOtherRelay) && s.Step == delivery.StepRecipient &&
		s.Reply.HasSubject(delivery.SubjectRouting) && s.Domains < postfixlog.MinDomains
}

// judgeStreak returns the problem of one streak. Its status is Skip during a grace period that the user has set.
func (j trafficJudge) judgeStreak(failures failureStreak, state userservice.State) mailProblem {
	if failures.OutOf > 0 {
		return j.judgeShare(failures)
	}

	problem := j.describeStreak(failures)
	problem.status = checks.Warn
	problem.isFromLatestAttempts = !j.failsByCounts(failures)
	if failures.isRefusedByPostfix() && delivery.IsMilterFailure(failures.Typical()) {
		problem.text = checks.Textf("%s, because %s failed", problem.text, failures.nameMilter())
	}
	if failures.RouteKey != "" {
		problem.failures = mark.Attempts{failures.RouteKey: failures.Last}
	}

	sign := j.findSignOfRepair(failures)
	problem.mayBeRepaired = sign != ""
	restart, wasRestarted := j.findRestart(failures)

	switch {
	case wasRestarted && isSet(j.scope, restartGraceSetting) && j.now.Sub(restart) < j.gracePeriod():
		// The reason for a skip is a key in JSON reports, so it keeps its form.
		problem.status = checks.Skip
		problem.text = checks.Textf("%s, %s: %s", problem.text, sign, checks.Amount(failures.Reason))
	case problem.mayBeRepaired:
		problem.text = checks.Textf("%s, %s (%s)", problem.text, sign, quoteReason(failures.Reason))
		problem.remedy = confirmRepairRemedy.Then(problem.remedy)
	case failures.IsStale(j.now):
		problem.text = checks.Textf("%s, and the last one was %s ago (%s)",
			problem.text, amount.Age(j.now.Sub(failures.Last)), quoteReason(failures.Typical()))
	default:
		problem.text = checks.Textf("%s (%s)", problem.text, quoteReason(failures.Typical()))
		problem.mayBeOutage = !j.mayWait(failures) && !j.affectsOnlySomeDomains(failures) && !failures.isOnlyOfStrangers()
		if state == userservice.Broken && problem.mayBeOutage && !j.isAboutOneMailbox(failures) {
			problem.status = checks.Fail
		}
		if node := findNode(j.scope, failures.Hop).Name; failures.Route == postfixlog.RouteMailstore && node != j.mta && failures.Reply.Code != 0 {
			problem.failingMailstore = node
		}
	}

	if !problem.mayBeRepaired && failures.Route != postfixlog.RouteProvider {
		problem.remedy = problem.remedy.Then(failures.afterFixRemedy().OnNode(j.mta))
	}
	if problem.status != checks.Fail {
		problem.effects = xslices.Map(problem.effects, func(effect userservice.Effect) userservice.Effect { return j.weaken(effect, problem, failures) })
	}
	return problem
}

// isAboutOneMailbox reports whether the failures may be the fault of their only recipient's mailbox or entry in LDAP.
func (j trafficJudge) isAboutOneMailbox(failures failureStreak) bool {
	isOfMailbox := failures.Route == postfixlog.RouteHosted || failures.Route == postfixlog.RouteMailstore && !failures.AffectsWholeHop()
	return isOfMailbox && failures.People == 1 && !j.isHopGone(failures) && !j.isFormerMailstore(failures) && !j.hasOwnThreshold(failures)
}

// findSignOfRepair returns the end of a sentence about what has changed since the last failure, or "" if nothing has.
func (j trafficJudge) findSignOfRepair(failures failureStreak) string {
	_, wasRestarted := j.findRestart(failures)
	// A filter that replies with an error may wait for another one.
	isFiltersReply := failures.Route == postfixlog.RouteFilter && failures.Reply.Code != 0

	switch {
	case wasRestarted:
		return "but a restart may have fixed that, and there has been no new attempt"
	case j.current.isFilterStarting && (isFiltersReply || delivery.IsMilterFailure(failures.Reason)):
		return "but a mail filter is still starting"
	case failures.Retest.State == peer.Open && failures.Route == postfixlog.RouteInternet:
		return "but this node now reaches a large provider, and Postfix will retry"
	case failures.Retest.State == peer.Open:
		return "but it is responding again and Postfix will retry"
	case !j.isOld() && j.current.disproves(failures.Reason, failures.FailedTable), failures.FailedMilter != "" && j.current.acceptsMail:
		return "but a test no longer shows that error"
	case failures.Store.Changed.After(failures.Last):
		return "but the owner or mode of " + storeDir + " was set since, and Postfix will retry"
	case failures.IsReleased && (!failures.IsBounce || failures.IsHeld):
		return "and no attempt has been made since the mail was released"
	}
	return ""
}

// failsByCounts reports whether the counts of the last hour alone show the streak's fault.
func (j trafficJudge) failsByCounts(failures failureStreak) bool {
	if failures.Route == postfixlog.RouteFromOutside {
		return j.Inbound.AcceptedMessages == 0 && j.Inbound.RefusedClients >= refusedClientsSetting.Value(j.scope)
	}
	return failures.Route == postfixlog.RouteMailstore && failures.IsBounce && j.Delivered == 0 &&
		failures.Subjects >= streak.RepeatedFailures.Default && failures.People >= bouncedRecipientsSetting.Value(j.scope)
}

// weaken returns what a problem shows if it proves no outage. While users are affected, the diagnosis still makes it a failure.
func (j trafficJudge) weaken(effect userservice.Effect, problem mailProblem, failures failureStreak) userservice.Effect {
	switch {
	case j.isAboutOneMailbox(failures):
		doubt := effect.Service.NotSeen("the latest attempts for one mailbox failed").Through(platform.ComponentMTA, j.mta)
		if problem.mayBeOutage && effect.State == userservice.Broken {
			doubt.IfConfirmed = effect.Evidence
		}
		return doubt
	case problem.status == checks.Skip:
		return effect.Service.NotSeen("the latest attempts failed, and a restart has followed").Through(platform.ComponentMTA, j.mta)
	case problem.mayBeRepaired, j.mayWait(failures):
		return effect.Service.NotSeen("the latest attempts failed, but the next may succeed").Through(platform.ComponentMTA, j.mta)
	case j.mayBeOnlySpam(failures):
		return effect.InDoubt()
	case effect.State != userservice.Broken:
		return effect
	case failures.IsRetestLeftOut:
		return effect.Service.NotSeen("the latest attempts failed; run carbonio-check mail").Through(platform.ComponentMTA, j.mta)
	}

	weakened := effect.Service.Degraded("the latest attempts failed").Through(platform.ComponentMTA, j.mta)
	if problem.mayBeOutage {
		weakened.IfConfirmed = effect.Evidence
	}
	return weakened
}

// mayBeOnlySpam reports whether Postfix has refused only strangers, for so long that no sender is known. A server that nobody
// uses looks the same, and strangers must not be able to fail a run.
func (j trafficJudge) mayBeOnlySpam(failures failureStreak) bool {
	isOfStrangers := failures.Route == postfixlog.RouteFromOutside && failures.Known == 0 && failures.Errors().Attempts == 0
	return isOfStrangers && j.now.Sub(failures.LastSuccess) >= streak.MaxSilence
}

func (j trafficJudge) gracePeriod() time.Duration {
	return time.Duration(restartGraceSetting.Value(j.scope))
}

// findRestart returns the time of a restart that may have ended the fault, if no attempt has failed since.
// The failures of a server that was still starting do not count. One that has accepted mail since has finished starting.
//
// Besides a later success, the signs of a repair are a reload of Postfix, a restart of a unit on the MTA, a rebuilt table,
// chown on the store, a release from hold, and the check's own test. Any other repair shows only at Postfix's next attempt.
func (j trafficJudge) findRestart(failures failureStreak) (at time.Time, found bool) {
	wasStarting := failures.MayBeRestart(failures.Reason) && failures.Last.Sub(failures.Restarted) < j.gracePeriod() &&
		!failures.LastSuccess.After(failures.Restarted)
	if !failures.Restarted.IsZero() && (failures.Restarted.After(failures.Last) || wasStarting) {
		at = failures.Restarted
	}

	// Postfix's configuration does not change how a mailstore or a filter handles a message that it has received.
	isServersOwnError := (failures.Route == postfixlog.RouteMailstore || failures.Route == postfixlog.RouteFilter) && failures.Step == delivery.StepMessage
	if failures.Reloaded.After(at) && !isServersOwnError {
		at = failures.Reloaded
	}
	return at, !at.IsZero()
}

// mayWait reports whether deferred mail is allowed to wait for its route for longer.
func (j trafficJudge) mayWait(failures failureStreak) bool {
	if failures.IsBounce {
		return false
	}
	age := j.now.Sub(failures.First)

	// This node cannot see that a mailstore on another one is being restarted.
	node := findNode(j.scope, failures.Hop).Name
	if failures.Route == postfixlog.RouteMailstore && node != "" && node != j.mta && failures.MayBeRestart(failures.Reason) && age < j.gracePeriod() {
		return true
	}
	return isWaitingAllowed(j.scope) && age <= time.Duration(stalledAgeSetting.Value(j.scope))
}

// isWaitingAllowed reports whether the user has set policy.mail_stalled.
func isWaitingAllowed(scope checks.Scope) bool { return isSet(scope, stalledAgeSetting) }

// isSet reports whether the user has set a setting, even if only to its default.
func isSet(scope checks.Scope, setting *ageSetting) bool {
	_, exists := scope.Settings[setting.Name()]
	return exists
}

// affectsOnlySomeDomains reports whether mail for some hosted domains finds no mailstore, while other mail does.
// That is no outage, because no mail for those domains may have come since a repair.
func (j trafficJudge) affectsOnlySomeDomains(failures failureStreak) bool {
	return failures.Route == postfixlog.RouteHosted && j.otherRoutesWork(failures)
}

// otherRoutesWork reports whether mail was delivered in the same direction beside the streak's route.
func (j trafficJudge) otherRoutesWork(failures failureStreak) bool {
	return failures.IsOneOfSeveral || failures.SinceAnyDelivery < min(failures.Attempts, streak.FailedAttempts.Value(j.scope))
}
