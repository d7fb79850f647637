package checks

import (
	"cmp"
	"slices"
	"strings"
)

// A Remedy is what to do about a finding, in order.
type Remedy []Step

// A Step is one part of a remedy: something to paste, or advice.
type Step struct {
	Node   string `json:"node,omitempty"`   // where to paste it; empty where that does not matter
	Run    string `json:"run,omitempty"`    // commands, or the lines of a file, to paste as they are
	Advice string `json:"advice,omitempty"` // for a person to read
	// Repeatable: a machine may run it, and as often as it likes, without doing harm.
	Repeatable bool `json:"repeatable,omitempty"`
	// State prints what Run changes, where that may be left to a playbook: [Remedy.Mends].
	State string `json:"-"`
	// Here: the node is the one that looked, which [Remedy.From] names.
	Here bool `json:"-"`
}

// eachNode are the nodes that looked, where several say the same of themselves.
const eachNode = "each node that sees it"

// Run is to be pasted on any machine. Without commands, here and below, there is no remedy, and
// that of the catalogue stays.
func Run(commands string) Remedy { return run(Step{Run: commands}) }

// RunHere is to be pasted on the node that looked.
func RunHere(commands string) Remedy { return run(Step{Run: commands, Here: true}) }

// RunOn is to be pasted on a node. A name that is not a plain one, as a file may hold, is left out.
func RunOn(node, commands string) Remedy { return run(Step{Run: commands, Node: node}) }

func run(s Step) Remedy {
	if s.Run == "" {
		return nil
	}
	return Remedy{s}
}

// Advise is advice in words. Whoever shows it among commands makes it a comment: [Step.Lines].
func Advise(sentence string) Remedy { return Remedy{{Advice: sentence}} }

// Then is the remedy with more to do.
func (r Remedy) Then(more ...Remedy) Remedy {
	return slices.Concat(append([]Remedy{r}, more...)...)
}

// OnNode is the same remedy for a node, where none is named yet.
func (r Remedy) OnNode(node string) Remedy {
	out := slices.Clone(r)
	for i, s := range out {
		if s.Run != "" && s.Node == "" {
			out[i].Node, out[i].Here = node, false
		}
	}
	return out
}

// Repeatable marks all commands so.
func (r Remedy) Repeatable() Remedy {
	out := slices.Clone(r)
	for i, s := range out {
		out[i].Repeatable = s.Run != ""
	}
	return out
}

// Automatable marks all commands as repeatable, and as tasks for a playbook: they put the fault right on
// their own node, stop nothing and need no decision. Run by bash -e as root without a terminal they
// succeed, also where what they change is gone, and a second run changes and restarts nothing.
//
// The command state prints what they change, such as "cat /etc/hosts": a task has changed
// something if it prints something else afterwards. It may fail.
func (r Remedy) Automatable(state string) Remedy {
	out := r.Repeatable()
	for i, s := range out {
		if s.Repeatable {
			out[i].State = state
		}
	}
	return out
}

// ForVantage is the remedy with the name of the node that looked, where that one is meant; without a
// name it is for several.
func (r Remedy) ForVantage(vantage string) Remedy {
	out := slices.Clone(r)
	for i, s := range out {
		if s.Here {
			out[i].Node = cmp.Or(vantage, eachNode)
		}
	}
	return out
}

// Lines are the step as it may be pasted: its commands, or its advice as comments.
func (s Step) Lines() []string {
	if s.Run != "" {
		return strings.Split(s.Run, "\n")
	}
	return strings.Split("# "+strings.ReplaceAll(s.Advice, "\n", "\n# "), "\n")
}

// String is the remedy as a text to paste, each node in a comment before what is for it.
func (r Remedy) String() string {
	var lines []string
	node := ""
	for _, s := range r {
		if s.Node != node && (s.Node == eachNode || IsShellSafe(s.Node)) {
			node = s.Node
			lines = append(lines, "# on "+s.Node)
		}
		lines = append(lines, s.Lines()...)
	}
	return strings.Join(lines, "\n")
}
