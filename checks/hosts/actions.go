package hosts

// This file has the actions that change the lookup order and cloud-init's configuration. Those for the lines of
// /etc/hosts are in rewrite.go.

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/safecmd"
)

// A substitution replaces a pattern in each line of a file.
type substitution struct {
	// task is the name of the playbook's task.
	task string
	path string
	// pattern must mean the same to "sed -E" and to Python. It is applied to single lines, so \s and [^#] do not match
	// a line break. Observed text in the pattern and the replacement must be plain; see [shell.IsPlain].
	pattern, replacement string
	preconditions        []checks.Precondition
}

// Writes implements [checks.FileAction].
func (a substitution) Writes() []string { return []string{a.path} }

// Command implements [checks.Action].
func (a substitution) Command() shell.Command {
	script := shell.Quote("s/" + a.pattern + "/" + a.replacement + "/")
	return safecmd.Edit(a.path, "sed -E -i --follow-symlinks %s %s", script, a.path)
}

// Automation implements [checks.AutomatableAction].
func (a substitution) Automation() checks.Automation {
	pattern := strings.NewReplacer(`\s`, `[ \t\r]`, `[^#]`, `[^#\n]`).Replace(a.pattern)
	return checks.Automation{
		Tasks:         []checks.Task{fix.ReplaceTask(a.task, a.path, pattern, a.replacement)},
		Preconditions: a.preconditions,
	}
}

// A nameChange marks an action that changes how names resolve. The playbook carries it out only before the installation.
type nameChange struct {
	checks.AutomatableAction
	path string
}

// Writes implements [checks.FileAction].
func (a nameChange) Writes() []string { return []string{a.path} }

// Automation implements [checks.AutomatableAction].
func (a nameChange) Automation() checks.Automation {
	automation := a.AutomatableAction.Automation()
	automation.OnlyBeforeInstallation = true
	return automation
}
