package report

// This file draws one problem for a terminal. Every problem has the same form: what is wrong, the evidence that the
// message lacks, why it matters, and the fix.

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/diagnosis/preinstall"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

const (
	// entryIndent is the column of an entry's symbol and labels, and headlineIndent that of its headline.
	entryIndent    = len(" 1. ")
	headlineIndent = entryIndent + len("x ")
	// labelWidth fits the usual labels with their gap. A longer one pushes its text to the right.
	labelWidth = len(labelExpected + " ")
)

// An entryPlace says where an entry stands on a page, as offsets into the page's bytes.
type entryPlace struct{ start, fixStart, end int }

// drawSection draws the section's title and all of its entries.
func (p *terminalPage) drawSection(title string, entries []*problemEntry) {
	if len(entries) == 0 {
		return
	}

	// The steps of a checklist share their check, which a reader needs to skip or waive them.
	var sharedCheck terminal.Span
	if xslices.All(entries, (*problemEntry).isUpgradeStep) {
		sharedCheck = checkSpan(title, entries[0].lines[0].check)
	}
	p.drawHeading(strings.ToUpper(title), sharedCheck)

	for i, entry := range entries {
		if i > 0 {
			p.WriteNewline()
		}

		place := entryPlace{start: len(p.Bytes())}
		if entry.isUpgradeStep() {
			place.fixStart = p.drawUpgradeStep(entry)
		} else {
			place.fixStart = p.drawEntry(entry)
		}
		place.end = len(p.Bytes())

		if entry.omittedHead == nil {
			p.entryPlaces[entry.number] = place
		}
	}
}

// numberSpan returns the number by which the ending refers to the entry.
func numberSpan(entry *problemEntry) terminal.Span {
	return boldSpan(fmt.Sprintf("%2d.", entry.number))
}

// checkSpan returns the ID of a check as it follows a text. It is empty if the text names the check.
func checkSpan(text, check string) terminal.Span { return dimSpan(checkTag(text, check)) }

// drawUpgradeStep draws an item of the upgrade's checklist. All steps matter for the same reason, so none repeats it.
// It returns the offset of the fix.
func (p *terminalPage) drawUpgradeStep(entry *problemEntry) (fixStart int) {
	danger := terminal.Span{Text: " " + entry.dangerMark(), Style: terminal.StyleRed}
	p.WriteParagraph(0, entryIndent, numberSpan(entry), danger, boldSpan(" "+p.lineText(entry.lines[0])))
	for _, line := range entry.lines[1:] {
		p.WriteParagraph(entryIndent, entryIndent, boldSpan(p.lineText(line)))
	}

	fixStart = len(p.Bytes())
	p.drawFix("[ ]", p.remediesOnScreen(entry))
	return fixStart
}

// drawEntry draws a problem with its targets, evidence and fix. A warning that stands beside problems has only its
// messages, unless it stops an installation. It returns the offset of the fix.
func (p *terminalPage) drawEntry(entry *problemEntry) (fixStart int) {
	isShort := entry.status == checks.Warn && p.focusesOnProblems && !p.stopsInstallation(entry)
	if !p.isVerbose && entry.hasSingleCheck() && (isShort || entry.resultCount() > maxNamesInList) {
		entry = entry.withLines(summarizeLocalFaults(entry.lines))
	}

	if entry.hasSingleCheck() || entry.isOutage() {
		p.drawMessages(entry, isShort)
	} else {
		p.drawUndecidedChecks(entry)
	}
	if isShort {
		p.hidesFixesOfWarnings = true
		return len(p.Bytes())
	}

	p.drawRows(entryIndent, entry.keepLinesWhole(p.detailRows(entry)))

	fixStart = len(p.Bytes())
	p.drawFixOnce(entry)
	if p.isVerbose {
		p.drawRelatedInFull(entry)
	}
	return fixStart
}

// drawFixOnce draws the entry's fix, and refers to the earlier entries for the steps that they have.
func (p *terminalPage) drawFixOnce(entry *problemEntry) {
	if p.repeatsFixes {
		p.drawFix(labelFix, p.remediesOnScreen(entry))
		return
	}

	blocks, omitted := p.printedFixes.arrangeOnce(p.describer, entry.number, p.remediesOnScreen(entry), p.limit(maxItemsPerEntry))
	p.drawFixBlocks(labelFix, blocks)
	if omitted > 0 {
		p.drawOmittedCount(entryIndent+labelWidth, omitted)
	}
}

// stopsInstallation reports whether a line below the verdict says that a way of installing will fail because of the entry.
func (p *terminalPage) stopsInstallation(entry *problemEntry) bool {
	return slices.ContainsFunc(p.run.FailingMethods, func(failing preinstall.FailingMethod) bool {
		return slices.ContainsFunc(entry.allResults(), func(result Result) bool { return slices.Contains(failing.Checks, result.Check) })
	})
}

// drawMessages draws the entry's headline, and below it the messages of the same kind.
// If there are only a few, each shows its own evidence.
func (p *terminalPage) drawMessages(entry *problemEntry, isShort bool) {
	headlineSpan := boldSpan
	if isShort {
		headlineSpan = plainSpan
	}

	shared := entry.sharedEvidence()
	for i, line := range entry.lines {
		if i == p.limit(maxItemsPerEntry) {
			p.drawOmittedCount(headlineIndent, len(entry.lines)-i)
			return
		}

		maxNames := p.limit(maxNamesInList)
		sentence := p.sentence(line, maxNames)
		spans := []terminal.Span{StatusSymbol(entry.status), headlineSpan(" " + sentence + p.witnessSuffix(line, maxNames))}
		if i == 0 || line.check != entry.lines[i-1].check {
			spans = append(spans, checkSpan(sentence, line.check))
		}

		if i == 0 {
			spans[0] = spaced(spans[0])
			p.WriteParagraph(0, headlineIndent, slices.Insert(spans, 0, numberSpan(entry))...)
		} else {
			p.WriteParagraph(entryIndent, headlineIndent, spans...)
		}

		own := evidenceExcept(line.evidence, shared)
		switch {
		case p.isVerbose:
			p.drawRows(entryIndent, entry.keepLinesWhole(allEvidenceRows(own)))
		case len(entry.lines) <= maxDetailedItems && !isShort:
			p.drawRows(entryIndent, entry.keepLinesWhole(foundAndExpectedRows(withoutRepeatedValues(own, sentence))))
		}
	}
}

