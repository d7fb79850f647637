package text

import (
	"strings"
	"unicode"
)

// IsBlank is isspace of C: a no-break space is no blank, though it is one to package strings.
func IsBlank(r rune) bool { return r == ' ' || '\t' <= r && r <= '\r' }

// IsInvisible says whether a character shows as a blank, or as nothing.
func IsInvisible(r rune) bool { return unicode.IsSpace(r) || unicode.In(r, unicode.Cc, unicode.Cf) }

// Fields cuts a line into words as a C program does.
func Fields(line string) []string { return strings.FieldsFunc(line, IsBlank) }

// Trim takes the blanks off both ends as a C program does.
func Trim(s string) string { return strings.TrimFunc(s, IsBlank) }

var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// Newlines ends each line with a line feed, for a reader to which a carriage return ends one
// too, as it does to Python and systemd.
func Newlines(s string) string {
	if !strings.Contains(s, "\r") {
		return s
	}
	return lineEnds.Replace(s)
}
