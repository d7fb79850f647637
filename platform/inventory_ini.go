package platform

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"carbonio-check/internal/x/lazyregexp"
)

const maxINILineBytes = 64 << 10

const (
	// groupNameRegexp matches the name of an inventory group. It excludes invisible characters, because Ansible
	// would only warn about them and then use a different group from the one that the administrator sees.
	groupNameRegexp = `([^:\]\s\p{Z}\p{Cf}]+)`

	// trailingCommentRegexp matches optional white space and an optional # comment at the end of a line.
	trailingCommentRegexp = `[\s\p{Z}]*(?:#.*)?$`
)

var (
	sectionHeaderPattern = lazyregexp.New(`^\[` + groupNameRegexp + `(?::(\w+))?\]` + trailingCommentRegexp)
	groupNameLinePattern = lazyregexp.New(`^` + groupNameRegexp + trailingCommentRegexp)

	// lenientSectionHeaderPattern matches any line that is meant to be a section header, even a malformed one.
	// It does not match a host pattern that starts with a bracket, such as [01:03].example.com.
	lenientSectionHeaderPattern = lazyregexp.New(`^\[[^\]]*(\]\s*([;#].*)?)?$`)
)

// parseINIInventory adds the content of an inventory file in INI format to the inventory.
func (p *inventoryParser) parseINIInventory(content string) error {
	for line := range strings.Lines(pythonLineBreakReplacer.Replace(content)) {
		p.line++
		if err := p.parseINILine(strings.TrimSuffix(line, "\n")); err != nil {
			return p.errorWithFileAndLine(err)
		}
	}
	return nil
}

func (p *inventoryParser) parseINILine(line string) error {
	if len(line) > maxINILineBytes {
		return fmt.Errorf("the line has %d bytes, but the limit is %d", len(line), maxINILineBytes)
	}

	line = strings.TrimSpace(line)
	if isBlankOrINIComment(line) {
		return nil
	}

	if i := strings.IndexFunc(line, isTerminalControlChar); i >= 0 {
		r, _ := utf8.DecodeRuneInString(line[i:])
		return fmt.Errorf("the line contains a control character (%U), which is not allowed in an inventory", r)
	}
	if !utf8.ValidString(line) {
		return errors.New("the line is not valid UTF-8; save the file as UTF-8")
	}

	if match := sectionHeaderPattern.FindStringSubmatch(line); match != nil {
		return p.startINISection(match[1], match[2])
	}
	if lenientSectionHeaderPattern.MatchString(line) {
		return errors.New(
			"expected a section header such as [group], [group:vars] or [group:children]; a comment after it must begin with #",
		)
	}

	switch p.sectionKind {
	case varsSection:
		return p.parseINIVarLine(line)
	case childrenSection:
		return p.parseINIChildLine(line)
	}
	return p.parseINIHostLine(line)
}

// isTerminalControlChar reports whether a terminal could interpret r as a command. A tab is harmless.
func isTerminalControlChar(r rune) bool { return r != '\t' && unicode.IsControl(r) }

func isBlankOrINIComment(line string) bool { return line == "" || line[0] == '#' || line[0] == ';' }

// startINISection handles the section header [group] or [group:kind].
func (p *inventoryParser) startINISection(group, kind string) error {
	switch kind {
	case "", hostsSection:
		p.sectionKind = hostsSection
	case childrenSection, varsSection:
		p.sectionKind = kind
	default:
		return fmt.Errorf("expected [%s:vars] or [%s:children], found [%s:%s]", group, group, group, kind)
	}

	if err := p.enterGroup(group); err != nil {
		return err
	}
	if p.sectionKind != varsSection {
		p.declaredGroups[group] = true
	}
	return nil
}

// parseINIVarLine parses a line of a [group:vars] section. Everything after the = is the value, even a comment,
// unless Ansible reads the value as a Python literal.
func (p *inventoryParser) parseINIVarLine(line string) error {
	key, value, ok := strings.Cut(line, "=")
	if !ok {
		return fmt.Errorf("expected key=value in [%s:vars]", p.groupName)
	}

	variable, err := p.newINIVar(strings.TrimSpace(key), strings.TrimSpace(value))
	if err != nil {
		return err
	}

	p.addGroupVars(variable)
	return nil
}

// newINIVar returns the variable for key=value in an INI file. It rejects invalid keys and encrypted values.
func (p *inventoryParser) newINIVar(key, value string) (InventoryVar, error) {
	if key == "" || strings.ContainsFunc(key, unicode.IsSpace) {
		return InventoryVar{}, errors.New("expected key=value, with no spaces in the key")
	}

	if strings.HasPrefix(value, "!vault") || strings.Contains(value, ansibleVaultHeader) {
		return InventoryVar{}, fmt.Errorf(
			"the value of %.80s is encrypted with Ansible Vault; move it to group_vars, because a Carbonio inventory needs no secrets",
			key,
		)
	}
	return p.newVar(key, evalPythonLiteral(value)), nil
}

// parseINIChildLine parses a line of a [group:children] section.
func (p *inventoryParser) parseINIChildLine(line string) error {
	match := groupNameLinePattern.FindStringSubmatch(line)
	if match == nil {
		return fmt.Errorf("expected the name of one group in [%s:children]", p.groupName)
	}

	p.addChildGroup(match[1])
	return nil
}

// parseINIHostLine parses a line that consists of a host pattern followed by optional key=value pairs.
func (p *inventoryParser) parseINIHostLine(line string) error {
	words, err := splitLikeShlex(line)
	if err != nil {
		return err
	}

	names, vars, err := p.expandAndCountHosts(words[0])
	if err != nil {
		return err
	}

	// A malformed word may be a secret, so an error must not quote it. The error quotes the preceding word instead.
	precedingWord := names[0]
	for _, word := range words[1:] {
		key, value, ok := strings.Cut(word, "=")
		if !ok {
			return fmt.Errorf(
				"expected key=value after %s, without spaces around the =; a comment begins with #",
				precedingWord,
			)
		}

		variable, err := p.newINIVar(key, value)
		if err != nil {
			return err
		}
		vars = append(vars, variable)
		precedingWord = fmt.Sprintf("%.80s=…", key)
	}

	if p.groupName == "" {
		p.sectionKind = hostsSection
	}
	p.addHosts(names, vars, 0)
	return nil
}
