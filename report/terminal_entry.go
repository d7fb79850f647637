package report

// This file draws one problem for a terminal. Every problem has the same form: what is wrong, the evidence, why it
// matters, and the fix.

import (
	"fmt"
	"maps"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/english"
	"carbonio-check/report/terminal"
)

// drawSection draws the section's title and all of its entries.
func (p *terminalPage) drawSection(title string, entries []*problemEntry) {
	if len(entries) == 0 {
		return
	}
	p.drawHeading(strings.ToUpper(title))

	for i, entry := range entries {
		if i > 0 {
			p.WriteNewline()
		}
		p.drawEntry(entry)
	}
}

// drawEntry draws a problem with its targets, evidence and fix.
func (p *terminalPage) drawEntry(entry *problemEntry) {
	if !p.isVerbose && entry.resultCount() > maxNamesInList && entry.hasSingleCheck() {
		summarized := summarizeLocalFaults(entry.lines)
		p.hasOmissions = p.hasOmissions || len(summarized) < len(entry.lines)
		entry = entry.withLines(summarized)
	}

	first := entry.lines[0]
	symbol := statusSymbol(entry.status)
	switch {
	case len(entry.lines) == 1:
		p.WriteParagraph(2, 6, symbol, boldSpan(" "+first.check), plainSpan("  "+p.lineText(first)))

	case entry.hasSingleCheck():
		p.WriteParagraph(2, 6, symbol, boldSpan(" "+first.check))
		p.drawEntryLines(entry, p.lineText)

	case entry.isOutage():
		p.drawOutagesWithOneCause(entry)

	default: // The entry covers several checks that are unknown for the same reason, so that reason is the heading.
		p.WriteParagraph(2, 6, symbol, plainSpan(" "+first.message))
		p.drawEntryLines(entry, func(line *entryLine) string {
			return line.check + "  " + p.lineText(line.withTargetsOnly(p.limit(maxNamesInList)))
		})
	}

	p.drawRows(6, p.entryRows(entry))
	if p.isVerbose {
		p.drawRelatedInFull(entry)
	}
}

// drawRelatedInFull draws the evidence and the fix of each related line, in case the entry's own fix is not enough.
func (p *terminalPage) drawRelatedInFull(entry *problemEntry) {
	for _, line := range entry.related {
		rows := allEvidenceRows(line.evidence)
		if line.relation != relationCause && line.results[0].CausedBy == nil {
			rows = append(rows, p.fixRows(p.distinctRemedies(line.results))...)
		}

		// The entry has only the targets of the lines with the same error.
		if len(rows) > 0 || line.relation == relationSameError {
			p.WriteParagraph(6, 10, statusSymbol(line.results[0].Status), dimSpan(" "+line.check+"  "+p.lineText(line.entryLine)))
			p.drawRows(10, rows)
		}
	}
}

// drawOutagesWithOneCause draws the outages of several checks below one mark. Only a verbose page has their evidence.
func (p *terminalPage) drawOutagesWithOneCause(entry *problemEntry) {
	shared := entry.sharedEvidence()
	indent, mark := 2, statusSymbol(checks.Fail)

	for _, line := range entry.lines {
		p.WriteParagraph(indent, 6, mark, boldSpan(" "+line.check), plainSpan("  "+p.lineText(line)))
		indent, mark = 3, plainSpan("")
		if p.isVerbose {
			p.drawRows(6, allEvidenceRows(evidenceExcept(line.evidence, shared)))
		}
	}
}

func (p *terminalPage) lineText(line *entryLine) string {
	return p.describeLine(line, p.limit(maxNamesInList))
}

// drawEntryLines draws the messages of an entry that has more than one.
// If there are only a few, each shows its own evidence.
func (p *terminalPage) drawEntryLines(entry *problemEntry, describe func(*entryLine) string) {
	shared := entry.sharedEvidence()
	for i, line := range entry.lines {
		if i == p.limit(maxItemsPerEntry) {
			p.drawOmittedCount(6, len(entry.lines)-i)
			return
		}

		p.WriteParagraph(6, 8, plainSpan(describe(line)))
		if p.isVerbose || len(entry.lines) <= maxDetailedItems {
			p.drawRows(8, foundAndExpectedRows(evidenceExcept(line.evidence, shared)))
		}
	}
}

