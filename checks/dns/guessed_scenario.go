package dns

// This file handles a node that may be a single server or one of several, because only /etc/hosts suggests other nodes.
// The two scenarios have different rules for NAT, PTR records and internal zones.

import (
	"maps"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/platform"
)

// markFailuresOfOneScenario replaces each finding that only one of the scenarios fails by that failure, marked as a guess.
func markFailuresOfOneScenario(server *singleServer, observations checks.Observations, findings []checks.Finding) {
	alone := server.scope
	alone.Topology.Nodes = []platform.Node{server.Node}
	failuresAlone := listFailuresIn(checks.SingleServer, alone, observations)
	failuresAmongOthers := listFailuresIn(checks.MultiServer, server.scope, observations)

	for i, finding := range findings {
		if finding.Sums || finding.Marks.Guess() != nil {
			continue
		}

		ofLoneServer, failsAlone := failuresAlone[fault.RefOf(&finding)]
		ofPlatform, failsAmongOthers := failuresAmongOthers[fault.RefOf(&finding)]
		switch {
		case failsAlone && !failsAmongOthers:
			findings[i] = soleserver.AsGuess(ofLoneServer, mark.Guess{IsOfLoneServer: true}, soleserver.HowToNameRoles(server.scope))
		case failsAmongOthers && !failsAlone:
			findings[i] = soleserver.ForRoles(server.scope, ofPlatform)
		}
	}
}

// listFailuresIn returns what would fail if the user had stated the scenario.
func listFailuresIn(scenario checks.Scenario, scope checks.Scope, observations checks.Observations) map[checks.FindingRef]checks.Finding {
	stated := checks.Settings{}
	maps.Copy(stated, scope.Settings)
	checks.ScenarioSetting.Set(stated, string(scenario))
	scope.Settings = stated

	failures := map[checks.FindingRef]checks.Finding{}
	for _, finding := range judgeRecords(scope, observations) {
		if finding.Status == checks.Fail {
			failures[fault.RefOf(&finding)] = finding
		}
	}
	return failures
}
