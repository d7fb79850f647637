package services

import (
	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/timeouts"
)

// This file corrects the observations of 0.6.0 and earlier, whose runner trusted the timeout of a port however late its
// own timers were. They do not record those delays, so the replies that barely came in time stand in for them.

// withoutSpoiledTimeouts returns the findings about ports, with each timeout of a busy node unknown. As in the runner, a
// program that has accepted connections and answered none is not excused.
func withoutSpoiledTimeouts(findings []checks.Finding, results []portResult) []checks.Finding {
	const minSlowReplies = 3

	slowReplies := map[string]int{}
	bestReplies := map[checks.FindingRef]timeouts.Reply{}
	for _, result := range results {
		reply, _ := result.Data()
		unit := checks.UnitRef(result.Target.Ask.Unit, result.Vantage)
		bestReplies[unit] = max(bestReplies[unit], replyOf(reply.Contact))
		if reply.State == peer.Open && result.Took > portReplyTimeout/2 {
			slowReplies[result.Vantage]++
		}
	}

	for _, result := range results {
		reply, _ := result.Data()
		isFrozen := bestReplies[checks.UnitRef(result.Target.Ask.Unit, result.Vantage)] == timeouts.AcceptedInVain
		if !reply.Contact.HasTimedOut() || reply.IsTimeoutNoted || isFrozen || slowReplies[result.Vantage] < minSlowReplies {
			continue
		}
		if i := indexOfFailure(findings, result); i >= 0 {
			overload := checks.ProbeError{Code: checks.CodeOverloaded, TimersWereLate: true}
			findings[i] = portsCheck.CouldNotCheck(result, result.Target.Name, "%s", overload)
		}
	}
	return findings
}
