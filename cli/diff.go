package cli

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
		Short: "Compare two reports, data files or benchmarks",
		Long: `Compare two JSON reports, two data files from the observe command, or two benchmark
results. For reports and data files, the output lists new, changed and fixed problems,
and is empty if nothing changed. For benchmarks, it shows each measurement and whether
the difference is significant. An archive from --bundle counts as its data files.

The exit status is 0 if nothing got worse, 1 if something got worse, and 2 if the files
could not be compared.`,
		Example: "  carbonio-check diff before.json after.json",
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, paths []string) error {
			gotWorse, err := compare.Files(newEnvForSavedData(cmd, suite, opts.ConfigPaths), paths[0], paths[1], opts)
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
