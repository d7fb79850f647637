// Package playbook writes tasks and comments as an Ansible playbook that a person can review.
//
// Nodes usually need the same changes with other values, such as their own host name. Such tasks are merged into one,
// so the playbook's length depends on the kinds of changes and hardly on the number of nodes. The playbook has a single
// play, because Ansible stops as soon as all hosts of one play have failed.
package playbook

import (
	"maps"
	"reflect"
	"slices"

	"carbonio-check/checks"
)

// A Play collects the content of a playbook. The zero value is an empty play.
type Play struct {
	sections []*section
	tasks    []*mergedTask
	// nodesByPrecondition and preconditions hold the same preconditions; the slice keeps their order.
	nodesByPrecondition map[checks.Precondition][]string
	preconditions       []checks.Precondition
	nodes               map[string]checks.Vantage
}

// A section is the part of the playbook about one problem.
type section struct{ items []item }

// An item is either a comment or a task.
type item struct {
	heading string
	comment string
	task    *mergedTask
	// isReference is set if the task stands in an earlier section, and is only named here.
	isReference bool
}

// A mergedTask is one task of the playbook. It stands for tasks that differ only in their arguments, and that come from
// the same check. Two checks that need the same change each have a task for it, so that it is made if either tag is chosen.
type mergedTask struct {
	checks.Task
	check string
	tags  []string
	// varies holds the names of the arguments that do not have the same value in all calls.
	varies map[string]bool
	// callsByNode holds the arguments of each use of the task's module on a node.
	callsByNode map[string][]taskArgs
}

type taskArgs = map[string]checks.TaskValue

// A Fix is the automated part of one remedy, for one node.
type Fix struct {
	Node checks.Vantage
	// Check is the ID of the check that proposed the fix.
	Check string
	Tags  []string
	// Steps are carried out in order.
	Steps []checks.Automation
}

// StartProblem starts the section about the next problem, with a comment that describes it.
func (p *Play) StartProblem(description string) {
	p.sections = append(p.sections, &section{items: []item{{comment: description}}})
}

// AddComment adds a comment to the current section. Its heading is left out if the previous item has the same.
func (p *Play) AddComment(heading, text string) {
	current := p.sections[len(p.sections)-1]
	if current.items[len(current.items)-1].heading != heading {
		current.items = append(current.items, item{comment: heading})
	}
	current.items = append(current.items, item{heading: heading, comment: text})
}

func (p *Play) addItem(next item) {
	current := p.sections[len(p.sections)-1]
	if !slices.Contains(current.items, next) {
		current.items = append(current.items, next)
	}
}

// AddFix adds the tasks of a fix to the current section, or merges them into earlier tasks.
func (p *Play) AddFix(fix Fix) {
	p.addNode(fix.Node)

	// A task must not be merged into one that runs before the previous task of the same fix.
	earliest := 0
	for _, step := range fix.Steps {
		for _, precondition := range step.Preconditions {
			p.require(fix.Node.Node, precondition)
		}
		for _, task := range step.Tasks {
			earliest = p.addTask(fix, task, earliest)
		}
	}
}

func (p *Play) addNode(node checks.Vantage) {
	if p.nodes == nil {
		p.nodes = map[string]checks.Vantage{}
	}
	p.nodes[node.Node] = node
}

// addTask makes the fix's node run the task, no sooner than at position earliest. It returns the task's position.
func (p *Play) addTask(fix Fix, task checks.Task, earliest int) int {
	position := p.findTask(earliest, func(other *mergedTask) bool { return other.hasCall(fix, task) })
	if position < 0 {
		position = p.findTask(earliest, func(other *mergedTask) bool { return other.canTake(fix, task) })
	}
	if position < 0 {
		position = len(p.tasks)
		p.tasks = append(p.tasks, &mergedTask{
			Task:        task,
			check:       fix.Check,
			tags:        fix.Tags,
			varies:      map[string]bool{},
			callsByNode: map[string][]taskArgs{},
		})
		p.addItem(item{task: p.tasks[position]})
	}

	merged := p.tasks[position]
	merged.take(fix, task)

	if current := p.sections[len(p.sections)-1]; !slices.Contains(current.items, item{task: merged}) {
		p.addItem(item{task: merged, isReference: true})
	}
	return position
}

// findTask returns the position of the first task from earliest on that matches, or -1.
func (p *Play) findTask(earliest int, matches func(*mergedTask) bool) int {
	if offset := slices.IndexFunc(p.tasks[earliest:], matches); offset >= 0 {
		return earliest + offset
	}
	return -1
}

// hasCall reports whether t already makes the fix's node do what the task does.
func (t *mergedTask) hasCall(fix Fix, task checks.Task) bool {
	isSameCall := func(args taskArgs) bool { return isSameArgs(args, task.Args) }
	return t.isSameKind(fix, task) && slices.ContainsFunc(t.callsByNode[fix.Node.Node], isSameCall)
}

// canTake reports whether the task can be merged into t.
func (t *mergedTask) canTake(fix Fix, task checks.Task) bool {
	// A loop changes the meaning of keywords such as "register".
	canLoop := len(t.Keywords) == 0

	return t.isSameKind(fix, task) && (canLoop || len(t.callsByNode[fix.Node.Node]) == 0)
}

// take merges the task into t.
func (t *mergedTask) take(fix Fix, task checks.Task) {
	if t.hasCall(fix, task) {
		return
	}

	t.callsByNode[fix.Node.Node] = append(t.callsByNode[fix.Node.Node], task.Args)
	for name, value := range task.Args {
		if !isSameValue(value, t.Args[name]) {
			t.varies[name] = true
		}
	}
}

// isSameKind reports whether the task comes from t's check, and differs from t at most in the values of its arguments.
func (t *mergedTask) isSameKind(fix Fix, task checks.Task) bool {
	anyValues := func(_, _ checks.TaskValue) bool { return true }
	return t.check == fix.Check && t.Name == task.Name && t.Module == task.Module &&
		maps.EqualFunc(t.Args, task.Args, anyValues) && isSameArgs(t.Keywords, task.Keywords)
}

func isSameArgs(a, b taskArgs) bool { return maps.EqualFunc(a, b, isSameValue) }

func isSameValue(a, b checks.TaskValue) bool {
	if list, isList := a.(checks.TaskList); isList {
		return reflect.DeepEqual(list, b)
	}
	return a == b
}
