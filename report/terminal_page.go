package report

import (
	"fmt"
	"io"
	"math"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/english"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

const (
	// maxPageWidth limits the width of a report in columns, because longer lines are hard to read.
	maxPageWidth = 120
	// longReportLines is the length from which a report in a file or a CI log repeats its verdict at the end.
	longReportLines = 40
)

// WriteTerminal writes the report for a person at a terminal. It starts with the verdict, lists every problem and
// warning with its fix, and ends with whether mail and webmail work. A verbose terminal also gets what was skipped, and
// the full text of long lists.
func WriteTerminal(w io.Writer, report Report, term terminal.Terminal) error {
	page := newTerminalPage(report, term)
	page.drawReport(report)

	if page.isLongerThanScreen(term) {
		page.WriteNewline()
		page.drawVerdictLine(report)
	}
	if len(report.Services) > 0 {
		page.WriteNewline()
		page.drawServices(report)
	}

	_, err := w.Write(page.Bytes())
	return err
}

// A terminalPage is a report that is being drawn.
type terminalPage struct {
	*terminal.Canvas
	describer
	isVerbose bool
	// hidesErrorLines is set for a page that may be sent as a notification.
	hidesErrorLines bool
	// hasOmissions is set once a list has been shortened, so that the footer can recommend --verbose.
	hasOmissions bool
	shownEdits   shownEdits
}

func newTerminalPage(report Report, term terminal.Terminal) *terminalPage {
	term.Width = min(term.Width, maxPageWidth)
	return &terminalPage{
		Canvas:     terminal.NewCanvas(term),
		describer:  newDescriber(report),
		isVerbose:  term.Verbose,
		shownEdits: shownEdits{},
	}
}

// limit returns how many items a list may show: the given number, or any number on a verbose page.
func (p *terminalPage) limit(maxItems int) int {
	if p.isVerbose {
		return math.MaxInt
	}
	return maxItems
}

// isLongerThanScreen reports whether the first lines of the page will have scrolled out of sight.
func (p *terminalPage) isLongerThanScreen(term terminal.Terminal) bool {
	if term.Height == 0 {
		return p.LineCount() >= longReportLines
	}
	return p.RowCount(term.Width) >= term.Height
}

func plainSpan(text string) terminal.Span { return terminal.Span{Text: text} }
func boldSpan(text string) terminal.Span  { return terminal.Span{Text: text, Style: terminal.StyleBold} }
func dimSpan(text string) terminal.Span   { return terminal.Span{Text: text, Style: terminal.StyleDim} }

// commandSpan returns a span for a command within a sentence. It is never wrapped.
func commandSpan(text string) terminal.Span {
	return terminal.Span{Text: text, Style: terminal.StyleCyan, Whole: true}
}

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

// drawReport draws the whole report.
func (p *terminalPage) drawReport(report Report) {
	p.drawHeader(report)
	p.WriteNewline()
	p.drawVerdictLine(report)
	p.drawWaivedOutages(report.overview().waivedOutages)
	p.drawSkipHint(report)
	p.drawNotes()
	p.drawSubjects(report.overview())

	for _, section := range report.overview().sections {
		p.drawSection(section.title, section.entries)
	}
	p.drawWaived(report.Findings)

	if p.isVerbose {
		p.drawNetworkMatrix(report)
	}
	p.drawRestartPlan(report)
	p.drawUnexamined()
	p.drawFooter(report)
}

// drawHeading draws a blank line, and then the title in bold, followed by the other spans.
func (p *terminalPage) drawHeading(title string, rest ...terminal.Span) {
	p.WriteNewline()
	p.WriteParagraph(0, 0, append([]terminal.Span{boldSpan(title)}, rest...)...)
}

// drawOmittedCount draws "and N more" at the end of a shortened list.
func (p *terminalPage) drawOmittedCount(indent, count int) {
	p.hasOmissions = true
	p.WriteLine(indent, dimSpan(english.AndMore(count)))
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
	p.drawPremises()
}

// drawVerdictLine draws the verdict, the counts and the duration, and below them what the verdict does not cover.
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
	if limits := describeVerdictLimits(report); limits != "" {
		p.WriteParagraph(2, 4, terminal.Span{Text: limits, Style: terminal.StyleYellow})
	}
}

