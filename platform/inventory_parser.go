package platform

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform/text"
)

const (
	maxInventoryFileBytes = 4 << 20
	maxInventoryHosts     = 100_000 // A host that is listed in several groups counts once for each.
	maxInventoryGroups    = 1000
)

// ansibleVaultHeader is the text with which Ansible Vault starts an encrypted file or value.
const ansibleVaultHeader = "$ANSIBLE_VAULT;"

// These are the three kinds of section that an inventory group can have, spelled as in the inventory.
const (
	hostsSection    = "hosts"
	childrenSection = "children"
	varsSection     = "vars"
)

// ParseInventory parses a single Ansible inventory file, following Ansible's ini and yaml plugins.
// Where those plugins guess or only warn, it returns an error with the file, the line and the expected syntax.
// Errors never quote the value of a variable, because it may be a secret.
func ParseInventory(file string, r io.Reader) (*Inventory, error) {
	content, err := readInventoryContent(file, r)
	if err != nil {
		return nil, err
	}

	parser := newInventoryParser(file)
	if err := parser.parseFile(file, content); err != nil {
		return nil, err
	}
	return parser.inventory, parser.validateGroups()
}

// readInventoryContent returns the content of r, or an error if it exceeds maxInventoryFileBytes.
func readInventoryContent(file string, r io.Reader) (string, error) {
	content, err := text.ReadLimited(file, r, maxInventoryFileBytes)
	if errors.As(err, new(text.TooLargeError)) {
		return "", fmt.Errorf("%s: the file is larger than %d MiB, which is the limit for an inventory", file, maxInventoryFileBytes>>20)
	}
	return content, err
}

// An inventoryParser builds one Inventory from one or more INI or YAML files.
type inventoryParser struct {
	inventory      *Inventory
	groupIndex     map[string]int  // groupIndex maps a group's name to its index in inventory.Groups.
	declaredGroups map[string]bool // declaredGroups holds the groups that have a section other than [group:vars].
	hostCount      int

	path string // path is the file being parsed, for use in errors.
	// recordedFile is the file name to store with each parsed group, host and variable. It is "" for the first file.
	recordedFile string
	line         int
	groupName    string // groupName is the group whose section is being parsed. It is empty before the first section.
	sectionKind  string // sectionKind is hostsSection, childrenSection or varsSection.
}

func newInventoryParser(firstFile string) *inventoryParser {
	return &inventoryParser{
		inventory:      &Inventory{File: firstFile, Groups: []InventoryGroup{}},
		groupIndex:     map[string]int{},
		declaredGroups: map[string]bool{implicitGroupAll: true, implicitGroupUngrouped: true},
	}
}

// parseFile adds the content of one inventory file, in either format, to the inventory.
func (p *inventoryParser) parseFile(file, content string) error {
	problem, hasByteOrderMark := text.FindWrongEncodingOrBOM(content)
	if problem.Encoding != "" {
		return problem.AsFileError(file)
	}

	content = text.NormalizeNewlines(text.TrimByteOrderMark(content))
	format, err := detectInventoryFormat(file, content)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}

	// Ansible cannot read an INI file that starts with a byte order mark. For the first inventory file, the parser
	// records the mark instead of failing, so that a check can report the mark as a finding.
	isINIWithMark := hasByteOrderMark && format == inventoryFormatINI
	switch {
	case file == p.inventory.File:
		p.recordedFile = ""
		p.inventory.YAML = format == inventoryFormatYAML
		p.inventory.BOM = isINIWithMark
	case isINIWithMark:
		return problem.AsFileError(file)
	default:
		p.recordedFile = file
		p.inventory.Others = append(p.inventory.Others, file)
	}

	if err := p.parseContent(file, format, content); err != nil {
		return text.ExplainParseError(file, content, err, func(cleaned string) error {
			return newInventoryParser(file).parseContent(file, format, cleaned)
		})
	}
	return nil
}

// parseContent resets the parser's position to the top of the file and parses content in the given format.
func (p *inventoryParser) parseContent(file string, format inventoryFormat, content string) error {
	p.path = file
	p.line = 0
	p.groupName = ""
	p.sectionKind = ""

	if format == inventoryFormatYAML {
		return p.parseYAMLInventory(content)
	}
	return p.parseINIInventory(content)
}

