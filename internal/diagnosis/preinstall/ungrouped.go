package preinstall

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/model/fault"
)

// BlameUngroupedMachines adds one failure for each machine in no Carbonio group that fails a check.
// That failure is the cause of the machine's problems, because the remedy is to correct the inventory, and not to prepare
// a backup server for Carbonio. The verdict stays as it is, because Carbonio's installer runs on every host.
func BlameUngroupedMachines(scope checks.Scope, g *graph.Graph) {
	for _, node := range scope.Topology.Nodes {
		if len(node.Components) > 0 || scope.Topology.Inventory == nil || scope.Vantage(node.Name).Phase != checks.Preinstall {
			continue
		}

		if failure, isUnprepared := blameUngroupedMachine(node.Name, g); isUnprepared {
			g.Add(failure)
		}
	}
}

// blameUngroupedMachine returns the failure for one machine, and names it as a cause in the machine's findings.
// It returns false if the machine has no open failure, or if the warning about it is not selected or is waived.
func blameUngroupedMachine(node string, g *graph.Graph) (checks.Finding, bool) {
	var warning *checks.Finding
	var problems []*checks.Finding
	for _, v := range g.Vertices {
		switch finding := v.Finding; {
		case finding.Waived != nil, finding.Status == checks.Pass, finding.Status == checks.Skip:
		case fault.Ungrouped.On(node).IsShownBy(finding):
			warning = finding
		case finding.Vantage == node && isListed(machineChecks, finding.Check):
			problems = append(problems, finding)
		}
	}

	isFailure := func(finding *checks.Finding) bool { return finding.Status == checks.Fail && !finding.Sums }
	if warning == nil || !slices.ContainsFunc(problems, isFailure) {
		return checks.Finding{}, false
	}

	failure := warning.Check.Fail(checks.Inferred(""), node,
		"%s is not prepared for Carbonio, but the installer runs on every host of the inventory", node).
		Got("a host in no Carbonio group").
		WithSources(warning.Sources...).
		WithRemedy(checks.Fixf("Remove %s from this inventory, unless it is meant to be a Carbonio node. In that case, add it "+
			"to the groups for its components.", node).Or(warning.Remedy))
	failure.Node = node

	for _, problem := range problems {
		*problem = problem.CausedBy(fault.RefOf(&failure))
		problem.MayBeConsequence = true
	}
	return failure, true
}
