package report

// This file chooses what goes into the generated playbook. Package playbook writes it.

import (
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/playbook"
)

// ErrNoInventory is returned by [WritePlaybook] for a run without an inventory.
var ErrNoInventory = errors.New("--output playbook needs an inventory; specify one with -i")

// WritePlaybook writes the remedies as an Ansible playbook. The steps that a judge proposed with
// [checks.Remedy.Automate] and that the diagnosis accepted become tasks, and all other steps become comments.
func WritePlaybook(w io.Writer, report Report) error {
	if len(report.Run.Inventories) == 0 {
		return ErrNoInventory
	}

	return buildPlaybook(report).play.Write(w, playbookIntroduction(report.Run))
}

func buildPlaybook(report Report) *playbookBuilder {
	builder := newPlaybookBuilder(report)
	for _, entry := range entriesInPlayOrder(report.Findings) {
		builder.addProblem(entry)
	}
	return builder
}

func playbookIntroduction(run RunInfo) string {
	play := "ansible-playbook " + run.ansibleOptions() + " THIS_FILE"

	lines := []string{run.describeFixes()}
	if len(run.Login.Withheld) > 0 {
		lines = append(lines, "Add these options to the commands below, as in that run: "+strings.Join(run.Login.Withheld, " "))
	}
	return strings.Join(append(lines,
		"Read this file, and delete what you do not want. Then:",
		"  "+play+" --check --diff",
		"  "+play,
		"Check again afterwards, because one problem can hide another.",
	), "\n")
}

// ansibleOptions returns the options with which Ansible reaches the nodes: the inventories, and the login that
// "carbonio-check fleet" used. After any other run it logs in as root, like Carbonio's playbooks.
func (r RunInfo) ansibleOptions() string {
	if !r.Login.IsKnown {
		return r.inventoryOptions() + " -u root"
	}
	return strings.Join(append([]string{r.inventoryOptions()}, r.Login.Options...), " ")
}

// inventoryOptions returns the option -i for each of the run's inventories.
func (r RunInfo) inventoryOptions() string {
	if !shell.IsPlain(r.Inventories...) {
		return "-i INVENTORY"
	}
	return strings.Join(xslices.Map(r.Inventories, func(path string) string { return "-i " + path }), " ")
}

// A playbookBuilder turns the problems of a report into a play.
type playbookBuilder struct {
	play      playbook.Play
	describer describer
	vantages  map[string]checks.Vantage
	rules     automator
}

func newPlaybookBuilder(report Report) *playbookBuilder {
	builder := &playbookBuilder{
		describer: newDescriber(report),
		vantages:  map[string]checks.Vantage{},
		rules:     newAutomator(report, playbookFile),
	}

	for _, node := range report.Platform.Nodes {
		builder.vantages[node.Name] = checks.Vantage{Node: node.Name}
	}
	for _, vantage := range report.Run.Vantages {
		builder.vantages[vantage.Node] = vantage
	}
	return builder
}

// looksLikeHostPattern reports whether Ansible or a shell would read the node's name as more than one host name.
func looksLikeHostPattern(node string) bool {
	return !shell.IsPlain(node) || strings.ContainsAny(node, ",:@") || node == "all"
}

// entriesInPlayOrder returns the problems in the order in which the playbook and the script fix them. The problems of
// checks marked FixFirst come first. The problems of other checks follow in the order of the check catalogue, which puts
// causes before their effects. Then come the outages that another problem caused, and finally the unknown results.
func entriesInPlayOrder(results []Result) []*problemEntry {
	positions := map[string]int{} // maps a check ID to its sort position
	for i, result := range results {
		positions[result.Check] = i
		if result.checkDefinition().FixFirst {
			positions[result.Check] = -1
		}
	}

	rank := func(entry *problemEntry) int {
		if entry.isConsequence() {
			return len(results)
		}
		return positions[entry.lines[0].check]
	}

	entries := slices.Concat(
		entriesByFix(results, checks.Fail, Result.isNotWaived),
		entriesByFix(results, checks.Warn, Result.isNotWaived),
	)
	slices.SortStableFunc(entries, func(a, b *problemEntry) int { return rank(a) - rank(b) })
	return append(entries, entriesByFix(results, checks.Unknown, Result.isNotWaived)...)
}

