package text

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// An EncodingProblem is a defect of a file that an editor does not show: an unexpected encoding, or a character
// that is invisible or looks like another. It holds no other content of the file, so an observation may store it.
type EncodingProblem struct {
	// Encoding is the iconv name of the unexpected encoding. It is empty if the problem is a single character.
	Encoding string `json:"encoding,omitempty"`
	Char     rune   `json:"char,omitempty"`
	Line     int    `json:"line,omitempty"`   // Line is counted from 1.
	Column   int    `json:"column,omitempty"` // Column is counted in characters, from 1.
}

// FindEncodingProblem returns the first wrong encoding or invisible or look-alike character in the content of a file.
// CRLF line endings are not a problem.
func FindEncodingProblem(content string) (EncodingProblem, bool) {
	if problem, ok := FindWrongEncodingOrBOM(content); ok {
		return problem, true
	}

	lineNumber := 0
	for line := range strings.Lines(content) {
		lineNumber++
		if problem, ok := FindEncodingProblemInLine(lineNumber, strings.TrimRight(line, "\r\n")); ok {
			return problem, true
		}
	}
	return EncodingProblem{}, false
}

// FindEncodingProblemInLine returns the first invalid byte or invisible or look-alike character in one line.
// The caller must first cut off any part of the line that the consuming program ignores, such as a comment or a final
// carriage return.
func FindEncodingProblemInLine(lineNumber int, line string) (EncodingProblem, bool) {
	return findBadCharacterInLine(lineNumber, line, isInvisibleOrLookalike)
}

// FindInvalidUTF8 returns the first place where the content of a file is not valid UTF-8.
func FindInvalidUTF8(content string) (EncodingProblem, bool) {
	if problem, _ := FindWrongEncodingOrBOM(content); problem.Encoding != "" {
		return problem, true
	}

	lineNumber := 0
	for line := range strings.Lines(content) {
		lineNumber++
		if !utf8.ValidString(line) {
			return findBadCharacterInLine(lineNumber, line, func(rune) bool { return false })
		}
	}
	return EncodingProblem{}, false
}

// findBadCharacterInLine returns a problem for the first byte that is not valid UTF-8 or the first character that isOdd
// selects.
func findBadCharacterInLine(lineNumber int, line string, isOdd func(rune) bool) (EncodingProblem, bool) {
	column := 0
	for i, r := range line {
		column++

		isInvalidByte := r == utf8.RuneError && !strings.HasPrefix(line[i:], string(utf8.RuneError))
		if isInvalidByte {
			return EncodingProblem{Encoding: encodingWindows1252, Line: lineNumber, Column: column}, true
		}
		if isOdd(r) {
			return EncodingProblem{Char: r, Line: lineNumber, Column: column}, true
		}
	}
	return EncodingProblem{}, false
}

// isInvisibleOrLookalike reports whether r is invisible or looks like an ASCII character without being one.
func isInvisibleOrLookalike(r rune) bool {
	name, _ := describeInvisibleOrLookalike(r)
	return name != ""
}

// describeInvisibleOrLookalike returns the English name of an invisible or look-alike character, and the ASCII text
// that the author probably intended. The name is empty for an ordinary character.
func describeInvisibleOrLookalike(r rune) (name, replacement string) {
	if ' ' <= r && r <= '~' || r == '\t' || r == '\n' {
		return "", ""
	}

	switch {
	case r == '\r':
		return "a carriage return", ""
	case r == '\ufeff':
		return "a byte order mark", ""
	case r == '\u00a0', r == '\u202f':
		return "a no-break space", " "
	case r == '\u200b':
		return "a zero-width space", ""
	case r == '\u00ad':
		return "a soft hyphen", ""
	case strings.ContainsRune("“”„«»", r):
		return "a typographic quotation mark", `"`
	case strings.ContainsRune("‘’", r):
		return "a typographic quotation mark", "'"
	case '\u2010' <= r && r <= '\u2014', r == '\u2212':
		return "a typographic dash", "-"
	case unicode.IsControl(r):
		return fmt.Sprintf("a control character (%U)", r), ""
	case unicode.IsSpace(r):
		return fmt.Sprintf("a typographic space (%U)", r), " "
	case unicode.Is(unicode.Cf, r):
		return fmt.Sprintf("an invisible character (%U)", r), ""
	}
	return "", ""
}

// latin1NoBreakSpace is the no-break space in a file that Windows saved as "ANSI".
const latin1NoBreakSpace = "\xa0"

// RestoreInvalidBytes returns the line with each U+FFFD turned back into a byte that is not valid UTF-8. Use it for
// lines that were stored as JSON, because JSON encoding replaces every invalid byte by U+FFFD. The original byte is
// lost, so the function substitutes 0xA0. That byte is the Latin-1 no-break space, which an editor does not show.
func RestoreInvalidBytes(line string) string {
	return strings.ReplaceAll(line, string(utf8.RuneError), latin1NoBreakSpace)
}

// ReplaceOddCharacters returns line as it appears in an editor: look-alike characters are replaced by
// their ASCII counterparts, and invisible characters are removed.
func ReplaceOddCharacters(line string) string {
	var plain strings.Builder
	for i, r := range line {
		if r == utf8.RuneError && line[i] == latin1NoBreakSpace[0] {
			r = ' '
		}

		if name, replacement := describeInvisibleOrLookalike(r); name != "" {
			plain.WriteString(replacement)
		} else {
			plain.WriteRune(r)
		}
	}
	return plain.String()
}

// Name returns a description of the problem without its position, such as "a no-break space".
func (p EncodingProblem) Name() string {
	switch p.Encoding {
	case "":
		name, _ := describeInvisibleOrLookalike(p.Char)
		return name
	case encodingWindows1252:
		return "a character that is not UTF-8 (Latin-1?)"
	}
	return p.Encoding + " encoding"
}

// String returns a phrase that completes "the file has …", such as "a no-break space at line 7, column 12"
// or "the encoding UTF-16".
func (p EncodingProblem) String() string {
	if p.Line == 0 {
		return p.Name()
	}
	return fmt.Sprintf("%s at line %d, column %d", p.Name(), p.Line, p.Column)
}

// AsFileError returns an error that rejects the file because of p and includes the command that fixes it.
func (p EncodingProblem) AsFileError(file string) error {
	return fmt.Errorf("%s has %s; to fix it, run: %s", file, p, p.FixCommand(file))
}
