// Package script writes the fixes of one node as a bash script that a person can review.
//
// A step of the script runs the commands that the reports have, and the script verifies the preconditions of the
// playbook. It therefore has no form of its own for any change. What it does with them is in script.sh.tmpl.
package script

import (
	"cmp"
	_ "embed"
	"io"
	"slices"
	"strings"
	"text/template"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/invocation"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/precondition"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A Script collects the content of a script. Its texts may be anything that is safe on a terminal.
type Script struct {
	// Title says which run the fixes come from.
	Title string
	Node  checks.Vantage
	// Machine is zero if the run has judged stored observations.
	Machine invocation.Machine
	// CheckCommand is the command that checks again.
	CheckCommand string

	steps             []*step
	preconditions     []checks.Precondition
	followUps         []string
	leftOver          []string
	refreshesAptLists bool
	// oldHostname is set if a step renames the machine.
	oldHostname string
}

// A step is a sentence of a remedy, with the commands that follow it.
type step struct {
	Number int
	// Follows is the number of the step that must have succeeded, or 0.
	Follows int
	// Problems are all that the step solves.
	Problems []string
	Summary  string
	// Changes show a person what the step does.
	Changes []string
	Files   []string

	commands []string
	// doneTests is empty unless the first command has one.
	doneTests []string
}

// AddFix adds the automated steps of the remedy for a problem. Several problems may share steps, which then stand once.
func (s *Script) AddFix(problem string, remedy checks.Remedy) {
	for _, part := range remedy {
		s.require(part.Automation)
	}

	var previous *step
	for _, parts := range splitAtSentences(remedy) {
		next := s.newStep(parts)
		if previous != nil {
			next.Follows = previous.Number
		}

		i := slices.IndexFunc(s.steps, func(other *step) bool { return slices.Equal(other.commands, next.commands) })
		if i < 0 {
			i, s.steps = len(s.steps), append(s.steps, next)
		}
		previous = s.steps[i]
		if !slices.Contains(previous.Problems, problem) {
			previous.Problems = append(previous.Problems, problem)
		}
	}
}

// AddFollowUp adds a step that a person makes after the automated ones, unless it has been added before.
// The script refreshes apt's lists itself. It leaves dnf's to a person, who must confirm a new key.
func (s *Script) AddFollowUp(followUp checks.Step) {
	if followUp.Run == safecmd.RefreshAptLists {
		s.refreshesAptLists = true
		return
	}

	text := strings.TrimSpace(followUp.Summary + followUp.Advice + "\n" + followUp.Run)
	if !slices.Contains(s.followUps, text) {
		s.followUps = append(s.followUps, text)
	}
}

// AddLeftOver adds a problem that the script does not solve.
func (s *Script) AddLeftOver(problem string) { s.leftOver = append(s.leftOver, problem) }

// require adds what must be true of the node before an automated step.
func (s *Script) require(automation *checks.Automation) {
	for _, edit := range automation.Edits {
		if edit.Path == "/etc/hostname" {
			s.oldHostname = edit.Old
		}
	}

	conditions := slices.Clone(automation.Preconditions)
	for _, written := range automation.Addresses {
		if written.Node == s.Node.Node {
			conditions = append(conditions, precondition.HasAddress(written.Address))
		}
	}

	for _, condition := range conditions {
		if !slices.Contains(s.preconditions, condition) {
			s.preconditions = append(s.preconditions, condition)
		}
	}
}

// splitAtSentences returns the parts of a remedy that each start with a sentence. Commands without one, such as a
// reload, complete the change before them.
func splitAtSentences(remedy checks.Remedy) []checks.Remedy {
	var groups []checks.Remedy
	for _, part := range remedy {
		if part.Summary != "" || len(groups) == 0 {
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], part)
	}
	return groups
}

