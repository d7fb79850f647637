package repository

import (
	"encoding/hex"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform/text"
)

// parseOneLineAptList returns the entries of a file in apt's one-line format (sources.list(5)).
func parseOneLineAptList(content string) []repoEntry {
	var entries []repoEntry
	for i, line := range strings.Split(content, "\n") {
		line, _, _ = strings.Cut(line, "\x00")
		line = strings.Trim(stripAptListComment(line), " \t\r")
		if line == "" || len(entries) > maxEntriesPerFile {
			continue
		}

		entry := parseAptListLine(line)
		entry.Line = i + 1
		entry.Raw = line
		entries = append(entries, entry)
	}
	return entries
}

// stripAptListComment returns the line up to its comment. A "#" within square brackets does not begin a comment.
func stripAptListComment(line string) string {
	bracketDepth := 0
	for i := range len(line) {
		switch line[i] {
		case '[':
			bracketDepth++
		case ']':
			bracketDepth--
		case '#':
			if bracketDepth <= 0 {
				return line[:i]
			}
		}
	}
	return line
}

// parseAptListLine returns the entry in a line "deb [options] uri suite component…". It follows apt's Type::ParseLine.
func parseAptListLine(line string) repoEntry {
	typeEnd := strings.IndexAny(line, " \t\v")
	if typeEnd < 0 {
		typeEnd = len(line)
	}

	entryType := line[:typeEnd]
	if strings.HasPrefix(entryType, text.ByteOrderMark) {
		return repoEntry{Problem: problemByteOrderMark}
	}
	if entryType == line || entryType != "deb" && entryType != "deb-src" {
		return repoEntry{Problem: problemUnknownType, ProblemWord: entryType}
	}

	scanner := &wordScanner{line: line, pos: typeEnd}
	scanner.skipSpace()

	entry := repoEntry{SourceOnly: entryType == "deb-src", options: entryOptions{}}
	if scanner.accept('[') {
		if problem, word := scanner.scanOptions(entry.options); problem != "" {
			return repoEntry{Problem: problem, ProblemWord: word}
		}
	}

	// A missing URI need not be tested here, because such a line also lacks the suite that follows the URI.
	uri, _ := scanner.nextWord()
	suite, hasSuite := scanner.nextWord()
	if !hasSuite {
		return repoEntry{Problem: problemTooFewWords}
	}
	entry.URIs = []string{uri}
	entry.Suites = []string{suite}

	for component, ok := scanner.nextWord(); ok; component, ok = scanner.nextWord() {
		entry.Components = append(entry.Components, component)
	}

	entry.Problem, entry.ProblemWord = entry.validateAptFields()
	return entry
}

// A wordScanner splits a line into words as apt's ParseQuoteWord does.
// A space within double quotes or square brackets does not end a word, and escapes such as %20 are decoded.
type wordScanner struct {
	line string
	pos  int
}

func (s *wordScanner) skipSpace() {
	for s.pos < len(s.line) && isSpaceByte(s.line[s.pos]) {
		s.pos++
	}
}

// accept reports whether c is the next character. If so, it consumes c and the white space after it.
func (s *wordScanner) accept(c byte) bool {
	if s.pos == len(s.line) || s.line[s.pos] != c {
		return false
	}

	s.pos++
	s.skipSpace()
	return true
}

var percentEscapePattern = lazyregexp.New(`%[0-9A-Fa-f]{2}`)

// nextWord consumes and returns the next word.
// It returns false, and consumes nothing, at the end of the line or at an unclosed quote or bracket.
func (s *wordScanner) nextWord() (string, bool) {
	closingDelimiters := map[byte]string{'"': `"`, '[': "]"}

	end := s.pos
	for ; end < len(s.line) && !isSpaceByte(s.line[end]); end++ {
		if closing, isOpening := closingDelimiters[s.line[end]]; isOpening {
			length := strings.Index(s.line[end+1:], closing)
			if length < 0 {
				return "", false
			}
			end += 1 + length
		}
	}
	if end == s.pos {
		return "", false
	}

	unquoted := strings.ReplaceAll(s.line[s.pos:end], `"`, "")
	word := percentEscapePattern.ReplaceAllStringFunc(unquoted, func(escape string) string {
		decoded, _ := hex.DecodeString(escape[1:])
		return string(decoded)
	})

	s.pos = end
	s.skipSpace()
	return word, true
}

// scanOptions consumes the options up to and including the closing bracket, and adds them to options.
// It returns the first problem and the offending word.
func (s *wordScanner) scanOptions(options entryOptions) (entryProblem, string) {
	for !s.accept(']') {
		word, ok := s.nextWord()
		if !ok {
			return problemUnclosedOptions, ""
		}

		// If the closing bracket is attached to the last option, as in "[arch=amd64]", the scanner has read the bracket
		// as a part of the word. Remove the bracket from the word, and move the scanner back to the bracket.
		if strings.HasSuffix(word, "]") {
			word = word[:len(word)-1]
			for s.pos == len(s.line) || s.line[s.pos] != ']' {
				s.pos--
			}
		}

		name, value, _ := strings.Cut(word, "=")
		if name == "" || value == "" {
			return s.diagnoseBadOption(word, options)
		}
		options[name] = value
	}
	return "", ""
}

// diagnoseBadOption is called for a word in an apt entry's "[options]" that is not of the form name=value. It returns
// the most likely mistake, such as a missing closing bracket.
func (s *wordScanner) diagnoseBadOption(word string, earlier entryOptions) (entryProblem, string) {
	if !strings.Contains(s.line, "]") {
		return problemUnclosedOptions, ""
	}

	for _, value := range earlier {
		if strings.Contains(value, "]") {
			return problemNoBlankAfterBracket, ""
		}
	}
	return problemBadOption, word
}
