// This file imitates the parts of Python's standard library that Ansible uses to read an inventory.

package platform

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

// pythonNone is how Python prints a null value.
const pythonNone = "None"

// pythonLineBreakReplacer turns the unusual line breaks that Python's str.splitlines recognises into line feeds.
var pythonLineBreakReplacer = strings.NewReplacer(
	"\v", "\n",
	"\f", "\n",
	"\x1c", "\n",
	"\x1d", "\n",
	"\x1e", "\n",
	"\u0085", "\n",
	"\u2028", "\n",
	"\u2029", "\n",
)

var (
	pythonStringPattern = lazyregexp.New(`^(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)')\s*(?:#.*)?$`)
	pythonScalarPattern = lazyregexp.New(`^(True|False|None|[-+]?(?:0|[1-9]\d*)(?:\.\d*)?)\s*(?:#.*)?$`)
	pythonEscapePattern = lazyregexp.New(`\\(["'\\])`)
)

// evalPythonLiteral returns an INI value as Ansible sees it after Python's literal_eval. A string loses its quotes,
// and a string or a number loses a trailing comment. Any other value is returned unchanged, including its comment.
func evalPythonLiteral(value string) string {
	if match := pythonStringPattern.FindStringSubmatch(value); match != nil {
		return pythonEscapePattern.ReplaceAllString(match[1]+match[2], "$1")
	}

	match := pythonScalarPattern.FindStringSubmatch(value)
	if match == nil {
		return value
	}

	scalar := match[1]
	if number, err := strconv.ParseFloat(scalar, 64); err == nil && strings.Contains(scalar, ".") {
		return formatPythonFloat(number)
	}
	return strings.TrimPrefix(scalar, "+")
}

// formatPythonFloat returns the number as Python's repr would print it.
func formatPythonFloat(number float64) string {
	if magnitude := max(number, -number); magnitude != 0 && (magnitude < 1e-4 || magnitude >= 1e16) {
		return strconv.FormatFloat(number, 'e', -1, 64)
	}

	formatted := strconv.FormatFloat(number, 'f', -1, 64)
	if !strings.Contains(formatted, ".") {
		formatted += ".0"
	}
	return formatted
}

// splitLikeShlex returns the words of a line as Python's shlex splits them. Quotes hold a word together,
// a backslash escapes the next character, and an unquoted # starts a comment even in the middle of a word.
func splitLikeShlex(line string) ([]string, error) {
	var (
		words     []string
		word      strings.Builder
		openQuote rune
		inWord    bool
		escaped   bool
	)

	for _, r := range line {
		switch {
		case escaped:
			// Within quotes, a backslash escapes only the quote character and another backslash. Before any other
			// character, the backslash stays in the word.
			if openQuote != 0 && r != openQuote && r != '\\' {
				word.WriteRune('\\')
			}
			word.WriteRune(r)
			escaped = false

		case r == '\\' && openQuote != '\'':
			escaped = true
			inWord = true

		case openQuote != 0 && r == openQuote:
			openQuote = 0

		case openQuote != 0:
			word.WriteRune(r)

		case r == '"' || r == '\'':
			openQuote = r
			inWord = true

		case r == ' ' || r == '\t' || r == '#':
			if inWord {
				words = append(words, word.String())
				word.Reset()
				inWord = false
			}
			if r == '#' {
				return words, nil
			}

		default:
			inWord = true
			word.WriteRune(r)
		}
	}

	switch {
	case openQuote != 0:
		return nil, fmt.Errorf("expected a closing %c before the end of the line", openQuote)
	case escaped:
		return nil, errors.New("expected a character after the backslash")
	case inWord:
		words = append(words, word.String())
	}
	return words, nil
}
