package report

// This file combines the remedies of several results into text that an administrator can paste into a shell.

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/lazyregexp"
	"carbonio-check/internal/xslices"
	"carbonio-check/report/playbook"
	"carbonio-check/report/terminal"
)

// A remedyWithNodes is a remedy together with all the nodes that need it.
type remedyWithNodes struct {
	steps checks.Remedy // the remedy's steps, without the name of the node that reported the problem
	nodes []string      // the nodes that need the remedy, sorted
}

// groupNodesByRemedy returns the distinct remedies of the results, each with the nodes that need it.
func groupNodesByRemedy(results []Result) []*remedyWithNodes {
	var remedies []*remedyWithNodes
	remediesByKey := map[string]*remedyWithNodes{}
	for _, result := range results {
		steps := nodeNeutralRemedy(result)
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

// remedyKey returns a text that is equal for equal remedies. It covers more than the commands, because the same command
// may be safe to repeat or to automate on one node but not on another.
func remedyKey(steps checks.Remedy) string {
	var key strings.Builder
	encoder := json.NewEncoder(&key)
	for _, step := range steps {
		_ = encoder.Encode([]any{step, step.Here, step.State, step.Automation}) // These types always encode.
	}
	return key.String()
}

// nodeNeutralRemedy returns the result's remedy without the reporting node's name, so that the remedies of different
// nodes can be compared. The steps that run on the reporting node get the flag Step.Here instead.
func nodeNeutralRemedy(result Result) checks.Remedy {
	steps := slices.Clone(result.Steps)
	for i, step := range steps {
		runsOnVantage := result.Vantage != "" && step.Node == result.Vantage
		steps[i].Here = runsOnVantage && (step.Here || result.isSelfReported)
	}
	return steps.ForVantage("")
}

// distinctRemedies returns each remedy of the results once, addressed to the nodes that need it.
func (d describer) distinctRemedies(results []Result) []checks.Remedy {
	hasSeveralVantages := slices.ContainsFunc(results, func(result Result) bool {
		return result.Vantage != results[0].Vantage
	})

	return xslices.Map(groupNodesByRemedy(results), func(remedy *remedyWithNodes) checks.Remedy {
		return d.assignRemedyToNodes(remedy.steps, remedy.nodes, hasSeveralVantages)
	})
}

// remediesOfEntry returns the remedies that an entry shows. Units with the same error need the same steps, so only those
// of the headline are spelled out.
func (d describer) remediesOfEntry(entry *problemEntry) []checks.Remedy {
	if entry.isConsequence() {
		return nil
	}

	remedies := d.distinctRemedies(entry.resultsToFix())
	if len(remedies) > 0 && len(entry.linesRelatedAs(relationSameError)) > 0 {
		last := &remedies[len(remedies)-1]
		*last = append(*last, checks.Step{Advice: "Do the same for the others that have this error."})
	}
	return remedies
}

// assignRemedyToNodes fills in where the remedy must run. Each step that is marked Step.Here (run on the reporting
// node) gets the given nodes. The remedy is modified in place and returned.
//
// If preferAnsible is set and it is safe, those steps become Ansible commands, which saves a login on each node.
func (d describer) assignRemedyToNodes(remedy checks.Remedy, nodes []string, preferAnsible bool) checks.Remedy {
	useAnsible := preferAnsible && d.canRunWithAnsible(remedy, nodes)

	for i := range remedy {
		step := &remedy[i]
		if !step.Here {
			continue
		}

		switch {
		case useAnsible:
			step.Node = "the control node"
			step.Run = d.ansibleCommand(nodes, step.Run)
		case len(nodes) == 1:
			step.Node = nodes[0]
		default:
			step.Node = d.formatReportingNodes(nodes, len(nodes))
		}
	}
	return remedy
}

// canRunWithAnsible reports whether the remedy may run unattended on all of the nodes at once.
// Every command must be marked as safe to repeat, because other commands might prompt, or restart a service everywhere.
func (d describer) canRunWithAnsible(remedy checks.Remedy, nodes []string) bool {
	hasUsableInventory := len(d.run.Inventories) > 0 && shell.IsPlain(d.run.Inventories...)
	if !hasUsableInventory || len(d.run.Login.Withheld) > 0 || slices.ContainsFunc(nodes, looksLikeHostPattern) {
		return false
	}

	return xslices.All(remedy, func(step checks.Step) bool {
		return step.Run == "" || step.Here && step.Repeatable && survivesAnsibleParsing(step.Run)
	})
}

var (
	// ansibleSyntaxPattern matches the parts of a command, apart from templates, that Ansible would remove or change:
	// here-documents, options of the shell module, and some escapes. See Ansible's parsing/splitter.py.
	ansibleSyntaxPattern = lazyregexp.New(
		`<<|(^|\s)(chdir|creates|removes|executable|stdin\w*|strip_empty_ends|warn)=|\\[=NUu\s]|\\x.?[^[:xdigit:]]`)

	// balancedQuotesPattern matches a text in which every opening quote has a closing one.
	balancedQuotesPattern = lazyregexp.New(`^([^'"]|'[^']*'|"[^"]*")*$`)
)

// survivesAnsibleParsing reports whether Ansible passes the commands to the shell unchanged.
// Ansible rejects unbalanced quotes even in a comment, and treats a backslash as an escape everywhere.
func survivesAnsibleParsing(commands string) bool {
	withoutEscapedQuotes := strings.NewReplacer(`\'`, "", `\"`, "").Replace(commands)
	return balancedQuotesPattern.MatchString(withoutEscapedQuotes) &&
		!playbook.HasTemplate(commands) && !ansibleSyntaxPattern.MatchString(commands)
}

// looksLikeHostPattern reports whether Ansible or a shell would read the node's name as more than one host name.
func looksLikeHostPattern(node string) bool {
	return !shell.IsPlain(node) || strings.ContainsAny(node, ",:@") || node == "all"
}

// ansibleCommand returns an ad hoc command that runs the commands as root on the nodes.
func (d describer) ansibleCommand(nodes []string, commands string) string {
	return fmt.Sprintf("ansible %s %s -b -m shell -a %s",
		d.ansibleHostPattern(nodes), d.run.ansibleOptions(), shell.Quote("executable=/bin/bash "+commands))
}

// ansibleOptions returns the options with which Ansible reaches the nodes: the inventories, and the login that
// "carbonio-check fleet" used. After any other run it logs in as root, like Carbonio's playbooks.
func (r RunInfo) ansibleOptions() string {
	inventories := "-i INVENTORY"
	if shell.IsPlain(r.Inventories...) {
		inventories = "-i " + strings.Join(r.Inventories, " -i ")
	}

	if !r.Login.IsKnown {
		return inventories + " -u root"
	}
	return strings.Join(append([]string{inventories}, r.Login.Options...), " ")
}

// ansibleHostPattern returns the Ansible host pattern that selects the given nodes. If these are most nodes of a large
// platform, the pattern lists the exceptions instead, as in 'all,!mbox7'.
func (d describer) ansibleHostPattern(nodes []string) string {
	if d.areAllObservedNodes(nodes) && len(nodes) == d.run.Nodes {
		return "all"
	}

	if len(nodes) > maxNamesInList && 2*len(nodes) > len(d.platformNodes) {
		others := cluster.Difference(d.platformNodes, nodes)
		areAllInPlatform := len(others)+len(nodes) == len(d.platformNodes)
		if areAllInPlatform && !slices.ContainsFunc(others, looksLikeHostPattern) {
			return "'" + strings.Join(append([]string{"all"}, others...), ",!") + "'"
		}
	}
	return strings.Join(nodes, ",")
}

// remedyRows returns the lines of the remedies. All of them can be pasted into a shell, because advice and the
// names of nodes are written as comments.
func remedyRows(remedies ...checks.Remedy) []detailRow {
	var rows []detailRow
	currentNode := ""
	for _, step := range slices.Concat(remedies...) {
		for _, line := range step.SummaryLines() {
			rows = append(rows, detailRow{text: line, isComment: true})
		}
		if step.Node != "" && step.Node != currentNode {
			currentNode = step.Node
			rows = append(rows, detailRow{text: "# on " + currentNode, isComment: true})
		}

		for _, line := range step.Lines() {
			if step.Run == "" {
				rows = append(rows, detailRow{text: line, isComment: true})
			} else {
				rows = append(rows, detailRow{text: line, style: terminal.StyleCyan, isVerbatim: true})
			}
		}
	}
	return rows
}

// formatRemedies returns the remedies as one text that can be pasted into a shell.
func formatRemedies(remedies []checks.Remedy) string {
	rows := remedyRows(remedies...)
	return strings.Join(xslices.Map(rows, func(row detailRow) string { return row.text }), "\n")
}
