package history

import (
	"fmt"
	"io"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/timeline"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
)

// WriteTerminal writes the results of the runs, the problems that did not last, and the values that have moved. The suite
// describes the metrics in words, and tells which are getting worse. There must be at least one run.
func WriteTerminal(w io.Writer, runs []Run, term terminal.Terminal, suite checks.Suite) error {
	values := followValues(runs, suite)
	past := newTimeline(runs, values, term.Verbose)

	page := terminalPage{Canvas: terminal.NewCanvas(term), term: term}
	page.drawStrip(past)
	page.drawRuns(past)
	page.drawFlappingProblems(runs[len(runs)-1].Problems)
	page.drawVanishedProblems(runs)
	page.drawValues("GETTING WORSE", withCourse(values, gettingWorse))
	page.drawValues("OTHER CHANGES", withCourse(values, otherwiseChanged))
	if term.Verbose {
		page.drawValues("STEADY", withCourse(values, steady))
	}

	page.WriteNewline()
	for _, sentence := range past.Conclusion {
		page.WriteParagraph(0, 0, terminal.Span{Text: sentence, Style: terminal.StyleBold})
	}

	_, err := w.Write(page.Bytes())
	return err
}

type terminalPage struct {
	*terminal.Canvas
	term terminal.Terminal
}

func (p terminalPage) drawTitle(title string) {
	p.WriteNewline()
	p.WriteParagraph(0, 0, terminal.Span{Text: title, Style: terminal.StyleBold})
}

func (p terminalPage) drawHint(indent int, hint string) {
	p.WriteParagraph(indent, indent, terminal.Span{Text: hint, Style: terminal.StyleDim})
}

func (p terminalPage) drawStrip(past timeline.Timeline) {
	spans := []terminal.Span{{Text: past.From() + " "}}
	for _, mark := range past.Strip {
		spans = append(spans, report.StatusSymbol(mark.Status))
	}
	spans = append(spans, terminal.Span{Text: " " + past.To()})

	p.WriteLine(0, spans...)
	p.drawHint(0, "each "+past.Unit+":  ✓ passed  ! warning  ✗ failed  ? unknown  – not checked")
}

func (p terminalPage) drawRuns(past timeline.Timeline) {
	hint := "times are in UTC"
	if past.Omitted > 0 {
		hint += "; " + english.Count(past.Omitted, "other run") + " not shown (use --verbose)"
	}
	p.drawTitle("RUNS")
	p.drawHint(2, hint)

	resultWidth := 0
	for _, line := range past.Lines {
		resultWidth = max(resultWidth, len(line.Result))
	}

	for _, line := range past.Lines {
		symbol, lead := report.StatusSymbol(line.Status), fmt.Sprintf(" %s  %-*s  ", line.Time, resultWidth, line.Result)
		column := 2 + p.TextWidth(symbol.Text+lead)
		p.WriteParagraph(2, column, symbol, terminal.Span{Text: lead + p.fitProblems(line.Problems, p.Width()-column)})
	}
}

// fitProblems names as many problems as fit the width, but at least one, and counts the rest. Verbose output names all.
func (p terminalPage) fitProblems(problems []string, width int) string {
	text := strings.Join(problems, "; ")
	for named := len(problems) - 1; named > 0 && !p.term.Verbose && p.TextWidth(text) > width; named-- {
		text = strings.Join(problems[:named], "; ") + fmt.Sprintf("; %d more", len(problems)-named)
	}
	return text
}

func (p terminalPage) drawFlappingProblems(problems []Problem) {
	flapping := xslices.Filter(problems, func(problem Problem) bool { return problem.Flapping })
	if len(flapping) == 0 {
		return
	}

	p.drawTitle("FLAPPING")
	for _, problem := range flapping {
		p.WriteParagraph(2, 4,
			terminal.Span{Text: problem.Check, Style: terminal.StyleBold},
			terminal.Span{Text: "  " + problem.Past + "  " + problem.Message},
		)
	}
}

// drawVanishedProblems draws the latest problems that a second look has not found again.
func (p terminalPage) drawVanishedProblems(runs []Run) {
	var lines []string
	for _, run := range runs {
		for _, problem := range run.Vanished {
			lines = append(lines, run.Started.UTC().Format(runTimeFormat)+"  "+terminal.SanitizeLine(problem))
		}
	}
	if len(lines) == 0 {
		return
	}
	if !p.term.Verbose {
		lines = lastOf(lines, maxListedRuns)
	}

	p.drawTitle("BRIEF FAILURES THAT CAUSED NO ALERT")
	for _, line := range lines {
		p.WriteParagraph(2, 4, terminal.Span{Text: line})
	}
}

// drawValues draws the values of each metric. Unless the output is verbose, it draws only those that changed most.
func (p terminalPage) drawValues(title string, values []followedValue) {
	if len(values) == 0 {
		return
	}

	p.drawTitle(title)
	for _, ofMetric := range splitByMetric(values) {
		p.WriteParagraph(2, 2, terminal.Span{Text: ofMetric[0].title})

		for i, value := range ofMetric {
			if i == maxValuesPerMetric && !p.term.Verbose {
				p.drawHint(4, fmt.Sprintf("%d more with smaller changes (use --verbose)", len(ofMetric)-i))
				break
			}
			p.drawValue(value)
		}
	}
}

// drawValue draws a value's numbers. One that has moved gets a sparkline, whose scale starts at zero.
func (p terminalPage) drawValue(value followedValue) {
	text := value.describeAmounts()
	if value.place != "" {
		text = value.place + ": " + text
	}
	if value.course == steady {
		p.WriteParagraph(4, 6, terminal.Span{Text: text})
		return
	}

	sparkline := terminal.Sparkline(spreadEvenly(value.sizes(), maxStripMarks), p.term.ASCII)
	column := 4 + p.TextWidth(sparkline) + 2
	p.WriteParagraph(4, column, terminal.Span{Text: sparkline, Style: terminal.StyleCyan}, terminal.Span{Text: "  " + text})
	if forecast := value.describeForecast(); forecast != "" {
		p.WriteParagraph(column, column, terminal.Span{Text: forecast, Style: terminal.StyleYellow})
	}
}

// spreadEvenly returns up to count of the values, including the first and the last.
func spreadEvenly(values []float64, count int) []float64 {
	if len(values) <= count {
		return values
	}

	picked := make([]float64, count)
	for i := range picked {
		picked[i] = values[i*(len(values)-1)/(count-1)]
	}
	return picked
}
