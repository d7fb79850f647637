package report

// This file draws the ending of a terminal report, which is all that stays on the screen: whether mail and webmail
// work, what to fix in which order, and the verdict.

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/words/logline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

const (
	// screenRows is what a terminal of 24 rows shows above the next prompt.
	screenRows = 23
	// maxAcceptedOutages limits the waived outages in the ending. The section WAIVED has all.
	maxAcceptedOutages = 2
	// maxFirstFixLines is the most commands that the ending repeats.
	maxFirstFixLines = 4
	// minEntriesBesideFix is how many entries are worth more in the ending than the fix of the first one.
	minEntriesBesideFix = 3
)

// An ending holds the choices by which the end of a report is made to fit the screen.
type ending struct {
	// urgent are the entries to start with. Of those, entries are the ones that the ending may list, and shown is the
	// number that it does.
	urgent, entries []*problemEntry
	shown           int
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
		all := report.overview().entries()
		e.urgent, e.entries, e.shown = all, all, len(all)
	} else {
		e.urgent = report.overview().urgentEntries()
		e = p.shortenToFit(report, p.withScrolledOut(report, e))
	}
	p.drawEndingAs(report, e)
}

// withScrolledOut returns the ending with the urgent entries that have left the screen, and with the first one's fix if
// that has too. Each addition can push more off the screen.
func (p *terminalPage) withScrolledOut(report Report, e ending) ending {
	for {
		top := p.findTopOfScreen(p.measureEnding(report, e))
		gone := p.filterScrolledOut(e.urgent, top)

		switch {
		case len(gone) > len(e.entries):
			e.entries, e.shown = gone, min(len(gone), maxPreviewItems)
		case e.startsWithFirst() && !e.showsAdvice && p.entryPlaces[e.urgent[0].number].fixStart < top:
			e.showsAdvice, e.showsCommands = true, true
		default:
			return e
		}
	}
}

// shortenToFit returns the ending once it fits the screen, and repeats nothing that can still be seen. A shorter ending
// leaves more of the page on the screen.
func (p *terminalPage) shortenToFit(report Report, e ending) ending {
	for {
		rows := p.measureEnding(report, e)
		top := p.findTopOfScreen(rows)

		switch gone := p.filterScrolledOut(e.entries, top); {
		case len(gone) < len(e.entries):
			e.entries, e.shown = gone, min(e.shown, len(gone))
		case e.showsAdvice && p.entryPlaces[e.urgent[0].number].end > top:
			e.showsAdvice, e.showsCommands = false, false
		case rows <= screenRows || !e.shorten():
			return e
		}
	}
}

// findTopOfScreen returns the offset of the page's first line that can still be seen once further rows have been drawn.
// It is positive, so that the zero [entryPlace] of an entry that the page does not have lies above it.
func (p *terminalPage) findTopOfScreen(furtherRows int) int {
	page := p.Bytes()

	top, rows := len(page), furtherRows
	for top > 0 {
		previous := bytes.LastIndexByte(page[:top-1], '\n') + 1
		rows += 1 + max(p.TextWidth(string(page[previous:top-1]))-1, 0)/p.screenColumns
		if rows > screenRows {
			break
		}
		top = previous
	}
	return max(top, 1)
}

// filterScrolledOut returns the entries that start above the top of the screen, or that the page does not have.
func (p *terminalPage) filterScrolledOut(entries []*problemEntry, top int) []*problemEntry {
	return xslices.Filter(entries, func(entry *problemEntry) bool { return p.entryPlaces[entry.number].start < top })
}

// startsWithFirst reports whether the list begins with the most urgent entry.
func (e *ending) startsWithFirst() bool { return e.shown > 0 && e.entries[0] == e.urgent[0] }

// shorten leaves out the least important part of the ending. It returns false if there is none left.
func (e *ending) shorten() bool {
	switch {
	case e.suggestsTestAccount:
		e.suggestsTestAccount = false
	case e.shown > minEntriesBesideFix, e.shown > 1 && e.entries[0].needsNewHostname(): // A rename changes the other entries.
		e.shown--
	case e.showsCommands:
		e.showsCommands = false
	case e.showsAdvice:
		e.showsAdvice = false
	case e.shown > 0:
		e.shown--
	default:
		return false
	}
	return true
}

