package fixtext

// This file describes the change of a line of which a part is masked. Copied into its file, such a line would lose its
// password or its last fields, so the reader is told which words to change instead.

import (
	"regexp"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// maskPattern matches what stands for text that was not recorded.
var maskPattern = lazyregexp.New("…|" + regexp.QuoteMeta(platform.RedactionMarker))

// describeMaskedChange returns what turns oldLine into newLine, as in `in it, replace "jammy" with "noble"`.
func describeMaskedChange(oldLine, newLine string) string {
	if newLine == commentPrefix+oldLine {
		return "put # before it"
	}

	var replacements []string
	if oldParts, newParts := maskPattern.Split(oldLine, -1), maskPattern.Split(newLine, -1); len(oldParts) == len(newParts) {
		for i := range oldParts {
			if from, to := differingWords(oldParts[i], newParts[i]); from != to {
				replacements = append(replacements, "replace "+quote(from)+" with "+quote(to))
			}
		}
	}

	if len(replacements) == 0 {
		return "its new form cannot be shown; --verbose has the command that makes the change"
	}
	return "in it, " + strings.Join(replacements, ", and ")
}

// differingWords returns both texts without the words at their ends that they share. Each keeps at least one word, so
// that an insertion has its place.
func differingWords(oldText, newText string) (from, to string) {
	a, b := strings.Fields(oldText), strings.Fields(newText)
	for len(a) > 1 && len(b) > 1 && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	for len(a) > 1 && len(b) > 1 && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	return strings.Join(a, " "), strings.Join(b, " ")
}

// quote returns text of a file between quotation marks that it does not contain itself. It escapes nothing.
func quote(text string) string {
	if strings.Contains(text, `"`) {
		return "`" + text + "`"
	}
	return `"` + text + `"`
}
