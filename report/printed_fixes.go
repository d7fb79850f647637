package report

// This file keeps a page from printing a fix twice. Several problems can share a fix, or a part of one, and a page that
// is read from top to bottom needs it once.

import (
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// printedFixes lists the remedies that a page has printed, in their order.
type printedFixes []printedFix

// A printedFix is a remedy with the number of its entry.
type printedFix struct {
	number int
	steps  checks.Remedy
}

// arrangeOnce returns the fix of a numbered entry, with one sentence in place of what was printed before. It arranges at
// most maxRemedies of the other remedies, records them as printed, and counts the rest.
func (printed *printedFixes) arrangeOnce(
	d describer, number int, remedies []checks.Remedy, maxRemedies int,
) (blocks []fixtext.Block, omitted int) {
	earlier := earlierFixes{printed: *printed}

	var kept []checks.Remedy
	for _, remedy := range remedies {
		steps := remedy
		// A remedy without an edit may have to follow the one before it, as a restart does.
		if len(kept) == 0 || slices.ContainsFunc(remedy, isEdit) {
			steps = earlier.withoutStart(steps)
		}

		switch steps = earlier.withoutEdits(steps); {
		case len(steps) == 0:
		case len(kept) == maxRemedies:
			omitted++
		default:
			kept = append(kept, steps)
			*printed = append(*printed, printedFix{number, remedy})
		}
	}

	blocks = earlier.withoutLaterEdits(d, d.arrangeFix(kept))
	if len(earlier.numbers) > 0 {
		blocks = slices.Insert(blocks, 0, fixtext.Block{Prose: earlier.describeReference(len(blocks) > 0)})
	}
	return blocks, omitted
}

// isEdit reports whether the step gives a file its wanted content. Once that is done, it is done for every entry.
func isEdit(step checks.Step) bool {
	isWithheldEdit := step.Run == "" && step.Automation != nil && step.Automation.Withheld != ""
	return len(step.Writes()) > 0 || isWithheldEdit
}

// earlierFixes removes what is printed above an entry from that entry's fix.
type earlierFixes struct {
	printed printedFixes
	// numbers are those of the entries that have the removed steps, sorted.
	numbers []int
}

func (e *earlierFixes) referTo(fix printedFix) {
	e.numbers = xslices.SortedUnique(append(e.numbers, fix.number))
}

// withoutStart returns nothing if a printed remedy has all the steps, and else the steps that follow a whole printed
// remedy. Any other common step stays, because it may prepare or conclude a different change.
func (e *earlierFixes) withoutStart(steps checks.Remedy) checks.Remedy {
	// A step that was printed before the change that it must follow does not count.
	candidates := xslices.Filter(e.printed, func(fix printedFix) bool {
		return len(e.numbers) == 0 || fix.number >= slices.Max(e.numbers) || slices.ContainsFunc(steps, isEdit)
	})

	if i := slices.IndexFunc(candidates, func(fix printedFix) bool { return containsSteps(fix.steps, steps) }); i >= 0 {
		e.referTo(candidates[i])
		return nil
	}
	if i := slices.IndexFunc(candidates, func(fix printedFix) bool { return beginsWith(steps, fix.steps) }); i >= 0 {
		e.referTo(candidates[i])
		return steps[len(candidates[i].steps):]
	}
	return steps
}

// containsSteps reports whether the remedy has the steps, one directly after the other.
func containsSteps(remedy, steps checks.Remedy) bool {
	for i := range remedy {
		if beginsWith(remedy[i:], steps) {
			return true
		}
	}
	return false
}

// withoutEdits returns the steps without the edits that were printed, whichever sentence introduced them.
func (e *earlierFixes) withoutEdits(steps checks.Remedy) checks.Remedy {
	return xslices.Filter(steps, func(step checks.Step) bool {
		return !isEdit(step) || !e.referToEdit(func(edit checks.Step) bool {
			return edit.Node == step.Node && edit.Run == step.Run && edit.Advice == step.Advice
		})
	})
}

// withoutLaterEdits returns the blocks without the commands that follow an edit by hand and were printed as an edit of
// their own, such as the one that sets the hostname.
func (e *earlierFixes) withoutLaterEdits(d describer, blocks []fixtext.Block) []fixtext.Block {
	for i, block := range blocks {
		isSame := func(edit checks.Step) bool {
			first := d.arrangeFix([]checks.Remedy{{edit}})[0]
			return slices.Equal(first.Nodes, block.Nodes) && slices.Equal(first.Lines, block.Lines)
		}
		if block.Kind == fixtext.RunLater && e.referToEdit(isSame) {
			blocks[i] = fixtext.Block{Prose: block.Prose}
		}
	}
	return xslices.Filter(blocks, func(block fixtext.Block) bool { return block.Prose != "" || len(block.Lines) > 0 })
}

// referToEdit refers to the first printed edit that matches, and reports whether there is one.
func (e *earlierFixes) referToEdit(matches func(checks.Step) bool) bool {
	for _, fix := range e.printed {
		if slices.ContainsFunc(fix.steps, func(step checks.Step) bool { return isEdit(step) && matches(step) }) {
			e.referTo(fix)
			return true
		}
	}
	return false
}

// describeReference returns the sentence that stands for the removed steps.
func (e *earlierFixes) describeReference(hasOwnSteps bool) string {
	fixes := english.ByCount(len(e.numbers), "the fix for number ", "the fixes for numbers ") +
		english.List(xslices.Map(e.numbers, strconv.Itoa)) + " above"
	if hasOwnSteps {
		return "After " + fixes + ", do the following."
	}
	return "See " + fixes + "."
}
