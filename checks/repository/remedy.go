package repository

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform/text"
)

// A sequence is a list of actions of which each depends on the previous one.
type sequence []checks.AutomatableAction

// Command implements [checks.Action].
func (s sequence) Command() shell.Command {
	return safecmd.Chain(xslices.Map(s, checks.AutomatableAction.Command)...)
}

// Writes implements [checks.FileAction].
func (s sequence) Writes() []string {
	var paths []string
	for _, action := range s {
		if writer, writesFiles := action.(checks.FileAction); writesFiles {
			paths = append(paths, writer.Writes()...)
		}
	}
	return paths
}

// Automation implements [checks.AutomatableAction].
func (s sequence) Automation() checks.Automation {
	var all checks.Automation
	var doneTests []shell.Command
	for _, action := range s {
		automation := action.Automation()
		all.Tasks = slices.Concat(all.Tasks, automation.Tasks)
		all.Preconditions = slices.Concat(all.Preconditions, automation.Preconditions)
		all.Edits = slices.Concat(all.Edits, automation.Edits)
		doneTests = append(doneTests, automation.DoneTest)
	}

	if !slices.Contains(doneTests, shell.Command{}) {
		all.DoneTest = safecmd.Chain(doneTests...)
	}
	return all
}

// withRefresh returns the remedy followed by a refresh of the package lists, or nil for an empty remedy.
// The refresh is no task of the playbook, because it fails as long as any other source list is wrong.
func (s packageSystem) withRefresh(remedy checks.Remedy) checks.Remedy {
	if len(remedy) == 0 {
		return nil
	}

	refresh := checks.Fixf("Then refresh the package lists.")
	if s.usesApt {
		return remedy.Then(refresh.RunHere(safecmd.RefreshAptLists).Repeatable())
	}
	return remedy.Then(refresh.RunHere("dnf makecache").Repeatable())
}

// automate returns the sentence with an action that needs no decision, or the sentence alone if the action is refused.
func (n nodeSources) automate(sentence checks.Remedy, action checks.AutomatableAction) checks.Remedy {
	if n.editsForeignEntry(action) {
		return foreignEntryAdvice(sentence)
	}
	return n.withRefresh(sentence.Automate(n.withRecordedText(action)).Or(sentence))
}

// withRecordedText returns the action with the text of each file that it substitutes in, so that it can show its edits.
func (n nodeSources) withRecordedText(action checks.AutomatableAction) checks.AutomatableAction {
	switch action := action.(type) {
	case sequence:
		return sequence(xslices.Map(action, n.withRecordedText))
	case substitution:
		if i := slices.IndexFunc(n.Files, func(file sourceFile) bool { return file.Path == action.path }); i >= 0 {
			action.recordedText = n.Files[i].Text
		}
		return action
	}
	return action
}

// propose is like automate for an action that a person must approve, because it discards configuration or chooses a
// source.
func (n nodeSources) propose(sentence checks.Remedy, action checks.Action) checks.Remedy {
	if n.editsForeignEntry(action) {
		return foreignEntryAdvice(sentence)
	}
	if automatable, mayHaveEdits := action.(checks.AutomatableAction); mayHaveEdits {
		action = n.withRecordedText(automatable)
	}
	return n.withRefresh(sentence.Do(action).Or(sentence))
}

// repairEncodingRemedy returns the remedy for an invisible character or a wrong encoding in a file.
// It edits all lines of the file, which is safe because no line needs such a character.
func (n nodeSources) repairEncodingRemedy(file string, flaw text.EncodingProblem) checks.Remedy {
	repair := fix.RepairEncoding{Path: file, Problem: flaw}
	return n.automate(repair.Advice(), repair)
}
