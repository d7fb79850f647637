package report

// This file recognises local faults: problems that several nodes each have on their own machine.
//
// Suppose that all fifteen nodes were installed from one image with too little disk space. Each reports
// "svc1.example.com has 12 GB; it needs 50", with its own name and numbers. These results have fifteen different
// targets and messages, but the administrator has one thing to fix. Because only the affected node reports each
// of them, and the messages are the same apart from their values, they get the same faultKey. They then count as
// one cause, and share one entry.
//
// Where such an entry would be too long, summarizeLocalFaults shows the first node as an example, followed by
// "(similar on all 15 nodes)".

import (
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
)

// A faultKey is the same for all results that describe one fault. Usually such results have the same check and target,
// whichever nodes reported them.
//
// Several nodes may also each find the same fault on themselves, such as a full disk. The key then ignores the node's
// name in the target, and the values in the message.
type faultKey struct{ check, target, messageForm string }

// lineNumberPattern matches the line number in a target such as "/etc/hosts:2".
var lineNumberPattern = lazyregexp.New(`:\d+( |$)`)

func withoutLineNumber(target string) string { return lineNumberPattern.ReplaceAllString(target, "$1") }

func (r Result) faultKey() faultKey {
	switch {
	case r.isSelfReported:
		return faultKey{r.Check, r.targetServiceOrPort(), r.messageForm}
	case r.isAboutProbingNode() && r.hasFilePathTarget() && lineNumberPattern.MatchString(r.Target):
		// The line number is dropped, because the same faulty line of a file may have a different number on each node.
		return faultKey{r.Check, withoutLineNumber(r.Target), r.messageForm}
	}
	return faultKey{r.Check, r.Target, ""}
}

// countFaults returns the number of distinct faults among the results for which include returns true.
func countFaults(results []Result, include func(Result) bool) int {
	faults := map[faultKey]bool{}
	for _, result := range results {
		if include(result) {
			faults[result.faultKey()] = true
		}
	}
	return len(faults)
}

// markSelfReportedProblems sets isSelfReported on each problem that a node reports about itself. The flag stays false
// if another node reports a problem for the same check and target.
func markSelfReportedProblems(results []Result) {
	reportedByOthers := map[Ref]bool{}
	for i := range results {
		result := &results[i]
		if !result.hasProblemStatus() {
			continue
		}

		if node := result.nodeName(); node != result.Vantage || node == "" {
			reportedByOthers[result.ref()] = true
		}
	}

	for i := range results {
		result := &results[i]
		result.isSelfReported = result.hasProblemStatus() && !reportedByOthers[result.ref()]
	}
}

// targetServiceOrPort returns the service or port that the result's target names, or "" if it names neither.
// It is meant for a problem that a node reports about itself.
func (r Result) targetServiceOrPort() string {
	target := checks.ParseTargetName(r.Target)
	return target.Service + target.Port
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
	linesByFault := map[faultKey][]*entryLine{}
	for _, line := range lines {
		linesByFault[line.faultKey()] = append(linesByFault[line.faultKey()], line)
	}

	var summarized []*entryLine
	for _, line := range lines {
		sameFault := &problemEntry{lines: linesByFault[line.faultKey()]}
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
