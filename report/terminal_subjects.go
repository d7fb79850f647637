package report

// This file draws the subjects, each with its mark.

import (
	"slices"
	"strings"

	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

// maxRowsWithFacts is the most rows that a subject's problems and facts may take together.
const maxRowsWithFacts = 2

// drawSubjects draws the lines, and then the other subjects, which have all passed.
// A verbose page also names the subjects that do not apply.
func (p *terminalPage) drawSubjects(overview *overview, lines []factLine) {
	if slices.ContainsFunc(overview.screenSubjects, (*resultTotals).Applies) {
		p.WriteNewline()
	}
	p.drawFactLines(lines)

	switch passed := overview.subjectsWithoutLine(lines); {
	case p.focusesOnProblems && len(passed) > maxNamesInSummary:
		p.WriteParagraph(2, 4, statePassed.symbol(), plainSpan(" "+english.Count(len(passed), "other")))
	case len(passed) > 0:
		p.WriteGrid(2, xslices.Map(passed, func(name string) []terminal.Span {
			return []terminal.Span{statePassed.symbol(), plainSpan(" " + name)}
		}))
	}

	inapplicable := xslices.Filter(overview.screenSubjects, func(subject *resultTotals) bool { return !subject.Applies() })
	if len(inapplicable) > 0 && p.isVerbose {
		names := xslices.Map(inapplicable, func(subject *resultTotals) string { return subject.Name })
		p.WriteParagraph(2, 4, dimSpan("– not applicable or not configured: "+strings.Join(names, ", ")))
	}
}

// withoutFacts returns the lines that have problems, with nothing but those.
func withoutFacts(lines []factLine) []factLine {
	return xslices.Map(xslices.Filter(lines, func(line factLine) bool { return len(line.Problems) > 0 }), func(line factLine) factLine {
		line.Facts = ""
		return line
	})
}

// drawFactLines draws each subject's mark and name, and its problems and facts in a column.
func (p *terminalPage) drawFactLines(lines []factLine) {
	nameWidth := 0
	for _, line := range lines {
		nameWidth = max(nameWidth, len(line.Subject))
	}
	for _, line := range lines {
		p.drawFactLine(line, nameWidth)
	}
}

// drawFactLine draws the facts after the problems only if they fit whole on that row or the next, because a part of them could
// mislead. A user who has asked for the subject always gets them.
func (p *terminalPage) drawFactLine(line factLine, nameWidth int) {
	indent := min(len("  x ")+nameWidth+2, p.Width()/4)
	draw := func(canvas *terminal.Canvas, texts ...[]terminal.Span) {
		spans := slices.Concat(texts...)
		spans[0].Text = strings.Repeat(" ", nameWidth-len(line.Subject)+1) + spans[0].Text
		canvas.WriteParagraph(2, indent, slices.Insert(spans, 0, line.State.symbol(), plainSpan(" "+line.Subject))...)
	}

	var problems []terminal.Span
	for i, problem := range line.Problems {
		if i > 0 {
			problems[len(problems)-1].Text += ";"
		}
		problems = append(problems, p.phraseSpans(terminal.StyleNormal, problem.Words, problem.Pointer())...)
	}
	if len(problems) == 0 || line.Facts == "" {
		draw(p.Canvas, problems, p.phraseSpans(terminal.StyleNormal, strings.SplitAfter(line.Facts, ", ")...))
		return
	}

	facts := []terminal.Span{{Text: " " + factsSeparator + " " + line.Facts, Style: terminal.StyleDim, Whole: true}}
	draft := terminal.NewCanvas(p.term)
	draw(draft, problems, facts)

	switch {
	case draft.RowCount(p.Width()) <= maxRowsWithFacts:
		draw(p.Canvas, problems, facts)
	case p.isVerbose, slices.Contains(p.typedNames, line.Subject):
		draw(p.Canvas, problems, p.phraseSpans(terminal.StyleDim, strings.SplitAfter(facts[0].Text, ", ")...))
	default:
		draw(p.Canvas, problems)
	}
}

// phraseSpans returns a span for each phrase, after a space. A short one, such as "can lose 1", stays on one row.
func (p *terminalPage) phraseSpans(style terminal.Style, phrases ...string) []terminal.Span {
	var spans []terminal.Span
	for _, phrase := range phrases {
		if phrase != "" {
			spans = append(spans, terminal.Span{Text: " " + strings.TrimSpace(phrase), Style: style, Whole: len(phrase) < p.Width()/2})
		}
	}
	return spans
}
