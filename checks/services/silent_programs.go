package services

// This file keeps the load of a node from excusing a program for ever. The program may be what causes that load.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/timeouts"
)

// findBestReplies returns how the programs of each node have treated the probes. The runner has discarded the details of a
// timeout under load, so every timeout counts as a connection that was accepted in vain.
func findBestReplies(results []portResult, observations checks.Observations) map[string]timeouts.BestReplies {
	replies := map[string]timeouts.BestReplies{}
	add := func(node, unit string, reply timeouts.Reply) {
		if replies[node] == nil {
			replies[node] = timeouts.BestReplies{}
		}
		replies[node].Add(unit, reply)
	}

	for _, result := range results {
		switch reply, _ := result.Data(); {
		case isUnanswered(result):
			add(result.Vantage, result.Target.Ask.owner(), timeouts.AcceptedInVain)
		case reply.State != peer.Refused:
			add(result.Vantage, result.Target.Ask.owner(), timeouts.Answered)
		}
	}
	for result := range healthProbe.Results(observations) {
		if reply, _ := result.Data(); reply.State == peer.Open {
			add(result.Vantage, programs.ByConsulService(result.Target.Name).Unit, timeouts.Answered)
		}
	}
	return replies
}

func isUnanswered(result portResult) bool {
	reply, _ := result.Data()
	return reply.Contact.HasTimedOut() || isSpoiledByLoad(result)
}

func isSpoiledByLoad(result portResult) bool {
	return !result.Proof().IsComplete() && portsCheck.UnknownFromProbe(result, "").Marks.Has(mark.TooBusy)
}

// failIfSilentAgain marks the findings, one for each result, whose program is silent. If the last scheduled run has found the
// same, it turns the unknown ones into failures.
func (nodes servicesByNode) failIfSilentAgain(scope checks.Scope, observations checks.Observations, results []portResult, findings []checks.Finding) {
	replies := findBestReplies(results, observations)
	earlier, _ := news.EarlierSilentPorts.Value(scope)

	for i, result := range results {
		target := result.Target.Name
		unit := result.Target.Ask.owner()
		if !isUnanswered(result) || !replies[result.Vantage].IsFrozen(unit) || findings[i].Status == checks.Skip {
			continue
		}

		causes := portFailureCauses(scope, result.Vantage, result.Target.Ask)
		if isSpoiledByLoad(result) && slices.Contains(earlier, target) && !slices.ContainsFunc(causes, nodes.isInTransition) {
			failure := portsCheck.Fail(checks.Inferred(result.Vantage), target,
				"%s on %s has answered no probe in two runs in a row", programs.ByUnit(unit).Name, result.Vantage).
				Got("no response, on a very busy machine").
				CausedBy(causes...).
				WithRemedy(checks.Fixf("Find what keeps the machine busy. If nothing else does, restart %s.", unit).
					InspectHere("top -b -n 1 | head -n 20"))
			failure.Units = []string{unit}
			failure.Marks.Add(mark.TakesConnections)
			findings[i] = headline.Unit(unit).Mark(failure, "does not respond", "responds again")
		}
		findings[i].Marks.Add(mark.OfSilentProgram)
	}
}
