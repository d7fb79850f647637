package mail

import "carbonio-check/checks"

// judge returns the findings of all mail checks.
func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var findings []checks.Finding
	for result := range queueProbe.Results(observations) {
		findings = append(findings, judgeQueue(scope, result))
	}

	lookupsFail := map[string]bool{}
	for result := range ldapLookupProbe.Results(observations) {
		data, _ := result.Data()
		lookupsFail[result.Target.Name] = data.hasFault() && scope.IsSelected(ldapLookupsCheck.ID)
	}

	refusalCauses := findRefusalCauses(observations)
	for result := range acceptanceProbe.Results(observations) {
		mta := result.Target.Name
		findings = append(findings, judgeAcceptance(result, refusalCauses(mta), lookupsFail[mta]))
	}
	for result := range trafficProbe.Results(observations) {
		findings = append(findings, judgeTraffic(scope, result, refusalCauses(result.Target.Name)))
	}

	for result := range policyServicesProbe.Results(observations) {
		findings = append(findings, judgePolicyServices(scope, result)...)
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
