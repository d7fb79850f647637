package report

// This file decides which steps the playbook and the script make, and shows those steps to a reader.

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// A fixFile is a generated file that applies fixes. Its value is the name of its output format.
type fixFile string

const (
	noFixFile    fixFile = ""
	scriptFile   fixFile = "script"
	playbookFile fixFile = "playbook"
)

// An automator applies the rules of one kind of file to the remedies of a report.
type automator struct {
	file fixFile
	// exclusionReasons maps each node that the file knows to the reason why it must leave the node alone, or to "".
	exclusionReasons map[string]string
}

func newAutomator(report Report, file fixFile) automator {
	a := automator{file: file, exclusionReasons: map[string]string{}}

	vantages := report.platformVantages()
	for _, node := range report.Platform.Nodes {
		switch {
		case file == scriptFile && node.Name != vantages[0].Node:
			a.exclusionReasons[node.Name] = "it is for another node"
		case file == playbookFile && looksLikeHostPattern(node.Name):
			a.exclusionReasons[node.Name] = "Ansible would read the node name as a host pattern"
		case len(node.Components) == 0 && len(report.Run.Inventories) > 0 && !report.Run.HasOnlyNames:
			a.exclusionReasons[node.Name] = "the node is in no Carbonio group"
		default:
			a.exclusionReasons[node.Name] = ""
		}
	}

	for _, result := range report.Findings {
		if result.Waived != nil && result.Waived.Node != "" {
			a.exclusionReasons[result.Waived.Node] = "the node is under maintenance"
		}
	}
	return a
}

// recommendedAutomator returns the automator of the file that the report offers. That is the one that the run writes, or
// else the script if the run was on one node.
func (r Report) recommendedAutomator() automator {
	hasInventory := len(r.Run.Inventories) > 0
	switch {
	case hasInventory && r.options.WritesPlaybook:
		return newAutomator(r, playbookFile)
	case len(r.Run.Vantages) == 1 && !r.Run.Login.IsKnown:
		return newAutomator(r, scriptFile)
	case hasInventory:
		return newAutomator(r, playbookFile)
	}
	return automator{}
}

// exclusionReason returns why the file must not change a node, or "" if it may.
func (a automator) exclusionReason(node string) string {
	if reason, isKnown := a.exclusionReasons[node]; isKnown {
		return reason
	}
	return "the node is not in the inventory"
}

// A dividedRemedy is a remedy of which a file makes some steps.
type dividedRemedy struct {
	automated, manual checks.Remedy
	// needsPerson is set if the problem remains without the manual steps.
	needsPerson bool
}

// divide sorts the steps of a result's remedy. After a change that a person must make, all steps are manual, because
// they may depend on it.
func (a automator) divide(result Result, steps checks.Remedy) dividedRemedy {
	divided := dividedRemedy{needsPerson: result.Status == checks.Unknown}
	for _, step := range steps {
		divided.needsPerson = divided.needsPerson || a.isLeftToPerson(result, step)
		if divided.needsPerson || step.Automation == nil {
			divided.manual = append(divided.manual, step)
		} else {
			divided.automated = append(divided.automated, step)
		}
	}
	return divided
}

// isLeftToPerson reports whether the step is a change that has no tasks, or whose tasks were withheld.
func (a automator) isLeftToPerson(result Result, step checks.Step) bool {
	switch {
	case step.Automation == nil:
		return step.Run != "" && !step.Repeatable
	case step.Automation.Withheld != "", len(step.Automation.Tasks) == 0:
		return true
	}
	return a.file == scriptFile && !a.makesWholeStep(result, step)
}

// findWithheldReason returns why the diagnosis has withheld one of the steps, or "".
func findWithheldReason(steps checks.Remedy) string {
	for _, step := range steps {
		if step.Automation != nil && step.Automation.Withheld != "" {
			return step.Automation.Withheld
		}
	}
	return ""
}

// makesWholeStep reports whether the file makes all that the commands of an automated step would. It does not if they
// include a change that needs a person.
func (a automator) makesWholeStep(result Result, step checks.Step) bool {
	return step.Run != "" && step.Repeatable && a.exclusionReason(cmp.Or(step.Node, result.Vantage)) == ""
}

// automatedSteps returns the steps of a result that the file makes on their nodes.
func (a automator) automatedSteps(result Result) checks.Remedy {
	if a.file == noFixFile || !result.IsProblem() {
		return nil
	}
	return slices.DeleteFunc(a.divide(result, result.Steps).automated, func(step checks.Step) bool {
		return a.exclusionReason(cmp.Or(step.Node, result.Vantage)) != ""
	})
}

