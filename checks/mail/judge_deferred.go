package mail

// This file judges the deferred queue by the age and the next hop of its messages.

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/traffic/postfixlog"
	"carbonio-check/internal/x/xnetip"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	// minMessagesForPort25Block helps to decide whether outgoing port 25 is blocked if no test connection was made.
	// Each of the most frequent reasons for deferring mail must then affect at least this many messages.
	// Mail to a mistyped domain is unlikely to reach this number.
	minMessagesForPort25Block = 10
)

// deferredMailRemedy does not flush the queue. While the cause remains, a flush only adds load, and makes a provider
// that throttles the MTA do so for longer.
var deferredMailRemedy = checks.Fixf("Find the cause of the deferrals in the mail log, and fix it. Postfix then retries automatically.").
	InspectHere("grep status=deferred %s | tail", programs.MailLog)

// findDeferralProblems returns the problems of the deferred queue.
func (q queueJudge) findDeferralProblems() []mailProblem {
	problems := slices.Concat(q.findOutgoingOutage(), q.findStalledHops(), q.findThrottlingProviders())

	// A warning gives way to the failure that the log shows for the same route.
	problems = slices.DeleteFunc(problems, func(problem mailProblem) bool {
		return !problem.isFailure() && findProblem(q.logged, problem.key).isFailure()
	})

	count := q.deferredCount()
	if count > min(deferredWarnSetting.Value(q.scope), deferredFailSetting.Value(q.scope)) {
		// The problem of a long queue quotes the most frequent reason, so it replaces a mere suspicion of a hop.
		problems = slices.DeleteFunc(problems, func(problem mailProblem) bool { return problem.isFromLatestAttempts && !problem.isFailure() })
	}

	explanation := q.findLoggedCauseOfLength()
	switch {
	case count > deferredFailSetting.Value(q.scope) && !slices.ContainsFunc(problems, mailProblem.isFailure):
		problem := q.describeLongQueue(checks.Fail, deferredFailSetting)
		if explanation.isFailure() {
			explanation.text = checks.Textf("%s; the queue has %s", explanation.text, q.formatCount(count, "deferred message"))
			explanation.isFromLatestAttempts = false
			problem = explanation
		}
		return append(problems, problem)
	case count > deferredWarnSetting.Value(q.scope) && len(problems) == 0 && !explanation.isFailure():
		return append(problems, q.describeLongQueue(checks.Warn, deferredWarnSetting))
	}
	return problems
}

// findLoggedCauseOfLength returns the problem in the log of the route for which most deferred mail waits, if it has one.
func (q queueJudge) findLoggedCauseOfLength() mailProblem {
	messagesByKey := map[string]int{}
	for _, group := range q.progress.Groups {
		key := string(postfixlog.RouteInternet)
		if q.roleOf(group) != roleOutside {
			key = q.failingHop(group).key()
		}

		if messagesByKey[key] += group.All.Messages; messagesByKey[key] > q.deferredCount()/2 {
			return findProblem(q.logged, key)
		}
	}
	return mailProblem{}
}

func (q queueJudge) describeLongQueue(status checks.Status, limit *checks.Setting[int]) mailProblem {
	problem := mailProblem{
		status: status,
		text: checks.Textf("the mail queue has %s, which exceeds the limit of %d",
			q.formatCount(q.deferredCount(), "deferred message"), limit.Value(q.scope)),
	}
	if !q.hasDominantSender() {
		// Otherwise the sender is the likely cause, and that problem has its own remedy.
		problem.remedy = deferredMailRemedy
	}
	if len(q.Reasons) > 0 {
		problem.text = checks.Textf("%s; the most common error is %s", problem.text, quoteReason(q.Reasons[0].Text))
	}

	for _, group := range q.progress.Groups {
		problem.causes = append(problem.causes, q.failingHop(group).connectionCauses(q.scope, q.mta)...)
	}
	return problem
}

// formatCount returns a number of messages with its noun, marked as a lower bound if it is one.
func (q queueJudge) formatCount(n int, noun string) checks.Amount {
	if q.isPartial {
		return "at least " + checks.CountOf(n, noun)
	}
	return checks.CountOf(n, noun)
}

