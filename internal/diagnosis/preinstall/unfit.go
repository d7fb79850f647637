// Package preinstall draws the conclusions that span several modules before the installation: which problems no longer
// matter because the machine must be replaced or reinstalled, which essential checks did not run, and which way of
// installing will fail.
package preinstall

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
)

// machineChecks lists the modules and checks that examine the machine itself, rather than its network or its domain.
var machineChecks = []string{
	checkid.Hosts, checkid.System, checkid.Storage, checkid.Repository, checkid.Clock, checkid.NetworkFirewall, checkid.NetworkInterface,
}

// hardwareChecks lists those of machineChecks whose result a reinstallation does not change.
var hardwareChecks = []string{
	checkid.SystemArch, checkid.SystemCPU, checkid.SystemMemory, checkid.StorageSize, checkid.StorageErrors,
}

// BlameUnfitMachines names further possible causes in the findings of each node that is not installed yet.
//
// Nothing on a machine matters if it runs Zimbra or has the wrong architecture, because Carbonio then needs another
// machine. On an unsupported system only the hardware matters, because the rest is erased by the reinstallation.
func BlameUnfitMachines(scope checks.Scope, g *graph.Graph) {
	causesByNode := findUnfitMachines(scope, g)
	if len(causesByNode) == 0 {
		return
	}

	for _, v := range g.Vertices {
		finding := v.Finding
		if finding.Status == checks.Pass || !isListed(machineChecks, finding.Check) {
			continue
		}

		for _, cause := range causesByNode[finding.Vantage] {
			if slices.Contains(fault.NamesOf(finding), cause) {
				break // Only a weightier cause can explain this one.
			}
			if cause.Check() != checks.SystemOSID || !isListed(hardwareChecks, finding.Check) {
				*finding = finding.CausedBy(cause)
				finding.MayBeConsequence = true
			}
		}
	}
}

// findUnfitMachines returns, by node, the failures that rule out an installation there, the weightiest first.
// Zimbra comes first, because the advice to reinstall the system would destroy it.
func findUnfitMachines(scope checks.Scope, g *graph.Graph) map[string][]checks.FindingRef {
	isOpen := func(failure *graph.Vertex) bool { return !failure.IsWaived() }

	causesByNode := map[string][]checks.FindingRef{}
	for _, vantage := range scope.Vantages {
		node := vantage.Node
		causes := []checks.FindingRef{fault.HasZimbra.On(node).Ref(), fault.Ref(checkid.SystemArch, node), checks.SupportedOSRef(node)}
		for _, cause := range causes {
			if slices.ContainsFunc(g.Find(cause, checks.Fail), isOpen) && vantage.Phase == checks.Preinstall {
				causesByNode[node] = append(causesByNode[node], cause)
			}
		}
	}
	return causesByNode
}

// isListed reports whether names has the check's ID or its subject.
func isListed(names []string, check *checks.Check) bool {
	return slices.Contains(names, check.ID) || slices.Contains(names, checkid.SubjectOf(check.ID))
}
