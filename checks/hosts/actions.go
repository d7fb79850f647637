package hosts

// This file has the typed actions that change /etc/hosts. They find a line by its content, not by its number, because
// another remedy may have moved the lines by the time they run. They do nothing if the line is gone.

import (
	"cmp"
	"net/netip"
	"regexp"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/xslices"
)

// A hostsEntry is a line that gives a name an address. Its first name is the full one.
type hostsEntry struct {
	address netip.Addr
	names   []string
}

// String returns the line. It has a placeholder if the address is unknown.
func (e hostsEntry) String() string {
	address := addressPlaceholder
	if e.address.IsValid() {
		address = e.address.String()
	}
	return address + " " + strings.Join(e.names, " ")
}

// addEntries gives names their addresses by appending lines to /etc/hosts.
type addEntries struct {
	entries []hostsEntry
	// lacksFinalNewline is set if the file's last line is unfinished.
	lacksFinalNewline bool
	isFileMissing     bool
}

// Command implements [checks.Action].
func (a addEntries) Command() shell.Command {
	commands := xslices.Map(a.entries, func(entry hostsEntry) shell.Command {
		if a.lacksFinalNewline {
			return fix.AddLine{Path: hostsPath, Line: entry.String()}.Command()
		}
		// Unlike sed, echo also works on a file that is empty or a mount point.
		return shell.Commandf("grep -qsxF %s %s || echo %[1]s >> %[2]s", entry.String(), hostsPath)
	})

	if a.isFileMissing {
		commands = append(commands, shell.Commandf("chmod 644 %s", hostsPath))
	}
	return shell.Lines(commands...)
}

// Automation implements [checks.AutomatableAction].
func (a addEntries) Automation() checks.Automation {
	var automation checks.Automation
	for _, entry := range a.entries {
		task := fix.AddLine{Path: hostsPath, Line: entry.String()}.Automation().Tasks[0]
		task.Name = "Set the address of a name in " + hostsPath
		if a.isFileMissing {
			task.Args["create"] = checks.TaskFlag(true)
			task.Args["mode"] = checks.TaskText("0644")
		}
		automation.Tasks = append(automation.Tasks, task)

		if !entry.address.IsLoopback() {
			automation.Preconditions = append(automation.Preconditions, entry.hasNoRivalPrecondition())
		}
	}
	return automation
}

// hasNoRivalPrecondition returns the precondition that no other line gives the entry's name an IPv4 address.
// A loopback address does not count, because another task removes the name from there.
func (e hostsEntry) hasNoRivalPrecondition() checks.Precondition {
	return checks.Precondition{
		Path: hostsPath,
		Pattern: `(?i)^(?!` + regexp.QuoteMeta(e.String()) + `[ \t\r]*(#|$))[ \t]*(?!127\.)[\d.]+[ \t]([^#\n]*[ \t])?` +
			regexp.QuoteMeta(e.names[0]) + `(\s|#|$)`,
		MustNotMatch: true,
		Expected:     "the file has no line for " + e.names[0] + ", or already " + e.String(),
	}
}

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

// Command implements [checks.Action].
func (a substitution) Command() shell.Command {
	script := shell.Quote("s/" + a.pattern + "/" + a.replacement + "/")
	return shell.Commandf("sed -E -i --follow-symlinks %s %s", script, a.path)
}

// Automation implements [checks.AutomatableAction].
func (a substitution) Automation() checks.Automation {
	pattern := strings.NewReplacer(`\s`, `[ \t\r]`, `[^#]`, `[^#\n]`).Replace(a.pattern)
	return checks.Automation{
		Tasks:         []checks.Task{fix.ReplaceTask(a.task, a.path, pattern, a.replacement)},
		Preconditions: a.preconditions,
	}
}

// removeName returns the action that removes a name from all lines that start with address.
func removeName(address, name string) substitution {
	return substitution{
		task:        "Remove a name from a line",
		path:        hostsPath,
		pattern:     `^(\s*` + regexp.QuoteMeta(address) + `(\s[^#]*)?)\s` + regexp.QuoteMeta(name) + `(\s|#|$)`,
		replacement: `\1\3`,
	}
}

// commentOutBareAddress returns the action that comments out the lines with address that have no name left.
func commentOutBareAddress(address string) substitution {
	return substitution{
		task:        "Comment out a line without names",
		path:        hostsPath,
		pattern:     `^(\s*` + regexp.QuoteMeta(address) + `\s*(#|$))`,
		replacement: `# \1`,
	}
}

// moveLocalhostComment returns the action that moves a comment with the word localhost from the end of a line with
// address to a line of its own.
func moveLocalhostComment(address string) substitution {
	return substitution{
		task:        "Move a comment to a separate line",
		path:        hostsPath,
		pattern:     `^(\s*` + regexp.QuoteMeta(address) + `\s[^#]*)(#.*localhost.*)`,
		replacement: `\1\n\2`,
	}
}

// commentOutRepeats comments out all but one of the lines that have the same entry. The entry must be plain words.
type commentOutRepeats struct{ entry string }

// Command implements [checks.Action]. It keeps the first line.
func (a commentOutRepeats) Command() shell.Command {
	pattern := `^\s*` + strings.ReplaceAll(regexp.QuoteMeta(a.entry), " ", `\s+`) + `\s*(#|$)`
	return shell.Commandf("sed -E -i --follow-symlinks %s %s", shell.Quote("0,/"+pattern+"/b; s//# &/"), hostsPath)
}

// Automation implements [checks.AutomatableAction]. It keeps the last line, because Python cannot look far behind.
func (a commentOutRepeats) Automation() checks.Automation {
	entry := fix.EntryPattern(a.entry)
	task := fix.ReplaceTask("Comment out a repeated line", hostsPath, entry+`(?=[\s\S]*`+entry+`)`, `# \g<0>`)
	return checks.Automation{Tasks: []checks.Task{task}}
}

// A nameChange marks an action that changes how the names of nodes resolve. The playbook carries it out only before the
// installation, and only if the addresses that it writes are confirmed.
type nameChange struct {
	checks.AutomatableAction
	addresses []checks.NodeAddress
	// task replaces the names of the action's tasks, unless it is empty.
	task string
}

// Automation implements [checks.AutomatableAction].
func (a nameChange) Automation() checks.Automation {
	automation := a.AutomatableAction.Automation()
	automation.OnlyBeforeInstallation = true
	automation.Addresses = a.addresses
	for i := range automation.Tasks {
		automation.Tasks[i].Name = cmp.Or(a.task, automation.Tasks[i].Name)
	}
	return automation
}
