package checks

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// A Remedy is the list of steps that fix a finding, in order.
type Remedy []Step

// A Step is one part of a remedy: either commands to paste, or advice.
type Step struct {
	// Node is the node on which to paste the commands. It is empty if any machine will do.
	Node string `json:"node,omitempty"`
	// Run holds commands, or the lines of a file, that can be pasted unchanged.
	Run string `json:"run,omitempty"`
	// Advice is a sentence for a person to read.
	Advice string `json:"advice,omitempty"`
	// Repeatable is set if the commands can run unattended any number of times without harm.
	// Only the judge that wrote them can know that.
	Repeatable bool `json:"repeatable,omitempty"`
	// State is a shell command that prints the system state which the step changes, such as "cat /etc/hosts".
	// Only [Remedy.Automatable] sets it.
	State string `json:"-"`
	// Here is set if the step is for the node that made the finding. [Remedy.ForVantage] fills in that node's name.
	Here bool `json:"-"`
}

// everyAffectedNodeLabel is shown in place of a node name in a remedy step if several nodes report the same fault about
// themselves.
const everyAffectedNodeLabel = "each node that sees it"

// Run returns a remedy of commands that can be pasted on any machine.
// If commands is empty, Run, RunHere and RunOn return nil, so that the check's general remedy applies.
func Run(commands string) Remedy { return commandRemedy(Step{Run: commands}) }

// RunHere returns a remedy of commands for the node that made the finding.
func RunHere(commands string) Remedy { return commandRemedy(Step{Run: commands, Here: true}) }

// RunOn returns a remedy of commands for the named node.
// The name may come from a file, so [Remedy.String] leaves it out unless it passes [IsShellSafe].
func RunOn(node, commands string) Remedy { return commandRemedy(Step{Run: commands, Node: node}) }

func commandRemedy(step Step) Remedy {
	if step.Run == "" {
		return nil
	}
	return Remedy{step}
}

// Advise returns a remedy of one sentence. Write it without "#"; [Step.Lines] adds that where it is needed.
func Advise(sentence string) Remedy { return Remedy{{Advice: sentence}} }

// Then returns r followed by more steps.
func (r Remedy) Then(more ...Remedy) Remedy {
	return slices.Concat(append([]Remedy{r}, more...)...)
}

// OnNode returns r with the given node on all commands that do not name one yet.
func (r Remedy) OnNode(node string) Remedy {
	steps := slices.Clone(r)
	for i, step := range steps {
		if step.Run != "" && step.Node == "" {
			steps[i].Node = node
			steps[i].Here = false
		}
	}
	return steps
}

// Repeatable returns r with all commands marked as safe to repeat; see [Step.Repeatable].
func (r Remedy) Repeatable() Remedy {
	steps := slices.Clone(r)
	for i, step := range steps {
		steps[i].Repeatable = step.Run != ""
	}
	return steps
}

// Automatable returns r with all commands marked as repeatable and as tasks for the generated playbook.
//
// Such commands must fix the fault on their own node, stop nothing and need no decision. They must succeed under
// bash -e, as root and without a terminal, even if the file or unit that they change is gone. A second run must
// change and restart nothing.
//
// stateCommand prints the state that the commands change, for example "cat /etc/hosts". The playbook reports a task
// as changed if the output differs afterwards. stateCommand is allowed to fail.
func (r Remedy) Automatable(stateCommand string) Remedy {
	steps := r.Repeatable()
	for i, step := range steps {
		if step.Repeatable {
			steps[i].State = stateCommand
		}
	}
	return steps
}

// ForVantage returns r with a node name filled into all steps made by [RunHere]. The parameter vantage names the node
// that made the finding. Pass "" if several nodes made it; the steps then get a label that stands for all of them.
func (r Remedy) ForVantage(vantage string) Remedy {
	steps := slices.Clone(r)
	for i, step := range steps {
		if step.Here {
			steps[i].Node = cmp.Or(vantage, everyAffectedNodeLabel)
		}
	}
	return steps
}

// Lines returns the step in a form that is safe to paste: its commands, or its advice as shell comments.
func (s Step) Lines() []string {
	if s.Run != "" {
		return strings.Split(s.Run, "\n")
	}
	return strings.Split("# "+strings.ReplaceAll(s.Advice, "\n", "\n# "), "\n")
}

// String returns the remedy as a script to paste.
// Wherever the commands move to another node, a shell comment names that node.
func (r Remedy) String() string {
	var lines []string
	currentNode := ""
	for _, step := range r {
		if step.Node != currentNode && (step.Node == everyAffectedNodeLabel || IsShellSafe(step.Node)) {
			currentNode = step.Node
			lines = append(lines, "# on "+step.Node)
		}
		lines = append(lines, step.Lines()...)
	}
	return strings.Join(lines, "\n")
}

// shellSafeCharacters are the characters that have no special meaning to a shell.
const shellSafeCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_/:@+,=%"

// IsShellSafe reports whether all words can be put into a command without quoting.
// A word is unsafe if it is empty, starts with a hyphen like an option, or has a character that a shell interprets.
func IsShellSafe(words ...string) bool {
	return xslices.All(words, func(word string) bool {
		return word != "" && word[0] != '-' && strings.Trim(word, shellSafeCharacters) == ""
	})
}

// SetHostnameRemedy returns the remedy that sets a node's host name to the name that the platform expects. It returns
// nil if the expected name is not a valid FQDN. Once Carbonio is installed, its services depend on the current host
// name. The remedy that renames an installed node is therefore not marked as automatable, and a person must run it.
func SetHostnameRemedy(vantage Vantage, currentName string) Remedy {
	if !platform.IsValidFQDN(vantage.Node) {
		return nil
	}

	remedy := RunHere("hostnamectl set-hostname " + vantage.Node)
	if vantage.Phase != Preinstall && !strings.EqualFold(currentName, vantage.Node) {
		return remedy
	}
	return remedy.Automatable("uname -n; cat /etc/hostname")
}
