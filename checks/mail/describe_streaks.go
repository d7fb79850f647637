package mail

// This file says what the failures on each route mean: the sentence, the causes, the effects and the fix.

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/traffic/postfixlog"
	"carbonio-check/internal/x/xslices"
)

// describeStreak returns the problem of a streak as if its route were broken. The text lacks the reason.
func (j trafficJudge) describeStreak(failures failureStreak) mailProblem {
	attempts := checks.Textf("the last %s, for %s",
		checks.CountOf(failures.Attempts, "attempt"), checks.CountOf(failures.People, "recipient"))

	switch failures.Route {
	case postfixlog.RouteFromOutside:
		return j.describeRefusedClients(failures)
	case postfixlog.RouteOwnMail:
		return j.describeRefusedOwnMail(failures)
	case postfixlog.RouteSubmission:
		return j.describeRefusedSubmissions(failures)
	case postfixlog.RouteStoppedIn, postfixlog.RouteStoppedOut:
		return j.describeStoppedMail(failures)
	case postfixlog.RouteInternet:
		return j.describeInternetFailure(failures)
	case postfixlog.RouteProvider:
		return j.describeRefusingProvider(failures)
	case postfixlog.RouteMailstore, postfixlog.RouteFilter, postfixlog.RouteRelay, postfixlog.RouteOtherRelay, postfixlog.RouteHosted, postfixlog.RouteTransport:
	}

	hop := failures.failingHop()
	problem := mailProblem{
		key:     hop.key(),
		text:    checks.Textf("%s failed %s", hop.name(), attempts),
		summary: hop.summary(),
		remedy:  hop.remedy(j.scope, j.mta),
		causes:  hop.causes(j.scope, j.mta),
		faults:  hop.faults(j.scope),
		effects: j.effectsOfStreak(failures),
	}
	if j.isRefusedBySigningPort(hop) {
		problem.causes = append(problem.causes, openRelayCheck.Ref(j.mta))
	}
	if failures.Route == postfixlog.RouteHosted {
		domains := "the platform's domains"
		if failures.Domain != "" {
			domains = failures.Domain
		}
		problem.text = checks.Textf("mail for %s reached no mailstore in %s", domains, attempts)
		if hop.role == roleMailstore {
			problem.text = checks.Textf("%s took no mail for %s in %s", hop.name(), domains, attempts)
		}
	}
	return problem
}

// failingHop returns the streak's route as one of the platform's own hops.
func (s failureStreak) failingHop() failingHop {
	roles := map[postfixlog.RouteKind]hopRole{
		postfixlog.RouteMailstore:  roleMailstore,
		postfixlog.RouteFilter:     roleFilter,
		postfixlog.RouteRelay:      roleRelay,
		postfixlog.RouteOtherRelay: roleRelay,
		postfixlog.RouteHosted:     roleMailstoreRoute,
		postfixlog.RouteTransport:  rolePostfix,
	}
	if s.Route == postfixlog.RouteHosted && s.Hop.Port == lmtpPort {
		roles[s.Route] = roleMailstore
	}
	return failingHop{Failure: s.Failure, role: roles[s.Route], reason: s.Reason, isBounce: s.IsBounce}
}

// effectsOfStreak returns what it means for users if one of the platform's own routes is broken.
func (j trafficJudge) effectsOfStreak(failures failureStreak) []userservice.Effect {
	switch {
	case failures.Route == postfixlog.RouteMailstore && j.otherRoutesWork(failures):
		return incomingMail.degraded("one of the mailstores accepts no mail")
	case failures.Route == postfixlog.RouteHosted && j.otherRoutesWork(failures):
		return incomingMail.degraded("mail for some domains reaches no mailstore")
	case failures.Route == postfixlog.RouteOtherRelay && j.otherRoutesWork(failures):
		return outgoingMail.degraded("one of the relay hosts accepts no mail")
	case failures.Route == postfixlog.RouteTransport:
		return outgoingMail.brokenAt(j.mta, "a Postfix delivery service fails")
	case len(failures.Services) > 0:
		return mailServices(failures.Services).brokenAt(j.mta, failures.failingHop().describeStoppedFilter())
	}

	failingMailstores := xslices.Filter(j.streaks, func(other failureStreak) bool {
		return other.Route == postfixlog.RouteMailstore && j.grade(other) != userservice.NotSeen
	})
	return failures.failingHop().effects(j.scope, j.mta, max(len(failingMailstores), 1))
}

