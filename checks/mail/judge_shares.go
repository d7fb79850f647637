package mail

// This file judges a route on which failures alternate with successes.

import (
	"cmp"
	"fmt"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/traffic/postfixlog"
	"carbonio-check/internal/x/xslices"
)

// judgeShare returns a problem that lasts until the share has fallen.
func (j trafficJudge) judgeShare(failures failureStreak) mailProblem {
	problem := j.describeStreak(failures)
	problem.status = checks.Warn
	problem.isFromLatestAttempts = true
	problem.failures = mark.Attempts{failures.RouteKey: failures.Last}

	share := checks.Amount(fmt.Sprintf("%d of the last %d messages", failures.Attempts, failures.OutOf))
	problem.text = checks.Textf("%s %s failed (%s)", share, failures.describeRoute(), quoteReason(failures.Typical()))
	problem.remedy = problem.remedy.Then(checks.Fixf("After a repair, this problem ends within %d messages.", streak.ShareWindow))
	problem.effects = xslices.Map(problem.effects, func(effect userservice.Effect) userservice.Effect {
		return effect.Service.Degraded("a part of the mail fails")
	})
	return problem
}

// describeRoute returns the words that say which messages take the route.
func (s failureStreak) describeRoute() string {
	switch s.Route {
	case postfixlog.RouteFromOutside, postfixlog.RouteStoppedIn:
		return "from external senders"
	case postfixlog.RouteOwnMail:
		return "from webmail"
	case postfixlog.RouteSubmission:
		return "from mail clients"
	case postfixlog.RouteStoppedOut:
		return "that users sent"
	case postfixlog.RouteInternet, postfixlog.RouteTransport:
		return "to other mail servers"
	case postfixlog.RouteProvider:
		return "to the mail servers of " + s.Hop.Provider()
	case postfixlog.RouteHosted:
		return "for " + cmp.Or(s.Domain, "one of the platform's domains")
	case postfixlog.RouteMailstore, postfixlog.RouteFilter, postfixlog.RouteRelay, postfixlog.RouteOtherRelay:
	}
	return "to " + s.failingHop().name()
}
