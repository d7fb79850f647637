package report

// This file combines the remedies of several results, for a reader or for a shell.

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/x/xslices"
)

// A remedyWithNodes is a remedy together with all the nodes that need it.
type remedyWithNodes struct {
	steps checks.Remedy // the remedy's steps, without the name of the node that reported the problem
	nodes []string      // the nodes that need the remedy, sorted
}

// groupNodesByRemedy returns the distinct remedies of the results, each with the nodes that need it. Remedies
// are the same if their keys are.
func groupNodesByRemedy(results []Result, remedyKey func(checks.Remedy) string) []*remedyWithNodes {
	var remedies []*remedyWithNodes
	remediesByKey := map[string]*remedyWithNodes{}
	for _, result := range results {
		steps := result.wording().NeutralRemedy()
		if len(steps) == 0 {
			continue
		}

		key := remedyKey(steps)
		if remediesByKey[key] == nil {
			remediesByKey[key] = &remedyWithNodes{steps: steps}
			remedies = append(remedies, remediesByKey[key])
		}
		remediesByKey[key].nodes = append(remediesByKey[key].nodes, result.Vantage)
	}

	for _, remedy := range remedies {
		remedy.nodes = xslices.SortedUnique(remedy.nodes)
	}
	return remedies
}

// textKey returns a text that is equal for remedies that read the same.
func textKey(steps checks.Remedy) string {
	var key strings.Builder
	for _, step := range steps {
		fmt.Fprintf(&key, "%q %q %q %q %t\n", step.Summary, step.Node, step.Run, step.Advice, step.Here)
	}
	return key.String()
}

// distinctRemedies returns each remedy of the results once, addressed to the nodes that need it.
func (d describer) distinctRemedies(results []Result) []checks.Remedy {
	var remedies []checks.Remedy
	isShown := map[string]bool{}
	results = xslices.Map(results, func(result Result) Result { return d.automator.withEdits(result, d.isVerbose) })
	for _, group := range groupNodesByRemedy(results, textKey) {
		remedy := d.assignRemedyToNodes(group.steps, group.nodes)

		// The remedy of an effect may begin with that of its cause, and one for a whole cluster comes from each member.
		if len(remedies) > 0 && beginsWith(remedy, remedies[0]) {
			remedy = remedy[len(remedies[0]):]
		}

		// The remedies of several nodes may end with the same remark about a third one.
		for len(remedy) > 0 && isRemark(remedy[len(remedy)-1]) && isShown[textKey(remedy[len(remedy)-1:])] {
			remedy = remedy[:len(remedy)-1]
		}
		for i := range remedy {
			isShown[textKey(remedy[i:i+1])] = true
		}

		if len(remedy) > 0 {
			remedies = append(remedies, remedy)
		}
	}
	return remedies
}

// beginsWith reports whether the first steps of a remedy read like those of the prefix, and are for the same nodes.
func beginsWith(remedy, prefix checks.Remedy) bool {
	return len(remedy) >= len(prefix) && slices.EqualFunc(remedy[:len(prefix)], prefix, func(a, b checks.Step) bool {
		return a.Node == b.Node && a.Summary == b.Summary && a.Run == b.Run && a.Advice == b.Advice
	})
}

// isRemark reports whether the step is advice, or only shows which machine a node is.
func isRemark(step checks.Step) bool { return step.Run == "" || step.IdentifiesMachine }

// remediesOfEntry returns the remedies that an entry shows. Units with the same error need the same steps, so only those
// of the headline are spelled out.
func (d describer) remediesOfEntry(entry *problemEntry) []checks.Remedy {
	if entry.isConsequence() {
		return nil
	}

	remedies := d.distinctRemedies(entry.resultsToFix())
	if len(remedies) == 0 {
		return nil
	}

	last := &remedies[len(remedies)-1]
	if len(entry.linesRelatedAs(incident.SameError)) > 0 {
		*last = append(*last, checks.Step{Advice: "Do the same for the others that have this error."})
	}
	*last = last.Then(apply.RetryWaitingMail(entry.waitingMail, *last), d.inventorySteps(entry))
	return remedies
}

// assignRemedyToNodes fills in where the remedy must run. Each step that is marked Step.Here (run on the reporting
// node) gets the given nodes. The remedy is modified in place and returned.
func (d describer) assignRemedyToNodes(remedy checks.Remedy, nodes []string) checks.Remedy {
	label := nodes[0]
	if len(nodes) > 1 {
		label = d.formatReportingNodes(nodes, len(nodes))
	}

	for i := range remedy {
		if remedy[i].Here {
			remedy[i].Node = label
		}
	}
	return remedy
}

// arrangeFix returns the remedies as prose and groups of commands. It names no node if there is only one.
func (d describer) arrangeFix(remedies []checks.Remedy) []fixtext.Block {
	steps := slices.Concat(remedies...)
	isHere := func(step checks.Step) bool { return step.Node == "" || step.Node == d.run.Vantages[0].Node }
	isOnlyNode := d.run.Nodes <= 1 && len(d.run.Vantages) == 1 && xslices.All(steps, isHere)

	for i, step := range steps {
		steps[i].Node = d.ShortName(step.Node)
		if isOnlyNode {
			steps[i].Node = ""
		}
	}

	if d.showsFixesByHand {
		return fixtext.ArrangeByHand(steps)
	}
	return fixtext.Arrange(steps)
}

// formatRemedies returns the remedies as one text. All of it can be pasted into a shell, because advice and the names of
// nodes are written as comments.
func formatRemedies(remedies []checks.Remedy) string {
	var lines []string
	currentNode := ""
	for _, step := range slices.Concat(remedies...) {
		lines = append(lines, step.SummaryLines()...)
		if step.Node != "" && step.Node != currentNode {
			currentNode = step.Node
			lines = append(lines, "# on "+currentNode)
		}
		lines = append(lines, step.Lines()...)
	}
	return strings.Join(lines, "\n")
}
