package hosts

// This file has the actions that change the lookup order and cloud-init's configuration. Those for the lines of
// /etc/hosts are in rewrite.go.

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/fixtext"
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
	// oldLine and newLine show the change to a person.
	oldLine, newLine string
}

func (a substitution) sedScript() string { return "s/" + a.pattern + "/" + a.replacement + "/" }

// Writes implements [checks.FileAction].
func (a substitution) Writes() []string { return []string{a.path} }

// Command implements [checks.Action].
func (a substitution) Command() shell.Command {
	command := safecmd.Edit(a.path, "sed -E -i --follow-symlinks %s %s", shell.Quote(a.sedScript()), a.path)
	return fixtext.AsEdits(command, a.Automation().Edits...)
}

// Automation implements [checks.AutomatableAction].
func (a substitution) Automation() checks.Automation {
	pattern := strings.NewReplacer(`\s`, `[ \t\r]`, `[^#]`, `[^#\n]`).Replace(a.pattern)
	return checks.Automation{
		Tasks:         []checks.Task{fix.ReplaceTask(a.task, a.path, pattern, a.replacement)},
		Preconditions: a.preconditions,
		Edits:         []checks.Edit{{Path: a.path, Old: a.oldLine, New: a.newLine}},
		DoneTest:      safecmd.IsUnchangedBySed(a.path, a.sedScript()),
	}
}

// A nameChange marks an action that changes how names resolve. It is automated only before the installation.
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
