package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/report/terminal"
)

// drawSection draws the section's title and as many of its entries as the level of detail allows.
func (p *terminalPage) drawSection(section collapsedSection) {
	if len(section.entries) == 0 {
		return
	}
	p.drawHeading(strings.ToUpper(section.title))

	maxEntries := p.detail.maxEntries
	if section.status == checks.Unknown || section.status == checks.Warn && p.detail.maxFixLines == 0 {
		maxEntries = min(maxEntries, p.detail.maxMinorEntries)
	}

	for i, entry := range section.entries {
		// Stop early if the page is already too long, because it will be drawn again with less detail.
		if p.exceedsLineBudget() {
			return
		}
		if i == maxEntries {
			p.drawOmittedCount(2, 6, len(section.entries)-i)
			return
		}

		if i > 0 && section.status == checks.Fail && p.detail.showEvidence {
			p.WriteNewline()
		}
		p.drawEntry(section.status, entry)
	}
}

// drawEntry draws a problem with its targets, evidence and fix.
func (p *terminalPage) drawEntry(status checks.Status, entry *problemEntry) {
	if entry.resultCount() > p.detail.maxLines && entry.hasSingleCheck() {
		// The entry is copied before it is shortened, because it is drawn again at other levels of detail.
		summarized := *entry
		summarized.lines = summarizeLocalFaults(entry.lines)
		p.hasOmissions = p.hasOmissions || len(summarized.lines) < len(entry.lines)
		entry = &summarized
	}

	first := entry.lines[0]
	symbol := statusSymbol(status)
	count := resultCountSpan(entry.resultCount())
	switch {
	case len(entry.lines) == 1:
		p.WriteParagraph(2, 6, symbol, boldSpan(" "+first.check), count, plainSpan("  "+p.lineText(first)))

	case entry.hasSingleCheck():
		p.WriteParagraph(2, 6, symbol, boldSpan(" "+first.check), count)
		p.drawEntryLines(entry, p.lineText)

	default: // The entry covers several checks that are unknown for the same reason, so that reason is the heading.
		p.WriteParagraph(2, 6, symbol, plainSpan(" "+first.message), count)
		p.drawEntryLines(entry, func(line *entryLine) string {
			return line.check + "  " + p.lineText(line.withTargetsOnly(p.detail.maxNames))
		})
	}

	p.drawRows(6, p.entryRows(status, entry))
}

// lineText returns the description of a line at the page's level of detail.
func (p *terminalPage) lineText(line *entryLine) string {
	return p.describeLine(line, p.detail.maxNames)
}

// resultCountSpan returns a marker such as "×14" for several results, and an empty span for one.
func resultCountSpan(count int) terminal.Span {
	if count == 1 {
		return terminal.Span{}
	}
	return dimSpan(fmt.Sprintf("  ×%d", count))
}

// drawEntryLines draws the messages of an entry that has more than one.
// If there are only a few, each shows its own evidence.
func (p *terminalPage) drawEntryLines(entry *problemEntry, describe func(*entryLine) string) {
	shared := entry.sharedEvidence()
	for i, line := range entry.lines {
		if i == p.detail.maxLines {
			p.drawOmittedCount(6, 8, len(entry.lines)-i)
			return
		}

		p.WriteParagraph(6, 8, plainSpan(describe(line)))
		if len(entry.lines) <= maxDetailedItems && p.detail.showEvidence {
			p.drawRows(8, gotAndWantRows(evidenceExcept(line.evidence, shared)))
		}
	}
}

// A detailRow is a labelled piece of text below the heading of an entry.
type detailRow struct {
	label, text string
	style       terminal.Style
	isCommand   bool // the text is meant to be pasted, so it is never wrapped
	isComment   bool // the text is advice among commands, so each wrapped line starts with "#"
}