// addProblem adds one problem to the playbook: a comment that describes it, and then the tasks and comments for its
// remedies.
func (b *playbookBuilder) addProblem(entry *problemEntry) {
	results := entry.results()
	status := strings.ToUpper(string(results[0].Status))

	b.play.StartProblem(strings.Join(xslices.Map(entry.lines, func(line *entryLine) string {
		return status + " " + line.check + ": " + b.describer.describeLine(line, maxNamesInList)
	}), "\n"))
	for _, remedy := range groupNodesByRemedy(results, automationKey) {
		b.addRemedy(results[0], remedy)
	}
}

// automationKey returns a text that is equal for equal remedies. It covers more than the commands, because the same command
// may be safe to repeat or to automate on one node but not on another.
func automationKey(steps checks.Remedy) string {
	var key strings.Builder
	encoder := json.NewEncoder(&key)
	for _, step := range steps {
		_ = encoder.Encode([]any{step, step.Here, step.Automation}) // These types always encode.
	}
	return key.String()
}

// addRemedy adds the tasks and comments for one remedy. A change that a person must make becomes a comment.
func (b *playbookBuilder) addRemedy(result Result, remedy *remedyWithNodes) {
	steps := b.rules.divide(result, remedy.steps)

	b.addTasks(result, steps.automated, remedy.nodes)
	switch {
	case len(steps.manual) == 0:
	case len(steps.automated) > 0 && !steps.needsPerson:
		b.addComment("By hand, if needed:", steps.manual, remedy.nodes)
	default:
		b.addComment("Not a task: "+manualFixReason(result, steps.manual), steps.manual, remedy.nodes)
	}
}

// addTasks adds the steps as tasks on the nodes that Ansible may change, and as a comment for each other node.
func (b *playbookBuilder) addTasks(result Result, steps checks.Remedy, reportingNodes []string) {
	var nodes []string
	stepsByNode := map[string]checks.Remedy{}
	for _, step := range steps {
		stepNodes := []string{step.Node}
		if step.Here {
			stepNodes = reportingNodes
		}
		for _, node := range stepNodes {
			stepsByNode[node] = append(stepsByNode[node], step)
		}
		nodes = append(nodes, stepNodes...)
	}

	for _, node := range xslices.SortedUnique(nodes) {
		if reason := b.rules.exclusionReason(node); reason != "" {
			b.addComment("Not a task: "+reason, stepsByNode[node], []string{node})
			continue
		}

		b.play.AddFix(playbook.Fix{
			Node:  b.vantages[node],
			Check: result.Check,
			Tags:  []string{result.Subject(), result.Check},
			Steps: xslices.Map(stepsByNode[node], func(step checks.Step) checks.Automation { return *step.Automation }),
		})
		for _, step := range stepsByNode[node] {
			b.requireAddresses(step.Automation.Addresses)
		}
	}
}

// requireAddresses makes the play verify each address on the node that has it, if that node took part in the run.
func (b *playbookBuilder) requireAddresses(addresses []checks.NodeAddress) {
	for _, written := range addresses {
		owner := b.vantages[written.Node]
		if wasProbed := owner.Phase != ""; wasProbed && b.rules.exclusionReasons[written.Node] == "" {
			b.play.RequireAddress(owner, written.Address)
		}
	}
}

// addComment adds a comment with steps that a person must carry out on the nodes.
func (b *playbookBuilder) addComment(heading string, steps checks.Remedy, nodes []string) {
	script := formatRemedies([]checks.Remedy{b.describer.assignRemedyToNodes(steps, nodes)})
	b.play.AddComment(heading, "  "+strings.ReplaceAll(script, "\n", "\n  "))
}

// manualFixReason returns why the steps of the result's remedy are left to a person.
func manualFixReason(result Result, steps checks.Remedy) string {
	if reason := findWithheldReason(steps); reason != "" {
		return reason
	}

	switch {
	case result.Status == checks.Unknown:
		return "it could not be checked"
	case xslices.All(steps, func(step checks.Step) bool { return step.Repeatable }):
		return "it needs your decision"
	}

	switch result.moduleDefinition().RemedyScope {
	case checks.RemedyOutsideNode:
		return "a node cannot fix this by itself"
	case checks.RemedyInNetwork:
		return "a change to a firewall or the network can break connections"
	case checks.RemedyInCluster:
		return "it affects a cluster"
	case checks.RemedyOnStorage:
		return "it needs a decision about disks or data"
	default:
		return "it needs a decision, or may stop something"
	}
}