func (s *Script) newStep(parts checks.Remedy) *step {
	sentence, _, remarks := fixtext.CutEdits(parts[0].Summary, parts[0].Automation.Edits)
	next := &step{Number: len(s.steps) + 1, Summary: strings.TrimSpace(sentence + "\n" + remarks)}

	for i, part := range parts {
		automation := part.Automation
		command := safecmd.JoinBrokenWords(part.Run)
		if s.needsPackageLists(automation) {
			command = "apt-get update\n" + command
		}
		next.commands = append(next.commands, command)
		next.Files = append(next.Files, part.Writes()...)
		for _, edit := range automation.Edits {
			next.Files = append(next.Files, edit.Path)
		}

		next.Changes = append(next.Changes, fixtext.FormatEdits(automation.Edits)...)
		if len(automation.Edits) == 0 || automation.HasPlainCommand {
			next.Changes = append(next.Changes, commandLines(command)...)
		}

		if test := s.forNode(automation.DoneTest); test != "" && (i == 0 || len(next.doneTests) > 0) {
			next.doneTests = append(next.doneTests, test)
		}
	}

	next.Files = xslices.SortedUnique(next.Files)
	return next
}

// needsPackageLists reports whether a step installs with apt. The lists of a new server are empty or outdated. The step
// goes on if they cannot all be refreshed, because a later step may be the one that repairs a source.
func (s *Script) needsPackageLists(automation *checks.Automation) bool {
	return s.Node.OS.Family() != "rhel" &&
		slices.ContainsFunc(automation.Tasks, func(task checks.Task) bool { return task.Module == "ansible.builtin.package" })
}

func commandLines(command string) []string {
	return strings.Split("$ "+strings.ReplaceAll(command, "\n", "\n  "), "\n")
}

func (s *Script) forNode(command shell.Command) string {
	command = safecmd.Wrap(command)
	if s.Node.OS.Family() == "rhel" {
		return safecmd.JoinBrokenWords(command.OnRHEL())
	}
	return safecmd.JoinBrokenWords(command.String())
}

// Commands returns the body of the function that makes the change.
func (s *step) Commands() string { return functionBody(s.commands) }

// DoneTest returns the body of the function that tests for the change, or "" if there is none.
func (s *step) DoneTest() string { return functionBody(s.doneTests) }

// functionBody returns the body of a function that ends at the first of the commands that fails.
func functionBody(commands []string) string {
	var body []string
	for i, command := range commands {
		if i < len(commands)-1 {
			command = "{\n" + indent(command) + "\n} || return"
		}
		body = append(body, indent(command))
	}
	return strings.Join(body, "\n")
}

func indent(commands string) string {
	lines := strings.Split(commands, "\n")
	if !(fixtext.Block{Lines: lines}).CanBeIndented() {
		return commands
	}
	return "  " + strings.Join(lines, "\n  ")
}

// hostnames returns the names that the machine has before and after the script. Stored observations do not say which
// name it had, apart from the edit that replaces it.
func (s *Script) hostnames() []string {
	before := cmp.Or(s.Machine.Hostname, s.oldHostname, platform.ShortHostname(s.Node.Node))
	return xslices.SortedUnique([]string{strings.ToLower(before), strings.ToLower(s.Node.Node)})
}

//go:embed script.sh.tmpl
var templateText string

// Write writes the script.
func (s *Script) Write(w io.Writer) error {
	quote := func(text string) string { return shell.Quote(text).String() }
	page, err := template.New("script").Funcs(template.FuncMap{
		"quote": quote,
		"lines": func(lines []string) string { return quote(strings.Join(lines, "\n")) },
		// grep would read a line break as the end of a pattern.
		"pattern": func(pattern string) string { return quote(strings.ReplaceAll(pattern, "\n", `\n`)) },
	}).Parse(templateText)
	if err != nil {
		return err
	}

	notInstalled, needsRPM := precondition.NotInstalled(s.Node)
	return page.Execute(w, struct {
		*Script
		Hostnames, FollowUps, LeftOver                 []string
		Steps                                          []*step
		NotInstalled, Preconditions                    []checks.Precondition
		NeedsRPM, RefreshesAptLists                    bool
		ListRPMPackages, FingerprintPrefix, StopPrefix string
		BackupSuffix                                   string
	}{
		Script:            s,
		Hostnames:         s.hostnames(),
		FollowUps:         s.followUps,
		LeftOver:          s.leftOver,
		Steps:             s.steps,
		NotInstalled:      notInstalled,
		Preconditions:     s.preconditions,
		RefreshesAptLists: s.refreshesAptLists,
		NeedsRPM:          needsRPM,
		ListRPMPackages:   precondition.ListRPMPackages,
		FingerprintPrefix: invocation.FingerprintPrefix,
		StopPrefix:        safecmd.StopPrefix,
		BackupSuffix:      safecmd.BackupPath(""),
	})
}
