package main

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
		Use:   "waivers -c FILE",
		Short: "List what is waived, until when and why",
		Long: `List the waivers and the maintenance of the configuration, the first to end first.

Exit status: 0 all are in force or still to come, 1 one has expired, 2 one is malformed,
or of a check that does not exist.`,
		Example: "  carbonio-check waivers -c carbonio-check.yaml",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return listWaivers(newCommandEnv(cmd, suite), configPaths)
		},
	}

	addConfigFlag(cmd, &configPaths)
	return cmd
}

// listWaivers writes the table of waivers. It returns app.ExitFailed if one of them has expired.
func listWaivers(env app.Env, configPaths []string) error {
	if len(configPaths) == 0 {
		return errors.New("waivers: name the configuration with -c FILE")
	}

	loaded, err := config.Load(env.Suite, configPaths...)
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
