package services

import (
	"maps"
	"slices"

	"carbonio-check/checks"
)

// allNodesTarget is the target of findings that compare the packages of all nodes.
const allNodesTarget = "all nodes"

// judge returns the findings of all services checks.
func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var findings []checks.Finding

	nodes := buildNodeStates(scope, observations)
	for _, name := range slices.Sorted(maps.Keys(nodes)) {
		node := nodes[name]
		findings = append(findings, node.judgeUnits()...)
		findings = append(findings, node.judgePlatform(), node.judgeBoot(needsInitScript(scope, name)))
	}

	for result := range healthProbe.Results(observations) {
		findings = append(findings, nodes.judgeHealth(scope, result))
	}
	for result := range registrationProbe.Results(observations) {
		findings = append(findings, judgeRegistration(result)...)
	}

	findings = append(findings, nodes.judgePorts(scope, observations)...)
	findings = append(findings, judgePackages(scope, observations)...)
	findings = append(findings, judgeConfigurations(scope, observations)...)

	for result := range exposureProbe.Results(observations) {
		findings = append(findings, judgeExposure(scope, result))
	}
	for result := range descriptorsProbe.Results(observations) {
		findings = append(findings, judgeDescriptors(result))
	}
	for result := range logProbe.Results(observations) {
		findings = append(findings, judgeLog(result)...)
	}
	return findings, nil
}
