// Package preinstall draws the conclusions that span several modules before the installation: which problems no longer
// matter because the machine must be replaced or reinstalled, and which essential checks did not run.
package preinstall

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
)

const architectureID = "system.arch"

// machineChecks lists the modules and checks that examine the machine itself, rather than its network or its domain.
var machineChecks = []string{"hosts", "system", "storage", "repository", "clock", "network.firewall", "network.interface"}

// hardwareChecks lists those of machineChecks whose result a reinstallation does not change.
var hardwareChecks = []string{architectureID, "system.cpu", "system.memory", "storage.size", "storage.errors"}

// BlameUnfitMachines names further possible causes in the findings of each node that is not installed yet.
//
// Nothing on a machine matters if it runs Zimbra or has the wrong architecture, because Carbonio then needs another
// machine. On an unsupported system only the hardware matters, because the rest is erased by the reinstallation.
func BlameUnfitMachines(scope checks.Scope, findings []checks.Finding) {
	causesByNode := findUnfitMachines(scope, findings)
	if len(causesByNode) == 0 {
		return
	}

	for i := range findings {
		finding := &findings[i]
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
func findUnfitMachines(scope checks.Scope, findings []checks.Finding) map[string][]checks.FindingRef {
	failed := map[checks.FindingRef]bool{}
	for i := range findings {
		if finding := &findings[i]; finding.Status == checks.Fail && finding.Waived == nil {
			failed[fault.RefOf(finding)] = true
			for _, alias := range fault.OtherNamesOf(finding) {
				failed[alias] = true
			}
		}
	}

	causesByNode := map[string][]checks.FindingRef{}
	for _, vantage := range scope.Vantages {
		node := vantage.Node
		for _, cause := range []checks.FindingRef{fault.HasZimbra.On(node).Ref(), fault.Ref(architectureID, node), checks.SupportedOSRef(node)} {
			if failed[cause] && vantage.Phase == checks.Preinstall {
				causesByNode[node] = append(causesByNode[node], cause)
			}
		}
	}
	return causesByNode
}

// isListed reports whether names has the check's ID or the name of its module.
func isListed(names []string, check *checks.Check) bool {
	module, _, _ := strings.Cut(check.ID, ".")
	return slices.Contains(names, check.ID) || slices.Contains(names, module)
}
