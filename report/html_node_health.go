package report

import (
	"cmp"
	"fmt"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/runner"
)

// A nodeHealth holds the problems that one node has or is affected by.
type nodeHealth struct {
	OwnProblems      []*htmlEntry // the problems for which this node is at fault
	AffectedBy       []*htmlEntry // the failures elsewhere that affect this node
	IsUnobserved     bool         // the report has no observations from the node
	hasWaivedProblem bool
}

// HealthOf returns the record of the named node's problems. It creates the record on first use.
func (p *htmlPage) HealthOf(node string) *nodeHealth {
	if p.healthByNode[node] == nil {
		isUnobserved := !p.IsVantage[node] && !p.hasAnswered(node) || p.Verdict == runner.VerdictNothingChecked
		p.healthByNode[node] = &nodeHealth{IsUnobserved: isUnobserved}
	}
	return p.healthByNode[node]
}

// hasAnswered reports whether a remote run has a pass for the node.
func (p *htmlPage) hasAnswered(node string) bool {
	return p.Run.isRemote() && slices.ContainsFunc(p.Findings, func(result Result) bool {
		return result.Target == node && result.Status == checks.Pass
	})
}

// assignProblemsToNodes fills in the health of each node that has a problem or is affected by one.
func (p *htmlPage) assignProblemsToNodes() {
	for _, result := range p.Findings {
		if result.Waived == nil {
			continue
		}
		for _, node := range result.nodesAtFault(p.isNode) {
			p.HealthOf(node).hasWaivedProblem = true
		}
	}

	for _, entry := range p.allEntries() {
		p.assignEntryToNodes(entry)
	}
}

// assignEntryToNodes records the entry's problem in the health of the nodes that are at fault.
// A failure is also recorded for the other nodes that it affects.
func (p *htmlPage) assignEntryToNodes(entry *htmlEntry) {
	// A related result that is only unknown, or has a cause elsewhere, does not put its node at fault.
	results := slices.Concat(entry.entry.resultsToFix(), resultsOfLines(entry.entry.linesRelatedAs(incident.SameError)))
	results = xslices.Filter(results, func(result Result) bool { return result.CausedBy == nil })

	isAssigned := map[string]bool{}
	for _, result := range results {
		nodes := result.nodesAtFault(p.isNode)
		if nodes == nil && result.Status == checks.Unknown && p.isNode[result.Vantage] {
			nodes = []string{result.Vantage}
		}
		for _, node := range nodes {
			if health := p.HealthOf(node); !isAssigned[node] {
				isAssigned[node] = true
				health.OwnProblems = append(health.OwnProblems, entry)
			}
		}
	}

	if len(isAssigned) == 0 {
		p.PlatformWideEntries = append(p.PlatformWideEntries, entry)
	}
	if entry.Status != checks.Fail {
		return
	}

	for _, result := range append(results, entry.entry.consequences...) {
		for _, node := range p.nodesAffected(result) {
			if health := p.HealthOf(node); !isAssigned[node] {
				isAssigned[node] = true
				health.AffectedBy = append(health.AffectedBy, entry)
			}
		}
	}
}

func (h *nodeHealth) countProblemsOnNode(status checks.Status) int {
	return len(xslices.Filter(h.OwnProblems, func(entry *htmlEntry) bool { return entry.Status == status }))
}

// firstProblemNumber returns the number of the node's most urgent problem, or 0 if it has none.
func (h *nodeHealth) firstProblemNumber() int {
	if len(h.OwnProblems) == 0 {
		return 0
	}
	return h.OwnProblems[0].Number
}

// A nodeState is the appearance of a node in the drawing: its CSS class, its symbol, and its text in the legend.
type nodeState struct{ Class, Symbol, Meaning string }

var (
	nodeStateFaulty     = nodeState{"fail", "✗", "has a problem"}
	nodeStateAffected   = nodeState{"affected", affectedSymbol, "affected by a problem elsewhere"}
	nodeStateUnknown    = nodeState{"unknown", "?", "not fully checked"}
	nodeStateWarning    = nodeState{"warn", "!", "has a warning"}
	nodeStateNotCounted = nodeState{"skip", "–", "no data, or waived"}
	nodeStateHealthy    = nodeState{"pass", "✓", "no problem found on the node"}
)

// nodeStatesWorstFirst orders the states for the legend, and for choosing which nodes of a large platform to draw.
var nodeStatesWorstFirst = []nodeState{
	nodeStateFaulty, nodeStateAffected, nodeStateUnknown, nodeStateWarning, nodeStateNotCounted, nodeStateHealthy,
}

// State returns the worst state that applies to the node.
func (h *nodeHealth) State() nodeState {
	switch {
	case h.countProblemsOnNode(checks.Fail) > 0:
		return nodeStateFaulty
	case len(h.AffectedBy) > 0:
		return nodeStateAffected
	case h.countProblemsOnNode(checks.Unknown) > 0:
		return nodeStateUnknown
	case len(h.OwnProblems) > 0:
		return nodeStateWarning
	case h.IsUnobserved, h.hasWaivedProblem:
		return nodeStateNotCounted
	}
	return nodeStateHealthy
}

// Description returns everything that applies to the node, such as "1 fault, 2 warnings".
func (h *nodeHealth) Description() string {
	parts := []string{
		english.Count(h.countProblemsOnNode(checks.Fail), "fault"),
		fmt.Sprintf("%d unknown", h.countProblemsOnNode(checks.Unknown)),
		english.Count(h.countProblemsOnNode(checks.Warn), "warning"),
	}

	if len(h.AffectedBy) > 0 {
		parts = append(parts, "affected by "+english.Count(len(h.AffectedBy), "problem")+" elsewhere")
	}
	if h.hasWaivedProblem {
		parts = append(parts, "waived problems")
	}
	if h.IsUnobserved {
		parts = append(parts, "no data")
	}
	return cmp.Or(joinNonZeroCounts(parts...), "no problems")
}
