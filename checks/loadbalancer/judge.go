package loadbalancer

import (
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// judge returns the findings of all load balancer checks.
func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	findings := judgePublicNames(scope, observations)

	// The results of all probing nodes are combined, because each of them may have reached different backends.
	backendsByTarget := map[string][]backendsResult{}
	for result := range backendsProbe.Results(observations) {
		backendsByTarget[result.Target.Name] = append(backendsByTarget[result.Target.Name], result)
	}
	for _, target := range slices.Sorted(maps.Keys(backendsByTarget)) {
		findings = append(findings, judgeBackends(target, backendsByTarget[target]))
	}

	findings = append(findings, judgeWebSockets(scope, observations)...)
	for result := range idleTimeoutProbe.Results(observations) {
		findings = append(findings, judgeIdleTimeout(result))
	}
	return findings, nil
}

// judgePublicNames judges the ports of every public name from every probing node.
// If no public name is known, it returns "skipped" findings that explain how to configure a name.
func judgePublicNames(scope checks.Scope, observations checks.Observations) []checks.Finding {
	resultsByVantageAndName := map[string]map[string][]serviceResult{}
	for result := range portProbe.Results(observations) {
		if resultsByVantageAndName[result.Vantage] == nil {
			resultsByVantageAndName[result.Vantage] = map[string][]serviceResult{}
		}
		byName := resultsByVantageAndName[result.Vantage]
		name := targetHostname(result.Target.Name)
		byName[name] = append(byName[name], result)
	}

	var findings []checks.Finding
	hasPublicName := publicName(scope, platform.ComponentProxy) != "" || publicName(scope, platform.ComponentMTA) != ""
	skipReason := "no public hostname is known; set webmailHostname in the inventory, or the \"loadbalancer\" setting in the configuration file"
	if scope.IsSingleServer() {
		skipReason = "no load balancer is configured for this single server (see the \"loadbalancer\" setting)"
	}

	for _, vantage := range scope.Vantages {
		byName := resultsByVantageAndName[vantage.Node]
		if !hasPublicName && len(byName) == 0 {
			for _, check := range []*checks.Check{forwardedPortsCheck, proxyProtocolCheck, backendsCheck} {
				findings = append(findings, check.Skip(checks.Unobserved(vantage.Node), "", "%s", skipReason))
			}
		}

		for _, name := range slices.Sorted(maps.Keys(byName)) {
			findings = append(findings, judgePublicName(name, byName[name])...)
		}
	}
	return findings
}
