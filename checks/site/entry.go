package site

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/custom"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// An Entry is one command under "site:" in the configuration.
type Entry struct {
	// Name identifies the entry. It is the target of the entry's findings, and follows "site." on the command line.
	Name string `json:"name" yaml:"name"`
	// Command is the program and its arguments. It may contain a password, so it is left out of the JSON form,
	// which is stored with the observations.
	Command []string `json:"-" yaml:"command"`
	// Components lists the Ansible groups whose nodes run the command.
	Components []platform.Component `json:"components,omitempty" yaml:"components"`
	// Nodes selects further nodes by their full or short names.
	Nodes []string `json:"nodes,omitempty" yaml:"nodes"`
	// User is the account that runs the command. It is optional.
	User string `json:"user,omitempty" yaml:"user"`
	// Timeout limits how long the command may run. It is optional; see [Entry.TimeLimit].
	Timeout platform.Duration `json:"timeout,omitzero" yaml:"timeout"`
	// Title, Reason and Remedy are the administrator's texts for the report. They are optional.
	Title  string `json:"title,omitempty" yaml:"title"`
	Reason string `json:"reason,omitempty" yaml:"reason"`
	Remedy string `json:"remedy,omitempty" yaml:"remedy"`

	// line is the entry's line number in the configuration file.
	line int
	// distrustReason explains how other users could change the configuration. If it is set, the command is not run.
	distrustReason string
	// trustsSudoCaller is set if the program may belong to the user who called sudo.
	trustsSudoCaller bool
}

const (
	// defaultTimeout is long enough for a plugin to report its own timeout, which is usually 10 seconds.
	defaultTimeout = time.Minute
	minTimeout     = time.Second
	maxTimeout     = 10 * time.Minute
)

// TimeLimit returns how long the command may run.
func (e *Entry) TimeLimit() time.Duration { return cmp.Or(time.Duration(e.Timeout), defaultTimeout) }

// UnmarshalYAML decodes an entry, and returns an error if the entry cannot be run.
// The YAML reader adds the line number to the error.
func (e *Entry) UnmarshalYAML(node *platform.YAMLNode) error {
	type entry Entry
	if err := platform.DecodeYAML(node, (*entry)(e)); err != nil {
		return err
	}
	e.line = node.Line

	if !custom.IsValidName(e.Name) {
		return errors.New("site: each entry needs a name of up to 64 letters, digits, dots, hyphens or underscores")
	}
	if err := cmp.Or(e.validateCommand(), rejectNullListItems(node), e.validateNodeSelection(), e.validateTimeout()); err != nil {
		return fmt.Errorf("site: %s: %w", e.Name, err)
	}
	return nil
}

// validateCommand returns an error if the command does not start with a usable program name.
// The error never quotes the command, which may contain a password.
func (e *Entry) validateCommand() error {
	switch {
	case len(e.Command) == 0 || e.Command[0] == "":
		return errors.New("expected a command, such as [check_smtp, -H, relay.example.com]")
	case strings.ContainsAny(e.Command[0], " \t\n="):
		return errors.New("the command runs without a shell, so list the program first and separate the arguments with commas")
	}
	return nil
}

// rejectNullListItems returns an error if a list in the entry has a null item, which the YAML reader would drop.
func rejectNullListItems(entry *platform.YAMLNode) error {
	isNull := func(item *platform.YAMLNode) bool { return item.ShortTag() == "!!null" }
	for _, field := range entry.Content {
		if platform.IsYAMLList(field) && slices.ContainsFunc(field.Content, isNull) {
			return errors.New("in a list, put quotes around empty values and the values ~ and null")
		}
	}
	return nil
}

// validateNodeSelection returns an error if the entry selects no nodes, or names an unknown component.
func (e *Entry) validateNodeSelection() error {
	if len(e.Components)+len(e.Nodes) == 0 {
		return errors.New("expected the components or nodes on which to run the command (use components: [\"*\"] for all nodes)")
	}

	var known []string
	for _, info := range platform.Components {
		known = append(known, string(info.Component))
	}

	for _, component := range e.Components {
		if _, ok := component.Info(); !ok && component != platform.ComponentAny {
			hint := cmp.Or(didYouMean(string(component), known), "; expected one of "+strings.Join(known, ", "))
			return fmt.Errorf("unknown component %q%s", component, hint)
		}
	}
	return nil
}

func (e *Entry) validateTimeout() error {
	if limit := e.TimeLimit(); limit < minTimeout || limit > maxTimeout {
		return fmt.Errorf("the timeout must be between %s and %.0fm", minTimeout, maxTimeout.Minutes())
	}
	return nil
}

func validateUniqueNames(entries []Entry) error {
	lineByName := map[string]int{}
	for _, entry := range entries {
		if first, taken := lineByName[entry.Name]; taken {
			return fmt.Errorf("the name %s is used twice, on lines %d and %d", entry.Name, first, entry.line)
		}
		lineByName[entry.Name] = entry.line
	}
	return nil
}

// RunsOn reports whether the entry selects the node, by a component or by its name.
func (e *Entry) RunsOn(node platform.Node) bool {
	return node.Has(e.Components...) || slices.ContainsFunc(e.Nodes, func(name string) bool {
		return slices.Contains(fullAndShortNames(node), strings.ToLower(name))
	})
}

// selectedEntries returns the configured entries that the user has selected for this run.
func selectedEntries(scope checks.Scope) []Entry {
	return xslices.Filter(siteCommandsSetting.Value(scope), func(entry Entry) bool { return scope.IsSelected(custom.ID(entry.Name)) })
}

// fullAndShortNames returns the full name and the first label of each node, in lower case.
func fullAndShortNames(nodes ...platform.Node) []string {
	var names []string
	for _, node := range nodes {
		full := strings.ToLower(node.Name)
		short, _, _ := strings.Cut(full, ".")
		names = append(names, full, short)
	}
	return names
}

// didYouMean returns a message suffix that suggests the most similar known word, or "" if none is similar.
func didYouMean(word string, known []string) string {
	if nearest := platform.NearestWord(word, known); nearest != "" {
		return ": did you mean " + nearest + "?"
	}
	return ""
}
