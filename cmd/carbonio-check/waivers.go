package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/report/terminal"
)

func newWaivers(suite checks.Suite) *cobra.Command {
	f := newFlags(suite)
	cmd := &cobra.Command{
		Use:   "waivers -c FILE",
		Short: "List what is waived, until when and why",
		Long: `List the waivers and the maintenance of the configuration, the first to end first.

Exit status: 0 all are in force or still to come, 1 one has expired, 2 one is malformed,
or of a check that does not exist.`,
		Example: "  carbonio-check waivers -c carbonio-check.yaml",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if len(f.config) == 0 {
				return errors.New("waivers: name the configuration with -c FILE")
			}
			settings, err := f.settings()
			if err != nil {
				return err
			}
			warn(cmd, settings.Notes())
			expired, err := listWaivers(out(cmd), checks.Scope{Settings: settings}, time.Now())
			if err == nil && expired {
				err = exit(exitBelow)
			}
			return err
		},
	}
	f.forConfig(cmd)
	return cmd
}

// listWaivers writes a table of what is waived, and says whether any of it has expired.
func listWaivers(w io.Writer, scope checks.Scope, now time.Time) (expired bool, err error) {
	type row struct {
		until               checks.Date
		what, where, reason string
	}
	var rows []row
	for _, w := range checks.Waivers.Value(scope) {
		where := w.Target
		if w.Vantage != "" {
			where += " from " + w.Vantage
		}
		rows = append(rows, row{w.Until, w.Check, where, w.Reason})
	}
	for _, w := range checks.MaintenanceWindows.Value(scope) {
		rows = append(rows, row{w.Until, "maintenance", w.Node, w.Reason})
	}
	if len(rows) == 0 {
		_, err = fmt.Fprintln(w, "nothing is waived")
		return false, err
	}
	slices.SortStableFunc(rows, func(a, b row) int { return a.until.End().Compare(b.until.End()) })
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "UNTIL\tLEFT\tCHECK\tTARGET\tREASON")
	for _, r := range rows {
		left := r.until.End().Sub(now)
		expired = expired || left <= 0
		fmt.Fprintln(table, strings.Join([]string{
			r.until.String(), inDays(left), r.what, terminal.Line(strings.TrimSpace(r.where)), terminal.Line(r.reason),
		}, "\t"))
	}
	return expired, table.Flush()
}

// inDays is how much time is left.
func inDays(left time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case left <= 0:
		return "expired"
	case left < 2*day:
		return fmt.Sprintf("%d h", left/time.Hour)
	}
	return fmt.Sprintf("%d days", left/day)
}
