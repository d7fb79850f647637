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
)

// findSilentPorts returns the set of the ports whose program has let every probe time out, with or without an overload.
func findSilentPorts(results []portResult, observations checks.Observations) map[string]bool {
	hasReacted := map[checks.FindingRef]bool{}
	for _, result := range results {
		if reply, _ := result.Data(); reply.State != peer.Refused && !isUnanswered(result) {
			hasReacted[checks.UnitRef(result.Target.Ask.owner(), result.Vantage)] = true
		}
	}
	for result := range healthProbe.Results(observations) {
		if reply, _ := result.Data(); reply.State == peer.Open {
			hasReacted[programs.ByConsulService(result.Target.Name).Ref(result.Vantage)] = true
		}
	}

	isSilent := map[string]bool{}
	for _, result := range results {
		unit := result.Target.Ask.owner()
		isSilent[result.Target.Name] = unit != "" && isUnanswered(result) && !hasReacted[checks.UnitRef(unit, result.Vantage)]
	}
	return isSilent
}

func isUnanswered(result portResult) bool {
	reply, _ := result.Data()
	return hasTimedOut(reply.Contact) || isSpoiledByLoad(result)
}

func isSpoiledByLoad(result portResult) bool {
	return !result.Proof().IsComplete() && portsCheck.UnknownFromProbe(result, "").Marks.Has(mark.TooBusy)
}

// failIfSilentAgain marks the findings, one for each result, whose program is silent. If the last scheduled run has found the
// same, it turns the unknown ones into failures.
func (nodes servicesByNode) failIfSilentAgain(scope checks.Scope, observations checks.Observations, results []portResult, findings []checks.Finding) {
	isSilent := findSilentPorts(results, observations)
	earlier, _ := news.EarlierSilentPorts.Value(scope)

	for i, result := range results {
		target := result.Target.Name
		if !isSilent[target] || findings[i].Status == checks.Skip {
			continue
		}

		unit := result.Target.Ask.owner()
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
