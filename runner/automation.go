package runner

import (
	"cmp"

	"carbonio-check/checks"
)

// decideAutomation withholds the proposed tasks that could do harm. One judge sees only its own observations, so this
// is decided once, when all findings are known. It changes the remedies in place.
func decideAutomation(scope checks.Scope, findings []checks.Finding) {
	phases := map[string]checks.Phase{}
	for _, vantage := range scope.Vantages {
		phases[vantage.Node] = vantage.Phase
	}

	for _, finding := range findings {
		for i := range finding.Remedy {
			step := &finding.Remedy[i]
			node := cmp.Or(step.Node, finding.Vantage)
			if step.Automation != nil && step.Automation.OnlyBeforeInstallation && phases[node] != checks.Preinstall {
				withhold(step, "Carbonio is installed on the node, and depends on its names, addresses and time")
			}
		}
	}
}

// withhold leaves a step to a person. The step is no longer repeatable either, because reports offer repeatable steps
// as one Ansible command for all nodes.
func withhold(step *checks.Step, reason string) {
	automation := *step.Automation
	automation.Withheld = reason

	step.Automation = &automation
	step.Repeatable = false
}
