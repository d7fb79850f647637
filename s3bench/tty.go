package s3bench

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"strings"
	"unicode/utf8"

	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

// These are the widths, in characters, of the columns in the terminal report.
const (
	threadsColumnWidth = 7
	rateColumnWidth    = 14 // The rate column includes the spread, such as " ±3%".
	rateSpreadWidth    = 5
	latencyColumnWidth = 6

	// minWidthForBothLatencies is the terminal width needed to show the times to first and to last byte in one table.
	minWidthForBothLatencies = threadsColumnWidth + rateColumnWidth + 2*(8*latencyColumnWidth+2)
)

// maxLeftoversShown limits the undeleted objects that the terminal report lists. The JSON report lists them all.
const maxLeftoversShown = 16

const belowPolicyFix = "fix: look for a slow network link, a proxy or an overloaded S3 server; " +
	"the limits are Carbonio's, unless the settings policy.s3_* change them"

// WriteTTY writes a result for a terminal: the verdict, and then a summary of the steps.
//
// If term.Verbose is set, tables of percentiles replace the summary. They have the layout of
// github.com/zextras/s3-benchmark, with a sparkline under each column that shows how the value changes with the thread
// count.
func WriteTTY(w io.Writer, result Result, term terminal.Terminal) error {
	page := newTerminalPage(term)

	page.writeOverallVerdict(result.Verdict, verdictSuffix(result))
	page.writeCriteria(result)
	if result.Verdict == VerdictBelowPolicy {
		page.writeWrapped(2, belowPolicyFix)
	}
	page.writeNotesAndLeftovers(result)

	page.WriteNewline()
	page.writeHeader(result)

	if term.Verbose {
		for _, group := range groupSteps(result.Steps) {
			page.writeStepGroup(group)
		}
		page.WriteNewline()
		page.writeOverallVerdict(result.Verdict, verdictSuffix(result))
	} else {
		page.writeSummary(result)
	}

	_, err := w.Write(page.Bytes())
	return err
}

// A terminalPage is a benchmark report that is being laid out for a terminal.
type terminalPage struct {
	*terminal.Canvas
	asciiOnly bool
}

func newTerminalPage(term terminal.Terminal) *terminalPage {
	return &terminalPage{Canvas: terminal.NewCanvas(term), asciiOnly: term.ASCII}
}

// writeWrapped writes indented text, wrapped to the width of the terminal.
func (p *terminalPage) writeWrapped(indent int, text string) {
	p.WriteParagraph(indent, indent, terminal.Span{Text: text})
}

func (p *terminalPage) writeBoldLine(text string) {
	p.WriteLine(0, terminal.Span{Text: text, Style: terminal.StyleBold})
}

func (p *terminalPage) writeDimLine(text string) {
	p.WriteLine(0, terminal.Span{Text: text, Style: terminal.StyleDim})
}

// writeTitle writes the first line of the report, which names the program version and the workload.
func (p *terminalPage) writeTitle(result Result) {
	p.writeBoldLine(strings.TrimSpace("carbonio-check " + result.Tool + "  s3bench " + result.Config.Workload))
}

func (p *terminalPage) writeHeader(result Result) {
	p.writeTitle(result)
	p.writeWrapped(0, strings.TrimSpace(fmt.Sprintf("%s  %s at %s", result.Node, result.Bucket, result.Endpoint)))
	p.writeWrapped(0, fmt.Sprintf(
		"took %.0f s and wrote %s, %s; MB = 10^6 bytes, times in ms",
		float64(result.Took)/1e9, FormatSize(result.Written), result.Payload,
	))
}

// writeStepGroup writes the steps for one operation and object size.
// On a narrow terminal, the times to first and to last byte get separate tables.
func (p *terminalPage) writeStepGroup(group []StepResult) {
	p.WriteNewline()
	p.writeBoldLine(group[0].operationAndSizeTitle())

	kinds := latencyKindsForGroup(group)
	if p.Width() >= minWidthForBothLatencies {
		p.writeStepTable(group, kinds)
	} else {
		for _, kind := range kinds {
			p.writeStepTable(group, []latencyKind{kind})
		}
	}

	for _, remark := range describeStepProblems(group) {
		p.writeWrapped(2, remark)
	}
}

// writeStepTable writes a table with one row for each step, and eight columns for each kind of latency.
func (p *terminalPage) writeStepTable(group []StepResult, kinds []latencyKind) {
	p.writeStepTableHeader(group[0].Unit, kinds)

	for _, step := range group {
		var latencies strings.Builder
		for _, kind := range kinds {
			latencies.WriteString("  " + formatLatencyColumns(kind.extract(step)))
		}

		p.WriteLine(0,
			terminal.Span{Text: fmt.Sprintf("%*d", threadsColumnWidth, step.Threads)},
			terminal.Span{
				Text:  fmt.Sprintf("%*s", rateColumnWidth-rateSpreadWidth, step.formatRate()),
				Style: terminal.StyleBold,
			},
			terminal.Span{Text: fmt.Sprintf("%-5s", step.formatSpread()), Style: terminal.StyleDim},
			terminal.Span{Text: latencies.String()},
		)
	}

	if len(group) > 1 {
		sparklines := strings.TrimRight(p.formatSparklineRow(group, kinds), " ")
		p.WriteLine(0, terminal.Span{Text: sparklines, Style: terminal.StyleCyan})
	}
}

