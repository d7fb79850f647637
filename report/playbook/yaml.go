package playbook

// This file writes YAML by hand, because the YAML library does not keep comments between tasks in place.

import (
	"slices"
	"strconv"
	"strings"
	"unicode"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

// A yamlWriter builds a YAML document line by line.
type yamlWriter struct{ text strings.Builder }

// A field is an entry of a YAML mapping.
type field struct {
	name  string
	value checks.TaskValue
}

// lines writes each line of the text with the indentation. A line break at the start of the text is left out.
func (w *yamlWriter) lines(indent int, text string) {
	for line := range strings.SplitSeq(strings.TrimPrefix(text, "\n"), "\n") {
		w.text.WriteString(strings.TrimRight(strings.Repeat(" ", indent)+line, " ") + "\n")
	}
}

func (w *yamlWriter) blankLine() { w.text.WriteString("\n") }

// comment writes text as comment lines. The text is sanitized, because YAML has more line breaks than "\n".
func (w *yamlWriter) comment(indent int, text string) {
	w.lines(indent, "# "+strings.ReplaceAll(terminal.SanitizeText(text), "\n", "\n# "))
}

func (w *yamlWriter) field(indent int, name string, value checks.TaskValue) {
	switch value := value.(type) {
	case checks.TaskFlag:
		w.lines(indent, name+": "+strconv.FormatBool(bool(value)))
	case checks.TaskExpression:
		w.lines(indent, name+": "+scalar(string(value)))
	case checks.TaskText:
		w.lines(indent, name+": "+literalText(string(value)))
	case checks.TaskList:
		if inline := strings.Join(value, ", "); inlineListPattern.MatchString(inline) && xslices.All(value, isPlainScalar) {
			w.lines(indent, name+": ["+inline+"]")
			return
		}

		w.lines(indent, name+":")
		for _, text := range value {
			w.lines(indent+indentStep, "- "+literalText(text))
		}
	}
}

func (w *yamlWriter) fields(indent int, fields []field) {
	for _, field := range fields {
		w.field(indent, field.name, field.value)
	}
}

// listItem writes a mapping as an item of a list.
func (w *yamlWriter) listItem(indent int, fields []field) {
	var mapping yamlWriter
	mapping.fields(indentStep, fields)
	w.lines(indent, "- "+strings.TrimSpace(mapping.text.String()))
}

var (
	// jinjaStartPattern matches the start of a Jinja expression, statement or comment.
	jinjaStartPattern = lazyregexp.New(`\{[{%#]`)

	// plainScalarPattern matches text that needs no quotes, unless it is one of the specialScalars.
	plainScalarPattern = lazyregexp.New(`^[A-Za-z/]([\w ./@=+'"()\[\]-]*[\w./)\]])?$`)

	// blockScalarPattern matches several lines of ASCII. None is empty or ends with a space, and the first is not indented.
	blockScalarPattern = lazyregexp.New(`^[!-~]([ -~]*[!-~])?\n([ -~]*[!-~](\n|$))*$`)

	// inlineListPattern matches a list of names that is short enough for one line.
	inlineListPattern = lazyregexp.New(`^[\w., -]{0,100}$`)
)

// specialScalars are the words that YAML 1.1 does not read as text.
var specialScalars = []string{"y", "n", "yes", "no", "on", "off", "true", "false", "null"}

// HasTemplate reports whether Ansible would evaluate a part of the text.
func HasTemplate(text string) bool { return jinjaStartPattern.MatchString(text) }

// literalText returns text as a YAML value that Ansible does not evaluate.
func literalText(text string) string {
	if HasTemplate(text) {
		return "!unsafe " + scalar(text)
	}
	return scalar(text)
}

func isPlainScalar(text string) bool {
	return plainScalarPattern.MatchString(text) && !slices.Contains(specialScalars, strings.ToLower(text))
}

// scalar returns text as a YAML string, in the style that is easiest to read.
func scalar(text string) string {
	text = strings.ToValidUTF8(text, string(unicode.ReplacementChar))

	switch {
	case isPlainScalar(text):
		return text
	case blockScalarPattern.MatchString(text):
		header := "|-"
		if strings.HasSuffix(text, "\n") {
			header = "|"
		}
		return strings.ReplaceAll(header+"\n"+strings.TrimSuffix(text, "\n"), "\n", "\n  ")
	case strings.ContainsAny(text, `\"`) && !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }):
		return "'" + strings.ReplaceAll(text, "'", "''") + "'"
	}
	// Every escape sequence of Go is one of YAML too.
	return strconv.Quote(text)
}