// listedEntries returns the entries that the ending has room for. Of many warnings, the last place goes to one about
// what the next failure would stop, because no other warning tells the reader to leave the remaining nodes alone.
func (e *ending) listedEntries() []*problemEntry {
	listed := slices.Clone(e.entries[:e.shown])

	i := slices.IndexFunc(e.entries, func(entry *problemEntry) bool {
		check := entry.headline().liveCheck
		return entry.status == checks.Warn && !entry.isUpgradeStep() && check != nil && judged.IsDerived(check)
	})
	if i >= e.shown && e.shown > 1 {
		listed[e.shown-1] = e.entries[i]
	}
	return listed
}

// measureEnding returns how many rows the ending takes.
func (p *terminalPage) measureEnding(report Report, e ending) int {
	draft := *p
	draft.Canvas = terminal.NewCanvas(p.term)
	draft.drawEndingAs(report, e)
	return draft.RowCount(p.screenColumns)
}

func (p *terminalPage) drawEndingAs(report Report, e ending) {
	p.drawServices(report)
	if e.suggestsTestAccount {
		p.drawTestAccountHint(report)
	}

	accepted := p.describeWaivedOutages(report.overview().waivedOutages)
	for _, outage := range accepted[:min(len(accepted), maxAcceptedOutages)] {
		p.drawMarked(len("  x "), outage, spaced(spaced(StatusSymbol(checks.Fail))))
	}
	if len(report.Services) > 0 && (e.shown > 0 || !p.term.Brief) {
		p.WriteNewline()
	}

	p.drawStartHere(e)
	p.drawHowToFix(report)
	p.drawVerdictLine(report)
	for _, limit := range describeVerdictWarnings(report) {
		p.drawVerdictLimit(limit)
	}
	p.drawUnchecked(report)
	if report.Verdict == runner.VerdictNothingChecked && len(report.undecided) == 0 {
		p.drawHowToCheckSomething(report)
		p.drawRemoteExamples()
	}
	if len(e.files) > 0 {
		p.WriteParagraph(0, 2, plainSpan("Wrote "+terminal.SanitizeLine(listWithAnd(e.files, len(e.files)))))
	}
}

func (p *terminalPage) drawVerdictLimit(limit verdictLimit) {
	const indent = len("  ! ")

	p.drawMarked(indent, limit.text, terminal.Span{Text: "  !", Style: terminal.StyleYellow})
	if limit.command != "" {
		p.WriteParagraph(indent, indent, plainSpan(limit.purpose+", run:"))
		p.drawLines(indent+2, fixtext.Block{Kind: fixtext.Run, Lines: []string{limit.command}})
	}
}

// drawRemoteExamples draws how to check the requested subjects from any machine, unless the run has done just that.
func (p *terminalPage) drawRemoteExamples() {
	if p.run.isRemote() && p.run.Inventory == "" {
		return
	}

	var examples []string
	for _, name := range p.run.Asked {
		if example := remote.ExampleFor(checkid.SubjectOf(name)); example != "" {
			examples = xslices.AppendMissing(examples, example)
		}
	}
	if len(examples) > 0 {
		p.WriteParagraph(2, 4, plainSpan("Or name the servers, which works from any machine:"))
	}
	for _, example := range examples {
		// A narrow terminal must be able to break the example, which nobody pastes unchanged.
		span := commandSpan(example)
		span.Whole = false
		p.WriteParagraph(4, 6, span)
	}
}

// drawHowToCheckSomething draws an example of the setting that the checks lack, or else how to find other checks.
func (p *terminalPage) drawHowToCheckSomething(report Report) {
	skips := report.skipsForSettings()
	if len(skips) == 0 || p.term.Brief {
		p.WriteParagraph(2, 4, plainSpan("To see which checks apply here, run"), commandSpan(" carbonio-check list"))
		return
	}

	setting := skips[0].checkDefinition().Wants.About()
	if setting.Flag != "" {
		p.WriteParagraph(2, 4, plainSpan("To run "+skips[0].Check+", add"), commandSpan(" --"+setting.Flag))
		return
	}

	p.WriteParagraph(2, 4, plainSpan("Write a file like this one, and pass it with -c:"))
	for _, line := range formatSample(setting) {
		p.WriteLine(4, commandSpan(line))
	}
}

// formatSample returns the lines of a YAML file that has only the setting's sample, without its comments.
func formatSample(setting checks.SettingInfo) []string {
	var lines []string
	indent := ""
	for key := range strings.SplitSeq(setting.Key, ".") {
		lines = append(lines, indent+key+":")
		indent += "  "
	}

	for line := range strings.SplitSeq(setting.Sample, "\n") {
		if value, _, _ := strings.Cut(line, " #"); strings.TrimSpace(value) != "" {
			lines = append(lines, indent+strings.TrimRight(value, " "))
		}
	}
	return lines
}

