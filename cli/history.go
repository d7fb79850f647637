package cli

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/history"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/reporting"
	"carbonio-check/report/terminal"
)

// maxClockSetback is how far in the future the timestamp of the last stored run may lie without being an error. A small
// difference is tolerated because the system clock may have been set back since that run.
const maxClockSetback = time.Minute

func newHistoryCommand(suite checks.Suite) *cobra.Command {
	var stateDir string
	var maxAge time.Duration
	var verbose bool
	cmd := &cobra.Command{
		Use:   "history",
		Short: "Show what earlier runs found, and what is getting worse",
		Long: `Show what the earlier runs with --changes have found, and which values have moved, such
as free disk space and replication lag.

Use --max-age to monitor whether the scheduled runs still take place. The command then
prints nothing if the last run is recent enough. It exits with status 1 if the last run
is too old, is dated in the future, or is missing. Only runs of all checks count, unless
there are none. The fleet timer keeps its runs in /var/lib/carbonio-check-fleet.`,
		Example: `  carbonio-check history
  carbonio-check history --state /var/lib/carbonio-check-fleet
  carbonio-check history --max-age 26h || echo 'carbonio-check no longer runs'`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("max-age") {
				return checkLastRunAge(newCommandEnv(cmd, suite), stateDir, maxAge)
			}
			return showHistory(newCommandEnv(cmd, suite), stateDir, verbose)
		},
	}

	addStateDirFlag(cmd, &stateDir)
	cmd.Flags().Lookup("state").Usage = "Read the earlier runs from `DIR`"
	cmd.Flags().DurationVar(&maxAge, "max-age", 0, "Only check that the last run is no older than `DURATION`")
	cmd.Flags().BoolVarP(&verbose, "verbose", "v", false, "Show every run and every value")
	return cmd
}

// showHistory writes the runs that are stored in stateDir, and the trends of their measurements.
func showHistory(env app.Env, stateDir string, verbose bool) error {
	state := reporting.NewStateDir(stateDir)
	runs, damagedFiles, err := state.ReadDays(history.NewestRuns)
	if err != nil {
		return err
	}
	env.Warn(damagedFiles...)
	if len(runs) == 0 {
		return errors.New("there are no runs in " + stateDir + " yet; runs are recorded only with --changes")
	}

	// Mostly the five-minute runs find that a problem comes and goes, and they keep their problems apart.
	if outages, found := state.Outages().ReadLastRun(); found {
		newest := &runs[len(runs)-1]
		newest.Problems = append(newest.Problems, outages.Problems...)
	}

	screen := terminal.Detect(env.Stdout)
	screen.Verbose = verbose
	return history.WriteTerminal(env.Stdout, runs, screen, env.Suite)
}

// checkLastRunAge prints the reason and returns app.ExitFailed if no run is stored or the last run is older than
// maxAge. It does the same if the last run is dated in the future. Such a run would look recent until that date, even
// if the regular runs had stopped.
func checkLastRunAge(env app.Env, stateDir string, maxAge time.Duration) error {
	lastRun, damagedFiles, err := reporting.NewStateDir(stateDir).ReadLatestSummary()
	env.Warn(damagedFiles...)
	if err != nil {
		return err
	}

	age := time.Since(lastRun.Started)
	date := lastRun.Started.UTC().Format("2006-01-02 15:04 UTC")
	name := "the last run"
	if lastRun.IsFull() {
		name = "the last run of all checks"
	}

	switch {
	case lastRun.Started.IsZero():
		fmt.Fprintln(env.Stdout, "no run has been kept")
	case age < -maxClockSetback:
		fmt.Fprintf(env.Stdout, "%s is dated %s, which is in the future\n", name, date)
	case age > maxAge:
		fmt.Fprintf(env.Stdout, "%s was on %s\n", name, date)
	default:
		return nil
	}
	return app.ExitFailed
}
