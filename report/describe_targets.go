package report

// This file makes a sentence of a message, by adding the nodes and targets that the message does not name itself.

import (
	"cmp"
	"fmt"
	"path"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// describeLine returns the line's sentence and the nodes that saw the problem. Each list has up to maxNames names.
func (d describer) describeLine(line *entryLine, maxNames int) string {
	return d.sentence(line, maxNames) + d.witnessSuffix(line, maxNames)
}

// sentence returns what is wrong and where, with up to maxNames names in each list.
func (d describer) sentence(line *entryLine, maxNames int) string {
	if line.isBareReason() {
		return d.describeUndecided([]*entryLine{line}, maxNames)
	}

	text := d.messageWithFaultyNodes(line, maxNames)
	place, hasOthers := d.missingPlace(line), len(line.targets) > 1
	switch {
	case hasOthers && !line.namesTarget():
		text += " (" + formatTargetList(withoutNamedNode(line.targets, line.message), maxNames) + ")"
		hasOthers = false
	case place != "":
		text += " (" + place + ")"
	}

	if hasOthers {
		text += otherTargetsSuffix(line.targets, maxNames)
	}
	return text + d.similarNodesSuffix(line, maxNames)
}

// withoutNamedNode returns only the services of targets such as "carbonio-auth on mbox1", if the message names their one node.
func withoutNamedNode(targets []string, message string) []string {
	parsed := xslices.Map(targets, checks.ParseTargetName)
	isServiceOfNode := func(target checks.TargetName) bool { return target.Service != "" && target.Node == parsed[0].Node }
	if parsed[0].Node == "" || !mentionsName(message, parsed[0].Node) || !xslices.All(parsed, isServiceOfNode) {
		return targets
	}
	return xslices.Map(parsed, func(target checks.TargetName) string { return target.Service })
}

// otherTargetsSuffix returns a clause that extends a message about the first target to the others.
func otherTargetsSuffix(targets []string, maxNames int) string {
	others := formatTargetList(targets[1:], maxNames)
	if _, ports := splitPortsOfOneNode(targets); ports != nil {
		others = formatPortList(ports[1:], maxNames)
	}
	return "; the same applies to " + others
}

// checkTag returns the check's ID in the form that follows a text, or "" if the text names the check.
func checkTag(text, check string) string {
	if strings.Contains(text, check) {
		return ""
	}
	return " [" + check + "]"
}

// withCheckTag returns the text, followed by the check's ID.
func withCheckTag(text, check string) string { return text + checkTag(text, check) }

// onSomeNode is how a message that several nodes report about themselves refers to them; see mergeAcrossNodes.
const onSomeNode = " on the node"

// messageWithFaultyNodes returns the line's message. If that is about the nodes which reported it, it names them.
func (d describer) messageWithFaultyNodes(line *entryLine, maxNames int) string {
	nodes := d.formatReportingNodes(line.vantages, maxNames)
	if nodes == "" || !line.isLocalFault() || len(line.vantages) == 1 && d.mentionsNode(line.message, line.vantages[0]) {
		return line.message
	}

	first := line.results[0]
	original := first.wording().Message
	if first.isSelfReported && strings.Contains(line.message, onSomeNode) && strings.Count(original, first.Vantage) < 2 {
		return strings.Replace(line.message, onSomeNode, " on "+nodes, 1)
	}

	// A list cannot stand in for a node that is the subject, or whose name is a value. One node is then the example.
	for _, subject := range []string{"the node ", "this node "} {
		if predicate, ok := strings.CutPrefix(original, subject); ok {
			return d.ShortName(first.Vantage) + " " + predicate + d.otherNodesSuffix(line, maxNames)
		}
	}
	if original != line.message {
		return original + d.otherNodesSuffix(line, maxNames)
	}
	return "on " + nodes + ", " + line.message
}

// otherNodesSuffix returns a clause that extends a message about the line's first node to the others, or "".
func (d describer) otherNodesSuffix(line *entryLine, maxNames int) string {
	others := xslices.Filter(line.vantages, func(node string) bool { return node != line.results[0].Vantage })
	switch {
	case len(others) == 0:
		return ""
	case len(others) > 2 && d.areAllObservedNodes(line.vantages):
		return fmt.Sprintf("; the same applies to the other %d nodes", len(others))
	}
	return "; the same applies to " + listWithAnd(xslices.Map(others, d.ShortName), maxNames)
}

// mentionsNode reports whether the text names the node. A short name such as "mail" does not count, because it is also a word.
func (d describer) mentionsNode(text, node string) bool {
	short := d.ShortName(node)
	return mentionsName(text, node) || d.isProperName(short) && mentionsName(text, short)
}

// missingPlace returns the part of the line's first target that a reader needs and that its sentence lacks, or "".
func (d describer) missingPlace(line *entryLine) string {
	whole, result := line.targets[0], line.results[0]
	isKnown := func(name string) bool {
		isOwnNode := name == result.Vantage && line.isLocalFault() || len(d.run.Vantages) == 1 && name == d.run.Vantages[0].Node
		return isOwnNode || mentionsName(line.message, name)
	}

	needsLabel := len(line.targets) > 1 || result.moduleDefinition().UserNamesTargets
	isMissing := func(name string) bool {
		// A label such as "restart of mbox1.example.com" adds nothing to a message that has its proper names.
		properNames := xslices.Filter(strings.Fields(strings.ReplaceAll(name, ",", " ")), d.isProperName)
		if isKnown(name) || name == result.Subject() || len(properNames) > 0 && xslices.All(properNames, isKnown) {
			return false
		}
		return needsLabel || d.isProperName(name)
	}

	target := checks.ParseTargetName(whole)
	if target.Port != "" {
		number := target.Port[:strings.IndexAny(target.Port+" ", "/ ")]
		switch isFile := path.IsAbs(whole) || result.moduleDefinition().SharedFiles; {
		case isKnown(target.Node) && isKnown(number):
			return ""
		case len(line.targets) > 1 || line.isBareReason():
			return whole
		case isFile && isKnown(target.Node):
			return "line " + number
		case isFile:
			return target.Node + ", line " + number
		case isKnown(target.Node):
			return "port " + target.Port
		}
		return whole
	}

	if !isMissing(target.Node) {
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

// similarNodesSuffix returns a clause about the nodes for which the line is only an example, or "".
func (d describer) similarNodesSuffix(line *entryLine, maxNames int) string {
	others := xslices.Filter(line.similarNodes, func(node string) bool { return node != line.vantages[0] })
	if len(others) == 0 {
		return ""
	}

	nodes := listWithAnd(xslices.Map(others, d.ShortName), maxNames)
	if len(others) > maxNamesInSummary && d.areAllObservedNodes(line.similarNodes) {
		nodes = "all other nodes"
	}
	return "; " + nodes + english.ByCount(len(others), " has", " have") + " a similar problem"
}

// witnessSuffix returns a suffix such as ", as seen from mta2" for a problem that nodes have found elsewhere than on
// themselves. It returns "" if the reader does not need those nodes.
func (d describer) witnessSuffix(line *entryLine, maxNames int) string {
	witnesses := d.formatWitnesses(line.vantages, maxNames)
	if witnesses == "" || line.isLocalFault() || line.isBareReason() || !d.needsWitnesses(line, maxNames) {
		return ""
	}
	return ", as seen from " + witnesses
}

// needsWitnesses reports whether it matters which nodes saw the problem. It does for a connection, and for a problem that
// another node did not see. If several nodes agree about anything else, the fault is not on the way to it.
func (d describer) needsWitnesses(line *entryLine, maxNames int) bool {
	if len(line.vantages) == 1 {
		return !mentionsName(d.sentence(line, maxNames), line.vantages[0])
	}

	isConnection := checks.ParseTargetName(line.targets[0]).Port != ""
	return d.isVerbose || isConnection || d.verdictCounts[line.results[0].ref()] > len(line.vantages)
}

// formatWitnesses is like formatReportingNodes, but only counts a part of the platform that is more than a few nodes.
func (d describer) formatWitnesses(vantages []string, maxNames int) string {
	nodes := d.formatReportingNodes(vantages, maxNames)
	if nodes != "" && len(vantages) > maxNamesInSummary && !d.isVerbose && !d.areAllObservedNodes(vantages) {
		return english.Count(len(vantages), "node")
	}
	return nodes
}

// describeMissingResults returns a clause such as "3 checks have no result", which names the checks if they are few.
func describeMissingResults(lines []*entryLine) string {
	ids := xslices.SortedUnique(xslices.Map(lines, func(line *entryLine) string { return line.check }))

	subject := english.Count(len(ids), "check")
	if len(ids) <= maxNamesInSummary {
		subject = "the " + english.Named("check", ids)
	}
	return subject + english.ByCount(len(ids), " has", " have") + " no result"
}

// describeUndecided returns which checks have no result, and the reason of the first line.
func (d describer) describeUndecided(lines []*entryLine, maxNames int) string {
	first, text := lines[0], describeMissingResults(lines)

	var others string
	if len(lines) == 1 {
		switch place := d.missingPlace(first); {
		case len(first.targets) > 1 && first.namesTarget():
			others = otherTargetsSuffix(first.targets, maxNames)
		case len(first.targets) > 1:
			text += " for " + formatTargetList(first.targets, maxNames)
		case place != "":
			text += " for " + place
		}
	}

	vantages := xslices.SortedUnique(xslices.Map(resultsOfLines(lines), func(result Result) string { return result.Vantage }))
	nodes := d.formatWitnesses(vantages, maxNames)
	if first.isLocalFault() {
		nodes = d.formatReportingNodes(vantages, maxNames)
	}

	if strings.Contains(first.message, " because ") {
		text = first.message + ", so " + text
	} else {
		text += " because " + first.message
	}
	if nodes != "" && (len(vantages) > 1 || !mentionsName(text, vantages[0])) {
		text = "on " + nodes + ", " + text
	}

	return text + others
}

// listCheckedTargets returns the targets of a line whose message stands in a heading, and the nodes that checked them.
func (d describer) listCheckedTargets(line *entryLine, maxNames int) string {
	text := formatTargetList(line.targets, maxNames)
	nodes := d.formatReportingNodes(line.vantages, maxNames)
	if nodes == "" || len(line.vantages) == 1 && mentionsName(text, line.vantages[0]) {
		return text
	}
	return strings.TrimSpace(text + " on " + nodes)
}
