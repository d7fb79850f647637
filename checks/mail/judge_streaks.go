package mail

// This file judges the failures on each route since its last success.

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	counting "carbonio-check/internal/judge/streak"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/x/xslices"
)

// findStreakProblems returns a problem for each route on which attempts keep failing.
func (j trafficJudge) findStreakProblems() []mailProblem {
	isInternetBroken := slices.ContainsFunc(j.streaks, func(streak failureStreak) bool {
		return streak.Route == routeInternet && j.isLong(streak)
	})

	var problems []mailProblem
	for _, streak := range j.streaks {
		if j.isRepeated(streak) && (streak.Route != routeProvider || !isInternetBroken) {
			problems = append(problems, j.judgeStreak(streak))
		}
	}
	return problems
}

// isRepeated reports whether a streak is worth a warning.
func (j trafficJudge) isRepeated(streak failureStreak) bool {
	limit := counting.RepeatedFailures.Value(j.scope)

	switch {
	case streak.Route == routeInternet:
		return j.isLong(streak)
	case streak.Route == routeProvider && streak.IsBounce && bouncedRecipientsSetting.Given(j.scope):
		return streak.Recipients >= bouncedRecipientsSetting.Value(j.scope)
	case streak.Route == routeProvider && !streak.IsBounce && throttledMessagesSetting.Given(j.scope):
		return streak.Messages >= throttledMessagesSetting.Value(j.scope)
	case streak.Route == routeProvider:
		return streak.Messages >= limit
	case streak.isAboutFewDomains():
		return false
	}
	return streak.Attempts >= limit || j.isLong(streak)
}

// isAboutFewDomains reports whether a relay host only passes on that it cannot reach the recipients' domains.
func (s failureStreak) isAboutFewDomains() bool {
	return (s.Route == routeRelay || s.Route == routeOtherRelay) && s.Step == stepRecipient &&
		s.Reply.hasSubject(subjectRouting) && s.Domains < minDomainsForGeneralFault
}

// isLong reports whether a streak shows that its route is broken.
func (j trafficJudge) isLong(streak failureStreak) bool {
	hasManyAttempts := streak.Attempts >= counting.FailedAttempts.Value(j.scope) &&
		streak.Recipients >= counting.FailedPeople.Value(j.scope)

	switch {
	case streak.Route == routeProvider:
		return false
	case streak.Route == routeInternet:
		return streak.Providers >= failedProvidersSetting.Value(j.scope)
	case streak.Route == routeFromOutside:
		return j.Inbound.RefusedClients >= refusedClientsSetting.Value(j.scope) ||
			hasManyAttempts && !refusedClientsSetting.Given(j.scope)
	case streak.Route == routeMailstore && streak.IsBounce && bouncedRecipientsSetting.Given(j.scope):
		return streak.Recipients >= bouncedRecipientsSetting.Value(j.scope)
	case streak.Route == routeMailstore && streak.IsBounce:
		// Bounced mail is lost, so fewer attempts are enough if nothing was delivered for an hour.
		return hasManyAttempts || j.failsByCounts(streak)
	}
	return hasManyAttempts
}

