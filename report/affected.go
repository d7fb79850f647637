package report

// This file words what a failure affects, for the verdict of a run in which all services work.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// describeAffected returns the distinct phrases for the entries, such as "Kafka is stopped". On a platform, the nodes at fault
// stand before each phrase, as in the subject of an alert.
func describeAffected(report Report, entries []*problemEntry) []string {
	d := newDescriber(report)
	allNodes := newNodeNameSet(report.AllNodeNames())

	var phrases []string
	for _, entry := range entries {
		effects := entry.mainEffects()

		var nodes []string
		for _, effect := range effects {
			nodes = append(nodes, effect.nodesAtFault(allNodes)...)
		}

		phrase := effects[0].newsHeadline().Problem
		if len(report.Platform.Nodes) > 1 && len(nodes) > 0 {
			phrase = listWithAnd(xslices.Map(xslices.SortedUnique(nodes), d.ShortName), 1) + ": " + phrase
		}
		phrases = xslices.AppendMissing(phrases, phrase)
	}
	return phrases
}

// mainEffects returns the results that best say what the entry affects, which all have the same headline. It prefers the first
// failure of a program to the head, because the head may be only its cause, such as a pending setup.
func (e *problemEntry) mainEffects() []Result {
	results := slices.Concat(e.allResults(), e.consequences)

	main := *e.headline()
	isFailedProgram := func(result Result) bool { return len(result.units) > 0 && result.foldedStatus() == checks.Fail }
	if i := slices.IndexFunc(results, isFailedProgram); i >= 0 {
		main = results[i]
	}

	headline := main.newsHeadline()
	return xslices.Filter(results, func(result Result) bool { return result.Check == main.Check && result.newsHeadline() == headline })
}
