package fix

// The actions in this file edit files of one entry a line, with "#" for comments, such as /etc/hosts and /etc/fstab.
// They name an entry by its words, so the spacing and a comment at the end of its line do not matter.

import (
	"regexp"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/safecmd"
)

// ReplaceLine replaces an entry, and keeps the comment at the end of its line.
type ReplaceLine struct{ Path, Old, New string }

// Command implements [checks.Action].
func (a ReplaceLine) Command() shell.Command {
	command := sedCommand(a.Path, a.sedScript(), a.Old, a.New)
	return fixtext.AsEdits(command, a.Automation().Edits...)
}

func (a ReplaceLine) sedScript() string {
	return "s%" + sedEntryPattern(a.Old) + "%" + strings.ReplaceAll(a.New, "%", `\%`) + `\1%`
}

// Automation implements [checks.AutomatableAction].
func (a ReplaceLine) Automation() checks.Automation {
	return checks.Automation{
		// The group is named in full, because \1 would run into a replacement that follows it with a digit.
		Tasks: []checks.Task{ReplaceTask("Correct a line", a.Path, EntryPattern(a.Old), a.New+`\g<1>`)},
		Preconditions: []checks.Precondition{{
			Path:     a.Path,
			Pattern:  EntryPattern(a.Old) + "|" + EntryPattern(a.New),
			Expected: "the file has the line " + a.Old + ", or already " + a.New,
		}},
		Edits:    []checks.Edit{{Path: a.Path, Old: a.Old, New: a.New}},
		DoneTest: safecmd.IsUnchangedBySed(a.Path, a.sedScript()),
	}
}

// CommentOutLine turns an entry into a comment.
type CommentOutLine struct{ Path, Line string }

// Command implements [checks.Action].
func (a CommentOutLine) Command() shell.Command {
	command := sedCommand(a.Path, a.sedScript(), a.Line)
	return fixtext.AsEdits(command, a.Automation().Edits...)
}

func (a CommentOutLine) sedScript() string { return "s%" + sedEntryPattern(a.Line) + "%# &%" }

// Automation implements [checks.AutomatableAction].
func (a CommentOutLine) Automation() checks.Automation {
	return checks.Automation{
		Tasks: []checks.Task{ReplaceTask("Comment out a line", a.Path, EntryPattern(a.Line), `# \g<0>`)},
		Preconditions: []checks.Precondition{{
			Path:     a.Path,
			Pattern:  `^[ \t#]*` + wordsPattern(a.Line, `[ \t]+`) + endOfEntryPattern,
			Expected: "the file has the line " + a.Line + ", possibly commented out",
		}},
		Edits:    []checks.Edit{{Path: a.Path, Old: a.Line, New: "# " + a.Line}},
		DoneTest: safecmd.IsUnchangedBySed(a.Path, a.sedScript()),
	}
}

// AddLine appends an entry to a file that exists and is not empty, unless the file has that entry.
type AddLine struct {
	Path, Line string
	// Key is the word that makes the entry unique, such as the mount point in /etc/fstab. The playbook stops if another
	// entry has got that word since the file was observed.
	Key string
}

// Command implements [checks.Action].
func (a AddLine) Command() shell.Command {
	// Unlike "echo >>", sed starts a new line even if the file lacks its final newline.
	command := safecmd.Wrap(shell.Commandf("%s || { %s; }", a.doneTest(), sedCommand(a.Path, "$a "+a.Line, a.Line)))
	return fixtext.AsEdits(command, a.Automation().Edits...)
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

// endOfEntryPattern matches from the last word of an entry to the "#" of its comment, or to the end of the line.
// It is one group.
const endOfEntryPattern = `([ \t\r]*(?:#|$))`

// EntryPattern returns the regular expression of Python that finds an entry. Its only group is [endOfEntryPattern].
func EntryPattern(entry string) string {
	return `^[ \t]*` + wordsPattern(entry, `[ \t]+`) + endOfEntryPattern
}

// sedEntryPattern is like [EntryPattern] for "sed -E" with the delimiter "%".
func sedEntryPattern(entry string) string {
	return `^\s*` + strings.ReplaceAll(wordsPattern(entry, `\s+`), "%", `\%`) + `(\s*(#|$))`
}

func wordsPattern(entry, separator string) string {
	return strings.Join(strings.Fields(regexp.QuoteMeta(entry)), separator)
}

// sedCommand returns the commands that back up a file and run a script on it. They are refused unless the observed
// values that the script was made from are harmless.
func sedCommand(path, script string, values ...string) shell.Command {
	if !shell.IsHarmless(values...) {
		return shell.Refused
	}
	return safecmd.Edit(path, "sed -E -i --follow-symlinks %s %s", shell.Quote(script), path)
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
