package s3bench

import (
	"bytes"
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

// WriteTTY writes a result for a terminal: the deciding values as bars, a summary of the steps, and last the verdict.
//
// If term.Verbose is set, tables of percentiles replace the summary. They have the layout of
// github.com/zextras/s3-benchmark, with a sparkline under each column that shows how the value changes with the thread
// count.
func WriteTTY(w io.Writer, result Result, term terminal.Terminal) error {
	page := newTerminalPage(term)
	gauges := buildGauges(result)

	page.writeTitle(result)
	page.writeDimText(result.describeRun())
	if len(gauges) > 0 {
		page.WriteNewline()
		page.writeGauges(gauges, page.measureGauges(gauges))
	}

	if term.Verbose {
		for _, group := range groupSteps(result.Steps) {
			page.writeStepGroup(group)
		}
		page.WriteNewline()
		page.writeDimText("Times are in ms, and MB = 10^6 bytes. Measured by carbonio-check " + result.Tool + ".")
	} else {
		page.writeSummary(result, gauges)
	}

	page.WriteNewline()
	page.writeRemarks(listRemarks(result))
	page.writeLeftovers(result)
	page.writeConclusion(conclude(result, gauges))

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

// writeDimText writes dim text, wrapped to the width of the terminal.
func (p *terminalPage) writeDimText(text string) {
	p.WriteParagraph(0, 0, terminal.Span{Text: text, Style: terminal.StyleDim})
}

// writeTitle writes the first line of the report, which names the bucket.
func (p *terminalPage) writeTitle(result Result) {
	p.WriteParagraph(0, 0,
		terminal.Span{Text: "S3 benchmark of bucket " + result.Bucket, Style: terminal.StyleBold},
		terminal.Span{Text: " at " + result.Endpoint},
	)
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

// toneStyles maps each tone to its style on a terminal.
var toneStyles = map[tone]terminal.Style{
	tonePass:    terminal.StyleGreen,
	toneWarn:    terminal.StyleYellow,
	toneFail:    terminal.StyleRed,
	toneUnknown: terminal.StyleMagenta,
	toneNeutral: terminal.StyleBold,
}

func (p *terminalPage) writeRemarks(remarks []remark) {
	for _, remark := range remarks {
		label := terminal.Span{Text: remark.Label + ":", Style: toneStyles[remark.Tone]}
		p.WriteParagraph(0, 2, label, terminal.Span{Text: " " + remark.Text})
	}
}

// writeLeftovers writes the objects that were left in the bucket, and the command that removes them.
func (p *terminalPage) writeLeftovers(result Result) {
	if len(result.Left) == 0 {
		return
	}

	p.WriteLine(0, terminal.Span{
		Text:  fmt.Sprintf("LEFT IN THE BUCKET (%d)", len(result.Left)),
		Style: terminal.StyleRed,
	})
	for _, line := range english.Truncate(result.Left, maxLeftoversShown) {
		p.WriteLine(2, terminal.Span{Text: line})
	}
	p.WriteLine(2, terminal.Span{Text: "to remove them: " + cmp.Or(result.Remove, "carbonio-check s3bench clean")})
}

// writeConclusion writes the fix, if there is one, and the verdict.
func (p *terminalPage) writeConclusion(c conclusion) {
	if c.Fix != "" {
		p.writeRemarks([]remark{{Tone: toneNeutral, Label: "Fix", Text: c.Fix}})
	}
	if !bytes.HasSuffix(p.Bytes(), []byte("\n\n")) {
		p.WriteNewline()
	}

	rest := ""
	if c.Scope != "" {
		rest += " " + c.Scope
	}
	if c.Reason != "" {
		rest += ": " + c.Reason
	}
	p.WriteParagraph(0, 0, terminal.Span{Text: c.Headline, Style: toneStyles[c.Tone]}, terminal.Span{Text: rest})
}