// judgeStreak returns the problem of one streak. Its status is Skip during the grace period after a restart.
func (j trafficJudge) judgeStreak(streak failureStreak) mailProblem {
	problem := j.describeStreak(streak)
	problem.status = checks.Warn
	problem.isFromLatestAttempts = !j.failsByCounts(streak)
	reason := quoteReason(streak.Reason)

	restart, wasRestarted := j.findRestart(streak)
	switch {
	case wasRestarted:
		ending := checks.Textf(" (%s)", reason)
		if j.now.Sub(restart) < j.gracePeriod() {
			problem.status = checks.Skip
			// The reason for a skip is a key in JSON reports, so it keeps its form.
			ending = checks.Textf(": %s", checks.Amount(streak.Reason))
		}
		problem.text = checks.Textf("%s, but a restart may have fixed that, and there has been no new attempt%s", problem.text, ending)
		problem.mayBeRepaired = true
	case streak.Retest.State == peer.Open:
		problem.text = checks.Textf("%s, but it is responding again and Postfix will retry (%s)", problem.text, reason)
		problem.mayBeRepaired = true
	case !j.isOld() && j.current.disproves(streak.Reason, j.Inbound.FailedTable):
		problem.text = checks.Textf("%s, but a test no longer shows that error (%s)", problem.text, reason)
		problem.mayBeRepaired = true
	case streak.Store.Changed.After(streak.Last):
		problem.text = checks.Textf("%s, but the owner or mode of %s was set since, and Postfix will retry (%s)", problem.text, storeDir, reason)
		problem.mayBeRepaired = true
	case streak.IsReleased && !streak.IsBounce:
		problem.text = checks.Textf("%s, and no attempt has been made since the mail was released (%s)", problem.text, reason)
		problem.mayBeRepaired = true
	case j.now.Sub(streak.Last) > longestRetryInterval:
		problem.text = checks.Textf("%s, and the last one was %s ago (%s)", problem.text, amount.Age(j.now.Sub(streak.Last)), reason)
	default:
		problem.text = checks.Textf("%s (%s)", problem.text, reason)
		if j.isLong(streak) && !j.mayWait(streak) && !j.affectsOnlySomeDomains(streak) {
			problem.status = checks.Fail
			problem.remedy = problem.remedy.Then(checks.Fixf("After the fix, send a message, so that the log shows a new attempt."))
		}
	}

	if problem.mayBeRepaired {
		problem.remedy = confirmRepairRemedy.OnNode(j.mta)
	}
	if problem.status != checks.Fail {
		problem.effects = xslices.Map(problem.effects, j.weakenEffect)
	}
	return problem
}

// failsByCounts reports whether the counts of the last hour alone show the streak's fault.
func (j trafficJudge) failsByCounts(streak failureStreak) bool {
	if streak.Route == routeFromOutside {
		return j.Inbound.AcceptedMessages == 0 && j.Inbound.RefusedClients >= refusedClientsSetting.Value(j.scope)
	}
	return streak.Route == routeMailstore && slices.ContainsFunc(j.Mailstores, func(counts deliveryCounts) bool {
		return counts.Name == streak.Hop.Name && j.hasOnlyBounces(counts)
	})
}

// weakenEffect returns what a warning shows in place of an outage.
func (j trafficJudge) weakenEffect(effect userservice.Effect) userservice.Effect {
	if effect.State != userservice.Broken {
		return effect
	}
	return j.notSeen(effect.Service, "the latest attempts failed")
}

func (j trafficJudge) gracePeriod() time.Duration {
	return time.Duration(restartGraceSetting.Value(j.scope))
}

// findRestart returns the time of a restart that may have ended the fault, if no attempt has failed since.
// The failures of a server that was still starting do not count.
func (j trafficJudge) findRestart(streak failureStreak) (at time.Time, found bool) {
	wasStarting := streak.mayBeRestart(streak.Reason) && streak.Last.Sub(streak.Restarted) < j.gracePeriod()
	if !streak.Restarted.IsZero() && (streak.Restarted.After(streak.Last) || wasStarting) {
		at = streak.Restarted
	}

	// Postfix's configuration does not change how a mailstore or a filter handles a message that it has received.
	isServersOwnError := (streak.Route == routeMailstore || streak.Route == routeFilter) && streak.Step == stepMessage
	if streak.Reloaded.After(at) && !isServersOwnError {
		at = streak.Reloaded
	}
	return at, !at.IsZero()
}

// mayWait reports whether deferred mail is allowed to wait for its route for longer.
func (j trafficJudge) mayWait(streak failureStreak) bool {
	if streak.IsBounce {
		return false
	}
	age := j.now.Sub(streak.First)

	// This node cannot see that a mailstore on another one is being restarted.
	node := findNode(j.scope, streak.Hop).Name
	if streak.Route == routeMailstore && node != "" && node != j.mta && streak.mayBeRestart(streak.Reason) && age < j.gracePeriod() {
		return true
	}
	return isWaitingAllowed(j.scope) && age <= time.Duration(stalledAgeSetting.Value(j.scope))
}

