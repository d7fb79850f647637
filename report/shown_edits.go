package report

import (
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
)

// shownEdits remembers the edits of files that a page has shown, each with the entry under which it stands. Several
// problems can have the same edit in their remedies, and a page that is read from top to bottom needs it once.
type shownEdits map[editOnNode]string

type editOnNode struct{ node, text string }

// showOnce returns the remedies of a numbered entry, with one sentence in place of the edits that were shown before.
func (shown shownEdits) showOnce(number int, remedies []checks.Remedy) []checks.Remedy {
	var kept []checks.Remedy
	var earlierNumbers []string
	for _, remedy := range remedies {
		remedy = slices.DeleteFunc(slices.Clone(remedy), func(step checks.Step) bool {
			isWithheldEdit := step.Run == "" && step.Automation != nil && step.Automation.Withheld != ""
			if len(step.Writes()) == 0 && !isWithheldEdit {
				return false
			}

			edit := editOnNode{step.Node, step.Run + step.Advice}
			earlier, wasShown := shown[edit]
			if !wasShown {
				shown[edit] = strconv.Itoa(number)
				return false
			}

			if !slices.Contains(earlierNumbers, earlier) {
				earlierNumbers = append(earlierNumbers, earlier)
			}
			return true
		})

		if len(remedy) > 0 {
			kept = append(kept, remedy)
		}
	}

	if len(earlierNumbers) == 0 {
		return kept
	}

	reference := "The fix for number " + english.ListUpTo(earlierNumbers, maxNamesInList) + " above also corrects this."
	if len(kept) > 0 {
		reference = "Besides the fix for number " + english.ListUpTo(earlierNumbers, maxNamesInList) + " above, do the following."
	}
	return slices.Insert(kept, 0, checks.Remedy{{Advice: reference}})
}
