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
)

// ErrNoInventory is why there is no playbook of a run that was given none.
var ErrNoInventory = errors.New("--output playbook needs an inventory: name it with -i")

// Playbook writes the remedies as an Ansible playbook: a task for each step that
// [checks.Remedy.Mends], and comments for all else.
func Playbook(w io.Writer, r Report) error {
	if len(r.Run.Inventories) == 0 {
		return ErrNoInventory
	}
	p := newPlay(r)
	for _, e := range inPlayOrder(r.Findings) {
		p.add(e)
	}
	t, err := template.New("").Delims("<%", "%>").
		Funcs(template.FuncMap{"comment": yamlComment, "literal": yamlLiteral, "list": yamlList}).Parse(playbookTemplate)
	if err != nil {
		return err
	}
	return t.Execute(w, p)
}

//go:embed playbook.tmpl
var playbookTemplate string

// A play is the only one of its playbook. With one for each fault, Ansible would give up as soon
// as all hosts of one had failed.
type play struct {
	Run       Run
	Inventory string // as arguments
	Problems  [][]playItem

	words    wording
	excluded map[string]string // by node of the inventory: why it gets no tasks, if so
	hosts    map[string]bool
}

// A playItem is a task or, without hosts, a comment.
type playItem struct {
	Heading     string // of the comment, unless the one before has the same
	Comment     string
	Name        string
	Hosts, Tags []string
	checks.Step
}

func newPlay(r Report) *play {
	p := &play{Run: r.Run, Inventory: "-i INVENTORY", words: newWording(r), excluded: map[string]string{}, hosts: map[string]bool{}}
	if checks.IsShellSafe(r.Run.Inventories...) {
		p.Inventory = "-i " + strings.Join(r.Run.Inventories, " -i ")
	}
	for _, n := range r.Platform.Nodes {
		if p.excluded[n.Name] = ""; isPattern(n.Name) {
			p.excluded[n.Name] = "Ansible would take the name of the node for a pattern"
		}
	}
	for _, f := range r.Findings {
		if f.Waived != nil && f.Waived.Node != "" {
			p.excluded[f.Waived.Node] = "the node is under maintenance"
		}
	}
	return p
}

// Hosts are those that have a task.
func (p *play) Hosts() []string { return slices.Sorted(maps.Keys(p.hosts)) }

// inPlayOrder are the problems in the order of the checks, which has causes first; but host names
// come before the hosts files that depend on them, and what could not be checked comes last.
func inPlayOrder(findings []Result) []*entry {
	place := map[string]int{}
	for i, f := range findings {
		place[f.Check] = i
	}
	place["system.hostname"] = -1
	rank := func(e *entry) int {
		if len(e.causes) > 0 {
			return len(findings)
		}
		return place[e.remarks[0].check]
	}
	entries := append(fold(findings, checks.Fail, unwaived), fold(findings, checks.Warn, unwaived)...)
	slices.SortStableFunc(entries, func(a, b *entry) int { return rank(a) - rank(b) })
	return append(entries, fold(findings, checks.Unknown, unwaived)...)
}

// add adds a problem: what was found, and what to do.
func (p *play) add(e *entry) {
	var items []playItem
	findings := e.findings()
	for _, r := range e.remarks {
		items = append(items, playItem{Comment: strings.ToUpper(string(findings[0].Status)) + " " + r.check + ": " + p.words.located(r, mostNames)})
	}
	for _, r := range shareRemedies(findings) {
		items = append(items, p.remedy(findings[0], r)...)
	}
	p.Problems = append(p.Problems, items)
}

// remedy makes tasks of its steps up to the first change that is left to a person, on which
// the later ones may depend.
func (p *play) remedy(f Result, r *sharedRemedy) []playItem {
	var items []playItem
	var manual checks.Remedy
	heading := "Not a task: " + whyManual(f, r.steps)
	flush := func() {
		if len(manual) > 0 {
			items, manual = append(items, p.byHand(heading, manual, r.nodes)), nil
		}
	}
	held := f.Status == checks.Unknown
	for _, s := range r.steps {
		if held = held || s.Run != "" && !s.Repeatable; held || s.State == "" {
			manual = append(manual, s)
			continue
		}
		heading = "By hand, if needed:"
		flush()
		items = append(items, p.task(f, s, r.nodes)...)
	}
	if held {
		heading = "Not a task: " + whyManual(f, manual)
	}
	flush()
	return items
}

// task is a step for those of its nodes that Ansible may change, and a comment for each other one.
func (p *play) task(f Result, s checks.Step, nodes []string) []playItem {
	if !s.Here {
		nodes = []string{s.Node}
	}
	var items []playItem
	task := playItem{Name: f.Check + ": " + f.title, Tags: []string{f.Subject(), f.Check}, Step: s}
	for _, node := range nodes {
		if why, known := p.excluded[node]; why != "" || !known {
			items = append(items, p.byHand("Not a task: "+cmp.Or(why, "the node is not in the inventory"), checks.Remedy{s}, []string{node}))
			continue
		}
		task.Hosts, p.hosts[node] = append(task.Hosts, node), true
	}
	if len(task.Hosts) > 0 {
		items = append(items, task)
	}
	return items
}

func (p *play) byHand(heading string, steps checks.Remedy, nodes []string) playItem {
	var lines []string
	for _, r := range pasteLines(p.words.forNodes(steps, nodes, false)) {
		lines = append(lines, "  "+r.text)
	}
	return playItem{Heading: heading, Comment: strings.Join(lines, "\n")}
}

// whyManual is why steps are left to a person.
func whyManual(f Result, steps checks.Remedy) string {
	switch {
	case f.Status == checks.Unknown:
		return "it could not be checked"
	case !slices.ContainsFunc(steps, func(s checks.Step) bool { return !s.Repeatable }):
		return "somebody has to look at it and decide"
	}
	switch f.Subject() {
	case "inventory", "control", "dns", "loadbalancer", "s3":
		return "a node cannot fix this by itself"
	case "network":
		return "a change to a firewall or the network can end connections"
	case "directory", "mesh", "postgres", "zookeeper", "kafka", "replica", "resilience":
		return "it concerns a cluster"
	case "storage", "backup":
		return "it needs a decision about disks or data"
	}
	return "it needs a decision, or may stop something"
}

// YAML is written here and not by the library, which does not keep comments between tasks in
// their place. All text has been through [Result.clean]: a line ends with \n and nothing else.

func yamlComment(text string) string { return "    # " + strings.ReplaceAll(text, "\n", "\n    # ") }

func yamlList(plain []string) string { return `["` + strings.Join(plain, `", "`) + `"]` }

// yamlLiteral is the value of a task's variable, which Ansible takes as it is.
func yamlLiteral(text string) string {
	head := "|-"
	if strings.TrimSpace(text) != text {
		head = "|2-"
	}
	if jinja.MatchString(text) {
		head = "!unsafe " + head
	}
	return strings.ReplaceAll(head+"\n"+text, "\n", "\n          ")
}
