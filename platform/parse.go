package platform

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"carbonio-check/platform/text"
)

const (
	maxInventory = 4 << 20 // bytes of a file
	maxLine      = 64 << 10
	maxPattern   = 1024    // bytes of a host pattern; a name has 253 at most
	maxRange     = 10_000  // hosts that one pattern may expand to
	maxHosts     = 100_000 // hosts of all groups together
	maxGroups    = 1000
)

// ParseInventory reads one Ansible inventory: in INI form as Ansible's own ini plugin
// does, in YAML as its yaml plugin does. Where those guess or only warn it wants to be
// told: an error names the file, the line and what was expected there. Values of
// variables never show in an error, for they may be secrets.
func ParseInventory(file string, r io.Reader) (*Inventory, error) {
	content, err := bounded(file, r)
	if err != nil {
		return nil, err
	}
	p := newParser(file)
	if err := p.source(file, content); err != nil {
		return nil, err
	}
	return p.inv, p.finish()
}

// bounded reads a file that is not too large.
func bounded(file string, r io.Reader) (string, error) {
	content, err := text.Read(file, r, maxInventory)
	if errors.As(err, new(text.TooLarge)) {
		return "", fmt.Errorf("%s: larger than %d MiB, too large for an inventory", file, maxInventory>>20)
	}
	return content, err
}

// source takes one file.
func (p *parser) source(file, content string) error {
	flaw, marked := text.Encoding(content)
	if flaw.Encoding != "" {
		return flaw.In(file)
	}
	content = text.Newlines(text.CutMark(content))
	form, err := formOf(file, content)
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", file, err)
	case file == p.inv.File:
		p.file, p.inv.YAML, p.inv.BOM = "", form == yamlForm, marked && form == iniForm
	case marked && form == iniForm:
		return flaw.In(file)
	default:
		p.file, p.inv.Others = file, append(p.inv.Others, file)
	}
	if err := p.content(file, form, content); err != nil {
		return text.Explain(file, content, err, func(clean string) error { return newParser(file).content(file, form, clean) })
	}
	return nil
}

// pythonLines ends lines where str.splitlines does.
var pythonLines = strings.NewReplacer("\v", "\n", "\f", "\n", "\x1c", "\n", "\x1d", "\n", "\x1e", "\n", "\u0085", "\n", "\u2028", "\n", "\u2029", "\n")

func (p *parser) content(file string, form int, content string) error {
	p.path, p.line, p.section, p.kind = file, 0, "", ""
	if form == yamlForm {
		return p.yamlInventory(content)
	}
	for line := range strings.Lines(pythonLines.Replace(content)) {
		p.line++
		if err := p.parse(strings.TrimSuffix(line, "\n")); err != nil {
			return p.placed(err)
		}
	}
	return nil
}

// placed is an error with its file and line.
func (p *parser) placed(err error) error {
	if e, ok := errors.AsType[lineError](err); ok {
		return e.in(p.path)
	}
	return fmt.Errorf("%s:%d: %w", p.path, p.line, err)
}

var (
	yamlLine   = regexp.MustCompile(`^(---|%YAML|\{|["']?\w[\w.-]*["']? *:(\s|$))`)
	iniSection = regexp.MustCompile(`(?m)^\[[\w:-]+\]`)
)

// The forms of an inventory.
const (
	iniForm = iota
	yamlForm
)

// formOf is the form that Ansible reads a file in. It tries YAML where the ending is one of
// YAML or there is none, and then INI.
func formOf(file, content string) (int, error) {
	ext := filepath.Ext(file)
	named := slices.Contains(yamlEndings, ext)
	switch {
	case strings.HasPrefix(content, vaultMark):
		return 0, errors.New(`encrypted with Ansible Vault: decrypt it into a file of mode 600 (ansible-vault decrypt --output PLAIN FILE) and give that one`)
	case strings.HasPrefix(content, "#!"):
		return 0, errors.New(`a script that generates an inventory: give what it prints ("ansible-inventory --list -y -i FILE > inventory.yml")`)
	case named && !iniSection.MatchString(content):
		return yamlForm, nil
	}
	for line := range strings.Lines(pythonLines.Replace(content)) {
		line = strings.TrimSpace(text.Clean(line))
		switch {
		case line == "" || isComment(line):
			continue
		case !yamlLine.MatchString(line):
			return iniForm, nil
		case ext != "" && !named:
			return 0, fmt.Errorf("holds YAML or JSON, and Ansible reads a file ending in %s as INI: rename it to end in .yml", ext)
		}
		return yamlForm, nil
	}
	return iniForm, nil
}

