package platform

import (
	"cmp"
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/platform/text"
)

// maxGroupDepth bounds how deep groups are written within each other.
const maxGroupDepth = 64

// yamlInventory takes an inventory in YAML, as Ansible's yaml plugin does:
// https://docs.ansible.com/ansible/latest/collections/ansible/builtin/yaml_inventory.html
func (p *parser) yamlInventory(content string) error {
	root, err := ansibleYAML(p.path, content)
	if err != nil {
		return err
	}
	var t tree
	groups, err := t.entries(root, maxGroupDepth)
	if err != nil {
		return p.placed(err)
	}
	for _, g := range groups {
		if err := p.yamlGroup(&t, g, maxGroupDepth); err != nil {
			return p.placed(err)
		}
	}
	return nil
}

// maxDoubled is how many keys that stand twice are told.
const maxDoubled = 100

// doubled notes a key that stands twice, once however many aliases lead to it.
func (p *parser) doubled(e entry, kind KeyKind) {
	d := Doubled{Kind: kind, Key: e.key, File: p.file, First: e.hides, Line: e.line}
	if kind == HostKey {
		d.Group = p.section
	}
	if e.hides > 0 && len(p.inv.Doubled) < maxDoubled && !slices.Contains(p.inv.Doubled, d) {
		p.inv.Doubled = append(p.inv.Doubled, d)
	}
}

var errNoWord = errors.New("a name that is a number, or yes or no, needs quotes")

