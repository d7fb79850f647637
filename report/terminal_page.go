package report

import (
	"fmt"
	"io"

	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
	"carbonio-check/report/terminal"
)

// maxPageWidth limits the width of a report in columns, because longer lines are hard to read.
const maxPageWidth = 120

// WriteTerminal writes the report for a person at a terminal. It shows the facts, the passes of the named checks, and
// every problem with its fix. It ends with whether mail and webmail work, what to fix first, and the verdict. A brief
// terminal gets only the notes and that ending. A verbose one also gets what was skipped, all evidence, long lists in full,
// and the passes of a single node. A machine that cannot run Carbonio, such as a laptop, gets a short report.
func WriteTerminal(w io.Writer, report Report, term terminal.Terminal) error {
	if report.isTrial() && !term.Brief && !term.Verbose {
		return writeTrial(w, report, term)
	}

	page := newTerminalPage(report, term)
	page.offerFixes(report)
	if term.Brief {
		page.drawNotes()
	} else {
		page.focusesOnProblems = report.Summary.Fail > 0 && !term.Verbose
		page.drawDetails(report)
	}
	page.drawEnding(report, ending{suggestsTestAccount: true})

	_, err := w.Write(page.Bytes())
	return err
}

// A terminalPage is a report that is being drawn.
type terminalPage struct {
	*terminal.Canvas
	describer
	term terminal.Terminal
	// typedNames are the subjects and checks whose results the page lists.
	typedNames []string
	// focusesOnProblems shortens the warnings and what has passed.
	focusesOnProblems bool
	// hasOmissions is set once a list has been shortened, so that the hints can recommend --verbose.
	hasOmissions bool
	// hidesFixesOfWarnings is set once a warning has been drawn without its fix.
	hidesFixesOfWarnings bool
	// screenColumns is the terminal's own width, which may exceed the page's.
	screenColumns int
	// entryPlaces has the place of each entry that the page has drawn with its head, by its number.
	entryPlaces  map[int]entryPlace
	printedFixes printedFixes
	// repeatsFixes gives each entry its whole fix, even if an earlier entry has the same.
	repeatsFixes bool
	// offer is nil unless the ending says how to apply the fixes.
	offer *fixOffer
	// hasCommands is set once a fix has shown commands.
	hasCommands bool
}

func newTerminalPage(report Report, term terminal.Terminal) *terminalPage {
	screenColumns := terminal.NewCanvas(term).Width()
	term.Width = min(term.Width, maxPageWidth)
	page := &terminalPage{
		Canvas:        terminal.NewCanvas(term),
		describer:     newDescriber(report),
		term:          term,
		screenColumns: screenColumns,
		entryPlaces:   map[int]entryPlace{},
	}
	if !report.hasReachedNoNode() {
		page.typedNames = report.typedNames()
	}
	page.isVerbose = term.Verbose
	page.showsFixesByHand = !term.Verbose
	return page
}

// offerFixes makes the page show the edits of automated fixes, and how to apply them all. A brief page has no fixes.
func (p *terminalPage) offerFixes(report Report) {
	p.automator = report.recommendedAutomator()
	if !p.term.Brief {
		p.offer = report.offerFixFile()
	}
}

func plainSpan(text string) terminal.Span { return terminal.Span{Text: text} }
func boldSpan(text string) terminal.Span  { return terminal.Span{Text: text, Style: terminal.StyleBold} }

func dimSpan(text string) terminal.Span { return terminal.Span{Text: text, Style: terminal.StyleDim} }

// spaced returns the span with a space before its text.
func spaced(span terminal.Span) terminal.Span {
	span.Text = " " + span.Text
	return span
}

// commandSpan returns a span for a command. It is never wrapped.
func commandSpan(text string) terminal.Span {
	return terminal.Span{Text: text, Style: terminal.StyleCyan, Whole: true}
}

// StatusSymbol returns the symbol of a status, in its colour.
func StatusSymbol(status checks.Status) terminal.Span {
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

// drawDetails draws everything that stands above the ending.
func (p *terminalPage) drawDetails(report Report) {
	p.drawHeader(report)
	if missing := listMissingSettings(report); missing != "" && p.isVerbose {
		p.WriteParagraph(2, 4, dimSpan("skipped because not configured: "+missing))
	}
	p.drawNotes()
	if report.options.ShowsOnlyProblems || report.isOutagesRun() {
		p.drawSubjects(report.overview(), withoutFacts(report.factLines()))
	} else {
		p.drawSubjects(report.overview(), report.factLines())
		p.drawResults(report)
	}

	// A single entry stands last, so that it stays on the screen and the ending need not repeat it.
	if len(report.overview().entries()) == 1 {
		p.drawAppendices(report)
		p.drawEntries(report)
	} else {
		p.drawEntries(report)
		p.drawAppendices(report)
	}
	p.drawHints(report)
	if report.isTrial() {
		p.WriteNewline()
		p.drawDemoCommand(report)
	}
	p.WriteNewline()
}

func (p *terminalPage) drawEntries(report Report) {
	for _, section := range report.overview().sections {
		p.drawSection(section.title, section.entries)
	}
}

// drawAppendices draws the sections that have nothing to fix.
func (p *terminalPage) drawAppendices(report Report) {
	p.drawWaived(report.Findings)
	if p.isVerbose {
		p.drawNetworkMatrix(report)
	}
	p.drawRestartPlan(report)
	p.drawUnexamined()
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
			p.drawDimLine(line.status, line.entryLine)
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

// drawHints draws what the reader can do about a problem apart from running its fix.
func (p *terminalPage) drawHints(report Report) {
	hasEntries := len(report.overview().sections) > 0

	var hint string
	switch {
	case p.hidesFixesOfWarnings:
		hint = `Add --verbose for the warnings' fixes. See also "carbonio-check explain CHECK".`
	case hasEntries && p.isVerbose:
		hint = `More: "carbonio-check explain CHECK", "carbonio-check help waivers"`
	case hasEntries:
		hint = `More: --verbose, "carbonio-check explain CHECK", "carbonio-check help waivers"`
	case p.hasOmissions && !p.isVerbose:
		hint = "Add --verbose to see more."
	default:
		return
	}

	p.WriteNewline()
	p.WriteParagraph(0, 0, dimSpan(hint))
}
