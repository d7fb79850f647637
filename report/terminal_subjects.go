package report

// This file draws the subjects, each with its mark.

import (
	"slices"
	"strings"

	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

// drawSubjects draws the lines of facts, and a grid of the other subjects, each with its state.
// A verbose page also names the subjects that do not apply.
func (p *terminalPage) drawSubjects(overview *overview, lines []factLine) {
	if slices.ContainsFunc(overview.screenSubjects, (*resultTotals).Applies) {
		p.WriteNewline()
	}
	p.drawFactLines(lines)

	others := xslices.Filter(overview.screenSubjects, func(subject *resultTotals) bool {
		return !slices.ContainsFunc(lines, func(line factLine) bool { return line.Subject == subject.Name })
	})
	if p.focusesOnProblems {
		p.drawTroubledSubjects(overview, others)
		return
	}

	var cells [][]terminal.Span
	var inapplicable []string
	for _, subject := range others {
		if state := subject.ShownState(); state == stateInapplicable {
			inapplicable = append(inapplicable, subject.Name)
		} else {
			cells = append(cells, []terminal.Span{state.symbol(), plainSpan(" " + subject.Name)})
		}
	}

	if len(cells) > 0 {
		p.WriteGrid(2, cells)
	}
	if overview.hasAffectedSubject() {
		p.WriteParagraph(2, 4, dimSpan("("+affectedSymbol+" = affected by another problem)"))
	}
	if len(inapplicable) > 0 && p.isVerbose {
		p.WriteParagraph(2, 4, dimSpan("– not applicable or not configured: "+strings.Join(inapplicable, ", ")))
	}
}

// drawTroubledSubjects draws the subjects that have not passed as running text, and counts the others if they are many.
func (p *terminalPage) drawTroubledSubjects(overview *overview, subjects []*resultTotals) {
	passed := xslices.Filter(subjects, func(subject *resultTotals) bool { return subject.ShownState() == statePassed })
	countsPassed := len(passed) > maxNamesInSummary

	var spans []terminal.Span
	add := func(state subjectState, text string) {
		symbol := state.symbol()
		spans = append(spans, terminal.Span{Text: "  " + symbol.Text + " " + text, Style: symbol.Style, Whole: true})
	}
	for _, subject := range subjects {
		if state := subject.ShownState(); state != stateInapplicable && (state != statePassed || !countsPassed) {
			add(state, subject.Name)
		}
	}

	if countsPassed {
		add(statePassed, english.Count(len(passed), "other"))
	}
	if overview.hasAffectedSubject() {
		spans = append(spans, terminal.Span{Text: "  (" + affectedSymbol + " = affected)", Style: terminal.StyleDim, Whole: true})
	}
	if len(spans) > 0 {
		p.WriteParagraph(0, 2, spans...)
	}
}

// drawFactLines draws each subject's mark and name, and its facts in a column.
func (p *terminalPage) drawFactLines(lines []factLine) {
	nameWidth := 0
	for _, line := range lines {
		nameWidth = max(nameWidth, len(line.Subject))
	}

	for _, line := range lines {
		spans := []terminal.Span{line.State.symbol(), plainSpan(" " + line.Subject)}

		// A short fact, such as "can lose 1", stays on one row.
		gap := strings.Repeat(" ", nameWidth-len(line.Subject)+2)
		for fact := range strings.SplitAfterSeq(line.Facts, ", ") {
			spans = append(spans, terminal.Span{Text: gap + strings.TrimSpace(fact), Whole: len(fact) < p.Width()/2})
			gap = " "
		}
		if line.Pointer != "" {
			spans = append(spans, terminal.Span{Text: " " + line.Pointer, Whole: true})
		}
		p.WriteParagraph(2, min(len("  x ")+nameWidth+2, p.Width()/4), spans...)
	}
}
