package fix

// This file edits files of one entry a line, with "#" for comments, such as /etc/hosts and /etc/fstab.

import (
	"regexp"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/safecmd"
)

// AddLine appends an entry to a file that exists and is not empty, unless the file has that entry.
type AddLine struct {
	Path, Line string
	// Key is the word that makes the entry unique, such as the mount point in /etc/fstab. The playbook stops if another
	// entry has got that word since the file was observed.
	Key string
}

// Command implements [checks.Action].
func (a AddLine) Command() shell.Command {
	command := safecmd.Wrap(shell.Commandf("%s || { %s; }", a.doneTest(), a.appendCommand()))
	return fixtext.AsEdits(command, a.Automation().Edits...)
}

// appendCommand returns the commands that back up the file and append the line. They are refused unless the line is harmless.
func (a AddLine) appendCommand() shell.Command {
	if !shell.IsHarmless(a.Line) {
		return shell.Refused
	}

	// Unlike "echo >>", sed starts a new line even if the file lacks its final newline.
	return safecmd.Edit(a.Path, "sed -E -i --follow-symlinks %s %s", shell.Quote("$a "+a.Line), a.Path)
}

func (a AddLine) doneTest() shell.Command { return shell.Commandf("grep -qxF %s %s", a.Line, a.Path) }

// Automation implements [checks.AutomatableAction].
func (a AddLine) Automation() checks.Automation {
	task := fileTask("Add a line", "ansible.builtin.lineinfile", a.Path)
	task.Args["line"] = checks.TaskText(a.Line)

	return checks.Automation{
		Tasks: []checks.Task{task},
		Preconditions: []checks.Precondition{{
			Path:         a.Path,
			Pattern:      `^(?!` + regexp.QuoteMeta(a.Line) + `$)([^#\n]*[ \t])?` + regexp.QuoteMeta(a.Key) + `(\s|$)`,
			MustNotMatch: true,
			Expected:     "the file has no other line for " + a.Key,
		}},
		Edits:    []checks.Edit{{Path: a.Path, New: a.Line}},
		DoneTest: a.doneTest(),
	}
}

// ReplaceTask returns a task that replaces all matches of a regular expression of Python in a file.
func ReplaceTask(name, path, pattern, replacement string) checks.Task {
	task := fileTask(name, "ansible.builtin.replace", path)
	task.Args["regexp"] = checks.TaskText(pattern)
	task.Args["replace"] = checks.TaskText(replacement)
	return task
}

// fileTask returns a task that edits a file and keeps a backup of it.
func fileTask(name, module, path string) checks.Task {
	return checks.Task{
		Name:   name,
		Module: module,
		Args: map[string]checks.TaskValue{
			"path":   checks.TaskText(path),
			"backup": checks.TaskFlag(true),
			// A file that is a mount point, as /etc/hosts is in many containers, can only be written in place.
			// Ansible does so only if it cannot replace the file atomically.
			"unsafe_writes": checks.TaskFlag(true),
		},
	}
}