// isWaitingAllowed reports whether the user has set policy.mail_stalled, even if only to its default.
func isWaitingAllowed(scope checks.Scope) bool {
	_, isSet := scope.Settings[stalledAgeSetting.Name()]
	return isSet
}

// affectsOnlySomeDomains reports whether mail for some hosted domains finds no mailstore, while other mail does.
// That is only a warning, because no mail for those domains may have come since a repair.
func (j trafficJudge) affectsOnlySomeDomains(streak failureStreak) bool {
	return streak.Route == routeHosted && j.otherRoutesWork(streak)
}

// otherRoutesWork reports whether mail was delivered in the same direction during the streak, or soon after it.
func (j trafficJudge) otherRoutesWork(streak failureStreak) bool {
	return streak.SinceAnyDelivery < min(streak.Attempts, counting.FailedAttempts.Value(j.scope))
}

// describeStreak returns the problem of a streak as if its route were broken. The text lacks the reason.
func (j trafficJudge) describeStreak(streak failureStreak) mailProblem {
	attempts := checks.Textf("the last %s, for %s",
		checks.CountOf(streak.Attempts, "attempt"), checks.CountOf(streak.Recipients, "recipient"))

	switch streak.Route {
	case routeFromOutside:
		return j.describeRefusedClients(streak)
	case routeOwnMail:
		return j.describeRefusedOwnMail(streak)
	case routeInternet:
		return j.describeInternetFailure(streak)
	case routeProvider:
		return j.describeRefusingProvider(streak)
	case routeMailstore, routeFilter, routeRelay, routeOtherRelay, routeHosted, routeTransport:
	}

	hop := streak.failingHop()
	problem := mailProblem{
		key:     hop.key(),
		text:    checks.Textf("%s failed %s", hop.name(), attempts),
		remedy:  hop.remedy(j.scope, j.mta),
		causes:  hop.causes(j.scope, j.mta),
		faults:  hop.faults(j.scope),
		effects: j.effectsOfStreak(streak),
	}
	if streak.Route == routeHosted {
		domains := "the platform's domains"
		if streak.Domain != "" {
			domains = streak.Domain
		}
		problem.text = checks.Textf("mail for %s reached no mailstore in %s", domains, attempts)
	}
	return problem
}

// failingHop returns the streak's route as one of the platform's own hops.
func (s failureStreak) failingHop() failingHop {
	roles := map[routeKind]hopRole{
		routeMailstore:  roleMailstore,
		routeFilter:     roleFilter,
		routeRelay:      roleRelay,
		routeOtherRelay: roleRelay,
		routeHosted:     roleMailstoreRoute,
		routeTransport:  rolePostfix,
	}
	return failingHop{deliveryFailure: s.deliveryFailure, role: roles[s.Route], reason: s.Reason, isBounce: s.IsBounce}
}

// effectsOfStreak returns what it means for users if one of the platform's own routes is broken.
func (j trafficJudge) effectsOfStreak(streak failureStreak) []userservice.Effect {
	switch {
	case streak.Route == routeMailstore && j.otherRoutesWork(streak):
		return incomingMail.degraded("one of the mailstores accepts no mail")
	case streak.Route == routeHosted && j.otherRoutesWork(streak):
		return incomingMail.degraded("mail for some domains reaches no mailstore")
	case streak.Route == routeOtherRelay && j.otherRoutesWork(streak):
		return outgoingMail.degraded("one of the relay hosts accepts no mail")
	case streak.Route == routeTransport:
		return outgoingMail.brokenAt(j.mta, "Postfix starts no delivery")
	case len(streak.Services) > 0:
		return mailServices(streak.Services).brokenAt(j.mta, "the mail filter accepts no mail")
	}

	failingMailstores := xslices.Filter(j.streaks, func(other failureStreak) bool {
		return other.Route == routeMailstore && j.isRepeated(other)
	})
	return streak.failingHop().effects(j.scope, j.mta, max(len(failingMailstores), 1))
}

