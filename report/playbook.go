package report

import (
	"cmp"
	_ "embed"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"text/template"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
)

// ErrNoInventory is returned by [WritePlaybook] for a run without an inventory.
var ErrNoInventory = errors.New("--output playbook needs an inventory: name it with -i")

//go:embed playbook.tmpl
var playbookTemplate string

// WritePlaybook writes the remedies as an Ansible playbook. Each step that is marked with
// [checks.Remedy.Automatable] becomes a task, and every other step becomes a comment.
func WritePlaybook(w io.Writer, report Report) error {
	if len(report.Run.Inventories) == 0 {
		return ErrNoInventory
	}

	play := newAnsiblePlay(report)
	for _, entry := range entriesInPlayOrder(report.Findings) {
		play.addProblem(entry)
	}

	// The template gets other delimiters, because Go's default braces would clash with Jinja's in the playbook.
	parsed, err := template.New("").
		Delims("<%", "%>").
		Funcs(template.FuncMap{"comment": yamlComment, "literal": yamlLiteral, "list": yamlList}).
		Parse(playbookTemplate)
	if err != nil {
		return err
	}
	return parsed.Execute(w, play)
}

// An ansiblePlay is the data for playbook.tmpl. The playbook has a single play. With one play for each problem,
// Ansible would stop as soon as all hosts of one play had failed.
type ansiblePlay struct {
	Run           RunInfo
	InventoryArgs string                // the -i arguments for the commands that the playbook suggests
	Problems      [][]playTaskOrComment // the tasks and comments for each problem

	describer describer
	// exclusionReasons maps each node of the inventory to the reason why it gets no tasks, or to "" if it may get
	// tasks.
	exclusionReasons map[string]string
	hasTask          map[string]bool // the set of nodes that have at least one task
}

// A playTaskOrComment is one element of the playbook: a task if Hosts is set, and a YAML comment otherwise.
type playTaskOrComment struct {
	Heading string // the heading of a YAML comment; omitted if the previous item has the same heading
	Comment string

	Name        string
	Hosts, Tags []string
	checks.Step
}

func newAnsiblePlay(report Report) *ansiblePlay {
	play := &ansiblePlay{
		Run:              report.Run,
		InventoryArgs:    "-i INVENTORY",
		describer:        newDescriber(report),
		exclusionReasons: map[string]string{},
		hasTask:          map[string]bool{},
	}
	if checks.IsShellSafe(report.Run.Inventories...) {
		play.InventoryArgs = "-i " + strings.Join(report.Run.Inventories, " -i ")
	}

	for _, node := range report.Platform.Nodes {
		play.exclusionReasons[node.Name] = ""
		if looksLikeHostPattern(node.Name) {
			play.exclusionReasons[node.Name] = "Ansible would take the name of the node for a pattern"
		}
	}
	for _, result := range report.Findings {
		if result.Waived != nil && result.Waived.Node != "" {
			play.exclusionReasons[result.Waived.Node] = "the node is under maintenance"
		}
	}
	return play
}

// Hosts returns the sorted names of the nodes that have at least one task.
func (p *ansiblePlay) Hosts() []string { return slices.Sorted(maps.Keys(p.hasTask)) }

// entriesInPlayOrder returns the problems in the order in which the playbook fixes them. The problems of checks marked
// FixFirst come first. The problems of other checks follow in the order of the check catalogue, which puts causes
// before their effects. Then come the outages that another problem caused, and finally the unknown results.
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
		collapseResults(results, checks.Fail, Result.isNotWaived),
		collapseResults(results, checks.Warn, Result.isNotWaived),
	)
	slices.SortStableFunc(entries, func(a, b *problemEntry) int { return rank(a) - rank(b) })
	return append(entries, collapseResults(results, checks.Unknown, Result.isNotWaived)...)
}

// addProblem adds one problem to the playbook: a comment that describes it, and then the tasks and comments for its
// remedies.
func (p *ansiblePlay) addProblem(entry *problemEntry) {
	results := entry.results()
	status := strings.ToUpper(string(results[0].Status))

	items := xslices.Map(entry.lines, func(line *entryLine) playTaskOrComment {
		return playTaskOrComment{Comment: status + " " + line.check + ": " + p.describer.describeLine(line,
			maxNamesInList)}
	})
	for _, remedy := range groupNodesByRemedy(results) {
		items = append(items, p.remedyItems(results[0], remedy)...)
	}

	p.Problems = append(p.Problems, items)
}

