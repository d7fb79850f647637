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
	// Encoding is the name that a byte order mark gives the encoding, or "unknown" for a byte that is not UTF-8.
	// It is empty if the problem is a single character.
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
	// The other odd bytes of such a line may be halves of characters, which a fix must not remove.
	if strings.Contains(line, "\x00") {
		return findBadCharacterInLine(lineNumber, line, isNUL)
	}
	return findBadCharacterInLine(lineNumber, line, isInvisibleOrLookalike)
}

// FindInvalidUTF8 returns the first place where the content of a file is not UTF-8 text. A NUL byte is not text.
func FindInvalidUTF8(content string) (EncodingProblem, bool) {
	if problem, _ := FindWrongEncodingOrBOM(content); problem.Encoding != "" {
		return problem, true
	}

	lineNumber := 0
	for line := range strings.Lines(content) {
		lineNumber++
		if !utf8.ValidString(line) || strings.Contains(line, "\x00") {
			return findBadCharacterInLine(lineNumber, line, isNUL)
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

		if startsWithInvalidByte(line[i:]) {
			return EncodingProblem{Encoding: encodingUnknown, Line: lineNumber, Column: column}, true
		}
		if isOdd(r) {
			return EncodingProblem{Char: r, Line: lineNumber, Column: column}, true
		}
	}
	return EncodingProblem{}, false
}

func startsWithInvalidByte(s string) bool {
	r, size := utf8.DecodeRuneInString(s)
	return r == utf8.RuneError && size == 1
}

func isNUL(r rune) bool { return r == 0 }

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
	case r == 0:
		return "a NUL byte", ""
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

// ReplaceOddCharacters returns line as it appears in an editor: look-alike characters are replaced by
// their ASCII counterparts, and invisible characters are removed. A byte that is not UTF-8 becomes a space, so that
// the words around it can be recognised.
func ReplaceOddCharacters(line string) string {
	var plain strings.Builder
	for i, r := range line {
		if startsWithInvalidByte(line[i:]) {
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

// IsNotUTF8 reports whether the file is not UTF-8 text, as opposed to text with an odd character.
func (p EncodingProblem) IsNotUTF8() bool { return p != EncodingProblem{} && p.Char == 0 }

// HasNamedEncoding reports whether a byte order mark names the file's encoding, so that a fix can convert it.
func (p EncodingProblem) HasNamedEncoding() bool {
	return p.Encoding == encodingUTF16 || p.Encoding == encodingUTF32
}

// Name returns a description of the problem without its position, such as "a no-break space".
func (p EncodingProblem) Name() string {
	switch {
	case p.HasNamedEncoding():
		return p.Encoding + " encoding"
	case p.Encoding != "":
		return "a character that is not UTF-8"
	}

	name, _ := describeInvisibleOrLookalike(p.Char)
	return name
}

// String returns a phrase that completes "the file has …", such as "a no-break space at line 7, column 12"
// or "UTF-16 encoding".
func (p EncodingProblem) String() string {
	if p.Line == 0 {
		return p.Name()
	}
	return fmt.Sprintf("%s at line %d, column %d", p.Name(), p.Line, p.Column)
}

// AsFileError returns an error that rejects the file because of p, and says how to fix it.
func (p EncodingProblem) AsFileError(file string) error { return FileError{file, p} }

// A FileError rejects a file because of an [EncodingProblem].
type FileError struct {
	File    string
	Problem EncodingProblem
}

func (e FileError) Error() string {
	if command := e.Problem.FixCommand(e.File); command != "" {
		return fmt.Sprintf("%s has %s; to fix it, run: %s", e.File, e.Problem, command)
	}
	return fmt.Sprintf("%s has %s; save the file in UTF-8 encoding, or retype that line", e.File, e.Problem)
}