// drawUndecidedChecks draws the heading of several checks that are unknown for the same reason. A verbose page lists them.
func (p *terminalPage) drawUndecidedChecks(entry *problemEntry) {
	p.WriteParagraph(0, headlineIndent, numberSpan(entry), spaced(StatusSymbol(entry.status)), boldSpan(" "+p.summarizeEntry(entry)))
	if !p.isVerbose {
		return
	}

	shared := entry.sharedEvidence()
	for _, line := range entry.lines {
		text := p.listCheckedTargets(line, p.limit(maxNamesInList))
		if entry.isTooBusy { // The heading does not have the line's own words.
			text += ": " + line.message
		}

		p.WriteParagraph(headlineIndent, headlineIndent+2, plainSpan(line.check+"  "+text))
		p.drawRows(headlineIndent+2, allEvidenceRows(evidenceExcept(line.evidence, shared)))
	}
}

// drawRelatedInFull draws the evidence and the fix of each related line, in case the entry's own fix is not enough.
func (p *terminalPage) drawRelatedInFull(entry *problemEntry) {
	for _, line := range entry.related {
		var remedies []checks.Remedy
		if line.relation != incident.Cause && line.results[0].CausedBy == nil {
			remedies = p.distinctRemedies(line.results)
		}

		// The entry has only the targets of the lines with the same error.
		if len(line.evidence) > 0 || len(remedies) > 0 || line.relation == incident.SameError {
			p.drawDimLine(line.results[0].Status, line.entryLine)
			p.drawRows(entryIndent, allEvidenceRows(line.evidence))
			p.drawFix(labelFix, remedies)
		}
	}
}

// drawDimLine draws a problem that needs no attention of its own.
func (p *terminalPage) drawDimLine(status checks.Status, line *entryLine) {
	p.WriteParagraph(entryIndent, headlineIndent, StatusSymbol(status), dimSpan(" "+withCheckTag(p.lineText(line), line.check)))
}

func (p *terminalPage) lineText(line *entryLine) string {
	return p.describeLine(line, p.limit(maxNamesInList))
}

// labelSpan returns the label with the spaces that align the text after it.
func labelSpan(label string) terminal.Span {
	return terminal.Span{Text: fmt.Sprintf("%-*s ", labelWidth-1, label), Style: terminal.StyleDim, Whole: true}
}

// drawRows draws the rows in two columns, for their labels and their texts.
func (p *terminalPage) drawRows(indent int, rows []detailRow) {
	for _, row := range rows {
		label := row.label
		for text := range strings.SplitSeq(row.text, "\n") {
			if row.isWhole {
				p.WriteLine(indent, labelSpan(label), plainSpan(text))
			} else {
				p.drawLabelled(indent, label, plainSpan(text), checkSpan(text, row.check))
			}
			label = ""
		}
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
func (p *terminalPage) drawFix(label string, remedies []checks.Remedy) {
	shown := min(len(remedies), p.limit(maxItemsPerEntry))
	p.drawFixBlocks(label, p.arrangeFix(remedies[:shown]))

	if omitted := len(remedies) - shown; omitted > 0 {
		p.drawOmittedCount(entryIndent+labelWidth, omitted)
	}
}

func (p *terminalPage) drawFixBlocks(label string, blocks []fixtext.Block) {
	for _, block := range blocks {
		p.drawFixBlock(label, block)
		label = ""
	}
}

// drawFixBlock draws wrapped prose, and below it commands that have their lines to themselves.
func (p *terminalPage) drawFixBlock(label string, block fixtext.Block) {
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
			p.drawLabelled(entryIndent, label, plainSpan(paragraph), introduction)
		}
		label = ""
	}

	commandIndent := 0
	if block.CanBeIndented() {
		commandIndent = entryIndent + labelWidth + 2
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

// drawEdits draws removed lines in red and added ones in green. It wraps only remarks.
func (p *terminalPage) drawEdits(indent int, lines []string) {
	for _, line := range lines {
		switch edit := fixtext.EditLine(line); {
		case edit.IsRemark():
			p.WriteParagraph(indent, indent+len("~ "), plainSpan(line))
		case edit.IsRemoved():
			p.WriteLine(indent, terminal.Span{Text: line, Style: terminal.StyleRed})
		case edit.IsAdded():
			p.WriteLine(indent, terminal.Span{Text: line, Style: terminal.StyleGreen})
		default:
			p.WriteLine(indent, plainSpan(line))
		}
	}
}

// remediesOnScreen returns the entry's remedies. Only a verbose page has their advice on rare cases.
func (p *terminalPage) remediesOnScreen(entry *problemEntry) []checks.Remedy {
	return xslices.Map(p.remediesOfEntry(entry), func(remedy checks.Remedy) checks.Remedy {
		return xslices.Filter(remedy, func(step checks.Step) bool { return !step.IsAside || p.isVerbose })
	})
}
