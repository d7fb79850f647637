package report

// This file draws the header of a terminal report: what was checked, on which premises, and the notes on the run.

import (
	"fmt"
	"slices"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

// drawHeader draws the version of carbonio-check, the node on which it ran, and the facts about the run.
func (p *terminalPage) drawHeader(report Report) {
	title := "carbonio-check " + p.run.Tool
	switch {
	case p.run.isRemote():
		title += "  remote run"
	case len(p.run.Vantages) == 1:
		title += "  " + p.run.Vantages[0].Node
	}
	p.WriteParagraph(0, 2, boldSpan(title))

	rows := p.headerRowsOnScreen(report)
	width := 0
	for _, row := range rows {
		width = max(width, len(row.Label)+len("  "))
	}

	for _, row := range rows {
		label := terminal.Span{Text: fmt.Sprintf("%-*s", width, row.Label), Style: terminal.StyleDim, Whole: true}
		if row.Label == labelConfig { // A long path would start a line of its own.
			p.WriteLine(2, label, plainSpan(row.Value))
		} else {
			p.WriteParagraph(2, min(2+width, p.Width()*2/5), label, plainSpan(row.Value))
		}
	}
}

// headerRowsOnScreen returns the rows of the header. Beside problems it leaves out the unknown premises, and during an
// outage all premises, unless a problem rests on them.
func (p *terminalPage) headerRowsOnScreen(report Report) []headerRow {
	rows := headerRows(report)
	if !p.focusesOnProblems {
		return rows
	}

	restsOnPremises := func(result Result) bool { return result.hasPremises && result.IsProblem() }
	showsPremises := report.overview().counts.outages == 0 || slices.ContainsFunc(report.Findings, restsOnPremises)
	return xslices.Filter(rows, func(row headerRow) bool { return !row.isPremise || showsPremises && !row.isUnknown })
}

func (p *terminalPage) drawNotes() {
	notes := p.run.Notes
	if skips := p.run.SkipNotes; len(skips) > 1 && !p.isVerbose {
		notes = xslices.Filter(notes, func(note string) bool { return !slices.Contains(skips, note) })
		p.drawNote(fmt.Sprintf("the configuration skips %d checks or subjects; --verbose shows why", len(skips)))
	}

	for i, note := range notes {
		if i == p.limit(maxNamesInList) {
			p.drawOmittedCount(2, len(notes)-i)
			return
		}
		p.drawNote(note)
	}
}

func (p *terminalPage) drawNote(note string) {
	p.WriteParagraph(2, 4, terminal.Span{Text: "note:", Style: terminal.StyleYellow}, plainSpan(" "+note))
}
