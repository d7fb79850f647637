// Package errortext words the text of an error for an administrator.
//
// Observations store errors as Go, a library or an earlier release wrote them, such as "su: file does not exist". They
// are worded only when a message is built, so that old files read as well as new ones. Nothing may decide on the result.
package errortext

import (
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

// Clause returns an error as a clause that can follow "because", such as "su is not installed".
// Text that it does not recognise is kept, in parentheses.
func Clause(text string) string {
	text = releasedPhrases.Replace(strings.TrimSpace(text))
	if text == "" {
		return "an unknown error occurred"
	}
	if clause, ok := rewrite(text); ok {
		return clause
	}

	statement, cause, hasCause := strings.Cut(text, ": ")
	switch {
	case strings.HasPrefix(text, "cannot "), strings.HasPrefix(text, "could not "):
		return Clause("carbonio-check " + text)
	case !statementPattern.MatchString(statement):
		return "an error occurred (" + Detail(text) + ")"
	case !hasCause, strings.Count(statement, `"`)%2 == 1:
		return text
	}

	detail := Detail(cause)
	if strings.HasSuffix(detail, ")") {
		return Clause(statement) + "; " + detail
	}
	return Clause(statement) + " (" + detail + ")"
}

// Detail returns an error in a form that can stand in parentheses after a statement.
// Text that has colons of its own is quoted, unless it is recognised.
func Detail(text string) string {
	text = releasedPhrases.Replace(text)
	if !strings.Contains(text, ": ") {
		return text
	}
	if clause, ok := rewrite(text); ok {
		return clause
	}
	return Quote(text)
}

// LookupSuffix returns the reason for a failed name lookup in parentheses, to follow "does not resolve".
// It returns "" if the name does not exist, because that would only repeat the statement.
func LookupSuffix(text string) string {
	if text == "" || strings.HasSuffix(text, "no such host") {
		return ""
	}
	return " (" + Detail(text) + ")"
}

// Quote returns another program's words in double quotes. Double quotes within them become single ones, which are
// easier to read than escapes.
func Quote(text string) string { return `"` + strings.ReplaceAll(text, `"`, "'") + `"` }

// statementPattern matches text that has a subject and a verb, as our own errors do. Those of libraries rarely have.
var statementPattern = lazyregexp.New(`^(the|this|there|its?|only|some|neither) |` +
	`\S (is|are|was|were|has|have|does|did|can|cannot|could|must|needs|contains?|lists|reports|rejects|refuses|` +
	`returned|printed|exited|failed|timed out)\b`)

// rewrite returns the clause of the first rule that matches the text.
func rewrite(text string) (clause string, ok bool) {
	for _, rule := range rules() {
		if rule.pattern.MatchString(text) {
			return rule.pattern.ReplaceAllString(text, rule.clause), true
		}
	}
	return "", false
}
