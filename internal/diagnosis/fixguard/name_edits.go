package fixguard

// This file keeps pasted commands from breaking a name that works. A withheld task is not enough, because the report
// would still show the same change as a command.

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/remedy/safecmd"
)

// isNameEdit reports whether a step changes how names resolve. A judge can exempt a step, such as adding the
// line for localhost, by proposing it for installed nodes too.
func isNameEdit(step checks.Step) bool {
	return (step.Automation == nil || step.Automation.OnlyBeforeInstallation) &&
		slices.ContainsFunc(step.Writes(), safecmd.ResolvesNames)
}

// withoutRiskyNameEdits returns the finding's remedy, with advice in place of each name edit that is risky on its node.
func withoutRiskyNameEdits(scope checks.Scope, finding checks.Finding) checks.Remedy {
	for i, step := range finding.Remedy {
		if !isNameEdit(step) {
			continue
		}
		if caution := safecmd.NameEditCaution(scope, cmp.Or(step.Node, finding.Vantage)); caution != "" {
			finding.Remedy[i] = toAdvice(step, strings.TrimSpace(caution+" "+cmp.Or(step.Summary, step.Advice)))
		}
	}
	return finding.Remedy
}

// toAdvice returns a step that has the advice in place of its commands and tasks.
func toAdvice(step checks.Step, advice string) checks.Step {
	replacement := checks.Step{Node: step.Node, Here: step.Here, Advice: advice}
	if step.Automation != nil {
		reason := cmp.Or(step.Automation.Withheld, "it could break a name that resolves correctly now")
		replacement.Automation = &checks.Automation{Withheld: reason, Edits: step.Automation.Edits}
	}
	return replacement
}
