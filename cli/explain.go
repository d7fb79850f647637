package cli

import (
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/checks/site"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/catalogue"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/model/custom"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/runner"
)

func newExplainCommand(suite checks.Suite) *cobra.Command {
	var configPaths []string
	var isVerbose bool
	cmd := &cobra.Command{
		Use:   "explain CHECK…",
		Short: "Explain a check, its thresholds and how to fix its problems",
		Long: `Explain why a check matters, how to do it by hand, and how to fix its problems. The explanation ends
with the default of each threshold, and the setting that changes it in the configuration.`,
		Example:           "  carbonio-check explain storage.space\n  carbonio-check explain mail.traffic --verbose",
		ValidArgsFunction: completeCheckNames(suite),
		RunE: func(cmd *cobra.Command, names []string) error {
			if len(names) == 0 {
				return errors.New("specify a check to explain, such as hosts.syntax; carbonio-check list shows all checks")
			}
			if !slices.ContainsFunc(names, custom.IsID) {
				// A mistake in the configuration must not get in the way.
				return explainChecks(newCommandEnv(cmd, suite), nil, names, isVerbose)
			}

			env, err := newConfiguredEnv(cmd, suite, &configPaths)
			if err != nil {
				return err
			}
			return explainChecks(env, configPaths, names, isVerbose)
		},
	}

	cmd.Flags().SortFlags = false
	cmd.Flags().BoolVarP(&isVerbose, "verbose", "v", false, "Also show the check's limits and sources")
	addSystemConfigFlag(cmd, &configPaths)
	cmd.Flags().Lookup("config").Usage = "For a custom check, such as site.relay, read the configuration `FILE`. Default: that of a run"
	return cmd
}

func explainChecks(env app.Env, configPaths, names []string, isVerbose bool) error {
	entries, err := findCustomChecks(env.Suite, configPaths, xslices.Filter(names, custom.IsID))
	if err != nil {
		return err
	}

	var builtIn []*checks.Check
	if names = slices.DeleteFunc(names, custom.IsID); len(names) > 0 {
		selection, err := runner.Select(env.Suite, names)
		if err != nil {
			return err
		}
		builtIn = catalogue.RequestedChecks(env.Suite, selection)
	}

	catalogue.WriteExplanations(env.Stdout, env.Suite, builtIn, entries, isVerbose)
	return nil
}

// findCustomChecks returns the custom checks with the given IDs.
func findCustomChecks(suite checks.Suite, configPaths, ids []string) ([]site.Entry, error) {
	if len(ids) == 0 {
		return nil, nil
	}

	selection, err := runner.Select(suite, ids)
	if err != nil {
		return nil, err
	}
	loaded, err := config.Load(suite, configPaths...)
	if err != nil {
		return nil, err
	}

	isNamed := func(entry site.Entry) bool { return slices.Contains(ids, custom.ID(entry.Name)) }
	return xslices.Filter(config.CustomChecks(loaded.Settings), isNamed), loaded.ValidateCustomIDs(selection)
}