// yamlEndings are those of Ansible's yaml plugin, and of the files in group_vars.
var yamlEndings = []string{".yml", ".yaml", ".json"}

const (
	vaultMark = "$ANSIBLE_VAULT;"
	ungrouped = "ungrouped" // Ansible's name for the hosts before any section
)

// What a section lists.
const (
	hostSection  = "hosts"
	childSection = "children"
	varSection   = "vars"
)

// A parser is the state between two lines.
type parser struct {
	inv      *Inventory
	path     string // of the file being read
	file     string // the same, empty for the first
	line     int
	section  string          // the group whose section is being read; none at the top
	kind     string          // what the section lists
	groups   map[string]int  // where a group is in inv.Groups
	declared map[string]bool // groups that exist by more than their variables
	hosts    int
}

func newParser(file string) *parser {
	return &parser{
		inv:      &Inventory{File: file, Groups: []Group{}},
		groups:   map[string]int{},
		declared: map[string]bool{allGroup: true, ungrouped: true},
	}
}

// parse takes one line of an inventory in INI form.
func (p *parser) parse(line string) error {
	if len(line) > maxLine {
		return fmt.Errorf("a line of %d bytes is longer than the limit of %d", len(line), maxLine)
	}
	line = strings.TrimSpace(line)
	if line == "" || isComment(line) {
		return nil
	}
	if i := strings.IndexFunc(line, isControl); i >= 0 {
		r, _ := utf8.DecodeRuneInString(line[i:])
		return fmt.Errorf("a control character, %U, which an inventory must not contain", r)
	}
	if !utf8.ValidString(line) {
		return errors.New("not UTF-8: save the file in that encoding")
	}
	if header, err := p.header(line); header || err != nil {
		return err
	}
	switch p.kind {
	case varSection:
		return p.variable(line)
	case childSection:
		return p.child(line)
	}
	return p.host(line)
}

// isControl finds what a terminal takes for an order.
func isControl(r rune) bool { return r != '\t' && unicode.IsControl(r) }

func isComment(line string) bool { return line[0] == '#' || line[0] == ';' }

const (
	// groupName has no invisible character: Ansible would warn, and have another group than
	// the one that people read.
	groupName = `([^:\]\s\p{Z}\p{Cf}]+)`
	lineEnd   = `[\s\p{Z}]*(?:#.*)?$`
)

var (
	sectionLine = regexp.MustCompile(`^\[` + groupName + `(?::(\w+))?\]` + lineEnd)
	bracketed   = regexp.MustCompile(`^\[[^\]]*(\]\s*([;#].*)?)?$`)
)

// header takes a line that begins a section. A host may begin with a bracket
// too: [01:03].example.com.
func (p *parser) header(line string) (bool, error) {
	m := sectionLine.FindStringSubmatch(line)
	if m == nil {
		if bracketed.MatchString(line) {
			return true, errors.New("expected a section: [group], [group:vars] or [group:children], a comment after it begins with #")
		}
		return false, nil
	}
	switch m[2] {
	case "", hostSection:
		p.kind = hostSection
	case childSection, varSection:
		p.kind = m[2]
	default:
		return true, fmt.Errorf("expected [%s:vars] or [%s:children], found [%s:%s]", m[1], m[1], m[1], m[2])
	}
	p.section = m[1]
	if p.group(); len(p.inv.Groups) > maxGroups {
		return true, fmt.Errorf("more than %d groups", maxGroups)
	}
	if p.kind != varSection {
		p.declared[p.section] = true
	}
	return true, nil
}

