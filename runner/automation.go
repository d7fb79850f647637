package runner

import (
	"cmp"
	"fmt"

	"carbonio-check/checks"
)

// decideAutomation withholds the proposed tasks that could do harm, and the commands that could break a name that
// works. One judge sees only its own observations, so this is decided once, when all findings are known. It changes the
// remedies in place.
func decideAutomation(scope checks.Scope, findings []checks.Finding) {
	phases := map[string]checks.Phase{}
	for _, vantage := range scope.Vantages {
		phases[vantage.Node] = vantage.Phase
	}

	for index, finding := range findings {
		for i := range finding.Remedy {
			step := &finding.Remedy[i]
			if step.Automation == nil {
				continue
			}

			node := cmp.Or(step.Node, finding.Vantage)
			if reason := reasonToWithhold(scope, node, phases[node], step.Automation); reason != "" {
				withhold(step, reason)
			}
		}

		findings[index].Remedy = withoutRiskyNameEdits(scope, phases, finding)
	}
}

// reasonToWithhold returns why a proposed change to a node must be left to a person, or "" if it may be automated.
func reasonToWithhold(scope checks.Scope, node string, phase checks.Phase, automation *checks.Automation) string {
	if conflict := scope.Identity(node).Conflict; conflict != "" {
		return conflict
	}
	if automation.OnlyBeforeInstallation && phase != checks.Preinstall {
		return "Carbonio is installed on the node, and depends on its names, addresses and time"
	}

	for _, written := range automation.Addresses {
		if identity := scope.Identity(written.Node); !identity.IsConfirmed || identity.Address != written.Address {
			return fmt.Sprintf("no independent source confirms that %s is the address of %s", written.Address, written.Node)
		}
	}
	return ""
}

// withhold leaves a step to a person. The step is no longer repeatable either, because reports offer repeatable steps
// as one Ansible command for all nodes.
func withhold(step *checks.Step, reason string) {
	automation := *step.Automation
	automation.Withheld = reason

	step.Automation = &automation
	step.Repeatable = false
}
