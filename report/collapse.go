package report

// This file words the results of an entry as few lines.
//
// Suppose that a firewall blocks ports 389 and 636 of svc1, and 14 nodes notice it. That gives 28 results, which
// collapse in two steps:
//
//  1. mergeAcrossNodes makes one line of the 14 results that say the same thing about port 389, and another line
//     for port 636. Each lists its 14 probing nodes.
//  2. mergeAcrossTargets makes one line of those two, if they differ only in the target. That line lists both ports.

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"carbonio-check/internal/diagnosis/similar"
	"carbonio-check/internal/x/xslices"
)

// maxDetailedItems is the longest list of similar items that is shown in full. A longer list is summarised.
const maxDetailedItems = similar.MaxApart

// An entryLine is one message of one check, with the targets that it is about and the nodes that reported it.
type entryLine struct {
	check    string
	message  string // the message about the first target
	pattern  string // the message, with checks.MessagePlaceholder instead of the target's name
	targets  []string
	vantages []string
	evidence map[string]string // the evidence that all of the line's results share
	results  []Result          // the results that were collapsed into the line

	// similarNodes lists all nodes with the same fault, if this line shows just one of them as an example.
	similarNodes []string
}

// mergeIntoLines merges the results that say the same, about any target and from any node.
func mergeIntoLines(results []Result) []*entryLine {
	return mergeAcrossTargets(mergeAcrossNodes(results))
}

// mergeAcrossNodes merges results with the same target and message into one line, whichever nodes reported them.
// It also merges a message that several nodes each report about themselves, replacing their names with "the node".
func mergeAcrossNodes(results []Result) []*entryLine {
	var lines []*entryLine
	linesByStatement := map[similar.Statement]*entryLine{}
	for _, result := range results {
		wording := result.wording()
		message, key := wording.Message, wording.Statement()

		line := linesByStatement[key]
		switch {
		case line == nil:
			line = &entryLine{
				check:    result.Check,
				message:  message,
				pattern:  cmp.Or(result.Pattern, message),
				targets:  []string{result.Target},
				evidence: maps.Clone(result.Evidence),
			}
			linesByStatement[key] = line
			lines = append(lines, line)

		// The line now covers several nodes, so it gets the form of the message that does not name a node.
		case result.isSelfReported:
			line.message = key.Message
			line.pattern = key.Message
			line.targets[0] = wording.TargetWithoutNode()
		}

		line.vantages = append(line.vantages, result.Vantage)
		line.results = append(line.results, result)
		keepSharedEvidence(line.evidence, result.Evidence)
	}
	return lines
}

// mergeAcrossTargets merges lines in which the same nodes report the same message about different targets, such as two
// ports. A few such lines stay separate if their evidence or remedies differ. Many such lines are always merged.
func mergeAcrossTargets(lines []*entryLine) []*entryLine {
	type statement struct{ check, pattern, vantages string }

	var statements []statement
	linesByStatement := map[statement][]*entryLine{}
	for _, line := range lines {
		key := statement{line.check, line.pattern, strings.Join(line.vantages, "\n")}
		if linesByStatement[key] == nil {
			statements = append(statements, key)
		}
		linesByStatement[key] = append(linesByStatement[key], line)
	}

	var collapsed []*entryLine
	for _, key := range statements {
		alike := linesByStatement[key]
		// A list of targets reads as a list of faulty nodes.
		blamesTargets := !alike[0].results[0].moduleDefinition().BlamesNoNode
		if len(alike) > maxDetailedItems || blamesTargets && differOnlyInTarget(alike) {
			collapsed = append(collapsed, mergeLinesIntoFirst(alike))
		} else {
			collapsed = append(collapsed, alike...)
		}
	}
	return collapsed
}

// differOnlyInTarget reports whether the lines all have the same evidence and remedy.
// The caller has already established that their messages differ only in the target's name.
func differOnlyInTarget(lines []*entryLine) bool {
	return xslices.All(lines, func(line *entryLine) bool {
		return maps.Equal(line.evidence, lines[0].evidence) && line.remedyText() == lines[0].remedyText()
	})
}

// mergeLinesIntoFirst adds the targets and results of all lines to the first one, and returns that line.
func mergeLinesIntoFirst(lines []*entryLine) *entryLine {
	first := lines[0]
	for _, line := range lines[1:] {
		first.targets = append(first.targets, line.targets...)
		first.results = append(first.results, line.results...)
		keepSharedEvidence(first.evidence, line.evidence)
	}
	return first
}

func resultsOfLines(lines []*entryLine) []Result {
	return slices.Concat(xslices.Map(lines, func(line *entryLine) []Result { return line.results })...)
}

func (l *entryLine) fault() similar.Fault { return l.results[0].wording().Fault() }

// remedyText returns the remedy of the line's first result, without the name of the node that reported it.
func (l *entryLine) remedyText() string { return l.results[0].wording().NeutralRemedy().String() }

// namesTarget reports whether the line's message has the name of its first target, and so is not true of the others.
func (l *entryLine) namesTarget() bool { return l.pattern != l.message }

// isBareReason reports whether the line's message says only why a check could not be made.
func (l *entryLine) isBareReason() bool { return l.results[0].Reason != "" }

// keepSharedEvidence compares two maps of evidence, and deletes from the first map every key whose value differs in the
// second map.
func keepSharedEvidence(evidence, other map[string]string) {
	maps.DeleteFunc(evidence, func(name, value string) bool { return other[name] != value })
}

// evidenceExcept returns a copy of the map evidence, without the keys that also occur in the map shared.
func evidenceExcept(evidence, shared map[string]string) map[string]string {
	remaining := maps.Clone(evidence)
	for name := range shared {
		delete(remaining, name)
	}
	return remaining
}
