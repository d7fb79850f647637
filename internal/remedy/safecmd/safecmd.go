// Package safecmd builds the parts of a fix that keep a pasted command from losing data: backups, chains that stop
// at the first error, and lines that fit the screen. A command that writes a file is a [Chain], or passes through [Wrap].
// It also has the caution before an edit of names, and the task that verifies the start of a service.
//
// The backup of FILE is FILE.before-fix.bak. An earlier backup gets the further ending ".~1~", ".~2~" and so on, so a
// second paste overwrites nothing.
package safecmd

import (
	"slices"
	"strings"

	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/byhand"
	"carbonio-check/internal/x/xslices"
)

// backupSuffix is more than ".bak", because administrators often have a FILE.bak of their own. It must end in ".bak":
// apt warns about most other names in its directories, and Ansible would read them in a directory of inventories.
const backupSuffix = ".before-fix.bak"

// Chain returns the commands, one a line, joined so that each runs only if the one before it has succeeded. A terminal
// would otherwise go on after a failure. Long lines are wrapped.
//
// A command with "||" needs braces unless it is the first, because the shell gives "&&" no precedence over "||".
func Chain(commands ...shell.Command) shell.Command { return Wrap(shell.Join(" &&\n", commands...)) }

// Unless returns a chain of the commands that is skipped if the test succeeds.
func Unless(test shell.Command, commands ...shell.Command) shell.Command {
	return Wrap(shell.Commandf("if ! %s; then\n  %s\nfi", test, shell.Join(" &&\n  ", commands...)))
}

// RefreshAptLists is the step that ends a change of apt's sources. The script makes it once, after all others.
const RefreshAptLists = "apt update"

// StopPrefix starts the line by which a guard explains why it has stopped a chain.
const StopPrefix = "Stopped because "

// Require returns a guard for a chain, which fails with the reason unless the test succeeds. The reason is a clause; see
// [shell.Sentencef] for its arguments.
func Require(test shell.Command, reason shell.Format, args ...any) shell.Command {
	return shell.Commandf("{ %s ||\n  { %s; }; }", test, Stop(reason, args...)).ByHand(StopIf(reason, args...))
}

// StopIf returns the condition that takes the place of a guard for a person; see [shell.Command.ByHand].
func StopIf(condition shell.Format, args ...any) shell.Command {
	clause := shell.Sentencef(condition, args...)
	if clause.IsRefused() {
		return clause
	}
	return shell.OnlyByHand(byhand.Form{StopIf: clause.String()})
}

// Stop returns the commands that print the reason and fail. Unlike exit, they leave a terminal open.
func Stop(reason shell.Format, args ...any) shell.Command {
	sentence := shell.Sentencef(StopPrefix+reason+".", args...)
	if sentence.IsRefused() {
		return sentence
	}

	// As separate words, the sentence can be wrapped readably.
	words := xslices.Map(strings.Fields(sentence.String()), shell.Quote)
	return shell.Commandf("echo %s >&2; false", shell.Join(" ", words...))
}

// IsUnchangedBySed returns a test that succeeds if a script for "sed -E" would leave the file as it is.
func IsUnchangedBySed(file, script string) shell.Command {
	return shell.Commandf("sed -E %s %s | cmp -s - %[2]s", shell.Quote(script), file)
}

// Edit returns a chain that backs up a file and then changes it. The command must leave the file alone if it
// fails, as "sed -i" does. Otherwise use [Replace]. See [shell.Commandf] for the arguments.
func Edit(file string, format shell.Format, args ...any) shell.Command {
	return Chain(Backup(file), shell.Commandf(format, args...))
}

// Replace returns a chain of [ReplaceSteps] for a file that must exist.
func Replace(file string, makeContent ...shell.Command) shell.Command {
	return Chain(ReplaceSteps(file, Backup(file), makeContent...)...)
}

// Write is like [Replace] for a file that may be missing. Only root can read a new file.
func Write(file string, makeContent ...shell.Command) shell.Command {
	return Chain(ReplaceSteps(file, BackupIfPresent(file), makeContent...)...)
}

// ReplaceSteps returns the commands that make a file's new content in the temporary file "$new", back up the file, and
// only then overwrite it. That keeps its links, mode, owner and label, and also works if it is a mount point.
func ReplaceSteps(file string, backup shell.Command, makeContent ...shell.Command) []shell.Command {
	hasContent := Require(shell.Commandf(`test -s "$new"`), "the result is empty")
	// cp has its path because root's alias on RHEL would prompt.
	putInPlace := shell.Commandf(`/bin/cp "$new" %s && rm -f "$new"`, file)
	return slices.Concat([]shell.Command{shell.Commandf("new=$(mktemp)")}, makeContent, []shell.Command{hasContent, backup, putInPlace})
}

// BackupPath returns the name of a file's newest backup.
func BackupPath(file string) string { return file + backupSuffix }

// Backup returns the command that copies a file with its owner and mode. It fails if the file is missing.
func Backup(file string) shell.Command {
	return shell.Commandf("cp -p --backup=numbered %s %s", file, BackupPath(file))
}

// BackupIfPresent is like [Backup], but succeeds if the file is missing. A person gets the plain backup.
func BackupIfPresent(file string) shell.Command {
	return shell.Commandf("{ test ! -e %s || %s; }", file, Backup(file)).ByHand(Backup(file))
}

// BackupDirectory is like [Backup] for all files in a directory. The directory may be a symbolic link.
func BackupDirectory(dir string) shell.Command {
	return shell.Commandf("cp -aT --backup=numbered %s %s", dir+"/", dir+backupSuffix)
}

// MoveAside returns the command that turns a file or a directory into its backup, in place of deleting it. It succeeds
// if there is nothing to move.
func MoveAside(name string) shell.Command {
	move := shell.Commandf("mv -T --backup=numbered %s %s", name, name+backupSuffix)
	return shell.Commandf("{ test ! -e %s || %s; }", name, move).ByHand(move)
}

// Disable returns the command that renames a file so that the package manager ignores it. A file that was disabled earlier
// is kept as a numbered backup.
func Disable(file string) shell.Command {
	return shell.Commandf("mv --backup=numbered %s %s", file, file+".disabled")
}

// DisableIfPresent is like [Disable], but succeeds if there is nothing to rename.
func DisableIfPresent(file string) shell.Command {
	move := Disable(file)
	return Wrap(shell.Commandf("test ! -e %s || %s", file, move)).ByHand(move)
}