func (j trafficJudge) describeRefusedClients(failures failureStreak) mailProblem {
	clients := checks.CountOf(failures.Clients, "external client")
	if failures.Attempts >= streak.KeptFailures && !failures.IsStale(j.now) {
		clients = "at least " + clients
	}

	problem := mailProblem{
		key:     string(failures.Route),
		text:    checks.Textf("Postfix recently refused %s and has accepted none since", clients),
		summary: "Postfix refuses incoming mail",
		remedy:  failures.refusalRemedy(j.scope, j.mta, j.Log.Path),
		causes:  j.causesOfRefusal(failures),
		effects: incomingMail.brokenAt(j.mta, "Postfix refuses external mail"),
	}

	switch {
	case delivery.IsRelayDenial(failures.Typical()):
		problem.text = checks.Textf("Postfix refused %s because it does not find %s among its domains",
			clients, cmp.Or(failures.Domain, "the recipients' domains"))
		problem.remedy = forgottenDomainRemedy(failures.Domain).OnNode(j.mta)
	case failures.FailedTable != "":
		problem.text = checks.Textf("Postfix refused %s because it cannot read the table %s", clients, failures.FailedTable)
	case failures.IsStale(j.now):
		problem.text = checks.Textf("Postfix refused the last %s", clients)
	case j.Inbound.AcceptedMessages == 0 && j.now.Sub(failures.First) <= trafficWindow:
		problem.text = checks.Textf("Postfix refused %s in the last %s and accepted none", clients, j.formatPeriod())
	}
	return problem
}

// nameMilter returns the milter for which Postfix has refused the mail. Postfix names only one that it cannot consult.
func (s failureStreak) nameMilter() string {
	if s.FailedMilter == "" {
		return "a milter"
	}
	return "the milter " + s.FailedMilter
}

// causesOfRefusal returns the findings that would explain why Postfix refuses mail.
func (j trafficJudge) causesOfRefusal(failures failureStreak) []checks.FindingRef {
	causes := append(slices.Clone(j.refusalCauses), acceptanceCheck.Ref(j.mta))
	if delivery.IsBlocklistError(failures.Typical()) {
		causes = append(causes, blocklistsCheck.Ref(j.mta))
	}
	if delivery.IsMilterFailure(failures.Typical()) {
		causes = append(causes, fault.SilentMilter.On(j.mta).Ref())
	}
	if delivery.IsByDNSRule(failures.Reason) {
		causes = append(causes, brokenResolverCauses(j.mta)...)
	}
	return causes
}

func (j trafficJudge) describeRefusedSubmissions(failures failureStreak) mailProblem {
	return mailProblem{
		key:     string(failures.Route),
		text:    checks.Textf("Postfix refused the last %s that users sent from mail clients", checks.CountOf(failures.Subjects, "message")),
		summary: "Postfix refuses mail from mail clients",
		remedy:  failures.refusalRemedy(j.scope, j.mta, j.Log.Path),
		causes:  j.causesOfRefusal(failures),
		effects: slices.Concat(
			mailServices{userservice.MailClients}.brokenAt(j.mta, "Postfix refuses their mail"),
			outgoingMail.degraded("Postfix refuses the mail of mail clients")),
	}
}

func (j trafficJudge) describeStoppedMail(failures failureStreak) mailProblem {
	origin, services := "that users sent", outgoingMail
	if failures.Route == postfixlog.RouteStoppedIn {
		origin, services = "from external senders", incomingMail
	}

	culprit := "Postfix"
	if failures.Hop.Port != 0 {
		culprit = failingHop{Failure: failures.Failure, role: roleFilter}.name()
	}

	problem := mailProblem{
		key:     string(failures.Route),
		text:    checks.Textf("%s stopped the last %s %s", culprit, checks.CountOf(failures.Subjects, "message"), origin),
		summary: "a filter or rule stops new mail",
		remedy:  failures.stoppedMailRemedy(apply.On(j.scope, j.mta)).OnNode(j.mta),
		effects: services.brokenAt(j.mta, "a filter or a rule stopped the latest messages"),
	}
	if j.isRefusedBySigningPort(failures.failingHop()) {
		problem.causes = []checks.FindingRef{openRelayCheck.Ref(j.mta)}
	}
	if failures.IsHeld {
		problem.key = holdQueueName
		problem.summary = "Postfix puts new mail on hold"
		problem.text = checks.Textf("Postfix has put the last %s %s on hold", checks.CountOf(failures.Subjects, "message"), origin)
	}
	return problem
}

func (j trafficJudge) describeRefusedOwnMail(failures failureStreak) mailProblem {
	client := failures.Hop.Address
	problem := mailProblem{
		key:     string(failures.Route),
		text:    checks.Textf("Postfix refused the last %s that users sent from %s", checks.CountOf(failures.Subjects, "message"), client),
		remedy:  failures.refusalRemedy(j.scope, j.mta, j.Log.Path),
		causes:  j.causesOfRefusal(failures),
		effects: outgoingMail.brokenAt(j.mta, "Postfix refuses mail from webmail"),
	}

	if !delivery.IsRefusedAsStranger(failures.Reason) {
		return problem
	}

	problem.remedy = relayRestrictionsRemedy(apply.On(j.scope, j.mta)).OnNode(j.mta)
	problem.causes = []checks.FindingRef{ldapLookupsCheck.Ref(j.mta)}
	if len(j.current.mynetworks.Networks) > 0 && j.current.mynetworks.Networks.Includes(client) == cluster.No {
		problem.text = checks.Textf("%s, which is not in mynetworks", problem.text)
		problem.remedy = mynetworksFix{j.current.mynetworks, j.scope, j.mta, j.webmail, j.findRefusedNodes()}.remedy()
		problem.faults = []fault.Fault{fault.DistrustsOwnNode.On(j.mta)}
	}
	if j.failsForMynetworks(client) {
		// That check says what it means for webmail. Mail clients may still send.
		problem.causes = append(problem.causes, openRelayCheck.Ref(j.mta))
		problem.effects = outgoingMail.degraded("webmail cannot send")
	}
	return problem
}

