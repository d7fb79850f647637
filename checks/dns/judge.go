package dns

import (
	"slices"
	"time"

	"carbonio-check/checks"
)

func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	findings := judgeRecords(scope, observations)
	if server := findSingleServer(scope); server != nil && !server.isCertain {
		markFailuresOfOneScenario(server, observations, findings)
	}
	return findings, nil
}

// judgeRecords judges the DNS observations of each node, and then the differences between the nodes.
func judgeRecords(scope checks.Scope, observations checks.Observations) []checks.Finding {
	tally := scope.NewTally()
	setup := observedMailSetup(scope, observations)
	vantages := collectProbingNodes(scope, observations, setup)

	hasNoResolver := map[string]bool{}
	for _, vantage := range vantages {
		hasNoResolver[vantage.Vantage] = vantage.judgeAnyResolverResponds().Status == checks.Fail
	}
	for result := range resolvConfProbe.Results(observations) {
		tally.Add(judgeResolvConf(result, hasNoResolver[result.Vantage]))
	}

	nodeRecords := newNodeRecordsJudge(scope, tally, vantages)
	needsNodeRecords := scope.IsSelected(forwardLookupCheck.ID) || scope.IsSelected(reverseLookupCheck.ID) ||
		scope.IsSelected(hostsFileAgreementCheck.ID)
	typicalLatency := typicalLatencies(vantages)
	maxLatency := time.Duration(maxResolverLatencySetting.Value(scope))
	for _, vantage := range vantages {
		tally.Add(vantage.judgeResolvers(maxLatency, typicalLatency)...)
		tally.Add(vantage.judgeExternalNames(scope, vantage.judgeAnyResolverResponds())...)
		if needsNodeRecords {
			nodeRecords.judgeFromProbingNode(vantage)
		}
		tally.Add(vantage.withPremises(slices.Concat(vantage.judgePublicPTRs(), vantage.judgePublicNames(), vantage.judgeMailDomain()))...)
	}

	for result := range ownIPv6Probe.Results(observations) {
		tally.Add(findProbingNode(vantages, result.Vantage).judgeOwnIPv6(result)...)
	}

	tally.Add(judgeDKIMWithoutDomain(scope, setup)...)
	for result := range dkimProbe.Results(observations) {
		strictAlignment := findProbingNode(vantages, result.Vantage).requiresStrictDKIM(result.Target.Ask.Domain)
		tally.Add(judgeDKIM(result, strictAlignment))
	}
	for result := range outgoingMailProbe.Results(observations) {
		seesInternalZone := findProbingNode(vantages, result.Vantage).seesInternalZone(result.Target.Ask.Domain)
		tally.Add(judgeOutgoingMail(scope, result, outgoingMailContext{
			statedRelay:      setup.stated.RelayHost,
			isSingleServer:   scope.IsSingleServer(),
			seesInternalZone: seesInternalZone,
		})...)
	}

	nodeRecords.reportZoneGaps(scope.Topology)
	tally.Add(judgeForwardLookupConsistency(scope.Topology, vantages)...)
	return tally.Findings()
}

// findProbingNode returns the named node, or one without any answers if it has probed no resolver.
func findProbingNode(vantages []probingNode, name string) probingNode {
	if i := slices.IndexFunc(vantages, func(v probingNode) bool { return v.Vantage == name }); i >= 0 {
		return vantages[i]
	}
	return probingNode{}
}

// withPremises adds to each finding the facts against which it was judged, and returns the findings.
func (v probingNode) withPremises(findings []checks.Finding) []checks.Finding {
	premises := v.setup.premises()
	for i := range findings {
		findings[i].Premises = premises
	}
	return findings
}

// A findingConstructor is a method of a check that makes a finding, such as Fail or Warn.
type findingConstructor func(basis checks.Basis, target, format string, args ...any) checks.Finding

// chooseFailOrWarn returns check.Fail if the problem is serious, and check.Warn otherwise.
func chooseFailOrWarn(check *checks.Check, serious bool) findingConstructor {
	if serious {
		return check.Fail
	}
	return check.Warn
}