// findOutgoingOutage returns a failure if mail waits because the Internet cannot be reached.
func (q queueJudge) findOutgoingOutage() []mailProblem {
	problem := mailProblem{status: checks.Fail, key: string(postfixlog.RouteInternet)}
	var reason, evidence string

	switch {
	case q.isPort25Blocked():
		reason, evidence = "other mail servers are unreachable on port 25", "port 25 of other mail servers is unreachable"
		problem.summary = "mail cannot leave on port 25"
		problem.remedy = blockedPort25Remedy(apply.On(q.scope, q.mta))
		problem.causes = []checks.FindingRef{checks.OutboundSMTPRef()}
	case q.isResolverBroken():
		reason = "external domain names do not resolve"
		evidence = reason
		problem.summary = "mail cannot leave because DNS fails"
		problem.remedy = brokenResolverRemedy
		problem.causes = brokenResolverCauses(q.mta)
	default:
		return nil
	}

	waiting := q.formatCount(q.deferredCount(), "deferred message")
	if q.hasSentSinceDeferrals() {
		problem.text = checks.Textf("some mail to the Internet waits because %s (%s)", reason, waiting)
		problem.summary = ""
		problem.effects = outgoingMail.degraded("several providers are unreachable, but another has accepted mail since")
	} else {
		problem.text = checks.Textf("no mail can be sent to the Internet because %s (%s)", reason, waiting)
		problem.effects = outgoingMail.brokenAt(q.mta, evidence)
	}
	return []mailProblem{problem}
}

// hasSentSinceDeferrals reports whether a message has left after the last deferral of mail for the Internet.
func (q queueJudge) hasSentSinceDeferrals() bool {
	hasFailedSince := func(group deferralGroup) bool {
		return q.roleOf(group) == roleOutside && (group.LastDeferral.IsZero() || !q.lastOutgoing.After(group.LastDeferral))
	}
	return !q.lastOutgoing.IsZero() && !slices.ContainsFunc(q.progress.Groups, hasFailedSince)
}

// hasOnlyPort25Failures reports whether the MTA has no relay host, and each of the most frequent deferral reasons
// is a failed connection to port 25 of a public address.
func (q queueData) hasOnlyPort25Failures() bool {
	return q.Relay == "" && len(q.Reasons) == maxReportedDeferralReasons &&
		xslices.All(q.Reasons, func(reason deferralReason) bool {
			failure := delivery.ParseFailure(reason.Text)
			return failure.Step == delivery.StepConnect && failure.Hop.Port == smtpPort && xnetip.IsPublic(failure.Hop.Address)
		})
}

// isPort25Blocked reports whether outgoing connections to port 25 are blocked, so that no mail can leave for the
// Internet.
//
// Failed deliveries alone do not prove a block, because mail to mistyped domains fails in the same way. So the result
// of a test connection to a large mail provider decides. If there is no such result, the number of deferred messages
// decides.
func (q queueData) isPort25Blocked() bool {
	if !q.hasOnlyPort25Failures() {
		return false
	}
	if q.Provider.State == "" {
		return q.Reasons[maxReportedDeferralReasons-1].Messages >= minMessagesForPort25Block
	}
	return q.Provider.State != peer.Open
}

// isResolverBroken reports whether mail waits because no outside name resolves.
// Some domains always have broken DNS, so the test lookup of a large provider decides.
// An old observation has no such lookup. There, all known reasons of a long queue must be failed lookups.
func (q queueJudge) isResolverBroken() bool {
	lookups := xslices.Filter(q.progress.Groups, func(group deferralGroup) bool {
		return group.Step == delivery.StepLookup && q.roleOf(group) == roleOutside
	})
	if len(lookups) < postfixlog.MinDomains {
		return false
	}
	if q.Progress != nil {
		return q.ResolverFails
	}
	return q.deferredCount() >= minMessagesWithoutDetails && q.isOverdue(lookups[0].All)
}

// A hopRole says what a next hop is to the platform. Its value is the name that messages use.
type hopRole string

const (
	roleOutside   hopRole = ""
	rolePostfix   hopRole = "a Postfix delivery service"
	roleMailstore hopRole = "the mailstore"
	roleFilter    hopRole = "the mail filter"
	roleRelay     hopRole = "the relay host"
	roleInternal  hopRole = "the internal server"
	// roleMailstoreRoute stands for whatever keeps Postfix from trying a mailstore, such as a paused or unknown transport.
	roleMailstoreRoute hopRole = "the Postfix transport to the mailstore"
)