// yamlGroup takes a group with its hosts, variables and children.
func (p *parser) yamlGroup(t *tree, g entry, depth int) error {
	if p.line = g.line; depth == 0 {
		return errDeep
	}
	if !g.word {
		return errNoWord
	}
	if !groupLine.MatchString(g.key) {
		return errors.New("expected the name of a group")
	}
	p.doubled(g, GroupKey)
	p.section, p.kind = g.key, hostSection
	if p.group(); len(p.inv.Groups) > maxGroups {
		return fmt.Errorf("more than %d groups", maxGroups)
	}
	p.declared[g.key] = true
	parts, err := t.entries(g.value, maxGroupDepth)
	if err != nil {
		return err
	}
	for _, part := range parts {
		p.section, p.line = g.key, part.line
		switch part.key {
		case hostSection, childSection, varSection:
		default:
			return fmt.Errorf("expected hosts, children or vars in the group %s, found %.80q", g.key, part.key)
		}
		p.doubled(part, GroupKey)
		all, err := t.section(part.value)
		if err != nil {
			return err
		}
		for _, e := range all {
			p.section, p.line = g.key, e.line
			switch part.key {
			case hostSection:
				err = p.yamlHost(t, e)
			case varSection:
				err = p.yamlVar(t, e)
			case childSection:
				of := p.group()
				of.Children = append(of.Children, Child{Name: e.key, Line: e.line, File: p.file})
				err = p.yamlGroup(t, e, depth-1)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// section are the entries of hosts, children or vars. A single word stands for itself.
func (t *tree) section(node *YAMLNode) ([]entry, error) {
	if node = cmp.Or(node.Alias, node); node.Value != "" && isString(node) {
		return []entry{{key: node.Value, line: node.Line, word: true}}, nil
	}
	return t.entries(node, maxGroupDepth)
}

func (p *parser) yamlHost(t *tree, e entry) error {
	if !e.word {
		return errNoWord
	}
	p.doubled(e, HostKey)
	if v := e.value; v != nil && v.Value == "" && len(v.Content) == 0 { // '' and [] are as good as nothing
		e.value = nil
	}
	names, vars, err := p.hostNames(e.key)
	if err != nil {
		return err
	}
	of, err := t.entries(e.value, maxGroupDepth)
	if err != nil {
		return err
	}
	more, err := p.yamlVars(t, of)
	if err != nil {
		return err
	}
	p.line = e.line
	p.addHosts(names, append(vars, more...), p.hosts)
	return nil
}

func (p *parser) yamlVar(t *tree, e entry) error {
	vars, err := p.yamlVars(t, []entry{e})
	if err == nil {
		g := p.group()
		g.Vars = append(g.Vars, vars...)
	}
	return err
}

// yamlVars are entries as variables.
func (p *parser) yamlVars(t *tree, all []entry) ([]Var, error) {
	var out []Var
	for _, e := range all {
		p.line = e.line
		p.doubled(e, VarKey)
		if e.value == nil {
			out = append(out, p.made(e.key, pythonNone))
			continue
		}
		text, opaque, err := t.value(e.value)
		if err != nil {
			return nil, err
		}
		v := p.made(e.key, text)
		if opaque != "" && v.Value != Hidden {
			v.Opaque = opaque
		}
		out = append(out, v)
	}
	return out, nil
}

// varsFile takes a file of group_vars or host_vars.
func (p *parser) varsFile(of *VarsFile, content string) error {
	if strings.HasPrefix(content, vaultMark) {
		of.Vaulted = true
		return nil
	}
	read := func(content string) (err error) {
		of.Vars, err = p.varsIn(of.File, content)
		return err
	}
	content = text.CutMark(content)
	if err := read(content); err != nil {
		return text.Explain(of.File, content, err, read)
	}
	return nil
}

func (p *parser) varsIn(file, content string) ([]Var, error) {
	p.path, p.file, p.line = file, file, 1
	root, err := ansibleYAML(file, content)
	if err != nil {
		return nil, err
	}
	var t tree
	all, err := t.entries(root, maxGroupDepth)
	if err != nil {
		return nil, p.placed(err)
	}
	vars, err := p.yamlVars(&t, all)
	if err != nil {
		return nil, p.placed(err)
	}
	return vars, nil
}

// What a plain scalar is in YAML 1.1, which Ansible reads: https://yaml.org/type/
var (
	yamlInt   = regexp.MustCompile(`^[-+]?(?:0b[01_]+|0x[0-9A-Fa-f_]+|0[0-7_]*|[1-9][0-9_]*)$`)
	yamlClock = regexp.MustCompile(`^([-+]?)([1-9][0-9_]*(?::[0-5]?[0-9])+)$`)
	yamlFloat = regexp.MustCompile(`^[-+]?(?:[0-9][0-9_]*\.[0-9_]*(?:[eE][-+][0-9]+)?|\.[0-9][0-9_]*(?:[eE][-+][0-9]+)?)$`)
)

const pythonNone = "None"

func pythonNull(text string) bool {
	switch text {
	case "", "~", "null", "Null", "NULL":
		return true
	}
	return false
}

// pythonScalarOf is a plain scalar as Python prints it.
func pythonScalarOf(text string) string {
	switch strings.ToLower(text) {
	case "yes", "true", "on":
		if oneCase(text) {
			return "True"
		}
	case "no", "false", "off":
		if oneCase(text) {
			return "False"
		}
	}
	bare := strings.ReplaceAll(text, "_", "")
	switch {
	case pythonNull(text):
		return pythonNone
	case yamlInt.MatchString(text):
		if n, ok := new(big.Int).SetString(octal(bare), 0); ok {
			return n.String()
		}
	case yamlClock.MatchString(text):
		return sexagesimal(bare)
	case yamlFloat.MatchString(text):
		if f, err := strconv.ParseFloat(bare, 64); err == nil {
			return pythonFloat(f)
		}
	}
	return text
}

// oneCase says whether a word is written as YAML 1.1 has it: yes, Yes or YES.
func oneCase(word string) bool {
	return word == strings.ToLower(word) || word == strings.ToUpper(word) || word[1:] == strings.ToLower(word[1:])
}

// octal is a number with a leading zero as Go writes one.
func octal(text string) string {
	digits := strings.TrimLeft(text, "+-")
	if len(digits) > 1 && digits[0] == '0' && digits[1] >= '0' && digits[1] <= '7' {
		return strings.Replace(text, "0", "0o", 1)
	}
	return strings.TrimPrefix(text, "+")
}

// sexagesimal is a number such as 1:30 in base 60.
func sexagesimal(text string) string {
	digits := strings.TrimLeft(text, "+-")
	total := new(big.Int)
	for part := range strings.SplitSeq(digits, ":") {
		n, _ := new(big.Int).SetString(part, 10) // it matched yamlClock
		total.Mul(total, big.NewInt(60)).Add(total, n)
	}
	if strings.HasPrefix(text, "-") {
		total.Neg(total)
	}
	return total.String()
}

// pythonFloat is repr(f) of Python.
func pythonFloat(f float64) string {
	form := byte('f')
	if abs := max(f, -f); abs != 0 && (abs < 1e-4 || abs >= 1e16) {
		form = 'e'
	}
	text := strconv.FormatFloat(f, form, -1, 64)
	if form == 'f' && !strings.Contains(text, ".") {
		text += ".0"
	}
	return text
}
