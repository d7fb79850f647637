package playbook

// This file writes the first tasks of the play, which stop an outdated playbook before it changes anything.

import (
	"maps"
	"net/netip"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/remedy/precondition"
	"carbonio-check/internal/x/xslices"
)

// RequireAddress makes the play stop unless the node still has the address, which tasks write on any node.
// The node becomes a host of the play, even if it has no task.
func (p *Play) RequireAddress(node checks.Vantage, address netip.Addr) {
	p.addNode(node)
	p.require(node.Node, precondition.HasAddress(address))
}

func (p *Play) require(node string, condition checks.Precondition) {
	if p.nodesByPrecondition == nil {
		p.nodesByPrecondition = map[checks.Precondition][]string{}
	}
	if p.nodesByPrecondition[condition] == nil {
		p.preconditions = append(p.preconditions, condition)
	}
	p.nodesByPrecondition[condition] = append(p.nodesByPrecondition[condition], node)
}

// requireNotInstalled adds the precondition that Carbonio has not been installed since the check. It returns the nodes
// that must ask rpm, whose database is no text file.
func (p *Play) requireNotInstalled() (rpmNodes []string) {
	for _, name := range slices.Sorted(maps.Keys(p.nodes)) {
		conditions, needsRPM := precondition.NotInstalled(p.nodes[name])
		for _, condition := range conditions {
			p.require(name, condition)
		}
		if needsRPM {
			rpmNodes = append(rpmNodes, name)
		}
	}
	return rpmNodes
}

// writePreconditions writes the tasks that compare the nodes with what was observed. If one node differs or cannot be
// reached, all stop, because a node's tasks may write the name or address of another.
func (p *Play) writePreconditions(out *yamlWriter) {
	if rpmNodes := p.requireNotInstalled(); len(rpmNodes) > 0 {
		out.lines(taskIndent, `
- name: Stop if Carbonio has been installed since the check  # noqa: command-instead-of-module
  tags: [always]
  ansible.builtin.command: `+precondition.ListRPMPackages+`
  register: carbonio_packages
  check_mode: false
  changed_when: false
  failed_when: carbonio_packages.stdout_lines | difference(['carbonio-check']) | length > 0
  any_errors_fatal: true`)
		out.field(keywordIndent, "when", checks.TaskExpression(nodeCondition(rpmNodes)))
		out.blankLine()
	}
	if len(p.preconditions) == 0 {
		return
	}

	paths := xslices.Map(p.preconditions, func(condition checks.Precondition) string { return condition.Path })
	out.lines(taskIndent, `
- name: Read the files that were checked
  tags: [always]
  ansible.builtin.slurp:
    src: "{{ item }}"
  register: checked_files
  failed_when: checked_files is failed and 'file not found' not in checked_files.msg | lower
  any_errors_fatal: true`)
	out.field(keywordIndent, "loop", checks.TaskList(xslices.SortedUnique(paths)))
	out.blankLine()

	out.lines(taskIndent, `
- name: Stop if a node has changed since the check
  tags: [always]
  ansible.builtin.assert:
    that: ((checksum if item.of_checksum is defined else text) is regex(item.pattern, multiline=true)) == item.must_match
    fail_msg: "{{ item.path }} has changed since the check, so check again. Expected: {{ item.expected }}"
    quiet: true
  vars:
    text: "{{ (checked_files.results | selectattr('item', '==', item.path) | first).content | default('') | b64decode }}"
    entries: "{{ text | regex_findall('.+') | map('regex_replace', '#.*|[^!-~]', '') | sort(case_sensitive=true) }}"
    checksum: "{{ entries | join | hash('sha256') }}"
  any_errors_fatal: true
  when: inventory_hostname in item.nodes | default([inventory_hostname])
  loop: "{{ expected_state }}"  # See the end of this file.
  loop_control:
    label: "{{ item.path }}"`)
	out.blankLine()
}

// writeExpectedState writes the variable that lists the preconditions. It follows the tasks, which matter more to
// the reader.
func (p *Play) writeExpectedState(out *yamlWriter) {
	if len(p.preconditions) == 0 {
		return
	}

	out.lines(indentStep, "vars:\n  expected_state:")
	for _, condition := range p.preconditions {
		fields := []field{
			{"path", checks.TaskText(condition.Path)},
			{"expected", checks.TaskText(condition.Expected)},
			{"pattern", checks.TaskText(condition.Pattern)},
			{"must_match", checks.TaskFlag(!condition.MustNotMatch)},
		}
		if condition.OfChecksum {
			fields = append(fields, field{"of_checksum", checks.TaskFlag(true)})
		}
		if nodes := xslices.SortedUnique(p.nodesByPrecondition[condition]); len(nodes) < len(p.nodes) {
			fields = append(fields, field{"nodes", checks.TaskList(nodes)})
		}
		out.listItem(keywordIndent, fields)
	}
}
