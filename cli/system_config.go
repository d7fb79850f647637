package cli

// This file decides whether the system's configuration applies to a command that names none.

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/config"
)

// systemConfigPath is a variable so that tests can substitute a file of their own.
var systemConfigPath = config.SystemFile

// addConfigFlag adds --config. The environment supplies its default, which the first --config replaces.
func addConfigFlag(cmd *cobra.Command, paths *[]string) {
	cmd.Flags().StringArrayVarP(paths, "config", "c", nil,
		"Read thresholds, buckets, logins and waivers from the YAML file `FILE`. Can be repeated. Default: the file in $"+
			config.DefaultFileVariable)

	if path := os.Getenv(config.DefaultFileVariable); path != "" {
		*paths = []string{path}
	}
}

// addSystemConfigFlag is addConfigFlag for a command that calls newConfiguredEnv.
func addSystemConfigFlag(cmd *cobra.Command, paths *[]string) {
	addConfigFlag(cmd, paths)
	cmd.Flags().Lookup("config").Usage += ", or else " + config.SystemFile
}

// addNoConfigFlag adds --no-config, which newConfiguredEnv reads. It sets cmd.PreRunE.
func addNoConfigFlag(cmd *cobra.Command) {
	isDisabled := cmd.Flags().Bool("no-config", false, "Read no configuration file, not even the default one")
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if *isDisabled && cmd.Flags().Changed("config") {
			return errors.New("--no-config cannot be used with --config")
		}
		return nil
	}
}

// newConfiguredEnv is newCommandEnv for a command to which the system's configuration can apply. It updates
// configPaths, the value from addSystemConfigFlag, to the files that the command must read. Both are also set if the
// system's file is unusable, so that a scheduled run can send an alert about that error.
func newConfiguredEnv(cmd *cobra.Command, suite checks.Suite, configPaths *[]string) (app.Env, error) {
	env := newCommandEnv(cmd, suite)
	isDisabled, _ := cmd.Flags().GetBool("no-config")
	root, _ := cmd.Flags().GetString("root")

	switch {
	case isDisabled:
		*configPaths = nil
	case cmd.Flags().Changed("servers"):
		env.ConfigNotes = noteUnusedSystemConfig(suite, *configPaths, "--servers")
	case root != "" && filepath.Clean(root) != "/":
		env.ConfigNotes = noteUnusedSystemConfig(suite, *configPaths, "--root")
	case len(*configPaths) == 0:
		_, applies, err := config.LoadSystemFile(suite, systemConfigPath)
		if applies || err != nil {
			*configPaths = []string{systemConfigPath}
		}
		return env, adviseOnPermission(cmd, err)
	}
	return env, nil
}

// adviseOnPermission adds the ways out to the error of a user who may not read the system's configuration.
func adviseOnPermission(cmd *cobra.Command, err error) error {
	switch {
	case !errors.Is(err, fs.ErrPermission):
		return err
	case cmd.Flags().Lookup("no-config") == nil:
		return fmt.Errorf("%w; run as root", err)
	}
	return fmt.Errorf("%w; run as root, or pass --no-config", err)
}

// newEnvForSavedData is newCommandEnv for a command that judges saved observations.
func newEnvForSavedData(cmd *cobra.Command, suite checks.Suite, configPaths []string) app.Env {
	env := newCommandEnv(cmd, suite)
	env.ConfigNotes = noteUnusedSystemConfig(suite, configPaths, "saved data")
	return env
}

// noteUnusedSystemConfig returns a note for a command about other machines, of which this one's settings and waivers say
// nothing. There is none if the user has named a file, or if the system's file has no setting for the checks.
func noteUnusedSystemConfig(suite checks.Suite, configPaths []string, subject string) []string {
	if len(configPaths) > 0 {
		return nil
	}
	if loaded, applies, err := config.LoadSystemFile(suite, systemConfigPath); err == nil && (!applies || len(loaded.Settings) == 0) {
		return nil
	}
	return []string{fmt.Sprintf("%s is not used with %s, unless you name it with -c", systemConfigPath, subject)}
}
