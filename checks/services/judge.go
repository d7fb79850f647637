package services

import (
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
	"carbonio-check/platform"
)

// allNodesTargetName is the target of findings that compare the packages of all nodes.
const allNodesTargetName = "all nodes"

// judge returns the findings of all services checks.
func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var findings []checks.Finding

	errorsByNode := map[string]errorsByUnit{}
	for result := range storedErrorsProbe.Results(observations) {
		errorsByNode[result.Vantage], _ = result.Data()
	}

	nodes := buildServicesByNode(scope, observations, errorsByNode)
	for _, name := range slices.Sorted(maps.Keys(nodes)) {
		node := nodes[name]
		findings = append(findings, node.judgeUnits()...)
		findings = append(findings, node.judgeCrashes()...)
		findings = append(findings, node.judgeServiceManager(), node.judgeStartAtBoot(needsInitScript(scope, name)))
	}

	for result := range healthProbe.Results(observations) {
		finding := nodes.judgeHealth(scope, result)
		finding = withHealthHeadline(finding, result)
		unit := programs.ByConsulService(result.Target.Name).Unit
		if finding.Status == checks.Fail {
			finding.Units = []string{unit}
			finding = errorsByNode[result.Vantage].addTo(finding, unit).CausedBy(dataDiskRefs(unit, result.Vantage)...)
		}
		if nodes.isMailboxOutage(result) {
			finding = finding.AsWaivableOutage()
		}
		findings = append(findings, finding)
	}
	for result := range meshRegistrationProbe.Results(observations) {
		findings = append(findings, judgeMeshRegistration(result)...)
	}

	findings = append(findings, nodes.judgePorts(scope, observations)...)
	for result := range brokerProbe.Results(observations) {
		findings = append(findings, nodes.judgeBroker(result)...)
	}

	findings = append(findings, nodes.judgePackages(scope, observations)...)
	findings = append(findings, judgeConfigurations(scope, observations)...)

	movedByNode := map[string]movedPortsResult{}
	for result := range movedPortsProbe.Results(observations) {
		movedByNode[result.Vantage] = result
	}
	for result := range publicPortsProbe.Results(observations) {
		findings = append(findings, judgeExposedPorts(scope, result, movedByNode[result.Vantage]))
	}
	for result := range fileDescriptorsProbe.Results(observations) {
		findings = append(findings, judgeFileDescriptors(result))
	}
	return append(findings, nodes.judgeLogs(scope, observations)...), nil
}

// knowsAllNodesWith reports whether the topology has every node that should have the component.
// On a discovered single server it does for any component, because the node's packages show them all.
func knowsAllNodesWith(scope checks.Scope, component platform.Component) bool {
	return scope.Topology.KnowsAllNodesWith(component) || scope.Topology.IsMembershipKnown() && scope.IsSingleServer()
}
