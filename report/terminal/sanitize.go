package terminal

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	// maxStringBytes limits the length of a sanitized string.
	maxStringBytes = 4 << 10
	// maxCombiningMarks is how many combining marks one letter may have. No script needs more.
	maxCombiningMarks = 4
)

// SanitizeLine returns untrusted text in a form that is safe to display on one line, cut to 4 KiB.
//
// It replaces everything that a terminal, an editor or an XML reader would obey or hide: control characters, and
// with them every escape sequence, line separators, zero-width and bidirectional characters, and invalid UTF-8.
// These become U+FFFD instead of being dropped, so that a forged name does not look like the one it imitates.
// Line feeds and tabs become spaces.
func SanitizeLine(text string) string { return truncateString(replaceUnsafeRunes(text, ' ')) }

// SanitizeText is like [SanitizeLine], but keeps line feeds.
func SanitizeText(text string) string { return truncateString(replaceUnsafeRunes(text, '\n')) }

// invisibleRuneTables are the Unicode categories and properties whose characters have no glyph of their own.
var invisibleRuneTables = []*unicode.RangeTable{
	unicode.Cc, unicode.Cf, unicode.Co, unicode.Cs, unicode.Zl, unicode.Zp,
	unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector, unicode.Noncharacter_Code_Point,
}

// replaceUnsafeRunes returns the text with control, invisible and invalid characters replaced, as [SanitizeLine]
// describes. Each line break is replaced by the given newline rune.
func replaceUnsafeRunes(text string, newline rune) string {
	if isPrintableASCII(text, newline) { // This fast path covers nearly all strings.
		return text
	}

	var safe strings.Builder
	safe.Grow(len(text))
	consecutiveMarks := 0
	for _, r := range strings.ReplaceAll(text, "\r\n", "\n") {
		if unicode.Is(unicode.M, r) {
			consecutiveMarks++
		} else {
			consecutiveMarks = 0
		}

		switch {
		case r == '\n':
			safe.WriteRune(newline)
		case r == '\t':
			safe.WriteByte(' ')
		case consecutiveMarks > maxCombiningMarks: // An excess combining mark is dropped.
		case unicode.In(r, invisibleRuneTables...):
			safe.WriteRune(utf8.RuneError)
		default:
			safe.WriteRune(r)
		}
	}
	return safe.String()
}

// isPrintableASCII reports whether the text has only printable ASCII characters and the character alsoAllowed.
func isPrintableASCII(text string, alsoAllowed rune) bool {
	for i := range len(text) {
		if (text[i] < ' ' || text[i] > '~') && rune(text[i]) != alsoAllowed {
			return false
		}
	}
	return true
}

// truncateString returns the text cut to maxStringBytes at a rune boundary, with a note of how much is missing.
func truncateString(text string) string {
	if len(text) <= maxStringBytes {
		return text
	}

	end := maxStringBytes - len("… (2147483647 bytes more)")
	for !utf8.RuneStart(text[end]) {
		end--
	}
	return fmt.Sprintf("%s… (%d bytes more)", text[:end], len(text)-end)
}
