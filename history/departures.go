package history

// This file notices that a node has dropped out of the platform's list. Its checks then end without any finding.

import (
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
)

// followNodes returns the node lists to store, and a change for each node that the report's source has lost.
// Only a run of all checks that has read its source completely counts.
//
// Each source is compared only with itself. An inventory lists more than a discovery can find, so a run by hand with -i
// would otherwise make the next scheduled run report nodes as gone.
func followNodes(stored news.NodeLists, current report.Report) (news.NodeLists, []report.Change) {
	source := current.Run.NodeSource
	if source == "" || len(current.Run.Asked) > 0 || current.Run.Interrupted {
		return stored, nil
	}

	// A probing node is still checked, even under a name that the source does not list.
	known := current.AllNodeNames()
	renames := report.DetectRenames(stored[source], known)

	var departures []report.Change
	for _, node := range stored[source] {
		if !slices.Contains(known, renames.Node(node)) {
			departures = append(departures, report.Change{
				Kind:   report.ChangeUnchecked,
				Target: node,
				Status: checks.Skip,
				Reason: node + " is gone from " + source,
				News:   news.Facts{Nodes: []string{node}, IsDeparture: true},
			})
		}
	}

	next := news.NodeLists{}
	maps.Copy(next, stored)
	next[source] = xslices.Map(current.Platform.Nodes, func(node report.Node) string { return node.Name })
	return next, departures
}
