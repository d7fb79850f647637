package report

// This file draws the ending of a terminal report, which is all that stays on the screen: whether mail and webmail
// work, what to fix in which order, and the verdict.

import (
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
	// entries are those that the ending may list, and shown is the number that it does.
	entries []*problemEntry
	shown   int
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
	all := report.overview().entries()
	if p.term.Brief {
		e.entries, e.shown = all, len(all)
		p.drawEndingAs(report, e)
		return
	}

	// The only entry is not repeated, nor is the only urgent one while it can still be seen.
	urgent := report.overview().urgentEntries()
	isShown := len(all) == 1 && p.firstEntryRow > 0 || len(urgent) == 1 && p.isFirstEntryOnScreen(p.measureEnding(report, e))
	if !isShown {
		e.entries = urgent
		e.shown = min(len(e.entries), maxPreviewItems)
	}
	if e.shown > 0 && !p.isFirstEntryOnScreen(p.measureEnding(report, e)) {
		e.showsAdvice, e.showsCommands = true, true
	}

	for p.measureEnding(report, e) > screenRows {
		if !e.shorten() {
			break
		}
	}
	p.drawEndingAs(report, e)
}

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
	p.drawServices(report)
	if e.suggestsTestAccount {
		p.drawTestAccountHint(report)
	}

	accepted := p.describeWaivedOutages(report.overview().waivedOutages)
	for _, outage := range accepted[:min(len(accepted), maxAcceptedOutages)] {
		p.drawMarked(len("  x "), outage, spaced(spaced(statusSymbol(checks.Fail))))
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
	if !report.options.ShowsOnlyProblems {
		p.drawReminders(report)
	}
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
		p.WriteLine(indent, plainSpan(limit.purpose+", run:"))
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
	for _, result := range report.Findings {
		wanted := result.checkDefinition().Wants
		if wanted == nil || !strings.HasPrefix(result.Message, notConfiguredPrefix) || p.term.Brief {
			continue
		}

		if setting := wanted.About(); setting.Flag != "" {
			p.WriteParagraph(2, 4, plainSpan("To run "+result.Check+", add"), commandSpan(" --"+setting.Flag))
		} else {
			p.WriteParagraph(2, 4, plainSpan("Write a file like this one, and pass it with -c:"))
			for _, line := range formatSample(setting) {
				p.WriteLine(4, commandSpan(line))
			}
		}
		return
	}
	p.WriteParagraph(2, 4, plainSpan("To see which checks apply here, run"), commandSpan(" carbonio-check list"))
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
	if len(listed) < len(e.entries) {
		count := fmt.Sprintf("%d of %d", len(listed), len(e.entries))
		if len(listed) > 1 && listed[len(listed)-1].number == len(listed) {
			count = "the first " + count
		}
		title = append(title, dimSpan(" ("+count+")"))
	}
	p.WriteParagraph(0, 2, title...)

	for i, entry := range listed {
		p.drawMarked(headlineIndent, p.summarizeEntry(entry), numberSpan(entry), spaced(statusSymbol(entry.status)))
		if i == 0 && e.showsAdvice {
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
	if len(lines) > 0 && p.firstEntryRow > 0 {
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