// group is the group of the section being read.
func (p *parser) group() *Group {
	if p.section == "" {
		p.section = ungrouped
	}
	i, ok := p.groups[p.section]
	if !ok {
		i = len(p.inv.Groups)
		p.groups[p.section] = i
		p.inv.Groups = append(p.inv.Groups, Group{Name: p.section, Line: p.line, File: p.file})
	}
	return &p.inv.Groups[i]
}

// variable takes a line of [group:vars]. All that follows the = is the value, a
// comment too, unless Ansible reads the value as a Python literal.
func (p *parser) variable(line string) error {
	key, value, ok := strings.Cut(line, "=")
	if !ok {
		return fmt.Errorf("expected key=value in [%s:vars]", p.section)
	}
	v, err := p.newVar(strings.TrimSpace(key), strings.TrimSpace(value))
	if err != nil {
		return err
	}
	g := p.group()
	g.Vars = append(g.Vars, v)
	return nil
}

func (p *parser) newVar(key, value string) (Var, error) {
	if key == "" || strings.ContainsFunc(key, unicode.IsSpace) {
		return Var{}, errors.New("expected key=value: a key is one word")
	}
	if strings.HasPrefix(value, "!vault") || strings.Contains(value, vaultMark) {
		return Var{}, fmt.Errorf("the value of %.80s is encrypted with Ansible Vault: move it to group_vars, because a Carbonio inventory needs no secret", key)
	}
	return p.made(key, literal(value)), nil
}

// made is a variable with a value as Ansible would have it, without secrets.
func (p *parser) made(key, value string) Var {
	v := Var{Key: key, Value: Redact(value), Line: p.line, File: p.file}
	switch {
	case promisesSecret(key):
		v.Value = Hidden
	case isTemplate(value):
		v.Opaque = Templated
	}
	return v
}

var secretWords = []string{"pass", "secret", "token", "vault", "private", "credential", "api_key", "apikey", "access_key"}

func promisesSecret(key string) bool {
	key = strings.ToLower(key)
	return slices.ContainsFunc(secretWords, func(w string) bool { return strings.Contains(key, w) })
}

var (
	pythonString = regexp.MustCompile(`^(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)')\s*(?:#.*)?$`)
	pythonScalar = regexp.MustCompile(`^(True|False|None|[-+]?(?:0|[1-9]\d*)(?:\.\d*)?)\s*(?:#.*)?$`)
	pythonEscape = regexp.MustCompile(`\\(["'\\])`)
)

// literal is what Ansible makes of a value: Python's literal_eval takes the
// quotes off a string, and a comment off a string or a number; what is no
// literal stays as it is, with its comment.
func literal(text string) string {
	if m := pythonString.FindStringSubmatch(text); m != nil {
		return pythonEscape.ReplaceAllString(m[1]+m[2], "$1")
	}
	if m := pythonScalar.FindStringSubmatch(text); m != nil {
		if f, err := strconv.ParseFloat(m[1], 64); err == nil && strings.Contains(m[1], ".") {
			return pythonFloat(f)
		}
		return strings.TrimPrefix(m[1], "+")
	}
	return text
}

var groupLine = regexp.MustCompile(`^` + groupName + lineEnd)

// child takes a line of [group:children].
func (p *parser) child(line string) error {
	m := groupLine.FindStringSubmatch(line)
	if m == nil {
		return fmt.Errorf("expected the name of one group in [%s:children]", p.section)
	}
	g := p.group()
	g.Children = append(g.Children, Child{Name: m[1], Line: p.line, File: p.file})
	return nil
}

// host takes a line of hosts: a pattern, and variables behind it.
func (p *parser) host(line string) error {
	words, err := split(line)
	if err != nil {
		return err
	}
	names, vars, err := p.hostNames(words[0])
	if err != nil {
		return err
	}
	after := names[0]
	for _, w := range words[1:] {
		key, value, ok := strings.Cut(w, "=")
		if !ok {
			return fmt.Errorf("expected key=value after %s, without spaces around the =; a comment begins with #", after)
		}
		v, err := p.newVar(key, value)
		if err != nil {
			return err
		}
		vars = append(vars, v)
		after = fmt.Sprintf("%.80s=…", key)
	}
	if p.section == "" {
		p.kind = hostSection
	}
	p.addHosts(names, vars, 0)
	return nil
}

