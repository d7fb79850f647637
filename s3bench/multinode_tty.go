package s3bench

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"carbonio-check/internal/words/english"
	"carbonio-check/report/terminal"
)

const (
	// nodeRateColumnWidth is the width of each "alone" and "together" column in the multi-node report.
	nodeRateColumnWidth = 10

	totalsRowLabel = "all"
)

// WriteMultiNodeTTY writes a multi-node result for a terminal: the verdicts, and then a table for each operation and
// object size. Each node has a row that shows, for each thread count, its rate alone and together with the others.
func WriteMultiNodeTTY(w io.Writer, result MultiNodeResult, term terminal.Terminal) error {
	page := newTerminalPage(term)

	page.writeOverallVerdict(result.Verdict, "")
	for _, node := range result.Nodes {
		page.writeNodeSummary(node)
	}

	// The first node that completed the simultaneous run supplies the header and the list of steps.
	if i := slices.IndexFunc(result.Nodes, func(node NodeResults) bool { return node.Together != nil }); i >= 0 {
		reference := result.Nodes[i].Together
		page.WriteNewline()
		page.writeTitle(*reference)
		page.writeWrapped(0, fmt.Sprintf("%s at %s", reference.Bucket, reference.Endpoint))
		page.writeWrapped(0, fmt.Sprintf(
			"Measured from %s, first one at a time and then all together; MB = 10^6 bytes. "+
				"The last row shows the combined rate, also as a percentage of the sum of the separate rates.",
			english.Count(len(result.Nodes), "node"),
		))

		for _, group := range groupSteps(reference.Steps) {
			page.writeMultiNodeGroup(result, group)
		}
	}

	_, err := w.Write(page.Bytes())
	return err
}

// writeMultiNodeGroup writes the rates of all nodes for one operation and object size.
// It puts as many thread counts side by side as the terminal allows, and continues in further tables.
func (p *terminalPage) writeMultiNodeGroup(result MultiNodeResult, group []StepResult) {
	nameWidth := len(totalsRowLabel)
	for _, node := range result.Nodes {
		nameWidth = max(nameWidth, p.TextWidth(node.Node))
	}

	p.WriteNewline()
	p.writeBoldLine(group[0].operationAndSizeTitle() + ", " + group[0].Unit)

	stepsPerTable := max(1, (p.Width()-nameWidth)/(2*nodeRateColumnWidth))
	for steps := range slices.Chunk(group, stepsPerTable) {
		p.writeMultiNodeTableHeader(steps, nameWidth)
		for _, node := range result.Nodes {
			p.writeNodeRow(node, steps, nameWidth)
		}
		p.writeTotalsRow(result.Sums, steps, nameWidth)
	}
}

// writeMultiNodeTableHeader writes two lines: the thread counts, and below each the labels "alone" and "together".
func (p *terminalPage) writeMultiNodeTableHeader(steps []StepResult, nameWidth int) {
	threadsLine := strings.Repeat(" ", nameWidth)
	columnsLine := strings.Repeat(" ", nameWidth)
	for _, step := range steps {
		threadsLine += fmt.Sprintf("%*s", 2*nodeRateColumnWidth, formatThreadCount(step.Threads))
		columnsLine += fmt.Sprintf("%*s%*s", nodeRateColumnWidth, "alone", nodeRateColumnWidth, "together")
	}

	p.writeDimLine(threadsLine)
	p.writeDimLine(columnsLine)
}

// writeNodeRow writes one node's rates, alone and together, for each of the steps.
func (p *terminalPage) writeNodeRow(node NodeResults, steps []StepResult, nameWidth int) {
	cells := []string{node.Node, strings.Repeat(" ", nameWidth-p.TextWidth(node.Node))}
	for _, step := range steps {
		alone, together := node.findAloneAndTogetherSteps(step)
		cells = append(cells, p.alignRateCell(alone.formatRate()), p.alignRateCell(together.formatRate()))
	}

	p.WriteLine(0, terminal.Span{Text: strings.Join(cells, "")})
}

// writeTotalsRow writes the table row with the totals of all nodes. Each benchmark step gets two cells. The second cell
// is the total rate while all nodes ran together. The first cell gives that rate as a percentage of the total from the
// runs in which each node was alone.
func (p *terminalPage) writeTotalsRow(totals []StepTotal, steps []StepResult, nameWidth int) {
	cells := []string{fmt.Sprintf("%-*s", nameWidth, totalsRowLabel)}

	for _, step := range steps {
		i := slices.IndexFunc(totals, func(total StepTotal) bool {
			return total.Op == step.Op && total.Size == step.Size && total.Threads == step.Threads
		})

		percentage, rate := missingValueDash, missingValueDash
		if i >= 0 {
			percentage = fmt.Sprintf("%.0f%%", 100*totals[i].Together/totals[i].Alone)
			rate = formatMeasurement(totals[i].Together)
		}
		cells = append(cells, p.alignRateCell(percentage), p.alignRateCell(rate))
	}

	p.writeBoldLine(strings.Join(cells, ""))
}

// alignRateCell returns text right-aligned in a column of the multi-node table, with at least one leading space.
func (p *terminalPage) alignRateCell(text string) string {
	return p.alignRight(text, nodeRateColumnWidth)
}

// writeNodeSummary writes a node's verdicts from the simultaneous run, and the problems of both of its runs.
func (p *terminalPage) writeNodeSummary(node NodeResults) {
	p.writeBoldLine(node.Node)
	if node.Failed != "" {
		p.WriteParagraph(2, 4, terminal.Span{Text: "? " + node.Failed})
	}

	for _, result := range []*Result{node.Alone, node.Together} {
		if result == nil {
			continue
		}
		if result == node.Together {
			p.writeCriteria(*result)
		}
		p.writeNotesAndLeftovers(*result)
	}
}