// drawStartHere draws the numbered lines.
func (p *terminalPage) drawStartHere(e ending) {
	listed := e.listedEntries()
	if len(listed) == 0 {
		return
	}

	title := []terminal.Span{boldSpan("START HERE")}
	if !e.startsWithFirst() { // A page of changes may have the first entry on the screen, and lack later ones.
		title[0] = boldSpan("ALSO TO FIX")
	}
	if len(listed) < len(e.urgent) {
		count := fmt.Sprintf("%d of %d", len(listed), len(e.urgent))
		if len(listed) > 1 && listed[len(listed)-1].number == len(listed) {
			count = "the first " + count
		}
		title = append(title, dimSpan(" ("+count+")"))
	}
	p.WriteParagraph(0, 2, title...)

	for _, entry := range listed {
		p.drawMarked(headlineIndent, p.summarizeEntry(entry), numberSpan(entry), spaced(StatusSymbol(entry.status)))
		if entry == e.urgent[0] && e.showsAdvice {
			p.drawFirstFix(entry, e.showsCommands)
		}
	}
	if !p.term.Brief {
		p.WriteNewline()
	}
}

// drawHowToFix draws the commands that apply the automated fixes, and where to paste the others.
func (p *terminalPage) drawHowToFix(report Report) {
	if p.offer != nil {
		p.WriteParagraph(0, 2, plainSpan(p.offer.Sentence))
		p.drawLines(entryIndent, fixtext.Block{Kind: fixtext.Run, Lines: p.offer.Commands})
	}

	needsRootShell := p.hasCommands && report.options.Invocation.IsUnderSudo
	if needsRootShell {
		p.WriteParagraph(0, 2, plainSpan("The commands under \"fix\" need a root shell:"), commandSpan(" sudo -i"))
	}
	if p.offer != nil || needsRootShell {
		p.WriteNewline()
	}
}

// drawFirstFix draws the error that the entry's program has logged, and the fix. It draws either all commands or none,
// because running half of them may do harm.
func (p *terminalPage) drawFirstFix(entry *problemEntry, mayShowCommands bool) {
	if logged := entry.ownErrorLines(); len(logged) > 0 && !p.hidesErrorLines {
		p.drawLabelled(entryIndent, labelLogged, plainSpan(logline.FindReason(logged)))
	}

	remedies := p.remediesOnScreen(entry)
	blocks := p.arrangeFix(remedies)
	lines := slices.Concat(xslices.Map(blocks, func(block fixtext.Block) []string { return block.Lines })...)
	if mayShowCommands && len(lines) <= maxFirstFixLines {
		p.drawFix(labelFix, remedies)
		return
	}

	p.drawFixBlocks(labelFix, summarizeFix(blocks))
	if _, isOnPage := p.entryPlaces[entry.number]; isOnPage && len(lines) > 0 {
		what := "changes"
		if slices.ContainsFunc(blocks, fixtext.Block.HasCommands) {
			what = "commands"
		}
		p.drawLabelled(entryIndent, "", dimSpan("The "+what+" are above, under number 1."))
	}
}

// drawVerdictLine draws the verdict, the counts and the duration.
func (p *terminalPage) drawVerdictLine(report Report) {
	style := terminal.StyleMagenta
	switch report.Verdict {
	case runner.VerdictReady, runner.VerdictPassed:
		style = terminal.StyleGreen
	case runner.VerdictNotReady, runner.VerdictFailed:
		style = terminal.StyleRed
	case runner.VerdictInMaintenance:
		style = terminal.StyleYellow
	}

	p.WriteParagraph(0, 2,
		terminal.Span{Text: verdictHeadline(report), Style: style, Whole: true},
		plainSpan(describePartialRun(report, p.limit(2))+": "+explainCounts(report)),
		terminal.Span{Text: "   " + describeDuration(report.Run), Style: terminal.StyleDim, Whole: true},
	)
}

// drawMarked draws the marks, a space and the text as one paragraph.
func (p *terminalPage) drawMarked(hangingIndent int, text string, marks ...terminal.Span) {
	for i := range marks {
		marks[i].Whole = true
	}
	p.WriteParagraph(0, hangingIndent, append(marks, plainSpan(" "+text))...)
}
