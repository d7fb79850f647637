package report

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/spare"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// newsHeadline returns the words for a problem in the subject of a message. Both parts are always valid, even for a
// module of another project. The check's headline states a fault, so it does not apply to a result that is unknown,
// unless only the fault's weight is.
func (r Result) newsHeadline() checks.Headline {
	marks := r.declarations().Marks
	candidates := []checks.Headline{marks.Headline()}

	if r.isTooBusy() {
		return checks.Headline{Problem: "too busy for some checks", Repair: "no longer too busy"}
	}
	if name := spare.CheckedBy(r.Check); name != "" && marks.Obstacle() != nil {
		candidates = append(candidates,
			checks.Headline{Problem: name + "'s redundancy is not confirmed", Repair: r.checkDefinition().Headline.Repair})
	}

	if r.foldedStatus() == checks.Unknown && marks.Guess() == nil {
		candidates = append(candidates,
			r.unknownHeadline(),
			checks.Headline{Problem: "a check has no result", Repair: "the check has a result again"})
	} else {
		candidates = append(candidates,
			r.checkDefinition().Headline,
			checks.Headline{Problem: r.Check + " reports a problem", Repair: r.Check + " passes again"},
			checks.Headline{Problem: "a check reports a problem", Repair: "the check passes again"})
	}

	return candidates[slices.IndexFunc(candidates, func(candidate checks.Headline) bool {
		return headline.IsValid(candidate.Problem) && headline.IsValid(candidate.Repair)
	})]
}

func (r Result) unknownHeadline() checks.Headline {
	topic := cmp.Or(r.moduleDefinition().Topic, r.Subject())
	return checks.Headline{Problem: "cannot check " + topic, Repair: "can check " + topic + " again"}
}

// A headlineGroup is the headline that some results share, with the nodes that are at fault and those that report it.
type headlineGroup struct {
	problem         string
	nodes, vantages []string
}

// groupAround returns the group of those of the results that have the lead's headline.
func (d describer) groupAround(lead Result, results []Result) headlineGroup {
	group := headlineGroup{problem: lead.newsHeadline().Problem}
	for result := range xslices.Pointers(results) {
		// The members of a group also name the nodes at the other end.
		isMember := result.CausedBy != nil && *result.CausedBy == lead.ref()
		if result.Check != lead.Check || isMember || result.newsHeadline().Problem != group.problem {
			continue
		}

		group.vantages = append(group.vantages, result.Vantage)
		if result.isTooBusy() {
			group.nodes = append(group.nodes, d.allNodes.namedIn(result.Vantage)...)
		} else {
			group.nodes = append(group.nodes, result.nodesAtFault(d.allNodes)...)
		}
	}
	return group
}

// mergeAlikeGroups returns one group for each distinct headline, in the order in which they first appear.
func mergeAlikeGroups(groups []headlineGroup) []headlineGroup {
	var merged []headlineGroup
	for _, alike := range groupBy(groups, func(group headlineGroup) string { return group.problem }) {
		sum := headlineGroup{problem: alike[0].problem}
		for _, group := range alike {
			sum.nodes = append(sum.nodes, group.nodes...)
			sum.vantages = append(sum.vantages, group.vantages...)
		}
		merged = append(merged, sum)
	}
	return merged
}

// describeGroup returns a phrase such as "Kafka is stopped". On a platform, the nodes stand before it, as in the subject of an alert.
func (d describer) describeGroup(group headlineGroup) string {
	if d.run.Nodes < 2 || len(group.nodes) == 0 {
		return group.problem
	}

	nodes := xslices.SortedUnique(group.nodes)
	where := english.Count(len(nodes), "node")
	if len(nodes) <= maxNamesInSummary {
		where = english.List(xslices.Map(nodes, d.ShortName))
	}

	// If only one of several nodes reports another's fault, that may lie on the path between them.
	vantages := xslices.SortedUnique(group.vantages)
	if len(vantages) == 1 && len(d.observedNodes) > 1 && slices.Contains(d.observedNodes, vantages[0]) && !slices.Contains(nodes, vantages[0]) {
		return where + ": " + group.problem + ", as seen from " + d.ShortName(vantages[0])
	}
	return where + ": " + group.problem
}
