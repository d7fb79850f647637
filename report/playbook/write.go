package playbook

import (
	"io"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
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
			if item.task != nil {
				item.task.write(&out, len(p.nodes))
			} else {
				out.comment(taskIndent, item.comment)
			}
		}
		out.blankLine()
	}

	_, err := io.WriteString(w, strings.TrimRight(out.text.String(), "\n")+"\n")
	return err
}

// write writes the task in its simplest form. Arguments that are the same everywhere stand in the module's call.
// The others come from a loop, or from the variable per_node.
func (t *mergedTask) write(out *yamlWriter, nodesInPlay int) {
	nodes := slices.Sorted(maps.Keys(t.argsByNode))
	varying := t.varyingArgs()
	needsLoop := slices.ContainsFunc(nodes, func(node string) bool { return len(t.argsByNode[node]) > 1 })
	isSameOnAllNodes := xslices.All(nodes, func(node string) bool {
		return slices.EqualFunc(t.argsByNode[node], t.argsByNode[nodes[0]], isSameArgs)
	})

	out.listItem(taskIndent, []field{{"name", checks.TaskText(t.Name)}})
	out.lines(keywordIndent, "tags: ["+strings.Join(t.tags, ", ")+"]")
	t.writeKeywords(out, nodes, nodesInPlay)

	source := "per_node[inventory_hostname]"
	if needsLoop {
		source = "item"
	}
	out.lines(keywordIndent, t.Module+":")
	for _, name := range slices.Sorted(maps.Keys(t.Args)) {
		value := t.Args[name]
		if slices.Contains(varying, name) {
			value = checks.TaskExpression("{{ " + source + "." + name + " }}")
		}
		out.field(keywordIndent+indentStep, name, value)
	}

	switch {
	case len(varying) == 0:
	case isSameOnAllNodes:
		out.lines(keywordIndent, "loop:")
		for _, args := range t.argsByNode[nodes[0]] {
			out.listItem(keywordIndent+indentStep, selectFields(args, varying))
		}
	default:
		t.writePerNodeVariable(out, nodes, varying, needsLoop)
	}
}

func (t *mergedTask) writeKeywords(out *yamlWriter, nodes []string, nodesInPlay int) {
	var conditions []string
	if len(nodes) < nodesInPlay {
		conditions = append(conditions, nodeCondition(nodes))
	}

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

func (t *mergedTask) writePerNodeVariable(out *yamlWriter, nodes, varying []string, needsLoop bool) {
	if needsLoop {
		out.lines(keywordIndent, `loop: "{{ per_node[inventory_hostname] | default([]) }}"`)
	}
	out.lines(keywordIndent, "vars:\n  per_node:")

	const nodeIndent = keywordIndent + 2*indentStep
	for _, node := range nodes {
		out.lines(nodeIndent, scalar(node)+":")
		for _, args := range t.argsByNode[node] {
			if needsLoop {
				out.listItem(nodeIndent+indentStep, selectFields(args, varying))
			} else {
				out.fields(nodeIndent+indentStep, selectFields(args, varying))
			}
		}
	}
}

// varyingArgs returns the sorted names of the arguments that do not always have the same value.
func (t *mergedTask) varyingArgs() []string {
	varies := map[string]bool{}
	for _, calls := range t.argsByNode {
		for _, args := range calls {
			for name, value := range args {
				if !isSameValue(value, t.Args[name]) {
					varies[name] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(varies))
}

func selectFields(args taskArgs, names []string) []field {
	return xslices.Map(names, func(name string) field { return field{name, args[name]} })
}

// nodeCondition returns the condition that limits a task to the nodes, whose names must not need escaping.
func nodeCondition(nodes []string) string {
	return `inventory_hostname in ["` + strings.Join(nodes, `", "`) + `"]`
}