// withEdits returns the result with the edits of its automated steps in their sentences. Unless keepsCommands is set,
// the edits replace the commands, provided that a person can type them, and that no command must follow them.
func (a automator) withEdits(result Result, keepsCommands bool) Result {
	automated := a.automatedSteps(result)

	result.Steps = slices.Clone(result.Steps)
	for i, step := range result.Steps {
		hasEdits := slices.Contains(automated, step) && len(step.Automation.Edits) > 0 && !step.Automation.HasPlainCommand
		if !hasEdits || !a.makesWholeStep(result, step) {
			continue
		}
		needsCommands := slices.ContainsFunc(step.Automation.Edits, isOnlyRemark) || step.ByHand().LaterCommands != ""
		if needsCommands && !keepsCommands {
			continue
		}

		step.Summary = fixtext.WithEdits(step.Summary, step.Automation.Edits)
		if !keepsCommands {
			step.Advice, step.Summary, step.Run = step.Summary, "", ""
		}
		result.Steps[i] = step
	}
	return result
}

func isOnlyRemark(edit checks.Edit) bool { return edit.Old == "" && edit.New == "" }

// A fixOffer tells the reader how to apply all automated fixes.
type fixOffer struct {
	Sentence string
	Commands []string

	// Opening is the sentence up to the entries that it refers to, and Numbers are the numbers of those entries.
	Opening string
	Numbers []int
}

// offerFixFile returns the offer for the report's recommended file, or nil if that would fix nothing.
// A mounted image gets no offer, because the file would change a running machine instead. Neither does a machine that its
// administrator must rename first, because the script would then take it for another one.
func (r Report) offerFixFile() *fixOffer {
	if slices.ContainsFunc(r.Run.Vantages, func(vantage checks.Vantage) bool { return vantage.IsImage }) {
		return nil
	}

	a := r.recommendedAutomator()
	if a.file == scriptFile && slices.ContainsFunc(r.overview().entries(), (*problemEntry).needsNewHostname) {
		return nil
	}

	var entries []*problemEntry
	for _, entry := range r.overview().entries() {
		if slices.ContainsFunc(entry.allResults(), func(result Result) bool { return len(a.automatedSteps(result)) > 0 }) {
			entries = append(entries, entry)
		}
	}
	if len(entries) == 0 {
		return nil
	}

	// The script shows its changes and asks, whereas Ansible makes them at once.
	purpose := "To review and apply "
	if a.file == playbookFile {
		purpose = "To apply "
	}
	opening := purpose + english.ByCount(len(entries), "the fix for ", "the fixes for ")
	return &fixOffer{
		Sentence: opening + r.overview().referToEntries(entries) + ":",
		Commands: r.commandsToApply(a.file),
		Opening:  opening,
		Numbers:  xslices.Map(entries, func(entry *problemEntry) int { return entry.number }),
	}
}

// needsNewHostname reports whether the entry asks the administrator to correct the machine's name.
func (e *problemEntry) needsNewHostname() bool {
	return e.headline().declarations().Marks.Has(mark.AsksForNewHostname)
}

// commandsToApply returns the command that writes the file, unless this run does, and the one that runs it.
func (r Report) commandsToApply(file fixFile) []string {
	invoked := r.options.Invocation
	path, defaultPath := invoked.ScriptPath, "fix.sh"
	if file == playbookFile {
		path, defaultPath = invoked.PlaybookPath, "fix.yml"
	}

	var commands []string
	if path = shell.Commandf("%s", path).String(); path == "" {
		path = defaultPath
		commands = append(commands, r.checkCommand(file, "-o "+string(file)+"="+path))
	}

	if file == playbookFile {
		return append(commands, "ansible-playbook "+r.Run.ansibleOptions()+" "+path+" --diff")
	}
	return append(commands, "sudo bash "+path)
}

// checkCommand returns the command that repeats the run for a kind of file, with further options. For stored observations,
// it is the usual command, because the fixes should come from the nodes' present state.
func (r Report) checkCommand(file fixFile, options ...string) string {
	command := r.options.Invocation.Command
	switch {
	case command == "" && file == playbookFile:
		command = "carbonio-check fleet " + r.Run.inventoryOptions()
	case command == "":
		command = strings.TrimSpace("sudo carbonio-check all " + r.Run.inventoryOptions())
	case file == scriptFile && r.platformVantages()[0].Unprivileged:
		command = "sudo " + command
	}

	loginOptions := r.Run.Login.Options
	for _, name := range r.Run.Login.Withheld {
		loginOptions = append(slices.Clip(loginOptions), name+"=VALUE")
	}
	if file == playbookFile && len(loginOptions) > 0 {
		options = slices.Concat(options, []string{"--"}, loginOptions)
	}
	return strings.Join(append([]string{command}, options...), " ")
}
