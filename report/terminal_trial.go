package report

// This file draws the short report for somebody who tries the program on a machine that cannot run Carbonio.

import (
	"cmp"
	"io"
	"slices"
	"strings"

	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// demoArguments select the demo whose report is short, and has both a fix and the states of the services.
const demoArguments = "demo --single --installed --broken"

// isTrial reports whether the run has checked only a machine that is no candidate for Carbonio. It is false if the user
// has asked for more, by naming checks, by choosing what is listed, or by waiving the finding on that machine.
func (r Report) isTrial() bool {
	isOneMachine := len(r.Run.Vantages) == 1 && len(r.Platform.Nodes) <= 1
	isPlainRun := len(r.Run.Asked) == 0 && !r.options.ListsEveryPass && !r.options.ShowsOnlyProblems
	hasFailed := r.Verdict == runner.VerdictNotReady || r.Verdict == runner.VerdictFailed

	return isOneMachine && isPlainRun && hasFailed &&
		slices.ContainsFunc(r.Findings, func(result Result) bool { return result.isOnNoCandidate && result.isNotWaived() })
}

// writeTrial writes the facts, the headline of each entry, the verdict, and the command for the demo. It leaves out the
// fixes, the premises and the limits of the verdict, because they prepare an installation that cannot take place.
func writeTrial(w io.Writer, report Report, term terminal.Terminal) error {
	report.Run.Premises = nil
	page := newTerminalPage(report, term)

	page.drawHeader(report)
	page.drawNotes()
	page.WriteNewline()
	page.drawFactLines(xslices.Filter(report.factLines(), func(line factLine) bool { return line.State != stateAffected }))

	for _, section := range report.overview().sections {
		page.drawHeading(strings.ToUpper(section.title))
		for _, entry := range section.entries {
			page.drawMarked(headlineIndent, page.summarizeEntry(entry), numberSpan(entry), spaced(StatusSymbol(entry.status)))
		}
	}

	page.WriteNewline()
	page.drawVerdictLine(report)
	page.WriteNewline()
	page.WriteParagraph(0, 0, plainSpan("Carbonio cannot be installed here. Add --verbose for the full report."))
	page.drawDemoCommand(report)

	_, err := w.Write(page.Bytes())
	return err
}

// drawDemoCommand draws the command for the demo. A program that has just been built is not on the PATH, so the command
// starts it as the user did.
func (p *terminalPage) drawDemoCommand(report Report) {
	program := cmp.Or(report.options.Invocation.Program, "carbonio-check")

	p.WriteParagraph(0, 0, plainSpan("To see the report for a simulated Carbonio server, run:"))
	p.drawLines(2, fixtext.Block{Kind: fixtext.Run, Lines: []string{program + " " + demoArguments}})
}