// errorWithFileAndLine returns err prefixed with the file name and the number of the line being parsed. If err is a
// lineError, which already has a line number, that number is used instead.
func (p *inventoryParser) errorWithFileAndLine(err error) error {
	if lineErr, ok := errors.AsType[lineError](err); ok {
		return lineErr.inFile(p.path)
	}
	return fmt.Errorf("%s:%d: %w", p.path, p.line, err)
}

// An inventoryFormat is the syntax of an inventory file.
type inventoryFormat int

const (
	inventoryFormatINI inventoryFormat = iota
	inventoryFormatYAML
)

// yamlExtensions lists the file extensions that Ansible reads as YAML, for inventories and in group_vars alike.
var yamlExtensions = []string{".yml", ".yaml", ".json"}

var (
	yamlFirstLinePattern = lazyregexp.New(`^(---|%YAML|\{|["']?\w[\w.-]*["']? *:(\s|$))`)
	anyINISectionPattern = lazyregexp.New(`(?m)^\[[\w:-]+\]`)
	// pluginKeyPattern matches the top-level key with which a file names the inventory plugin that it configures.
	pluginKeyPattern = lazyregexp.New(`(?m)^plugin *: +["']?\w`)
)

// detectInventoryFormat returns the format in which Ansible would read the file.
// Ansible tries YAML first if the file has a YAML extension or none, and falls back to INI.
func detectInventoryFormat(file, content string) (inventoryFormat, error) {
	if strings.HasPrefix(content, ansibleVaultHeader) {
		return 0, errors.New(
			`the file is encrypted with Ansible Vault; decrypt it to a file with mode 600 (ansible-vault decrypt --output PLAIN FILE) and use that file`,
		)
	}
	if strings.HasPrefix(content, "#!") {
		return 0, errors.New(
			`the file is a dynamic inventory script; use its output instead ("ansible-inventory --list -y -i FILE > inventory.yml")`,
		)
	}
	if pluginKeyPattern.MatchString(content) {
		return 0, errors.New(
			`the file configures an inventory plugin, which only Ansible can run; use its output instead ("ansible-inventory --list -y -i INVENTORY > inventory.yml")`,
		)
	}

	extension := filepath.Ext(file)
	hasYAMLExtension := slices.Contains(yamlExtensions, extension)
	if hasYAMLExtension && !anyINISectionPattern.MatchString(content) {
		return inventoryFormatYAML, nil
	}

	if !yamlFirstLinePattern.MatchString(firstNonCommentLine(content)) {
		return inventoryFormatINI, nil
	}
	if extension != "" && !hasYAMLExtension {
		return 0, fmt.Errorf(
			"the file contains YAML or JSON, but Ansible reads %s files as INI; rename it to end in .yml",
			extension,
		)
	}
	return inventoryFormatYAML, nil
}

// firstNonCommentLine returns the first line that is neither blank nor a comment, or "" if there is none.
func firstNonCommentLine(content string) string {
	for line := range strings.Lines(pythonLineBreakReplacer.Replace(content)) {
		line = strings.TrimSpace(text.ReplaceOddCharacters(line))
		if !isBlankOrINIComment(line) {
			return line
		}
	}
	return ""
}

// enterGroup makes the named group the current one and adds it to the inventory if it is new.
func (p *inventoryParser) enterGroup(name string) error {
	p.groupName = name
	p.currentGroup()

	if len(p.inventory.Groups) > maxInventoryGroups {
		return fmt.Errorf("the inventory has more than %d groups", maxInventoryGroups)
	}
	return nil
}

// currentGroup returns the group whose section is being parsed, and adds it to the inventory if it is new.
// Before the first section, that is the group "ungrouped".
func (p *inventoryParser) currentGroup() *InventoryGroup {
	if p.groupName == "" {
		p.groupName = implicitGroupUngrouped
	}

	i, exists := p.groupIndex[p.groupName]
	if !exists {
		i = len(p.inventory.Groups)
		p.groupIndex[p.groupName] = i

		group := InventoryGroup{Name: p.groupName, Line: p.line, File: p.recordedFile}
		p.inventory.Groups = append(p.inventory.Groups, group)
	}
	return &p.inventory.Groups[i]
}

