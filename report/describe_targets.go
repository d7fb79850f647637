package report

// This file adds to a message the targets and the nodes that it does not name itself.

import (
	"cmp"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
)

// describeLine returns the line's message with its targets and the nodes that reported it.
// Each list has up to maxNames names.
func (d describer) describeLine(line *entryLine, maxNames int) string {
	return d.messageWithTargets(line, maxNames) + d.reportingNodesSuffix(line, maxNames)
}

// messageWithTargets returns the message about the line's first target, followed by up to maxNames further targets.
func (d describer) messageWithTargets(line *entryLine, maxNames int) string {
	text := line.message
	if len(line.vantages) > 1 && line.results[0].isSelfReported {
		text = strings.Replace(text, onSomeNode, " on "+d.formatReportingNodes(line.vantages, maxNames), 1)
	}

	if prefix := d.missingTarget(line); prefix != "" {
		text = prefix + ": " + text
	}
	if len(line.targets) > 1 {
		text += "; the same applies to " + formatTargetList(line.targets[1:], maxNames)
	}
	return text
}

// onSomeNode is how a message that several nodes report about themselves refers to them; see mergeAcrossNodes.
const onSomeNode = " on the node"

// missingTarget returns the part of the line's first target that a reader needs and that the message lacks, or "".
func (d describer) missingTarget(line *entryLine) string {
	whole, result := line.targets[0], line.results[0]
	isKnown := func(name string) bool {
		return mentionsName(line.message, name) || len(d.run.Vantages) == 1 && name == d.run.Vantages[0].Node
	}

	// A bare reason, such as a missing program, does not say what could not be checked.
	needsLabel := len(line.targets) > 1 || result.Reason != "" || result.moduleDefinition().UserNamesTargets
	isMissing := func(name string) bool {
		return !isKnown(name) && name != result.Subject() && (needsLabel || d.isProperName(name))
	}

	target := checks.ParseTargetName(whole)
	switch portNumber, _, _ := strings.Cut(target.Port, "/"); {
	case target.Port != "":
		if isKnown(target.Node) && isKnown(portNumber) {
			return ""
		}
		return whole
	case !isMissing(target.Node):
		target.Node = ""
	}

	if !isMissing(target.Service) {
		target.Service = ""
	}
	if target.Service != "" && target.Node != "" {
		return whole
	}
	return cmp.Or(target.Service, target.Node)
}

// isProperName reports whether the name is that of a node, a file, a port, an inventory group or a unit. Plain words
// such as "all nodes" only keep the findings of a check apart.
func (d describer) isProperName(name string) bool {
	isOneWord := !strings.Contains(name, " ")
	return d.shortNames[name] != "" || strings.ContainsAny(name, "./[") || isOneWord && strings.ContainsAny(name, "-_0123456789")
}

// reportingNodesSuffix returns a suffix that names the nodes which reported a problem, such as " (on all 15 nodes)",
// or "" if the reader knows them.
func (d describer) reportingNodesSuffix(line *entryLine, maxNames int) string {
	var parts []string
	switch nodes := d.unnamedReportingNodes(line, maxNames); {
	case nodes == "":
	case line.isLocalFault():
		parts = append(parts, "on "+nodes)
	case len(line.vantages) > maxNamesInSummary && !d.isVerbose && !d.areAllObservedNodes(line.vantages):
		parts = append(parts, "from "+english.Count(len(line.vantages), "node"))
	default:
		parts = append(parts, "from "+nodes)
	}
	if line.similarNodes != nil {
		parts = append(parts, "similar on "+d.formatReportingNodes(line.similarNodes, maxNames))
	}

	if parts == nil {
		return ""
	}
	return " (" + strings.Join(parts, "; ") + ")"
}

// unnamedReportingNodes returns the nodes that reported the line. It returns "" if only one node ran probes, or if the
// message names them.
func (d describer) unnamedReportingNodes(line *entryLine, maxNames int) string {
	isNamed := line.results[0].isSelfReported && strings.Contains(line.message, onSomeNode)
	if len(line.vantages) == 1 {
		isNamed = mentionsName(d.messageWithTargets(line, maxNames), line.vantages[0])
	}

	if isNamed {
		return ""
	}
	return d.formatReportingNodes(line.vantages, maxNames)
}
