package mail

import "carbonio-check/checks"

// judge returns the findings of all mail checks.
func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var findings []checks.Finding
	for result := range queueProbe.Results(observations) {
		finding := judgeQueue(scope, result)
		if data, ok := result.Data(); ok {
			finding = finding.WithMeasurement(deferredMessagesMetric, float64(data.deferredCount()))
		}
		findings = append(findings, finding)
	}

	for result := range lookupProbe.Results(observations) {
		findings = append(findings, judgeLookup(scope, result))
	}
	for result := range filtersProbe.Results(observations) {
		findings = append(findings, judgeFilters(result)...)
	}
	for result := range socketProbe.Results(observations) {
		findings = append(findings, judgeSocket(result))
	}
	for result := range antivirusProbe.Results(observations) {
		findings = append(findings, judgeAntivirus(scope, result))
	}
	for result := range blocklistsProbe.Results(observations) {
		findings = append(findings, judgeBlocklists(result))
	}
	for result := range flowProbe.Results(observations) {
		findings = append(findings, judgeFlow(result))
	}
	return append(findings, judgeRelays(observations)...), nil
}

// asZextras returns a shell command that runs command as the user zextras.
func asZextras(command string) string { return "su - zextras -c '" + command + "'" }
