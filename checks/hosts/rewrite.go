package hosts

// This file turns a node's fix into a command and into tasks. Both work on the node's own file, whose comments no
// observation has. They find a line by its entry, and first compare a checksum of all entries, so that they stop if the
// file is neither as observed nor as wanted.

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform/text"
)

var hostsBackupPath = safecmd.BackupPath(hostsPath)

// printChecksum prints the SHA-256 of the file's entries.
var printChecksum = shell.Commandf("cut -d# -f1 %s | tr -cd '[:graph:]' | sha256sum", hostsPath)

// maxCommandBytes keeps the command below the 4 KiB at which reports cut a text.
const maxCommandBytes = 4000

// rewriteHosts is the action that carries out a node's fix.
type rewriteHosts struct {
	*nodeFix
	// checkID selects the changes that become tasks.
	checkID string
}

// Writes implements [checks.FileAction].
func (a rewriteHosts) Writes() []string {
	if a.draft.renamesMachine() {
		return append([]string{hostsPath}, a.rename().Writes()...)
	}
	return []string{hostsPath}
}

// Command implements [checks.Action]. It is empty if it would be too long for a report.
func (a rewriteHosts) Command() shell.Command {
	var create, rename shell.Command
	if a.observed.Missing {
		create = shell.Commandf("(umask 022; touch %s)", hostsPath)
	}
	if a.draft.renamesMachine() {
		rename = a.rename().Command()
	}

	steps := shell.Join(" &&\n  ", writeSteps(a.draft.diff(a.changes), rename)...)

	observed, wanted := a.checksumAfter(nil), a.checksumAfter(a.changes)
	var skipIfDone shell.Command
	if wanted != observed {
		skipIfDone = shell.Commandf("%s*) ;; # already done", wanted)
	}

	command := shell.Lines(
		create,
		shell.Commandf("case $(%s) in", printChecksum),
		shell.Commandf("%s*)\n  %s ;;", observed, steps),
		skipIfDone,
		shell.Commandf("*) %s ;;", safecmd.Stop("%s has changed since the check", hostsPath)),
		shell.Commandf("esac"),
	)
	if len(command.String()) <= maxCommandBytes { // The entries of a thousand nodes are not worth wrapping.
		command = safecmd.Wrap(command)
	}
	if len(command.String()) > maxCommandBytes {
		return shell.Command{}
	}

	var backup shell.Command
	if !a.observed.Missing {
		backup = safecmd.Backup(hostsPath)
	}
	return command.ByHand(backup, fixtext.Editing(a.edits()...), rename)
}

func (n *nodeFix) checksumAfter(changes []change) string {
	return checksum(visibleASCII(n.draft.entriesAfter(changes)))
}

// doneTest returns the test for the wanted file. The checksum cannot tell if only spaces or odd characters change.
func (n *nodeFix) doneTest() shell.Command {
	if wanted := n.checksumAfter(n.changes); wanted != n.checksumAfter(nil) {
		return shell.Commandf("%s | grep -q ^%s", printChecksum, wanted)
	}
	return sedCommand(n.draft.diff(n.changes), shell.Commandf("| cmp -s - %s", hostsPath))
}

// writeSteps returns the commands that rename the machine, back up the file and change it.
func writeSteps(diffs []lineDiff, rename shell.Command) []shell.Command {
	backup := safecmd.Backup(hostsPath)

	// Appending never leaves a running service with an empty file, and also works on one, which sed would not.
	if xslices.All(diffs, lineDiff.isAddition) {
		entries := xslices.Map(diffs, func(d lineDiff) shell.Command { return shell.Quote(d.after) })
		appendEntries := shell.Commandf("{ tail -c1 %s | grep -qa . && echo\n    printf '%%s\\n' %s; } >> %s",
			hostsBackupPath, shell.Join(continuation, entries...), hostsPath)
		return []shell.Command{rename, backup, appendEntries}
	}

	return safecmd.ReplaceSteps(hostsPath, backup, sedCommand(diffs, shell.Commandf(`> "$new"`)), rename)
}

// continuation joins the arguments of a long command.
const continuation = " \\\n    "

// sedCommand returns the command that prints the changed file, followed by a redirection or a pipe.
func sedCommand(diffs []lineDiff, destination shell.Command) shell.Command {
	commands := []shell.Command{shell.Commandf("LC_ALL=C sed -E")}
	for _, operation := range operationsFor(diffs) {
		commands = append(commands, shell.Commandf("-e %s", shell.Quote(operation.sedScript())))
	}
	return shell.Join(continuation, append(commands, shell.Commandf("%s %s", hostsPath, destination))...)
}

