package cli

import (
	"errors"
	"time"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/waivers"
)

func newWaiversCommand(suite checks.Suite) *cobra.Command {
	var configPaths []string
	cmd := &cobra.Command{
		Use:   "waivers [-c FILE]",
		Short: "List the waivers and maintenance windows",
		Long: `List the waivers and maintenance windows in a configuration file, sorted by end date.

A waiver marks a problem as accepted until a given date. Until then, the problem does not affect
the overall result. To waive a problem, add an entry like this to the configuration file:

  waivers:
    - check: storage.space
      accept: fail
      until: 2027-01-31
      reason: the new disks arrive in January

If the problem affects users, the waiver also needs a target. The report then names it.

The exit status is 0 if no waiver has expired, 1 if one has, and 2 if a waiver is invalid
or refers to an unknown check.`,
		Example: "  carbonio-check waivers -c carbonio-check.yaml",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			env, err := newConfiguredEnv(cmd, suite, &configPaths)
			if err != nil {
				return err
			}
			return listWaivers(env, configPaths)
		},
	}

	addSystemConfigFlag(cmd, &configPaths)
	return cmd
}

// listWaivers writes the table of waivers. It returns app.ExitFailed if one of them has expired.
func listWaivers(env app.Env, configPaths []string) error {
	if len(configPaths) == 0 {
		return errors.New("specify the configuration file that contains the waivers with -c FILE")
	}

	loaded, err := config.LoadForRun(env.Suite, configPaths...)
	if err != nil {
		return err
	}
	env.Warn(loaded.Notes...)

	anyExpired, err := waivers.WriteTable(env.Stdout, loaded.Scope(), time.Now())
	if err == nil && anyExpired {
		return app.ExitFailed
	}
	return err
}
