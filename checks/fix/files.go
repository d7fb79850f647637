package fix

import (
	"fmt"
	"path"
	"regexp"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/platform/text"
)

// WriteFile creates a file that everybody may read. Use it only for a file that was observed to be missing, or that has
// a name of our own.
type WriteFile struct {
	Path  string
	Lines []string
	// CreateDirectory is set if the file's directory may be missing.
	CreateDirectory bool
}

// Writes implements [checks.FileAction].
func (a WriteFile) Writes() []string { return []string{a.Path} }

// Command implements [checks.Action].
func (a WriteFile) Command() shell.Command {
	var createDirectory shell.Command
	if a.CreateDirectory {
		createDirectory = shell.Commandf("install -d -m 755 %s", path.Dir(a.Path))
	}

	write := shell.Commandf(`printf '%%s\n' %s > "$new"`, a.Lines)
	if len(a.Lines) == 1 {
		write = shell.Commandf(`echo %s > "$new"`, a.Lines)
	}

	makeReadable := permissions.SetMode(permissions.SystemFile(a.Path), "644").Command()
	return safecmd.Chain(createDirectory, safecmd.Write(a.Path, write), makeReadable).
		ByHand(createDirectory, fixtext.Editing(fixtext.Additions(a.Path, a.Lines...)...))
}

// Automation implements [checks.AutomatableAction].
func (a WriteFile) Automation() checks.Automation {
	content := strings.Join(a.Lines, "\n") + "\n"

	var tasks []checks.Task
	if a.CreateDirectory {
		tasks = append(tasks, checks.Task{
			Name:   "Create the directory",
			Module: "ansible.builtin.file",
			Args: map[string]checks.TaskValue{
				"path":  checks.TaskText(path.Dir(a.Path)),
				"state": checks.TaskText("directory"),
				"mode":  checks.TaskText("0755"),
			},
		})
	}
	tasks = append(tasks, checks.Task{
		Name:   "Write the file",
		Module: "ansible.builtin.copy",
		Args: map[string]checks.TaskValue{
			"dest":    checks.TaskText(a.Path),
			"content": checks.TaskText(content),
			"mode":    checks.TaskText("0644"),
			"backup":  checks.TaskFlag(true),
			"follow":  checks.TaskFlag(true),
		},
	})

	return checks.Automation{
		Tasks:    tasks,
		Edits:    fixtext.Additions(a.Path, a.Lines...),
		DoneTest: shell.Commandf(`printf '%%s\n' %s | cmp -s - %s`, a.Lines, a.Path),
		Preconditions: []checks.Precondition{{
			Path:     a.Path,
			Pattern:  `\A(` + regexp.QuoteMeta(content) + `)?\Z`,
			Expected: "the file does not exist, or already has the correct content",
		}},
	}
}

// RepairEncoding removes the odd characters of a file that was saved by a word processor or on Windows, or converts the
// file to UTF-8. It has no command if no byte order mark names the encoding of a file that is not UTF-8.
type RepairEncoding struct {
	Path    string
	Problem text.EncodingProblem
	// Key limits the replacement of quotation marks and dashes to the lines that contain it. It may be empty.
	Key string
}

// Advice returns the sentence that precedes the action.
func (a RepairEncoding) Advice() checks.Remedy {
	switch {
	case a.Problem.HasNamedEncoding():
		return checks.Fixf("Convert %s from %s to UTF-8.", a.Path, a.Problem.Encoding)
	case a.Problem.IsNotUTF8():
		return checks.Fixf("Save %s as UTF-8 in an editor, or retype that line.", a.Path)
	}
	return checks.Fixf("Remove or replace the unexpected characters in %s.", a.Path)
}

// Writes implements [checks.FileAction].
func (a RepairEncoding) Writes() []string { return []string{a.Path} }

// Command implements [checks.Action].
func (a RepairEncoding) Command() shell.Command {
	if !shell.IsHarmless(a.Path, a.Key, a.Problem.Encoding) {
		return shell.Refused
	}

	// Package text does its own quoting, because it cannot import package shell.
	script := a.Problem.FixCommand(a.Path)
	if a.Key != "" {
		script = a.Problem.FixCommandForKey(a.Path, a.Key)
	}
	if script == "" {
		return shell.Command{}
	}

	command := safecmd.Wrap(shell.Commandf(shell.Format(strings.ReplaceAll(script, "%", "%%"))))
	if !a.Problem.HasNamedEncoding() {
		return command
	}

	return command.ByHand(
		safecmd.StopIf("the file has been converted already"),
		safecmd.Backup(a.Path),
		shell.Commandf("iconv -f %s -t UTF-8 -o %s %s", a.Problem.Encoding, a.Path, safecmd.BackupPath(a.Path)),
		shell.Commandf(`sed -i --follow-symlinks 's/\r$//' %s`, a.Path),
	)
}

// Automation implements [checks.AutomatableAction]. It has no task if the file must be converted, or if only some lines
// may change, because no module of Ansible can do that and show the difference.
func (a RepairEncoding) Automation() checks.Automation {
	characters, replacement := a.Problem.Replacement()
	isVisible := strings.TrimSpace(replacement) != ""
	if characters == "" || isVisible && a.Key != "" {
		return checks.Automation{}
	}

	var class strings.Builder
	var encodings []string
	for _, character := range characters {
		fmt.Fprintf(&class, `\U%08x`, character)
		encodings = append(encodings, `\x`+strings.ReplaceAll(fmt.Sprintf("% x", string(character)), " ", `\x`))
	}

	remark := fmt.Sprintf("each %U is replaced with %q", a.Problem.Char, replacement)
	if replacement == "" {
		remark = fmt.Sprintf("each %U is removed", a.Problem.Char)
	}
	return checks.Automation{
		Tasks:    []checks.Task{ReplaceTask("Replace unexpected characters", a.Path, "["+class.String()+"]", replacement)},
		Edits:    []checks.Edit{{Path: a.Path, Remark: remark}},
		DoneTest: shell.Commandf("! LC_ALL=C grep -qaP %s %s", shell.Quote(strings.Join(encodings, "|")), a.Path),
	}
}
