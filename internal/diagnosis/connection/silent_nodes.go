package connection

import (
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
)

// explainSilentNodes returns a group for each node on which several services are silent and nothing responds. The group
// stands in for the failure of network.ping, so there is none if that check was selected.
func (r Run) explainSilentNodes(evidence runEvidence) []checks.Finding {
	if r.IsSelected(checks.NetworkPingID) {
		return nil
	}

	silencesByNode := map[string][]*checks.Finding{}
	for _, vantage := range r.Scope.Vantages {
		for _, silence := range evidence.silencesByVantage[vantage.Node] {
			isReported := r.IsSelected(silence.Check.ID) && slices.Contains(memberCheckIDs, silence.Check.ID)
			if isReported && !evidence.isolated[vantage.Node] && !evidence.isRunning[silence.Node] {
				silencesByNode[silence.Node] = append(silencesByNode[silence.Node], silence)
			}
		}
	}

	var groups []checks.Finding
	for _, node := range slices.Sorted(maps.Keys(silencesByNode)) {
		if silences := silencesByNode[node]; len(subjectsOf(silences)) >= minBrokenServices {
			group := describeSilentNode(node, silences)
			addToGroup(group, silences)
			groups = append(groups, group)
		}
	}
	return groups
}

func describeSilentNode(node string, silences []*checks.Finding) checks.Finding {
	remedy := checks.Fixf("Check that %s is running and has the correct address, routes and firewall rules.", node).
		InspectOn(node, "ip -br addr\nip route\nnft list ruleset")
	target := checks.ServiceTarget("services", node)

	group := silences[0].Check.Fail(commonVantageOf(silences), target,
		"%d %s are not responding, so that node is probably down or unreachable", len(subjectsOf(silences)), target).
		Got("%s", listSymptoms(silences)).
		Want("a response").
		WithRemedy(remedy).
		WithAliases(checks.PingRef(node)).
		AsGroup()
	return headline.MarkSilentNode(group)
}

// linkToWitnesses completes the causes of the findings that depend on [fault.Down]. One node's failure does not explain
// the findings of another machine, unless they name that node as the witness.
func (r Run) linkToWitnesses(evidence runEvidence) {
	witnessed := map[checks.FindingRef][]checks.FindingRef{}
	for _, finding := range r.findings() {
		node := finding.Target
		if finding.Check.ID == checks.NetworkPingID && !evidence.isRunning[node] && fault.Silent.On(node).IsShownBy(finding) {
			silence := fault.WitnessedSilence.Of(node, finding.Vantage)
			*finding = silence.Mark(*finding)

			down := fault.Down.On(node).Ref()
			witnessed[down] = append(witnessed[down], silence.Ref())
		}
	}
	if len(witnessed) == 0 {
		return
	}

	for _, finding := range r.findings() {
		for _, cause := range causes.NamedBy(finding) {
			if silences := witnessed[cause]; len(silences) > 0 {
				*finding = finding.CausedBy(silences...)
			}
		}
	}
}
