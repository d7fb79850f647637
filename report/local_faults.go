package report

// This file words local faults: problems that several nodes each have on their own machine. The package similar
// recognises them. Where their entry would be too long, summarizeLocalFaults shows the first node as an example,
// followed by "(similar on all 15 nodes)".

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"carbonio-check/internal/diagnosis/similar"
	"carbonio-check/internal/x/xslices"
)

// wording returns what the package similar compares of the result.
func (r Result) wording() similar.Problem {
	wording := similar.Problem{
		Check:          r.Check,
		Target:         r.Target,
		Vantage:        r.Vantage,
		Node:           r.nodeName(),
		Status:         r.Status,
		Message:        cmp.Or(r.Reason, r.Message),
		Pattern:        r.Pattern,
		Form:           r.messageForm,
		Steps:          r.Steps,
		SharesFiles:    r.moduleDefinition().SharedFiles,
		IsSelfReported: r.isSelfReported,
	}
	if r.CausedBy != nil {
		wording.Cause = r.CausedBy.findingRef()
	}
	return wording
}

// countFaults returns the number of distinct faults among the results.
func countFaults(results []Result) int {
	faults := map[similar.Fault]bool{}
	for _, result := range results {
		faults[result.wording().Fault()] = true
	}
	return len(faults)
}

// markSelfReportedProblems sets isSelfReported on each problem; see [similar.MarkSelfReported].
func markSelfReportedProblems(results []Result) {
	var problems []*Result
	for i := range results {
		if results[i].hasProblemStatus() {
			problems = append(problems, &results[i])
		}
	}

	wordings := xslices.Map(problems, (*Result).wording)
	similar.MarkSelfReported(wordings)
	for i, problem := range problems {
		problem.isSelfReported = wordings[i].IsSelfReported
	}
}

func (r Result) hasFilePathTarget() bool { return strings.HasPrefix(r.Target, "/") }

// isAboutProbingNode reports whether the result is about the node that ran the probe, whatever its target is called.
func (r Result) isAboutProbingNode() bool {
	if r.Vantage == "" {
		return false
	}

	module := r.moduleDefinition()
	return module.Local || r.checkDefinition().Local || r.hasFilePathTarget() && !module.SharedFiles
}

// isLocalFault reports whether the nodes that reported the line's problem are themselves at fault.
func (l *entryLine) isLocalFault() bool {
	return l.results[0].isSelfReported || l.results[0].isAboutProbingNode()
}

// summarizeLocalFaults shortens the report of a fault that several nodes each find on themselves. If such a fault has
// more than maxDetailedItems results, all of its message lines are replaced by one example line. The lines of other
// faults are returned unchanged.
func summarizeLocalFaults(lines []*entryLine) []*entryLine {
	linesByFault := map[similar.Fault][]*entryLine{}
	for _, line := range lines {
		linesByFault[line.fault()] = append(linesByFault[line.fault()], line)
	}

	var summarized []*entryLine
	for _, line := range lines {
		sameFault := &problemEntry{lines: linesByFault[line.fault()]}
		switch {
		case len(sameFault.lines) == 1 || !line.isLocalFault() || sameFault.resultCount() <= maxDetailedItems:
			summarized = append(summarized, line)
		case line == sameFault.lines[0]:
			summarized = append(summarized, sameFault.collapseToExampleLine()...)
		}
	}
	return summarized
}

// collapseToExampleLine returns one line that shows the entry's first result as an example for all of them.
// If all results come from one node, it returns the entry's lines unchanged.
func (e *problemEntry) collapseToExampleLine() []*entryLine {
	results := e.results()
	nodes := map[string]bool{}
	for _, result := range results {
		nodes[result.Vantage] = true
	}
	if len(nodes) == 1 {
		return e.lines
	}

	example := mergeAcrossNodes(results[:1])[0]
	example.results = results
	example.evidence = e.sharedEvidence()
	example.similarNodes = slices.Sorted(maps.Keys(nodes))
	return []*entryLine{example}
}
