package access

import (
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/internal/read/maillog"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const testMailTarget = "test mail"

// judgeMissingMail returns one finding for all messages that have not arrived. If others have, the fault lies on their own
// ways. Late mail degrades a service. It is broken if each message on several ways is lost, or if a filter defers them all.
func (j tripJudge) judgeMissingMail(late []roundtrip.Attempt) checks.Finding {
	const evidence = "a test message has not arrived"
	target, first := j.qualify(testMailTarget), late[0]
	nodes := xslices.Map(late, func(attempt roundtrip.Attempt) string { return string(attempt.Way) + " on " + attempt.Node })

	subject := target
	effects := []userservice.Effect{userservice.IncomingMail.Degraded(evidence)}
	isPartial := slices.ContainsFunc(j.Attempts, hasArrived)
	if isPartial {
		subject += " " + english.List(xslices.SortedUnique(xslices.Map(late, func(a roundtrip.Attempt) string { return ways[a.Way].origin })))
		services := xslices.SortedUnique(xslices.Map(late, func(a roundtrip.Attempt) userservice.Service { return ways[a.Way].service }))
		effects = xslices.Map(services, func(service userservice.Service) userservice.Effect { return service.Degraded(evidence) })
	}

	// Only the users' own mail is signed, and a test message to port 25 comes from a node too.
	deferral := delivery.ParseFailure(first.Message.Deferral)
	isAtSigning := deferral.IsFromSigningPort(first.Message.Deferral)
	if isAtSigning {
		effects = []userservice.Effect{userservice.OutgoingMail.Degraded(evidence)}
	}

	var finding checks.Finding
	var remedy checks.Remedy
	switch {
	case j.isAllMailDeferredByFilter():
		filter := "the mail filter"
		if deferral.IsOfOpenDKIM(first.Message.Deferral) {
			filter = programs.OpenDKIM.Name
			remedy = j.restartOpenDKIM(late)
		}
		finding = roundTripCheck.Fail(j.result, target, "all %s waits in the queue because %s has failed it with %s",
			subject, filter, strconv.Quote(first.Message.Deferral))
		finding = headline.Mark(finding, "a mail filter fails all test mail", "test mail arrives again")
		effects = []userservice.Effect{userservice.OutgoingMail.Broken("%s has failed all test messages", filter)}
		if !isAtSigning {
			effects = append(effects, userservice.IncomingMail.MayBeAffectedBy("%s has failed all test messages", filter))
		}
	case j.isAllMailLost():
		finding = roundTripCheck.Fail(j.result, target, "all %s was accepted and then lost; it is in no queue, and has not arrived", subject)
		finding = headline.Mark(finding, "test mail was accepted and then lost", "test mail arrives again")
		const loss = "test mail is accepted and then lost"
		effects = []userservice.Effect{
			j.atMailstore(userservice.IncomingMail.Broken(loss)),
			userservice.Webmail.MayBeAffectedBy(loss),
			userservice.MailClients.MayBeAffectedBy(loss),
		}
	case first.Message.IsLost:
		finding = roundTripCheck.Warn(j.result, target, "%s was accepted, but is in no queue, and has not arrived", subject)
	case first.Message.Deferral != "":
		finding = roundTripCheck.Warn(j.result, target, "%s has not arrived because Postfix has deferred it with %s",
			subject, strconv.Quote(first.Message.Deferral))
	default:
		finding = roundTripCheck.Warn(j.result, target, "%s was accepted, but has not arrived within %s",
			subject, amount.Period(roundtrip.MaxTransitTime))
	}
	if finding.Status == checks.Warn {
		finding.Marks.Add(mark.GuessesServices)
	}

	isOfUsers := slices.ContainsFunc(late, func(attempt roundtrip.Attempt) bool { return attempt.Way != roundtrip.Port25 })
	if isOfUsers && !slices.ContainsFunc(effects, func(effect userservice.Effect) bool { return effect.Service == userservice.OutgoingMail }) {
		effects = append(effects, userservice.OutgoingMail.MayBeAffectedBy(evidence))
	}

	finding = j.afterFailedSends(finding)
	remedy = remedy.Then(
		checks.Fixf("Find the test account's messages in the mail log. The last lines show where they wait, or what has dropped them."))
	for _, mta := range j.listMTAsOf(late) {
		remedy = remedy.InspectOn(mta, "grep -iF -- %s %s | tail -n 20", j.user, maillog.Path)
		if first.Message.IsLost {
			finding = finding.CausedBy(fault.DiscardsMail.On(mta).Ref())
		} else {
			finding = finding.CausedBy(fault.Ref(checkid.MailQueue, mta))
		}
	}
	if first.Message.IsLost {
		remedy = j.onMailstore(remedy.Then(checks.Fixf("If Postfix has delivered them, look for a filter rule of the account or its domain.")),
			"grep -iF -- %s %s | tail -n 20", j.user, programs.MailboxLog)
	}

	finding = finding.WithEvidence("sent through", "%s", english.ListUpTo(nodes, maxListed)).WithRemedy(remedy).Shows(effects...)
	return j.withAge(asResult(finding), first.Send)
}

// isAllMailLost reports whether the platform has lost each of several messages. Only a login to webmail shows that the
// account's quota is not the reason.
func (j tripJudge) isAllMailLost() bool {
	late := xslices.Filter(j.Attempts, roundtrip.Attempt.IsLate)
	return len(late) > 1 && late[0].Message.IsLost && !slices.ContainsFunc(j.Attempts, hasArrived) &&
		slices.ContainsFunc(j.attemptsOf(roundtrip.Webmail), hasLoggedIn)
}

// isAllMailDeferredByFilter reports whether a filter that runs has replied with an error to each of several messages. The module mail
// judges a filter that does not respond, and the virus scanner, because it knows whether they are starting.
func (j tripJudge) isAllMailDeferredByFilter() bool {
	late := xslices.Filter(j.Attempts, roundtrip.Attempt.IsLate)
	if len(late) < streak.RepeatedFailures.Default || slices.ContainsFunc(j.Attempts, hasArrived) || len(j.listMTAsOf(late)) != 1 {
		return false
	}

	reason := late[0].Message.Deferral
	failure := delivery.ParseFailure(reason)
	return failure.Reply.Code != 0 && failure.Hop.Name == "127.0.0.1" && !delivery.IsVirusScanFailure(reason) && !delivery.IsOfClosedConnection(reason)
}

func (j tripJudge) restartOpenDKIM(late []roundtrip.Attempt) checks.Remedy {
	mta := j.listMTAsOf(late)[0]
	return programs.OpenDKIM.RestartRemedy(j.logins.scope.Vantage(mta).OS).OnNode(mta)
}

// listMTAsOf returns the MTAs that may have the attempts' messages. Webmail's may have gone to any.
func (j tripJudge) listMTAsOf(attempts []roundtrip.Attempt) []string {
	var mtas []string
	for _, mta := range j.logins.scope.Topology.NodesWith(platform.ComponentMTA) {
		if slices.ContainsFunc(attempts, func(a roundtrip.Attempt) bool { return a.Way == roundtrip.Webmail || a.Node == mta.Name }) {
			mtas = append(mtas, mta.Name)
		}
	}
	return mtas
}
