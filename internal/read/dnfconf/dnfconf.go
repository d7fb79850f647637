// Package dnfconf parses the configuration files of dnf as libdnf does. The tests in fixtures/real compare the two.
package dnfconf

import (
	"strings"

	"carbonio-check/platform/text"
)

// DefaultReposDirs is the default value of dnf's option reposdir.
var DefaultReposDirs = []string{"/etc/yum.repos.d", "/etc/yum/repos.d", "/etc/distro.repos.d"}

// A SyntaxError is a reason for which dnf ignores a whole file.
type SyntaxError string

// The syntax errors.
const (
	UnclosedSection     SyntaxError = "unclosed-section"
	EmptySection        SyntaxError = "empty-section"
	TextAfterSection    SyntaxError = "text-behind-section"
	NoSection           SyntaxError = "no-section"
	StrayIndent         SyntaxError = "indent"
	MalformedOptionLine SyntaxError = "not-option"
)

// MaxSections limits the sections of one file. Parse returns one more if there are too many.
const MaxSections = 1000

// A Section is one [section] of a dnf configuration file.
type Section struct {
	ID   string
	Line int
	// Header is the section's header line.
	Header  string
	Options map[string]string
}

// Parse returns the sections of a dnf configuration file, up to the first syntax error. It also returns that error
// and its line number, because dnf ignores the whole file then. It follows
// https://github.com/rpm-software-management/libdnf/blob/dnf-4-master/libdnf/utils/iniparser/iniparser.cpp.
func Parse(content string) (sections []Section, problem SyntaxError, problemLine int) {
	p := parser{indexByID: map[string]int{}}

	for i, line := range strings.Split(text.TrimByteOrderMark(content), "\n") {
		if problem = p.parseLine(line, i+1); problem != "" {
			problemLine = i + 1
			break
		}
	}

	p.endOption()
	return p.sections, problem, problemLine
}

// A parser holds the state of Parse between two lines.
type parser struct {
	sections  []Section
	indexByID map[string]int
	// current is the index of the section that receives the next option.
	current int
	// optionName and optionLines hold the name and the value of the option that is being parsed. If the next line is
	// indented, that line is added to the value.
	optionName  string
	optionLines []string
}

// parseLine consumes one line and returns its syntax error, if it has one.
func (p *parser) parseLine(line string, number int) SyntaxError {
	trimmed := strings.Trim(line, " \t\r")

	switch {
	case line == "" || line[0] == '#' || line[0] == ';':
		p.endOption()
		return ""

	case trimmed == "":
		// Unlike an empty line, a line of white space does not end the current option.
		return ""

	case trimmed[0] == '[':
		p.endOption()
		return p.beginSection(trimmed, number)

	case len(p.sections) == 0:
		return NoSection

	case line[0] != trimmed[0]:
		if p.optionName == "" {
			return StrayIndent
		}
		p.optionLines = append(p.optionLines, trimmed)
		return ""
	}

	p.endOption()
	name, value, ok := strings.Cut(trimmed, "=")
	if !ok || name == "" {
		return MalformedOptionLine
	}
	p.optionName = strings.TrimRight(name, " \t")
	p.optionLines = []string{strings.Trim(value, " \t\r")}
	return ""
}

// beginSection makes the section with this header the current one. A repeated header continues the earlier section.
func (p *parser) beginSection(header string, lineNumber int) SyntaxError {
	id, problem := parseSectionHeader(header)
	if problem != "" {
		return problem
	}

	if index, isRepeated := p.indexByID[id]; isRepeated {
		p.current = index
	} else if len(p.sections) <= MaxSections {
		p.current = len(p.sections)
		p.indexByID[id] = p.current
		p.sections = append(p.sections, Section{ID: id, Line: lineNumber, Header: header, Options: map[string]string{}})
	}
	return ""
}

// endOption stores the pending option in the current section.
func (p *parser) endOption() {
	if p.optionName != "" {
		p.sections[p.current].Options[p.optionName] = strings.Join(p.optionLines, "\n")
	}
	p.optionName, p.optionLines = "", nil
}

// parseSectionHeader returns the name in a line "[name]". Like dnf, it accepts one stray character after the closing
// bracket, as in "[name]x".
func parseSectionHeader(header string) (string, SyntaxError) {
	id, rest, isClosed := strings.Cut(header[1:], "]")
	trailing := strings.TrimLeft(rest[:max(len(rest)-1, 0)], " \t\r")

	switch {
	case !isClosed:
		return "", UnclosedSection
	case id == "":
		return "", EmptySection
	case trailing != "" && trailing[0] != '#' && trailing[0] != ';':
		return "", TextAfterSection
	}
	return id, ""
}

// Unquote returns an option's value without the quotes around it.
func Unquote(value string) string {
	if n := len(value); n > 1 && value[0] == value[n-1] && (value[0] == '"' || value[0] == '\'') {
		return value[1 : n-1]
	}
	return value
}

// SplitList returns the items of a value that are separated by spaces, commas or newlines.
func SplitList(value string) []string {
	return strings.FieldsFunc(value, func(r rune) bool { return strings.ContainsRune(" ,\n", r) })
}

// ParseBool returns the Boolean that a word stands for. For an invalid word, dnf keeps the option's default.
func ParseBool(word string) (value, isValid bool) {
	switch strings.ToLower(word) {
	case "1", "yes", "true", "on":
		return true, true
	case "0", "no", "false", "off":
		return false, true
	}
	return false, false
}
