package report

// This file handles the last errors that a program has logged. They are other people's text, so only the terminal,
// HTML, Markdown and JSON reports show them. Result keeps them in an unexported field, which no stored state can hold.

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

// maxErrorLines is how many error lines a result keeps and an entry shows.
const maxErrorLines = 3

// errorLinesLabel stands before the error lines of an entry.
const errorLinesLabel = "logged"

// lastErrorLines returns the last of the lines that are not blank, sanitized.
func lastErrorLines(lines []string) []string {
	lines = xslices.Filter(lines, func(line string) bool { return strings.TrimSpace(line) != "" })
	return xslices.Map(lines[max(0, len(lines)-maxErrorLines):], terminal.SanitizeLine)
}

// occurrencePattern matches what differs each time that an error is logged: dates, times, and process IDs such as
// "[123]" or nginx's "123#123". Other numbers stay, because two ports or addresses mean two faults.
var occurrencePattern = lazyregexp.New(
	`\d{4}[-/]\d\d[-/]\d\dT?|\d\d:\d\d:\d\d([.,]\d+)?(Z|[+-]\d\d:?\d\d)?|\[\d+\]|\b\d+#\d+(: \*\d+)?`)

// computeErrorKey returns a text that is the same for results with the same error, or "" without error lines.
// It ignores the names of the result's own units and node, and the order in which a restarting unit repeats its lines.
func (r Result) computeErrorKey() string {
	if len(r.errorLines) == 0 {
		return ""
	}

	ownNames := []string{cmp.Or(r.node, r.Vantage)}
	for _, unit := range r.units {
		ownNames = append(ownNames, unit, strings.TrimSuffix(unit, "-sidecar"))
	}

	var replacements []string
	for _, name := range ownNames {
		if name != "" {
			replacements = append(replacements, name, checks.MessagePlaceholder)
		}
	}
	withoutOwnNames := strings.NewReplacer(replacements...)

	return strings.Join(xslices.SortedUnique(xslices.Map(r.errorLines, func(line string) string {
		return withoutOwnNames.Replace(occurrencePattern.ReplaceAllString(line, "#"))
	})), "\n")
}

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
	return detailRow{label: errorLinesLabel, text: strings.Join(lines, "\n"), isVerbatim: true}, true
}
