package report

import (
	"fmt"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/report/terminal"
)

// drawNetworkMatrix draws a table with the status of the network path between each pair of nodes. It draws nothing
// unless some path fails. A node's row is filled in only if a path from that node fails.
func (p *terminalPage) drawNetworkMatrix(report Report) {
	survey := newNodeAndPathIndex(report)
	nodes := report.Platform.Nodes
	hasFailingPath := func(from Node) bool { return survey.hasFailingPath(from, nodes) }
	if len(report.Run.Vantages) < 2 || !slices.ContainsFunc(nodes, hasFailingPath) {
		return
	}

	const indent = 2
	numberWidth := len(strconv.Itoa(len(nodes)))
	nameWidth := 0
	for _, node := range nodes {
		nameWidth = max(nameWidth, p.TextWidth(p.ShortName(node.Name)))
	}
	rowLabelWidth := numberWidth + 1 + nameWidth + 1
	cellWidth := numberWidth + 1
	if indent+rowLabelWidth+len(nodes)*cellWidth > p.Width() {
		return // The matrix is too large for the terminal, so it is left to the HTML report.
	}

	p.drawHeading("NETWORK", plainSpan("  connections from row to column, for the nodes with a failure"))
	columnNumbers := []terminal.Span{paddingSpan(rowLabelWidth)}
	for i := range nodes {
		columnNumbers = append(columnNumbers, dimSpan(fmt.Sprintf("%*d", cellWidth, i+1)))
	}
	p.WriteLine(indent, columnNumbers...)

	for i, from := range nodes {
		name := p.ShortName(from.Name)
		row := []terminal.Span{dimSpan(fmt.Sprintf("%*d", numberWidth, i+1)), plainSpan(" " + name)}
		if hasFailingPath(from) {
			row = append(row, paddingSpan(nameWidth-p.TextWidth(name)+1))
			for _, to := range nodes {
				row = append(row, paddingSpan(numberWidth), networkPathSymbol(survey.pathBetween(from.Name, to.Name)))
			}
		}
		p.WriteLine(indent, row...)
	}
}

func paddingSpan(width int) terminal.Span { return plainSpan(fmt.Sprintf("%*s", width, "")) }

// networkPathSymbol returns the symbol for the status of a network path. A nil path means that it was not checked.
func networkPathSymbol(path *networkPathSummary) terminal.Span {
	if path == nil {
		return StatusSymbol(checks.Skip)
	}
	return StatusSymbol(path.worstStatus)
}
