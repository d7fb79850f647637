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
	summaryRateWidth = 13
	summaryTimeWidth = 9
)

// writeSummary writes a table with a row for each operation and object size, and a column for each thread count.
// Thread counts that do not fit continue in further tables. Failed requests are listed below.
func (p *terminalPage) writeSummary(result Result) {
	groups := groupSteps(result.Steps)
	if len(groups) == 0 {
		return
	}

	nameWidth := slices.Max(xslices.Map(result.Steps, func(step StepResult) int { return len(step.name()) }))
	columnsPerTable := max(1, (p.Width()-nameWidth)/(summaryRateWidth+summaryTimeWidth))

	for threadCounts := range slices.Chunk(result.Config.Threads, columnsPerTable) {
		header := strings.Repeat(" ", nameWidth)
		for _, threads := range threadCounts {
			header += p.alignRight(formatThreadCount(threads), summaryRateWidth+summaryTimeWidth)
		}
		p.WriteNewline()
		p.writeDimLine(header)

		for _, group := range groups {
			row := fmt.Sprintf("%-*s", nameWidth, group[0].name())
			for _, threads := range threadCounts {
				row += p.formatSummaryCell(result.findStep(group[0].Op, group[0].Size, threads))
			}
			p.WriteLine(0, terminal.Span{Text: row})
		}
	}

	p.WriteNewline()
	for _, step := range result.Steps {
		if failures := step.describeFailures(); failures != "" {
			p.WriteParagraph(0, 2, terminal.Span{Text: step.nameWithThreads() + ": " + failures})
		}
	}
	p.writeWrapped(0, "Times are averages, and for GET they end at the first byte. Use --verbose to see percentiles.")
}

// formatSummaryCell returns the step's rate and its average time, or dashes if the step was not measured.
func (p *terminalPage) formatSummaryCell(step StepResult) string {
	rate, average := missingValueDash, missingValueDash
	if step.isMeasured() {
		rate = step.formatRate() + " " + strings.Replace(step.Unit, "requests", "req", 1)

		if latency := latencyKindsForGroup([]StepResult{step})[0].extract(step); latency != nil {
			average = formatMeasurement(latency.Avg) + " ms"
		}
	}
	return p.alignRight(rate, summaryRateWidth) + p.alignRight(average, summaryTimeWidth)
}

// alignRight returns text right-aligned in a column of the given width, with at least one leading space.
func (p *terminalPage) alignRight(text string, width int) string {
	return strings.Repeat(" ", max(1, width-p.TextWidth(text))) + text
}
