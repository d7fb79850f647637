package s3bench

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

const (
	// nodeRateColumnWidth is the width of each "alone" and "together" column in the multi-node report.
	nodeRateColumnWidth = 10

	totalsRowLabel = "all"
)

// WriteMultiNodeTTY writes a multi-node result for a terminal: each node's deciding values as bars, a table for each
// operation and object size, and last the verdict. In a table, each node has a row that shows, for each thread count,
// its rate alone and together with the others.
func WriteMultiNodeTTY(w io.Writer, result MultiNodeResult, term terminal.Terminal) error {
	page := newTerminalPage(term)
	nodes := xslices.Map(result.Nodes, newNodeReport)

	// The first node that completed the simultaneous run supplies the header and the list of steps.
	if i := slices.IndexFunc(nodes, func(node nodeReport) bool { return node.Together != nil }); i >= 0 {
		reference := nodes[i].Together
		page.writeTitle(*reference)
		page.writeDimText(fmt.Sprintf("from %s, each alone and then all together; the second run decides",
			english.Count(len(nodes), "node")))
		page.writeNodeGauges(nodes)

		for _, group := range groupSteps(reference.Steps) {
			page.writeMultiNodeGroup(nodes, result.Sums, group)
		}
		page.writeLegend(gaugesOfAll(nodes), `"all" is the sum together, and its % of the sum alone.`)
	}

	for _, node := range nodes {
		page.writeNodeRemarks(node)
	}
	page.WriteNewline()
	page.writeConclusion(concludeForNodes(result.Verdict, nodes))

	_, err := w.Write(page.Bytes())
	return err
}

// writeNodeGauges writes the bars of each node, all to the same scale.
func (p *terminalPage) writeNodeGauges(nodes []nodeReport) {
	columns := p.measureGauges(gaugesOfAll(nodes))
	for _, node := range nodes {
		if len(node.gauges) > 0 {
			p.WriteNewline()
			p.writeBoldLine(node.Node)
			p.writeGauges(node.gauges, columns)
		}
	}
}

// writeMultiNodeGroup writes the rates of all nodes for one operation and object size, and also their times to first
// byte if one of those is a deciding value.
// It puts as many thread counts side by side as the terminal allows, and continues in further tables.
func (p *terminalPage) writeMultiNodeGroup(nodes []nodeReport, totals []StepTotal, group []StepResult) {
	nameWidth := len(totalsRowLabel)
	showsFirstByte := false
	for _, node := range nodes {
		nameWidth = max(nameWidth, p.TextWidth(node.Node))
		for _, step := range group {
			showsFirstByte = showsFirstByte || toneOfCell(node.gauges, step.firstByteCell()) != ""
		}
	}

	stepsPerTable := max(1, (p.Width()-nameWidth)/(2*nodeRateColumnWidth))
	for steps := range slices.Chunk(group, stepsPerTable) {
		p.WriteNewline()
		p.writeMultiNodeTableHeader(steps, nameWidth)
		for _, node := range nodes {
			p.writeNodeRow(node, steps, nameWidth, StepResult.formatRate, StepResult.rateCell)
		}
		p.writeTotalsRow(totals, steps, nameWidth)

		if showsFirstByte {
			p.writeDimLine("first byte, ms")
			for _, node := range nodes {
				p.writeNodeRow(node, steps, nameWidth, StepResult.formatFirstByte, StepResult.firstByteCell)
			}
		}
	}
}

// writeMultiNodeTableHeader writes the title, the thread counts, and below each the labels "alone" and "together".
func (p *terminalPage) writeMultiNodeTableHeader(steps []StepResult, nameWidth int) {
	threadsLine := strings.Repeat(" ", nameWidth-1)
	columnsLine := threadsLine
	for _, step := range steps {
		threadsLine += fmt.Sprintf("%*s", 2*nodeRateColumnWidth, formatThreadCount(step.Threads))
		columnsLine += fmt.Sprintf("%*s%*s", nodeRateColumnWidth, "alone", nodeRateColumnWidth, "together")
	}

	p.writeBoldLine(steps[0].label() + ", " + steps[0].Unit)
	p.writeDimLine(threadsLine)
	p.writeDimLine(columnsLine)
}

// writeNodeRow writes one kind of a node's measurements, alone and together, for each of the steps.
func (p *terminalPage) writeNodeRow(
	node nodeReport, steps []StepResult, nameWidth int, format func(StepResult) string, cellOf func(StepResult) cell,
) {
	row := []terminal.Span{{Text: node.Node + strings.Repeat(" ", nameWidth-p.TextWidth(node.Node))}}
	for _, step := range steps {
		alone, together := node.findAloneAndTogetherSteps(step)
		row = append(row,
			p.formatCell(format(alone), nodeRateColumnWidth, ""),
			p.formatCell(format(together), nodeRateColumnWidth, toneOfCell(node.gauges, cellOf(step))),
		)
	}
	p.writeRow(row)
}

// writeTotalsRow writes the table row with the totals of all nodes. Each benchmark step gets two cells. The second cell
// is the total rate while all nodes ran together. The first cell gives that rate as a percentage of the total from the
// runs in which each node was alone.
func (p *terminalPage) writeTotalsRow(totals []StepTotal, steps []StepResult, nameWidth int) {
	row := fmt.Sprintf("%-*s", nameWidth, totalsRowLabel)

	for _, step := range steps {
		i := slices.IndexFunc(totals, func(total StepTotal) bool {
			return total.Op == step.Op && total.Size == step.Size && total.Threads == step.Threads
		})

		percentage, rate := missingValueDash, missingValueDash
		if i >= 0 {
			percentage = fmt.Sprintf("%.0f%%", 100*totals[i].Together/totals[i].Alone)
			rate = formatMeasurement(totals[i].Together)
		}
		row += p.formatCell(percentage, nodeRateColumnWidth, "").Text + p.formatCell(rate, nodeRateColumnWidth, "").Text
	}

	p.writeBoldLine(strings.TrimRight(row, " "))
}

// writeNodeRemarks writes why a node has no result, and the problems of both of its runs.
func (p *terminalPage) writeNodeRemarks(node nodeReport) {
	var remarks []remark
	if reason := node.explainMissingVerdict(); reason != "" {
		remarks = append(remarks, remark{Tone: toneUnknown, Label: "No result", Text: reason})
	}

	if node.Together != nil {
		remarks = append(remarks, listRemarks(*node.Together)...)
	}
	if node.Alone != nil {
		// Only the simultaneous run is judged, so the warnings of the other would repeat or contradict its own.
		notes := append(newNotes(node.Alone.Notes...), newNotes(node.Alone.describeEarlyEnd())...)
		remarks = append(remarks, xslices.Filter(notes, func(note remark) bool {
			return !slices.ContainsFunc(remarks, func(r remark) bool { return r.Text == note.Text })
		})...)
	}

	withLeftovers := xslices.Filter([]*Result{node.Alone, node.Together}, func(r *Result) bool { return r != nil && len(r.Left) > 0 })
	if len(remarks) == 0 && len(withLeftovers) == 0 {
		return
	}

	p.WriteNewline()
	p.writeBoldLine(node.Node)
	p.writeRemarks(remarks)
	for _, run := range withLeftovers {
		p.writeLeftovers(*run)
	}
}