// findRefusedNodes returns the platform's addresses that Postfix has treated as strangers.
func (j trafficJudge) findRefusedNodes() []netip.Addr {
	var clients []netip.Addr
	for _, failures := range j.streaks {
		if failures.Route == postfixlog.RouteOwnMail && failures.Hop.Address.IsValid() && delivery.IsRefusedAsStranger(failures.Reason) {
			clients = append(clients, failures.Hop.Address)
		}
	}
	return clients
}

// isRefusedBySigningPort reports whether a hop fails because the port at which mail is signed admits only mynetworks
// (carbonio-mta: postfix_master.cf.in).
func (j trafficJudge) isRefusedBySigningPort(hop failingHop) bool {
	return hop.mayBeRefusedBySigningPort() && j.failsForMynetworks(ipv4Loopback)
}

// mayBeRefusedBySigningPort reports whether the reply fits that port. If it refuses the greeting, amavis does not name it.
func (h failingHop) mayBeRefusedBySigningPort() bool {
	return h.IsFromSigningPort(h.reason) || h.role == roleFilter && strings.Contains(h.reason, "Client host rejected")
}

// failsForMynetworks reports whether mail.relay fails because mynetworks lacks a client.
func (j trafficJudge) failsForMynetworks(client netip.Addr) bool {
	return slices.Contains(j.current.mynetworks.findRefusedPaths(j.webmail).clients(), client)
}

func (j trafficJudge) describeInternetFailure(failures failureStreak) mailProblem {
	destinations := checks.CountOf(failures.Providers, "provider")
	if failures.Providers < postfixlog.MinProviders {
		destinations = checks.CountOf(failures.Domains, "domain")
	}

	problem := mailProblem{
		key:     string(postfixlog.RouteInternet),
		text:    checks.Textf("new mail to %s has failed, and no other server has accepted mail since", destinations),
		remedy:  refusedByProviderRemedy(j.scope, j.mta, j.Log.Path, failures.Reason),
		effects: outgoingMail.brokenAt(j.mta, "other mail servers accepted none of the latest messages"),
	}

	switch {
	case failures.Retest.State == peer.Open:
		problem.remedy = ownNetworkSettingsRemedy.OnNode(j.mta)
	case requiresTLS(failures.Reason):
		problem.remedy = tlsRemedy(roleOutside, apply.On(j.scope, j.mta)).OnNode(j.mta)
	case failures.Step == delivery.StepLookup:
		problem.remedy = brokenResolverRemedy.OnNode(j.mta)
		problem.causes = brokenResolverCauses(j.mta)
	case failures.Reply.Code == 0 && failures.LacksGreeting(failures.Reason):
		problem.remedy = blockedPort25Remedy(apply.On(j.scope, j.mta))
		problem.causes = []checks.FindingRef{checks.OutboundSMTPRef(), checks.DefaultRouteRef(j.mta)}
	case delivery.IsLoop(failures.Reason):
		problem.remedy = loopRemedy(apply.On(j.scope, j.mta)).OnNode(j.mta)
	}
	return problem
}

func (j trafficJudge) describeRefusingProvider(failures failureStreak) mailProblem {
	text := checks.Textf("the mail servers of %s refused the last %s", failures.Hop.Provider(), checks.CountOf(failures.Subjects, "message"))
	if failures.Domain != "" && failures.Domain != failures.Hop.Provider() {
		text = checks.Textf("%s for %s", text, failures.Domain)
	}

	problem := mailProblem{key: failures.Hop.Provider(), text: text, remedy: refusedByProviderRemedy(j.scope, j.mta, j.Log.Path, failures.Reason)}
	return problem.amongProviders(j.countRefusingProviders())
}

// countRefusingProviders returns how many providers refuse mail. Some may have refused too little for an entry of their own.
func (j trafficJudge) countRefusingProviders() int {
	var withEntry, sinceSuccess int
	for _, failures := range j.streaks {
		switch {
		case failures.Route == postfixlog.RouteProvider && j.grade(failures) != userservice.NotSeen:
			withEntry++
		case failures.Route == postfixlog.RouteInternet && failures.Errors().Attempts == 0:
			sinceSuccess = failures.Providers
		}
	}
	return max(withEntry, sinceSuccess)
}

// amongProviders returns the problem of one of so many providers that refuse or defer mail. One provider has its own rules
// and faults, so it shows nothing about outgoing mail.
func (p mailProblem) amongProviders(count int) mailProblem {
	if p.isOfOneProvider = count <= 1; !p.isOfOneProvider {
		p.effects = outgoingMail.degraded("several providers take no mail")
	}
	return p
}