// roleOf returns the role of the server that has deferred a group of messages.
func (q queueJudge) roleOf(group deferralGroup) hopRole {
	hop := group.Hop
	node := findNode(q.scope, hop)
	isUnknownLocalPort := hop.Port == 0 && hop.Address.IsLoopback() && node.Name != hop.Name

	switch {
	case group.IsForMailstore:
		return roleMailstoreRoute
	case group.Step == delivery.StepTransport:
		return rolePostfix
	case hop.Port == lmtpPort:
		return roleMailstore
	case isUnknownLocalPort:
		return roleFilter
	case hop.Port == 0 && node.Has(platform.ComponentMailstore):
		return roleMailstore
	case hop.IsRelayHost(q.Relay), strings.HasPrefix(group.Example, "SASL authentication failed"):
		return roleRelay
	case hop.Port == smtpPort:
		// Any domain can point its MX record at a loopback address, a private address or one of our nodes.
		return roleOutside
	case hop.Address.IsLoopback():
		return roleFilter
	case node.Name != "", hop.Address.IsPrivate() && hop.Port != 0 && !slices.Contains(delivery.SubmissionPorts, hop.Port):
		return roleInternal
	}
	return roleOutside
}

// findNode returns the platform node with the hop's name or address, or the zero value if there is none.
func findNode(scope checks.Scope, hop delivery.Hop) platform.Node {
	for _, node := range scope.Topology.Nodes {
		if strings.EqualFold(node.Name, hop.Name) || hop.Address.IsValid() && node.Address == hop.Address {
			return node
		}
	}
	return platform.Node{}
}

// blamesOwnHop reports whether a group shows a problem of one of the platform's own hops, and not of a single mailbox
// or of a few domains behind the relay host.
func (q queueJudge) blamesOwnHop(group deferralGroup) bool {
	role := q.roleOf(group)
	if role == roleOutside || group.IsAboutMailbox() {
		return false
	}
	if role != roleRelay || group.AffectsWholeHop() {
		return true
	}

	isStorageError := group.Step == delivery.StepMessage && group.Reply.HasSubject(delivery.SubjectMailSystem)
	return isStorageError || group.Domains >= postfixlog.MinDomains
}

// mergeGroups joins the groups that have the same key. The first group with a key gives the hop and the example.
func mergeGroups(groups []deferralGroup, keyOf func(deferralGroup) string) []deferralGroup {
	var merged []deferralGroup
	for _, group := range groups {
		i := slices.IndexFunc(merged, func(other deferralGroup) bool { return keyOf(other) == keyOf(group) })
		if i < 0 {
			merged = append(merged, group)
			continue
		}

		merged[i].All = merged[i].All.plus(group.All)
		merged[i].SinceDelivery = merged[i].SinceDelivery.plus(group.SinceDelivery)
	}
	return merged
}

// hopKey returns a key that is the same for all groups that wait for one hop.
func (g deferralGroup) hopKey() string {
	if g.IsForMailstore {
		return string(roleMailstoreRoute)
	}
	return g.Hop.Endpoint()
}

// findStalledHops returns a problem for each of the platform's own hops for which old mail is waiting.
func (q queueJudge) findStalledHops() []mailProblem {
	groups := xslices.Filter(q.progress.Groups, func(group deferralGroup) bool {
		// Released messages still carry the reason for which they were deferred before they were put on hold.
		hasStaleReason := q.wasJustReleased() && !group.LastDeferral.After(q.progress.Released)
		return q.blamesOwnHop(group) && !hasStaleReason
	})

	hops := mergeGroups(groups, deferralGroup.hopKey)
	mailstores := xslices.Filter(hops, func(hop deferralGroup) bool {
		return q.roleOf(hop) == roleMailstore && hop.SinceDelivery.Messages > 0
	})

	var problems []mailProblem
	for _, waiting := range hops {
		hopGroups := xslices.Filter(groups, func(group deferralGroup) bool { return group.hopKey() == waiting.hopKey() })
		if problem, found := q.judgeWaitingMail(waiting, hopGroups, len(mailstores)); found {
			problems = append(problems, problem)
		}
	}
	return problems
}