// entryRows returns the rows below the heading of an entry.
// The fix comes last, so that no other text is pasted along with it.
func (p *terminalPage) entryRows(entry *problemEntry) []detailRow {
	evidence := maps.Clone(entry.sharedEvidence())
	if entry.isConsequence() {
		delete(evidence, evidenceCauses)
	}

	var rows []detailRow
	for _, cause := range entry.rootCauses {
		rows = append(rows, detailRow{label: "cause", text: cause})
	}

	if entry.headline().Status != checks.Unknown || p.isVerbose {
		rows = append(rows, allEvidenceRows(evidence)...)
	} else {
		rows = append(rows, foundAndExpectedRows(evidence)...)
	}

	if row, ok := entry.errorLinesRow(); ok && !p.hidesErrorLines {
		rows = append(rows, row)
	}
	rows = append(rows, p.limitRows(p.relatedRows(entry, p.limit(maxNamesInList)))...)

	if why := entry.whyItMatters(); why != "" {
		rows = append(rows, detailRow{label: "why", text: why})
	}
	for _, risk := range p.describeRisks(entry) {
		rows = append(rows, detailRow{label: "risk", text: risk})
	}
	if blocked := entry.describeBlockedChecks(p.limit(maxPreviewItems)); blocked != "" {
		rows = append(rows, detailRow{label: "blocks", text: blocked})
	}

	remedies := p.shownEdits.showOnce(entry.headline().Check, p.remediesOfEntry(entry))
	return append(rows, p.fixRows(remedies)...)
}

// limitRows returns as many of the rows as an entry may have, and then counts the rest.
func (p *terminalPage) limitRows(rows []detailRow) []detailRow {
	limit := p.limit(maxItemsPerEntry)
	if len(rows) <= limit {
		return rows
	}

	p.hasOmissions = true
	return append(rows[:limit], detailRow{text: english.AndMore(len(rows) - limit), style: terminal.StyleDim})
}

// fixRows returns the rows that show a problem's remedies. A remedy is never cut short, because running half of it may
// do harm.
func (p *terminalPage) fixRows(remedies []checks.Remedy) []detailRow {
	if len(remedies) == 0 {
		return nil
	}

	shown := min(len(remedies), p.limit(maxItemsPerEntry))
	rows := remedyRows(remedies[:shown]...)
	if omitted := len(remedies) - shown; omitted > 0 {
		p.hasOmissions = true
		rows = append(rows, detailRow{text: fmt.Sprintf("# and %d more", omitted), style: terminal.StyleDim})
	}

	rows[0].label = "fix"
	return rows
}

// drawRows draws the rows in two aligned columns, for their labels and their texts.
func (p *terminalPage) drawRows(indent int, rows []detailRow) {
	const minLabelWidth, maxLabelWidth, gap = len("expected"), 24, 2

	labelWidth := minLabelWidth
	for _, row := range rows {
		labelWidth = min(max(labelWidth, p.TextWidth(row.label)), maxLabelWidth)
	}
	textColumn := indent + labelWidth + gap

	for _, row := range rows {
		label := row.label
		for _, line := range p.splitRow(row, p.Width()-textColumn) {
			padding := strings.Repeat(" ", max(labelWidth-p.TextWidth(label), 0)+gap)
			text := terminal.Span{Text: padding + line, Style: row.style}

			if row.isVerbatim || row.isComment {
				p.WriteLine(indent, dimSpan(label), text)
			} else {
				p.WriteParagraph(indent, textColumn, dimSpan(label), text)
			}
			label = "" // Only the first line of a row shows the label.
		}
	}
}

// splitRow returns the lines of a row. It wraps a comment to the given width and starts each line with "#",
// so that no part of the comment can be pasted as a command.
func (p *terminalPage) splitRow(row detailRow, width int) []string {
	if !row.isComment {
		return strings.Split(row.text, "\n")
	}

	lines := []string{"#"}
	for _, word := range terminal.Words(strings.TrimPrefix(row.text, "#")) {
		if current := lines[len(lines)-1]; current != "#" && p.TextWidth(current+" "+word) > width {
			lines = append(lines, "#")
		}
		lines[len(lines)-1] += " " + word
	}
	return lines
}
