package checks

// This file has the API that the subjects are moving away from. It goes to deprecated.go when the last one has moved.

import (
	"strings"

	"carbonio-check/checks/shell"
	"carbonio-check/platform"
)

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

// IsShellSafe is [shell.IsPlain].
func IsShellSafe(words ...string) bool { return shell.IsPlain(words...) }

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