// judgeWaitingMail returns the problem of the mail that waits for one hop, when mail waits for so many mailstores.
func (q queueJudge) judgeWaitingMail(waiting deferralGroup, groups []deferralGroup, mailstores int) (mailProblem, bool) {
	hop := q.failingHop(waiting)
	logged := findProblem(q.logged, hop.key())
	problem := mailProblem{key: hop.key(), status: checks.Warn, remedy: hop.remedy(q.scope, q.mta), errorLines: logged.errorLines}
	for _, effect := range hop.effects(q.scope, q.mta, mailstores) {
		problem.effects = append(problem.effects, effect.Service.Degraded("mail waits for %s", hop.role))
	}

	isStalled := q.isHopStalled(waiting, groups)
	isDeferring := waiting.LastDeferral.After(waiting.LastDelivery)
	unlogged := q.gradeUnloggedDeferrals(waiting)
	hasManyFailures := !isWaitingAllowed(q.scope) && (unlogged == userservice.Broken && q.logCovers(waiting.SinceDelivery) ||
		q.judgesByCounts && isDeferring && waiting.SinceDelivery.Messages >= streak.FailedAttempts.Value(q.scope))

	switch {
	case logged.mayBeRepaired:
		return mailProblem{}, false
	case q.isAboutOneMailbox(waiting):
		problem.text = checks.Textf("%s defers the mail for one mailbox, and %s (%s)", hop.name(), q.describeWaiting(waiting), quoteReply(hop.reason))
		problem.effects = nil
		return problem, isStalled || q.isOverdue(waiting.All) && q.hasMany(waiting.All) && isDeferring
	case isStalled, hasManyFailures && !hop.MayBeRestart(hop.reason):
		problem.status = checks.Fail
		problem.text = checks.Textf("%s is not accepting mail, and %s (%s)",
			hop.name(), q.describeWaiting(waiting), quoteReply(hop.reason))
		problem.summary = hop.summary()
		problem.causes = hop.causes(q.scope, q.mta)
		problem.faults = hop.faults(q.scope)
		problem.isFromLatestAttempts = !isStalled

		problem.effects = hop.effects(q.scope, q.mta, mailstores)
		if logged.isFailure() {
			problem.effects = logged.effects
		}
		return problem, true
	case q.isOverdue(waiting.All) && q.hasMany(waiting.All) && isDeferring:
		problem.text = checks.Textf("%s has deferred all mail since its last delivery, and %s (%s)",
			hop.name(), q.describeWaiting(waiting), quoteReply(hop.reason))
		return problem, true
	case hasManyFailures, unlogged != userservice.NotSeen && logged.key == "", q.progress.Log.Path == "" && q.Progress != nil && q.hasMany(waiting.All):
		// Without the details of the log, the hop may have been restarted or repaired since.
		problem.effects = xslices.Map(problem.effects, userservice.Effect.InDoubt)
		problem.causes = hop.causes(q.scope, q.mta)
		problem.isFromLatestAttempts = true
		problem.text = checks.Textf("%s has deferred mail, and %s (%s)",
			hop.name(), q.describeWaiting(waiting), quoteReply(hop.reason))
		return problem, true
	}
	return mailProblem{}, false
}

// isAboutOneMailbox reports whether a mailstore has had an error for only one recipient since the log last showed it at work.
func (q queueJudge) isAboutOneMailbox(waiting deferralGroup) bool {
	return waiting.ForOneRecipient == waiting.All.Messages && q.roleOf(waiting) == roleMailstore && !waiting.AffectsWholeHop() &&
		!waiting.LastDelivery.IsZero() && !isWaitingAllowed(q.scope) && !stalledMessagesSetting.Given(q.scope)
}

