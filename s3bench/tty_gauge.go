package s3bench

import (
	"math"
	"strings"

	"carbonio-check/report/terminal"
)

// A bar has between minBarCells and maxBarCells characters, and one more for the limit.
// Their number is a multiple of three, so that the limit falls between two of them.
const (
	minBarCells = 9
	maxBarCells = 36
)

// gaugeColumns holds the widths, in characters, of the columns in a list of gauges.
type gaugeColumns struct{ name, bar, value, limit int }

// measureGauges returns the columns in which the gauges line up. The bars get the room that the texts leave.
func (p *terminalPage) measureGauges(gauges []gauge) gaugeColumns {
	var columns gaugeColumns
	sourceWidth := 0
	for _, gauge := range gauges {
		columns.name = max(columns.name, p.TextWidth(gauge.Name))
		columns.value = max(columns.value, p.TextWidth(gauge.Value))
		columns.limit = max(columns.limit, p.TextWidth(gauge.Limit))
		sourceWidth = max(sourceWidth, p.TextWidth(gauge.Source))
	}

	const markAndGaps = len("x ") + len("|") + 4*len("  ")
	room := p.Width() - markAndGaps - columns.name - columns.value - columns.limit - sourceWidth
	columns.bar = min(max(room, minBarCells), maxBarCells) / 3 * 3
	return columns
}

// writeGauges writes a line for each gauge. On a narrow terminal, the last columns continue on a second line.
func (p *terminalPage) writeGauges(gauges []gauge, columns gaugeColumns) {
	padding := func(text string, width int) string { return strings.Repeat(" ", 2+width-p.TextWidth(text)) }

	for _, gauge := range gauges {
		style := toneStyles[gauge.Tone()]
		bar := padding(gauge.Name, columns.name) + p.formatBar(gauge, columns.bar)
		value := padding(gauge.Value, columns.value) + gauge.Value
		source := padding(gauge.Limit, columns.limit) + gauge.Source
		if gauge.Limit == "" {
			bar, value = "", ""
			source = padding(gauge.Name, columns.name) + gauge.Source
		}

		p.WriteParagraph(0, columns.name+4,
			terminal.Span{Text: gauge.Mark(), Style: style},
			terminal.Span{Text: " " + gauge.Name},
			terminal.Span{Text: bar, Style: style},
			terminal.Span{Text: value, Style: terminal.StyleBold, Whole: true},
			terminal.Span{Text: "  " + gauge.Limit, Whole: true},
			terminal.Span{Text: source, Style: terminal.StyleDim, Whole: gauge.HasBar},
		)
	}
}

// formatBar returns a bar of the given number of cells, with a line at the limit. The bar reaches that line only if the
// value reaches the limit, and passes it whenever the value does.
func (p *terminalPage) formatBar(gauge gauge, cells int) string {
	full, empty, line := "█", "░", "│"
	if p.asciiOnly {
		full, empty, line = "#", ".", "|"
	}

	limitCell := int(math.Round(gaugeLimitPlace * float64(cells)))
	filled := int(math.Round(gauge.Fill() * float64(cells)))
	switch {
	case !gauge.HasBar:
		filled = 0
	case gauge.value < gauge.limit:
		filled = min(max(filled, 1), limitCell-1)
	case gauge.value > gauge.limit:
		filled = max(filled, limitCell+1)
	}

	bar := []rune(strings.Repeat(full, filled) + strings.Repeat(empty, cells-filled))
	return string(bar[:limitCell]) + line + string(bar[limitCell:])
}
