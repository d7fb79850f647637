package dns

import (
	"slices"
	"time"

	"carbonio-check/checks"
)

// judge judges the DNS observations of each node, and then the differences between the nodes.
func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	tally := scope.NewTally()
	vantages := collectProbingNodes(scope, observations)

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
		for _, resolver := range vantage.Members {
			tally.Add(vantage.judgeResolver(resolver, maxLatency, typicalLatency[vantage.resolverIdentityKey(resolver)]))
		}
		tally.Add(vantage.judgeExternalNames(scope, vantage.judgeAnyResolverResponds())...)
		if needsNodeRecords {
			nodeRecords.judgeFromProbingNode(vantage)
		}
		tally.Add(vantage.judgeExchangerPTRs()...)
		tally.Add(vantage.judgeWebmailName())
		tally.Add(vantage.judgeMailDomain()...)
	}

	tally.Add(judgeDKIMWithoutDomain(scope)...)
	for result := range dkimProbe.Results(observations) {
		i := slices.IndexFunc(vantages, func(v probingNode) bool { return v.Vantage == result.Vantage })
		strictAlignment := i >= 0 && vantages[i].requiresStrictDKIM(result.Target.Ask.Domain)
		tally.Add(judgeDKIM(scope, result, strictAlignment))
	}
	for result := range outgoingMailProbe.Results(observations) {
		tally.Add(judgeOutgoingMail(result, scope.IsSingleServer())...)
	}

	nodeRecords.reportZoneGaps(scope.Topology)
	tally.Add(judgeForwardLookupConsistency(scope.Topology, vantages)...)
	return tally.Findings(), nil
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
