package repository

import (
	"slices"
	"strings"

	"carbonio-check/platform/text"
)

// parseDeb822 returns the entries of a .sources file. It follows apt's pkgTagFile, where a comment must be a whole line,
// and a line without a colon becomes part of the next field's name.
func parseDeb822(content string) []repoEntry {
	uncommented, lineNumbers := dropCommentLines(content)

	var entries []repoEntry
	linesConsumed := 0
	for rest := uncommented + "\n"; text.TrimBlanks(rest) != "" && len(entries) <= maxEntriesPerFile; {
		fields, remainder, ok := scanStanza(rest)
		stanza := rest[:len(rest)-len(remainder)]

		if len(fields) > 0 || !ok {
			entry := repoEntry{Problem: problemMalformedField}
			if ok {
				entry = entryFromStanza(fields)
			}

			start := max(strings.IndexFunc(stanza, func(r rune) bool { return !text.IsBlank(r) }), 0)
			entry.Line = lineNumbers[linesConsumed+strings.Count(stanza[:start], "\n")]
			entry.Raw, _, _ = strings.Cut(stanza[start:], "\n")
			entries = append(entries, entry)
		}

		linesConsumed += strings.Count(stanza, "\n")
		rest = remainder
	}
	return entries
}

// dropCommentLines returns content without its comment lines, and the original number of each remaining line.
func dropCommentLines(content string) (uncommented string, lineNumbers []int) {
	var kept strings.Builder
	for i, line := range strings.Split(content, "\n") {
		if !strings.HasPrefix(line, "#") {
			kept.WriteString(line + "\n")
			lineNumbers = append(lineNumbers, i+1)
		}
	}
	return kept.String(), lineNumbers
}

// scanStanza parses one stanza of a .sources file, which ends at the first blank line. It returns the stanza's fields,
// keyed by their lower-case names, and the text after the stanza.
// ok is false if a line should begin a field but the remaining text has no colon.
// The function follows apt's pkgTagSection::Scan.
func scanStanza(content string) (fields map[string]string, rest string, ok bool) {
	fields = map[string]string{}

	var name string
	var valueStart int
	endField := func(end int) {
		if valueStart > 0 {
			fields[strings.ToLower(name)] = text.TrimBlanks(content[valueStart:end])
		}
	}

	// Each iteration handles one line. A line that begins with white space continues the previous field.
	for pos := 0; pos < len(content); pos++ {
		if !isSpaceByte(content[pos]) {
			endField(pos)

			colon := strings.IndexByte(content[pos:], ':')
			if colon < 0 {
				return fields, "", false
			}
			name = text.TrimBlanks(content[pos : pos+colon])
			valueStart = skipToFieldValue(content, pos+colon+1)
			pos = valueStart
		}

		lineLength := strings.IndexByte(content[pos:], '\n')
		if lineLength < 0 {
			return fields, "", false
		}
		pos += lineLength
		for strings.HasPrefix(content[pos+1:], "\r") {
			pos++
		}

		if strings.HasPrefix(content[pos+1:], "\n") {
			endField(pos)
			return fields, strings.TrimLeft(content[pos:], "\r\n"), true
		}
	}
	return fields, "", false
}

// skipToFieldValue returns the position after the white space at pos. It crosses a newline only into an indented line.
func skipToFieldValue(content string, pos int) int {
	for ; pos < len(content) && isSpaceByte(content[pos]); pos++ {
		if content[pos] == '\n' && !strings.HasPrefix(content[pos+1:], " ") {
			break
		}
	}
	return pos
}

// optionByDeb822Field maps the deb822 fields for architectures to the options of the one-line format.
var optionByDeb822Field = map[string]string{
	"architectures": "arch", "architectures-add": "arch+", "architectures-remove": "arch-",
}

// deb822OptionFields are the options that have the same name in the deb822 format and the one-line format.
var deb822OptionFields = []string{
	"trusted", "signed-by", "check-valid-until", "valid-until-min", "valid-until-max", "check-date", "date-max-future",
}

// entryFromStanza returns the entry that the fields of a stanza describe. It follows apt's Type::ParseStanza.
func entryFromStanza(fields map[string]string) repoEntry {
	types, hasTypes := fields["types"]
	if !hasTypes {
		return repoEntry{Problem: problemNoTypesField}
	}
	for _, entryType := range text.Fields(types) {
		if entryType != "deb" && entryType != "deb-src" {
			return repoEntry{Problem: problemUnknownType, ProblemWord: entryType}
		}
	}

	entry := repoEntry{
		SourceOnly: !slices.Contains(text.Fields(types), "deb"),
		URIs:       text.Fields(fields["uris"]),
		Suites:     text.Fields(fields["suites"]),
		Components: text.Fields(fields["components"]),
		Disabled:   parseAptBool(fields["enabled"]) == "no" || types == "",
		options:    entryOptions{},
	}

	for field, option := range optionByDeb822Field {
		if value, ok := fields[field]; ok {
			entry.options[option] = strings.Join(text.Fields(value), ",")
		}
	}
	for _, option := range deb822OptionFields {
		if value, ok := fields[option]; ok {
			entry.options[option] = value
		}
	}

	if !entry.Disabled {
		entry.Problem, entry.ProblemWord = entry.validateAptFields()
	}
	return entry
}
