package report

import (
	"fmt"
	"io"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/english"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// WriteTerminal writes the report for a person at a terminal. The verdict and the root causes come first, and each
// fix is ready to paste. Unless the terminal is verbose, the report is shortened to about one screen.
func WriteTerminal(w io.Writer, report Report, term terminal.Terminal) error {
	sections := make([]collapsedSection, len(problemSections))
	for i, section := range problemSections {
		sections[i] = collapsedSection{section.title, section.status, section.entries(report.Findings)}
	}

	page := drawPageToFitScreen(report, sections, term)
	output := page.Bytes()
	if !page.fitsOn(term) {
		output = append(output, drawRecap(report, sections, term).Bytes()...)
	}

	_, err := w.Write(output)
	return err
}

// A collapsedSection is a report section with its merged problem entries.
// The entries are computed only once, although the page may be drawn many times.
type collapsedSection struct {
	title   string
	status  checks.Status
	entries []*problemEntry
}

// A terminalPage is a report that is being drawn at one level of detail.
type terminalPage struct {
	*terminal.Canvas
	describer
	detail detailLevel

	// lineBudget is the number of lines after which drawing stops early. Zero means no limit.
	lineBudget int
	// guaranteedFixes is how many more problems will be shown with their fix, even if the level of detail has no room
	// for fixes. The number falls as problems are drawn.
	guaranteedFixes int
	// hasOmissions is set once something has been left out, so that the footer can recommend --verbose.
	hasOmissions bool
}

func newTerminalPage(report Report, term terminal.Terminal, detail detailLevel) *terminalPage {
	term.Width = min(term.Width, maxPageWidth)
	return &terminalPage{
		Canvas:          terminal.NewCanvas(term),
		describer:       newDescriber(report),
		detail:          detail,
		guaranteedFixes: 1,
	}
}

// fitsOn reports whether the whole page is visible on the terminal, above the prompt.
func (p *terminalPage) fitsOn(term terminal.Terminal) bool {
	return term.Height == 0 || p.RowCount(term.Width) < term.Height
}

func (p *terminalPage) exceedsLineBudget() bool {
	return p.lineBudget > 0 && p.LineCount() > p.lineBudget
}

func (p *terminalPage) isVerbose() bool { return p.detail == verboseDetail }

func plainSpan(text string) terminal.Span { return terminal.Span{Text: text} }
func boldSpan(text string) terminal.Span  { return terminal.Span{Text: text, Style: terminal.StyleBold} }
func dimSpan(text string) terminal.Span   { return terminal.Span{Text: text, Style: terminal.StyleDim} }

// statusSymbol returns the symbol of a status, in its colour.
func statusSymbol(status checks.Status) terminal.Span {
	switch status {
	case checks.Pass:
		return terminal.Span{Text: "✓", Style: terminal.StyleGreen}
	case checks.Warn:
		return terminal.Span{Text: "!", Style: terminal.StyleYellow}
	case checks.Fail:
		return terminal.Span{Text: "✗", Style: terminal.StyleRed}
	case checks.Skip:
		return terminal.Span{Text: "–", Style: terminal.StyleDim}
	}
	return terminal.Span{Text: "?", Style: terminal.StyleMagenta}
}

// drawReport draws the whole report. It leaves out further entries once the page is over its line budget.
func (p *terminalPage) drawReport(report Report, sections []collapsedSection) {
	p.drawHeader(report)
	p.WriteNewline()
	p.drawVerdictLine(report)
	p.drawSkipHint(report)
	p.drawNotes()
	p.drawModuleOverview(report.Findings)

	for _, section := range sections {
		p.drawSection(section)
	}
	p.drawWaived(report.Findings)

	if p.isVerbose() {
		p.drawNetworkMatrix(report)
	}
	p.drawRestartPlan(report)
	p.drawUnexamined()
	p.drawFooter(report.Summary)
}

// drawHeading draws a blank line, and then the title in bold, followed by the other spans.
func (p *terminalPage) drawHeading(title string, rest ...terminal.Span) {
	p.WriteNewline()
	p.WriteParagraph(0, 0, append([]terminal.Span{boldSpan(title)}, rest...)...)
}

// drawOmittedCount draws "and N more" in place of items that the level of detail has no room for.
func (p *terminalPage) drawOmittedCount(indent, hangingIndent, count int) {
	p.hasOmissions = true
	p.WriteParagraph(indent, hangingIndent, dimSpan(english.AndMore(count)))
}

// drawHeader draws the version of carbonio-check and the facts about the platform, on one line if they fit.
func (p *terminalPage) drawHeader(report Report) {
	title := "carbonio-check " + p.run.Tool
	if len(p.run.Vantages) == 1 {
		title += "  " + p.run.Vantages[0].Node
	}

	var facts []terminal.Span
	width := p.TextWidth(title)
	for _, fact := range headerFacts(report) {
		facts = append(facts, terminal.Span{Text: "  " + fact, Whole: true})
		width += p.TextWidth("  " + fact)
	}

	if width <= p.Width() {
		p.WriteParagraph(0, 2, append([]terminal.Span{boldSpan(title)}, facts...)...)
	} else {
		p.WriteParagraph(0, 2, boldSpan(title))
		p.WriteParagraph(0, 2, facts...)
	}
	if origin := describeTopologyOrigin(p.run); origin != "" {
		p.WriteParagraph(2, 2, dimSpan(origin))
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
		plainSpan(partialRunSuffix(report)+": "+describeCounts(report)),
		terminal.Span{Text: "   " + describeDuration(report.Run), Style: terminal.StyleDim, Whole: true},
	)
}

// drawSkipHint draws a hint on how to make skipped checks run. It does so if nothing was checked, or if checks were
// skipped for lack of a setting.
func (p *terminalPage) drawSkipHint(report Report) {
	if report.Verdict == runner.VerdictNothingChecked {
		const hint = "carbonio-check list     # which checks apply here, and why the others do not"
		p.WriteParagraph(2, 4, terminal.Span{Text: hint, Style: terminal.StyleCyan})
		return
	}

	if missing := listMissingSettings(report); missing != "" {
		p.WriteParagraph(2, 4, dimSpan("skipped, not configured: "+missing))
	}
}

func (p *terminalPage) drawNotes() {
	for i, note := range p.run.Notes {
		if i == p.detail.maxNotes {
			p.hasOmissions = true
			remaining := fmt.Sprintf("note: and %d more notes", len(p.run.Notes)-i)
			p.WriteParagraph(2, 4, terminal.Span{Text: remaining, Style: terminal.StyleYellow})
			return
		}
		p.WriteParagraph(2, 4, terminal.Span{Text: "note: " + note, Style: terminal.StyleYellow})
	}
}

// drawModuleOverview draws a grid of the check modules (such as dns), each with its worst status.
// Below the grid, one line names the modules that other failures blocked entirely, and another those that do not apply.
func (p *terminalPage) drawModuleOverview(results []Result) {
	var cells [][]terminal.Span
	var blocked, inapplicable []string
	for _, subject := range totalsByModule(results) {
		switch {
		case !subject.hasOnlySkips():
			cells = append(cells, moduleOverviewCell(subject.Name, subject.Summary))
		case subject.Blocked > 0:
			blocked = append(blocked, subject.Name)
		default:
			inapplicable = append(inapplicable, subject.Name)
		}
	}

	if len(cells) > 0 {
		p.WriteNewline()
		p.WriteGrid(2, cells)
	}
	if len(blocked) > 0 {
		p.WriteParagraph(2, 4, dimSpan("– blocked by a failure: "+strings.Join(blocked, ", ")))
	}
	if len(inapplicable) > 0 && len(cells) > 0 {
		p.WriteParagraph(2, 4, dimSpan("– does not apply here: "+strings.Join(inapplicable, ", ")))
	}
}

// moduleOverviewCell returns a module's cell in the overview, with its worst status and how many findings have it.
func moduleOverviewCell(subject string, summary Summary) []terminal.Span {
	worst := summary.worstStatus()
	cell := []terminal.Span{statusSymbol(worst), plainSpan(" " + subject)}

	var count string
	switch worst {
	case checks.Pass:
		return cell
	case checks.Fail:
		count = fmt.Sprintf("%d failed", summary.Fail)
	case checks.Unknown:
		count = fmt.Sprintf("%d unknown", summary.Unknown)
	case checks.Warn:
		count = english.Count(summary.Warn, "warning")
	case checks.Skip:
		count = fmt.Sprintf("%d waived", summary.Waived)
	}
	return append(cell, dimSpan(" "+count))
}

// drawWaived draws the waived problems, each under its waiver.
func (p *terminalPage) drawWaived(results []Result) {
	sections := findWaiverSections(results, p.isVerbose())
	if len(sections) == 0 {
		return
	}

	p.drawHeading("WAIVED")
	for _, section := range sections {
		p.WriteParagraph(2, 4, plainSpan(section.waiver.String()), dimSpan(fmt.Sprintf("  ×%d", section.resultCount)))

		for i, line := range section.lines {
			if i == p.detail.maxLines {
				p.drawOmittedCount(4, 6, len(section.lines)-i)
				break
			}
			p.WriteParagraph(4, 8, statusSymbol(line.status), dimSpan(" "+line.check+"  "+p.lineText(line.entryLine)))
		}
	}
}

// drawRestartPlan draws the order in which to restart the nodes.
// That order comes from a passing check, but the administrator still needs to see it.
func (p *terminalPage) drawRestartPlan(report Report) {
	plan := describeRestartPlan(report)
	if plan == nil {
		return
	}

	p.drawHeading("RESTARTS", plainSpan("  "+plan[0]))
	for _, step := range plan[1:] {
		p.WriteParagraph(2, 5, plainSpan(step))
	}
}

// drawUnexamined lists the things that the verdict does not cover.
func (p *terminalPage) drawUnexamined() {
	if len(p.run.Unexamined) == 0 {
		return
	}

	p.drawHeading("NOT EXAMINED")
	for _, item := range p.run.Unexamined {
		p.WriteParagraph(2, 4, dimSpan("– "+item))
	}
}

// drawFooter draws the commands that give more detail, unless all is well and nothing was left out.
func (p *terminalPage) drawFooter(summary Summary) {
	if summary.Fail+summary.Warn+summary.Unknown == 0 && !p.hasOmissions {
		return
	}

	hint := "details: carbonio-check explain CHECK"
	if p.hasOmissions {
		hint = "full report: --verbose; " + hint
	}
	p.WriteNewline()
	p.WriteParagraph(0, 2, dimSpan(hint))
}

// drawVerdictAndFirstEntry draws the verdict, and then the first problem that is not the consequence of another
// problem. It returns false if there is no such problem.
func (p *terminalPage) drawVerdictAndFirstEntry(report Report, sections []collapsedSection) bool {
	p.WriteNewline()
	p.drawVerdictLine(report)

	for _, section := range sections {
		for _, entry := range section.entries {
			if !entry.isConsequence() {
				p.WriteParagraph(0, 0, boldSpan("FIRST"))
				p.drawEntry(section.status, entry)
				return true
			}
		}
	}
	return false
}
