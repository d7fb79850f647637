package repository

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"carbonio-check/platform/text"
)

// An iniSection is one [section] of a dnf configuration file.
type iniSection struct {
	id   string
	line int
	// raw is the section's header line.
	raw     string
	options map[string]string
}

// parseINI returns the sections of a dnf configuration file, up to the first syntax error. It also returns that error
// and its line number, because dnf ignores the whole file then. It follows
// https://github.com/rpm-software-management/libdnf/blob/dnf-4-master/libdnf/utils/iniparser/iniparser.cpp.
func parseINI(content string) (sections []iniSection, problem entryProblem, problemLine int) {
	parser := iniParser{indexByID: map[string]int{}}

	for i, line := range strings.Split(text.TrimByteOrderMark(content), "\n") {
		if problem = parser.parseLine(line, i+1); problem != "" {
			problemLine = i + 1
			break
		}
	}

	parser.endOption()
	return parser.sections, problem, problemLine
}

// An iniParser holds the state of parseINI between two lines.
type iniParser struct {
	sections  []iniSection
	indexByID map[string]int
	// current is the index of the section that receives the next option.
	current int
	// optionName and optionLines hold the name and the value of the option that is being parsed. If the next line is
	// indented, that line is added to the value.
	optionName  string
	optionLines []string
}

// parseLine consumes one line and returns its syntax error, if it has one.
func (p *iniParser) parseLine(line string, number int) entryProblem {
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
		return problemNoSection

	case line[0] != trimmed[0]:
		if p.optionName == "" {
			return problemStrayIndent
		}
		p.optionLines = append(p.optionLines, trimmed)
		return ""
	}

	p.endOption()
	name, value, ok := strings.Cut(trimmed, "=")
	if !ok || name == "" {
		return problemMalformedOptionLine
	}
	p.optionName = strings.TrimRight(name, " \t")
	p.optionLines = []string{strings.Trim(value, " \t\r")}
	return ""
}

// beginSection makes the section with this header the current one. A repeated header continues the earlier section.
func (p *iniParser) beginSection(header string, lineNumber int) entryProblem {
	id, problem := parseSectionHeader(header)
	if problem != "" {
		return problem
	}

	if index, isRepeated := p.indexByID[id]; isRepeated {
		p.current = index
	} else if len(p.sections) <= maxEntriesPerFile {
		p.current = len(p.sections)
		p.indexByID[id] = p.current
		p.sections = append(p.sections, iniSection{id: id, line: lineNumber, raw: header, options: map[string]string{}})
	}
	return ""
}

// endOption stores the pending option in the current section.
func (p *iniParser) endOption() {
	if p.optionName != "" {
		p.sections[p.current].options[p.optionName] = strings.Join(p.optionLines, "\n")
	}
	p.optionName, p.optionLines = "", nil
}

// parseSectionHeader returns the name in a line "[name]". Like dnf, it accepts one stray character after the closing
// bracket, as in "[name]x".
func parseSectionHeader(header string) (string, entryProblem) {
	id, rest, isClosed := strings.Cut(header[1:], "]")
	trailing := strings.TrimLeft(rest[:max(len(rest)-1, 0)], " \t\r")

	switch {
	case !isClosed:
		return "", problemUnclosedSection
	case id == "":
		return "", problemEmptySection
	case trailing != "" && trailing[0] != '#' && trailing[0] != ';':
		return "", problemTextAfterSection
	}
	return id, ""
}

// parseRepoFile returns the repositories in a .repo file (dnf.conf(5)).
// If the file has a syntax error, every entry carries that error, because dnf ignores the whole file.
func parseRepoFile(content string) []repoEntry {
	sections, problem, problemLine := parseINI(content)

	var entries []repoEntry
	for _, section := range sections {
		if section.id != "main" {
			entries = append(entries, entryFromSection(section))
		}
	}
	if problem == "" {
		return entries
	}

	if len(entries) == 0 {
		entries = []repoEntry{{}}
	}
	raw := strings.TrimRight(strings.Split(content, "\n")[problemLine-1], "\r")
	for i := range entries {
		entries[i].Line = problemLine
		entries[i].Raw = raw
		entries[i].Problem = problem
	}
	return entries
}

// repoIDCharacters are the characters that dnf allows in a repository ID.
const repoIDCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:"

// entryFromSection returns the repository that dnf makes of a section.
func entryFromSection(section iniSection) repoEntry {
	options := entryOptions{}
	for name, value := range section.options {
		options[name] = unquoteValue(value)
	}

	entry := repoEntry{
		ID:       section.id,
		Line:     section.line,
		Raw:      section.raw,
		URIs:     splitList(strings.Join([]string{options["baseurl"], options["mirrorlist"], options["metalink"]}, " ")),
		Keys:     splitList(options["gpgkey"]),
		Disabled: parseDNFBool(options["enabled"]) == "no",
		Unsigned: parseDNFBool(options["gpgcheck"]) != "yes" && parseDNFBool(options["repo_gpgcheck"]) != "yes",
		options:  options,
	}
	for i, uri := range entry.URIs {
		if strings.HasPrefix(uri, "/") {
			entry.URIs[i] = "file://" + uri
		}
	}

	switch {
	case strings.Trim(section.id, repoIDCharacters) != "":
		entry.Problem, entry.ProblemWord = problemBadSectionName, section.id
	case !entry.Disabled && len(entry.URIs) == 0:
		entry.Problem = problemNoBaseURL
	}
	return entry
}

// parseDNFBool returns "yes" or "no" as dnf reads the word. It returns "" for any other word, for which dnf keeps the
// option's default.
func parseDNFBool(word string) string {
	switch strings.ToLower(word) {
	case "1", "yes", "true", "on":
		return "yes"
	case "0", "no", "false", "off":
		return "no"
	}
	return ""
}

// parseRepoFiles returns the repositories of all .repo files, in the order in which dnf reads them.
// Of two repositories with the same ID, dnf uses the first.
func parseRepoFiles(files []sourceFile) []repoEntry {
	files = slices.Clone(files)
	slices.SortStableFunc(files, func(a, b sourceFile) int {
		return cmp.Or(
			cmp.Compare(slices.Index(dnfReposDirs, path.Dir(a.Path)), slices.Index(dnfReposDirs, path.Dir(b.Path))),
			cmp.Compare(strings.TrimSuffix(a.Path, ".repo"), strings.TrimSuffix(b.Path, ".repo")),
		)
	})

	var entries []repoEntry
	locationByID := map[string]string{}
	for _, file := range files {
		for _, entry := range parseSourceFile(file.Path, file.Text) {
			if entry.Problem == "" {
				if first, isDuplicate := locationByID[entry.ID]; isDuplicate {
					entry.Problem, entry.ProblemWord = problemDuplicateID, first
				} else {
					locationByID[entry.ID] = entry.String()
				}
			}
			entries = append(entries, entry)
		}
	}
	return entries
}

// unquoteValue returns an option's value without the quotes around it, as libdnf reads it.
func unquoteValue(value string) string {
	if n := len(value); n > 1 && value[0] == value[n-1] && (value[0] == '"' || value[0] == '\'') {
		return value[1 : n-1]
	}
	return value
}
