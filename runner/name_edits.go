package runner

// This file keeps pasted commands from breaking a name that works. A withheld task is not enough, because the report
// would still show the same change as a command.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/lazyregexp"
	"carbonio-check/internal/xslices"
)

// nameEditPattern matches a command that writes to one of the files by which a node resolves names.
var nameEditPattern = lazyregexp.New(`(\bsed .*-i |>).*/etc/(hosts|nsswitch\.conf)\b`)

// isNameEdit reports whether a step changes how names resolve. A judge can exempt a step, such as adding the
// line for localhost, by proposing it for installed nodes too.
func isNameEdit(step checks.Step) bool {
	return (step.Automation == nil || step.Automation.OnlyBeforeInstallation) &&
		strings.Contains(step.Run, "/etc/") && nameEditPattern.MatchString(step.Run)
}

// withoutRiskyNameEdits returns the finding's remedy. If one of its name edits is risky, all name edits on that node
// become advice, because they depend on each other.
func withoutRiskyNameEdits(scope checks.Scope, phases map[string]checks.Phase, finding checks.Finding) checks.Remedy {
	cautions := map[string]string{}
	for _, step := range xslices.Filter(finding.Remedy, isNameEdit) {
		node := cmp.Or(step.Node, finding.Vantage)
		if caution := cautionForNameEdit(scope, node, phases[node], step.Automation); caution != "" {
			cautions[node] = cmp.Or(cautions[node], caution)
		}
	}
	if len(cautions) == 0 {
		return finding.Remedy
	}

	var remedy checks.Remedy
	isCautioned := map[string]bool{}
	for _, step := range finding.Remedy {
		node := cmp.Or(step.Node, finding.Vantage)
		if cautions[node] == "" || !isNameEdit(step) {
			remedy = append(remedy, step)
			continue
		}

		advice := step.Summary
		if !isCautioned[node] {
			isCautioned[node] = true
			advice = strings.TrimSpace(cautions[node] + " " + advice)
		}
		if advice != "" {
			remedy = append(remedy, toAdvice(step, advice))
		}
	}
	return remedy
}

// toAdvice returns a step that has the advice in place of its commands and tasks.
func toAdvice(step checks.Step, advice string) checks.Step {
	replacement := checks.Step{Node: step.Node, Here: step.Here, Advice: advice}
	if step.Automation != nil {
		reason := cmp.Or(step.Automation.Withheld, "it could break a name that resolves correctly now")
		replacement.Automation = &checks.Automation{Withheld: reason}
	}
	return replacement
}

// cautionForNameEdit returns a sentence about what a person must consider before a name edit on a node, or "" if the
// edit may be pasted. automation is nil if the judge proposed no task.
func cautionForNameEdit(scope checks.Scope, node string, phase checks.Phase, automation *checks.Automation) string {
	const settleFirst = "First find out why the sources disagree about %s, and make the following change only if it still applies."

	if scope.Identity(node).Conflict != "" {
		return fmt.Sprintf(settleFirst, node)
	}

	isAddition := onlyAddsLines(automation)
	isConfirmed := automation != nil
	if automation != nil {
		for _, written := range automation.Addresses {
			identity := scope.Identity(written.Node)
			isConfirmed = isConfirmed && identity.IsConfirmed && identity.Address == written.Address
			isReachedToday := scope.Node(written.Node).Address.IsGlobalUnicast()

			switch {
			case identity.Conflict != "" && !isAddition:
				return fmt.Sprintf(settleFirst, written.Node)
			case !identity.IsConfirmed && written.Node != node && isReachedToday:
				// Behind NAT, a peer's own address may be out of this node's reach.
				return fmt.Sprintf("Make the following change only if this node reaches %s at %s.", written.Node, written.Address)
			}
		}
	}

	if phase != checks.Preinstall && (!isAddition || !isConfirmed) {
		return "Carbonio is installed and may depend on how names resolve now, so make the following change by hand, " +
			"at a time when you can restart its services."
	}
	return ""
}

// onlyAddsLines reports whether the tasks leave all present lines as they are.
func onlyAddsLines(automation *checks.Automation) bool {
	return automation != nil && !slices.ContainsFunc(automation.Tasks, func(task checks.Task) bool {
		return task.Module != "ansible.builtin.lineinfile"
	})
}
