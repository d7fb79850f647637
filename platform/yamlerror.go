package platform

import (
	"fmt"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform/text"
)

// A lineError is a syntax error at a known line of a file.
type lineError struct {
	line    int
	message string
}

func (e lineError) Error() string { return fmt.Sprintf("line %d: %s", e.line, e.message) }

// inFile returns the error in the form "file:line: message".
func (e lineError) inFile(file string) error { return fmt.Errorf("%s:%d: %s", file, e.line, e.message) }

const (
	tabIndentMessage        = "the indentation contains a tab, but YAML allows only spaces, even on empty lines"
	unquotedTemplateMessage = `a value that begins with {{ needs quotes around the whole value: "{{ name }}"`
)

var tabIndentPattern = lazyregexp.New(`^ *-?\t`)

// yamlMistakesByLinePattern lists common YAML mistakes that can be recognised from the text of the offending line.
var yamlMistakesByLinePattern = []struct {
	linePattern *lazyregexp.Regexp
	explanation string
}{
	{tabIndentPattern, tabIndentMessage},
	{lazyregexp.New(`[:-] +\{\{`), unquotedTemplateMessage},
	{lazyregexp.New("^```"), "the file contains a Markdown code fence; remove the lines that begin with ```"},
}

// yamlMistakesByErrorText lists common YAML mistakes that can be recognised from the YAML library's error message.
var yamlMistakesByErrorText = []struct {
	messagePart string
	explanation string
}{
	{"unknown anchor", "a value that begins with * needs quotes, unless it refers to an earlier anchor (&name)"},
	{"alphabetic or numeric", "a value that begins with * or & needs quotes"},
	{"cannot start any token", "a value that begins with @, % or ` needs quotes"},
	{
		"mapping values are not allowed",
		`a key is not allowed here; check its indentation and the ": " on the previous line, and quote any value that contains ": "`,
	},
	{"could not find expected ':'", `expected "key: value", with a space after the colon`},
	{
		"did not find expected key",
		"expected a key: the indentation differs from the previous lines, or text follows a closing quote",
	},
	{"did not find expected <document start>", "the indentation differs from the first line"},
	{"did not find expected '-'", "expected a dash: the indentation differs from the previous list items"},
	{"without preceding whitespace", "a comment needs a space before its #"},
	{"incompatible YAML", "only %YAML 1.1 is supported; remove this line"},
	{"unexpected end of stream", "a closing quote is missing"},
	{"escape character", "a value with a backslash needs single quotes"},
	{"hexadecimal", "a value with a backslash needs single quotes"},
}

// explainYAMLSyntaxError returns an error from the YAML library in terms that the file's author can act on.
// The result quotes nothing from the file, because the content may be a secret.
func explainYAMLSyntaxError(file, content string, err error) error {
	lineNumber, message := DescribeYAMLError(err)
	lines := strings.Split(text.NormalizeNewlines(content), "\n")
	lineNumber = min(max(lineNumber, 1), len(lines))

	return lineError{lineNumber, describeYAMLMistake(lines[lineNumber-1], message)}.inFile(file)
}

// describeYAMLMistake returns the likely cause of the error message that the YAML library reported for a line.
func describeYAMLMistake(line, message string) string {
	for _, mistake := range yamlMistakesByLinePattern {
		if mistake.linePattern.MatchString(line) {
			return mistake.explanation
		}
	}
	for _, mistake := range yamlMistakesByErrorText {
		if strings.Contains(message, mistake.messagePart) {
			return mistake.explanation
		}
	}

	// The library quotes the file's content in backticks, so the message is cut off there.
	message, _, _ = strings.Cut(message, "`")
	return "invalid YAML: " + strings.TrimSpace(message)
}
