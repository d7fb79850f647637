package site

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// An Entry is one command of the configuration. Its JSON goes into files of observations, and
// so lacks the command, which may hold a password.
type Entry struct {
	Name       string               `json:"name" yaml:"name"`
	Command    []string             `json:"-" yaml:"command"`
	Components []platform.Component `json:"components,omitempty" yaml:"components"`
	Nodes      []string             `json:"nodes,omitempty" yaml:"nodes"` // also by their short names
	User       string               `json:"user,omitempty" yaml:"user"`
	Title      string               `json:"title,omitempty" yaml:"title"`
	Reason     string               `json:"reason,omitempty" yaml:"reason"`
	Remedy     string               `json:"remedy,omitempty" yaml:"remedy"`

	line        int
	unprotected string
}

// Distrust keeps the commands among the settings from being run, if there is a way in which
// others could have changed their file: whoever writes there would run programs as root.
func Distrust(settings checks.Settings, how string) {
	all := entries.Value(checks.Scope{Settings: settings})
	for i := range all {
		all[i].unprotected = how
	}
}

// plainName is one word without a colon, which in a target follows the name of a node.
var plainName = regexp.MustCompile(`^\w[\w.-]{0,63}$`)

// UnmarshalYAML refuses an entry that cannot be run: the reader of YAML adds the line.
func (e *Entry) UnmarshalYAML(node *platform.YAMLNode) error {
	type entry Entry
	if err := platform.DecodeYAML(node, (*entry)(e)); err != nil {
		return err
	}
	e.line = node.Line
	if !plainName.MatchString(e.Name) {
		return errors.New("site: each entry needs a name: one word of up to 64 letters, digits, dots, - and _")
	}
	if err := cmp.Or(e.checkCommand(), noNull(node), e.checkPlaces()); err != nil {
		return fmt.Errorf("site: %s: %w", e.Name, err)
	}
	return nil
}

// checkCommand repeats nothing of the command.
func (e *Entry) checkCommand() error {
	switch {
	case len(e.Command) == 0 || e.Command[0] == "":
		return errors.New("want a command, such as [check_smtp, -H, relay.example.com]")
	case strings.ContainsAny(e.Command[0], " \t\n="):
		return errors.New("the command is run without a shell: want the program first, and a comma before each argument")
	case strings.Contains(e.Command[0], "/") && !path.IsAbs(e.Command[0]):
		return errors.New("want the name of the program alone, or its full path on the node")
	}
	return nil
}

// noNull is an error for a list of the entry from which the reader of YAML would drop a word.
func noNull(entry *platform.YAMLNode) error {
	for _, list := range entry.Content {
		if platform.IsList(list) && slices.ContainsFunc(list.Content, func(n *platform.YAMLNode) bool { return n.ShortTag() == "!!null" }) {
			return errors.New("in a list, ~, null and an empty value need quotes")
		}
	}
	return nil
}

func (e *Entry) checkPlaces() error {
	if len(e.Components)+len(e.Nodes) == 0 {
		return errors.New(`want the components or nodes that it runs on; components: ["*"] is every node`)
	}
	var known []string
	for _, c := range platform.Components {
		known = append(known, string(c.Component))
	}
	for _, c := range e.Components {
		if _, ok := c.Info(); !ok && c != platform.Every {
			return fmt.Errorf("unknown component %q%s", c, cmp.Or(didYouMean(string(c), known), ": want one of "+strings.Join(known, ", ")))
		}
	}
	return nil
}

func distinct(all []Entry) error {
	lines := map[string]int{}
	for _, e := range all {
		if first, taken := lines[e.Name]; taken {
			return fmt.Errorf("the name %s is given twice, on lines %d and %d", e.Name, first, e.line)
		}
		lines[e.Name] = e.line
	}
	return nil
}

func (e *Entry) runsOn(node platform.Node) bool {
	return node.Has(e.Components...) || slices.ContainsFunc(e.Nodes, func(name string) bool {
		return slices.Contains(namesOf(node), strings.ToLower(name))
	})
}

// namesOf are the full and the short name of each node, in lower case.
func namesOf(nodes ...platform.Node) []string {
	var out []string
	for _, n := range nodes {
		full := strings.ToLower(n.Name)
		short, _, _ := strings.Cut(full, ".")
		out = append(out, full, short)
	}
	return out
}

func didYouMean(word string, known []string) string {
	if n := platform.Nearest(word, known); n != "" {
		return ": did you mean " + n + "?"
	}
	return ""
}
