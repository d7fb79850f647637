package report

// This file chooses what goes into the generated script. Package script writes it.

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"carbonio-check/internal/remedy/script"
	"carbonio-check/internal/x/xslices"
)

// ErrSeveralNodes is returned by [WriteScript] for a run that was not on one node.
var ErrSeveralNodes = errors.New("--output script fixes only the node on which the checks run; " +
	"for several nodes, use carbonio-check fleet with --output playbook=fix.yml")

// WriteScript writes the remedies of one node as a bash script. It makes the steps that [WritePlaybook] would turn into
// tasks, and lists the other problems.
func WriteScript(w io.Writer, report Report) error {
	vantages := report.platformVantages()
	if len(vantages) != 1 {
		return ErrSeveralNodes
	}

	fixes := script.Script{
		Title:        vantages[0].Node + "\n" + report.Run.describeFixes(),
		Node:         vantages[0],
		Machine:      report.options.Invocation.Machine,
		CheckCommand: report.checkCommand(scriptFile),
	}

	rules, describer := newAutomator(report, scriptFile), newDescriber(report)
	for _, entry := range entriesInPlayOrder(report.Findings) {
		for _, line := range entry.lines {
			problem := withCheckTag(describer.describeLine(line, maxNamesInList), line.check)
			for _, result := range line.results {
				fixes.AddFix(problem, rules.automatedSteps(result))
			}
		}
	}

	for _, entry := range report.overview().entries() {
		left := rules.withoutFixedLines(entry)
		problem := withCheckTag(describer.summarizeEntry(left), left.lines[0].check)
		addManualPart(&fixes, problem, xslices.Map(entry.resultsToFix(), func(result Result) dividedRemedy {
			return rules.divide(result, result.Steps)
		}))
	}
	return fixes.Write(w)
}

// withoutFixedLines returns the entry with only those lines in its headline that the file leaves to a person. If there
// are none, it returns the entry as it is.
func (a automator) withoutFixedLines(entry *problemEntry) *problemEntry {
	isLeft := func(result Result) bool { return !a.divide(result, result.Steps).solvesProblem() }

	left := *entry
	left.lines = xslices.Filter(entry.lines, func(line *entryLine) bool { return slices.ContainsFunc(line.results, isLeft) })
	if len(left.lines) == 0 {
		return entry
	}
	return &left
}

// solvesProblem reports whether the automated steps are enough.
func (r dividedRemedy) solvesProblem() bool { return len(r.automated) > 0 && !r.needsPerson }

// addManualPart adds what the script leaves of a problem: the problem itself, or only the steps that follow its own.
func addManualPart(fixes *script.Script, problem string, remedies []dividedRemedy) {
	for _, remedy := range remedies {
		if remedy.solvesProblem() {
			for _, step := range remedy.manual {
				fixes.AddFollowUp(step)
			}
			continue
		}

		if reason := findWithheldReason(remedy.manual); reason != "" {
			problem += "\nThe script does not fix this, because " + reason + "."
		}
		fixes.AddLeftOver(problem)
		return
	}
}

// describeFixes returns the sentences that introduce a generated file.
func (r RunInfo) describeFixes() string {
	text := fmt.Sprintf("Fixes for what carbonio-check %s found on %s.", r.Tool, r.Started.UTC().Format("2006-01-02 at 15:04 UTC"))
	if r.Simulated {
		text += "\nThat run was simulated, so these fixes are not meant for a real server."
	}
	if r.Interrupted {
		text += "\nThat run was interrupted, so there may be more to fix."
	}
	return text
}