// remedyItems returns the playbook's tasks and comments for one remedy. A command that a person must run becomes a
// comment. All later steps of the remedy then become comments too, because they may depend on that command.
func (p *ansiblePlay) remedyItems(result Result, remedy *remedyWithNodes) []playTaskOrComment {
	var items []playTaskOrComment
	var manualSteps checks.Remedy
	heading := "Not a task: " + manualFixReason(result, remedy.steps)

	flushManualSteps := func() {
		if len(manualSteps) > 0 {
			items = append(items, p.commentItem(heading, manualSteps, remedy.nodes))
			manualSteps = nil
		}
	}

	needsPerson := result.Status == checks.Unknown
	for _, step := range remedy.steps {
		needsPerson = needsPerson || step.Run != "" && !step.Repeatable
		if needsPerson || step.State == "" {
			manualSteps = append(manualSteps, step)
			continue
		}

		heading = "By hand, if needed:"
		flushManualSteps()
		items = append(items, p.taskItems(result, step, remedy.nodes)...)
	}

	if needsPerson {
		heading = "Not a task: " + manualFixReason(result, manualSteps)
	}
	flushManualSteps()
	return items
}

// taskItems returns one task that runs the step on the nodes that Ansible may change, and a comment for each other
// node.
func (p *ansiblePlay) taskItems(result Result, step checks.Step, nodes []string) []playTaskOrComment {
	if !step.Here {
		nodes = []string{step.Node}
	}
	task := playTaskOrComment{
		Name: result.Check + ": " + result.checkTitle,
		Tags: []string{result.Subject(), result.Check},
		Step: step,
	}

	var items []playTaskOrComment
	for _, node := range nodes {
		if reason, isInInventory := p.exclusionReasons[node]; reason != "" || !isInInventory {
			heading := "Not a task: " + cmp.Or(reason, "the node is not in the inventory")
			items = append(items, p.commentItem(heading, checks.Remedy{step}, []string{node}))
			continue
		}
		task.Hosts = append(task.Hosts, node)
		p.hasTask[node] = true
	}

	if len(task.Hosts) > 0 {
		items = append(items, task)
	}
	return items
}

// commentItem returns a comment with steps that a person must carry out on the nodes.
func (p *ansiblePlay) commentItem(heading string, steps checks.Remedy, nodes []string) playTaskOrComment {
	rows := remedyRows(p.describer.assignRemedyToNodes(steps, nodes, false))
	lines := xslices.Map(rows, func(row detailRow) string { return "  " + row.text })
	return playTaskOrComment{Heading: heading, Comment: strings.Join(lines, "\n")}
}

// manualFixReason returns why the steps of the result's remedy are left to a person.
func manualFixReason(result Result, steps checks.Remedy) string {
	switch {
	case result.Status == checks.Unknown:
		return "it could not be checked"
	case xslices.All(steps, func(step checks.Step) bool { return step.Repeatable }):
		return "somebody has to look at it and decide"
	}

	switch result.moduleDefinition().RemedyScope {
	case checks.RemedyOutsideNode:
		return "a node cannot fix this by itself"
	case checks.RemedyInNetwork:
		return "a change to a firewall or the network can end connections"
	case checks.RemedyInCluster:
		return "it concerns a cluster"
	case checks.RemedyOnStorage:
		return "it needs a decision about disks or data"
	default:
		return "it needs a decision, or may stop something"
	}
}

// The functions below write YAML by hand, because the YAML library does not keep comments between tasks in place.
// They rely on all text being sanitized, so that "\n" is the only line break.

// yamlComment returns the text as comment lines at the indentation of a task.
func yamlComment(text string) string { return "    # " + strings.ReplaceAll(text, "\n", "\n    # ") }

// yamlList returns a flow sequence of the items, which must not contain characters that need escaping.
func yamlList(items []string) string { return `["` + strings.Join(items, `", "`) + `"]` }

// yamlLiteral returns the text as a block scalar for a task's variable, which Ansible will not expand.
func yamlLiteral(text string) string {
	header := "|-"
	if strings.TrimSpace(text) != text {
		header = "|2-"
	}
	if jinjaStartPattern.MatchString(text) {
		header = "!unsafe " + header
	}
	return strings.ReplaceAll(header+"\n"+text, "\n", "\n          ")
}