// drawSkipHint draws a hint on how to make skipped checks run, if nothing was checked or the page is verbose.
func (p *terminalPage) drawSkipHint(report Report) {
	if report.Verdict == runner.VerdictNothingChecked {
		p.WriteParagraph(2, 4, plainSpan("To see which checks apply here, run"), commandSpan(" carbonio-check list"))
		return
	}

	if missing := listMissingSettings(report); missing != "" && p.isVerbose {
		p.WriteParagraph(2, 4, dimSpan("skipped because not configured: "+missing))
	}
}

func (p *terminalPage) drawNotes() {
	if path := p.run.UnusedConfig; path != "" {
		p.drawNote("the settings in " + path + " were not used. To use them, pass the file with -c or set " +
			"CARBONIO_CHECK_CONFIG")
	}

	for i, note := range p.run.Notes {
		if i == p.limit(maxNamesInList) {
			p.drawOmittedCount(2, len(p.run.Notes)-i)
			return
		}
		p.drawNote(note)
	}
}

func (p *terminalPage) drawNote(note string) {
	p.WriteParagraph(2, 4, terminal.Span{Text: "note:", Style: terminal.StyleYellow}, plainSpan(" "+note))
}

// drawWaivedOutages says which services are down although the verdict does not count that.
func (p *terminalPage) drawWaivedOutages(outages []*problemEntry) {
	for _, outage := range p.describeWaivedOutages(outages) {
		p.WriteParagraph(2, 4, statusSymbol(checks.Fail), plainSpan(" "+outage))
	}
}

// drawSubjects draws a grid of the subjects (such as dns), each with its state.
// A verbose page also names the subjects that do not apply.
func (p *terminalPage) drawSubjects(overview *overview) {
	var cells [][]terminal.Span
	var inapplicable []string
	for _, subject := range overview.subjects {
		if state := subject.State(); state == stateInapplicable {
			inapplicable = append(inapplicable, subject.Name)
		} else {
			cells = append(cells, []terminal.Span{state.symbol(), plainSpan(" " + subject.Name)})
		}
	}

	if len(cells) > 0 {
		p.WriteNewline()
		p.WriteGrid(2, cells)
	}
	if overview.hasAffectedSubject() {
		p.WriteParagraph(2, 4, dimSpan("("+affectedSymbol+" = affected by another problem)"))
	}
	if len(inapplicable) > 0 && p.isVerbose {
		p.WriteParagraph(2, 4, dimSpan("– not applicable or not configured: "+strings.Join(inapplicable, ", ")))
	}
}

// drawWaived draws the waived problems, each under its waiver.
func (p *terminalPage) drawWaived(results []Result) {
	sections := findWaiverSections(results, p.isVerbose)
	if len(sections) == 0 {
		return
	}

	p.drawHeading("WAIVED")
	for _, section := range sections {
		p.WriteParagraph(2, 4, plainSpan(section.waiver.String()), dimSpan(fmt.Sprintf("  ×%d", section.resultCount)))

		for i, line := range section.lines {
			if i == p.limit(maxItemsPerEntry) {
				p.drawOmittedCount(4, len(section.lines)-i)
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

// drawFooter draws what the reader can do about a problem apart from pasting its fix.
func (p *terminalPage) drawFooter(report Report) {
	summary := report.Summary
	hasProblems := summary.Fail+summary.Warn+summary.Unknown > 0
	if !hasProblems && !p.hasOmissions {
		return
	}

	drawHint := func(purpose, command string) { p.WriteParagraph(0, 2, dimSpan(purpose), commandSpan(" "+command)) }
	p.WriteNewline()
	if report.hasPlaybookTasks() {
		drawHint(playbookHint, playbookOption)
	}
	if hasProblems {
		drawHint("To learn more about a check:", "carbonio-check explain CHECK")
		drawHint("To skip a check:", "--skip CHECK")
		drawHint("To waive a problem that you accept:", "carbonio-check help waivers")
	}
	if p.hasOmissions {
		drawHint("To show shortened lists in full:", "--verbose")
	}
}
