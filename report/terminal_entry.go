package report

// This file draws one problem for a terminal. Every problem has the same form: what is wrong, the evidence that the
// message lacks, why it matters, and the fix.

import (
	"fmt"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

const (
	// entryIndent is the column of an entry's text, to the right of its number.
	entryIndent = 4
	// labelWidth fits the usual labels with their gap. A longer one pushes its text to the right.
	labelWidth = len("found ")
	// maxShortWarningRows is the height of a warning that stands beside problems.
	maxShortWarningRows = 2
)

// drawSection draws the section's title and all of its entries.
func (p *terminalPage) drawSection(title string, entries []*problemEntry) {
	if len(entries) == 0 {
		return
	}

	// The steps of a checklist share their check, which a reader needs to skip or waive them.
	var sharedCheck terminal.Span
	if xslices.All(entries, (*problemEntry).isUpgradeStep) {
		sharedCheck = dimSpan("  " + entries[0].lines[0].check)
	}
	p.drawHeading(strings.ToUpper(title), sharedCheck)

	for i, entry := range entries {
		if entry.number == 1 {
			p.firstEntryRow = p.RowCount(p.Width())
		}

		switch {
		case entry.isUpgradeStep():
			p.drawUpgradeStep(entry)
		case entry.status == checks.Warn && p.focusesOnProblems:
			p.drawClipped(maxShortWarningRows, entryIndent, p.summarizeEntry(entry),
				numberSpan(entry), spaced(statusSymbol(entry.status)), boldSpan(" "+entry.lines[0].check+" "))
		default:
			if i > 0 && p.isVerbose {
				p.WriteNewline()
			}
			p.drawEntry(entry)
		}
	}
}

// numberSpan returns the number by which the ending refers to the entry.
func numberSpan(entry *problemEntry) terminal.Span {
	return boldSpan(fmt.Sprintf("%2d.", entry.number))
}

// drawUpgradeStep draws an item of the upgrade's checklist. All steps matter for the same reason, so none repeats it.
func (p *terminalPage) drawUpgradeStep(entry *problemEntry) {
	danger := terminal.Span{Text: " " + entry.dangerMark(), Style: terminal.StyleRed}
	p.WriteParagraph(0, entryIndent, numberSpan(entry), danger, plainSpan(" "+p.lineText(entry.lines[0])))
	for _, line := range entry.lines[1:] {
		p.WriteParagraph(entryIndent, entryIndent, plainSpan(p.lineText(line)))
	}
	p.drawFix(entryIndent, "[ ]", p.remediesOnScreen(entry))
}

// drawEntry draws a problem with its targets, evidence and fix.
func (p *terminalPage) drawEntry(entry *problemEntry) {
	if !p.isVerbose && entry.resultCount() > maxNamesInList && entry.hasSingleCheck() {
		entry = entry.withLines(summarizeLocalFaults(entry.lines))
	}

	first := entry.lines[0]
	drawHeadline := func(spans ...terminal.Span) {
		mark := []terminal.Span{numberSpan(entry), spaced(statusSymbol(entry.status))}
		p.WriteParagraph(0, entryIndent, append(mark, spans...)...)
	}

	switch {
	case len(entry.lines) == 1:
		drawHeadline(boldSpan(" "+first.check), plainSpan("  "+p.lineText(first)))

	case entry.hasSingleCheck():
		drawHeadline(boldSpan(" " + first.check))
		p.drawEntryLines(entry, p.lineText)

	case entry.isOutage():
		drawHeadline(plainSpan(" outages with one cause"))
		p.drawEntryLines(entry, func(line *entryLine) string { return line.check + "  " + p.lineText(line) })

	default: // The entry covers several checks that are unknown for the same reason, so that reason is the heading.
		drawHeadline(plainSpan(" " + p.summarizeEntry(entry)))
		if p.isVerbose {
			p.drawEntryLines(entry, func(line *entryLine) string {
				return line.check + "  " + p.lineText(line.withTargetsOnly(len(line.targets)))
			})
		}
	}

	p.drawRows(entryIndent, p.detailRows(entry))
	p.drawFix(entryIndent, "fix", p.shownEdits.showOnce(entry.number, p.remediesOnScreen(entry)))
	if p.isVerbose {
		p.drawRelatedInFull(entry)
	}
}

// drawRelatedInFull draws the evidence and the fix of each related line, in case the entry's own fix is not enough.
func (p *terminalPage) drawRelatedInFull(entry *problemEntry) {
	const indent = entryIndent + 2

	for _, line := range entry.related {
		var remedies []checks.Remedy
		if line.relation != incident.Cause && line.results[0].CausedBy == nil {
			remedies = p.distinctRemedies(line.results)
		}

		// The entry has only the targets of the lines with the same error.
		if len(line.evidence) > 0 || len(remedies) > 0 || line.relation == incident.SameError {
			p.WriteParagraph(entryIndent, indent,
				statusSymbol(line.results[0].Status), dimSpan(" "+line.check+"  "+p.lineText(line.entryLine)))
			p.drawRows(indent, allEvidenceRows(line.evidence))
			p.drawFix(indent, "fix", remedies)
		}
	}
}

func (p *terminalPage) lineText(line *entryLine) string {
	return p.describeLine(line, p.limit(maxNamesInList))
}

// drawEntryLines draws the messages of an entry that has more than one.
// If there are only a few, each shows its own evidence.
func (p *terminalPage) drawEntryLines(entry *problemEntry, describe func(*entryLine) string) {
	const indent = entryIndent + 2

	shared := entry.sharedEvidence()
	for i, line := range entry.lines {
		if i == p.limit(maxItemsPerEntry) {
			p.drawOmittedCount(entryIndent, len(entry.lines)-i)
			return
		}

		p.WriteParagraph(entryIndent, indent, plainSpan(describe(line)))
		own := evidenceExcept(line.evidence, shared)
		switch {
		case p.isVerbose:
			p.drawRows(indent, allEvidenceRows(own))
		case len(entry.lines) <= maxDetailedItems:
			p.drawRows(indent, foundAndExpectedRows(withoutRepeatedValues(own, describe(line))))
		}
	}
}

// labelSpan returns the label with the spaces that align the text after it.
func labelSpan(label string) terminal.Span {
	return terminal.Span{Text: fmt.Sprintf("%-*s ", labelWidth-1, label), Style: terminal.StyleDim, Whole: true}
}

// drawRows draws the rows in two columns, for their labels and their texts. Short values share a line.
func (p *terminalPage) drawRows(indent int, rows []detailRow) {
	for len(rows) > 0 {
		row := rows[0]
		rows = rows[1:]
		if !row.isVerbatim {
			p.drawLabelled(indent, row.label, plainSpan(row.text))
			continue
		}

		label := labelSpan(row.label)
		spans := []terminal.Span{label, plainSpan(strings.ReplaceAll(row.text, "\n", "\n"+strings.Repeat(" ", indent+len(label.Text))))}
		for text := label.Text + row.text; len(rows) > 0 && rows[0].isVerbatim; rows = rows[1:] {
			separator := "; " + rows[0].label + " "
			if text += separator + rows[0].text; strings.Contains(text, "\n") || indent+p.TextWidth(text) > p.Width() {
				break
			}
			spans = append(spans, dimSpan(separator), plainSpan(rows[0].text))
		}
		p.WriteLine(indent, spans...)
	}
}

// drawLabelled draws a paragraph to the right of a label, which may be empty.
func (p *terminalPage) drawLabelled(indent int, label string, spans ...terminal.Span) {
	if label == "" {
		p.WriteParagraph(indent+labelWidth, indent+labelWidth, spans...)
		return
	}
	p.WriteParagraph(indent, indent+labelWidth, append([]terminal.Span{labelSpan(label)}, spans...)...)
}

// drawFix draws a problem's remedies. A remedy is never cut short, because running half of it may do harm.
func (p *terminalPage) drawFix(indent int, label string, remedies []checks.Remedy) {
	shown := min(len(remedies), p.limit(maxItemsPerEntry))
	for _, block := range p.arrangeFix(remedies[:shown]) {
		p.drawFixBlock(indent, label, block)
		label = ""
	}

	if omitted := len(remedies) - shown; omitted > 0 {
		p.drawOmittedCount(indent+labelWidth, omitted)
	}
}

// drawFixBlock draws wrapped prose, and below it commands that have their lines to themselves.
func (p *terminalPage) drawFixBlock(indent int, label string, block fixtext.Block) {
	paragraphs := strings.Split(block.Prose, "\n")
	for i, paragraph := range paragraphs {
		var introduction terminal.Span
		if i == len(paragraphs)-1 {
			introduction = boldSpan(block.Label())
			introduction.Whole = len(introduction.Text) <= p.Width()/3
		}
		if paragraph != "" {
			introduction = spaced(introduction)
		}

		if label+paragraph+introduction.Text != "" {
			p.drawLabelled(indent, label, plainSpan(paragraph), introduction)
		}
		label = ""
	}

	commandIndent := 0
	if block.CanBeIndented() {
		commandIndent = indent + labelWidth + 2
	}
	if block.Kind == fixtext.Edits {
		p.drawEdits(commandIndent, block.Lines)
		return
	}

	p.hasCommands = p.hasCommands || block.HasCommands()
	p.drawLines(commandIndent, block)
}

// drawLines draws the commands or the text of a block. On a narrow screen, shorter pieces would be no easier to read.
func (p *terminalPage) drawLines(indent int, block fixtext.Block) {
	for _, line := range block.FittedLines(max(p.Width(), terminal.DefaultWidth) - indent) {
		p.WriteLine(indent, commandSpan(line))
	}
}

// drawEdits draws removed lines in red and added ones in green. The rest of a long line stands below it, without a sign.
func (p *terminalPage) drawEdits(indent int, lines []string) {
	const continuationIndent = 4

	for _, line := range lines {
		span := plainSpan(line)
		switch {
		case fixtext.EditLine(line).IsRemoved():
			span.Style = terminal.StyleRed
		case fixtext.EditLine(line).IsAdded():
			span.Style = terminal.StyleGreen
		}
		p.WriteParagraph(indent, indent+continuationIndent, span)
	}
}

// remediesOnScreen returns the entry's remedies. Only a verbose page has their advice on rare cases.
func (p *terminalPage) remediesOnScreen(entry *problemEntry) []checks.Remedy {
	return xslices.Map(p.remediesOfEntry(entry), func(remedy checks.Remedy) checks.Remedy {
		return xslices.Filter(remedy, func(step checks.Step) bool { return !step.IsAside || p.isVerbose })
	})
}
