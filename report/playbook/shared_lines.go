package playbook

// This file shortens a task that appends nearly the same lines on all nodes. In /etc/hosts each node needs the lines of
// all others, so a list for each node would grow with the square of the nodes.

import (
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// A sharedLine is a line that a task appends on all of its nodes, with some exceptions.
type sharedLine struct {
	line  checks.TaskText
	notOn []string
}

// findSharedLines returns the lines that the task appends on the nodes. It returns nil if the task does something else,
// for which the order may matter, or if a list for each node is shorter.
func (t *mergedTask) findSharedLines(nodes []string) []sharedLine {
	_, replacesLines := t.Args["regexp"]
	if t.Module != "ansible.builtin.lineinfile" || replacesLines || len(t.varies) != 1 || !t.varies["line"] {
		return nil
	}

	calls := 0
	nodesByLine := map[checks.TaskText]map[string]bool{}
	for _, node := range nodes {
		for _, args := range t.callsByNode[node] {
			line, isText := args["line"].(checks.TaskText)
			if !isText {
				return nil
			}
			if nodesByLine[line] == nil {
				nodesByLine[line] = map[string]bool{}
			}
			nodesByLine[line][node] = true
			calls++
		}
	}
	if exceptions := len(nodesByLine)*len(nodes) - calls; exceptions >= calls {
		return nil
	}

	return xslices.Map(slices.Sorted(maps.Keys(nodesByLine)), func(line checks.TaskText) sharedLine {
		return sharedLine{line, xslices.Filter(nodes, func(node string) bool { return !nodesByLine[line][node] })}
	})
}

func writeSharedLines(out *yamlWriter, lines []sharedLine) {
	out.lines(keywordIndent, "loop:")
	for _, shared := range lines {
		out.listItem(keywordIndent+indentStep, []field{{"line", shared.line}, {"not_on", checks.TaskList(shared.notOn)}})
	}
}
