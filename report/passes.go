package report

// This file words the passes of a check as few lines.
//
// Fifteen nodes that ping each other have 210 passes. They collapse in three steps:
//
//  1. The passes with the same message share a line, whichever nodes have seen them.
//  2. The lines that differ only in the name of their target become one, if the same nodes have seen them.
//  3. If many lines are left that differ only in their values, the two extremes or one example stand for all.

import (
	"maps"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// maxSimilarPasses is how many lines of one wording a platform's check may have.
const maxSimilarPasses = 7

// A passLine is one message, with all the passes that it stands for.
type passLine struct {
	results []*Result
	// otherTargets are those about which the same was said.
	otherTargets []string
	// similar counts the passes with other values that are left out after this line.
	similar int
	// isUnanimous is set if all nodes that have passed the check have seen this.
	isUnanimous bool
}

func (l passLine) first() *Result { return l.results[0] }

func (l passLine) sharedEvidence() map[string]string {
	shared := maps.Clone(l.first().Evidence)
	for _, result := range l.results[1:] {
		keepSharedEvidence(shared, result.Evidence)
	}
	return shared
}

// groupBy returns the items with equal keys, in the order in which the keys first appear.
func groupBy[T any, K comparable](items []T, keyOf func(T) K) [][]T {
	return xslices.JoinByKeys(items, func(item T) []K { return []K{keyOf(item)} })
}

// listEachPass returns a line for each pass.
func listEachPass(passes []*Result) []passLine {
	return xslices.Map(passes, func(pass *Result) passLine { return passLine{results: []*Result{pass}} })
}

// mergeEqualPasses returns a line for each distinct message.
func mergeEqualPasses(passes []*Result) []passLine {
	groups := groupBy(passes, func(pass *Result) string { return pass.Message })
	return xslices.Map(groups, func(equal []*Result) passLine { return passLine{results: equal} })
}

// collapsePasses returns the lines for the passes of one check, with at most limit lines of one wording.
func collapsePasses(passes []*Result, limit int) []passLine {
	lines := xslices.Map(groupBy(mergeEqualPasses(passes), passLine.statement), mergeTargetsOfPasses)

	witnessCount := len(vantagesOf(passes))
	for line := range xslices.Pointers(lines) {
		line.isUnanimous = len(vantagesOf(line.results)) == witnessCount
	}

	var kept []passLine
	for _, similar := range groupBy(lines, passLine.wording) {
		if len(similar) > limit {
			similar = pickExamples(similar)
		}
		kept = append(kept, similar...)
	}
	return kept
}

// namedTarget returns the service, target or node of the line that its message has, or "".
func (l passLine) namedTarget() string {
	pass := l.first()
	for _, name := range []string{checks.ParseTargetName(pass.Target).Service, pass.Target, pass.node} {
		if name != "" && mentionsName(pass.Message, name) {
			return name
		}
	}
	return ""
}

// A passStatement is the same for the lines in which the same nodes say the same about different targets.
type passStatement struct{ message, witnesses string }

func (l passLine) statement() passStatement {
	pass, name := l.first(), l.namedTarget()
	if name == "" {
		return passStatement{message: pass.Message}
	}

	witnesses := vantagesOf(l.results)
	switch {
	case pass.node == "" || !mentionsName(name, pass.node):
	case len(witnesses) > 1:
		witnesses = xslices.SortedUnique(append(witnesses, pass.node)) // No node pings itself.
	case pass.Vantage == pass.node:
		witnesses = nil // Each node speaks of itself.
	}
	return passStatement{strings.Replace(pass.Message, name, checks.MessagePlaceholder, 1), strings.Join(witnesses, " ")}
}

func vantagesOf(results []*Result) []string {
	return xslices.SortedUnique(xslices.Map(results, func(result *Result) string { return result.Vantage }))
}

// wording returns the message without its values. Each path has its own, so that no disk or file is left out for another.
func (l passLine) wording() string {
	wording := l.first().passText.WithoutValues()
	if target := l.first().Target; path.IsAbs(target) {
		wording += target
	}
	return wording
}

func mergeTargetsOfPasses(lines []passLine) passLine {
	merged := lines[0]
	for _, line := range lines[1:] {
		merged.results = append(merged.results, line.results...)
		merged.otherTargets = append(merged.otherTargets, line.namedTarget())
	}
	return merged
}

// pickExamples returns the lines with the lowest and the highest measurement, or the first line if they have none.
func pickExamples(lines []passLine) []passLine {
	compare := func(a, b passLine) int { return slices.Compare(a.measurements(), b.measurements()) }

	examples := []passLine{slices.MinFunc(lines, compare)}
	if highest := slices.MaxFunc(lines, compare); compare(examples[0], highest) != 0 {
		examples = append(examples, highest)
	}

	examples[len(examples)-1].similar = countPasses(lines) - countPasses(examples)
	return examples
}

func (l passLine) measurements() []float64 {
	return xslices.Map(l.first().checkDefinition().Metrics, func(metric *checks.Metric) float64 { return l.first().Measured[metric.Name] })
}

func countPasses(lines []passLine) int {
	count := 0
	for _, line := range lines {
		count += len(line.results)
	}
	return count
}

// describePass returns the line's message, with its other targets and with the nodes that have seen it.
func (d describer) describePass(line passLine, maxNames int) string {
	pass := line.first()

	text := pass.Message
	name, _, _ := strings.Cut(pass.Target, " ")
	if pass.moduleDefinition().UserNamesTargets && pass.Target != pass.node && !mentionsName(text, name) {
		targets := xslices.SortedUnique(xslices.Map(line.results, func(result *Result) string { return result.Target }))
		text += " (" + listWithAnd(targets, maxNames) + ")"
	}
	if len(line.otherTargets) > 0 {
		text += "; likewise " + d.listOtherTargets(line, maxNames)
	}

	namesItsNode := func(result *Result) bool {
		return result.Vantage == result.node && mentionsName(result.Message, result.Vantage)
	}
	vantages := vantagesOf(line.results)
	nodes := d.formatReportingNodes(vantages, maxNames)
	if nodes == "" || xslices.All(line.results, namesItsNode) {
		return text
	}

	isOwn := func(result *Result) bool { return result.isAboutProbingNode() || result.Vantage == result.node }
	if xslices.All(line.results, isOwn) {
		return "on " + nodes + ", " + text
	}

	// For a connection or a bucket, who can use it is the point.
	module := pass.moduleDefinition()
	isDisputed := func(result *Result) bool { return d.verdictCounts[result.ref()] > 0 }
	if line.isUnanimous && !module.ChecksPaths && !module.UserNamesTargets && !slices.ContainsFunc(line.results, isDisputed) {
		return text
	}
	return text + ", as seen from " + d.formatWitnesses(vantages, maxNames)
}

func (d describer) listOtherTargets(line passLine, maxNames int) string {
	if _, ports := splitPortsOfOneNode(append([]string{line.namedTarget()}, line.otherTargets...)); ports != nil {
		return formatPortList(ports[1:], maxNames)
	}

	return listWithAnd(xslices.Map(line.otherTargets, func(target string) string {
		node := checks.ParseTargetName(target).Node
		return strings.Replace(target, node, d.ShortName(node), 1)
	}), maxNames)
}
