package s3bench

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

// These are the widths, in characters, of the two values that the summary shows for each step.
const (
	summaryRateWidth = 12
	summaryTimeWidth = 10
)

// writeSummary writes a table with a row for each operation and object size, and a column for each thread count.
// Thread counts that do not fit continue in further tables. Failed requests are listed below.
func (p *terminalPage) writeSummary(result Result, gauges []gauge) {
	groups := groupSteps(result.Steps)
	if len(groups) == 0 {
		return
	}

	nameWidth := slices.Max(xslices.Map(result.Steps, func(step StepResult) int { return len(step.label()) }))
	columnsPerTable := max(1, (p.Width()-nameWidth)/(summaryRateWidth+summaryTimeWidth))

	for threadCounts := range slices.Chunk(result.Config.Threads, columnsPerTable) {
		header := strings.Repeat(" ", nameWidth)
		for _, threads := range threadCounts {
			header += p.alignRight(formatThreadCount(threads)+" ", summaryRateWidth+summaryTimeWidth)
		}
		p.WriteNewline()
		p.writeDimLine(strings.TrimRight(header, " "))

		for _, group := range groups {
			row := []terminal.Span{{Text: fmt.Sprintf("%-*s", nameWidth, group[0].label())}}
			for _, threads := range threadCounts {
				row = append(row, p.formatSummaryCells(result.findStep(group[0].Op, group[0].Size, threads), gauges)...)
			}
			p.writeRow(row)
		}
	}

	legend := "Times are averages."
	if slices.ContainsFunc(result.Steps, func(step StepResult) bool { return step.Op == OpGet }) {
		legend = "Times are averages, for reads until the first byte."
	}
	p.writeLegend(gauges, legend)

	for _, step := range result.Steps {
		if failures := step.describeFailures(); failures != "" {
			p.WriteParagraph(0, 2, terminal.Span{Text: step.labelWithThreads() + ": " + failures})
		}
	}
}

// formatSummaryCells returns the step's rate and its average time, or dashes if the step was not measured.
func (p *terminalPage) formatSummaryCells(step StepResult, gauges []gauge) []terminal.Span {
	rate, average := missingValueDash, missingValueDash
	if step.isMeasured() {
		rate = formatRateWithUnit(step.Rate, step.Unit)

		if latency := latencyKindsForGroup([]StepResult{step})[0].extract(step); latency != nil {
			average = formatMeasurement(latency.Avg) + " ms"
		}
	}

	return []terminal.Span{
		p.formatCell(rate, summaryRateWidth, toneOfCell(gauges, step.rateCell())),
		p.formatCell(average, summaryTimeWidth, toneOfCell(gauges, step.firstByteCell())),
	}
}

// writeLegend writes the text below a table, after the meaning of the brackets if any cell has them.
func (p *terminalPage) writeLegend(gauges []gauge, text string) {
	if slices.ContainsFunc(gauges, func(g gauge) bool { return len(g.cells) > 0 }) {
		text = "[ ] = deciding value. " + text
	}
	p.writeDimText(text)
}

// formatCell returns a right-aligned table cell. A cell with a tone is a deciding one, and stands in brackets.
func (p *terminalPage) formatCell(text string, width int, tone tone) terminal.Span {
	if tone == "" {
		return terminal.Span{Text: p.alignRight(text+" ", width)}
	}
	return terminal.Span{Text: p.alignRight("["+text+"]", width), Style: toneStyles[tone]}
}

// writeRow writes a table row without trailing spaces.
func (p *terminalPage) writeRow(row []terminal.Span) {
	last := &row[len(row)-1]
	last.Text = strings.TrimRight(last.Text, " ")
	p.WriteLine(0, row...)
}

// alignRight returns text right-aligned in a column of the given width, with at least one leading space.
func (p *terminalPage) alignRight(text string, width int) string {
	return strings.Repeat(" ", max(1, width-p.TextWidth(text))) + text
}
