package main

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"carbonio-check/history"
	"carbonio-check/report/terminal"
)

func newHistory() *cobra.Command {
	var w watch
	var age time.Duration
	var verbose bool
	cmd := &cobra.Command{
		Use:   "history",
		Short: "Show earlier runs and the trends of their measurements",
		Long: `Show the runs that were made with --changes: how each ended, which problems come and
go, and how round trips, clocks, disks, replication and certificates have developed.

With --max-age nothing is shown while the last run is not older than that, so that
something else can watch whether the scheduled runs are still made.

Exit status: 0, or 1 when the last run is older than --max-age, is dated in the future,
or there is none.`,
		Example: "  carbonio-check history\n  carbonio-check history --max-age 26h || echo 'carbonio-check no longer runs'",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("max-age") {
				last, damaged, err := history.Latest(w.state)
				warn(cmd, damaged)
				if err == nil && late(out(cmd), last.Started, age) {
					err = exit(exitBelow)
				}
				return err
			}
			runs, damaged, err := history.Runs(w.state, history.Newest)
			if err != nil {
				return err
			}
			warn(cmd, damaged)
			if len(runs) == 0 {
				return errors.New("there are no runs in " + w.state + " yet: carbonio-check all --changes records them")
			}
			t := terminal.Of(out(cmd))
			t.Verbose = verbose
			return history.TTY(out(cmd), runs, t)
		},
	}
	w.forState(cmd)
	cmd.Flags().DurationVar(&age, "max-age", 0, "only check that the last run is not older than this")
	cmd.Flags().BoolVar(&verbose, "verbose", false, "show every run and every trend")
	return cmd
}

// late says whether the last run was too long ago, and why. One from the future would hide for
// as long that there are no more; a clock may be set back by a moment.
func late(w io.Writer, last time.Time, most time.Duration) bool {
	const moment = time.Minute
	on := last.UTC().Format("2006-01-02 15:04 UTC")
	switch age := time.Since(last); {
	case last.IsZero():
		fmt.Fprintln(w, "no run has been kept")
	case age < -moment:
		fmt.Fprintf(w, "the last run is dated %s, which is in the future\n", on)
	case age > most:
		fmt.Fprintf(w, "the last run was on %s\n", on)
	default:
		return false
	}
	return true
}

// warn writes what the user should know beside the result.
func warn(cmd *cobra.Command, what []string) {
	for _, text := range what {
		fmt.Fprintln(cmd.ErrOrStderr(), "carbonio-check:", terminal.Line(text))
	}
}