func (j trafficJudge) describeRefusedClients(streak failureStreak) mailProblem {
	clients := checks.CountOf(j.Inbound.RefusedClients, "outside client")
	problem := mailProblem{
		key:     string(streak.Route),
		text:    checks.Textf("Postfix recently refused %s and has accepted none since", clients),
		remedy:  refusalRemedy(j.mta, j.Log.Path, j.Inbound.FailedTable),
		causes:  append(slices.Clone(j.refusalCauses), acceptanceCheck.Ref(j.mta)),
		effects: incomingMail.brokenAt(j.mta, "Postfix refuses mail from outside"),
	}

	switch {
	case j.Inbound.FailedTable != "":
		problem.text = checks.Textf("Postfix refused %s because it cannot read the table %s", clients, j.Inbound.FailedTable)
	case j.Inbound.AcceptedMessages == 0:
		problem.text = checks.Textf("Postfix refused %s in the last %s and accepted none", clients, j.Log.formatPeriod(j.now))
	}
	return problem
}

func (j trafficJudge) describeRefusedOwnMail(streak failureStreak) mailProblem {
	client := streak.Hop.Address
	problem := mailProblem{
		key:     string(streak.Route),
		text:    checks.Textf("Postfix refused the last %s that users sent from %s", checks.CountOf(streak.Attempts, "message"), client),
		remedy:  relayRestrictionsRemedy.OnNode(j.mta),
		causes:  []checks.FindingRef{ldapLookupsCheck.Ref(j.mta)},
		effects: outgoingMail.brokenAt(j.mta, "Postfix refuses mail from webmail"),
	}

	if len(j.current.mynetworks.Networks) > 0 && j.current.mynetworks.includesClient(client) == cluster.No {
		problem.text = checks.Textf("%s, which is not in mynetworks", problem.text)
		problem.remedy = trustAddressRemedy(j.mta, client, j.current.mynetworks.Networks)
		problem.faults = []fault.Fault{fault.DistrustsOwnNode.On(j.mta)}
	}
	return problem
}

func (j trafficJudge) describeInternetFailure(streak failureStreak) mailProblem {
	problem := mailProblem{
		key: string(routeInternet),
		text: checks.Textf("new mail to %s has failed, and no other server has accepted mail since",
			checks.CountOf(streak.Providers, "provider")),
		remedy:  refusedByProviderRemedy(j.mta, j.Log.Path, streak.Reason),
		effects: outgoingMail.brokenAt(j.mta, "other mail servers accept no mail"),
	}

	switch {
	case streak.Step == stepLookup:
		problem.remedy = brokenResolverRemedy.OnNode(j.mta)
		problem.causes = brokenResolverCauses(j.mta)
	case streak.Reply.Code == 0 && streak.lacksGreeting(streak.Reason):
		problem.remedy = blockedPort25Remedy
		problem.causes = []checks.FindingRef{checks.OutboundSMTPRef(), checks.DefaultRouteRef(j.mta)}
	case isLoop(streak.Reason):
		problem.remedy = loopRemedy.OnNode(j.mta)
	}
	return problem
}

func (j trafficJudge) describeRefusingProvider(streak failureStreak) mailProblem {
	text := checks.Textf("the mail servers of %s refused the last %s", streak.Hop.provider(), checks.CountOf(streak.Messages, "message"))
	if streak.Domain != "" && streak.Domain != streak.Hop.provider() {
		text = checks.Textf("%s for %s", text, streak.Domain)
	}

	return mailProblem{
		key:     streak.Hop.provider(),
		text:    text,
		remedy:  refusedByProviderRemedy(j.mta, j.Log.Path, streak.Reason),
		effects: outgoingMail.degraded("one provider refuses mail"),
	}
}
