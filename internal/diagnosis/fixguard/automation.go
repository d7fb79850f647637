package fixguard

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/english"
)

// decideAutomation withholds the proposed tasks that could do harm, and the commands that could break a name that
// works. It also puts a caution before commands for a machine that may be the wrong one. One judge sees only its own
// observations, so this is decided once, when all findings are known. It changes the remedies in place.
func decideAutomation(scope checks.Scope, findings []checks.Finding) {
	phases := map[string]checks.Phase{}
	var nodesInDoubt []string
	for _, vantage := range scope.Vantages {
		phases[vantage.Node] = vantage.Phase
		if scope.Identity(vantage.Node).MayBeOtherMachine {
			nodesInDoubt = append(nodesInDoubt, vantage.Node)
		}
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

		findings[index].Remedy = withoutRiskyNameEdits(scope, finding)
		if !isLocalRun(scope) {
			cautionAboutOtherMachines(scope, nodesInDoubt, findings[index])
		}
	}
}

// isLocalRun reports whether the only probing node is the machine on which somebody started a run without an inventory.
// Such a run cannot have reached a different machine.
func isLocalRun(scope checks.Scope) bool {
	return len(scope.Vantages) == 1 && scope.Topology.InventoryOrList() == nil
}

// cautionAboutOtherMachines starts the finding's remedy with a caution if it has commands for a node whose machine may
// be another one. Those commands are no longer repeatable, so that no report offers them for all nodes at once.
func cautionAboutOtherMachines(scope checks.Scope, nodesInDoubt []string, finding checks.Finding) {
	var affected []string
	for i := range finding.Remedy {
		step := &finding.Remedy[i]
		for _, node := range nodesOfStep(*step, finding.Vantage, nodesInDoubt) {
			if !scope.Identity(node).MayBeOtherMachine || step.IdentifiesMachine {
				continue
			}

			step.Repeatable = false
			if !slices.Contains(affected, node) {
				affected = append(affected, node)
			}
		}
	}
	if len(affected) == 0 {
		return
	}

	caution := fmt.Sprintf("First confirm which machine is %s, because the check may have reached a different one. "+
		"Only then do the following.", affected[0])
	if len(affected) > 1 {
		const maxListed = 4
		caution = fmt.Sprintf("First confirm which machines are %s, because the check may have reached different ones. "+
			"Only then do the following.", english.ListUpTo(affected, maxListed))
	}

	if first := &finding.Remedy[0]; first.Run == "" {
		first.Advice = caution + " " + first.Advice
	} else {
		first.Summary = strings.TrimSpace(caution + " " + first.Summary)
	}
}

// nodesOfStep returns the nodes on which a step has commands. A finding that was merged from many nodes has no vantage.
// Its commands then count for all of nodesInDoubt, which are the nodes that may be another machine than expected.
func nodesOfStep(step checks.Step, vantage string, nodesInDoubt []string) []string {
	switch {
	case step.Run == "":
		return nil
	case step.Here && vantage == "":
		return nodesInDoubt
	case step.Here:
		return []string{vantage}
	}
	return []string{step.Node}
}

// reasonToWithhold returns why a proposed change to a node must be left to a person, or "" if it may be automated.
func reasonToWithhold(scope checks.Scope, node string, phase checks.Phase, automation *checks.Automation) string {
	if conflict := scope.Identity(node).Conflict; conflict != "" {
		return conflict
	}
	if automation.OnlyBeforeInstallation && (phase != checks.Preinstall || scope.Vantage(node).IsNamed) {
		return "Carbonio is installed and depends on the node's names, addresses and clock"
	}

	for _, written := range automation.Addresses {
		if !safecmd.MayWriteAddress(scope, written) {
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
