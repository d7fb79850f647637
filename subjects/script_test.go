package subjects_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/sandbox"
	"carbonio-check/internal/remedy/script"
	"carbonio-check/internal/x/xslices"
)

func automatedSteps(remedy checks.Remedy) checks.Remedy {
	return xslices.Filter(remedy, func(step checks.Step) bool { return step.Automation != nil && step.Run != "" })
}

// The screen and the script show the edits of a step, or else its command, which a person must understand at a glance.
func TestSlowAutomatedStepsCanBeReviewed(t *testing.T) {
	forEachRemedy(t, func(check *checks.Check, remedy checks.Remedy) {
		for _, step := range automatedSteps(remedy) {
			edits := step.Automation.Edits
			if len(edits) == 0 || step.Automation.HasPlainCommand {
				assert.NotRegexp(t, `[\n|;$<>]`, step.Run, "%s has no edits", check.ID)
			}

			for _, edit := range edits {
				assert.True(t, edit.Old != edit.New || edit.Remark != "", "%s has an edit that shows nothing: %+v", check.ID, edit)
			}
		}
	})
}

func TestSlowScriptsPassShellcheck(t *testing.T) {
	for _, system := range []checks.OS{{ID: "ubuntu"}, {ID: "rhel"}} {
		t.Run(system.ID, func(t *testing.T) {
			t.Parallel()
			fixes := script.Script{Node: checks.Vantage{Node: "mail.example.com", Phase: checks.Preinstall, OS: system}}

			// shellcheck needs too long for all variants of a command, so each check has a few.
			const maxPerCheck = 6
			added := map[*checks.Check]map[string]bool{}
			forEachRemedy(t, func(check *checks.Check, remedy checks.Remedy) {
				steps := automatedSteps(remedy.ForSystems(func(string) checks.OS { return system }))
				if added[check] == nil {
					added[check] = map[string]bool{}
				}
				if len(steps) > 0 && len(added[check]) < maxPerCheck {
					added[check][steps.String()] = true
					fixes.AddFix(check.Title, steps)
				}
			})

			var text strings.Builder
			require.NoError(t, fixes.Write(&text))
			require.Contains(t, text.String(), "apply_40()")
			sandbox.Lint(t, text.String())
		})
	}
}
