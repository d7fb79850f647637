package report

// This file chooses how much detail the terminal report shows, so that it fits on one screen.
// The output of --verbose and -o json has everything that is left out.

import (
	"math"

	"carbonio-check/report/terminal"
)

const (
	maxPageWidth     = 120 // in columns; longer lines are hard to read
	maxPageLines     = 60  // the most lines that a report should take without --verbose
	maxLinesPerEntry = 16
	maxFixLines      = 16 // the most lines for the remedies of one problem
)

// unlimited switches off a limit in a detailLevel.
const unlimited = math.MaxInt

// A detailLevel is a set of limits for drawing a report.
type detailLevel struct {
	showEvidence bool
	maxLines     int // the most message lines shown for one problem
	maxNames     int // the most names shown in a list of targets or nodes
	// maxFixLines limits the lines for the remedies of one problem. If it is 0, only the first few problems show a fix.
	maxFixLines int
	maxEntries  int // the most problems shown in one section
	// maxMinorEntries limits how many problems with the status unknown are shown.
	// At the levels of detail that have no room for fixes (maxFixLines is 0), it also limits the warnings.
	maxMinorEntries int
	maxNotes        int // the most notes about the run that are shown
}

// verboseDetail is the level of --verbose, which leaves nothing out.
var verboseDetail = detailLevel{true, unlimited, unlimited, unlimited, unlimited, unlimited, unlimited}

// detailLevels are tried in order until the report fits on a screen.
// The values in each row are in the order of detailLevel's fields.
var detailLevels = []detailLevel{
	{true, maxLinesPerEntry, maxNamesInList, maxFixLines, unlimited, unlimited, unlimited},
	{true, 6, 6, 4, unlimited, 8, 8},
	{false, 3, 4, 4, unlimited, 4, 4},
	{false, 2, 2, 2, unlimited, 2, 2},
	{false, 1, 2, 0, unlimited, 2, 2},
	{false, 1, 2, 0, 12, 2, 2},
	{false, 1, 2, 0, 8, 1, 2},
	{false, 1, 2, 0, 3, 1, 2},
}

func leastDetail() detailLevel { return detailLevels[len(detailLevels)-1] }

// drawPageToFitScreen returns the report drawn at the highest level of detail that fits into maxPageLines. If lines are
// left over, they are used to show the fixes of more problems.
func drawPageToFitScreen(report Report, sections []collapsedSection, term terminal.Terminal) *terminalPage {
	draw := func(detail detailLevel, lineBudget, guaranteedFixes int) *terminalPage {
		page := newTerminalPage(report, term, detail)
		page.lineBudget = lineBudget
		page.guaranteedFixes = guaranteedFixes
		page.drawReport(report, sections)
		return page
	}

	if term.Verbose {
		return draw(verboseDetail, 0, 1)
	}

	for _, detail := range detailLevels {
		page := draw(detail, maxPageLines, 1)
		if page.exceedsLineBudget() {
			continue
		}

		for fixes := 2; page.hasOmissions && page.guaranteedFixes <= 0; fixes++ {
			longer := draw(detail, maxPageLines, fixes)
			if longer.RowCount(longer.Width()) > maxPageLines {
				break
			}
			page = longer
		}
		return page
	}

	return draw(leastDetail(), 0, 1)
}

// drawRecap returns a short page that repeats the verdict and the first problem. It is printed after a long report,
// whose beginning has scrolled off the screen.
func drawRecap(report Report, sections []collapsedSection, term terminal.Terminal) *terminalPage {
	page := newTerminalPage(report, term, leastDetail())
	page.drawVerdictAndFirstEntry(report, sections)
	if page.fitsOn(term) {
		return page
	}

	// The recap is too tall, so draw it again without the fix, which would push the verdict off the screen.
	page = newTerminalPage(report, term, leastDetail())
	page.guaranteedFixes = 0
	if page.drawVerdictAndFirstEntry(report, sections) {
		page.drawRows(6, []detailRow{{label: "fix", text: "see above", style: terminal.StyleDim}})
	}
	return page
}
