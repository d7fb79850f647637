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
// and reports whether any of them has expired at the time now.
func WriteTable(w io.Writer, scope checks.Scope, now time.Time) (anyExpired bool, err error) {
	rows := collectRows(scope)
	if len(rows) == 0 {
		_, err = fmt.Fprintln(w, "no waivers are configured")
		return false, err
	}
	slices.SortStableFunc(rows, func(a, b waiverTableRow) int { return a.until.End().Compare(b.until.End()) })

	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "UNTIL\tLEFT\tCHECK\tTARGET\tREASON")
	for _, row := range rows {
		timeLeft := row.until.End().Sub(now)
		anyExpired = anyExpired || timeLeft <= 0

		cells := []string{
			row.until.String(),
			formatTimeLeft(timeLeft),
			row.check,
			terminal.SanitizeLine(strings.TrimSpace(row.target)),
			terminal.SanitizeLine(row.reason),
		}
		fmt.Fprintln(table, strings.Join(cells, "\t"))
	}
	return anyExpired, table.Flush()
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
	return rows
}

// formatTimeLeft returns the time until a waiver expires, or "expired".
func formatTimeLeft(timeLeft time.Duration) string {
	if timeLeft <= 0 {
		return "expired"
	}
	return amount.Age(timeLeft).String()
}
