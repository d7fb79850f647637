package report

// This file handles the last errors that a program has logged. They are other people's text, so only the terminal,
// HTML, Markdown and JSON reports show them. Result keeps them in an unexported field, which no stored state can hold.

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/internal/x/xslices"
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

	for _, result := range slices.Concat(e.allResults(), e.consequences) {
		if len(result.errorLines) > 0 && result.isOfProgramOf(head) {
			return result.errorLines
		}
	}
	return nil
}

// isOfProgramOf reports whether the result is about the head's program, on the same node. Without units, the subject stands
// for the program, as "directory" does for LDAP.
func (r Result) isOfProgramOf(head *Result) bool {
	switch {
	case cmp.Or(r.node, r.Vantage) != cmp.Or(head.node, head.Vantage):
		return false
	case len(r.units) > 0:
		return slices.Contains(head.units, r.units[0])
	}
	return len(head.units) == 0 && r.Subject() == head.Subject()
}

// withoutErrorLines returns the report as [Options.HideErrorLines] would have made it.
func (r Report) withoutErrorLines() Report {
	r.Findings = slices.Clone(r.Findings)
	for result := range xslices.Pointers(r.Findings) {
		result.errorLines = nil
	}
	r.cache = &overviewCache{}
	return r
}