// writeStepTableHeader writes two lines: the names of the latency kinds, and below them the column names.
func (p *terminalPage) writeStepTableHeader(unit string, kinds []latencyKind) {
	kindsLine := strings.Repeat(" ", threadsColumnWidth+rateColumnWidth)
	columnsLine := fmt.Sprintf("%*s%*s", threadsColumnWidth, "threads", rateColumnWidth, unit+"     ")

	for _, kind := range kinds {
		kindsLine += fmt.Sprintf("  %-*s", 8*latencyColumnWidth, "  "+kind.Name)
		columnsLine += "  "
		for _, name := range latencyColumnNames {
			columnsLine += fmt.Sprintf("%*s", latencyColumnWidth, name)
		}
	}

	p.writeDimLine(strings.TrimRight(kindsLine, " "))
	p.writeDimLine(strings.TrimRight(columnsLine, " "))
}

// formatLatencyColumns returns the eight right-aligned latency cells of a table row, or dashes if latency is nil.
func formatLatencyColumns(latency *LatencySummary) string {
	values := latency.columnValues()

	var cells strings.Builder
	for i := range latencyColumnNames {
		cell := missingValueDash
		if i < len(values) {
			cell = formatMeasurement(values[i])
		}
		fmt.Fprintf(&cells, "%s%s", strings.Repeat(" ", latencyColumnWidth-utf8.RuneCountInString(cell)), cell)
	}
	return cells.String()
}

// sparklineMissingValue is the value for a step that was not measured. A sparkline shows it as a gap.
var sparklineMissingValue = math.NaN()

// formatSparklineRow returns a table row with a sparkline under the rate column and under each latency column.
func (p *terminalPage) formatSparklineRow(group []StepResult, kinds []latencyKind) string {
	rates := xslices.Map(group, func(step StepResult) float64 {
		if !step.isMeasured() {
			return sparklineMissingValue
		}
		return step.Rate
	})

	var row strings.Builder
	row.WriteString(strings.Repeat(" ", threadsColumnWidth))
	row.WriteString(p.formatSparkline(rates, rateColumnWidth-rateSpreadWidth))
	row.WriteString(strings.Repeat(" ", rateSpreadWidth))

	for _, kind := range kinds {
		row.WriteString("  ")
		for column := range latencyColumnNames {
			values := xslices.Map(group, func(step StepResult) float64 {
				if latency := kind.extract(step); latency != nil {
					return latency.columnValues()[column]
				}
				return sparklineMissingValue
			})
			row.WriteString(p.formatSparkline(values, latencyColumnWidth))
		}
	}
	return row.String()
}

// formatSparkline returns a sparkline, right-aligned in width. If not all values fit, it shows the last ones.
func (p *terminalPage) formatSparkline(values []float64, width int) string {
	values = values[max(0, len(values)-width+1):]
	return strings.Repeat(" ", width-len(values)) + terminal.Sparkline(values, p.asciiOnly)
}

// verdictSuffix returns the text that follows the overall verdict, such as ", 1 warning".
func verdictSuffix(result Result) string {
	suffix := ""
	if len(result.Warnings) > 0 {
		suffix += ", " + english.Count(len(result.Warnings), "warning")
	}
	if result.Interrupted {
		suffix += " (INTERRUPTED)"
	}
	return suffix
}

// writeCriteria writes one line for each criterion and for each warning.
func (p *terminalPage) writeCriteria(result Result) {
	for _, criterion := range result.Verdicts {
		mark := terminal.Span{Text: "✓", Style: terminal.StyleGreen}
		switch criterion.Verdict {
		case VerdictBelowPolicy:
			mark = terminal.Span{Text: "✗", Style: terminal.StyleRed}
		case VerdictUndetermined:
			mark = terminal.Span{Text: "?"}
		}

		text := fmt.Sprintf(" %-10s  %s", criterion.Name, criterion.Message)
		p.WriteParagraph(2, 16, mark, terminal.Span{Text: text})
	}

	for _, warning := range result.Warnings {
		mark := terminal.Span{Text: "!", Style: terminal.StyleYellow}
		p.WriteParagraph(2, 16, mark, terminal.Span{Text: fmt.Sprintf(" %-10s  %s", "warning", warning)})
	}
}

// writeNotesAndLeftovers writes the result's notes, the reason for an early end, and any objects left in the bucket.
func (p *terminalPage) writeNotesAndLeftovers(result Result) {
	for _, note := range result.Notes {
		p.writeWrapped(2, "note: "+note)
	}
	if result.Stopped != "" {
		p.writeWrapped(2, "stopped early: "+result.Stopped)
	}

	if len(result.Left) == 0 {
		return
	}

	p.WriteNewline()
	p.WriteLine(0, terminal.Span{
		Text:  fmt.Sprintf("LEFT IN THE BUCKET (%d)", len(result.Left)),
		Style: terminal.StyleRed,
	})
	for _, line := range english.Truncate(result.Left, maxLeftoversShown) {
		p.WriteLine(2, terminal.Span{Text: line})
	}
	p.WriteLine(2, terminal.Span{Text: "to remove them: " + cmp.Or(result.Remove, "carbonio-check s3bench clean")})
}

// writeOverallVerdict writes the verdict in capitals, followed by suffix.
func (p *terminalPage) writeOverallVerdict(verdict, suffix string) {
	style := terminal.StyleGreen
	if verdict == VerdictBelowPolicy || verdict == VerdictUndetermined {
		style = terminal.StyleRed
	}
	p.WriteLine(0, terminal.Span{Text: strings.ToUpper(verdict) + suffix, Style: style})
}
