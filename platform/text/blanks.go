package text

import (
	"strings"
	"unicode"
)

// IsBlank reports whether r is white space according to C's isspace.
// Unlike in package strings, a no-break space does not count.
func IsBlank(r rune) bool { return r == ' ' || '\t' <= r && r <= '\r' }

// IsInvisible reports whether r is displayed as a space or not displayed at all.
func IsInvisible(r rune) bool { return unicode.IsSpace(r) || unicode.In(r, unicode.Cc, unicode.Cf) }

// Fields returns the words of a line, split at ASCII white space as a C program would split them.
func Fields(line string) []string { return strings.FieldsFunc(line, IsBlank) }

// TrimBlanks returns s without leading and trailing ASCII white space, as a C program would trim it.
func TrimBlanks(s string) string { return strings.TrimFunc(s, IsBlank) }

var newlineReplacer = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// NormalizeNewlines returns s with every CRLF and every lone CR replaced by LF.
// Use it to imitate programs for which a CR also ends a line, such as Python and systemd.
func NormalizeNewlines(s string) string {
	if !strings.Contains(s, "\r") {
		return s
	}
	return newlineReplacer.Replace(s)
}