// gradeUnloggedDeferrals returns the state that the messages since a hop's last delivery show, if the log lacks their
// deferrals. Otherwise mail.traffic judges them, because the log also shows whether the hop was repaired since.
func (q queueJudge) gradeUnloggedDeferrals(waiting deferralGroup) userservice.State {
	since := waiting.SinceDelivery

	// The log does not tell the deferrals of other domains apart if they name no server.
	mayBeLogged := waiting.hopKey() == "" && q.progress.Log.Path != "" || !waiting.LastDeferral.Before(since.Oldest)
	if q.Progress == nil || mayBeLogged || delivery.IsGreylisting(waiting.Example) {
		return userservice.NotSeen
	}

	// The observation counts no recipients, but each domain has at least one.
	return streak.Streak{Attempts: since.Messages, Subjects: since.Messages, People: waiting.Domains}.Grade(q.scope)
}

// isHopStalled reports whether old mail waits for a hop that has delivered nothing since that mail arrived.
// If the log cannot tell, a fault of the whole hop or a large number of messages must show it.
func (q queueJudge) isHopStalled(hop deferralGroup, groups []deferralGroup) bool {
	stalled := hop.SinceDelivery
	if !q.isOverdue(stalled) {
		return false
	}

	hasLastingFault := slices.ContainsFunc(groups, func(group deferralGroup) bool {
		return group.AffectsWholeHop() && q.isOverdue(group.SinceDelivery)
	})
	return q.logCovers(stalled) || hasLastingFault || q.hasMany(stalled)
}

func (q queueJudge) hasMany(tally messageTally) bool {
	return q.estimatedCount(tally) >= stalledMessagesSetting.Value(q.scope)
}

// describeWaiting returns how many messages of a group have waited, and for how long.
func (q queueJudge) describeWaiting(group deferralGroup) checks.Text {
	q.isPartial = q.isPartial || q.progress.HasMoreGroups || q.estimatedCount(group.All) > group.All.Messages
	return q.formatWaiting(q.formatCount(group.All.Messages, "message"), group.All)
}

// failingHop returns the hop for which a group of messages waits.
func (q queueJudge) failingHop(group deferralGroup) failingHop {
	return failingHop{Failure: group.Failure, role: q.roleOf(group), reason: group.Example}
}

// findThrottlingProviders returns a warning if other organizations keep deferring much mail with the same status code.
func (q queueJudge) findThrottlingProviders() []mailProblem {
	groups := mergeGroups(xslices.Filter(q.progress.Groups, q.mayBeThrottling), func(group deferralGroup) string {
		return group.Hop.Provider() + " " + group.Reply.String()
	})
	groups = xslices.Filter(groups, func(group deferralGroup) bool {
		isGeneral := 2*group.ForOneRecipient <= group.All.Messages || throttledMessagesSetting.Given(q.scope)
		return isGeneral && q.isOverdue(group.All) && q.estimatedCount(group.All) >= throttledMessagesSetting.Value(q.scope)
	})
	slices.SortStableFunc(groups, func(a, b deferralGroup) int { return cmp.Compare(b.All.Messages, a.All.Messages) })

	providers := xslices.SortedUnique(xslices.Map(groups, func(group deferralGroup) string { return group.Hop.Provider() }))

	return xslices.Map(groups[:min(len(groups), postfixlog.MaxListedProviders)], func(group deferralGroup) mailProblem {
		return mailProblem{
			key:          group.Hop.Provider(),
			status:       checks.Warn,
			forbidsFlush: true,
			text: checks.Textf("the servers for %s are deferring mail with status %s, and %s",
				group.Hop.Provider(), group.Reply, q.describeWaiting(group)),
			remedy: checks.Fixf("Follow the advice in the provider's reply, and check that no account is sending spam. "+
				"Do not flush the queue, because that prolongs throttling.").
				InspectHere("grep status=deferred %s | tail", programs.MailLog),
		}.amongProviders(len(providers))
	})
}

// mayBeThrottling reports whether a group was deferred by another organization's server because of who sent it.
func (q queueJudge) mayBeThrottling(group deferralGroup) bool {
	if group.Reply.Code == 0 || group.IsAboutMailbox() || delivery.IsGreylisting(group.Example) {
		return false
	}

	if q.roleOf(group) == roleRelay {
		// A relay that delivers other mail only has a problem with one domain.
		return !q.blamesOwnHop(group) && group.Reply.HasSubject(delivery.SubjectPolicy) && group.LastDelivery.IsZero()
	}
	return q.roleOf(group) == roleOutside
}