// addHosts adds hosts with the same variables to the current group.
func (p *inventoryParser) addHosts(names []string, vars []InventoryVar, rank int) {
	group := p.currentGroup()
	for _, name := range names {
		host := InventoryHost{Name: name, Line: p.line, File: p.recordedFile, Vars: vars, Rank: rank}
		group.Hosts = append(group.Hosts, host)
	}
}

// addChildGroup adds the named group to the children of the current group.
func (p *inventoryParser) addChildGroup(name string) {
	group := p.currentGroup()
	group.Children = append(group.Children, ChildGroup{Name: name, Line: p.line, File: p.recordedFile})
}

// addGroupVars adds variables to the current group.
func (p *inventoryParser) addGroupVars(vars ...InventoryVar) {
	group := p.currentGroup()
	group.Vars = append(group.Vars, vars...)
}

// expandAndCountHosts returns the host names that a pattern expands to, and counts them against maxInventoryHosts.
// If the pattern ends in a port, it also returns that port as the variable ansible_port.
func (p *inventoryParser) expandAndCountHosts(pattern string) ([]string, []InventoryVar, error) {
	names, port, err := parseHostPattern(pattern)
	if err != nil {
		return nil, nil, err
	}

	p.hostCount += len(names)
	if p.hostCount > maxInventoryHosts {
		return nil, nil, fmt.Errorf("the groups have more than %d hosts in total", maxInventoryHosts)
	}

	if port == "" {
		return names, nil, nil
	}
	return names, []InventoryVar{p.newVar("ansible_port", port)}, nil
}

// newVar returns a variable located at the current line, with any secret removed from its value.
func (p *inventoryParser) newVar(key, value string) InventoryVar {
	variable := InventoryVar{Key: key, Value: Redact(value), Line: p.line, File: p.recordedFile}
	switch {
	case isSecretVarName(key):
		variable.Value = HiddenValue
	case isJinjaTemplate(value):
		variable.Opaque = OpaqueTemplated
	}
	return variable
}

var secretVarNameParts = []string{
	"pass", "secret", "token", "vault", "private", "credential", "api_key", "apikey", "access_key",
}

// isSecretVarName reports whether the name of a variable suggests that its value is a secret.
func isSecretVarName(name string) bool {
	return containsAnySubstring(strings.ToLower(name), secretVarNameParts)
}

// validateGroups returns an error if a group is used but not declared, or contains itself.
// It must run after all files have been parsed.
func (p *inventoryParser) validateGroups() error {
	for _, group := range p.inventory.Groups {
		if !p.declaredGroups[group.Name] {
			return fmt.Errorf(
				"%s:%d: [%s:vars] refers to an undeclared group; add a [%s] section",
				cmp.Or(group.File, p.inventory.File), group.Line, group.Name, group.Name,
			)
		}

		for _, child := range group.Children {
			if !p.declaredGroups[child.Name] {
				return fmt.Errorf(
					"%s:%d: the group %s is not declared; add a [%s] section",
					cmp.Or(child.File, p.inventory.File), child.Line, child.Name, child.Name,
				)
			}
		}
	}

	verified := map[string]bool{}
	for _, group := range p.inventory.Groups {
		if err := p.rejectGroupCycles(group.Name, verified, map[string]bool{}); err != nil {
			return err
		}
	}
	return nil
}

// rejectGroupCycles searches the descendants of a group depth-first, and returns an error if it finds a cycle.
// verified holds the groups already known to be free of cycles, and ancestors the groups on the current path.
func (p *inventoryParser) rejectGroupCycles(name string, verified, ancestors map[string]bool) error {
	i, exists := p.groupIndex[name]
	if !exists || verified[name] {
		return nil
	}

	ancestors[name] = true
	for _, child := range p.inventory.Groups[i].Children {
		if ancestors[child.Name] || child.Name == implicitGroupAll {
			return fmt.Errorf(
				"%s:%d: the group %s contains itself; remove %s from [%s:children]",
				cmp.Or(child.File, p.inventory.File), child.Line, child.Name, child.Name, name,
			)
		}
		if err := p.rejectGroupCycles(child.Name, verified, ancestors); err != nil {
			return err
		}
	}
	delete(ancestors, name)

	verified[name] = true
	return nil
}