// hostNames are the hosts of a pattern, and the variable that its port is.
func (p *parser) hostNames(pattern string) ([]string, []Var, error) {
	names, port, err := hostNames(pattern)
	if err != nil {
		return nil, nil, err
	}
	if p.hosts += len(names); p.hosts > maxHosts {
		return nil, nil, fmt.Errorf("more than %d hosts in all groups together", maxHosts)
	}
	if port == "" {
		return names, nil, nil
	}
	return names, []Var{p.made("ansible_port", port)}, nil
}

func (p *parser) addHosts(names []string, vars []Var, rank int) {
	g := p.group()
	for _, n := range names {
		g.Hosts = append(g.Hosts, Host{Name: n, Line: p.line, File: p.file, Vars: vars, Rank: rank})
	}
}

// split cuts a line into words as Python's shlex does: quotes hold a word
// together, a backslash keeps the next character, # begins a comment wherever
// it is outside of quotes.
func split(line string) ([]string, error) {
	var words []string
	var word strings.Builder
	var quote rune
	inWord, escaped := false, false
	for _, r := range line {
		switch {
		case escaped:
			if quote != 0 && r != quote && r != '\\' {
				word.WriteRune('\\') // within quotes it keeps only these two
			}
			word.WriteRune(r)
			escaped = false
		case r == '\\' && quote != '\'':
			escaped, inWord = true, true
		case quote != 0:
			if r == quote {
				quote = 0
			} else {
				word.WriteRune(r)
			}
		case r == '"' || r == '\'':
			quote, inWord = r, true
		case r == ' ' || r == '\t' || r == '#':
			if inWord {
				words = append(words, word.String())
				word.Reset()
				inWord = false
			}
			if r == '#' {
				return words, nil
			}
		default:
			inWord = true
			word.WriteRune(r)
		}
	}
	switch {
	case quote != 0:
		return nil, fmt.Errorf("expected a closing %c before the end of the line", quote)
	case escaped:
		return nil, errors.New("expected a character after the backslash")
	case inWord:
		words = append(words, word.String())
	}
	return words, nil
}

// finish checks what requires the whole file: groups that are used but not
// declared, and groups that contain themselves.
func (p *parser) finish() error {
	for _, g := range p.inv.Groups {
		if !p.declared[g.Name] {
			return fmt.Errorf("%s:%d: [%s:vars] for a group that is not declared: expected a section [%s] too", cmp.Or(g.File, p.inv.File), g.Line, g.Name, g.Name)
		}
		for _, c := range g.Children {
			if !p.declared[c.Name] {
				return fmt.Errorf("%s:%d: the group %s is not declared: expected a section [%s] too", cmp.Or(c.File, p.inv.File), c.Line, c.Name, c.Name)
			}
		}
	}
	done := map[string]bool{}
	for _, g := range p.inv.Groups {
		if err := p.acyclic(g.Name, done, map[string]bool{}); err != nil {
			return err
		}
	}
	return nil
}

// acyclic walks down the children of a group; above are the groups that led here.
func (p *parser) acyclic(name string, done, above map[string]bool) error {
	i, ok := p.groups[name]
	if !ok || done[name] {
		return nil
	}
	above[name] = true
	for _, c := range p.inv.Groups[i].Children {
		if above[c.Name] || c.Name == "all" {
			return fmt.Errorf("%s:%d: the group %s contains itself: remove %s from [%s:children]", cmp.Or(c.File, p.inv.File), c.Line, c.Name, c.Name, name)
		}
		if err := p.acyclic(c.Name, done, above); err != nil {
			return err
		}
	}
	delete(above, name)
	done[name] = true
	return nil
}
