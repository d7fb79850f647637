package hosts

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/x/xslices"
)

// An operation changes all lines that have one entry.
type operation struct {
	kind operationKind
	// entry is the entry to find, or to append.
	entry string
	// replacement is empty unless the kind is replaceEntry.
	replacement string
}

type operationKind int

// The kinds are in the order in which operations must run, because each of the first two needs the old entry.
const (
	commentOutRepetitions operationKind = iota
	moveComment
	replaceEntry
	commentOutEntry
	appendEntry
)

// operationsFor returns the operations that produce the differences.
func operationsFor(diffs []lineDiff) []operation {
	var operations []operation
	add := func(next operation) {
		if !slices.Contains(operations, next) {
			operations = append(operations, next)
		}
	}

	for _, d := range diffs {
		if d.movesComment {
			add(operation{kind: moveComment, entry: d.before})
		}

		switch {
		case d.isAddition():
			add(operation{kind: appendEntry, entry: d.after})
		case d.isRepetition:
			add(operation{kind: commentOutRepetitions, entry: d.before})
		case d.after == "":
			add(operation{kind: commentOutEntry, entry: d.before})
		case d.after != d.before:
			add(operation{kind: replaceEntry, entry: d.before, replacement: d.after})
		}
	}

	slices.SortStableFunc(operations, func(a, b operation) int { return int(a.kind - b.kind) })
	return operations
}

// canBeWritten reports whether operations produce the draft, and change nothing when they run again. They cannot if
// lines with the same entry have different fates, or if a line has text that is unsafe in a command.
func (d draft) canBeWritten() bool {
	diffs := d.diff(d.changes)
	isSafe := func(line lineDiff) bool {
		return (line.isAddition() || isPlainEntry(visibleEntry(line.before))) && (line.after == "" || isPlainEntry(line.after))
	}
	if !xslices.All(diffs, isSafe) {
		return false
	}

	operations := operationsFor(diffs)
	wanted := withoutEmpty(d.entriesAfter(d.changes))
	once := replay(operations, d.entriesAfter(nil))
	return slices.Equal(once, wanted) && slices.Equal(replay(operations, once), wanted)
}

// replay returns the entries of a file after the operations.
func replay(operations []operation, entries []string) []string {
	entries = slices.Clone(entries)
	for _, o := range operations {
		first := slices.Index(entries, o.entry)

		switch {
		case first < 0 && o.kind == appendEntry:
			entries = append(entries, o.entry)
		case first < 0, o.kind == appendEntry, o.kind == moveComment:
		default:
			for i := first; i < len(entries); i++ {
				if entries[i] == o.entry && (i > first || o.kind != commentOutRepetitions) {
					entries[i] = o.replacement
				}
			}
		}
	}
	return withoutEmpty(entries)
}

func withoutEmpty(entries []string) []string {
	return xslices.Filter(entries, func(entry string) bool { return entry != "" })
}

// sedScript returns the operation for "sed -E" in the C locale.
func (o operation) sedScript() string {
	words := `^\s*` + entryPattern(o.entry, `\s+`, func(r rune) string {
		var escaped strings.Builder
		for _, b := range []byte(string(r)) {
			fmt.Fprintf(&escaped, `\x%02x`, b)
		}
		return escaped.String()
	})
	line := words + `(\s*(#|$))`

	switch o.kind {
	case commentOutRepetitions:
		return "0,/" + line + "/!s/" + line + "/# &/"
	case moveComment:
		return "s/(" + words + `)\s*#/\1\n#/`
	case replaceEntry:
		return "s/" + line + "/" + o.replacement + `\1/`
	case commentOutEntry:
		return "s/" + line + "/# &/"
	case appendEntry:
	}
	return "$a " + o.entry
}

// task returns the operation as a task, whose patterns are Python's.
func (o operation) task(isFileMissing bool) checks.Task {
	const correctLine = "Correct a line in " + hostsPath

	words := `^[ \t]*` + entryPattern(o.entry, `[ \t]+`, func(r rune) string { return fmt.Sprintf(`\U%08x`, r) })
	line := words + `([ \t\r]*(?:#|$))`

	switch o.kind {
	case commentOutRepetitions:
		task := fix.ReplaceTask("Comment out a repeated line in "+hostsPath, hostsPath, line, `# \g<0>`)
		task.Args["after"] = checks.TaskText("(?m)" + line)
		return task
	case moveComment:
		return fix.ReplaceTask(correctLine, hostsPath, "("+words+`)[ \t]*#`, `\1\n#`)
	case replaceEntry:
		return fix.ReplaceTask(correctLine, hostsPath, line, o.replacement+`\1`)
	case commentOutEntry:
		return fix.ReplaceTask(correctLine, hostsPath, line, `# \g<0>`)
	case appendEntry:
	}

	task := fix.AddLine{Path: hostsPath, Line: o.entry}.Automation().Tasks[0]
	task.Name = "Add a line to " + hostsPath
	if isFileMissing {
		task.Args["create"] = checks.TaskFlag(true)
		task.Args["mode"] = checks.TaskText("0644")
	}
	return task
}

// entryPattern returns the regular expression for the words of an entry. escape spells a character that is not visible ASCII.
func entryPattern(entry, separator string, escape func(rune) string) string {
	var pattern strings.Builder
	for _, r := range entry {
		switch {
		case r == ' ':
			pattern.WriteString(separator)
		case r < '!' || r > '~':
			pattern.WriteString(escape(r))
		default:
			pattern.WriteString(regexp.QuoteMeta(string(r)))
		}
	}
	return pattern.String()
}
