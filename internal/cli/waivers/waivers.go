// Package waivers implements carbonio-check waivers, which lists the waivers and maintenance windows of
// a configuration.
package waivers

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

// A waiverTableRow is one waiver or maintenance window in the table.
type waiverTableRow struct {
	until checks.Date
	// check is the ID of the waived check, or "maintenance" for a maintenance window.
	check  string
	target string
	reason string
}

// WriteTable writes the waivers and maintenance windows in scope, sorted by their end,
// and reports whether any of them has expired at the time now. A pipe or a file gets one line for each.
func WriteTable(w io.Writer, scope checks.Scope, now time.Time) (anyExpired bool, err error) {
	rows := collectRows(scope)
	if len(rows) == 0 {
		_, err = fmt.Fprintln(w, "no waivers are configured")
		return false, err
	}
	slices.SortStableFunc(rows, func(a, b waiverTableRow) int { return a.until.End().Compare(b.until.End()) })

	expired := len(xslices.Filter(rows, func(row waiverTableRow) bool { return row.hasExpired(now) }))
	if _, isTerminal := terminal.AsLiveTerminal(w); isTerminal {
		return expired > 0, writeForTerminal(w, rows, expired, now)
	}

	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "UNTIL\tLEFT\tCHECK\tTARGET\tREASON")
	for _, row := range rows {
		fmt.Fprintln(table, strings.Join([]string{row.until.String(), row.formatTimeLeft(now), row.check, row.target, row.reason}, "\t"))
	}
	return expired > 0, table.Flush()
}

// writeForTerminal writes each row as two wrapped lines, because a table with the reasons is wider than a terminal.
func writeForTerminal(w io.Writer, rows []waiverTableRow, expired int, now time.Time) error {
	canvas := terminal.NewCanvas(terminal.Detect(w))
	for _, row := range rows {
		end := terminal.Span{Text: fmt.Sprintf("  until %s (%s left)", row.until, row.formatTimeLeft(now))}
		if row.hasExpired(now) {
			end = terminal.Span{Text: fmt.Sprintf("  expired on %s", row.until), Style: terminal.StyleRed}
		}

		canvas.WriteParagraph(0, 2, terminal.Span{Text: strings.TrimSpace(row.check + " " + row.target), Style: terminal.StyleBold}, end)
		canvas.WriteParagraph(2, 2, terminal.Span{Text: row.reason})
	}

	conclusion := "None has expired."
	if expired > 0 {
		conclusion = fmt.Sprintf("%d of %d %s expired.", expired, len(rows), english.ByCount(expired, "has", "have"))
	}
	canvas.WriteNewline()
	canvas.WriteParagraph(0, 0, terminal.Span{Text: conclusion, Style: terminal.StyleBold})

	_, err := w.Write(canvas.Bytes())
	return err
}

func collectRows(scope checks.Scope) []waiverTableRow {
	var rows []waiverTableRow
	for _, waiver := range checks.Waivers.Value(scope) {
		target := waiver.Target
		if waiver.Vantage != "" {
			target += " from " + waiver.Vantage
		}
		rows = append(rows, waiverTableRow{until: waiver.Until, check: waiver.Check, target: target, reason: waiver.Reason})
	}

	for _, window := range checks.MaintenanceWindowsSetting.Value(scope) {
		rows = append(rows, waiverTableRow{
			until:  window.Until,
			check:  "maintenance",
			target: window.Node,
			reason: window.Reason,
		})
	}

	for row := range xslices.Pointers(rows) {
		row.target, row.reason = terminal.SanitizeLine(strings.TrimSpace(row.target)), terminal.SanitizeLine(row.reason)
	}
	return rows
}

// formatTimeLeft returns the time until a waiver expires, or "expired".
func (r waiverTableRow) formatTimeLeft(now time.Time) string {
	if r.hasExpired(now) {
		return "expired"
	}
	return amount.Age(r.until.End().Sub(now)).String()
}

func (r waiverTableRow) hasExpired(now time.Time) bool { return !r.until.End().After(now) }
