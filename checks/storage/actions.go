package storage

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
)

// setFstabField changes one field of an entry in /etc/fstab.
// It finds the entry by its device, its mount point and the field's old value.
type setFstabField struct {
	// Fields are the entry's device, mount point, type and options, as observed.
	Fields []string
	Index  int
	Value  string
}

// patterns returns regular expressions for the text before the field, for its old value, and for the text after it.
// They mean the same to sed and to Python.
func (a setFstabField) patterns() (before, old, after string) {
	const blanks = `[ \t]+`

	// A device that cannot be pasted is matched by a wildcard. The quotation marks of UUID="…" do no harm in a pattern.
	fields := xslices.Map(a.Fields, regexp.QuoteMeta)
	if !shell.IsPlain(strings.ReplaceAll(a.Fields[0], `"`, "")) {
		fields[0] = `[^# \t]\S*`
	}
	if a.Index != typeSetting.fstabField {
		fields[typeSetting.fstabField] = `\S+`
	}

	before = `^[ \t]*`
	for _, field := range fields[:a.Index] {
		before += field + blanks
	}

	after = `\s|$`
	if a.Index == deviceSetting.fstabField {
		after = blanks + fields[pointSetting.fstabField] + `(\s|$)`
	}
	return before, fields[a.Index], after
}

// Writes implements [checks.FileAction].
func (a setFstabField) Writes() []string { return []string{fstabPath} }

// Command implements [checks.Action].
func (a setFstabField) Command() shell.Command {
	isOldValuePlain := a.Index == deviceSetting.fstabField || shell.IsPlain(a.Fields[a.Index])
	if !isOldValuePlain || !shell.IsPlain(a.Fields[pointSetting.fstabField], a.Value) {
		return shell.Refused
	}
	command := safecmd.Edit(fstabPath, "sed -E -i --follow-symlinks %s %s", shell.Quote(a.sedScript()), fstabPath)
	return fixtext.AsEdits(command, a.Automation().Edits...)
}

func (a setFstabField) sedScript() string {
	// No plain value contains the delimiter "!".
	before, old, after := a.patterns()
	script := fmt.Sprintf(`s!(%s)%s(%s)!\1%s\2!`, before, old, after, a.Value)

	// sed sees one line at a time, so the shorter \s cannot match a newline there.
	return strings.ReplaceAll(script, `[ \t]`, `\s`)
}

// Automation implements [checks.AutomatableAction].
func (a setFstabField) Automation() checks.Automation {
	before, old, after := a.patterns()
	pattern := fmt.Sprintf("(%s)%s(%s)", before, old, after)

	changed := slices.Clone(a.Fields)
	changed[a.Index] = a.Value

	return checks.Automation{
		Tasks: []checks.Task{fix.ReplaceTask("Correct the entry in /etc/fstab", fstabPath, pattern, `\g<1>`+a.Value+`\g<2>`)},
		Preconditions: []checks.Precondition{{
			Path:    fstabPath,
			Pattern: fmt.Sprintf("%s(%s|%s)(%s)", before, old, regexp.QuoteMeta(a.Value), after),
			Expected: "the entry for " + a.Fields[pointSetting.fstabField] + " has not changed since the check, or " +
				"already has " + a.Value,
		}},
		Edits:    []checks.Edit{{Path: fstabPath, Old: strings.Join(a.Fields, " ") + " …", New: strings.Join(changed, " ") + " …"}},
		DoneTest: safecmd.IsUnchangedBySed(fstabPath, a.sedScript()),
	}
}

// addFstabEntry appends an entry to /etc/fstab, unless its mount point has one by now. The file may be empty or missing.
type addFstabEntry struct{ Point, Line string }

// Writes implements [checks.FileAction].
func (a addFstabEntry) Writes() []string { return []string{fstabPath} }

// Command implements [checks.Action]. The first newline ends a last line that lacks one.
func (a addFstabEntry) Command() shell.Command {
	command := safecmd.Wrap(shell.Commandf(`findmnt --fstab -M %s || printf '\n%%s\n' %s >> %s`, a.Point, a.Line, fstabPath))
	return fixtext.AsEdits(command, checks.Edit{Path: fstabPath, New: a.Line})
}

// Automation implements [checks.AutomatableAction].
func (a addFstabEntry) Automation() checks.Automation {
	automation := fix.AddLine{Path: fstabPath, Line: a.Line, Key: a.Point}.Automation()
	automation.Tasks[0].Args["create"] = checks.TaskFlag(true)
	automation.Tasks[0].Args["mode"] = checks.TaskText("0644")
	return automation
}

// mountAtBoot makes every boot start the unit of a mount point.
type mountAtBoot struct{ Point string }

// Command implements [checks.Action].
func (a mountAtBoot) Command() shell.Command {
	return shell.Commandf("systemctl add-wants local-fs.target %s", quotedUnitName(a.Point, ".mount"))
}

// Automation implements [checks.AutomatableAction]. The module systemd cannot enable a unit that has no section [Install].
func (a mountAtBoot) Automation() checks.Automation {
	unit := pathToUnitName(a.Point, ".mount")
	link := "/etc/systemd/system/local-fs.target.wants/" + unit

	task := checks.Task{
		Name:   "Mount the file system at boot",
		Module: "ansible.builtin.command",
		Args: map[string]checks.TaskValue{
			"argv":    checks.TaskList{"systemctl", "add-wants", "local-fs.target", unit},
			"creates": checks.TaskText(link),
		},
	}
	return checks.Automation{Tasks: []checks.Task{task}, DoneTest: shell.Commandf("test -L %s", shell.Quote(link))}
}

// remount lifts restrictions of a mount until the next boot.
type remount struct {
	Point string
	// Restrictions are the options to lift: "ro", "noexec" or "nosuid".
	Restrictions []string
}

func (a remount) options() string { return "remount," + joinPermissiveOptions(a.Restrictions) }

// Command implements [checks.Action].
func (a remount) Command() shell.Command {
	return shell.Commandf("mount -o %s %s", a.options(), a.Point)
}

// Automation implements [checks.AutomatableAction]. ansible.builtin has no module for mounts.
// There is no task that remounts read-write, because the kernel may have made the file system read-only after an error.
func (a remount) Automation() checks.Automation {
	if slices.Contains(a.Restrictions, "ro") {
		return checks.Automation{}
	}

	// The plus sign keeps findmnt from reading "noexec" as "without the option exec".
	restrictions := "+" + strings.Join(a.Restrictions, ",+")
	query := checks.Task{
		Name:   "Find out whether the mount is still restricted",
		Module: "ansible.builtin.command",
		Args: map[string]checks.TaskValue{
			"argv": checks.TaskList{"findmnt", "--mountpoint", a.Point, "--options", restrictions},
		},
		Keywords: map[string]checks.TaskValue{
			"check_mode":   checks.TaskFlag(false),
			"register":     checks.TaskText("restricted"),
			"changed_when": checks.TaskExpression("restricted.rc == 0"),
			"failed_when":  checks.TaskExpression("restricted.rc > 1"),
		},
	}
	change := checks.Task{
		Name:   "Remount the file system",
		Module: "ansible.builtin.command",
		Args:   map[string]checks.TaskValue{"argv": checks.TaskList{"mount", "-o", a.options(), a.Point}},
		Keywords: map[string]checks.TaskValue{
			"when":         checks.TaskExpression("restricted is changed"),
			"changed_when": checks.TaskFlag(true),
		},
	}
	return checks.Automation{
		Tasks:    []checks.Task{query, change},
		DoneTest: shell.Commandf("! findmnt --mountpoint %s --options %s", a.Point, restrictions),
	}
}