// entryRows returns the rows below the heading of an entry.
// The fix comes last, so that no other text is pasted along with it.
func (p *terminalPage) entryRows(status checks.Status, entry *problemEntry) []detailRow {
	var rows []detailRow
	for _, cause := range entry.rootCauses {
		rows = append(rows, detailRow{label: "cause", text: cause})
	}

	if p.detail.showEvidence {
		evidenceRows := gotAndWantRows
		if status == checks.Fail {
			evidenceRows = allEvidenceRows
		}
		rows = append(rows, evidenceRows(entry.sharedEvidence())...)
	}

	if p.detail.maxFixLines == 0 && p.guaranteedFixes <= 0 {
		p.hasOmissions = true
		return rows
	}

	if entry.blockedResultCount() > 0 {
		label, text, _ := strings.Cut(entry.describeBlockedChecks(), " ")
		rows = append(rows, detailRow{label: label, text: text})
	}
	if !entry.isConsequence() {
		rows = append(rows, p.fixRows(p.distinctRemedies(entry.results()))...)
	}
	return rows
}

// The evidence keys that [checks.Finding.Got], [checks.Finding.Want] and [checks.Finding.WithAnswerSample] set.
const (
	evidenceGot    = "seen"
	evidenceWant   = "want"
	evidenceAnswer = "answer"
)

// gotAndWantRows returns the rows for the observed value and the expected value, as far as they are present.
// An answer that was not understood counts as observed. It is not wrapped, so that it can be pasted into a bug report.
func gotAndWantRows(evidence map[string]string) []detailRow {
	var rows []detailRow
	for _, name := range []string{evidenceGot, evidenceWant, evidenceAnswer} {
		if text, ok := evidence[name]; ok {
			rows = append(rows, detailRow{label: name, text: text, isCommand: name == evidenceAnswer})
		}
	}
	return rows
}

// allEvidenceRows returns the rows of gotAndWantRows, followed by the other evidence sorted by name.
func allEvidenceRows(evidence map[string]string) []detailRow {
	rows := gotAndWantRows(evidence)
	for _, name := range slices.Sorted(maps.Keys(evidence)) {
		if name != evidenceGot && name != evidenceWant && name != evidenceAnswer {
			rows = append(rows, detailRow{label: name, text: evidence[name]})
		}
	}
	return rows
}

// fixRows returns the rows that show a problem's remedies, as many remedies as the level of detail has room for. If
// p.guaranteedFixes is above zero, the first remedy is shown even without room. A remedy is never cut short, because
// running half of a remedy may do harm.
func (p *terminalPage) fixRows(remedies []checks.Remedy) []detailRow {
	if len(remedies) == 0 {
		return nil
	}

	shown := 0
	switch {
	case p.detail.maxFixLines == unlimited:
		shown = len(remedies)
	case p.guaranteedFixes > 0:
		shown = 1
	}
	for shown < len(remedies) && estimateRowsHeight(remedyRows(remedies[:shown+1]...)) <= p.detail.maxFixLines+1 {
		shown++
	}

	rows := remedyRows(remedies[:shown]...)
	omitted := len(remedies) - shown
	switch {
	case shown == 0:
		rows = []detailRow{{text: "see --verbose", style: terminal.StyleDim}}
	case omitted > 0:
		rows = append(rows, detailRow{text: fmt.Sprintf("# and %d more: --verbose", omitted), style: terminal.StyleDim})
	}
	rows[0].label = "fix"

	p.guaranteedFixes--
	p.hasOmissions = p.hasOmissions || omitted > 0
	return rows
}

// estimateRowsHeight returns how many lines the rows take at maxPageWidth.
// A single command can take many, if it names a hundred nodes.
func estimateRowsHeight(rows []detailRow) int {
	height := 0
	for _, row := range rows {
		height += 1 + len(row.text)/maxPageWidth
	}
	return height
}

// drawRows draws the rows in two aligned columns, for their labels and their texts.
func (p *terminalPage) drawRows(indent int, rows []detailRow) {
	const minLabelWidth, maxLabelWidth, gap = 4, 12, 3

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

			if row.isCommand || row.isComment {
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
	for word := range strings.FieldsSeq(strings.TrimPrefix(row.text, "#")) {
		if current := lines[len(lines)-1]; current != "#" && p.TextWidth(current+" "+word) > width {
			lines = append(lines, "#")
		}
		lines[len(lines)-1] += " " + word
	}
	return lines
}
