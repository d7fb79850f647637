package report

// This file handles the last errors that a program has logged. They are other people's text, so only the terminal,
// HTML, Markdown and JSON reports show them. Result keeps them in an unexported field, which no stored state can hold.

import (
	"cmp"
	"slices"
	"strings"
)

// errorLinesRow returns the row with the entry's own error lines. It returns false if there are none.
func (e *problemEntry) errorLinesRow() (detailRow, bool) {
	lines := e.ownErrorLines()
	return detailRow{label: labelLogged, text: strings.Join(lines, "\n"), isVerbatim: true}, len(lines) > 0
}

// ownErrorLines returns the error lines of the head's own program. A head that explains a unit may leave them to that unit's
// failure. What other programs have logged would only show an effect, and is often old.
func (e *problemEntry) ownErrorLines() []string {
	head := e.headline()
	if len(head.errorLines) > 0 {
		return head.errorLines
	}

	nodeOf := func(result Result) string { return cmp.Or(result.node, result.Vantage) }
	for _, result := range slices.Concat(e.allResults(), e.consequences) {
		isOwn := len(result.units) > 0 && slices.Contains(head.units, result.units[0]) && nodeOf(result) == nodeOf(*head)
		if isOwn && len(result.errorLines) > 0 {
			return result.errorLines
		}
	}
	return nil
}
