package report

// This file draws the ending of a terminal report, which is all that stays on the screen: whether mail and webmail
// work, what to fix in which order, and the verdict.

import (
	"fmt"
	"io"
	"math"
	"slices"
	"sort"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

const (
	// screenRows is what a terminal of 24 rows shows above the next prompt.
	screenRows = 23
	// maxAcceptedOutages limits the waived outages in the ending. The section WAIVED has all.
	maxAcceptedOutages = 2
	// maxFirstFixLines is the most commands that the ending repeats, and maxFirstAdviceRows the most prose in their place.
	maxFirstFixLines   = 4
	maxFirstAdviceRows = 3
)

// An ending holds the choices by which the end of a report is made to fit the screen.
type ending struct {
	// entries get a numbered line each, and omitted counts the others of their kind.
	entries []*problemEntry
	omitted int
	// rowsPerEntry and rowsPerRemark are the heights at which an entry and any other text are cut.
	rowsPerEntry, rowsPerRemark int
	// showsAdvice adds the sentences of the first entry's fix, and showsCommands its commands too.
	showsAdvice, showsCommands bool
	// suggestsTestAccount allows a line about the test account below the services.
	suggestsTestAccount bool
	// files are the outputs that have the rest of the report.
	files []string
}

// WriteEnding writes only the notes and the ending of the terminal report, and names the files that have the rest.
func WriteEnding(w io.Writer, report Report, term terminal.Terminal, files []string) error {
	page := newTerminalPage(report, term)
	page.offerFixes(report)
	page.drawNotes()
	page.drawEnding(report, ending{files: files})

	_, err := w.Write(page.Bytes())
	return err
}

// drawEnding draws the most detailed ending that fits the screen. The caller sets only files and suggestsTestAccount.
func (p *terminalPage) drawEnding(report Report, e ending) {
	if p.term.Brief {
		e.entries = report.overview().entries()
		e.rowsPerEntry, e.rowsPerRemark = p.limit(1), math.MaxInt
		p.drawEndingAs(report, e)
		return
	}

	urgent := report.overview().urgentEntries()
	shown := min(len(urgent), maxPreviewItems)
	e.entries, e.omitted = previewEntries(urgent), len(urgent)-shown
	e.rowsPerEntry, e.rowsPerRemark = 2, 3

	if shown > 0 && !p.isFirstEntryOnScreen(p.measureEnding(report, e)) {
		e.showsAdvice, e.showsCommands = true, true
	}
	for _, shorten := range []func(){
		func() { e.suggestsTestAccount = false },
		func() { e.showsCommands = false },
		func() { e.rowsPerRemark = 1 },
		func() { e.rowsPerEntry = 1 },
		func() { e.showsAdvice = false },
	} {
		if p.measureEnding(report, e) > screenRows {
			shorten()
		}
	}
	p.drawEndingAs(report, e)
}

// previewEntries returns the entries that the ending has room for. Of many warnings, the last place goes to one about
// what the next failure would stop, because no other warning tells the reader to leave the remaining nodes alone.
func previewEntries(urgent []*problemEntry) []*problemEntry {
	preview := slices.Clone(urgent[:min(len(urgent), maxPreviewItems)])

	i := slices.IndexFunc(urgent, func(entry *problemEntry) bool {
		check := entry.headline().liveCheck
		return entry.status == checks.Warn && !entry.isUpgradeStep() && check != nil && judged.IsDerived(check)
	})
	if i >= len(preview) {
		preview[len(preview)-1] = urgent[i]
	}
	return preview
}

// isFirstEntryOnScreen reports whether the first entry can still be seen once further rows have been drawn.
func (p *terminalPage) isFirstEntryOnScreen(furtherRows int) bool {
	return p.firstEntryRow > 0 && p.RowCount(p.Width())-p.firstEntryRow+furtherRows <= screenRows
}

// measureEnding returns how many rows the ending takes.
func (p *terminalPage) measureEnding(report Report, e ending) int {
	draft := *p
	draft.Canvas = terminal.NewCanvas(p.term)
	draft.drawEndingAs(report, e)
	return draft.RowCount(draft.Width())
}

func (p *terminalPage) drawEndingAs(report Report, e ending) {
	p.drawServices(report, e.rowsPerRemark)
	if e.suggestsTestAccount {
		p.drawTestAccountHint(report)
	}

	accepted := p.describeWaivedOutages(report.overview().waivedOutages)
	for _, outage := range accepted[:min(len(accepted), maxAcceptedOutages)] {
		p.drawClipped(e.rowsPerRemark, entryIndent, outage, spaced(spaced(statusSymbol(checks.Fail))))
	}
	if len(report.Services) > 0 && len(e.entries) > 0 {
		p.WriteNewline()
	}

	p.drawStartHere(e)
	p.drawHowToFix(report)
	p.drawVerdictLine(report)
	for _, limit := range describeVerdictLimits(report) {
		p.drawClipped(e.rowsPerRemark, entryIndent, limit, terminal.Span{Text: "  !", Style: terminal.StyleYellow})
	}
	if report.Verdict == runner.VerdictNothingChecked {
		p.WriteParagraph(2, 4, plainSpan("To see which checks apply here, run"), commandSpan(" carbonio-check list"))
	}
	if len(e.files) > 0 {
		p.WriteParagraph(0, 2, plainSpan("Wrote "+terminal.SanitizeLine(listWithAnd(e.files, len(e.files)))))
	}
}

// drawStartHere draws the numbered lines.
func (p *terminalPage) drawStartHere(e ending) {
	if len(e.entries) == 0 {
		return
	}

	title := []terminal.Span{boldSpan("START HERE")}
	if e.omitted > 0 {
		count := fmt.Sprintf("%d of %d", len(e.entries), len(e.entries)+e.omitted)
		if e.entries[len(e.entries)-1].number == len(e.entries) {
			count = "the first " + count
		}
		title = append(title, dimSpan(" ("+count+")"))
	}
	p.WriteParagraph(0, 2, title...)

	for i, entry := range e.entries {
		p.drawClipped(e.rowsPerEntry, entryIndent, p.summarizeEntry(entry), numberSpan(entry), spaced(statusSymbol(entry.status)))
		if i == 0 && e.showsAdvice {
			p.drawFirstFix(entry, e.showsCommands)
		}
	}
}

// drawHowToFix draws the commands that apply the automated fixes, and where to paste the others.
func (p *terminalPage) drawHowToFix(report Report) {
	if p.offer != nil {
		p.WriteParagraph(0, 2, plainSpan(p.offer.Sentence))
		p.drawLines(entryIndent, fixtext.Block{Kind: fixtext.Run, Lines: p.offer.Commands})
	}

	if p.hasCommands && report.options.Invocation.IsUnderSudo {
		p.WriteParagraph(0, 2, plainSpan("The commands under \"fix\" need a root shell:"), commandSpan(" sudo -i"))
	}
}

// drawFirstFix draws the error that the entry's program has logged, and the fix. It draws either all commands or none,
// because running half of them may do harm.
func (p *terminalPage) drawFirstFix(entry *problemEntry, mayShowCommands bool) {
	if logged := entry.headline().errorLines; len(logged) > 0 && !p.hidesErrorLines {
		p.drawClippedRow(errorLinesLabel, logged[0])
	}

	remedies := p.remediesOnScreen(entry)
	blocks := p.arrangeFix(remedies)
	lines := slices.Concat(xslices.Map(blocks, func(block fixtext.Block) []string { return block.Lines })...)
	if mayShowCommands && len(lines) <= maxFirstFixLines {
		p.drawFix(entryIndent, "fix", remedies)
		return
	}

	if advice := summarizeFix(blocks); advice != "" {
		p.drawClippedRow("fix", advice)
	}
	if len(lines) > 0 && p.firstEntryRow > 0 {
		what := "changes"
		if slices.ContainsFunc(blocks, fixtext.Block.HasCommands) {
			what = "commands"
		}
		p.drawLabelled(entryIndent, "", dimSpan("The "+what+" are above, under number 1."))
	}
}

// drawClippedRow draws a labelled text below a numbered line.
func (p *terminalPage) drawClippedRow(label, text string) {
	p.drawClipped(maxFirstAdviceRows, entryIndent+labelWidth, text, dimSpan(fmt.Sprintf("%*s%-*s", entryIndent, "", labelWidth-1, label)))
}

// drawVerdictLine draws the verdict, the counts and the duration.
func (p *terminalPage) drawVerdictLine(report Report) {
	style := terminal.StyleMagenta
	switch report.Verdict {
	case runner.VerdictReady, runner.VerdictPassed:
		style = terminal.StyleGreen
	case runner.VerdictNotReady, runner.VerdictFailed:
		style = terminal.StyleRed
	}

	p.WriteParagraph(0, 2,
		terminal.Span{Text: verdictHeadline(report), Style: style, Whole: true},
		plainSpan(describePartialRun(report, p.limit(2))+": "+describeCounts(report)),
		terminal.Span{Text: "   " + describeDuration(report.Run), Style: terminal.StyleDim, Whole: true},
	)
}

// drawClipped draws the marks, a space and the text as a paragraph of at most maxRows rows. If the text is too long, it
// ends after a whole word with an ellipsis.
func (p *terminalPage) drawClipped(maxRows, hangingIndent int, text string, marks ...terminal.Span) {
	words := strings.Fields(text)
	for i := range marks {
		marks[i].Whole = true
	}
	draw := func(canvas *terminal.Canvas, wordCount int) {
		shown := strings.Join(words[:wordCount], " ")
		if wordCount < len(words) {
			shown = strings.TrimRight(shown, ",;:") + " …"
		}
		canvas.WriteParagraph(0, hangingIndent, append(marks, plainSpan(" "+shown))...)
	}
	isTooLong := func(wordCount int) bool {
		draft := terminal.NewCanvas(p.term)
		draw(draft, wordCount)
		return draft.RowCount(p.Width()) > maxRows
	}

	wordCount := len(words)
	if isTooLong(wordCount) {
		// One long path must not leave the line empty.
		words = xslices.Map(words, func(word string) string { return abbreviate(word, p.Width()*3/4) })

		fitting := sort.Search(wordCount, func(count int) bool { return isTooLong(count + 1) })
		wordCount = len(trimToClause(words[:fitting]))
	}
	draw(p.Canvas, wordCount)
}

// trimToClause drops the last words if they are only the beginning of a new clause.
func trimToClause(words []string) []string {
	const maxDropped = 3

	for count := len(words); count > max(len(words)-maxDropped-1, maxDropped); count-- {
		if word := words[count-1]; strings.TrimRight(word, ",;.") != word {
			return words[:count]
		}
	}
	return words
}

// abbreviate returns the word, or its start with an ellipsis if it has more than maxLength characters.
func abbreviate(word string, maxLength int) string {
	if characters := []rune(word); len(characters) > maxLength {
		return string(characters[:maxLength-1]) + "…"
	}
	return word
}
