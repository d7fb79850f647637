package report

// This file handles the last errors that a program has logged. They are other people's text, so only the terminal,
// HTML, Markdown and JSON reports show them. Result keeps them in an unexported field, which no stored state can hold.

import (
	"slices"
	"strings"
)

// errorLinesRow returns the error lines of the headline, or else of the first other result of the incident that has
// any. The lines of another unit follow its name. It returns false if there are no lines.
func (e *problemEntry) errorLinesRow() (detailRow, bool) {
	hasLines := func(result Result) bool { return len(result.errorLines) > 0 }

	results := e.allResults()
	i := slices.IndexFunc(results, hasLines)
	if i < 0 {
		results = e.consequences
		if i = slices.IndexFunc(results, hasLines); i < 0 {
			return detailRow{}, false
		}
	}

	source, lines := results[i], results[i].errorLines
	if len(source.units) > 0 && !slices.Contains(e.headline().units, source.units[0]) {
		lines = append([]string{"by " + source.units[0] + ":"}, lines...)
	}
	return detailRow{label: labelLogged, text: strings.Join(lines, "\n"), isVerbatim: true}, true
}
