package report

// This file fills the tables of the HTML page: the clusters, the nodes, and the connection matrix.

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/x/xslices"
)

// A tableCell is the text of a table cell with its CSS class.
type tableCell struct{ Class, Text string }

// noDataCell is shown where nothing was measured.
var noDataCell = tableCell{"soft", "–"}

// MemberCells returns a cell for each member of the cluster, with its name, its role and its replication lag.
func (p *htmlPage) MemberCells(cluster Cluster) []tableCell {
	return xslices.Map(cluster.Members, func(node string) tableCell {
		cell := clusterMemberStatusCell(cluster, node)
		cell.Text = strings.TrimSpace(p.ShortName(node) + " " + cell.Text)
		if lag, ok := p.replicationLags[moduleAndNodeKey{checkid.SubjectOf(cluster.Check), node}]; ok {
			cell.Text += ", " + FormatAmount(lag.metric, lag.value) + " behind"
		}
		return cell
	})
}

// clusterMemberStatusCell returns a cell with a cluster member's state: "unknown", "not ready" or "leader".
// The text is empty for any other member.
func clusterMemberStatusCell(cluster Cluster, node string) tableCell {
	switch {
	case slices.Contains(cluster.Unseen, node):
		return tableCell{"unknown", "unknown"}
	case !slices.Contains(cluster.Able, node):
		return tableCell{"fail", "not ready"}
	case node == cluster.Leader:
		return tableCell{"pass", "leader"}
	}
	return tableCell{"pass", ""}
}

// ToleranceCell returns the cell that says how many more members the cluster can lose. The members' states alone do not
// show that a failover would work, so the number is shown only if the cluster's own check agrees.
func (p *htmlPage) ToleranceCell(cluster Cluster) tableCell {
	contradicts := func(result Result) bool {
		return result.Check == cluster.Check && judged.Severity(result.foldedStatus()) >= judged.Severity(checks.Unknown)
	}

	switch {
	case cluster.Spare < 0 && len(cluster.Unseen) > 0:
		return tableCell{"unknown", "may have stopped"}
	case cluster.Spare < 0:
		return tableCell{"fail", "has stopped"}
	case cluster.Spare == 0 && len(cluster.Unseen) == 0:
		return tableCell{"", "no redundancy"}
	case cluster.Spare == 0, slices.ContainsFunc(p.Findings, contradicts):
		return tableCell{"unknown", "redundancy not confirmed"}
	}
	return tableCell{"pass", fmt.Sprintf("can lose %d", cluster.Spare)}
}

// MeasuredGauges returns the metric columns of the node table for which at least one node has a value.
func (p *htmlPage) MeasuredGauges() []nodeMetricColumn {
	return xslices.Filter(nodeMetricColumns, func(gauge nodeMetricColumn) bool {
		return slices.ContainsFunc(p.Platform.Nodes, func(node Node) bool {
			_, ok := p.worstReadings[metricAndNodeKey{gauge.metric, node.Name}]
			return ok
		})
	})
}

// GaugeCells returns the node's cells in the node table, with its worst value for each of the given metrics.
func (p *htmlPage) GaugeCells(node Node, gauges []nodeMetricColumn) []tableCell {
	return xslices.Map(gauges, func(gauge nodeMetricColumn) tableCell {
		result, ok := p.worstReadings[metricAndNodeKey{gauge.metric, node.Name}]
		if !ok {
			return noDataCell
		}

		value := result.Measured[gauge.metric]
		return tableCell{measurementCSSClass(result.Status, gauge.metric, value), FormatAmount(gauge.metric, value)}
	})
}

// maxMatrixNodes limits the connection matrix to the columns that fit on a phone.
const maxMatrixNodes = 30

// MatrixNodes returns the nodes for the connection matrix.
// On a large platform it returns the nodes with the most connection problems.
func (p *htmlPage) MatrixNodes() []Node {
	nodes := p.Platform.Nodes
	if len(nodes) <= maxMatrixNodes {
		return nodes
	}

	problemCounts := map[string]int{}
	for pair, path := range p.Paths {
		if path.worstStatus != checks.Pass {
			problemCounts[pair.from]++
			problemCounts[pair.to]++
		}
	}

	worstFirst := slices.SortedStableFunc(slices.Values(nodes), func(a, b Node) int {
		return problemCounts[b.Name] - problemCounts[a.Name]
	})
	return worstFirst[:maxMatrixNodes]
}

// PathCell returns the cell of the connection matrix for the path from one node to another.
func (p *htmlPage) PathCell(from, to Node) tableCell {
	path := p.pathBetween(from.Name, to.Name)
	switch {
	case path == nil:
		return noDataCell
	case path.lossRatio == 1:
		return tableCell{"failed", "lost"}
	case len(path.failureMessages) > 0:
		return tableCell{"failed", path.failedCheck}
	case path.lossRatio > 0:
		return tableCell{"warned", FormatAmount("_ratio", path.lossRatio)}
	case path.rttSeconds > 0:
		milliseconds := checks.FormatNumber(1000*path.rttSeconds, 2)
		return tableCell{measurementCSSClass(path.worstStatus, rttMetric, path.rttSeconds), milliseconds}
	case path.worstStatus == checks.Pass:
		return tableCell{"h0", StatusSymbol(checks.Pass).Text}
	}
	return tableCell{"soft", "?"}
}

// BrokenPathItems returns list items for the first few broken paths, each with its failures.
func (p *htmlPage) BrokenPathItems() []htmlListItem {
	return listItemsUpTo(p.brokenPaths(), maxPreviewItems, "", func(pair nodePair) htmlListItem {
		failures := listWithAnd(p.Paths[pair].failureMessages, maxDetailedItems)
		return htmlListItem{Text: fmt.Sprintf("%s → %s: %s", p.ShortName(pair.from), p.ShortName(pair.to), failures)}
	})
}

// brokenPaths returns the network paths on which a check fails although the destination is up, sorted by node names.
func (p *htmlPage) brokenPaths() []nodePair {
	pairs := xslices.Filter(slices.Collect(maps.Keys(p.Paths)), p.isPathBroken)
	slices.SortFunc(pairs, func(a, b nodePair) int {
		return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to))
	})
	return pairs
}

// measurementCSSClass returns the CSS class for a measured value. A failure or a warning has its own colour.
// Otherwise clock offsets and round trips are shaded by size, from "h0" below 1 ms to "h3" from 100 ms on.
func measurementCSSClass(status checks.Status, metric string, value float64) string {
	switch {
	case status == checks.Fail:
		return "failed"
	case status == checks.Warn:
		return "warned"
	case metric != clockOffsetMetric && metric != rttMetric:
		return ""
	}

	shade := 0
	for _, seconds := range []float64{0.001, 0.01, 0.1} {
		if math.Abs(value) >= seconds {
			shade++
		}
	}
	return fmt.Sprintf("h%d", shade)
}