// Automation implements [checks.AutomatableAction]. A change that needs a person is left out. If all do, the tasks are
// withheld.
func (a rewriteHosts) Automation() checks.Automation {
	needed := xslices.Filter(a.changes, func(c change) bool { return c.isNeededByCheck(a.checkID) })

	var automation checks.Automation
	changes := xslices.Filter(needed, a.canBeTask)
	if len(changes) == 0 {
		changes = needed
		automation.Withheld = a.reasonAgainstTask(needed[0])
	}

	if slices.ContainsFunc(changes, func(c change) bool { return c.renamesMachine }) {
		rename := a.rename().Automation()
		automation.Tasks, automation.Preconditions = rename.Tasks, rename.Preconditions
	}
	for _, operation := range operationsFor(a.draft.diff(changes)) {
		automation.Tasks = append(automation.Tasks, operation.task(a.observed.Missing))
	}

	automation.Preconditions = append(automation.Preconditions, a.entriesPrecondition())
	automation.Addresses = addressesOf(changes)
	automation.DoneTest = a.doneTest()
	automation.Edits = a.edits()
	if a.draft.renamesMachine() {
		automation.Edits = append(automation.Edits, a.rename().Automation().Edits...)
	}
	automation.OnlyBeforeInstallation = a.isBeforeInstallation() && !xslices.All(changes, func(c change) bool { return c.isHarmless })
	return automation
}

func (n *nodeFix) rename() fix.SetHostname {
	return fix.SetHostname{Name: n.observed.Vantage, Current: n.observed.Hostname}
}

func (n *nodeFix) isBeforeInstallation() bool {
	return n.observed.scope.Vantage(n.observed.Vantage).Phase == checks.Preinstall
}

func (n *nodeFix) isConfirmed(written checks.NodeAddress) bool {
	return safecmd.MayWriteAddress(n.observed.scope, written)
}

func (n *nodeFix) canBeTask(c change) bool { return n.reasonAgainstTask(c) == "" }

// reasonAgainstTask returns why a change may be pasted by a person but not made unattended, or "".
func (n *nodeFix) reasonAgainstTask(c change) string {
	if c.renamesMachine && len(n.rename().Automation().Tasks) == 0 {
		return "the present hostname could not be verified"
	}

	for _, written := range c.addresses {
		if !n.isConfirmed(written) {
			return fmt.Sprintf("no independent source confirms that %s is the address of %s", written.Address, written.Node)
		}

		// The name of a new node cannot be in use yet.
		phase := n.observed.scope.Vantage(written.Node).Phase
		if isNew := phase == checks.Preinstall || phase == ""; !isNew && !n.isBeforeInstallation() {
			return "Carbonio is installed and depends on the node's names, addresses and clock"
		}
	}
	return ""
}

// entriesPrecondition returns the precondition that the entries are as observed, or as the pasted command or the tasks of
// any choice of checks leave them.
func (n *nodeFix) entriesPrecondition() checks.Precondition {
	tasks := xslices.Filter(n.changes, n.canBeTask)

	states := [][]change{nil}
	for _, check := range allChecks {
		ofCheck := xslices.Filter(tasks, func(c change) bool { return c.isNeededByCheck(check.ID) })
		if len(ofCheck) == 0 {
			continue
		}
		for _, state := range states {
			states = append(states, slices.Concat(state, ofCheck))
		}
	}

	sums := map[string]bool{}
	for _, state := range append(states, n.changes) {
		sums[checksum(slices.Sorted(slices.Values(visibleASCII(n.draft.entriesAfter(state)))))] = true
	}
	return checks.Precondition{
		Path:       hostsPath,
		OfChecksum: true,
		Pattern:    "^(" + strings.Join(slices.Sorted(maps.Keys(sums)), "|") + ")",
		Expected:   "the entries are as they were checked, or already corrected",
	}
}

func (d lineDiff) isAddition() bool { return d.before == "" }

// edits returns the lines that the whole fix changes in /etc/hosts.
func (n *nodeFix) edits() []checks.Edit {
	var edits []checks.Edit
	add := func(before, after string) {
		edits = append(edits, checks.Edit{Path: hostsPath, Old: before, New: after})
	}

	for _, d := range n.draft.diff(n.changes) {
		before := visibleEntry(d.before)
		switch {
		case d.isRepetition:
			add(before+" (a repetition)", "")
		case d.movesComment && d.after != "":
			edits = append(edits, checks.Edit{
				Path:   hostsPath,
				Old:    before + " # COMMENT",
				New:    d.after,
				Remark: "move the comment to a line of its own",
			})
		case before == d.after:
			add(before+" (with an invisible character)", d.after)
		default:
			add(before, d.after)
		}
	}
	return edits
}

// visibleEntry returns an entry as it appears in an editor.
func visibleEntry(entry string) string {
	return entryText(text.ReplaceOddCharacters(entry))
}
