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

	for result := range ldapLookupProbe.Results(observations) {
		findings = append(findings, judgeLDAPLookup(scope, result))
	}
	for result := range filtersProbe.Results(observations) {
		findings = append(findings, judgeFilters(scope, result)...)
	}
	for result := range unixSocketProbe.Results(observations) {
		findings = append(findings, judgeUnixSocket(scope, result))
	}
	for result := range antivirusProbe.Results(observations) {
		findings = append(findings, judgeAntivirus(scope, result))
	}
	for result := range blocklistsProbe.Results(observations) {
		findings = append(findings, judgeBlocklists(result))
	}
	for result := range mailFlowProbe.Results(observations) {
		findings = append(findings, judgeMailFlow(result))
	}
	return append(findings, judgeOpenRelays(scope, observations)...), nil
}
