package mail

import (
	"carbonio-check/checks"
)

// judge returns the findings of all mail checks.
func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var findings []checks.Finding
	refusalCauses := findRefusalCauses(observations)
	statesByMTA := findCurrentStates(observations)
	webmail := findWebmailPaths(scope, observations)

	trafficByMTA := map[string]trafficJudge{}
	for result := range trafficProbe.Results(observations) {
		mta := result.Target.Name
		trafficByMTA[mta] = newTrafficJudge(scope, result, statesByMTA[mta], refusalCauses(mta), webmail.through(mta))
	}

	queuesByMTA := map[string]queueVerdict{}
	for result := range queueProbe.Results(observations) {
		finding, verdict := judgeQueue(scope, result, trafficByMTA[result.Target.Name])
		findings = append(findings, finding)
		if scope.IsSelected(queueCheck.ID) {
			queuesByMTA[result.Target.Name] = verdict
		}
	}

	lookupsFail := map[string]bool{}
	for result := range ldapLookupProbe.Results(observations) {
		data, _ := result.Data()
		lookupsFail[result.Target.Name] = data.hasFault() && scope.IsSelected(ldapLookupsCheck.ID)
	}

	for result := range acceptanceProbe.Results(observations) {
		mta := result.Target.Name
		finding := judgeAcceptance(scope, result, refusalCauses(mta), lookupsFail[mta], trafficByMTA[mta].refusalsOfOutsiders())
		// The mailbox leaves an MTA to which it cannot connect.
		if data, _ := result.Data(); data.Command != commandConnect {
			finding = webmail.addRefusal(finding)
		}
		findings = append(findings, finding)
	}
	trafficStart := len(findings)
	for result := range trafficProbe.Results(observations) {
		mta := result.Target.Name
		finding := queuesByMTA[mta].withdrawSuccesses(judgeTraffic(result, trafficByMTA[mta], queuesByMTA[mta]))
		findings = append(findings, trafficByMTA[mta].markSuccesses(finding))
	}
	trafficEnd := len(findings)
	findings = append(findings, judgeLogWriters(scope, observations)...)
	findings = append(findings, judgeSenders(scope, observations)...)

	for result := range policyServicesProbe.Results(observations) {
		findings = append(findings, judgePolicyServices(scope, result)...)
	}
	for result := range ldapLookupProbe.Results(observations) {
		findings = append(findings, webmail.addRefusal(judgeLDAPLookup(scope, result)))
	}
	for result := range filtersProbe.Results(observations) {
		findings = append(findings, judgeFilters(scope, result, statesByMTA[result.Target.Name], webmail)...)
	}
	for result := range contentFilterProbe.Results(observations) {
		findings = append(findings, judgeContentFilter(scope, result)...)
	}
	for result := range storeProbe.Results(observations) {
		findings = append(findings, judgeStore(result))
	}
	for result := range lmtpProbe.Results(observations) {
		findings = append(findings, judgeLMTP(scope, result))
	}
	for result := range webmailSMTPProbe.Results(observations) {
		findings = append(findings, judgeWebmailSMTP(scope, result)...)
	}
	for result := range unixSocketProbe.Results(observations) {
		findings = append(findings, judgeUnixSocket(scope, result))
	}
	for result := range antivirusProbe.Results(observations) {
		findings = append(findings, judgeAntivirus(scope, result))
	}
	for result := range blocklistsProbe.Results(observations) {
		findings = append(findings, judgeBlocklists(scope, result))
	}
	explainMissingEvidence(findings[trafficStart:trafficEnd], findings, trafficByMTA)

	findings = append(findings, judgeOpenRelays(scope, observations, statesByMTA, trafficByMTA, webmail)...)
	return webmail.addOutages(findings), nil
}
