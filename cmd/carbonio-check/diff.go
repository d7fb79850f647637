package main

import (
	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/compare"
	"carbonio-check/internal/cli/records"
)

func newDiffCommand(suite checks.Suite) *cobra.Command {
	var opts records.ReadOptions
	cmd := &cobra.Command{
		Use:   "diff OLD NEW",
		Short: "Show what changed between two reports, observation files or benchmarks",
		Long: `Compare two files that carbonio-check wrote: reports or benchmarks (-o json), or
observations. Of reports and observations, show what is new, what has changed and what
is fixed, and nothing where nothing has; of benchmarks each number, and whether the
change is more than noise. Observations are judged with the thresholds given here.

Exit status: 0 nothing got worse, 1 something got worse, 2 could not compare.`,
		Example: "  carbonio-check diff before.json after.json",
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, paths []string) error {
			gotWorse, err := compare.Files(newCommandEnv(cmd, suite), paths[0], paths[1], opts)
			if err == nil && gotWorse {
				return app.ExitFailed
			}
			return err
		},
	}

	cmd.Flags().SortFlags = false
	addReleaseFlag(cmd, &opts.Release)
	addConfigFlag(cmd, &opts.ConfigPaths)
	return cmd
}
