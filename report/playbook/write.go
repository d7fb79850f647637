package playbook

import (
	"cmp"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// The columns at which a task and its keywords start.
const (
	indentStep    = 2
	taskIndent    = 2 * indentStep
	keywordIndent = 3 * indentStep
)

// Write writes the playbook, which starts with the introduction as a comment. Call it once.
func (p *Play) Write(w io.Writer, introduction string) error {
	var out yamlWriter
	out.comment(0, introduction)
	out.comment(0, "yamllint disable rule:line-length") // Commands and patterns cannot be wrapped.
	out.lines(0, "---\n- name: Fix what carbonio-check found")

	if len(p.tasks) == 0 {
		out.lines(indentStep, `
hosts: localhost
gather_facts: false

tasks:
  - name: There is nothing that a playbook can fix
    ansible.builtin.debug:
      msg: The comments in this file say what to do by hand.`)
		out.blankLine()
	} else {
		out.field(indentStep, "hosts", checks.TaskList(slices.Sorted(maps.Keys(p.nodes))))
		out.lines(indentStep, `
gather_facts: false
become: true
environment:
  NEEDRESTART_SUSPEND: "1"  # Installing a package must not restart other services.

tasks:`)
		p.writePreconditions(&out)
	}

	for _, section := range p.sections {
		for _, item := range section.items {
			switch {
			case item.isReference:
				out.comment(taskIndent, "Fixed by an earlier task: "+item.task.Name)
			case item.task != nil:
				item.task.write(&out, len(p.nodes))
			default:
				out.comment(taskIndent, item.comment)
			}
		}
		out.blankLine()
	}
	p.writeExpectedState(&out)

	_, err := io.WriteString(w, strings.TrimRight(out.text.String(), "\n")+"\n")
	return err
}

// write writes the task in its simplest form. Arguments that are the same everywhere stand in the module's call.
// The others come from a loop, or from the variable per_node.
func (t *mergedTask) write(out *yamlWriter, nodesInPlay int) {
	nodes := slices.Sorted(maps.Keys(t.callsByNode))
	needsLoop := slices.ContainsFunc(nodes, func(node string) bool { return len(t.callsByNode[node]) > 1 })
	isSameOnAllNodes := xslices.All(nodes, func(node string) bool {
		return slices.EqualFunc(t.callsByNode[node], t.callsByNode[nodes[0]], func(a, b taskArgs) bool {
			return reflect.DeepEqual(t.varyingFields(a), t.varyingFields(b))
		})
	})

	var sharedLines []sharedLine
	if needsLoop && !isSameOnAllNodes {
		sharedLines = t.findSharedLines(nodes)
	}

	source := "per_node[inventory_hostname]"
	if needsLoop {
		source = "item"
	}

	out.listItem(taskIndent, []field{{"name", checks.TaskText(t.Name)}})
	out.lines(keywordIndent, t.Module+":")
	for _, name := range slices.SortedFunc(maps.Keys(t.Args), compareArgNames) {
		value := t.Args[name]
		if t.varies[name] {
			value = checks.TaskExpression("{{ " + source + "." + name + " }}")
		}
		out.field(keywordIndent+indentStep, name, value)
	}

	var conditions []string
	if len(nodes) < nodesInPlay {
		conditions = append(conditions, nodeCondition(nodes))
	}
	if sharedLines != nil {
		conditions = append(conditions, "inventory_hostname not in item.not_on")
	}
	t.writeKeywords(out, conditions)

	switch {
	case sharedLines != nil:
		writeSharedLines(out, sharedLines)
	case !isSameOnAllNodes:
		t.writePerNodeVariable(out, nodes, needsLoop)
	case needsLoop:
		out.lines(keywordIndent, "loop:")
		for _, call := range t.callsByNode[nodes[0]] {
			out.listItem(keywordIndent+indentStep, t.varyingFields(call))
		}
	}
}

// compareArgNames sorts the arguments that name a task's file first, and the others by name.
func compareArgNames(a, b string) int {
	rank := func(name string) int { return slices.Index([]string{"path", "dest"}, name) }
	return cmp.Or(rank(b)-rank(a), strings.Compare(a, b))
}

// varyingFields returns what distinguishes a call from the other calls of the task.
func (t *mergedTask) varyingFields(args taskArgs) []field {
	return xslices.Map(slices.SortedFunc(maps.Keys(t.varies), compareArgNames), func(name string) field {
		return field{name, args[name]}
	})
}

// writeKeywords writes the task's tags and keywords. Its own conditions follow the given ones.
func (t *mergedTask) writeKeywords(out *yamlWriter, conditions []string) {
	out.field(keywordIndent, "tags", checks.TaskList(xslices.SortedUnique(t.tags)))

	for _, name := range slices.Sorted(maps.Keys(t.Keywords)) {
		if name == "when" {
			conditions = append(conditions, conditionsOf(t.Keywords[name])...)
		} else {
			out.field(keywordIndent, name, t.Keywords[name])
		}
	}

	switch len(conditions) {
	case 0:
	case 1:
		out.field(keywordIndent, "when", checks.TaskExpression(conditions[0]))
	default:
		out.field(keywordIndent, "when", checks.TaskList(conditions))
	}
}

// conditionsOf returns the conditions in the value of the keyword "when".
func conditionsOf(when checks.TaskValue) []string {
	switch when := when.(type) {
	case checks.TaskExpression:
		return []string{string(when)}
	case checks.TaskText:
		return []string{string(when)}
	case checks.TaskList:
		return when
	}
	return nil
}

func (t *mergedTask) writePerNodeVariable(out *yamlWriter, nodes []string, needsLoop bool) {
	if needsLoop {
		out.lines(keywordIndent, `loop: "{{ per_node[inventory_hostname] | default([]) }}"`)
	}
	out.lines(keywordIndent, "vars:\n  per_node:")

	const nodeIndent = keywordIndent + 2*indentStep
	for _, node := range nodes {
		out.lines(nodeIndent, scalar(node)+":")
		for _, call := range t.callsByNode[node] {
			if needsLoop {
				out.listItem(nodeIndent+indentStep, t.varyingFields(call))
			} else {
				out.fields(nodeIndent+indentStep, t.varyingFields(call))
			}
		}
	}
}

// nodeCondition returns the condition that limits a task to the nodes, whose names must not need escaping.
func nodeCondition(nodes []string) string {
	return `inventory_hostname in ["` + strings.Join(nodes, `", "`) + `"]`
}
