package platform

import (
	"fmt"
	"regexp"
	"strings"

	"carbonio-check/platform/text"
)

// A lineError is what is wrong at a line of a file.
type lineError struct {
	line int
	what string
}

func (e lineError) Error() string { return fmt.Sprintf("line %d: %s", e.line, e.what) }

func (e lineError) in(file string) error { return fmt.Errorf("%s:%d: %s", file, e.line, e.what) }

const (
	tabIndents   = "a tab in the indentation: YAML is indented with spaces, in an empty line too"
	bareTemplate = `a value that begins with {{ needs quotes around all of it: "{{ name }}"`
)

var tabbed = regexp.MustCompile(`^ *-?\t`)

// slips are the usual causes of what the library says, by its words and by the line.
var slips = []struct {
	says string
	line *regexp.Regexp
	what string
}{
	{"", tabbed, tabIndents},
	{"", regexp.MustCompile(`[:-] +\{\{`), bareTemplate},
	{"", regexp.MustCompile("^```"), "a fence of Markdown: remove the lines that begin with ```"},
	{"unknown anchor", nil, "a value that begins with * needs quotes, unless an anchor (&name) before it has that name"},
	{"alphabetic or numeric", nil, "a value that begins with * or & needs quotes"},
	{"cannot start any token", nil, "a value that begins with @, % or ` needs quotes"},
	{"mapping values are not allowed", nil, `a key where none can be: look at its indentation, and at the ": " of the line before; a value that holds ": " needs quotes`},
	{"could not find expected ':'", nil, `expected "key: value", with a space after the colon`},
	{"did not find expected key", nil, "expected a key: the line is not indented as those before it are, or something follows a closing quote"},
	{"did not find expected <document start>", nil, "the line is not indented as the first line is"},
	{"did not find expected '-'", nil, "expected a dash: the line is not indented as the list before it is"},
	{"without preceding whitespace", nil, "a comment needs a space before its #"},
	{"incompatible YAML", nil, "only %YAML 1.1 is read: remove this line"},
	{"unexpected end of stream", nil, "a quote that is never closed"},
	{"escape character", nil, "a value with a backslash needs single quotes"},
	{"hexadecimal", nil, "a value with a backslash needs single quotes"},
}

// slip is what the library says of a line, in the words of who wrote it. Nothing of the file is
// repeated: it may be a secret.
func slip(content string, n int, says string) lineError {
	lines := strings.Split(text.Newlines(content), "\n")
	n = min(max(n, 1), len(lines))
	for _, s := range slips {
		if strings.Contains(says, s.says) && (s.line == nil || s.line.MatchString(lines[n-1])) {
			return lineError{n, s.what}
		}
	}
	says, _, _ = strings.Cut(says, "`")
	return lineError{n, "not YAML: " + strings.TrimSpace(says)}
}
